"""A request gets the response of an intact node, or a rejection that sends it to another node."""

import io
import os
from types import SimpleNamespace

import msgspec
import pytest

from oms.bounds import EVENT_BYTES
from oms.local.backup.filling import IncompleteDay, fill_events
from oms.local.backup.remote_files import RemoteFiles
from oms.local.health.disks import damage_findings
from oms.messages import link
from oms.messages.admin_commands import EndDay
from oms.messages.commands import Login
from oms.runtime.process_log import Log
from oms.venue.node.events.damage_log import LOG_EVERY_NS, DamageLog
from oms.venue.node.events.event_index import EventIndex
from oms.venue.node.events.old_days import OldDays
from oms.venue.node.events.previous_day import RECHECK_NS
from oms.venue.node.rejections import CannotAnswer, EventsDamaged
from oms.venue.node.serving.account_feed import AccountFeed
from oms.wire.transport.keys import Role
from tests.support.node_parts import ADMIN_SESSION, SESSION, login, order
from tests.unit.venue.node.serving.test_login_requests import KEY, KeyedReader, set_key
from tests.unit.venue.node.serving.test_requests import ask, refusal
from tests.unit.venue.node.test_trading_days import LATER_NS, Venue, no_space, replay

ORDERS = 4


def overwrite(path, offset, data):
    with path.open("r+b") as file:
        file.seek(offset)
        file.write(data)


def zeroed(record):
    return bytes(len(record))


def with_other_price(record):
    return record[:72] + bytes([record[72] ^ 1]) + record[73:]


@pytest.fixture
def two_days(one):
    """Return the venue, the file of its first day, and requests for all of its events."""
    venue, first_day = Venue(one), one.days.trading_date
    cursor = AccountFeed(one.queries).update(link.FollowAccount(1, None), 100).cursor
    venue.trade(ORDERS)
    venue.roll(20261124)
    venue.trade(ORDERS)
    one.index.catch_up()
    requests = [link.FollowAccount(1, cursor)]
    for number in range(1, ORDERS + 2):
        requests += [
            link.ReplaySession(SESSION, number),
            link.ReplaySession(SESSION, number, first_day),
            link.ReplayTopic("exec.1|", 3 * number - 2),
            link.ReplayTopic("md.OAK|", number, as_records=True),
        ]
    requests += map(link.ReplayEvents, (1, one.event_log.base, one.event_log.base + 1))
    return venue, venue.folder / "archive" / str(first_day) / "events.log", requests


def responses(one, requests):
    """None stands for a rejection."""
    found = []
    for request in requests:
        try:
            if isinstance(request, link.FollowAccount):
                found.append(AccountFeed(one.queries).update(request, 100))
            else:
                found.append(one.queries.answer(request, Role.GATEWAY))
        except CannotAnswer:
            found.append(None)
    return found


def restart(one):
    one.queries.index, one.event_log.previous_checksums = EventIndex(one.event_log), None
    one.status.index = one.queries.index


@pytest.mark.parametrize(
    ("is_archived", "is_restarted", "damage"),
    [
        (False, False, zeroed),
        (False, False, with_other_price),
        (True, False, zeroed),
        (True, False, with_other_price),
        (True, True, zeroed),
        (True, True, with_other_price),
    ],
)
def test_no_damaged_record_changes_a_response(one, two_days, is_archived, is_restarted, damage):
    venue, archived, requests = two_days
    path = archived if is_archived else venue.folder / "events.log"
    intact, content = responses(one, requests), path.read_bytes()
    assert None not in intact
    rejected = set()
    for offset in range(0, len(content), EVENT_BYTES):
        record = content[offset : offset + EVENT_BYTES]
        overwrite(path, offset, damage(record))
        if is_restarted:
            restart(one)
        found = responses(one, requests)
        assert None in found
        for request, response, expected in zip(requests, found, intact, strict=True):
            assert response in (None, expected), (offset, request)
            rejected |= set() if response else {type(request)}
        overwrite(path, offset, record)
    assert rejected == set(map(type, requests))


def test_a_short_previous_day_is_rejected_until_it_is_replaced(one, two_days):
    _, archived, requests = two_days
    intact, content = responses(one, requests), archived.read_bytes()
    os.truncate(archived, 3 * EVENT_BYTES)
    restart(one)
    with pytest.raises(EventsDamaged):
        one.queries.replay_topic("exec.1|", 1, 100)
    assert one.queries.replay_topic("exec.1|", 3 * ORDERS, 1).frames
    archived.with_name("copy").write_bytes(content)
    archived.with_name("copy").replace(archived)
    assert responses(one, requests) == intact


def health_findings(one, now_ns):
    one.queries.index.previous.prepare()
    one.queries.index.previous.recheck(now_ns)
    return [str(finding) for finding in damage_findings([one.status.status()])]


@pytest.mark.parametrize(
    "finder", ["start", "topic", "events", "topic after a start", "day before"]
)
def test_health_names_a_damaged_previous_day_until_it_is_replaced(one, two_days, finder):
    venue, path, _ = two_days
    if finder == "day before":
        path = venue.folder / "events.log"
    if "start" in finder:
        restart(one)
    if finder != "start":
        assert health_findings(one, 0) == []
    content = path.read_bytes()
    overwrite(path, EVENT_BYTES, bytes(len(content) - 2 * EVENT_BYTES))
    if finder == "events":
        assert responses(one, [link.ReplayEvents(1)]) == [None]
    elif finder == "day before":
        assert responses(one, [link.ReplayEvents(one.event_log.base + 1)]) == [None]
        venue.roll(20261125)
        path = venue.folder / "archive" / "20261124" / "events.log"
        content += path.read_bytes()[len(content) :]
    elif finder != "start":
        assert responses(one, [link.ReplayTopic("exec.1|", 1)]) == [None]
    for now_ns in (0, RECHECK_NS):
        assert health_findings(one, now_ns) == [
            "n1: its event log is damaged in the last day of the archive"
        ]
    path.with_name("copy").write_bytes(content)
    path.with_name("copy").replace(path)
    assert health_findings(one, 2 * RECHECK_NS) == []
    assert None not in responses(one, [link.ReplayEvents(1), link.ReplayTopic("exec.1|", 1)])


@pytest.mark.parametrize("is_known", [True, False])
@pytest.mark.parametrize("damage", [with_other_price, zeroed, lambda _: b""])
def test_a_damaged_day_is_never_compressed_and_is_reported_until_replaced(
    one, two_days, damage, is_known
):
    venue, path, _ = two_days
    content = path.read_bytes()
    path.write_bytes(content[:-EVENT_BYTES] + damage(content[-EVENT_BYTES:]))
    if is_known:
        restart(one)
        assert health_findings(one, 0)
        one.index.previous = one.queries.index.previous
    venue.roll(20261125)
    one.queries.index = one.status.index = one.index
    assert bool(one.status.status().damaged_event_seq) == is_known
    old_days = one.days.old_days
    for _ in range(2):
        list(old_days.steps())
        assert list(path.parent.glob("events.*")) == [path]
        assert [str(finding) for finding in damage_findings([one.status.status()])] == [
            "n1: its event log is damaged in an earlier day of the archive"
        ]
        with pytest.raises(EventsDamaged):
            one.queries._read(1, 1)
        assert old_days.damaged.changed() == []
    path.with_name("copy").write_bytes(content)
    path.with_name("copy").replace(path)
    old_days.recheck()
    old_days._thread.join()
    assert one.status.status().damaged_event_seq == 0
    assert not path.exists()
    assert one.queries._read(1, len(content) // EVENT_BYTES) == content


def fetch_day(one, path, node):
    requests = SimpleNamespace(ask=lambda _name, request, *_: one.queries.stored(request))
    fill_events(node, RemoteFiles(requests, "n1"), path.parent.name, one.event_log.base)
    return node / path.relative_to(one.event_log.folder)


def change_a_price(path):
    overwrite(path, 0, with_other_price(path.read_bytes()[:EVENT_BYTES]))


def test_a_fetch_rejects_damage_that_its_source_has_not_noticed(one, two_days, tmp_path_factory):
    (_, path, _), node = two_days, tmp_path_factory.mktemp("n2")
    change_a_price(path)
    with pytest.raises(IncompleteDay):
        fetch_day(one, path, node)
    assert list(node.rglob("events.*")) == []


@pytest.mark.parametrize("source_has_checksum", [True, False])
def test_a_fetched_day_is_not_compressed_after_later_damage(
    one, two_days, tmp_path_factory, source_has_checksum
):
    (venue, path, _), node = two_days, tmp_path_factory.mktemp("n2")
    if not source_has_checksum:
        (venue.folder / "previous_day.crc").unlink()
    fetched = fetch_day(one, path, node)
    assert fetched.read_bytes() == path.read_bytes()
    change_a_price(fetched)
    (node / "archive/20261124").mkdir()
    old_days = OldDays(node / "archive", 0, Log("n2", io.StringIO()))
    list(old_days.steps())
    assert (old_days.damaged.event_seq, list(node.rglob("events.*"))) == (1, [fetched])


def test_a_previous_day_that_lacks_only_events_after_its_end_has_not_expired(one):
    venue, first_day = Venue(one), one.days.trading_date
    venue.trade()
    venue.admin_seq += 1
    one.apply(EndDay(ADMIN_SESSION, 1, venue.admin_seq, LATER_NS))
    while one.engine.is_work_pending:
        one.apply()
    ended_seq = one.engine.event_seq
    venue.trade()
    venue.roll(20261124)
    assert ended_seq < one.event_log.base
    os.truncate(venue.folder / "archive" / str(first_day) / "events.log", ended_seq * EVENT_BYTES)
    restart(one)
    with pytest.raises(EventsDamaged):
        one.queries.replay_topic("exec.1|", 1, 100)


@pytest.mark.parametrize("content", [None, b"", bytes(24)], ids=["missing", "torn", "zeroed"])
def test_an_intact_day_is_served_without_its_saved_checksum(one, two_days, content):
    venue, _, requests = two_days
    intact, path = responses(one, requests), venue.folder / "previous_day.crc"
    path.unlink()
    if content is not None:
        path.write_bytes(content)
    restart(one)
    assert responses(one, requests) == intact


def test_gateways_and_subscribers_are_sent_away_and_the_operator_is_informed(leader):
    leader.apply(Login(ADMIN_SESSION, 5, 1), login())
    set_key(leader, 1, KEY)
    event_seq = leader.apply(order(1))[0].event_seq
    leader.index.catch_up()
    overwrite(leader.event_log.folder / "events.log", (event_seq - 1) * EVENT_BYTES, bytes(64))
    lines, times = io.StringIO(), iter([0, LOG_EVERY_NS - 1, LOG_EVERY_NS])
    leader.queries.on_damage = DamageLog(times.__next__, Log("n1", lines)).note
    reason = f"this node's event log is damaged at event {event_seq}; use another node"
    for request in (link.ReplaySession(SESSION, 1), link.ReplayEvents(1)):
        ask(leader, request)
        assert refusal(leader) == reason
    reader = KeyedReader(leader)
    reader.ask(link.FollowTopic("exec.1|", 1))
    reader.turn()
    assert reader.refusal() == (link.REFUSAL, reason)
    logged = [msgspec.json.decode(line)["event"] for line in lines.getvalue().splitlines()]
    assert logged == ["events_damaged"] * 2
    assert leader.status.status().damaged_event_seq == event_seq


@pytest.mark.parametrize("damage", [bytes, zeroed, with_other_price])
def test_a_start_drops_a_damaged_day_that_was_not_archived(one, monkeypatch, damage):
    venue, path = Venue(one), one.event_log.folder / "events.log"
    monkeypatch.setattr(one.event_log, "roll", no_space)
    venue.trade()
    day_end_index, base = venue.roll(20261124)
    venue.trade()
    venue.write()
    content = venue.outputs()
    overwrite(path, EVENT_BYTES, damage(content[EVENT_BYTES : 2 * EVENT_BYTES]))
    restored, log, engine = venue.start_anew(log_base=day_end_index)
    EventIndex(log).catch_up()
    replay(venue, restored, log, engine)
    assert path.read_bytes() == (content if damage is bytes else content[base * EVENT_BYTES :])


def test_the_index_is_not_built_from_a_damaged_record(one):
    one.event_log.flush()
    overwrite(one.event_log.folder / "events.log", EVENT_BYTES, bytes(EVENT_BYTES))
    with pytest.raises(EventsDamaged, match="at event 2;"):
        one.index.catch_up()


def test_every_changed_bit_of_a_record_is_found(one):
    path, record = one.event_log.folder / "events.log", one.event_log.read(1, 1)
    for bit in range(8 * EVENT_BYTES):
        overwrite(path, 0, (int.from_bytes(record) ^ 1 << bit).to_bytes(EVENT_BYTES))
        with pytest.raises(EventsDamaged):
            one.event_log.read(1, 1)
