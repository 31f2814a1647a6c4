"""Starts and ends trading days, and expires orders at the day's end or at their own time.

Called by the administration, and by the engine at the start of each entry. Promises: one step
examines at most WORK_STEPS_MAX slots or expires as many orders.
"""

from oms.bounds import WORK_STEPS_MAX
from oms.messages import records
from oms.messages.enums import CommandKind, EventFlag, EventKind, Phase, Protocol, TimeInForce
from oms.messages.reasons import CancelReason, RejectReason, RestatedReason
from oms.messages.rule_versions import RULES_YESTERDAYS_IDS
from oms.reference.budget import Budget
from oms.reference.checks import numbering
from oms.reference.events.draft import Draft
from oms.reference.events.order_events import Events
from oms.reference.order import Order
from oms.reference.state import sessions
from oms.reference.state.state import Answer, Venue
from oms.reference.trading import day_limits, expire_dates, matcher, phase_change

_FIELDS = records.pick(CommandKind.START_DAY, "trading_date", "midnight_ns")


def start(venue: Venue, events: Events, budget: Budget, record: bytes) -> Answer:
    trading_date, midnight_ns = _FIELDS.unpack(record)
    numbers = venue.numbers
    if numbers.is_day_open or numbers.sweep_slot or trading_date <= numbers.trading_date:
        return RejectReason.WRONG_DAY, trading_date
    if phase_change.has_turns_left(venue):
        return RejectReason.CAPACITY, trading_date
    if not expire_dates.expire_before(venue, events, trading_date):
        return RejectReason.CAPACITY, trading_date
    if numbers.rule_version >= RULES_YESTERDAYS_IDS:
        venue.client_order_ids.previous_date = venue.now().trading_date
        venue.client_order_ids.count_anew(trading_date)
    numbers.is_day_open = True
    sessions.keep_undelivered(venue)
    if venue.live:
        numbers.restate_up_to = numbers.restate_last = numbers.next_order_id - 1
        numbers.next_order_id += len(venue.live)
    numbers.trading_date, numbers.name_date = trading_date, 0
    forget_trades(venue)
    venue.trades_max, venue.next_trades_max = venue.next_trades_max or venue.trades_max, 0
    day_limits.clear_all(venue)
    numbers.midnight_ns = midnight_ns
    for session in venue.sessions:
        if not sessions.has_continued(venue, session):
            session.begin_anew(numbers.last_timestamp)
        numbering.start(venue, session)
    phase_change.move_all(venue, events, budget, CommandKind.START_DAY, Phase.PRE_OPEN)
    _write_system_event(venue, events, ord("S"))
    events.emit(Draft(kind=EventKind.DAY_STARTED, order_id=trading_date, price=midnight_ns))
    return RejectReason.NONE, trading_date


def forget_trades(venue: Venue) -> None:
    """Forget all trades: none can be busted any more."""
    venue.numbers.day_match_id = venue.numbers.next_match_id - 1
    venue.trades.clear()
    venue.movements.clear()


def end(venue: Venue, events: Events, budget: Budget, _record: bytes) -> Answer:
    """Stop trading at once; DAY orders are canceled in the next entries."""
    numbers = venue.numbers
    if not numbers.is_day_open:
        return RejectReason.WRONG_DAY, numbers.trading_date
    if phase_change.has_turns_left(venue):
        return RejectReason.CAPACITY, numbers.trading_date
    numbers.is_day_open = False
    phase_change.move_all(venue, events, budget, CommandKind.END_DAY, Phase.CLOSED)
    numbers.sweep_slot = 1
    return RejectReason.NONE, numbers.trading_date


# An IOC order is live only while it waits for its next slice.
ENDED_TIMES = frozenset((TimeInForce.DAY, TimeInForce.IOC))


def sweep_step(venue: Venue, events: Events) -> None:
    """Cancel this entry's share of orders that end with the day."""
    numbers = venue.numbers
    if numbers.sweep_slot == 0 or venue.uncrossing or numbers.moving:
        return  # closing calls trade first
    end_slot = min(numbers.sweep_slot + WORK_STEPS_MAX, numbers.highest_slot + 1)
    for slot in range(numbers.sweep_slot, end_slot):
        order = venue.slots.get(slot)
        if order is not None and _ends_with_the_day(order):
            matcher.take_away(venue, events, order, CancelReason.CLOSED, EventFlag(0))
        elif order is not None and expire_dates.ends_by(venue, order, numbers.trading_date):
            matcher.take_away(venue, events, order, CancelReason.TIMEOUT, EventFlag(0))
    numbers.sweep_slot = end_slot
    if end_slot <= numbers.highest_slot:
        return
    numbers.sweep_slot = 0
    _write_system_event(venue, events, ord("E"))
    events.emit(Draft(kind=EventKind.DAY_ENDED, order_id=numbers.trading_date))


def _ends_with_the_day(order: Order) -> bool:
    if order.is_dormant and order.time_in_force == TimeInForce.AT_THE_OPEN:
        return False  # It waits for the next day.
    return order.time_in_force in ENDED_TIMES or order.is_for_call()


def restate_step(venue: Venue, events: Events) -> None:
    """Give orders of the previous day new public numbers, book by book."""
    numbers = venue.numbers
    if numbers.restate_up_to == 0:
        return
    waiting = [
        order
        for book in venue.books
        for order in book.orders()
        if not order.is_hidden and (order.public_id or order.order_id) <= numbers.restate_up_to
    ]
    for order in waiting[:WORK_STEPS_MAX]:
        numbers.restate_last += 1
        order.public_id = numbers.restate_last
        events.restated(order, RestatedReason.DISPLAY)
        sessions.note_quiet(venue, venue.sessions[order.session_id - 1])
    if len(waiting) <= WORK_STEPS_MAX:
        numbers.restate_up_to = numbers.restate_last = 0


def expire_due(venue: Venue, events: Events) -> None:
    """Cancel orders whose time is over, the earliest first, up to the entry's limit."""
    for _ in range(WORK_STEPS_MAX):
        if not venue.timers:
            return
        (due_ns, _order_id), order = venue.timers.peekitem(0)
        if due_ns > venue.numbers.last_timestamp:
            return
        matcher.take_away(venue, events, order, CancelReason.TIMEOUT, EventFlag(0))


def _write_system_event(venue: Venue, events: Events, code: int) -> None:
    for session in venue.sessions:
        if session.protocol == Protocol.OUCH:
            events.emit(
                Draft(kind=EventKind.SYSTEM_EVENT, session_id=session.session_id, reason=code)
            )
