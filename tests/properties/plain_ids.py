"""Random requests with client order IDs, most of which are for plain limit orders.

The general generator rarely makes these, because its venues have limits, fees and auctions.
Here, a request is an ordinary FIX order, replace or cancel, and some have exactly one deviation.
Entries are long enough to cross the blocks in which the engine hashes IDs.
"""

from random import Random

from msgspec.structs import replace

from oms.messages import admin_commands as ac
from oms.messages import commands as c
from oms.messages.enums import (
    Entitlement,
    NameOption,
    OrdType,
    Phase,
    Policy,
    Protocol,
    SessionOption,
    Side,
    TimeInForce,
)
from oms.messages.reasons import RejectReason
from oms.messages.rule_versions import RULES_KNOWN, RULES_OLDEST
from tests.properties.naming import ECHOES, ODD_IDS
from tests.properties.steps import Planned, Step

START_NS = 1_767_605_400_000_000_000
NEVER = (1 << 62) - 1
FREE = (0, 0, 0, 0)
TICK = 100
MIDDLE = 1_000 * TICK
ACCOUNTS = INSTRUMENTS = (1, 2)
# Sessions 1 and 2 have the same user, and the user of session 3 shares that user's IDs.
USER_OF_SESSION = {1: 1, 2: 1, 3: 2, 4: 3, 5: 1, 6: 4}
TRADERS, GATEWAY, OPERATOR = (1, 2, 3, 4), 5, 6
POLICY = int(Policy.KEEPS_PRIORITY_ON_REDUCE)
DEVIATING_SHARE = 0.25
OPEN_ORDERS = 30


class PlainIdGenerator:
    """Has the interface of `Generator`, for `compare.py`."""

    crowd_orders = 0

    def __init__(self, rng: Random, *, parts=frozenset()):  # noqa: ARG002
        self._rng = rng
        self._time_ns = START_NS
        self._opening = _opening(rng)
        self._ids = [b"first"]
        self._sent = []
        self._date = 0
        self._gtc_share = rng.choice((0, 0.02, 0.5))

    def next_step(self, venue):
        rng = self._rng
        self._time_ns += 1_000
        self._date = venue.numbers.trading_date
        if self._opening:
            commands = self._opening.pop(0)
        else:
            orders = [order for order in venue.live.values() if order.name_slot]
            rng.shuffle(orders)
            commands = self._administration(venue)
            commands += [self._request(orders) for _ in range(rng.choice((1, 2, 5, 40)))]
        return Step(self._time_ns, tuple(Planned(one, not _is_genesis(one)) for one in commands))

    def _administration(self, venue):
        rng, now, sign = self._rng, venue.numbers, (OPERATOR, 0, 0, NEVER)
        logins = [
            c.Login(one.session_id, rng.randint(1, 10**6), 7)
            for one in venue.sessions
            if not one.is_logged_in
        ]
        if not now.is_day_open:
            start = ac.StartDay(*sign, now.trading_date + rng.choice((1, 3)), START_NS)
            return [*logins, start, ac.SetPhase(*sign, 0, Phase.CONTINUOUS)]
        draw = rng.random()
        if draw < 0.015:
            return [*logins, ac.EndDay(*sign)]
        if draw < 0.15:
            rights = rng.choice((Entitlement.ENTER,) * 3 + (Entitlement.CANCEL, Entitlement.READ))
            return [*logins, ac.Grant(*sign, 3, rng.choice(ACCOUNTS), rights)]
        if draw < 0.25:
            return [*logins, ac.BustTrade(*sign, max(1, now.next_match_id - rng.randint(0, 3)))]
        if draw < 0.255:  # This order without an ID uses up nearly all of its session's numbers.
            last = {"session_id": 2, "not_after_ns": NEVER, "user_ref_num": (1 << 32) - 3}
            return [*logins, replace(self._new_order(), **last)]
        return logins

    def _request(self, orders):
        rng = self._rng
        if rng.random() * 2 * OPEN_ORDERS > len(orders):
            session_id, request, meant = rng.choice(TRADERS), self._new_order(), None
        else:
            order = orders.pop() if rng.random() < 0.9 else orders[-1]
            session_id, request = order.session_id, self._change(order)
            meant = c.Meant(
                order.client_order_id, 0, rng.choice((0, order.known_id)), 0, 0,
                rng.choice((0, order.account_id)), order.instrument_id, order.side,
                rng.choice((0, order.capacity)),
            )  # fmt: skip
        self._ids.append((b"%d" % len(self._ids)).rjust(rng.choice((1, 8, 9, 36, 64)), b"x"))
        named = c.Named(
            session_id, 0, 0, NEVER, request, self._ids[-1], 0, len(self._ids), meant=meant,
            echo=rng.choice(ECHOES) if rng.random() < 0.4 else b"",
        )  # fmt: skip
        self._sent = [*self._sent[-20:], named]
        return self._deviating(named) if rng.random() < DEVIATING_SHARE else named

    def _price(self, side):
        distance = self._rng.randint(-2, 12) * TICK
        return MIDDLE - distance if side == Side.BUY else MIDDLE + distance

    def _time_in_force(self):
        return TimeInForce.GTC if self._rng.random() < self._gtc_share else TimeInForce.DAY

    def _new_order(self):
        rng = self._rng
        side = rng.choice((Side.BUY, Side.SELL))
        return c.NewOrder(
            *FREE, POLICY, 0, rng.choice(ACCOUNTS), rng.choice(INSTRUMENTS), side, OrdType.LIMIT,
            self._time_in_force(), rng.randint(1, 20), self._price(side), b"", b"", ord("Y"),
            ord("A"), ord("N"), ord("N"),
        )  # fmt: skip

    def _change(self, order):
        rng = self._rng
        if rng.random() < 0.5:
            return c.CancelOrder(*FREE, POLICY, 0, 0)
        price = order.price if rng.random() < 0.3 else self._price(order.side)
        quantity = max(1, order.cum + order.leaves + rng.randint(-2, 2))
        return c.ReplaceOrder(
            *FREE, POLICY, 0, 0, self._time_in_force(), quantity, price, b"", ord("Y"), ord("N"),
            ord_type=rng.choice((0, OrdType.LIMIT)),
        )  # fmt: skip

    def _deviating(self, named):
        rng = self._rng
        draw = rng.random()
        if draw < 0.1:
            return replace(rng.choice(self._sent), options=NameOption.ANSWERS_REPEAT)
        if draw < 0.2 and hasattr(named.request, "expire_ns"):
            date = rng.choice((0, *range(self._date - 1, self._date + 4)))
            request = replace(
                named.request, time_in_force=TimeInForce.GTD, expire_ns=NEVER - rng.randint(0, 1),
                user_ref_num=date,
            )  # fmt: skip
            return replace(named, request=request)
        if draw < 0.4:
            return replace(named, request=self._with_one_of(named.request, _REQUEST_VALUES))
        if draw < 0.7 and named.meant:
            values = _MEANT_VALUES | {"client_order_id": (b"", *self._ids[-60:])}
            return replace(named, meant=self._with_one_of(named.meant, values))
        values = {
            "session_id": (*TRADERS, GATEWAY),
            "asker_session_id": TRADERS,
            "client_order_id": (*ODD_IDS, *rng.choices(self._ids, k=3)),
            "enter_before_ns": (self._time_ns - 1, self._time_ns, self._time_ns + 50_000),
            "request": (c.OrderStatusQuery(*FREE), replace(self._new_order(), order_qty=0)),
            "meant": (None, c.Meant(rng.choice(self._ids[-60:]))),
        }
        return self._with_one_of(named, values)

    def _with_one_of(self, struct, values):
        field = self._rng.choice([name for name in values if hasattr(struct, name)])
        return replace(struct, **{field: self._rng.choice(values[field])})


_REQUEST_VALUES = {
    "policy": (0, *(int(bit) for bit in Policy)),
    "order_qty": (0, 1, 5),
    "price": (0, MIDDLE + 1),
    "time_in_force": (TimeInForce.IOC, TimeInForce.AT_THE_CLOSE),
    "ord_type": (OrdType.MARKET, OrdType.MARKET_TO_LIMIT),
    "display": (ord("N"), ord("A")),
    "display_qty": (1,),
    "post_only": (1,),
    "refuse_reason": (RejectReason.NOT_OFFERED,),
    "account_id": (0, 9),
}
_MEANT_VALUES = {
    "options": (NameOption.ANY_NAME,),
    "order_id": (1,),
    "account_id": ACCOUNTS,
    "instrument_id": INSTRUMENTS,
    "side": (Side.BUY, Side.SELL),
    "capacity": (ord("R"),),
}


def _is_genesis(command):
    return getattr(command, "session_id", 0) == 0


def _opening(rng):
    made = [
        ac.AddInstrument(*FREE, n, b"S%d" % n, 1, TICK, MIDDLE, 0, 500, Phase.CONTINUOUS)
        for n in INSTRUMENTS
    ]
    made.append(ac.AddParticipant(*FREE, 1, b"P"))
    for n in ACCOUNTS:
        made.append(ac.AddAccount(*FREE, n, 1, b"A%d" % n, 1 << 40, 1 << 62, 1 << 40, 0))
        made.append(ac.DepositCash(*FREE, n, 1 << 50))
        made += [ac.DepositShares(*FREE, n, one, 1 << 30) for one in INSTRUMENTS]
    for user_id, names_of in ((1, 0), (2, 1), (3, 0), (4, 0)):
        made.append(ac.AddUser(*FREE, user_id, 1, b"U%d" % user_id, b"salt", b"hash", names_of))
        made += [ac.Grant(*FREE, user_id, one, Entitlement.ENTER) for one in ACCOUNTS]
    made.append(ac.Grant(*FREE, USER_OF_SESSION[OPERATOR], 0, Entitlement.ADMIN))
    for session_id, user_id in USER_OF_SESSION.items():
        options = SessionOption.ASKS_FOR_OTHERS if session_id == GATEWAY else 0
        protocol = Protocol.ADMIN if session_id == OPERATOR else Protocol.FIX
        made.append(ac.OpenSession(*FREE, session_id, user_id, 1, protocol, options))
    made.append(ac.StartDay(*FREE, 20260105, START_NS))
    rule_version = rng.choice((RULES_KNOWN, rng.randint(RULES_OLDEST, RULES_KNOWN)))
    genesis = c.Genesis(
        7, rule_version, len(made), 1_000, 2, 1, 2, 4, len(USER_OF_SESSION), 4, trades_max=50,
        client_order_ids_max=rng.choice((800, 5_000, 5_000)),
    )  # fmt: skip
    return [[genesis, *made]]
