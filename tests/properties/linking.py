"""Random linked orders, orders for a later auction and daily limits, which rule version 9 has.

The generator passes every command through `Linking.perhaps`. It has its own random source, so the
sequences of venues with older rules are not affected.
"""

from random import Random

from msgspec.structs import replace

from oms.messages import admin_commands as ac
from oms.messages import commands as c
from oms.messages.enums import DayLimit, OrdType, PostOnly, Side, TimeInForce, Trigger
from oms.messages.links import link_policy
from oms.reference.state.state import Venue
from tests.properties import tick_tables, waiting, wrong
from tests.properties.dice import I64_MAX, Dice

CALL_TIMES = (TimeInForce.AT_THE_OPEN, TimeInForce.AT_THE_CLOSE)
LEG_TIMES = (TimeInForce.DAY, TimeInForce.GTC, TimeInForce.GTC, TimeInForce.GTT)
STOP_TYPES = (OrdType.STOP, OrdType.STOP_LIMIT, OrdType.TRAILING_STOP, OrdType.TRAILING_STOP_LIMIT)
ODD_SHARE = 0.04  # of the legs have a wrong field


class Linking:
    """The shares of these features in one venue."""

    def __init__(self, rng: Random, dice: Dice) -> None:
        self._rng, self._dice = rng, dice
        self.link_share = rng.choice((0.05, 0.2, 0.4))
        self._call_share = rng.choice((0.0, 0.03, 0.15))
        self._limit_share = rng.choice((0.0, 0.0, 0.01))

    def perhaps(self, venue: Venue, command: c.Command) -> c.Command:
        """The command, or one of the new ones in its place."""
        rng = self._rng
        if not venue.has_rules_9 or not venue.sessions:
            return command
        if rng.random() < self._limit_share:
            return self._day_limits(venue)
        if isinstance(command, c.ReplaceOrder):
            return self._replace(venue, command)
        if not isinstance(command, c.NewOrder):
            return command
        if command.ord_type <= OrdType.LIMIT and rng.random() < self._call_share:
            command = replace(command, time_in_force=rng.choice(CALL_TIMES), expire_ns=0)
        return self._link(venue, command) if rng.random() < self.link_share else command

    def _link(self, venue: Venue, order: c.NewOrder) -> c.NewLink:
        """A link with the order as its entry, or legs like the order."""
        rng = self._rng
        has_entry = rng.random() < 0.6
        side = order.side
        if has_entry and rng.random() < 0.9:
            side = rng.choice((Side.SELL, Side.SELL_SHORT)) if side == Side.BUY else Side.BUY
        kinds = rng.choices(([False, True], [True, False], [True, True]), (5, 3, 1))[0]
        kinds = kinds[: rng.choices((2, 1, 0), (30, 8 if has_entry else 1, has_entry))[0]]
        legs = [self._leg(venue, order, side, is_stop=is_stop) for is_stop in kinds]
        policy = link_policy(
            has_entry=has_entry, reduces=rng.random() < 0.7, protects=rng.random() < 0.7
        )
        is_led = has_entry or rng.random() < 0.02
        signature = order.session_id, order.conn_epoch, order.client_seq, order.not_after_ns
        return c.NewLink(*signature, policy, (*[order] * is_led, *legs))

    def _leg(self, venue: Venue, order: c.NewOrder, side: int, *, is_stop: bool) -> c.NewOrder:
        rng, instrument = self._rng, venue.instruments[order.instrument_id - 1]
        side = side if rng.random() < 0.95 else rng.choice(list(Side))
        middle = instrument.reference() or 100 * instrument.tick_size
        toward = (1 if side == Side.BUY else -1) * (1 if is_stop else -1)
        price = tick_tables.stepped(instrument, middle, toward * rng.choice((-1, 1, 2, 3, 5, 8)))
        time_in_force = rng.choice(LEG_TIMES)
        leg = c.NewOrder(
            0, 0, 0, 0, 0, self._dice.next_ref(venue, order.session_id), order.account_id,
            order.instrument_id, side, OrdType.LIMIT, time_in_force,
            order.order_qty if rng.random() < 0.85 else self._dice.qty(instrument), price,
            order.cl_ord_id, order.firm, ord("Y"), order.capacity, order.iso, order.cross_type,
            expire_ns=rng.choice((10**6, 10**8)) if time_in_force == TimeInForce.GTT else 0,
            self_trade=order.self_trade,
        )  # fmt: skip
        if is_stop:
            ord_type = rng.choices(STOP_TYPES, (4, 2, 1, 1))[0]
            is_trailing = ord_type in STOP_TYPES[2:]
            distance = rng.choice((2, 5)) * instrument.tick_size
            leg = replace(
                leg, ord_type=ord_type, stop_price=price,
                price=tick_tables.stepped(instrument, price, toward * rng.choice((0, 2))),
                trail=waiting.perhaps_as_ratio(rng, instrument, distance) if is_trailing else 0,
                trigger=rng.choice((Trigger.LAST_TRADE, Trigger.LAST_TRADE, Trigger.BEST_PRICE)),
            )  # fmt: skip
            if not is_trailing and rng.random() < 0.2:
                price = tick_tables.stepped(instrument, middle, -toward * rng.choice((1, 2, 5)))
                leg = replace(leg, trigger=Trigger.IF_TOUCHED, stop_price=price, price=price)
        elif rng.random() < 0.2:
            leg = replace(leg, post_only=rng.choice(list(PostOnly)))
        elif rng.random() < 0.2:
            leg = replace(leg, display_qty=instrument.lot_size)
        return wrong.odd(self._dice, leg) if rng.random() < ODD_SHARE else leg

    def _replace(self, venue: Venue, command: c.ReplaceOrder) -> c.ReplaceOrder:
        """Make most replaces of linked and dormant orders valid."""
        order = venue.live.get((command.session_id, command.orig_user_ref_num))
        if order is None or not (order.link_id or order.is_dormant) or self._rng.random() < 0.2:
            return command
        keeps_time = not order.expires_ns and self._rng.random() < 0.8
        return replace(
            command,
            order_qty=min(command.order_qty, order.cum + order.leaves),
            time_in_force=order.time_in_force if keeps_time else TimeInForce.GTC,
            expire_ns=0,
            min_qty=0,
            display=ord("Y"),
        )

    def _day_limits(self, venue: Venue) -> ac.SetDayLimits:
        """Limits that random orders reach, and some invalid ones."""
        rng = self._rng
        account_id = rng.choice((0, rng.randint(0, len(venue.accounts) + 1)))
        fields = rng.choice((*DayLimit, 7, 7, 0, 8, 15, 15, 16))
        defaults = rng.choice((0, 0, 0, 7 & ~fields, 15 & ~fields, 7))
        return ac.SetDayLimits(
            1, 0, 0, I64_MAX, account_id, fields, defaults,
            rng.choice((0, 0, 1, 10**4, 10**6, I64_MAX, -1)),
            rng.choice((0, 0, 10**7, 10**9, I64_MAX)),
            rng.choice((0, 3, 10, 40)),
            rng.choice((0, 1, 1, 1, 1, 2)),
        )  # fmt: skip
