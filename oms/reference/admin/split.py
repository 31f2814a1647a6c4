"""Splits shares: an instrument has more or fewer shares, each worth less or more.

Called by the administration. Promises: money is conserved, and no order delivers more than before
or holds more cash than its account has. Orders that cannot be converted are canceled first, in
their old units. From rule version 9 on that includes every order that has traded, so that an
order's fills, totals and average price are always in one unit. split_stops.py converts stop orders.

An order's quantity is rounded down to the lot, or to whole shares if it protects a position. Its
price is rounded away from the market: a buy's down, a sell's up. Stop price, trail and offset are
rounded away from the market, too. Displayed orders get new public numbers, best price first, oldest
first; where others have the same price now, the older one comes first.
"""

from typing import Final

from oms.bounds import (
    ALL_SPLITS_MAX,
    COLLAR_TICKS_MAX,
    DISPLAY_PART,
    MATCHES_MAX,
    MONEY_MAX,
    ORDER_QTY_MAX,
    PRICE_MAX,
    SPLIT_SHARES_MAX,
)
from oms.messages import records, trails
from oms.messages.enums import EventFlag, LaterKind, Side
from oms.messages.event_records import ASKED
from oms.messages.reasons import CancelReason, RejectReason, RestatedReason
from oms.reference.admin import link_basis, payment_keys, scale_admin, split_stops
from oms.reference.admin.order_list import is_in_book, live_orders, sort_stops
from oms.reference.admin.split_ratio import Split
from oms.reference.admin.split_stops import StopPrices
from oms.reference.checks import collateral, link_holds, ticks
from oms.reference.events.order_events import Events
from oms.reference.money import Balance, KeyedPosting
from oms.reference.order import STOP_TYPES, Order
from oms.reference.state import ledger
from oms.reference.state.state import Answer, Venue
from oms.reference.trading import matcher, phase_change

_FIELDS: Final = records.pick(
    LaterKind.SPLIT_SHARES, "instrument_id", "new_shares", "old_shares", "key"
)


def split(venue: Venue, events: Events, record: bytes) -> Answer:
    """Apply SPLIT_SHARES, once for each key from rule version 11 on."""
    instrument_id, new, old, key = _FIELDS.unpack(record)
    action = KeyedPosting(
        key=key if payment_keys.are_lasting(venue) else 0,
        kind=LaterKind.SPLIT_SHARES,
        account_id=0,
        instrument_id=instrument_id,
        amount=new,
        to_account_id=0,
        cost=old,
        currency_id=0,
    )
    return payment_keys.once(
        venue, events, action, lambda: _apply(venue, events, instrument_id, new=new, old=old)
    ), instrument_id


def _apply(venue: Venue, events: Events, instrument_id: int, *, new: int, old: int) -> int:
    """Return why the split is rejected, or NONE."""
    instrument = venue.instrument(instrument_id)
    if instrument is None:
        return RejectReason.UNKNOWN_ID
    if instrument.is_delisted:
        return RejectReason.DELISTED
    most = SPLIT_SHARES_MAX
    if venue.refuses(
        new_shares=not 1 <= new <= most, old_shares=not 1 <= old <= most or new == old
    ):
        return RejectReason.BAD_VALUE
    if not scale_admin.is_shut(venue, instrument) or phase_change.has_left(venue, instrument):
        return RejectReason.NOT_IN_PHASE
    its = Split(instrument, new, old)
    orders = live_orders(venue, instrument_id)
    if len(orders) > MATCHES_MAX:
        return RejectReason.CAPACITY
    reason = _why_not(venue, its)
    if reason:
        return reason
    stop_prices = _cancel_unfit(venue, events, its, orders)
    before = events.top(instrument_id)
    live = [
        (order, split_stops.leaves_after(venue, its, order)) for order in orders if order.leaves
    ]
    for order, _ in live:
        ledger.release_order(venue, order)
        if is_in_book(order):
            venue.book(instrument_id).remove(order)
    sort_stops(venue, instrument_id)
    _convert_positions(venue, its)
    _convert_prices(venue, its)
    for order, leaves in live:
        order.leaves = leaves
        _convert_order(venue, events, its, order, stop_prices.get(order.order_id))
    for link in instrument.dormant.links.values():
        link_holds.correct(venue, link)
        if venue.has_rules_10:
            link_basis.convert(its, link)
    events.book_top_if_changed(instrument_id, before)
    return RejectReason.NONE


def _cancel_unfit(
    venue: Venue, events: Events, its: Split, orders: list[Order]
) -> dict[int, StopPrices]:
    """Cancel the orders that cannot be converted. Returns the new prices of stop orders."""
    why = CancelReason.SPLIT if venue.has_rules_9 else CancelReason.SUPERVISORY
    while True:
        linked = [order for order in orders if order.leaves and order.link_id]
        for order in orders:
            has_traded = venue.has_rules_9 and order.has_traded()
            if order.leaves and (has_traded or not _stays_valid(venue, its, order)):
                matcher.take_away(venue, events, order, why, EventFlag(0))
        stop_prices = _price_stops(venue, events, its, orders) if venue.has_rules_9 else {}
        if all(order.leaves for order in linked):  # Otherwise a link may have reduced its legs.
            return stop_prices


def _why_not(venue: Venue, its: Split) -> int:
    """Why the split is refused, or NONE: bounds are exceeded, or fractions have no price."""
    instrument = its.instrument
    held = [abs(p.qty) for (_, of), p in venue.positions.items() if of == instrument.instrument_id]
    prices = instrument.last_price, instrument.reference_price, instrument.call.band_reference
    is_too_much = any(qty * its.new > MONEY_MAX for qty in held)
    is_too_high = its.price_up(max(prices)) > PRICE_MAX
    of_all = its.all_splits()
    if venue.refuses(
        new_shares=is_too_much or of_all.numerator > ALL_SPLITS_MAX,
        old_shares=is_too_high or of_all.denominator > ALL_SPLITS_MAX,
    ):
        return RejectReason.BAD_VALUE
    has_fraction = any(qty * its.new % its.old for qty in held)
    if has_fraction and instrument.reference() == 0:
        return RejectReason.NO_REFERENCE_PRICE
    return RejectReason.NONE


def _stays_valid(venue: Venue, its: Split, order: Order) -> bool:
    """Whether an order's quantities and prices are valid after the conversion."""
    is_buy = order.side == Side.BUY
    leaves = split_stops.leaves_after(venue, its, order)
    prices = [its.price_of(order.price, is_down=is_buy)]
    if order.is_waiting():
        prices.append(its.price_of(order.stop_price, is_down=not is_buy))
    if order.trail:
        prices.append(its.price_of(order.first_stop, is_down=not is_buy))
    if order.trail and not trails.ratio_of(order.trail):
        prices.append(its.price_up(order.trail))
    is_small = (order.cum + order.leaves) * its.new // its.old <= ORDER_QTY_MAX
    return leaves > 0 and is_small and all(0 < price <= PRICE_MAX for price in prices)


def _trail(its: Split, trail: int) -> int:
    """A trail in the new shares. A ratio does not change."""
    return trail if trails.ratio_of(trail) else min(its.price_up(trail), PRICE_MAX)


def _price_stops(
    venue: Venue, events: Events, its: Split, orders: list[Order]
) -> dict[int, StopPrices]:
    """The new prices of stop orders by order_id. Cancels those that have none or lack the cash."""
    found: dict[int, StopPrices] = {}
    reserved: list[tuple[Balance, int]] = []
    for order in orders:
        if not order.leaves or order.ord_type not in STOP_TYPES:
            continue
        prices = split_stops.affordable(venue, its, order, split_stops.converted(venue, its, order))
        added = split_stops.added_hold(venue, its, order, prices) if prices.are_valid() else 0
        balance = venue.balance(order.account_id, order.instrument_id)
        if not prices.are_valid() or (added and added > balance.cash - balance.hold):
            matcher.take_away(venue, events, order, CancelReason.SPLIT, EventFlag(0))
            continue
        found[order.order_id] = prices
        balance.hold += added  # The account's next order cannot count on the same cash.
        reserved.append((balance, added))
    for balance, added in reserved:
        balance.hold -= added
    return found


def _convert_positions(venue: Venue, its: Split) -> None:
    """Convert positions; the issuer buys or sells fractions of shares at the last price."""
    instrument = its.instrument
    currency = venue.currencies[instrument.currency_id - 1]
    instrument.shares_issued = 0
    for (account_id, instrument_id), position in venue.positions.items():
        if instrument_id != instrument.instrument_id:
            continue
        sign = 1 if position.qty >= 0 else -1
        parts = abs(position.qty) * its.new
        whole, rest = divmod(parts, its.old)
        paid = sign * (rest * instrument.reference() // its.new)
        ledger.pay_fraction(position, rest, parts, paid)
        position.qty = sign * whole
        position.sale_price = min(its.price_up(position.sale_price), collateral.SALE_PRICE_MAX)
        instrument.shares_issued += position.qty
        venue.balance(account_id, instrument_id).cash += paid
        currency.issued += paid
        if paid < 0:
            venue.accounts[account_id - 1].may_owe = True


def _convert_prices(venue: Venue, its: Split) -> None:
    """Convert the instrument's prices; earlier trades can no longer be busted."""
    instrument, stops = its.instrument, venue.stops_of(its.instrument.instrument_id)
    old_tick = ticks.tick_at(instrument, instrument.reference())
    for holder, names in (
        (instrument, ("last_price", "reference_price")), (instrument.call, ("band_reference",)),
        (stops, ("low", "high", "base")),
    ):  # fmt: skip
        for name in names:
            price = getattr(holder, name)
            setattr(holder, name, max(its.price(price), price > 0))
    new_tick = ticks.tick_at(instrument, instrument.reference()) if venue.has_rules_9 else old_tick
    for name in ("price_collar_ticks", "market_collar_ticks"):
        distance = its.price_up(getattr(instrument, name) * old_tick)
        setattr(instrument, name, min(-(-distance // new_tick), COLLAR_TICKS_MAX))
    instrument.scaled_match_id = venue.numbers.next_match_id - 1
    instrument.new_shares, instrument.old_shares = its.all_splits().as_integer_ratio()


def _convert_order(
    venue: Venue, events: Events, its: Split, order: Order, prices: StopPrices | None
) -> None:
    """Convert an order that has its new open quantity and is in no book, and put it back."""
    is_buy = order.side == Side.BUY
    order.cum = order.cum * its.new // its.old
    order.price = its.price_of(order.price, is_down=is_buy)
    order.valuation = min(its.price_up(order.valuation), PRICE_MAX)
    order.peg_offset = its.price(order.peg_offset)
    if order.is_waiting():
        order.stop_price = its.price_of(order.stop_price, is_down=not is_buy)
    if order.trail:
        order.trail = _trail(its, order.trail)
        order.first_stop = its.price_of(order.first_stop, is_down=not is_buy)
    if prices is not None:
        order.stop_price, order.price = prices
        order.first_stop = prices.stop if order.trail else 0
    least_shown = -(-order.leaves // DISPLAY_PART) if venue.has_rules_9 else 1
    if order.asked:
        stop, least, shown, trail, *middle, offset = ASKED.unpack(order.asked)
        stop = its.price_of(stop, is_down=not is_buy) if stop else 0
        order.asked = ASKED.pack(
            prices.stop if prices else stop, its.shares(least), its.shown(shown, least_shown),
            _trail(its, trail), *middle, its.price(offset),
        )  # fmt: skip
    order.hide(its.shown(order.peak, least_shown))
    ledger.hold_order(venue, order)
    stands = is_in_book(order)
    if stands:
        venue.book(order.instrument_id).add(order)
        if not order.is_hidden:
            order.public_id = venue.numbers.take_order_id()
    is_seen = stands and not order.is_hidden
    events.restated(order, RestatedReason.SPLIT, shown=None if is_seen else 0)
