"""The change of day: files cut at the same place on every node, and made again from either side."""

import errno
import os
from pathlib import Path

import pytest

from oms.bounds import EVENT_BYTES
from oms.config import SettingsError
from oms.messages import link
from oms.messages.admin_commands import EndDay, StartDay
from oms.messages.enums import EventKind
from oms.reference.engine import Engine
from oms.venue.node.events.event_index import EventIndex
from oms.venue.node.events.event_log import EventLog
from oms.venue.node.events.old_days import OldDays
from oms.venue.node.recovery.restoring import Restored, restore_newest
from oms.venue.node.recovery.snapshots import Snapshots
from oms.venue.node.serving.queries import FETCHING, CannotAnswer
from oms.venue.node.trading_days import TradingDays
from oms.venue.replication import snapshot_file
from oms.venue.replication.packed_file import read_file
from oms.wire import frames
from oms.wire.transport.keys import Role
from tests.support.node_parts import ADMIN_SESSION, CLUSTER_ID, NOW_NS, SESSION, login, order
from tests.support.node_parts import silent_log as silent
from tests.support.node_replica import OneReplica

LATER_NS = NOW_NS + 3_600_000_000_000


class Office:
    """Takes note of what is to be archived of the log."""

    def __init__(self) -> None:
        self.asked: list[tuple[Path, int]] = []

    def archive(self, folder: Path, up_to_index: int) -> list[Path]:
        """Note what is asked for, and archive nothing."""
        self.asked.append((folder, up_to_index))
        return []


class Venue:
    """One replica over several days."""

    def __init__(self, one: OneReplica) -> None:
        self.one = one
        self.folder = one.event_log.folder
        self.admin_seq = 0
        self.order_seq = 0
        one.apply(login(), login(ADMIN_SESSION, gateway_id=0))

    def trade(self, count: int = 3) -> None:
        """Apply orders, each in an entry of its own."""
        for _ in range(count):
            self.order_seq += 1
            self.one.apply(order(self.order_seq))

    def roll(self, date: int) -> tuple[int, int]:
        """End the day and start another; log index and last event before the start."""
        self.admin_seq += 2
        self.one.apply(EndDay(ADMIN_SESSION, 1, self.admin_seq - 1, LATER_NS))
        while self.one.engine.is_work_pending:
            self.one.apply()
        day_end = self.one.engine.applied_index, self.one.engine.event_seq
        self.one.apply(StartDay(ADMIN_SESSION, 1, self.admin_seq, LATER_NS, date, NOW_NS))
        return day_end

    def write(self) -> None:
        """Write the snapshots that are due, and the last state."""
        self.one.snapshots.stop()

    def write_one(self) -> None:
        """Write the snapshot that is due."""
        assert self.one.snapshots.is_due(is_leading=False)
        self.one.snapshots.start()
        self.one.snapshots._join_thread()

    def start_anew(self, log_base: int = 0) -> tuple[Restored, EventLog, Engine]:
        """What a start makes of the folder; then the log from there."""
        self.one.event_log.flush()
        log, engine = EventLog(self.folder / "events.log"), Engine()
        restored = restore_newest(
            self.folder,
            engine=engine,
            event_log=log,
            cluster_id=CLUSTER_ID,
            log_base=lambda: log_base,
            say=silent(),
        )
        return restored, log, engine

    def outputs(self) -> bytes:
        """The bytes of the current day's event file."""
        self.one.event_log.flush()
        return (self.folder / "events.log").read_bytes()

    def archived(self, date: int) -> bytes:
        """The bytes of the event file of a day that is over."""
        return (self.folder / "archive" / str(date) / "events.log").read_bytes()


@pytest.fixture
def venue(one: OneReplica) -> Venue:
    return Venue(one)


def test_a_new_day_has_files_of_its_own(venue: Venue) -> None:
    """The first record of the file is the first of the entry that started the day."""
    first_day = venue.one.days.trading_date
    venue.trade()
    _, base = venue.roll(20261124)
    venue.trade()
    log = venue.one.event_log
    assert (log.base, venue.one.days.trading_date) == (base, 20261124)
    assert len(venue.archived(first_day)) == base * EVENT_BYTES
    kinds = log.records()["kind"].tolist()
    assert EventKind.DAY_STARTED in kinds[:10]
    assert len(venue.outputs()) == (log.event_seq - base) * EVENT_BYTES


def test_the_first_day_ever_has_nothing_before_it(one: OneReplica) -> None:
    assert (one.event_log.base, one.days.trading_date > 0) == (0, True)
    assert not (one.event_log.folder / "archive").exists()


def test_streams_and_topics_go_on_over_the_change(venue: Venue) -> None:
    venue.trade()
    before = venue.one.event_log.event_seq
    venue.roll(20261124)
    stream = venue.one.queries.answer(link.ReplaySession(SESSION, 1), Role.GATEWAY)
    assert isinstance(stream, link.Records)
    assert len(stream.data) // EVENT_BYTES == 1, "the day's first message, SYSTEM_EVENT"
    old = venue.one.queries.answer(link.ReplayEvents(before), Role.GATEWAY)
    assert isinstance(old, link.Records)
    assert not old.is_end
    assert int.from_bytes(old.data[8:16], "little") == before


def test_frames_that_are_not_kept_any_more_are_left_out(venue: Venue) -> None:
    """After a refusal a reader would ask for ever; the first frame's number shows what is lost."""
    for date in (20261124, 20261125, 20261126):
        venue.trade()
        venue.roll(date)
    venue.trade()
    answer = venue.one.queries.answer(link.ReplayTopic("md.OAK|", 1), Role.FEED)
    assert isinstance(answer, link.Frames)
    found = [frames.unpack(frame)[0].number for frame in answer.frames]
    assert found[0] > 1
    assert found == list(range(found[0], answer.topic_seq + 1))


def no_space(*_args: object) -> int:
    """Fail as `os.pwrite` does on a full disk."""
    raise OSError(errno.ENOSPC, "No space left on device")


def test_a_stream_of_another_day_is_refused(venue: Venue, monkeypatch: pytest.MonkeyPatch) -> None:
    """A node that is behind, or whose full disk did not take the new day's first records, has a
    message 1 too: the day before's."""
    first_day = venue.one.days.trading_date
    venue.trade()
    queries = venue.one.queries
    assert isinstance(
        queries.answer(link.ReplaySession(SESSION, 1, first_day), Role.GATEWAY), link.Records
    )
    with pytest.raises(CannotAnswer, match="session messages of 20261124"):
        queries.answer(link.ReplaySession(SESSION, 1, 20261124), Role.GATEWAY)
    with monkeypatch.context() as full:
        full.setattr(os, "pwrite", no_space)
        venue.roll(20261124)
        with pytest.raises(CannotAnswer, match="session messages of 20261124"):
            queries.answer(link.ReplaySession(SESSION, 1, 20261124), Role.GATEWAY)
    assert isinstance(
        queries.answer(link.ReplaySession(SESSION, 1, 20261124), Role.GATEWAY), link.Records
    )


def test_names_of_the_day_before_are_on_disk_before_a_snapshot_relies_on_them(
    venue: Venue, monkeypatch: pytest.MonkeyPatch
) -> None:
    """All files were renamed: a power cut that takes the names back takes the outputs away. A node
    that catches up goes through several days before it has written a snapshot.
    """
    first_day = venue.one.days.trading_date
    venue.trade()
    venue.roll(20261124)
    venue.trade()
    venue.roll(20261125)
    venue.trade()
    synced: list[str] = []
    sync = os.fsync

    def note(fd: int) -> None:
        synced.append(str(Path(f"/proc/self/fd/{fd}").readlink()))
        sync(fd)

    monkeypatch.setattr(os, "fsync", note)
    file = venue.one.event_log.file()
    file.sync()
    file.close()
    archive = venue.folder / "archive"
    wanted = []
    for day in (archive / str(first_day), archive / "20261124"):
        wanted += [day / "events.log", day, archive]
    assert synced == [str(path) for path in (*wanted, venue.folder)]


def test_the_log_goes_to_the_archive_once_two_snapshots_are_behind_it(venue: Venue) -> None:
    """Before that the node could not start from what is left, or not if one file is damaged."""
    office, first_day = Office(), venue.one.days.trading_date
    venue.trade()
    day_end_index, _ = venue.roll(20261124)
    for _ in range(2):
        venue.one.days.archive_log(office)
        assert office.asked == []
        venue.write_one()
    assert not venue.one.snapshots.is_due(is_leading=False)
    for _ in range(3):
        venue.one.days.archive_log(office)
    assert office.asked == [(venue.folder / "archive" / str(first_day), day_end_index)]


@pytest.mark.parametrize("later_versions", [0, 1])
def test_snapshots_are_compressed_only_from_their_rule_version_on(
    venue: Venue, monkeypatch: pytest.MonkeyPatch, later_versions: int
) -> None:
    first_version = venue.one.engine.directory().rule_version + later_versions
    monkeypatch.setattr("oms.venue.node.trading_days.RULES_COMPRESSED_SNAPSHOTS", first_version)
    monkeypatch.setattr(OldDays, "tidy", lambda old_days: list(old_days.steps()))
    for date in (20261124, 20261125):
        venue.roll(date)
        venue.write_one()
        venue.write_one()
        venue.one.days.archive_log(Office())
    oldest = min(venue.folder.glob("archive/*/*.snapshot"))
    assert snapshot_file.is_compressed(oldest) == (later_versions == 0)


def test_a_days_snapshot_is_archived_before_its_log(venue: Venue) -> None:
    day = venue.folder / "archive" / str(venue.one.days.trading_date)
    venue.trade()
    day_end_index, _ = venue.roll(20261124)
    venue.write_one()
    venue.one.days.archive_log(Office())
    assert snapshot_file.newest_first(day) == [snapshot_file.path_of(day, day_end_index)]


def test_a_log_behind_a_single_snapshot_gets_a_second_one(venue: Venue) -> None:
    """So it is after a snapshot that came from the leader: nothing here can make it again."""
    venue.trade()
    venue.write()
    index, snapshots = venue.one.engine.applied_index, venue.one.snapshots
    assert not snapshots.is_due(is_leading=True, base_index=index)
    venue.trade(1)
    assert not snapshots.is_due(is_leading=True)
    assert snapshots.is_due(is_leading=True, base_index=index)


def test_a_second_snapshot_that_fails_is_not_tried_in_every_turn(
    venue: Venue, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Each try copies the state, and clients wait meanwhile."""

    def fail(*_rest: object) -> None:
        raise OSError(28, "No space left on device")

    venue.trade()
    venue.roll(20261124)
    venue.write_one()
    with monkeypatch.context() as patch:
        patch.setattr(snapshot_file, "write", fail)
        venue.write_one()
    venue.trade(1)
    assert not venue.one.snapshots.is_due(is_leading=True)


@pytest.mark.parametrize("place", [0, 1])
def test_one_damaged_snapshot_keeps_no_node_from_starting(venue: Venue, place: int) -> None:
    """Whichever it is, also when the log of the day before is in the archive."""
    venue.trade()
    day_end_index, _ = venue.roll(20261124)
    venue.write_one()
    venue.write_one()
    path = snapshot_file.newest_first(venue.folder / "snapshots")[place]
    path.write_bytes(path.read_bytes()[:-1] + b"?")
    restored, log, _ = venue.start_anew(log_base=day_end_index)
    assert restored.log_index == day_end_index + place
    log.close()


def test_a_log_that_cannot_be_archived_is_tried_again_and_told_once(
    venue: Venue, monkeypatch: pytest.MonkeyPatch
) -> None:
    """A full disk or another file system: the journal stays as it is, the node goes on."""
    office = Office()
    venue.trade()
    venue.roll(20261124)
    venue.write()

    def fail(_folder: Path, _up_to_index: int) -> list[Path]:
        raise OSError(18, "Invalid cross-device link")

    with monkeypatch.context() as patch:
        patch.setattr(office, "archive", fail)
        for _ in range(3):
            venue.one.days.archive_log(office)
    assert venue.one.said.getvalue().count("log_not_archived") == 1
    venue.one.days.archive_log(office)
    assert len(office.asked) == 1


def test_the_snapshot_of_the_eve_outlives_newer_ones(venue: Venue) -> None:
    day_end_index, _ = venue.roll(20261124)
    for _ in range(6):
        venue.trade(1)
        venue.write()
    kept = [path.name for path in snapshot_file.newest_first(venue.folder / "snapshots")]
    assert len(kept) == 4
    assert kept[-1] == f"{day_end_index:016x}.snapshot"


def replay(venue: Venue, restored: Restored, log: EventLog, engine: Engine) -> None:
    """Apply what is in the log from where a start begins."""
    for index in range(restored.log_index + 1, len(venue.one.log.entries) + 1):
        if engine.apply(index, venue.one.log.entries[index - 1]):
            log.append(engine.events())
    log.close()


@pytest.mark.parametrize("is_lost", [False, True])
def test_lost_outputs_of_the_day_are_made_again_byte_for_byte(
    venue: Venue, *, is_lost: bool
) -> None:
    """The log of the days before is archived: the end-of-day snapshot is where a replay begins."""
    venue.trade()
    day_end_index, base = venue.roll(20261124)
    venue.trade()
    venue.write()
    venue.trade()
    before = venue.outputs()
    if is_lost:
        (venue.folder / "events.log").unlink()
    restored, log, engine = venue.start_anew(log_base=day_end_index)
    assert restored.missing_crc is None
    assert (restored.log_index == day_end_index) == is_lost
    assert (restored.events_base, restored.day_end_index) == (base, day_end_index)
    replay(venue, restored, log, engine)
    assert (venue.folder / "events.log").read_bytes() == before
    assert engine.digest() == venue.one.engine.digest()


def test_a_start_from_the_eve_leaves_the_archived_day_as_it_is(venue: Venue) -> None:
    """The day before ended in the life before; its change happens once more, with nothing of it in
    the current file.
    """
    first_day = venue.one.days.trading_date
    venue.trade()
    day_end_index, base = venue.roll(20261124)
    archived = venue.archived(first_day)
    venue.one.snapshots.start()  # the day's end comes first
    venue.one.snapshots._join_thread()
    venue.trade()
    restored, log, engine = venue.start_anew(log_base=day_end_index)
    assert (restored.log_index, restored.event_seq, log.event_seq) == (day_end_index, base, base)
    index = EventIndex(log)
    snapshots = Snapshots(
        venue.folder / "snapshots", engine=engine, event_log=log, cluster_id=CLUSTER_ID, turn=0,
        node_count=3, say=silent(), events_base=base, day_end_index=day_end_index,
    )  # fmt: skip
    days = TradingDays(
        venue.folder, engine=engine, event_log=log, index=index, snapshots=snapshots, say=silent()
    )
    day_end = days.day_end()
    engine.apply(day_end_index + 1, venue.one.log.entries[day_end_index])
    days.after(day_end, engine.events())
    assert days.trading_date == 20261124
    assert (log.base, log.event_seq) == (base, base)
    assert venue.archived(first_day) == archived
    log.close()


def test_a_start_tells_of_the_day_before(venue: Venue) -> None:
    """Topics go on over the change of day, whichever process has seen it."""
    venue.trade()
    day_end_index, _ = venue.roll(20261124)
    venue.trade()
    venue.write()
    known = venue.one.index
    known.catch_up()
    restored, log, engine = venue.start_anew(log_base=day_end_index)
    index = EventIndex(log)
    snapshots = Snapshots(
        venue.folder / "snapshots", engine=engine, event_log=log, cluster_id=CLUSTER_ID, turn=0,
        node_count=3, say=silent(), events_base=log.base, day_end_index=day_end_index,
    )  # fmt: skip
    TradingDays(
        venue.folder, engine=engine, event_log=log, index=index, snapshots=snapshots, say=silent()
    )
    index.catch_up()
    assert restored.event_seq == log.event_seq == venue.one.event_log.event_seq
    for account_id in known.accounts.known():
        assert engine.topic_seq(account_id, 0) == venue.one.engine.topic_seq(account_id, 0) > 1
        assert index.accounts.read(account_id, 1, 1_000) == known.accounts.read(
            account_id, 1, 1_000
        )
    assert index.instruments.read(1, 1, 1_000) == known.instruments.read(1, 1, 1_000) != b""
    log.close()


def test_a_torn_tail_costs_no_outputs_that_only_the_archived_log_can_make(venue: Venue) -> None:
    """Behind what the snapshot relies on a power cut may leave anything."""
    venue.trade()
    venue.write()
    index, event_seq = venue.one.engine.applied_index, venue.one.engine.event_seq
    kept = venue.outputs()
    (venue.folder / "events.log").write_bytes(kept + bytes(3 * EVENT_BYTES))
    restored, log, _ = venue.start_anew(log_base=index)
    assert (restored.log_index, restored.missing_crc) == (index, None)
    assert (log.base, log.event_seq) == (0, event_seq)
    assert venue.outputs() == kept
    log.close()


def test_names_that_a_start_finds_are_on_disk_before_it_relies_on_them(
    venue: Venue, monkeypatch: pytest.MonkeyPatch
) -> None:
    """A process was killed between a snapshot's rename and the sync of its folder."""
    venue.write()
    done: list[str] = []
    sync, read = os.fsync, snapshot_file.read

    def note_sync(fd: int) -> None:
        done.append(Path(f"/proc/self/fd/{fd}").readlink().name)
        sync(fd)

    def note_read(path: Path) -> snapshot_file.Snapshot:
        done.append(path.name)
        return read(path)

    monkeypatch.setattr(os, "fsync", note_sync)
    monkeypatch.setattr(snapshot_file, "read", note_read)
    restored, log, _ = venue.start_anew()
    log.close()
    name = snapshot_file.path_of(venue.folder, restored.log_index).name
    assert done[:3] == ["snapshots", venue.folder.name, name]


def test_a_crash_right_after_the_change_ends_the_day_once_more(venue: Venue) -> None:
    """No snapshot of the new day is durable: the file is taken back from the archive."""
    venue.trade()
    venue.write()
    [restored_from] = snapshot_file.newest_first(venue.folder / "snapshots")
    venue.trade()
    _, base = venue.roll(20261124)
    restored, log, engine = venue.start_anew()
    assert restored.log_index == snapshot_file.read(restored_from).log_index
    assert (log.base, log.event_seq) == (0, engine.event_seq)
    log.close()
    assert base > engine.event_seq


def test_outputs_that_no_log_here_can_make_are_missing(venue: Venue) -> None:
    """The state is right and votes; what it lacks the other nodes have."""
    venue.trade()
    venue.roll(20261124)
    venue.trade()
    venue.write()
    newest, *others = snapshot_file.newest_first(venue.folder / "snapshots")
    for path in others:
        path.unlink()
    (venue.folder / "events.log").unlink()
    snapshot = snapshot_file.read(newest)
    restored, log, engine = venue.start_anew(log_base=snapshot.log_index)
    assert restored.missing_crc == snapshot.events_crc
    assert (log.base, log.missing) == (snapshot.events_base, snapshot.event_seq - log.base)
    assert engine.digest() == snapshot.digest
    log.close()


def test_a_log_that_begins_behind_every_snapshot_is_no_start(venue: Venue) -> None:
    venue.trade()
    venue.write()
    (venue.folder / "events.log").write_bytes(b"")
    with pytest.raises(SettingsError, match="no snapshot to start from"):
        venue.start_anew(log_base=1_000)


def test_what_is_missing_is_refused_and_not_made_up(venue: Venue) -> None:
    venue.one.event_log.begin_at(100, missing_to=104)
    venue.one.index.restart()
    for request in (link.ReplayEvents(102), link.ReplaySession(SESSION, 1)):
        with pytest.raises(CannotAnswer, match="still fetching its event log"):
            venue.one.queries.answer(request, Role.GATEWAY)
    with pytest.raises(CannotAnswer) as refused:
        venue.one.queries.answer(link.ReplayTopic("md.OAK|", 1), Role.GATEWAY)
    assert str(refused.value) == FETCHING
    assert not venue.one.snapshots.is_due(is_leading=False)


@pytest.mark.parametrize("is_log_whole", [True, False])
def test_a_compressed_day_never_becomes_the_current_event_log(
    venue: Venue, *, is_log_whole: bool
) -> None:
    """The newest usable snapshot may be from a compressed day. Its events are then replayed from
    the log or fetched from other nodes, and the compressed file stays in the archive.
    """
    first_day = venue.one.days.trading_date
    venue.trade()
    venue.write()
    snapshot_index = venue.one.engine.applied_index
    venue.roll(20261124)
    venue.roll(20261125)
    events = venue.archived(first_day)
    list(OldDays(venue.folder / "archive", 0, silent()).steps())
    restored, log, engine = venue.start_anew(0 if is_log_whole else snapshot_index)
    assert log.event_seq == engine.event_seq
    assert (restored.log_index, log.missing) == (
        (0, 0) if is_log_whole else (snapshot_index, engine.event_seq)
    )
    assert read_file(venue.folder / "archive" / str(first_day) / "events.log.packed") == events
