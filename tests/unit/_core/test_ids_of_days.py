"""Yesterday's client order IDs take none of today's capacity, and the start of a day is bounded."""

import pytest
from msgspec.structs import replace

from oms.bounds import EVENT_BYTES, MATCHES_MAX
from oms.messages import admin_commands as ac
from oms.messages import commands as c
from oms.messages.enums import EventKind, NameOption, OrdType, Phase, Side, TimeInForce
from oms.messages.event_records import echo_of, unpack_events
from oms.messages.packing import pack_batch
from oms.messages.reasons import NameReject, RejectReason
from oms.messages.scale_marks import marked_scales
from tests.properties.compare import engine_factory
from tests.scenarios import world

ADMIN, ALICE = 1, 2
BID = c.NewOrder(
    0, 0, 0, 0, 0, 0, 1, 1, Side.BUY, OrdType.LIMIT, TimeInForce.IOC, 1, 90_000, b"", b"", 89, 65,
    78, 78,
)  # fmt: skip
REFERENCE, CORE = "oms.reference.engine", "oms._core.engine"


class Venue:
    def __init__(self, make_engine, **capacities):
        setup = world.Setup(venue=world.VenueSetup(**capacities))
        setup.sessions["alice"] = world.SessionSetup(protocol="FIX")
        self._make_engine, self.engine = make_engine, make_engine()
        self._index, self._numbers = 0, {ADMIN: 0, ALICE: 0}
        for entry in world.opening_entries(setup):
            self._apply(entry)

    def _apply(self, entry):
        self._index += 1
        self.engine.apply(self._index, entry)
        return unpack_events(self.engine.events())

    def do(self, session_id, command, *arguments, **fields):
        self._numbers[session_id] += 1
        sign = session_id, 1, self._numbers[session_id], world.NOT_AFTER_NS
        return self._apply(pack_batch(world.START_NS, [command(*sign, *arguments, **fields)]))

    def is_accepted(self, name, order=BID):
        events = self.do(ALICE, c.Named, order, name)
        return any(event.kind == EventKind.ORDER_ACCEPTED for event in events)

    def is_known(self, name):
        query = c.OrderStatusQuery(0, 0, 0, 0)
        return self.do(ALICE, c.Named, query, b"q", meant=c.Meant(name))[-1].order_id != 0

    def end_day(self):
        self.do(ADMIN, ac.EndDay)
        while self.engine.is_work_pending:
            self._apply(pack_batch(world.START_NS, []))

    def restart(self):
        earlier, self.engine = self.engine, self._make_engine()
        self.engine.restore(earlier.snapshot())
        assert self.engine.state_digest() == earlier.state_digest()


@pytest.mark.parametrize(
    ("make_engine", "share"),
    [
        (engine_factory(REFERENCE), 10),
        (engine_factory(CORE), 10),
        (lambda: engine_factory(CORE)(is_embedded=True), 5_000),  # It exceeds the first room.
    ],
)
def test_every_day_has_the_whole_capacity_and_all_of_yesterdays_ids(make_engine, share):
    venue = Venue(make_engine, client_order_ids_max=2 * share)
    yesterday, older = [], []
    for day in range(1, 6):
        if day == 4:
            share += 3
            venue.do(ADMIN, ac.SetCapacity, 2 * share)
        today = [b"%d-%d" % (day, number) for number in range(share)]
        assert all(map(venue.is_accepted, today))
        if day % 2:
            venue.restart()
        assert not venue.is_accepted(b"one-more")
        assert all(map(venue.is_known, yesterday))
        assert not any(map(venue.is_known, older[:3]))
        yesterday, older = today, yesterday
        venue.end_day()
        venue.do(ADMIN, ac.StartDay, world.TRADING_DATE + day, world.MIDNIGHT_NS)
        venue.do(ADMIN, ac.SetPhase, 0, Phase.CONTINUOUS)


@pytest.mark.parametrize(("module", "bound"), [(REFERENCE, 5), (CORE, MATCHES_MAX)])
@pytest.mark.parametrize("attempts", [1, 2])
def test_a_day_starts_only_when_the_orders_of_a_skipped_date_have_expired(
    module, bound, attempts, monkeypatch
):
    monkeypatch.setattr(
        "oms.reference.trading.expire_dates.MATCHES_MAX", bound
    )  # That engine is slow.
    count = bound + attempts - 1
    venue = Venue(engine_factory(module), orders_max=2 * count)
    order = replace(
        BID, time_in_force=TimeInForce.GTD, expire_ns=2 * world.START_NS,
        user_ref_num=world.TRADING_DATE + 1,
    )  # fmt: skip
    assert all(venue.is_accepted(b"%d" % number, order) for number in range(count))
    venue.end_day()
    reasons = []
    for _ in range(attempts):
        events = venue.do(ADMIN, ac.StartDay, world.TRADING_DATE + 2, world.MIDNIGHT_NS)
        reasons += [event.reason for event in events if event.kind == EventKind.ADMIN_REJECTED]
    assert reasons == [RejectReason.CAPACITY] * (attempts - 1)
    assert venue.engine.directory().is_day_open
    assert not venue.engine.session_orders(ALICE)


def test_a_cancel_that_found_no_room_is_not_repeated_when_room_returns():
    meant = c.Meant(options=NameOption.HAS_CANCEL_KEY, of_user_ref_num=1)
    request = c.MassCancel(0, 0, 0, 0, 0, 0, 0, 0, 0, b"")
    marked, digests = NameOption.ANSWERS_REPEAT, []
    for name in (REFERENCE, CORE):
        venue = Venue(engine_factory(name), client_order_ids_max=2)
        assert venue.is_accepted(b"X")
        reasons = []
        for day in range(1, 4):
            for options in (0, marked) if day == 1 else (marked,):
                events = venue.do(ALICE, c.Named, request, b"M", options, 1, meant=meant)
                reasons.append([e.reason for e in events if e.kind == EventKind.ORDER_REJECTED])
            venue.restart()
            venue.end_day()
            venue.do(ADMIN, ac.StartDay, world.TRADING_DATE + day, world.MIDNIGHT_NS)
        assert reasons == [[], [RejectReason.CAPACITY], [RejectReason.CAPACITY], []]
        digests.append(venue.engine.state_digest())
    assert digests[0] == digests[1]


@pytest.mark.parametrize("list_id", [b"66=L", b"66=" + b"L" * 64, b"66=" + b"L" * 125])
@pytest.mark.parametrize("note", [b"", b"58=" + b"n" * 100])
@pytest.mark.parametrize("time_in_force", [TimeInForce.DAY, TimeInForce.IOC])
def test_both_engines_put_the_list_id_into_a_rejected_change(list_id, note, time_in_force):
    order = replace(BID, time_in_force=time_in_force)
    change = c.ReplaceOrder(0, 0, 0, 0, 0, 0, 0, time_in_force, 1, 0, b"", 89, 78)
    said = {"meant": c.Meant(b"X"), "echo": note and b"453=1\x01" + note}
    expected = (list_id + b"\x01" + note)[:128].rstrip(b"\x01")
    for name in (REFERENCE, CORE):
        venue = Venue(engine_factory(name))
        venue.do(ALICE, c.Named, order, b"X", echo=(list_id + b"\x01453=0")[:128])
        for options in (0, 0, NameOption.ANSWERS_REPEAT):
            venue.do(ALICE, c.Named, change, b"Y", options, **said)
            events = bytes(venue.engine.events())
            assert echo_of(events, len(events) - EVENT_BYTES) == expected


def test_an_order_can_reuse_yesterdays_id():
    venue = Venue(engine_factory(CORE))
    for day in range(1, 4):
        assert venue.is_accepted(b"1", replace(BID, time_in_force=TimeInForce.DAY))
        venue.end_day()
        venue.do(ADMIN, ac.StartDay, world.TRADING_DATE + day, world.MIDNIGHT_NS)
        venue.do(ADMIN, ac.SetPhase, 0, Phase.CONTINUOUS)


def test_both_engines_keep_the_units_of_a_finished_order():
    results = []
    for name in (REFERENCE, CORE):
        venue = Venue(engine_factory(name))
        assert venue.is_accepted(b"X")
        venue.end_day()
        venue.do(ADMIN, ac.SetScales, 1, 3, 1)
        venue.do(ADMIN, ac.SetScales, 1, 2, 2)
        venue.do(ADMIN, ac.StartDay, 20300101, 0)
        venue.restart()
        status = venue.do(ALICE, c.Named, c.OrderStatusQuery(0, 0, 0, 0), b"q", meant=c.Meant(b"X"))
        assert (status[-1].qty, marked_scales(status[-1].match_id)) == (1, (4, 0))
        same = replace(BID, order_qty=100, price=900)
        resend = venue.do(ALICE, c.Named, same, b"X", options=NameOption.ANSWERS_REPEAT)
        assert resend[-1].reason == NameReject.CLIENT_ORDER_ID_USED
        results.append((bytes(venue.engine.events()), venue.engine.state_digest()))
    assert results[0] == results[1]
