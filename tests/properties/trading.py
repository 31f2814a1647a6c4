"""Generates venues in which orders of every type and time in force trade.

In other venues, limits and operators' commands stop most orders. This generator draws from the
enumerations themselves, so it also sends a new member. It is separate from `Generator`, on whose
sequences the fixed seeds of many other tests depend.
"""

from msgspec.structs import replace

from oms.messages import admin_commands as ac
from oms.messages import commands as c
from oms.messages.enums import OUCH_POLICY, Entitlement, OrdType, Phase, Protocol, Side, TimeInForce
from oms.messages.rule_versions import RULES_KNOWN
from oms.reference.order import PEG_TYPES, STOP_TYPES
from tests.properties import orders, pegging, venues, waiting
from tests.properties.dice import I64_MAX, Dice
from tests.properties.steps import Planned, Step

ORD_TYPES = tuple(OrdType)
TIMES_IN_FORCE = tuple(TimeInForce)
TRADERS = range(1, 6)  # Each has a participant, an account, a user and a session with this ID.
TICK = 100
MIDDLE = 1_000 * TICK
CALLS = {
    Phase.OPENING_AUCTION: TimeInForce.AT_THE_OPEN,
    Phase.CLOSING_AUCTION: TimeInForce.AT_THE_CLOSE,
}
# The phases repeat, each for this number of log entries.
SCHEDULE = (
    [Phase.CONTINUOUS] * 120
    + [Phase.OPENING_AUCTION] * 10
    + [Phase.CONTINUOUS] * 120
    + [Phase.CLOSING_AUCTION] * 10
)


class TradingGenerator:
    """A venue of the newest rules, with one liquid instrument and no limit within reach."""

    crowd_orders = 0

    def __init__(self, rng, **_options):
        self._dice = Dice(rng, is_deep=False)
        self._step_count = 0

    def next_step(self, venue):
        dice = self._dice
        dice.last_refs.clear()
        dice.time_ns += dice.rng.choice((1, 1_000, 1_000_000))
        phase = SCHEDULE[self._step_count % len(SCHEDULE)]
        self._step_count += 1
        if not venue.instruments:
            commands = _opening()
        elif venue.instruments[0].phase != phase:
            commands = [ac.SetPhase(*dice.sign(venue, 1), 1, phase)]
        else:
            commands = [self._command(venue) for _ in range(dice.rng.choice((1, 1, 2, 4)))]
        return Step(dice.time_ns, tuple(map(Planned, commands)))

    def _command(self, venue):
        rng = self._dice.rng
        draw = rng.random()
        if draw < 0.2:
            makers = (orders.new_order, orders.replace, orders.reduce, orders.cancel)
            return rng.choice(makers)(self._dice, venue)
        order = self._limit_order(venue)
        return order if draw < 0.65 else self._as_type(venue, order, rng.choice(ORD_TYPES))

    def _limit_order(self, venue):
        dice, rng = self._dice, self._dice.rng
        trader = rng.choice(TRADERS)
        side = rng.choice((Side.BUY, Side.SELL))
        usual = CALLS.get(venue.instruments[0].phase, TimeInForce.DAY)
        time_in_force = usual if rng.random() < 0.6 else rng.choice(TIMES_IN_FORCE)
        expiries_ns = {TimeInForce.GTD: dice.time_ns + 10**8, TimeInForce.GTT: 10**8}
        return c.NewOrder(
            *dice.sign(venue, trader),
            policy=OUCH_POLICY,
            user_ref_num=dice.next_ref(venue, trader),
            account_id=trader,
            instrument_id=1,
            side=side,
            ord_type=OrdType.LIMIT,
            time_in_force=time_in_force,
            order_qty=rng.randint(1, 50),
            price=MIDDLE + rng.randint(-5, 5) * TICK,
            cl_ord_id=b"",
            firm=b"",
            display=ord("Y"),
            capacity=ord("A"),
            iso=ord("N"),
            cross_type=ord("N"),
            expire_ns=expiries_ns.get(time_in_force, 0),
        )

    def _as_type(self, venue, order, ord_type):
        """Add the fields that the type requires. Stops and pegs draw a type of their family."""
        rng, instrument = self._dice.rng, venue.instruments[0]
        if ord_type in STOP_TYPES:
            return waiting.as_stop(rng, venue, instrument, order)
        if ord_type in PEG_TYPES:
            return pegging.perhaps(rng, instrument, order, share=1)
        return replace(order, ord_type=ord_type)


def _opening():
    free, count = venues.FREE, len(TRADERS)
    directory = [
        ac.AddInstrument(
            *free,
            instrument_id=1,
            symbol=b"SYM1",
            lot_size=1,
            tick_size=TICK,
            reference_price=MIDDLE,
            price_collar_bps=0,
            market_collar_bps=100,
            phase=Phase.CONTINUOUS,
        )
    ]
    for n in TRADERS:
        directory += [
            ac.AddParticipant(*free, n, b"FIRM%d" % n),
            ac.AddAccount(*free, n, n, b"A%d" % n, *[I64_MAX] * 4),
            ac.AddUser(*free, n, n, b"USER%d" % n, bytes(16), bytes(32)),
            ac.OpenSession(*free, n, n, n, Protocol.ADMIN if n == 1 else Protocol.OUCH),
            ac.Grant(*free, n, n, Entitlement.ENTER | Entitlement.CANCEL),
            ac.DepositCash(*free, n, 10**13),
            ac.DepositShares(*free, n, 1, 10**6),
        ]
    directory += [
        ac.Grant(*free, 1, 0, Entitlement.ADMIN),
        ac.StartDay(*free, venues.FIRST_DATE, venues.MIDNIGHT_NS),
    ]
    genesis = c.Genesis(
        cluster_id=1,
        rule_version=RULES_KNOWN,
        records_following=len(directory),
        orders_max=2_000,
        instruments_max=1,
        participants_max=count,
        accounts_max=count,
        users_max=count,
        sessions_max=count,
        positions_max=count,
    )
    return [genesis, *directory, *(c.Login(n, n, 7) for n in TRADERS)]
