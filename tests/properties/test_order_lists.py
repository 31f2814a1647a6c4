"""Lists of open orders never take the place or the turn of a request that reduces risk."""

import pytest

from oms.bounds import (
    LISTS_MAX,
    MASS_CANCELS_MAX,
    SCAN_SLOTS_MAX,
    SESSION_LISTS_MAX,
    WORK_STEPS_MAX,
)
from oms.messages import admin_commands as ac
from oms.messages import commands as c
from oms.messages.enums import (
    OUCH_POLICY,
    EventKind,
    Policy,
    Protocol,
    SessionOption,
    Side,
    StatusFlag,
)
from oms.messages.event_records import unpack_events
from oms.messages.reasons import RejectReason
from oms.messages.rule_versions import RULES_CANCELS_FIRST, RULES_KNOWN
from tests.properties.test_bounds import ADMIN, ALICE, MODULES, NEVER, Venue

pytestmark = pytest.mark.property

BOB = 3
ALICES_ACCOUNT, BOBS_ACCOUNT = 1, 2
GATEWAY = 5
READERS = range(6, 8 + LISTS_MAX // SESSION_LISTS_MAX)  # These are further sessions of alice.
MANY = 3 * WORK_STEPS_MAX


class Engines:
    """Both engines, which must agree after each entry, and are restored from a snapshot then."""

    def __init__(self, order_count=MANY, rule_version=RULES_KNOWN):
        limits = {"orders_max": order_count + 10, "sessions_max": READERS.stop}
        self._venues = [Venue(one, rule_version=rule_version, **limits) for one in MODULES]
        self._seqs = {}
        self.events = []
        asks = int(SessionOption.ASKS_FOR_OTHERS)
        self.apply(
            ac.OpenSession(*self.sign(ADMIN), GATEWAY, ADMIN, 0, Protocol.HTTP, asks),
            *(ac.OpenSession(*self.sign(ADMIN), one, ALICE, 1, Protocol.FIX) for one in READERS),
            *(c.Login(one, nonce=one, gateway_id=7) for one in (GATEWAY, *READERS)),
            self.order(BOB),
        )
        for first in range(0, order_count, 1_000):
            self.apply(*(self.order(ALICE) for _ in range(min(1_000, order_count - first))))
        self.events.clear()

    def sign(self, session_id):
        self._seqs[session_id] = self._seqs.get(session_id, 0) + 1
        return session_id, 1, self._seqs[session_id], NEVER

    def order(self, session_id):
        signature = self.sign(session_id)
        number = signature[2]
        return c.NewOrder(
            *signature,
            OUCH_POLICY,
            number,
            session_id - 1,
            1,
            Side.BUY,
            2,
            2,
            1,
            99_000 - 100 * (number % 50),
            b"",
            b"",
            ord("Y"),
            ord("A"),
            ord("N"),
            ord("N"),
        )

    def mass_cancel(self, session_id, side=0):
        signature = self.sign(session_id)
        return c.MassCancel(*signature, OUCH_POLICY, signature[2], 0, 0, side, b"")

    def listing(self, session_id, account_id=ALICES_ACCOUNT):
        query = c.OrderStatusQuery(0, 0, 0, 0, int(Policy.WHOLE_ACCOUNT), account_id)
        return c.Named(*self.sign(session_id), query, b"", asker_session_id=session_id)

    def apply(self, *commands):
        engines = [venue.engine for venue in self._venues]
        for venue in self._venues:
            venue.apply(list(commands))
        self.last_bytes = engines[0].events()
        assert self.last_bytes == engines[1].events()
        events = unpack_events(self.last_bytes)
        self.events += events
        if engines[0].is_work_pending:
            for engine in engines:
                engine.restore(engine.snapshot())
            assert engines[0].state_digest() == engines[1].state_digest()
        return events

    def finish(self):
        while self._venues[0].engine.is_work_pending:
            self.apply()

    def of_kind(self, kind):
        return [one for one in self.events if one.kind == kind]

    def list_sizes(self):
        return [one.qty for one in self.of_kind(EventKind.ORDER_STATUS) if is_last(one)]


def is_last(event):
    return event.kind == EventKind.ORDER_STATUS and event.flags & StatusFlag.LAST


def refusals(events):
    return [one.reason for one in events if one.kind == EventKind.ORDER_STATUS and one.reason]


def test_with_every_place_for_lists_taken_mass_cancels_succeed_at_once():
    engines = Engines()
    for _ in range(2):  # One entry has no room for all of these requests.
        requests = range(SESSION_LISTS_MAX // 2)
        engines.apply(*(engines.listing(one) for one in READERS for _ in requests))
    assert set(refusals(engines.events)) == {RejectReason.CAPACITY}
    engines.events.clear()
    engines.apply(
        *(engines.mass_cancel(BOB) for _ in range(MASS_CANCELS_MAX // 4)),
        ac.AdminMassCancel(*engines.sign(ADMIN), of_account_id=BOBS_ACCOUNT),
    )
    assert [one.qty for one in engines.of_kind(EventKind.MASS_CANCEL_DONE)] == [1, 0, 0, 0, 0]


def test_the_limits_of_one_session_and_of_the_venue():
    engines = Engines(2 * WORK_STEPS_MAX)
    requests = [engines.listing(READERS[0]) for _ in range(SESSION_LISTS_MAX + 1)]
    others = [engines.listing(one) for one in READERS[1:-2] for _ in range(SESSION_LISTS_MAX)]
    assert len(others) == LISTS_MAX - SESSION_LISTS_MAX
    half = len(others) // 2
    assert refusals(engines.apply(*requests, *others[:half])) == [RejectReason.CAPACITY]
    # The second entry ends the first list, so exactly one further list has a place.
    late = [engines.listing(READERS[-1]) for _ in range(2)]
    assert refusals(engines.apply(*others[half:], *late)) == [RejectReason.CAPACITY]


def test_before_the_rule_lists_take_the_places_of_mass_cancels():
    engines = Engines(rule_version=RULES_CANCELS_FIRST - 1)
    engines.apply(*map(engines.listing, READERS[:MASS_CANCELS_MAX]), engines.mass_cancel(BOB))
    assert [one.reason for one in engines.of_kind(EventKind.ORDER_REJECTED)] == [
        RejectReason.CAPACITY
    ]


def test_a_list_shows_the_result_of_an_earlier_mass_cancel():
    engines = Engines()
    engines.apply(engines.mass_cancel(ALICE), engines.listing(READERS[0]))
    engines.finish()
    assert engines.list_sizes() == [0]


def test_cancel_on_disconnect_overtakes_a_list():
    engines = Engines()
    option = int(SessionOption.CANCEL_ON_DISCONNECT)
    engines.apply(ac.SetSession(*engines.sign(ADMIN), ALICE, ALICES_ACCOUNT, option))
    first = engines.apply(engines.listing(READERS[0]), c.Logout(ALICE, 1))
    assert sum(one.kind == EventKind.ORDER_CANCELED for one in first) == WORK_STEPS_MAX
    engines.finish()
    assert len(engines.of_kind(EventKind.ORDER_CANCELED)) == MANY
    assert len(engines.list_sizes()) == 1


def test_endless_searches_do_not_starve_a_list():
    engines = Engines(SCAN_SLOTS_MAX + 1)
    engines.apply(engines.listing(GATEWAY, BOBS_ACCOUNT), engines.mass_cancel(BOB, Side.SELL))
    engines.apply(engines.mass_cancel(BOB, Side.SELL))
    assert engines.list_sizes() == [1]


def test_a_gateway_lists_any_account_in_its_own_session():
    engines = Engines(5)
    engines.apply(engines.listing(GATEWAY), engines.listing(GATEWAY, 99))
    assert engines.list_sizes() == [5]
    assert {one.session_id for one in engines.events if one.out_seq} == {GATEWAY}
    answers = [one.reason for one in engines.of_kind(EventKind.ANSWERED)]
    assert answers == [0, RejectReason.NOT_ENTITLED]


@pytest.mark.parametrize(
    ("session_id", "rule_version"), [(GATEWAY, RULES_CANCELS_FIRST - 1), (READERS[0], RULES_KNOWN)]
)
def test_nobody_else_lists_an_account_without_a_permission(session_id, rule_version):
    engines = Engines(5, rule_version)
    events = engines.apply(engines.listing(session_id, BOBS_ACCOUNT))
    assert refusals(events) == [RejectReason.NOT_ENTITLED]
