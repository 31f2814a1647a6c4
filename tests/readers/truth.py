"""What the readers are compared with: the engine's own views, in shares and units of money.

The engine has no view of an order that has ended, or of a single fill. The events therefore supply
the prices of each order's fills, which bound its average price, and the quantities that were
busted or subtracted by self-trade prevention.
"""

from collections import Counter
from dataclasses import dataclass, field
from fractions import Fraction

from oms.bounds import EVENT_BYTES
from oms.messages.enums import (
    CommandKind,
    EventFlag,
    EventKind,
    LaterKind,
    Liquidity,
    OrdType,
    Phase,
    Side,
    TimeInForce,
    Trigger,
)
from oms.messages.links import Membership, membership_at
from oms.messages.reasons import CancelReason, RestatedReason
from oms.messages.trails import percent_of
from oms.reference import engine as reference
from oms.reference.checks import stop_terms

WITHOUT_LIMIT = {OrdType.MARKET, OrdType.STOP, OrdType.TRAILING_STOP}
FOR_AUCTIONS = {TimeInForce.AT_THE_OPEN, TimeInForce.AT_THE_CLOSE}
MOVES_POSITIONS = {
    CommandKind.DEPOSIT_SHARES, CommandKind.TRANSFER, LaterKind.SPLIT_SHARES, LaterKind.DELIST,
}  # fmt: skip
SETS_LAST_PRICE = {
    LaterKind.SET_LAST_PRICE, LaterKind.SPLIT_SHARES, LaterKind.PAY_DIVIDEND,
    CommandKind.SET_SCALES,
}  # fmt: skip
IN_AUCTION = {Liquidity.OPENING, Liquidity.CLOSING, Liquidity.HALT}
CHANGES_STEPS = {CommandKind.SET_INSTRUMENT, CommandKind.SET_TICKS}
ROUNDING = Fraction(1, 10_000)  # Reports round an average price to four decimals.


class Disagreement(AssertionError):
    """A reader is wrong. Failures with the same `kind` probably have the same cause."""

    def __init__(self, reader, what, detail):
        super().__init__(f"{reader}: {what}: {detail}")
        self.kind = f"{reader}: {what}"


def agree(reader, what, shown, expected, about=""):
    if shown != expected:
        detail = f"{about} shows {_text(shown)}, expected {_text(expected)}"
        raise Disagreement(reader, what, detail.strip())


def _text(value):
    return str(float(value)) if isinstance(value, Fraction) else repr(value)


@dataclass(eq=False)
class Life:
    """One order from its entry to its end, through all of its replaces."""

    first: object  # the event of its acceptance
    last: object  # the event of its acceptance or latest replace
    link: Membership
    fills: dict = field(default_factory=dict)  # price and quantity by match ID, including busts
    busted: int = 0
    busts: set = field(default_factory=set)  # match IDs
    prevented: int = 0  # the quantity that self-trade prevention has subtracted
    lowered: Fraction = 0  # Dividends have lowered its limit by this much since its first fill.

    @property
    def average(self):
        """The average price of the fills that were not busted; 0: there are none."""
        kept = [fill for match_id, fill in self.fills.items() if match_id not in self.busts]
        return sum(price * qty for price, qty in kept) / (
            sum(qty for _, qty in kept) or Fraction(1)
        )

    @property
    def is_named(self):
        return bool(self.first.flags & EventFlag.HAS_NAME)


class Truth:
    """Call `look` after each step. `live` then has the engine's orders by order ID."""

    def __init__(self, stage):
        self.stage = stage
        self._reference = reference.Engine()  # It catches up with the log only on demand.
        self.lives = {}  # by every order ID that the order has had
        self.events = []
        self.steps_changed_seq = 0  # the last event that changed a tick size or a lot size
        self.volumes = [Counter()]  # for each day, by instrument ID, without busted trades
        self._repriced = set()  # instruments whose last price the operator has ever changed
        self._traded_since = set()  # those of them whose last price is that of a later trade
        self.unpublished = set()  # Delisted instruments are not in a later day's market data.
        self._by_number = {}
        self._positions_moved = 0  # counts the commands that move positions without a trade
        self._offsets = {}
        stage.listeners.append(self._hear)
        self.look()

    def look(self):
        engine = self.stage.engine
        directory = engine.directory()
        self.instruments = {one.instrument_id: one for one in directory.instruments}
        self.is_day_open = directory.is_day_open
        self.live = {
            view.order_id: view
            for session in directory.sessions
            if session.live_orders
            for view in engine.session_orders(session.session_id)
        }
        self.accounts = {one: engine.account(one) for one in (1, 2, 3)}
        self.positions = {
            (account_id, one.instrument_id): self.shares(one.qty, one.instrument_id)
            for account_id, account in self.accounts.items()
            for one in account.positions
        }

    def price(self, units, instrument_id):
        return Fraction(units, 10 ** self.instruments[instrument_id].price_scale)

    def shares(self, units, instrument_id):
        return Fraction(units, 10 ** self.instruments[instrument_id].quantity_scale)

    def tick_at(self, instrument, price):
        tables, table = self.stage.directory.views.tick_tables, instrument.tick_table
        return tables[table - 1].tick_at(price) if table else instrument.tick_size

    def _hear(self, data, events):
        for index, event in enumerate(events):
            self.events.append(event)
            self._follow_trades(event)
            number = event.session_id, event.user_ref_num
            if event.kind == EventKind.ORDER_ACCEPTED:
                life = Life(event, event, membership_at(data, index * EVENT_BYTES))
                self.lives[event.order_id] = self._by_number[number] = life
            elif event.kind == EventKind.ORDER_REPLACED:
                before = event.session_id, event.orig_user_ref_num
                life = self.lives.get(event.order_id) or self._by_number[before]
                life.last = event
                self.lives[event.order_id] = self._by_number[number] = life
            elif event.kind == EventKind.ORDER_EXECUTED:
                self.lives[event.order_id].fills[event.match_id] = (
                    self.price(event.price, event.instrument_id),
                    self.shares(event.qty, event.instrument_id),
                )
            elif event.kind == EventKind.TRADE_BUSTED:
                self.lives[event.order_id].busted += event.qty
                self.lives[event.order_id].busts.add(event.match_id)
            elif event.kind == EventKind.ORDER_CANCELED and event.reason == CancelReason.SELF_TRADE:
                self.lives[event.order_id].prevented += event.qty
            elif event.kind == EventKind.ORDER_RESTATED and event.reason == RestatedReason.DIVIDEND:
                if (life := self.lives[event.order_id]).fills:
                    fall = self.live[event.order_id].price - event.price
                    life.lowered += self.price(fall, event.instrument_id)
            elif event.kind == EventKind.DIRECTORY_CHANGED and event.qty in CHANGES_STEPS:
                self.steps_changed_seq = event.event_seq
            elif event.kind == EventKind.ADMIN_APPLIED and event.qty in MOVES_POSITIONS:
                self._positions_moved += 1

    def _follow_trades(self, event):
        of = event.instrument_id
        if event.kind == EventKind.ORDER_EXECUTED and event.side == Side.BUY:
            self.volumes[-1][of] += self.shares(event.qty, of)
            self._traded_since.add(of)
        elif event.kind == EventKind.TRADE_BUST:
            self.volumes[-1][of] -= self.shares(event.qty, of)
            self._traded_since.discard(of)  # It may have restored the operator's price.
        elif event.kind == EventKind.ADMIN_APPLIED and event.qty in SETS_LAST_PRICE:
            self._repriced.add(event.order_id)
            self._traded_since.discard(event.order_id)
        elif event.kind == EventKind.DAY_STARTED:
            self.volumes.append(Counter())
            self.unpublished = {of for of, one in self.instruments.items() if one.is_delisted}
        elif event.kind == EventKind.PHASE_CHANGED:
            self.unpublished.discard(of)

    def is_priced_by_trade(self, instrument_id):
        """Whether the last price must be that of the latest trade that was not busted."""
        return instrument_id not in self._repriced or instrument_id in self._traded_since

    def limit_when_triggered(self, order_id):
        """The limit with which a trailing stop-limit order would enter at its present stop price.

        The engine's view lacks the stop price that its limit belongs to, so the reference engine
        replays the log.
        """
        engine = self._reference
        for log_index, entry in self.stage.entries(engine.applied_index + 1):
            engine.apply(log_index, entry)
        venue = engine._venue
        order = next(one for one in venue.live.values() if one.known_id == order_id)
        units = stop_terms.moved_along(venue.instruments[order.instrument_id - 1], order)
        return self.price(units, order.instrument_id)

    def has_new_steps(self, order_id):
        """Whether the operator has changed a tick size or a lot size since the order's entry."""
        return self.steps_changed_seq > self.lives[order_id].first.event_seq

    def kept_qty(self, view):
        """The quantity that an order has traded, without its busted trades."""
        life = self.lives[view.order_id]
        return view.cum_qty - (0 if life.is_named else life.prevented + life.busted)

    def expected(self, view):
        """The fields of a live order that the engine's view determines."""
        life, of = self.lives[view.order_id], view.instrument_id
        # As OUCH requires, the total of a numbered order includes busts and prevented self-trades.
        filled = view.cum_qty - (0 if life.is_named else life.prevented)
        kept = self.kept_qty(view)
        fields = {
            "symbol": self.instruments[of].symbol,
            "side": Side(view.side).name,
            "ord_type": OrdType(view.ord_type).name,
            "time_in_force": view.time_in_force,
            "price": 0 if view.ord_type in WITHOUT_LIMIT else self.price(view.price, of),
            "worst_price": self.price(view.price, of),
            "leaves_qty": self.shares(view.leaves_qty, of),
            "cum_qty": self.shares(kept, of),
            "order_qty": self.shares(kept + view.leaves_qty, of),
            "cum_qty_with_busts": self.shares(filled, of),
            "ouch_order_qty": self.shares(view.cum_qty + view.leaves_qty, of),
            "ord_status": "PARTIALLY_FILLED" if kept else "NEW",
            "is_hidden": view.is_hidden,
            "peg_offset": self.price(view.peg_offset, of),
            "public_id": view.public_id or view.order_id,
            "link_id": view.link_id,
            "link_role": view.link.role,
            "is_dormant": view.is_dormant,
        }
        if view.ord_type in WITHOUT_LIMIT and self.instruments[of].phase != Phase.CONTINUOUS:
            # A triggered stop sale has a new protection price, which is reported when it enters.
            del fields["worst_price"]
        if view.display_qty:
            fields["display_qty"] = self.shares(view.display_qty, of)
        if view.stop_price:
            fields["stop_price"] = self.price(view.stop_price, of)
            fields["stop_trigger"] = Trigger(view.trigger).name
            percent = Fraction(percent_of(view.trail) or 0)
            fields["trail"] = 0 if percent else self.price(view.trail, of)
            fields["trail_percent"] = percent
            fields["trigger"] = view.trigger
        return fields

    def check_live_orders(self, reader, shown, is_shown=lambda _view: True):
        """Compare a reader's fields, by order ID, with the orders that it must show."""
        views = {number: view for number, view in self.live.items() if is_shown(view)}
        agree(reader, "the live orders", sorted(shown), sorted(views))
        for number, view in views.items():
            expected, life = self.expected(view), self.lives[number]
            if life.last.ord_type == OrdType.MARKET_TO_LIMIT and not life.fills:
                del expected["ord_type"]  # Its events have the type LIMIT from the first fill on.
            for name, value in shown[number].items():
                if name in expected:
                    about = f"{OrdType(view.ord_type).name} order {number}"
                    agree(reader, name, value, expected[name], about)

    def check_average(self, reader, order_id, filled, average):
        """An average price must be that of the fills that were not busted, and within the limit."""
        if not filled:
            return
        life, view = self.lives[order_id], self.live.get(order_id)
        prices = [price for price, _ in life.fills.values()]
        is_possible = bool(prices) and abs(average - life.average) <= ROUNDING
        if view is not None and life.first is life.last:
            better = self.price(view.price, view.instrument_id) + life.lowered - average
            is_possible &= (better if view.side == Side.BUY else -better) >= -ROUNDING
        if not is_possible:
            detail = (
                f"order {order_id} shows {float(average)}; it traded at {[*map(float, prices)]}"
            )
            raise Disagreement(reader, "an impossible average price", detail)

    def check_positions(self, reader, filled, accounts):
        """The filled quantities that a reader shows, by `Life`, must explain every change of the
        positions of these accounts, except in a step that moves positions without a trade.
        """
        offsets = {key: qty for key, qty in self.positions.items() if key[0] in accounts}
        for life, qty in filled.items():
            if qty:
                key = life.first.account_id, life.first.instrument_id
                offsets[key] -= qty if life.first.side == Side.BUY else -qty
        moved, before = self._offsets.get(reader, (None, None))
        if moved == self._positions_moved:
            for key, offset in offsets.items():
                position = self.positions[key]
                about = "by its fills, account {} in instrument {}".format(*key)
                agree(reader, "a position", position - offset + before.get(key, 0), position, about)
        self._offsets[reader] = self._positions_moved, offsets
