"""Cancels and replaces of live orders.

Called by the engine after a command was admitted, and by named commands for the order that they
have found. Promises: one answer, then all that follows from it, in the order of the rules.
"""

from msgspec.structs import replace

from oms.messages import records
from oms.messages.enums import CommandKind, EventFlag, EventKind, OrdType, Policy, TimeInForce
from oms.messages.reasons import CancelReason, RejectReason
from oms.messages.rule_versions import RULES_CUT_EXPIRY
from oms.reference.checks import (
    fees,
    less_risk,
    link_checks,
    lots,
    numbering,
    phases,
    replace_type,
    risk,
    stop_terms,
)
from oms.reference.checks.refusals import Refusal
from oms.reference.client_order_ids import NO_NAME, NewName
from oms.reference.events.order_events import Events
from oms.reference.order import CALL_TIMES, Order
from oms.reference.records import OrderRecord
from oms.reference.state import limits
from oms.reference.state.state import Session, Venue
from oms.reference.trading import matcher, removal, revaluation, unchanged

_CUT = records.pick(CommandKind.CUT_ORDER, "order_id", "user_ref_num", "left", "is_expiry")


def cancel_order(venue: Venue, events: Events, session: Session, record: OrderRecord) -> None:
    order = venue.live.get((session.session_id, record.user_ref_num))
    if order is None:
        events.superfluous(session, record, RejectReason.ORDER_NOT_CANCELABLE)
        return
    cancel_found(venue, events, session, order, record)


def cancel_found(
    venue: Venue, events: Events, session: Session, order: Order, record: OrderRecord
) -> int:
    """Cancel or reduce a live order for a session. Returns why it is refused, or NONE."""
    is_modify = record.side and record.kind == CommandKind.CANCEL_ORDER and venue.has_rules_10
    if is_modify and record.side != order.side:
        return _refuse(venue, events, order, record, Refusal(RejectReason.BAD_SIDE))
    if record.order_qty >= order.cum + order.leaves:
        events.superfluous(session, record, RejectReason.ORDER_NOT_CANCELABLE)
        return RejectReason.ORDER_NOT_CANCELABLE
    if record.refuse_reason and venue.has_rules_9:
        return _refuse(venue, events, order, record, Refusal(record.refuse_reason))
    refusal = None
    if record.order_qty > order.cum and venue.has_rules_9:
        refusal = lots.check_lot(
            venue, venue.instruments[order.instrument_id - 1], order.account_id, side=order.side,
            order_qty=record.order_qty, original=order,
        )  # fmt: skip
    refusal = refusal or limits.take_rate(venue, session, order.account_id, is_cancel=True)
    if refusal:
        return _refuse(venue, events, order, record, refusal)
    before = events.top(order.instrument_id)
    flags = EventFlag.MODIFIED if is_modify else 0
    if record.order_qty <= order.cum:
        removal.remove(venue, order)
        cut, order.leaves = order.leaves, 0
        events.canceled(order, cut, CancelReason.USER, record, flags=flags)
        if order.link_id and record.order_qty and venue.has_rules_10:
            events.change_of(venue.link_of(order)).count_as_reduction()
        venue.free_slot(order)
    else:
        cut = order.cum + order.leaves - record.order_qty
        removal.shorten(venue, order, cut)
        events.canceled(order, cut, CancelReason.USER, record, flags=flags)
    events.book_top_if_changed(order.instrument_id, before)
    return RejectReason.NONE


def cut_order(venue: Venue, events: Events, session_id: int, command: bytes) -> None:
    """Apply CUT_ORDER: reduce a live order to at most `left`, without a client's command."""
    order_id, user_ref_num, left, is_expiry = _CUT.unpack_from(command)
    named = (session_id, user_ref_num, order_id)
    order = next(
        (
            one
            for one in venue.live.values()
            if (one.session_id, one.user_ref_num, one.order_id) == named
        ),
        None,
    )
    if order is None or order.leaves <= left:
        return
    if left == 0:
        has_expired = is_expiry and venue.numbers.rule_version >= RULES_CUT_EXPIRY
        reason = CancelReason.CLOSED if has_expired else CancelReason.SUPERVISORY
        matcher.take_away(venue, events, order, reason, EventFlag(0))
        return
    before = events.top(order.instrument_id)
    cut = order.leaves - left
    removal.shorten(venue, order, cut)
    events.canceled(order, cut, CancelReason.SUPERVISORY, None)
    events.book_top_if_changed(order.instrument_id, before)


def replace_order(venue: Venue, events: Events, session: Session, record: OrderRecord) -> None:
    order = venue.live.get((session.session_id, record.orig_user_ref_num))
    if order is None or record.user_ref_num <= session.last_user_ref_num:
        events.superfluous(session, record, RejectReason.ORDER_NOT_CANCELABLE)
        return
    replace_found(venue, events, session, order, record)


def replace_found(
    venue: Venue, events: Events, session: Session, order: Order, record: OrderRecord, *,
    name: NewName = NO_NAME,
) -> int:  # fmt: skip
    """Replace a live order; `name`: its new client order id. Returns why not, or NONE."""
    if venue.is_doomed(order) or order.waits_for_slice():
        events.superfluous(session, record, RejectReason.ORDER_NOT_CANCELABLE)
        return RejectReason.ORDER_NOT_CANCELABLE
    record = unchanged.refused_if_unclear(venue, order, unchanged.completed(venue, order, record))
    if _keeps_auction(venue, order, record):
        record = replace(record, time_in_force=order.time_in_force)
    if replace_type.stays_market(venue, order, record):
        record = replace(record, price=0)
    before = events.top(order.instrument_id)
    check = link_checks.check_replace if order.link_id else risk.check_replace
    refusal = check(venue, session, order, record)
    if refusal:
        reason = _refuse_replace(venue, events, order, record, refusal)
        events.book_top_if_changed(order.instrument_id, before)
        return reason
    revaluation.follow_replace(venue, order, record)
    numbering.use(venue, venue.sessions[order.session_id - 1], record.user_ref_num)
    venue.client_order_ids.rename(order, name, venue.now().trading_date)
    if order.link_id:
        _note_in_link(venue, events, order, record)
    terms = None
    if order.is_waiting():
        terms = stop_terms.terms_of(
            venue, link_checks.instrument_for(venue, order), record, ord_type=order.ord_type,
            side=order.side, original=order,
        )  # fmt: skip
    keeps_place = (
        record.policy & Policy.KEEPS_PRIORITY_ON_REDUCE
        and record.time_in_force in risk.LASTING
        and (record.price == order.price if terms is None else terms == stop_terms.own(order))
        and order.cum < record.order_qty < order.cum + order.leaves
        and record.display_qty == order.peak
        and (not order.is_peg() or record.peg_offset == order.peg_offset)
        and risk.is_hiding(record) == order.is_hidden
        and not order.is_for_call()
        and record.time_in_force not in CALL_TIMES
    )
    if keeps_place:
        _cut_in_place(venue, order, record)
        order.self_trade = record.self_trade if terms or order.is_peg() else 0
        as_entered = stop_terms.with_terms_of(record, order) if terms else record
        events.opened(EventKind.ORDER_REPLACED, order, as_entered, is_live=True)
    else:
        _enter_anew(venue, events, order, record, terms)
    events.book_top_if_changed(order.instrument_id, before)
    return RejectReason.NONE


def _note_in_link(venue: Venue, events: Events, order: Order, record: OrderRecord) -> None:
    """Note what an accepted replace takes from a linked order, and a stop price that it gives."""
    left = max(record.order_qty - order.cum, 0)
    change = events.change_of(venue.link_of(order))
    change.note_loss(order, order.leaves - left, is_all=not left, is_by_owner=True)
    if not venue.has_rules_10:
        return
    change.count_as_reduction()
    if order.is_dormant and order.trail and record.stop_price not in (0, order.stop_price):
        order.given_stop = record.stop_price


def _keeps_auction(venue: Venue, order: Order, record: OrderRecord) -> bool:
    """Whether the replacement stays in the order's auction, which OUCH has no field to ask for."""
    policy = record.policy & (Policy.INVALID_REPLACE_CANCELS | Policy.LEAVES_AUCTION)
    return (
        venue.has_rules_9
        and policy == Policy.INVALID_REPLACE_CANCELS
        and record.time_in_force == TimeInForce.DAY
        and order.time_in_force in CALL_TIMES
    )


def _enter_anew(
    venue: Venue, events: Events, order: Order, record: OrderRecord,
    terms: stop_terms.StopTerms | None,
) -> None:  # fmt: skip
    """Enter a replaced order again, with a new order_id and at the end of its queue."""
    queue = venue.stops_of(order.instrument_id).queue
    place = queue.index(order) if order.is_elected else 0
    waits = phases.waits_for_call(venue.instruments[order.instrument_id - 1], record.time_in_force)
    stays_market = replace_type.stays_market(venue, order, record)
    kept_price = order.price if less_risk.only_lowers(venue, order, record) else 0
    removal.remove(venue, order)
    order.is_dormant, order.released_as = waits or (order.is_dormant and order.link.is_leg), 0
    order.first_id = order.known_id if order.name_slot else 0
    order.order_id = venue.numbers.take_order_id()
    order.user_ref_num = record.user_ref_num
    order.time_in_force = record.time_in_force
    order.expires_ns = risk.expires_ns(record, venue.numbers.last_timestamp)
    order.price = record.price
    order.leaves = max(record.order_qty - order.cum, 0)
    order.hide(0)
    order.must_close = False
    order.public_id, order.is_hidden, order.pegged_price = 0, False, 0
    fees.settle_terms(venue, order)
    if terms:
        matcher.park(venue, events, order, terms, record, EventKind.ORDER_REPLACED)
        if order.is_elected:
            queue.insert(place, order)
    elif order.is_peg():
        matcher.enter_peg(venue, events, order, record.price, record, EventKind.ORDER_REPLACED)
    elif stays_market:
        instrument = venue.instruments[order.instrument_id - 1]
        worst = risk.worst_price(instrument, side=order.side, ord_type=order.ord_type, price=0)
        matcher.enter(venue, events, order, kept_price or worst, record, EventKind.ORDER_REPLACED)
    else:
        order.ord_type = OrdType.LIMIT
        matcher.enter(venue, events, order, record.price, record, EventKind.ORDER_REPLACED)


def _refuse_replace(
    venue: Venue, events: Events, order: Order, record: OrderRecord, refusal: Refusal
) -> int:
    """Refuse a replace, or by some protocols' policy cancel the order. Returns the reason.

    A linked order always stays, and so does a triggered stop order, whose owner may have sent its
    stop price again just before it was triggered. A mistake must not remove their protection.
    """
    stays = order.link_id or (order.was_triggered() and venue.has_rules_9)
    if stays or not record.policy & Policy.INVALID_REPLACE_CANCELS:
        return _refuse(venue, events, order, record, refusal)
    reason, figures = refusal.by_rules_of(venue, record)
    removal.remove(venue, order)
    qty, order.leaves = order.leaves, 0
    events.canceled(
        order, qty, CancelReason.SYSTEM, record, reject_reason=reason,
        answered_user_ref_num=record.user_ref_num, figures=figures,
    )  # fmt: skip
    venue.free_slot(order)
    return reason


def _refuse(
    venue: Venue, events: Events, order: Order, record: OrderRecord, refusal: Refusal
) -> int:
    """Write CANCEL_REJECTED for a live order; it has the instrument only if there are figures."""
    reason, figures = refusal.by_rules_of(venue, record)
    events.cancel_rejected(
        record, reason, account_id=order.account_id,
        instrument_id=0 if figures is None else order.instrument_id, figures=figures,
    )  # fmt: skip
    return reason


def _cut_in_place(venue: Venue, order: Order, record: OrderRecord) -> None:
    """Reduce an order by a replace: same place and order_id, new user_ref_num."""
    removal.shorten(venue, order, order.cum + order.leaves - record.order_qty)
    order.time_in_force = record.time_in_force
    venue.stop_timer(order)
    order.expires_ns = risk.expires_ns(record, venue.numbers.last_timestamp)
    venue.start_timer(order)
    del venue.live[order.name]
    order.user_ref_num = record.user_ref_num
    venue.live[order.name] = order
