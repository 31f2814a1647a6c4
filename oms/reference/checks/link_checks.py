"""Checks a new group of linked orders (a link) as a whole, and the replace of a linked order.

link_entry.py and the handling of replaces call this module. Whatever the legs may need is reserved
at acceptance, so no leg is rejected later for lack of cash, shares or table capacity. The checks
change only the used order rates, the list of recent orders and the price of an accepted sale.
"""

from collections.abc import Sequence
from typing import Final, NamedTuple

from msgspec.structs import replace

from oms.bounds import LINK_ORDERS_MAX
from oms.messages.enums import OrdType, Phase, Side, Table, TimeInForce, Trigger
from oms.messages.reasons import LinkFault, RejectReason
from oms.reference.checks import collateral, fees, less_risk, link_holds, risk, stop_terms
from oms.reference.checks.refusals import Refusal
from oms.reference.instrument import Instrument
from oms.reference.link import Holds
from oms.reference.order import CALL_TIMES, PEG_TYPES, STOP_TYPES, TRAILING_TYPES, Order
from oms.reference.records import OrderRecord
from oms.reference.state import limits
from oms.reference.state.state import I64_MAX, Session, Venue
from oms.reference.trading import matcher

_R: Final = RejectReason
_LEGS_MAX: Final = LINK_ORDERS_MAX - 1
_LEG_TIMES: Final = frozenset((TimeInForce.DAY, TimeInForce.GTC, TimeInForce.GTD, TimeInForce.GTT))


class LinkRefusal(NamedTuple):
    """The rejection of a group of linked orders: the index of the order that failed, and why."""

    place: int
    refusal: Refusal


def check_link(
    venue: Venue, session: Session, records: list[OrderRecord], *, has_entry: bool
) -> list[Order] | LinkRefusal:
    """Check a new group of linked orders, and return drafts of the orders or the rejection.

    Each draft has the order's worst possible price and its stop attributes.
    """
    refused = _check_shape(records, has_entry=has_entry)
    if refused:
        return refused
    drafts: list[Order] = []
    valued: list[Order] = []
    for place, record in enumerate(records):
        if has_entry and place == 0:
            refusal = risk.check_new(venue, session, record, records)
            asked = refusal or risk.as_asked(venue, record)
        else:
            ahead = instrument_at_release(venue, drafts[0]) if has_entry else None
            asked = risk.check_before_funds(venue, session, record, records, ahead)
        if isinstance(asked, Refusal):
            return LinkRefusal(place, asked)
        drafts.append(_draft_of(venue, asked))
        valued.append(replace(drafts[-1], price=asked.valued_at(venue)))
    last, legs = len(drafts) - 1, drafts[has_entry:]
    refusal = _fault(LinkFault.SWAPPED) if _are_swapped(legs) else None
    refusal = refusal or _check_room(venue, session, drafts)
    if refusal:
        return LinkRefusal(last, refusal)
    if refused := _check_funds(venue, valued, has_entry=has_entry):
        return refused
    collateral.note_accepted(venue, legs[0].account_id, legs[0].instrument_id, _sale_price(valued))
    return drafts


def check_replace(
    venue: Venue, session: Session, order: Order, record: OrderRecord
) -> Refusal | None:
    """Return why the replace of a linked order is rejected, or None.

    The order's open quantity must not rise.
    """
    if record.refuse_reason:
        return Refusal(record.refuse_reason)
    if record.order_qty - order.cum > order.leaves:
        return _fault(LinkFault.GROWS)
    if not order.link.is_leg:
        return risk.check_replace(venue, session, order, record)
    asked = _check_leg(record, order.ord_type) or risk.check_replace_before_funds(
        venue, session, order, record, instrument_for(venue, order)
    )
    if isinstance(asked, Refusal):
        return asked
    if asked.qty == 0:
        return None
    link = venue.link_of(order)
    new = replace(order, price=asked.valued_at(venue), valuation=0, leaves=asked.qty)
    fees.settle_terms(venue, new)
    to_come = link.entry.leaves if link.entry and link.closes else 0
    needed = link_holds.needs([new if leg is order else leg for leg in link.legs], to_come=to_come)
    held = link_holds.needs_of(link)
    closes = not to_come and _only_closes(venue, order, needed.less(held))
    lowers_risk = closes or asked.only_lowers(venue)
    refusal = (
        _check_value(venue, order, needed.exposure - held.exposure, lowers_risk=lowers_risk)
        or _check_collateral(venue, [new], needed.less(held), may_close=not to_come)
        or _check_cash(venue, order, needed.cash, freed=held.cash)
    )
    if not refusal:
        asked.note_accepted(venue)
    return refusal


def instrument_for(venue: Venue, order: Order) -> Instrument:
    """Return the instrument against whose prices the replace of a linked order is checked.

    For a leg that waits for its entry order, this is a copy with the entry's expected fill price.
    """
    entry = venue.link_of(order).entry if order.link.is_leg else None
    if entry is None:
        return venue.instruments[order.instrument_id - 1]
    return instrument_at_release(venue, entry)


def instrument_at_release(venue: Venue, entry: Order) -> Instrument:
    """Return a copy of the instrument against which the legs of an entry order are checked.

    Its last price is the price at which the entry order is expected to trade. Its phase is one in
    which the checks use neither best prices nor an auction.
    """
    instrument = venue.instruments[entry.instrument_id - 1]
    price = instrument.reference()
    is_continuous = instrument.phase == Phase.CONTINUOUS and entry.time_in_force not in CALL_TIMES
    if entry.ord_type in STOP_TYPES:
        price = entry.stop_price
    elif venue.has_rules_10 and is_continuous:
        top = venue.book(entry.instrument_id).top()
        best = top.ask_price if entry.side == Side.BUY else top.bid_price
        price = _within_limit(entry, best) if entry.ord_type == OrdType.LIMIT else best or price
    elif entry.ord_type == OrdType.LIMIT:
        price = _within_limit(entry, price)
    phase = stop_terms.EXPECTED if venue.has_rules_10 else Phase.HALTED
    return replace(instrument, last_price=price, phase=phase)


def _within_limit(entry: Order, price: int) -> int:
    """Return `price` if it is within the entry order's limit, and otherwise that limit."""
    return (min if entry.side == Side.BUY else max)(entry.price, price or entry.price)


def _fault(fault: LinkFault) -> Refusal:
    return Refusal(_R.BAD_LINK, needed=fault)


def _check_shape(records: list[OrderRecord], *, has_entry: bool) -> LinkRefusal | None:
    """Return the rejection of the first order that cannot be linked with the others, or None.

    The check covers the orders' count, types, sides, accounts and instruments.
    """
    for place, record in enumerate(records):
        if record.refuse_reason:
            return LinkRefusal(place, Refusal(record.refuse_reason))
    first, legs, last = records[0], records[has_entry:], len(records) - 1
    if not (1 if has_entry else _LEGS_MAX) <= len(legs) <= _LEGS_MAX:
        return LinkRefusal(last, _fault(LinkFault.LEG_COUNT))
    if has_entry and first.ord_type in PEG_TYPES:
        return LinkRefusal(0, _fault(LinkFault.PEGGED_ENTRY))
    for place, leg in enumerate(legs, has_entry):
        refusal = _check_leg(leg, leg.ord_type)
        if (leg.account_id, leg.instrument_id) != (first.account_id, first.instrument_id):
            refusal = _fault(LinkFault.ELSEWHERE)
        if refusal:
            return LinkRefusal(place, refusal)
    if len(legs) > 1 and all(leg.ord_type == OrdType.LIMIT for leg in legs):
        return LinkRefusal(last, _fault(LinkFault.NO_STOP))
    if has_entry and legs[0].side != legs[-1].side:
        return LinkRefusal(last, _fault(LinkFault.SIDES))
    return None


def _check_leg(record: OrderRecord, ord_type: int) -> Refusal | None:
    if ord_type != OrdType.LIMIT and ord_type not in STOP_TYPES:
        return _fault(LinkFault.LEG_TYPE)
    if record.time_in_force not in _LEG_TIMES:
        return _fault(LinkFault.LEG_TIME)
    return _fault(LinkFault.LEG_ATTRIBUTE) if record.min_qty or risk.is_hiding(record) else None


def _draft_of(venue: Venue, asked: risk.Asked) -> Order:
    order = matcher.draft_of(venue, asked.record)
    order.price = asked.worst(venue)
    order.valuation = asked.valuation(venue)
    if order.ord_type in STOP_TYPES:
        order.stop_price, order.trail, _, order.first_stop = asked.stop_terms(venue)
    return order


def _are_swapped(legs: Sequence[Order]) -> bool:
    """Return whether the prices of a limit leg and a stop leg on the same side are swapped.

    A buy limit must be below the stop price, and a sell limit must be above it.
    """
    limit = next((leg for leg in legs if not leg.is_waiting()), None)
    stop = next((leg for leg in legs if leg.is_waiting()), None)
    if limit is None or stop is None or (limit.side == Side.BUY) != (stop.side == Side.BUY):
        return False
    # An if-touched order waits on the same side of the market as the limit leg, so their prices can
    # be in either order.
    if stop.trigger == Trigger.IF_TOUCHED:
        return False
    return (
        limit.price >= stop.stop_price if limit.side == Side.BUY else limit.price <= stop.stop_price
    )


def _check_room(venue: Venue, session: Session, orders: list[Order]) -> Refusal | None:
    """Reject linked orders that together exceed an open-order limit or a table's capacity."""
    first, more = orders[0], len(orders) - 1
    for limit, count in (
        (venue.account_limits[first.account_id], venue.accounts[first.account_id - 1].live_orders),
        (venue.session_limits[session.session_id], session.live_orders),
    ):
        if 0 < limit.max_open_orders <= count + more:
            return Refusal(_R.OPEN_ORDERS_LIMIT, had=count + more, limit=limit.max_open_orders)
    tables = {Table.ORDERS: len(venue.live) + more}
    if (first.account_id, first.instrument_id) not in venue.positions:
        tables[Table.POSITIONS] = len(venue.positions)
    stops, trailing = risk.stop_places(venue, first.instrument_id)
    for table, taken, types in (
        (Table.STOPS, stops, STOP_TYPES),
        (Table.TRAILING_STOPS, trailing, TRAILING_TYPES),
    ):
        added = sum(order.ord_type in types for order in orders)
        if added:
            tables[table] = taken + added - 1
    return risk.check_tables(venue, tables)


def _check_funds(venue: Venue, orders: list[Order], *, has_entry: bool) -> LinkRefusal | None:
    """Reject linked orders if the account lacks the shares, cash or limits for all together.

    The checks run once for each leg's side, with the combined needs of the entry order and the
    legs.
    """
    entry, legs = orders[:has_entry], orders[has_entry:]
    closes = has_entry and (orders[0].side == Side.BUY) != (legs[0].side == Side.BUY)
    to_come = orders[0].leaves if closes else 0
    of_entry, of_legs = link_holds.needs(entry, to_come=0), link_holds.needs(legs, to_come=to_come)
    total = Holds(*map(sum, zip(of_entry, of_legs, strict=True)))
    position = venue.position(orders[0].account_id, orders[0].instrument_id)
    free = position.qty - position.held_qty - of_entry.held_qty + to_come
    is_one_sided = len({order.side == Side.BUY for order in orders}) == 1
    lowers_risk = is_one_sided and _only_closes(venue, orders[0], total)
    for place, leg in enumerate(legs, has_entry):
        refusal = None
        if leg.side == Side.SELL and leg.leaves > free:
            refusal = Refusal(_R.INSUFFICIENT_SHARES, needed=leg.leaves, had=max(free, 0))
        refusal = (
            refusal
            or _check_position(venue, leg, total)
            or _check_value(venue, leg, total.exposure, lowers_risk=lowers_risk)
            or _check_collateral(venue, orders, total, may_close=is_one_sided)
            or _check_cash(venue, leg, total.cash, freed=0)
        )
        if refusal:
            return LinkRefusal(place, refusal)
    return None


def _check_collateral(
    venue: Venue, orders: list[Order], added: Holds, *, may_close: bool
) -> Refusal | None:
    """Check the short-sale collateral for linked orders that add the holds `added`.

    Each order's `price` must be the price at which it is valued.
    """
    key, is_buy = (orders[0].account_id, orders[0].instrument_id), orders[0].side == Side.BUY
    added_qty = added.open_buy_qty if is_buy else added.open_sell_qty
    if may_close and collateral.closes(venue.position(*key), is_buy=is_buy, added=added_qty):
        return None
    change = collateral.Change(added.cash, added.open_sell_qty, _sale_price(orders))
    return collateral.check(venue, *key, change)


def _sale_price(orders: list[Order]) -> int:
    return max((order.price for order in orders if order.side != Side.BUY), default=0)


def _check_position(venue: Venue, leg: Order, added: Holds) -> Refusal | None:
    account = venue.accounts[leg.account_id - 1]
    in_shares = venue.instruments[leg.instrument_id - 1].in_shares
    position = venue.position(leg.account_id, leg.instrument_id)
    if leg.side == Side.BUY:
        needed = position.qty + position.open_buy_qty + added.open_buy_qty
        limit = in_shares(account.long_limit)
        is_beyond = added.open_buy_qty > 0 and needed > limit
    else:
        needed = position.qty - position.open_sell_qty - added.open_sell_qty
        limit = -in_shares(account.short_limit)
        is_beyond = added.open_sell_qty > 0 and needed < limit
    return Refusal(_R.POSITION_LIMIT, needed=needed, limit=limit) if is_beyond else None


def _only_closes(venue: Venue, leg: Order, added: Holds) -> bool:
    qty = added.open_buy_qty if leg.side == Side.BUY else added.open_sell_qty
    return less_risk.only_closes(venue, leg.account_id, leg.instrument_id, side=leg.side, added=qty)


def _check_value(venue: Venue, leg: Order, added: int, *, lowers_risk: bool) -> Refusal | None:
    currency_id = venue.instruments[leg.instrument_id - 1].currency_id
    return limits.check_value(
        venue,
        leg.account_id,
        side=leg.side,
        currency_id=currency_id,
        added=added,
        lowers_risk=lowers_risk,
    )


def _check_cash(venue: Venue, leg: Order, needed: int, *, freed: int) -> Refusal | None:
    balance = venue.balance(leg.account_id, leg.instrument_id)
    cash = balance.cash - balance.hold + freed
    if leg.side != Side.BUY or needed <= cash:
        return None
    return Refusal(_R.INSUFFICIENT_CASH, needed=min(needed, I64_MAX), had=cash)
