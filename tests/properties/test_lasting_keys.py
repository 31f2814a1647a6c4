"""A key protects a payment for a week, in both engines and across their snapshots."""

import pytest

from oms.messages import admin_commands as ac
from oms.messages import commands as c
from oms.messages.enums import Entitlement, EventKind, Phase, Table
from oms.messages.event_records import unpack_events
from oms.messages.reasons import RejectReason
from tests.properties.compare import engine_factory
from tests.properties.comparison import Comparison
from tests.properties.steps import Planned, Step
from tests.scenarios import world

pytestmark = pytest.mark.property

NEVER = (1 << 63) - 1
ADMIN, GATEWAY, UNSIGNED = (1, 0, 0, NEVER), (4, 0, 0, NEVER), (0, 0, 0, 0)
ALICE, BOB_SESSION = 1, 3
WEEK_NS = 7 * 24 * 3600 * 10**9


class Venue:
    """Alice has no cash. Bob is an administrator, for whom a gateway acts."""

    def __init__(self, **genesis):
        setup = world.Setup(venue=world.VenueSetup(**genesis))
        setup.accounts["alice"] = world.AccountSetup(cash="0")
        setup.sessions["bob"].protocol = setup.sessions["carol"].protocol = "HTTP"
        setup.sessions["carol"].asks_for_others = 1
        self.both = Comparison(engine_factory(), restore_every=1, state_every=1)
        for entry in world.opening_entries(setup):
            self.both.apply(Step(0, raw=entry))
        self.apply(ac.Grant(*ADMIN, BOB_SESSION, 0, Entitlement.ADMIN))

    def apply(self, *commands, after_ns=1):
        """Apply one entry, and return the reason of its last rejection or answer, or 0."""
        stamp = self.both.oracle.last_timestamp_ns + after_ns
        self.both.apply(Step(stamp, tuple(Planned(command) for command in commands)))
        kinds = (EventKind.ADMIN_REJECTED, EventKind.ANSWERED)
        events = unpack_events(self.both.oracle.events())
        return next((event.reason for event in reversed(events) if event.kind in kinds), 0)

    @property
    def cash(self):
        return self.both.oracle.account(ALICE).cash

    @property
    def keys_used(self):
        return next(one.used for one in self.both.oracle.usage() if one.table == Table.PAYMENT_KEYS)


def deposit(key, sign=ADMIN):
    return ac.DepositCash(*sign, ALICE, 1, key)


def act(key, *commands):
    return c.Act(*GATEWAY, commands, BOB_SESSION, key, (1 << 64) - key, NEVER)


def test_a_repeated_run_of_4097_payments_pays_once():
    venue = Venue()
    for _run in range(2):
        venue.apply(*map(deposit, range(1, 4098)))
    assert venue.cash == 4097


def test_a_new_payment_is_rejected_until_the_oldest_key_is_a_week_old():
    venue = Venue(payment_keys_max=2)
    venue.apply(deposit(1))
    venue.apply(deposit(2), after_ns=10)
    assert venue.apply(deposit(3), after_ns=WEEK_NS - 11) == RejectReason.KEYS_FULL
    assert (venue.cash, venue.keys_used) == (2, 2)
    assert venue.apply(deposit(3), deposit(2)) == 0
    assert venue.cash == 3
    assert venue.apply(deposit(4)) == RejectReason.KEYS_FULL


def test_an_old_key_is_kept_while_its_place_is_not_needed():
    venue = Venue(payment_keys_max=2)
    venue.apply(deposit(1))
    venue.apply(deposit(1), after_ns=50 * WEEK_NS)
    assert (venue.cash, venue.keys_used) == (1, 0)


@pytest.mark.parametrize(
    "payment",
    [
        ac.DepositShares(*ADMIN, ALICE, 1, 1, 2),
        ac.Transfer(*ADMIN, 2, ALICE, 0, 1, 2),
        ac.PayDividend(*ADMIN, 1, 1_000_000, 2),
        ac.Delist(*ADMIN, 1, 1_000_000, 2),
        ac.SplitShares(*ADMIN, 1, 2, 1, 2),
        act(2, deposit(0, UNSIGNED)),
        act(2, ac.SplitShares(*UNSIGNED, 1, 2, 1)),
    ],
    ids=["shares", "transfer", "dividend", "delisting", "split", "act", "split by act"],
)
def test_every_payment_needs_room_and_gets_it_from_a_raised_capacity(payment):
    venue = Venue(payment_keys_max=1)
    venue.apply(ac.SetPhase(*ADMIN, 1, Phase.HALTED), deposit(1))
    before = venue.both.oracle.account(ALICE)
    assert venue.apply(payment) == RejectReason.KEYS_FULL
    assert venue.both.oracle.account(ALICE) == before
    venue.apply(ac.SetCapacity(*ADMIN, payment_keys_max=3))
    assert venue.apply(payment) == 0
    after = venue.both.oracle.account(ALICE)
    assert after != before
    assert venue.apply(payment, deposit(1)) == 0
    assert venue.both.oracle.account(ALICE) == after


def test_no_other_command_needs_room_for_its_key():
    venue = Venue(payment_keys_max=1)
    venue.apply(deposit(1))
    assert venue.apply(act(5, ac.SetPhase(*UNSIGNED, 1, Phase.HALTED)), deposit(0)) == 0
    assert venue.both.oracle.directory().instruments[0].phase == Phase.HALTED
    assert venue.cash == 2


def test_an_act_takes_a_place_only_for_each_new_key():
    venue = Venue(payment_keys_max=4)
    venue.apply(deposit(1))
    assert venue.apply(act(7, *[deposit(0, UNSIGNED)] * 5)) == 0
    assert (venue.cash, venue.keys_used) == (6, 2)
    too_many = act(8, *(deposit(key, UNSIGNED) for key in (1, 2, 3)))
    assert (venue.apply(too_many), venue.cash) == (RejectReason.KEYS_FULL, 6)
    assert venue.apply(act(8, deposit(1, UNSIGNED), deposit(2, UNSIGNED))) == 0
    assert (venue.cash, venue.keys_used) == (7, 4)


def test_a_full_table_recognizes_a_repeated_payment_in_a_new_act():
    venue = Venue(payment_keys_max=1)
    venue.apply(deposit(1))
    assert (venue.apply(act(7, deposit(1, UNSIGNED))), venue.cash) == (0, 1)
    assert venue.apply(act(8, ac.DepositCash(*UNSIGNED, ALICE, 5, 1))) == RejectReason.WRONG_KEY


def test_an_act_that_can_push_out_its_own_old_key_never_forgets_a_recent_one():
    venue = Venue(payment_keys_max=3)
    venue.apply(deposit(1), deposit(2))
    venue.apply(deposit(3), after_ns=WEEK_NS)
    paying = act(7, deposit(4, UNSIGNED), deposit(1, UNSIGNED))
    assert venue.apply(paying) == RejectReason.KEYS_FULL
    assert (venue.apply(deposit(3)), venue.cash) == (0, 3)


@pytest.mark.parametrize(("version", "shares", "reason"), [(10, 4, 0), (11, 2, "WRONG_KEY")])
def test_a_split_has_a_key_from_rule_version_11_on(version, shares, reason):
    venue = Venue(rule_version=version)
    venue.apply(ac.SetPhase(*ADMIN, 1, Phase.HALTED))
    for _attempt in range(2):
        assert venue.apply(ac.SplitShares(*ADMIN, 1, 2, 1, 9)) == 0
    assert venue.both.oracle.directory().instruments[0].new_shares == shares
    assert venue.apply(ac.SplitShares(*ADMIN, 1, 2, 3, 9)) == (reason and RejectReason[reason])


def test_the_acts_of_rule_version_10_are_kept():
    venue = Venue(rule_version=10)
    paying = act(1, deposit(0, UNSIGNED))
    venue.apply(paying, ac.SetRules(*ADMIN, 11))
    venue.apply(*(act(key, ac.SetSelfTrade(*UNSIGNED, ALICE, 0, 0)) for key in range(2, 4100)))
    assert (venue.apply(paying), venue.cash, venue.keys_used) == (0, 1, 1)


def test_other_requests_do_not_push_out_the_key_of_a_paying_request():
    venue = Venue()
    paying = act(1, deposit(0, UNSIGNED))
    venue.apply(paying)
    venue.apply(*(act(key, ac.SetSelfTrade(*UNSIGNED, ALICE, 0, 0)) for key in range(2, 4100)))
    assert venue.apply(paying) == 0
    assert venue.cash == 1


def test_the_keys_of_rule_version_10_are_kept():
    venue = Venue(rule_version=10)
    venue.apply(*map(deposit, range(1, 4101)))
    venue.apply(ac.SetRules(*ADMIN, 11))
    venue.apply(*map(deposit, range(5, 4101)))
    assert (venue.cash, venue.keys_used) == (4100, 4096)
