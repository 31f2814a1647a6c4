"""A venue over a change of day: archives, a follower that was away, outputs that must be fetched.

Real processes and folders. The first segment of a journal is filled before the day ends, so that
the log really begins later afterwards.
"""

import random
import signal
import time

import msgspec
import pytest

from oms.bounds import EVENT_BYTES
from oms.cli.log import entries
from oms.messages import link
from oms.venue.node.events.event_file import EventFile
from oms.venue.node.main import START_S, STOP_S
from oms.venue.replication import journal_folder, snapshot_file
from tests.support.crash_load import new_seed
from tests.support.init_system import WATCHDOG_US, watching
from tests.support.node_rig import ORDERS_PER_PUSH, TIMEOUT_S, Rig, node_venue, orders
from tests.support.process_logs import logged

pytestmark = [pytest.mark.integration, pytest.mark.timeout(180)]
SEGMENT_BYTES = 1 << 20  # the journal's first one
FILLING_PUSHES = 30  # of 400 orders: more than that
NEXT_DATE = 20991231


@pytest.fixture
def venue(tmp_path, monkeypatch):
    """A running venue without gateways."""
    monkeypatch.setattr(journal_folder, "FIRST_SEGMENT_BYTES", SEGMENT_BYTES)
    with node_venue(tmp_path) as made:
        made.start(TIMEOUT_S)
        yield made


def wait(is_so, what):
    """Wait for something at the nodes."""
    deadline = time.monotonic() + 2 * TIMEOUT_S
    while not is_so():
        assert time.monotonic() < deadline, f"{what} did not happen"
        time.sleep(0.02)


def wait_logged(venue, node_id, event, count=1):
    """Wait until a node has logged an event so often."""
    wait(lambda: len(logged(venue, node_id, event)) >= count, event)


def trade(rig, epoch, first, pushes):
    """Enter orders, one push at a time, and return the next order's number."""
    for _ in range(pushes):
        rig.enter(orders(epoch, first, ORDERS_PER_PUSH))
        first += ORDERS_PER_PUSH
    return first


def roll(venue, date):
    """What the administrator does between two days."""
    venue.administrator.end_day()
    venue.administrator.start_day(date=str(date))


def status(venue, node_id):
    """One node's status."""
    return venue.statuses()[node_id]


def day_outputs(venue):
    """Every node's file of the current day, of a venue that is stopped."""
    return [(venue.folder.path / node.node_id / "events.log").read_bytes() for node in venue.nodes]


def replay_from(venue, node_id, base):
    """Every event record behind `base` that a node has."""
    data = b""
    while True:
        request = link.ReplayEvents(base + len(data) // EVENT_BYTES + 1)
        records = venue.requests().ask(node_id, request, link.Records, TIMEOUT_S)
        data += records.data
        if records.is_end:
            return data


class Rolled:
    """A venue that went over a day without one of its nodes, and traded on."""

    def __init__(self, venue):
        self.venue = venue
        with Rig(venue) as rig:
            rig.wait_ready()
            epoch = rig.log_in()
            number = trade(rig, epoch, 1, 2)
            venue.wait_equal(TIMEOUT_S)
            leader = rig.wait_ready()
            self.away = next(n.node_id for n in venue.nodes if n.node_id != leader)
            venue.kill(self.away)
            assert venue.wait_gone(self.away, TIMEOUT_S)
            number = trade(rig, epoch, number, FILLING_PUSHES)
            roll(venue, NEXT_DATE)
            number = trade(rig, epoch, number, 3)
        self.others = [n.node_id for n in venue.nodes if n.node_id != self.away]
        wait(self._is_archived, "the first segment goes to the archive")
        for node_id in self.others:
            venue.requests().ask(node_id, link.CreateSnapshot(), link.SnapshotMade, TIMEOUT_S)

    def _is_archived(self):
        return all((status(self.venue, n) or _NOBODY).base_index > 0 for n in self.others)

    def is_whole(self):
        """The node that was away is installed and lacks nothing any more."""
        now = status(self.venue, self.away)
        return now is not None and now.base_index > 0 and not now.outputs_missing

    def check_equal(self):
        """All nodes have the same state and the same files; a restart changes nothing."""
        venue = self.venue
        statuses = venue.wait_equal(TIMEOUT_S)
        assert {item.trading_date for item in statuses} == {NEXT_DATE}
        [base] = {item.events_base for item in statuses}
        replayed = {replay_from(venue, node.node_id, base) for node in venue.nodes}
        assert len(replayed) == 1
        venue.stop()
        assert len(set(day_outputs(venue))) == 1
        venue.start(TIMEOUT_S)
        again = venue.wait_equal(TIMEOUT_S)
        assert {item.events_base for item in again} == {base}
        venue.stop()
        entries.verify(venue.folder.path)


_NOBODY = link.Status(
    "", "", 0, None, False, 0, 0, 0, "", 0, 0, "", 0, 0, 0
)  # fmt: skip


def test_a_follower_that_was_away_over_the_day_comes_back_by_snapshot(venue, tmp_path):
    """As simulated ones do every day. It starts itself anew under its pid, and has the day's
    outputs byte for byte. An init system is patient with either start, and only then.
    """
    rolled = Rolled(venue)
    with watching(tmp_path) as heard:
        pid = venue.start_node(rolled.away)
        wait(rolled.is_whole, "the installation")
        wait(lambda: heard.count(f"WATCHDOG_USEC={WATCHDOG_US}") == 2, "the second start's end")
    start, usual = [START_S * 1_000_000] * 2, [WATCHDOG_US]
    patience = [int(line[14:]) for line in heard if line.startswith("WATCHDOG_USEC=")]
    assert patience == start + usual + [STOP_S * 1_000_000] + start + usual
    assert venue.pids()[rolled.away] == pid
    assert logged(venue, rolled.away, "snapshot_installed")
    assert logged(venue, rolled.away, "outputs_fetched")
    rolled.check_equal()


def test_a_node_killed_at_any_moment_of_the_installation_gets_there(venue):
    """Received, renamed, journal begun anew, process replaced: no step may leave it stuck."""
    rolled = Rolled(venue)
    draw = random.Random(new_seed())
    for _ in range(8):
        venue.start_node(rolled.away)
        time.sleep(0.2 + draw.random() * 0.8)
        venue.kill(rolled.away, signal.SIGKILL)
        assert venue.wait_gone(rolled.away, TIMEOUT_S)
    assert not logged(venue, rolled.away, "cannot_start")
    venue.start_node(rolled.away)
    wait(rolled.is_whole, "the installation")
    rolled.check_equal()


def of_day(day, items):
    """The client's numbers go on, though every login begins to count anew."""
    return [
        msgspec.structs.replace(item, user_ref_num=10_000 * day + item.user_ref_num)
        for item in items
    ]


def test_all_nodes_killed_at_the_change_of_day(venue):
    """Whatever of the new day is on disk by then: every node ends the same day the same way."""
    draw = random.Random(new_seed())
    for day in range(3):
        with Rig(venue) as rig:
            rig.wait_ready()
            epoch = rig.log_in()
            rig.enter(of_day(day, orders(epoch, 1, 400)))
            roll(venue, NEXT_DATE - 3 + day)
            time.sleep(draw.random() * 0.2)
            for node in venue.nodes:
                venue.kill(node.node_id, signal.SIGKILL)
            for node in venue.nodes:
                assert venue.wait_gone(node.node_id, TIMEOUT_S)
        venue.start(TIMEOUT_S)
    statuses = venue.wait_equal(TIMEOUT_S)
    assert {item.trading_date for item in statuses} == {NEXT_DATE - 1}
    assert len({item.events_base for item in statuses}) == 1
    venue.stop()
    assert len(set(day_outputs(venue))) == 1
    for node in venue.nodes:
        archive = venue.folder.path / node.node_id / "archive"
        assert len({path.parent for path in archive.glob("*/events.log*")}) == 3
    entries.verify(venue.folder.path)


def test_a_node_killed_while_it_fetches_begins_anew(venue):
    """Half of the outputs in the file must not be taken for all of them."""
    rolled = Rolled(venue)
    for count in range(1, 4):
        venue.start_node(rolled.away)
        wait_logged(venue, rolled.away, "outputs_missing", count)
        venue.kill(rolled.away, signal.SIGKILL)
        assert venue.wait_gone(rolled.away, TIMEOUT_S)
        if logged(venue, rolled.away, "outputs_fetched"):
            break  # it was faster than the kill, and has no snapshot of its own yet
    venue.start_node(rolled.away)
    wait(rolled.is_whole, "the rest")
    rolled.check_equal()


def test_lost_outputs_come_from_the_log_or_from_the_others(venue):
    """With the end-of-day snapshot from the own log, without it from another node."""
    rolled = Rolled(venue)
    venue.start_node(rolled.away)
    wait(rolled.is_whole, "the installation")
    venue.wait_equal(TIMEOUT_S)
    venue.stop()
    [kept, *_] = day_outputs(venue)
    own, fetched = rolled.others
    for node_id in (own, fetched):
        (venue.folder.path / node_id / "events.log").unlink()
    for path in snapshot_file.newest_first(venue.folder.path / fetched / "snapshots")[1:]:
        path.unlink()
    venue.start(TIMEOUT_S)
    wait(lambda: not any(s is None or s.outputs_missing for s in venue.statuses().values()), "all")
    venue.wait_equal(TIMEOUT_S)
    assert not logged(venue, own, "outputs_missing")
    assert logged(venue, fetched, "outputs_missing")
    assert logged(venue, fetched, "outputs_fetched")
    venue.stop()
    for data in day_outputs(venue):
        assert data[: len(kept)] == kept


def test_a_peer_that_answers_wrong_bytes_is_not_believed(venue):
    """One flipped bit at one node, on disk while it runs: it stays that node's trouble."""
    rolled = Rolled(venue)
    wrong = venue.folder.path / rolled.others[0] / "events.log"  # it is asked first
    kept = flip(wrong, 70)
    venue.start_node(rolled.away)
    wait_logged(venue, rolled.away, "outputs_not_fetched")
    wait(rolled.is_whole, "from the other one")
    assert flip(wrong, 70) != kept
    rolled.check_equal()


def flip(path, at):
    """Change a bit of a file in place; what was there."""
    with path.open("r+b") as file:
        file.seek(at)
        [value] = file.read(1)
        file.seek(at)
        file.write(bytes([value ^ 4]))
    return value


def test_the_archive_has_the_whole_day_and_replays_it(venue):
    """A reader that slept over the change of day gets what it missed."""
    rolled = Rolled(venue)
    node_id = rolled.others[0]
    now = venue.statuses(TIMEOUT_S)[node_id]
    assert now is not None
    [path] = (venue.folder.path / node_id / "archive").glob("*/events.log")
    file = EventFile.open(path)
    assert (file.base, file.event_seq) == (0, now.events_base)
    file.close()
    assert list(path.parent.glob("segment-*"))
    assert replay_from(venue, node_id, 0)[: now.events_base * EVENT_BYTES] == path.read_bytes()
