"""Checks the terms of pegs, and computes their prices.

Called by risk, by the matcher and by what moves pegs. Promises: changes nothing. Units: prices
10^-4.
"""

from oms.bounds import PRICE_MAX
from oms.messages.enums import OrdType, Phase, Side, TimeInForce
from oms.messages.reasons import RejectReason
from oms.reference.books.order_book import Ladder
from oms.reference.checks import phases, ticks
from oms.reference.checks.refusals import Refusal
from oms.reference.instrument import Instrument
from oms.reference.order import Order
from oms.reference.records import OrderRecord
from oms.reference.state.state import Venue

_TIMES = frozenset((TimeInForce.DAY, TimeInForce.GTC, TimeInForce.GTD, TimeInForce.GTT))


def check_peg(record: OrderRecord) -> Refusal | None:
    if record.time_in_force not in _TIMES or record.min_qty:
        return Refusal(RejectReason.BAD_PEG)
    if abs(record.peg_offset) > PRICE_MAX:
        needed = abs(record.peg_offset)
        return Refusal(RejectReason.BAD_PEG_OFFSET, needed=needed, limit=PRICE_MAX)
    return None


def best_prices(venue: Venue, instrument: Instrument) -> tuple[int, int]:
    """The best displayed bid and ask that pegs follow; 0: none, or nothing trades now.

    Displayed pegs are left out: they would follow each other.
    """
    if not venue.numbers.is_day_open or phases.published(venue, instrument) != Phase.CONTINUOUS:
        return 0, 0
    book = venue.book(instrument.instrument_id)
    return _best(book.bids), _best(book.asks)


def price_of(venue: Venue, order: Order) -> int:
    """The price that a peg should have now; 0: suspended."""
    instrument = venue.instruments[order.instrument_id - 1]
    bid, ask = best_prices(venue, instrument)
    own, opposite = (bid, ask) if order.side == Side.BUY else (ask, bid)
    followed = {
        OrdType.PEG_PRIMARY: (own, own),
        OrdType.PEG_MARKET: (opposite, opposite),
        OrdType.PEG_MIDPOINT: (own, opposite),
    }[OrdType(order.ord_type)]
    if 0 in followed:
        return 0
    is_middle = order.ord_type == OrdType.PEG_MIDPOINT and order.peg_offset == 0 and order.is_hidden
    if order.side == Side.BUY:
        price = max(sum(followed) + 2 * order.peg_offset, 0) // 2
        price = price if is_middle else ticks.price_floor(instrument, price)
        bounds = [price, order.price]
        if opposite and not is_middle:
            bounds.append(ticks.price_down(instrument, opposite))
        return min(bounds)
    price = -(-max(sum(followed) - 2 * order.peg_offset, 0) // 2)
    price = price if is_middle or not price else ticks.price_ceil(instrument, price)
    bounds = [price, order.price]
    if opposite and not is_middle:
        bounds.append(ticks.price_up(instrument, opposite))
    price = max(bounds)
    return price if price <= PRICE_MAX else 0


def _best(levels: Ladder) -> int:
    """The best price of a side with an order that is no peg; 0: there is none."""
    prices = (p for p, level in levels.best_first() if any(not o.is_peg() for o in level.values()))
    return next(prices, 0)
