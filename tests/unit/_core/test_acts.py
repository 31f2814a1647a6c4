"""Acts: administrative commands that a gateway sends for a user. Both engines apply every entry."""

import pytest

from oms._core import Engine
from oms.bounds import ACT_KEYS_MAX
from oms.messages import admin_commands as ac
from oms.messages import commands as c
from oms.messages.enums import (
    CredentialKind,
    DayLimit,
    Entitlement,
    EventKind,
    KillScope,
    OrdType,
    Phase,
    Protocol,
    RiskField,
    RiskScope,
    SessionOption,
    Side,
    StatusFlag,
    TimeInForce,
)
from oms.messages.event_records import unpack_events
from oms.messages.packing import pack_batch
from oms.messages.reasons import NameReject, RejectReason
from oms.reference.engine import Engine as Reference
from tests.unit._core.venue import FREE, NEVER, START_NS

# Each of these is a user and the session with the same number.
OWNER, GATEWAY, ADMIN, OTHER_ADMIN, OFFICER, AUDITOR, TRADER, SECOND_GATEWAY = range(1, 9)
OWN, FOREIGN = 1, 2  # Accounts and their participants. All users belong to the first.
ROLES = {
    OWNER: Entitlement.ADMIN,
    ADMIN: Entitlement.ADMIN,
    OTHER_ADMIN: Entitlement.ADMIN,
    OFFICER: Entitlement.RISK,
    AUDITOR: Entitlement.READ,
}
SECOND = 10**9
R = RejectReason


def _genesis(rule_version, trades_max):
    made = [ac.AddInstrument(*FREE, 1, b"S", 1, 100, 0, 0, 500, Phase.CONTINUOUS)]
    for number in (OWN, FOREIGN):
        made.append(ac.AddParticipant(*FREE, number, b"P%d" % number))
        made.append(ac.AddAccount(*FREE, number, number, b"A%d" % number, 500, 10**9, 900, 0))
        made.append(ac.DepositCash(*FREE, number, 10**9))
    for user in range(1, 9):
        is_gateway = user in (GATEWAY, SECOND_GATEWAY)
        protocol = {OWNER: Protocol.ADMIN, TRADER: Protocol.OUCH}.get(user, Protocol.HTTP)
        made.append(ac.AddUser(*FREE, user, OWN, b"U%d" % user, b"salt", b"hash"))
        options = SessionOption.ASKS_FOR_OTHERS if is_gateway else 0
        made.append(ac.OpenSession(*FREE, user, user, 0, protocol, options))
    made += [ac.Grant(*FREE, user, 0, role) for user, role in ROLES.items()]
    made += [ac.Grant(*FREE, TRADER, account, Entitlement.ENTER) for account in (OWN, FOREIGN)]
    made.append(ac.StartDay(*FREE, 20260105, START_NS))
    return [
        c.Genesis(7, rule_version, len(made), 100, 2, 4, 4, 12, 12, 10, trades_max=trades_max),
        *made,
    ]


class Both:
    """The two engines, which must agree after every entry."""

    def __init__(self, rule_version=9, trades_max=0):
        self.engines = [Engine(), Reference()]
        self.index = 0
        self.sent = dict.fromkeys((OWNER, GATEWAY, SECOND_GATEWAY, TRADER), 0)
        self.apply(*_genesis(rule_version, trades_max))
        self.apply(*(c.Login(session, 1, 9) for session in self.sent))

    def apply(self, *commands):
        self.index += 1
        for engine in self.engines:
            engine.apply(self.index, pack_batch(START_NS + self.index, list(commands)))
        compiled, reference = self.engines
        assert bytes(compiled.events()) == reference.events()
        assert compiled.state_digest() == reference.state_digest()
        self.events = unpack_events(compiled.events())
        return self.events

    def restart(self):
        snapshots = [engine.snapshot() for engine in self.engines]
        self.engines = [Engine(), Reference()]
        for engine, snapshot in zip(self.engines, snapshots, strict=True):
            engine.restore(snapshot)

    def sign(self, session):
        self.sent[session] += 1
        return session, 1, self.sent[session], NEVER

    def as_owner(self, kind, *fields, **named):
        events = self.apply(kind(*self.sign(OWNER), *fields, **named))
        assert EventKind.ADMIN_REJECTED not in [event.kind for event in events]

    def request(self, user, commands, *, key=0, fingerprint=1, before=NEVER, version=0, by=GATEWAY):
        return c.Act(*self.sign(by), tuple(commands), user, key, fingerprint, before, version)

    def act(self, user, *commands, **options):
        """Send an act, and return its answer."""
        events = self.apply(self.request(user, commands, **options))
        (answer,) = (event for event in events if event.kind == EventKind.ANSWERED)
        return answer

    def enter(self, account):
        """Enter an order, and return its ID."""
        signature = self.sign(TRADER)
        order = c.NewOrder(
            *signature, 0, signature[2], account, 1, Side.BUY, OrdType.LIMIT, TimeInForce.DAY, 5,
            100, b"", b"", *b"YANN",
        )  # fmt: skip
        return self.apply(order)[0].order_id

    @property
    def cash(self):
        return self.engines[0].account(OWN).cash - 10**9


@pytest.fixture
def both():
    return Both()


def deposit(amount):
    return ac.DepositCash(*FREE, OWN, amount)


def risk(fields, **values):
    return ac.SetRisk(*FREE, RiskScope.ACCOUNT, OWN, fields, **values)


def rate(count, reserve=2, window_ns=SECOND):
    return risk(
        RiskField.ORDER_RATE, order_rate=count, cancel_reserve=reserve, rate_window_ns=window_ns
    )


def fills(most):
    return ac.SetDayLimits(*FREE, OWN, DayLimit.FILLS, max_day_fills=most)


def test_a_command_is_answered_in_the_stream_of_its_author(both):
    answer = both.act(ADMIN, deposit(5), deposit(7))
    assert (answer.reason, answer.order_id, both.cash) == (0, 2, 12)
    assert answer.price == both.events[0].event_seq
    applied = [event for event in both.events if event.kind == EventKind.ADMIN_APPLIED]
    assert [(one.session_id, one.conn_epoch, one.client_seq) for one in applied] == [
        (ADMIN, 0, 1),
        (ADMIN, 0, 2),
    ]


def test_a_repeat_gets_the_first_outcome_at_any_gateway_and_after_a_snapshot(both):
    first = both.act(ADMIN, deposit(5), key=11)
    for place, engine in enumerate(both.engines):
        both.engines[place] = type(engine)()
        both.engines[place].restore(engine.snapshot())
    again = both.act(ADMIN, deposit(5), key=11, by=SECOND_GATEWAY, before=1, version=99)
    assert (again.reason, again.flags, again.price) == (0, StatusFlag.REPEATED, first.price)
    assert both.cash == 5


def test_a_rejection_is_repeated_although_the_command_would_now_succeed(both):
    first = both.act(ADMIN, deposit(-2 * 10**9), key=11)
    both.act(ADMIN, deposit(10**9))
    again = both.act(ADMIN, deposit(-2 * 10**9), key=11)
    assert first.reason == again.reason == R.AMOUNT_UNAVAILABLE
    assert both.cash == 10**9


def test_a_key_belongs_to_one_request_of_one_user(both):
    both.act(ADMIN, deposit(5), key=11)
    assert both.act(ADMIN, deposit(6), key=11, fingerprint=2).reason == R.WRONG_KEY
    assert both.act(OTHER_ADMIN, deposit(7), key=11).flags == 0
    assert both.cash == 12


def test_an_empty_act_only_asks_for_its_key(both):
    assert both.act(ADMIN, key=11).reason == R.UNKNOWN_ID
    both.act(ADMIN, deposit(5), key=11)
    answer = both.act(ADMIN, key=11)
    assert (answer.reason, answer.flags, answer.order_id) == (0, StatusFlag.REPEATED, 1)


@pytest.mark.parametrize(("user", "is_kept"), [(AUDITOR, True), (OTHER_ADMIN, False)])
def test_only_those_who_can_change_something_displace_old_keys(both, user, is_kept):
    both.act(ADMIN, deposit(5), key=11)
    for first in range(1, ACT_KEYS_MAX + 1, 64):
        both.apply(*(both.request(user, [deposit(1)], key=first + n) for n in range(64)))
    assert bool(both.act(ADMIN, key=11).flags) == is_kept


def test_a_late_or_outdated_act_changes_nothing_and_leaves_its_key_unused(both):
    version = both.engines[0].directory().version
    assert both.act(ADMIN, deposit(5), key=11, before=START_NS).reason == NameReject.TOO_LATE
    both.as_owner(ac.AddParticipant, 3, b"P3")
    assert both.act(ADMIN, deposit(5), key=11, version=version).reason == R.DIRECTORY_CHANGED
    assert both.cash == 0
    assert both.act(ADMIN, deposit(5), key=11, version=version + 1).reason == 0
    assert both.cash == 5


def test_an_act_stops_at_its_first_rejected_command(both):
    answer = both.act(ADMIN, deposit(5), deposit(-2 * 10**9), deposit(7))
    assert (answer.reason, answer.order_id, both.cash) == (R.AMOUNT_UNAVAILABLE, 1, 5)


def test_one_forbidden_command_prevents_the_whole_act(both):
    answer = both.act(ADMIN, deposit(5), ac.Grant(*FREE, TRADER, 0, Entitlement.ADMIN))
    assert (answer.reason, answer.order_id, both.cash) == (R.NOT_ADMIN, 0, 0)


@pytest.mark.parametrize(
    ("user", "sender"), [(ADMIN, TRADER), (OWNER, GATEWAY), (TRADER, GATEWAY), (99, GATEWAY)]
)
def test_only_a_gateway_can_act_and_only_for_an_http_session(both, user, sender):
    assert both.act(user, deposit(5), by=sender).reason == R.NOT_ENTITLED
    assert both.cash == 0


def test_a_revoked_role_allows_nothing(both):
    both.as_owner(ac.Grant, ADMIN, 0, 0)
    assert both.act(ADMIN, deposit(5)).reason == R.NOT_ADMIN
    assert both.act(AUDITOR, deposit(5)).reason == R.NOT_ADMIN


def test_earlier_rules_ignore_an_act():
    both = Both(rule_version=8)
    events = both.apply(both.request(ADMIN, [deposit(5)]))
    assert EventKind.ANSWERED not in [event.kind for event in events]
    assert both.cash == 0


def credential(user, kind=CredentialKind.PASSWORD):
    return ac.SetCredential(*FREE, user, 1, kind, b"salt", b"verifier")


@pytest.mark.parametrize(
    "command",
    [
        ac.SetRules(*FREE, 10),
        ac.SetCapacity(*FREE, 2_000_000),
        ac.Grant(*FREE, TRADER, 0, Entitlement.READ),
        ac.Grant(*FREE, OTHER_ADMIN, 0, 0),
        credential(OWNER),
        credential(AUDITOR),
        credential(ADMIN, CredentialKind.BACKUP_KEY),
        ac.SetUser(*FREE, OFFICER, 0),
        ac.OpenSession(*FREE, 9, OWNER, 0, Protocol.HTTP),
        ac.OpenSession(*FREE, 9, TRADER, 0, Protocol.HTTP, SessionOption.ASKS_FOR_OTHERS),
        ac.SetSession(*FREE, ADMIN, 0, SessionOption.ASKS_FOR_OTHERS),
        ac.SetSession(*FREE, GATEWAY, 0),
        ac.SetSession(*FREE, OFFICER, 0),
    ],
    ids=repr,
)
def test_what_is_reserved_for_the_owner(both, command):
    assert both.act(ADMIN, command).reason == R.NOT_ADMIN


@pytest.mark.parametrize("user", [ADMIN, TRADER])
def test_an_administrator_sets_own_credentials_and_those_of_traders(both, user):
    assert both.act(ADMIN, credential(user)).reason == 0


@pytest.mark.parametrize(
    "command",
    [
        deposit(5),
        ac.SetPhase(*FREE, 1, Phase.HALTED),
        ac.SetKill(*FREE, KillScope.ACCOUNT, FOREIGN, 1),
        ac.SetKill(*FREE, KillScope.INSTRUMENT, OWN, 1),
        ac.SetKill(*FREE, KillScope.VENUE, 0, 1),
        ac.SetRisk(*FREE, RiskScope.SESSION, OWN, RiskField.OPEN_ORDERS, max_open_orders=1),
        ac.SetRisk(*FREE, RiskScope.ACCOUNT, 0, RiskField.OPEN_ORDERS, max_open_orders=1),
        ac.SetRestriction(*FREE, 1, 0, 4),
        ac.SetDayLimits(*FREE, FOREIGN, DayLimit.FILLS, max_day_fills=1),
        ac.AdminMassCancel(*FREE),
    ],
    ids=repr,
)
def test_an_officer_controls_only_the_accounts_of_one_participant(both, command):
    assert both.act(OFFICER, command).reason == R.NOT_ADMIN


def open_orders(most):
    return risk(RiskField.OPEN_ORDERS, max_open_orders=most)


def exposure(most):
    return risk(RiskField.EXPOSURE, max_exposure=most)


def duplicates(window_ns):
    return risk(RiskField.DUPLICATES, duplicate_window_ns=window_ns)


def kill(is_killed):
    return ac.SetKill(*FREE, KillScope.ACCOUNT, OWN, is_killed)


def restrict(bits):
    return ac.SetRestriction(*FREE, 1, OWN, bits)


def basics(qty, long_limit):
    return ac.SetLimits(*FREE, OWN, qty, 10**9, long_limit, 0)


def self_trade(group, mode):
    return ac.SetSelfTrade(*FREE, OWN, group, mode)


# What the operator has set, what an officer cannot set then, and what an officer can set.
CONTROLS = {
    "kill switch": (kill(1), [kill(0)], kill(1)),
    "restriction": (restrict(4), [restrict(0), restrict(8)], restrict(12)),
    "self-trade": (self_trade(3, 1), [self_trade(3, 0), self_trade(0, 1)], self_trade(3, 1)),
    "basic limits": (basics(50, 90), [basics(51, 90), basics(1, 91)], basics(49, 90)),
    "order quantity": (
        basics(50, 90),
        [
            risk(RiskField.MAX_ORDER_QTY, max_order_qty=51),
            risk(0, defaults=RiskField.MAX_ORDER_QTY),
        ],
        risk(RiskField.MAX_ORDER_QTY, max_order_qty=0),
    ),
    "open orders": (open_orders(5), [open_orders(6), open_orders(0)], open_orders(4)),
    "exposure": (exposure(500), [exposure(501), exposure(0)], exposure(499)),
    "short sales": (
        risk(RiskField.SHORT_SALE, short_sale=1),
        [risk(RiskField.SHORT_SALE, short_sale=0)],
        risk(RiskField.SHORT_SALE, short_sale=1),
    ),
    "duplicates": (duplicates(500), [duplicates(0), duplicates(500)], duplicates(501)),
    "order rate": (
        rate(10),
        [rate(11, 3), rate(10), rate(9, 0), rate(9, 2, SECOND // 2), rate(0, 0, 0)],
        rate(9),
    ),
    "daily limit": (
        fills(5),
        [fills(6), fills(0), ac.SetDayLimits(*FREE, OWN, 0, DayLimit.FILLS)],
        fills(4),
    ),
}


@pytest.mark.parametrize(("present", "looser", "tighter"), CONTROLS.values(), ids=CONTROLS)
def test_an_officer_can_tighten_a_control_and_cannot_loosen_it(both, present, looser, tighter):
    assert both.act(ADMIN, present).reason == 0
    assert {both.act(OFFICER, command).reason for command in looser} == {R.NOT_TIGHTER}
    assert both.act(OFFICER, tighter).reason == 0
    assert both.act(ADMIN, looser[0]).reason == 0


def test_an_officer_cannot_escape_from_a_default_that_the_operator_lowers_later(both):
    assert both.act(OFFICER, open_orders(50), fills(50)).reason == 0
    both.as_owner(ac.SetRisk, RiskScope.ACCOUNT, 0, RiskField.OPEN_ORDERS, max_open_orders=3)
    both.as_owner(ac.SetDayLimits, 0, DayLimit.FILLS, max_day_fills=4)
    account = both.engines[0].account(OWN)
    assert (account.limits.max_open_orders, account.day_limits.max_day_fills) == (3, 4)


def test_one_order_is_canceled_by_its_id(both):
    _kept, own, foreign = both.enter(OWN), both.enter(OWN), both.enter(FOREIGN)
    assert both.act(OFFICER, ac.AdminCancelOrder(*FREE, foreign)).reason == R.NOT_ADMIN
    for user, order_id in ((OFFICER, own), (ADMIN, foreign)):
        assert both.act(user, ac.AdminCancelOrder(*FREE, order_id)).reason == 0
        canceled = [one for one in both.events if one.kind == EventKind.ORDER_CANCELED]
        assert [(one.order_id, one.session_id) for one in canceled] == [(order_id, TRADER)]
    assert both.act(ADMIN, ac.AdminCancelOrder(*FREE, own)).reason == R.ORDER_NOT_CANCELABLE
    assert len(both.engines[0].session_orders(TRADER)) == 1


def test_an_administrators_own_session_cannot_send_an_act(both):
    both.sent[ADMIN] = 0
    both.apply(c.Login(ADMIN, 1, 9))
    assert both.act(ADMIN, deposit(5), by=ADMIN).reason == R.NOT_ENTITLED
    assert both.cash == 0
