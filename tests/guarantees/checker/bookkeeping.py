"""Enters each event into the record, after the checks have seen it.

These functions copy what has happened. They never decide whether it was allowed.
"""

from msgspec.structs import replace

from oms.messages import commands as c
from oms.messages.enums import EventFlag, EventKind, Liquidity, OrdType, TimeInForce, Trigger
from oms.messages.event_records import unpack_book_top
from oms.messages.links import membership_at
from oms.messages.reasons import CancelReason, RestatedReason
from tests.guarantees.checker import administration
from tests.guarantees.checker.accounts import POSITION_LIMITS
from tests.guarantees.checker.duplicates import terms_of
from tests.guarantees.checker.orders import FIXED_LIMITS, Link, Order, reaches, sign_of

AUCTION_FILLS = (Liquidity.OPENING, Liquidity.CLOSING, Liquidity.HALT)
DORMANT = int(EventFlag.DORMANT)


def new_order(record, event):
    """The order that an ORDER_ACCEPTED confirms."""
    command, request = record.command, record.request
    name = getattr(command, "client_order_id", b"")
    shape = membership_at(record.data, record.offset)
    if shape.bits:
        request = command.orders[shape.place]
        name = command.names[shape.place].client_order_id if command.names else b""
    side = request.side
    order = Order(request.account_id, command.session_id, side, sign_of(side), request.trigger)
    order.name = name
    _take_terms(record, order, request, event)
    if shape.bits:
        if shape.place == 0:
            expected = record.market.expected_price(request, order.stop_price)
            record.links[shape.link_id] = Link(shape, expected)
        order.link, order.is_leg = record.links[shape.link_id], shape.is_leg
        if order.is_leg:
            order.owed = sum(leg.filled for leg in order.link.legs)
            order.link.legs.append(order)
        else:
            order.link.entry = order
    return order


def replaced_order(record, event):
    """The order that an ORDER_REPLACED confirms, with its new terms."""
    order = record.orders.pop(record.target.order_id)
    order.name = getattr(record.command, "client_order_id", order.name)
    order.is_reduced_away = order.is_cut_short = not event.leaves_qty
    _take_terms(record, order, record.request, event)
    return order


def _take_terms(record, order, request, event):
    order.request = request
    order.order_id, order.number = event.order_id, event.user_ref_num
    order.ord_type, order.time_in_force = event.ord_type, event.time_in_force
    order.accepted_ns = record.now_ns
    order.expires_ns = request.expire_ns
    if request.time_in_force == TimeInForce.GTT:
        order.expires_ns += record.now_ns
    order.limit = request.price if order.ord_type in FIXED_LIMITS else 0
    if not record.only_lowers():
        order.loosest = record.accounts[order.account_id].limits
    order.value = 0
    if event.leaves_qty > order.leaves:
        order.position_limit, order.sized_ns = (
            order.loosest[POSITION_LIMITS[order.sign]],
            record.now_ns,
        )
    is_market = order.ord_type == OrdType.MARKET
    if not is_market:
        order.price = event.price
    elif not record.only_lowers():
        order.price = record.market.market_collar(order.sign)
        edge = record.market.band_edge(order.sign)  # It is 0 for a band below the first tick.
        order.protection_price = order.price if edge is None else edge
    order.stop_price = record.stop_price_in(event)
    order.is_dormant = bool(event.flags & DORMANT)
    order.reached_by, order.is_queued = [], False
    record.orders[order.order_id] = order
    _set_leaves(record, order, event)


def _set_leaves(record, order, event):
    order.leaves = event.leaves_qty
    if not order.leaves:
        record.ended.append(record.orders.pop(order.order_id))


def _accepted(record, order, _event):
    account = record.accounts[order.account_id]
    account.requests[terms_of(record.request)] = record.now_ns


def _canceled(record, order, event):
    if event.reason == CancelReason.LINKED:
        order.owed = max(order.owed - event.qty, 0)
    order.is_decremented |= event.reason == CancelReason.SELF_TRADE
    if order is record.target and event.reason == CancelReason.USER:
        order.name = getattr(record.command, "client_order_id", order.name)
        order.is_reduced_away = not event.leaves_qty and record.request.order_qty > 0
    order.is_cut_short = not event.leaves_qty
    _set_leaves(record, order, event)


def fill_value(order, event):
    """The value of a fill, without what a sale has gained in an auction."""
    is_auction_sale = order.sign < 0 and event.reason in AUCTION_FILLS
    return event.qty * (min(order.price, event.price) if is_auction_sale else event.price)


def _executed(record, order, event):
    account, key = record.accounts[order.account_id], (event.match_id, order.sign)
    account.position += order.sign * event.qty
    if account.has_day_limit:
        account.day_fills[key] = event.qty * event.price
    record.fills[key] = order
    order.filled += event.qty
    order.value += fill_value(order, event)
    if event.reason in AUCTION_FILLS:
        record.auction_matches.add(event.match_id)
    elif event.reason == Liquidity.REMOVED and order is not record.incoming:
        record.incoming = order
        record.market.last_before_order = record.market.last_trade
    if order.is_leg:
        order.link.unclosed -= event.qty
        if order.other_leg:
            order.other_leg.owed += event.qty
    elif order.link:
        order.link.unclosed += event.qty
        reduced = event.qty - order.sign * account.position + _open_against(record, order)
        order.link.restorable = max(order.link.restorable, reduced)
        order.link.entry_price = event.price
    _set_leaves(record, order, event)


def _open_against(record, entry):
    """What the account's other orders can add to the position that an entry reduces."""
    quantities = {}
    for other in record.orders_of(entry.account_id):
        if other.sign != entry.sign and other.link is not entry.link:
            key = other.link if other.is_leg else other
            not_opened = other.entry.leaves if other.closes_entry else 0
            quantities[key] = max(quantities.get(key, 0), other.leaves - not_opened)
    return sum(quantities.values())


def _restated(record, order, event):
    if event.reason in (RestatedReason.DISPLAY, RestatedReason.PRICE):
        return
    order.price, order.leaves = event.price, event.leaves_qty
    order.protection_price = event.price
    order.stop_price = record.stop_price_in(event)
    if event.reason == RestatedReason.RELEASED:
        order.is_dormant = False
        order.last_at_release = record.market.last
        order.prices_seen += (record.market.last, record.market.opposite(order.sign))
    elif event.reason == RestatedReason.ELECTED:
        order.is_triggered = True
        for other in record.orders.values():
            other.is_queued |= other.is_waiting and other.is_reached
        order.is_protection = record.covered(order) == order.leaves
        order.limit = order.limit or event.price
    elif event.reason == RestatedReason.SPLIT:
        order.is_split = True
        old, new = record.command.old_shares, record.command.new_shares
        order.prices_seen = [price * old // new for price in order.prices_seen]
        order.limit = event.price if order.limit else 0
    elif event.reason == RestatedReason.DIVIDEND:
        _lowered(record, order, event)


def _lowered(record, order, event):
    record.action.prices.pop(order, None)
    order.limit = event.price if order.limit else 0
    if order.request.stop_price:
        given = record.market.tick_below(order.request.stop_price - record.action.fall)
        order.request = replace(order.request, stop_price=max(given, 0))


def _traded(record, _order, event):
    market = record.market
    market.set_last(event.price)
    if event.kind == EventKind.AUCTION_TRADE:
        market.static_center = event.price
        market.auction_matches, record.auction_matches = record.auction_matches, set()
    for order in record.orders.values():
        if order.is_waiting and order.trigger != Trigger.BEST_PRICE:
            order.prices_seen.append(event.price)
            if reaches(event.price, order):
                order.reached_by.append(event.price)


def _fill_busted(record, _order, event):
    key = (event.match_id, sign_of(event.side))
    order = record.busted_order = record.fills.pop(key)
    administration.adjust_position(record, order.account_id, -order.sign * event.qty)
    account = record.accounts[order.account_id]
    is_upgraded = record.awaits_upgrade or record.rules_set_ns
    if account.day_fills.pop(key, None) is None and is_upgraded:
        account.is_usage_known = False
    account.is_busted = True
    if order.name:  # Only an order with a client order ID corrects its filled quantity.
        order.busted += event.qty
    if order.is_leg:
        order.link.busted_of_legs += event.qty
    elif order.link:
        order.link.busted_of_entry += event.qty


def _trade_busted(record, _order, event):
    market = record.market
    if event.last_price is not None:
        administration.correct_last_price(record, event.last_price)
    if market.auction_matches == {event.match_id}:
        market.static_center = market.reference
    market.auction_matches.discard(event.match_id)


def _top_changed(record, _order, _event):
    top = unpack_book_top(record.data, record.offset)
    record.market.bid, record.market.ask = top.bid_price, top.ask_price
    for order in record.orders.values():
        if order.trigger == Trigger.BEST_PRICE and order.is_waiting:
            order.prices_seen.append(record.market.opposite(order.sign))


def _phase_changed(record, _order, event):
    record.market.phase = event.reason


def _tripped(record, _order, event):
    record.accounts[event.account_id].is_tripped = True


def _applied(record, _order, _event):
    administration.apply(record, record.command)
    record.action = None


def _action_started(record, _order, _event):
    administration.begin_corporate_action(record)


def _paid(record, _order, event):
    record.action.payments.pop(event.account_id, None)
    if record.market.is_delisted:
        position = record.accounts[event.account_id].position
        administration.adjust_position(record, event.account_id, -position)


def _mass_cancel_accepted(record, _order, event):
    own = [order for order in record.orders.values() if order.session_id == event.session_id]
    record.canceled_by_owner = administration.on_side(own, record.request.side)


def _logged_out(record, _order, event):
    if isinstance(record.command, c.Logout) and event.session_id in record.sessions_that_cancel:
        orders = record.orders.values()
        record.canceled_by_owner = [o for o in orders if o.session_id == event.session_id]


def _entry_switched(record, _order, event):
    if isinstance(record.command, c.DisableEntry):
        record.disabled_sessions.add(event.session_id)
    else:
        record.disabled_sessions.discard(event.session_id)


UPDATES = {
    EventKind.ORDER_ACCEPTED: _accepted,
    EventKind.ORDER_CANCELED: _canceled,
    EventKind.ORDER_EXECUTED: _executed,
    EventKind.ORDER_RESTATED: _restated,
    EventKind.TRADE: _traded,
    EventKind.AUCTION_TRADE: _traded,
    EventKind.TRADE_BUSTED: _fill_busted,
    EventKind.TRADE_BUST: _trade_busted,
    EventKind.BOOK_TOP: _top_changed,
    EventKind.PHASE_CHANGED: _phase_changed,
    EventKind.ACCOUNT_TRIPPED: _tripped,
    EventKind.ADMIN_APPLIED: _applied,
    EventKind.CORPORATE_ACTION: _action_started,
    EventKind.PAYMENT: _paid,
    EventKind.MASS_CANCEL_ACCEPTED: _mass_cancel_accepted,
    EventKind.SESSION_LOGGED_OUT: _logged_out,
    EventKind.ENTRY_DISABLED: _entry_switched,
    EventKind.ENTRY_ENABLED: _entry_switched,
}
