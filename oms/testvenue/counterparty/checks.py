"""Decides which order of the counterparty has exactly the requested effect, or why none has. Pure.

Called by `actions.py` with one consistent view of an instrument. Price bands are not part of that
view. A fill is therefore sent as a fill-or-kill order, which a band cancels without any trade and
without starting an auction.
"""

from collections.abc import Sequence
from dataclasses import dataclass
from typing import Final, NamedTuple

from oms.config.standing_rules import REST
from oms.messages import words
from oms.messages.enums import Phase, Side, TimeInForce, Trigger
from oms.messages.order import OrderState
from oms.messages.queue_places import PEGS, stands_at
from oms.messages.views import BookView, Directory, InstrumentView, OrderView
from oms.testvenue.counterparty import amounts
from oms.testvenue.counterparty.amounts import Amount
from oms.testvenue.counterparty.results import Cause, CounterpartyRejected, invalid, rejected
from oms.testvenue.counterparty.rows import user_of

_CLOSED: Final = frozenset((Phase.HALTED, Phase.CANCEL_ONLY, Phase.CLOSED))


class Planned(NamedTuple):
    """An order that the counterparty is to enter."""

    side: Side
    qty: int
    price: int
    time_in_force: TimeInForce


@dataclass(frozen=True, slots=True)
class Scene:
    """An instrument as of the event `event_seq`, with all of its open orders."""

    event_seq: int
    directory: Directory
    instrument: InstrumentView
    orders: Sequence[OrderView]
    book: BookView  # The best level of each side.

    def queue(self, *, is_buy: bool) -> list[OrderView]:
        """Return the resting orders of one side, in the order in which they trade."""
        resting = [
            one for one in self.orders if (one.side == Side.BUY) == is_buy and stands_at(one)
        ]
        sign = -1 if is_buy else 1
        return sorted(
            resting,
            key=lambda one: (sign * stands_at(one), one.is_hidden, one.public_id or one.order_id),
        )

    def tick_at(self, price: int) -> int:
        if self.instrument.tick_table:
            return self.directory.tick_tables[self.instrument.tick_table - 1].tick_at(price)
        return self.instrument.tick_size

    def name(self, order: OrderView) -> str:
        return f"order {order.order_id} of {user_of(order.session_id, self.directory)}"

    def shares(self, qty: int) -> str:
        return str(amounts.shares(qty, self.instrument))

    def price(self, units: int) -> str:
        return str(amounts.price(units, self.instrument))


def check_open(order: OrderState, what: str) -> None:
    """Raises: CounterpartyRejected if the order is done."""
    if order.is_over:
        reason = f" with the reason {order.reason}" if order.reason else ""
        raise rejected(
            Cause.ORDER_DONE,
            what=what,
            why=f"the order is already {words.STATUSES[order.status].lower()}{reason}",
            do="use an open order; for a market, IOC or FOK order, place a bid or offer first",
        )


def plan_fill(
    scene: Scene, order: OrderView, order_qty: int, amount: Amount, *, triggers_stops: bool
) -> Planned:
    """Plan a fill of `order`, whose total quantity is `order_qty`. Raises: CounterpartyRejected."""
    what = f"cannot fill {scene.name(order)}"
    qty = _fill_quantity(scene, order, order_qty, amount, what)
    _check_phase(scene, what, is_trade=True)
    _check_resting(scene, order, what)
    is_buy, price = order.side == Side.BUY, stands_at(order)
    queue = scene.queue(is_buy=is_buy)
    _check_first(scene, order, queue, qty, what)
    if not triggers_stops:
        left = [one for one in queue if one is not order or qty < order.leaves_qty]
        _check_stops(scene, what, trade=price, best=_best_displayed(left), is_bid=is_buy)
    # A midpoint peg can rest between two ticks. The trade still has the resting order's price.
    tick = scene.tick_at(price)
    limit = price - price % tick if is_buy else price + -price % tick
    return Planned(Side.SELL if is_buy else Side.BUY, qty, limit, TimeInForce.FOK)


def plan_quotes(
    scene: Scene, levels: Sequence[tuple[Amount, Amount]], *, is_buy: bool, what: str
) -> list[Planned]:
    """Plan resting orders, in the order of `levels`. Raises: CounterpartyRejected."""
    if not levels:
        raise invalid(what, "at least one pair of a quantity and a price is required")
    side, instrument = Side.BUY if is_buy else Side.SELL, scene.instrument
    quotes = []
    for level in levels:
        if not _is_pair(level):
            raise invalid(what, f"{level!r} is not a pair of a quantity and a price")
        qty = amounts.quantity_of(level[0], instrument)
        price = amounts.price_of(level[1], instrument)
        _check_lot(scene, qty, what)
        if price % scene.tick_at(price):
            tick = scene.price(scene.tick_at(price))
            raise invalid(what, f"the price {level[1]} is not a multiple of the tick size {tick}")
        quotes.append(Planned(side, qty, price, TimeInForce.DAY))
    _check_phase(scene, what, is_trade=False)
    if instrument.phase == Phase.CONTINUOUS:
        best = max if is_buy else min
        price = best(one.price for one in quotes)
        _check_not_crossing(scene, price, what, is_buy=is_buy)
        displayed = _best_displayed(scene.queue(is_buy=is_buy)) or price
        _check_stops(scene, what, trade=0, best=best(price, displayed), is_bid=is_buy)
    return quotes


def _is_pair(level: object) -> bool:
    return isinstance(level, tuple | list) and len(level) == 2


def _fill_quantity(
    scene: Scene, order: OrderView, order_qty: int, amount: Amount, what: str
) -> int:
    if amount == REST:
        qty = order.leaves_qty
    elif isinstance(amount, str) and amount.endswith("%"):
        qty = amounts.part_of(order_qty, amounts.percentage_of(amount), scene.instrument)
        if not qty:
            lot = scene.shares(scene.instrument.lot_size)
            why = f"{amount} of {scene.shares(order_qty)} is less than the lot size {lot}"
            raise rejected(Cause.LOT_SIZE, what=what, why=why, do="fill a larger part")
    else:
        qty = amounts.quantity_of(amount, scene.instrument)
    if qty > order.leaves_qty:
        why = f"{scene.shares(qty)} requested, but only {scene.shares(order.leaves_qty)} open"
        raise rejected(
            Cause.ABOVE_REMAINDER, what=what, why=why, do="omit the quantity to fill the remainder"
        )
    _check_lot(scene, qty, what)
    return qty


def _check_lot(scene: Scene, qty: int, what: str) -> None:
    lot = scene.instrument.lot_size
    if qty % lot:
        why = f"{scene.shares(qty)} is not a multiple of the lot size {scene.shares(lot)}"
        raise rejected(Cause.LOT_SIZE, what=what, why=why, do="use a whole number of lots")


def _check_phase(scene: Scene, what: str, *, is_trade: bool) -> None:
    symbol, phase = scene.instrument.symbol, Phase(scene.instrument.phase)
    why = f"{symbol} is in the phase {phase.name}"
    if scene.instrument.is_delisted:
        why, do = f"{symbol} was delisted", "use another instrument, or reset the venue"
    elif not scene.directory.is_day_open:
        why, do = "no trading day is open", "start a trading day"
    elif phase in _CLOSED:
        do = "resume continuous trading first"
    elif is_trade and phase != Phase.CONTINUOUS:
        do = "place a bid or offer, and end the auction"
    else:
        return
    raise rejected(Cause.NOT_TRADING, what=what, why=why, do=do)


def _check_resting(scene: Scene, order: OrderView, what: str) -> None:
    if stands_at(order):
        return
    if order.is_dormant and order.link.is_leg:
        why, do = "the order is a leg that waits for its entry", "fill the entry first"
    elif order.is_dormant:
        why, do = "the order waits for its auction", "place a bid or offer in that auction"
    elif order.stop_price:
        why = f"the order is a stop order that waits for the price {scene.price(order.stop_price)}"
        do = "trigger the order with a trade at its stop price first"
    else:
        why, do = "the pegged order has no price to follow", "place a bid and an offer first"
    raise rejected(Cause.NOT_IN_BOOK, what=what, why=why, do=do)


def _check_first(
    scene: Scene, order: OrderView, queue: Sequence[OrderView], qty: int, what: str
) -> None:
    def ahead(why: str, do: str = "fill or cancel that order first") -> CounterpartyRejected:
        return rejected(Cause.ORDER_AHEAD, what=what, why=why, do=do)

    if queue[0] is not order:
        first = queue[0]
        raise ahead(f"{scene.name(first)} at {scene.price(stands_at(first))} trades first")
    peers = [
        one
        for one in queue[1:]
        if stands_at(one) == stands_at(order) and one.is_hidden == order.is_hidden
    ]
    if not peers:
        return
    if order.is_hidden and any(one.ord_type in PEGS for one in (order, *peers)):
        # A hidden peg moves to the back of its new level without an event and without a new ID.
        raise ahead(
            f"{scene.name(peers[0])} is hidden at the same price, and may trade first because the"
            " queue position of a hidden pegged order is not reported",
            "cancel that order first, or use another price",
        )
    if order.display_qty:
        level = (scene.book.bids if order.side == Side.BUY else scene.book.asks)[0]
        shown = level.qty - sum(_most_displayed(one) for one in peers)
        if qty > shown:
            raise ahead(
                f"the iceberg order displays only {scene.shares(max(shown, 0))}, after which"
                f" {scene.name(peers[0])} trades first",
                "fill at most the displayed quantity, or cancel that order first",
            )


def _most_displayed(order: OrderView) -> int:
    return min(order.display_qty or order.leaves_qty, order.leaves_qty)


def _best_displayed(queue: Sequence[OrderView]) -> int:
    return next((stands_at(one) for one in queue if not one.is_hidden), 0)


def _check_stops(scene: Scene, what: str, *, trade: int, best: int, is_bid: bool) -> None:
    """`trade` is the price of the planned trade, and `best` that of one side afterwards, or 0."""
    for stop in scene.orders:
        if not stop.stop_price or stop.is_dormant:
            continue
        is_buy, price = stop.side == Side.BUY, trade
        if stop.trigger == Trigger.BEST_PRICE:
            price = 0 if is_buy == is_bid else best
        waits_for_rise = is_buy != (stop.trigger == Trigger.IF_TOUCHED)
        if price and (price >= stop.stop_price if waits_for_rise else price <= stop.stop_price):
            raise rejected(
                Cause.TRIGGERS_STOP,
                what=what,
                why=f"the price {scene.price(price)} would trigger {scene.name(stop)}, whose stop"
                f" price is {scene.price(stop.stop_price)}",
                do="cancel the stop order first"
                + (", or allow the fill to trigger stop orders" if trade else ""),
            )


def _check_not_crossing(scene: Scene, price: int, what: str, *, is_buy: bool) -> None:
    for first in scene.queue(is_buy=not is_buy)[:1]:
        if stands_at(first) <= price if is_buy else stands_at(first) >= price:
            raise rejected(
                Cause.CROSSES_BOOK,
                what=what,
                why=f"the price {scene.price(price)} would trade with {scene.name(first)} at"
                f" {scene.price(stands_at(first))}",
                do="use another price, or fill that order",
            )
