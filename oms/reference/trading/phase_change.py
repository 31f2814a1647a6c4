"""Changes phases of instruments, with an uncross between them where one is due.

Called by the administration, the day, the auction and the engine. Promises: collected orders trade
in an uncross before continuous trading begins.

SET_PHASE for all, START_DAY and END_DAY change WORK_STEPS_MAX instruments in an entry, in the order
of their ids. Until it is reached an instrument keeps its old phase, and another of these three
commands is refused with CAPACITY. SET_KILL works at once.

From RULES_LASTING_HALTS on, a halt has the rank of the command that set it, and commands of a lower
rank pass the instrument by.
"""

from enum import IntEnum

from oms.bounds import TIMESTAMP_MAX
from oms.messages import records
from oms.messages.enums import CommandKind, EventFlag, EventKind, HaltRank, Phase, Side
from oms.messages.reasons import RejectReason
from oms.messages.rule_versions import (
    RULES_AUCTION_BANDS,
    RULES_FINISHED_DAYS,
    RULES_LASTING_HALTS,
    RULES_LESS_RISK,
    RULES_RESUMED_OPENING,
)
from oms.reference.books.order_book import Book
from oms.reference.budget import Budget
from oms.reference.checks import bands, phases
from oms.reference.events.draft import Draft
from oms.reference.events.order_events import Events
from oms.reference.instrument import Instrument
from oms.reference.state.state import Answer, Venue
from oms.reference.trading import peg_book
from oms.reference.trading.call_price import find

_FIELDS = records.pick(CommandKind.SET_PHASE, "instrument_id", "phase", "is_scheduled", "call_ns")
_AFTER_CALL = {
    Phase.OPENING_AUCTION: Phase.CONTINUOUS,
    Phase.VOLATILITY_AUCTION: Phase.CONTINUOUS,
    Phase.CLOSING_AUCTION: Phase.CLOSED,
}


class Stage(IntEnum):
    """The progress of an uncross. 0 in the state: none is under way."""

    QUEUED = 1  # not begun
    TRADING = 2
    CUTTING = 3  # cancel orders that still overlap outside the band
    CLEARING = 4  # cancel orders that were only for this call


def set_phase(venue: Venue, events: Events, budget: Budget, record: bytes) -> Answer:
    """Change the phase of an instrument, or begin to change that of all."""
    instrument_id, phase, is_scheduled, call_ns = _FIELDS.unpack(record)
    if instrument_id > len(venue.instruments):
        return RejectReason.UNKNOWN_ID, instrument_id
    meant = [i for i in venue.instruments if instrument_id in (0, i.instrument_id)]
    if instrument_id and meant[0].is_delisted:
        return RejectReason.DELISTED, instrument_id
    is_time_good = 0 <= call_ns <= TIMESTAMP_MAX - venue.numbers.last_timestamp
    if venue.refuses(
        phase=phase not in phases.PHASES,
        call_ns=not is_time_good or (call_ns and phase not in phases.CALLS),
        instrument_id=instrument_id and meant[0].call.stage,
    ):
        return RejectReason.BAD_VALUE, instrument_id
    if has_turns_left(venue, instrument_id):
        return RejectReason.CAPACITY, instrument_id
    ends_ns = venue.numbers.last_timestamp + call_ns if call_ns else 0
    if instrument_id:
        rank = HaltRank.SCHEDULE if is_scheduled else HaltRank.NAMED
        _set_one(venue, events, meant[0], phase, ends_ns, rank)
    else:
        has_rank = not is_scheduled and venue.numbers.rule_version >= RULES_LASTING_HALTS
        venue.numbers.moving_rank = HaltRank.ALL if has_rank else HaltRank.SCHEDULE
        move_all(venue, events, budget, CommandKind.SET_PHASE, phase, ends_ns)
    return RejectReason.NONE, instrument_id


def _set_one(
    venue: Venue, events: Events, instrument: Instrument, phase: int, ends_ns: int, rank: int
) -> None:
    """Change the phase for an administrator; an uncross that is under way goes on."""
    call = instrument.call
    if call.stage or rank < call.halt_rank:
        return
    call.halt_rank, call.delayed_phase = phases.halt_rank(venue, phase, rank), 0
    move(venue, events, instrument, phase)
    if phase in phases.CALLS:
        call.ends_ns = ends_ns


def has_turns_left(venue: Venue, instrument_id: int = 0) -> bool:
    """Whether a command for all instruments has still to reach that one, or any (0)."""
    numbers = venue.numbers
    return numbers.moving != 0 and (
        instrument_id == 0 or numbers.moving_next <= instrument_id <= numbers.moving_last
    )


def move_all(
    venue: Venue, events: Events, budget: Budget, command: int, phase: int, ends_ns: int = 0
) -> None:
    """Start to change the phase of all present instruments."""
    numbers = venue.numbers
    numbers.moving, numbers.moving_to, numbers.moving_ends_ns = command, phase, ends_ns
    numbers.moving_next, numbers.moving_last = 1, len(venue.instruments)
    take_turns(venue, events, budget)


def take_turns(venue: Venue, events: Events, budget: Budget) -> None:
    """Change as many instruments as this entry may; the rest follow in the next entries."""
    numbers = venue.numbers
    if numbers.moving == 0:
        return
    while numbers.moving_next <= numbers.moving_last:
        if budget.turns == 0:
            return
        budget.turns -= 1
        instrument = venue.instruments[numbers.moving_next - 1]
        if numbers.moving == CommandKind.START_DAY:
            _repeat_halt(venue, events, instrument)
        if not instrument.is_delisted and numbers.moving_rank >= instrument.call.halt_rank:
            _take_turn(venue, events, instrument)
        numbers.moving_next += 1
    numbers.moving = numbers.moving_to = numbers.moving_ends_ns = 0
    numbers.moving_next = numbers.moving_last = numbers.moving_rank = 0


def _repeat_halt(venue: Venue, events: Events, instrument: Instrument) -> None:
    """Publish a halt again, because each day's market data begins without any phase."""
    is_halt = phases.published(venue, instrument) in (Phase.HALTED, Phase.CANCEL_ONLY)
    if is_halt and venue.numbers.rule_version >= RULES_LASTING_HALTS:
        publish(venue, events, instrument, Phase.CLOSED)


def _take_turn(venue: Venue, events: Events, instrument: Instrument) -> None:
    numbers = venue.numbers
    if numbers.moving == CommandKind.SET_PHASE:
        phase, rank = numbers.moving_to, numbers.moving_rank
        _set_one(venue, events, instrument, phase, numbers.moving_ends_ns, rank)
    elif numbers.moving == CommandKind.END_DAY:
        move(venue, events, instrument, numbers.moving_to)
    elif instrument.phase == Phase.CLOSED:
        change(venue, events, instrument, numbers.moving_to)


def move(venue: Venue, events: Events, instrument: Instrument, phase: int) -> None:
    """Change the phase, after an uncross where one is due."""
    call = instrument.call
    is_closed = instrument.phase in phases.CALLS and phase == Phase.CLOSED
    is_end = phase == Phase.CONTINUOUS or is_closed
    if call.stage:
        call.next_phase = phase
    elif is_end and is_held(venue, instrument):
        change(venue, events, instrument, Phase.CLOSED if is_closed else Phase.HALTED)
    elif is_end and (has_left(venue, instrument) or instrument.dormant.due_in(instrument.phase)):
        if _is_between_days(venue):
            change(venue, events, instrument, Phase.CLOSED if is_closed else Phase.PRE_OPEN)
        else:
            if _resumes_opening(venue, instrument):
                change(venue, events, instrument, Phase.OPENING_AUCTION)
            _queue_uncross(venue, instrument, phase)
    else:
        change(venue, events, instrument, phase)


def _resumes_opening(venue: Venue, instrument: Instrument) -> bool:
    """Whether an uncross follows a halt, and the book has orders for the open."""
    is_opening = phases.halted_auction(venue, instrument) == Phase.OPENING_AUCTION
    return is_opening and venue.numbers.rule_version >= RULES_RESUMED_OPENING


def _is_between_days(venue: Venue) -> bool:
    """Whether the last day has ended completely, so that no trade may be added to it."""
    numbers = venue.numbers
    is_ending = numbers.sweep_slot != 0 or numbers.moving == CommandKind.END_DAY
    return not (numbers.is_day_open or is_ending) and numbers.rule_version >= RULES_FINISHED_DAYS


def is_held(venue: Venue, instrument: Instrument) -> bool:
    """Whether a kill switch is on, and opening the instrument could trade or cancel an order."""
    is_killed = instrument.is_killed or venue.numbers.is_killed
    if not is_killed or venue.numbers.rule_version < RULES_LESS_RISK:
        return False
    return instrument.phase != Phase.CONTINUOUS and bool(
        has_left(venue, instrument)
        or instrument.dormant.orders()
        or venue.stops_of(instrument.instrument_id).count
        or venue.pegs_of(instrument.instrument_id).orders
    )


def change(venue: Venue, events: Events, instrument: Instrument, phase: int) -> None:
    """Change the phase at once and publish it, unless it is the present one."""
    if instrument.phase == phase:
        return
    call, instrument_id = instrument.call, instrument.instrument_id
    if phase != Phase.CONTINUOUS:
        before = events.top(instrument_id)
        peg_book.suspend_all(venue, events, instrument)
        if phase not in phases.COLLECTING:
            events.book_top_if_changed(instrument_id, before)
    call.ends_ns = call.said_price = call.said_volume = call.said_imbalance = 0
    call.is_extended, call.delayed_phase = False, 0
    if phase in phases.COLLECTING:
        instrument.is_crossable = True
        events.touched[instrument_id] = None
    elif instrument.is_crossable and not has_left(venue, instrument):
        instrument.is_crossable = False
        events.book_top(instrument_id)
    shown = phases.published(venue, instrument)
    instrument.phase = phase
    publish(venue, events, instrument, shown)


def publish(venue: Venue, events: Events, instrument: Instrument, before: int) -> None:
    """Write PHASE_CHANGED if the published phase differs from the one before."""
    if (phase := phases.published(venue, instrument)) != before:
        call, instrument_id = instrument.call, instrument.instrument_id
        call.said_price = call.said_volume = call.said_imbalance = 0
        if phase in phases.CALLS:
            events.touched[instrument_id] = None
        events.emit(Draft(kind=EventKind.PHASE_CHANGED, instrument_id=instrument_id, reason=phase))


def end_due_calls(venue: Venue, events: Events, budget: Budget) -> None:
    """End calls whose time is over, the earliest first; a call may be extended once."""
    due = [i for i in venue.instruments if 0 < i.call.ends_ns <= venue.numbers.last_timestamp]
    due.sort(key=lambda i: (i.call.ends_ns, i.instrument_id))
    for instrument in due[: budget.fills]:
        budget.fills -= 1
        book = venue.book(instrument.instrument_id)
        price = find(book, instrument, venue.numbers.rule_version).price
        if bands.clamp(venue, instrument, price) and not instrument.call.is_extended:
            extend(venue, events, instrument)
        else:
            after = instrument.call.delayed_phase or _AFTER_CALL[Phase(instrument.phase)]
            move(venue, events, instrument, after)


def may_delay(venue: Venue, instrument: Instrument) -> bool:
    """Whether a queued uncross outside the band is extended, instead of trading at the edge."""
    call = instrument.call
    is_wanted = call.next_phase == Phase.CONTINUOUS or (
        call.next_phase == Phase.CLOSED and venue.numbers.is_day_open
    )
    return is_wanted and not call.is_extended and instrument.phase != Phase.VOLATILITY_AUCTION


def delay(venue: Venue, events: Events, instrument: Instrument) -> None:
    """Extend the call of a queued uncross, or begin an extended one if there is none."""
    call = instrument.call
    venue.uncrossing.pop(0)
    after, call.stage, call.next_phase, call.clamp, call.price = call.next_phase, 0, 0, 0, 0
    if instrument.phase == Phase.PRE_OPEN:
        change(venue, events, instrument, Phase.OPENING_AUCTION)
    elif instrument.phase not in phases.CALLS:
        change(venue, events, instrument, Phase.VOLATILITY_AUCTION)
    extend(venue, events, instrument)
    call.delayed_phase = after
    events.touched[instrument.instrument_id] = None


def prolong(venue: Venue, events: Events, instrument: Instrument) -> None:
    """Begin a further volatility call, because orders still cross after a trade at the edge."""
    if venue.numbers.rule_version >= RULES_AUCTION_BANDS:
        change(venue, events, instrument, Phase.VOLATILITY_AUCTION)
    extend(venue, events, instrument)
    events.touched[instrument.instrument_id] = None


def extend(venue: Venue, events: Events, instrument: Instrument) -> None:
    """Extend a call by its own length, because it would trade outside the band."""
    instrument.call.is_extended = True
    instrument.call.ends_ns = 0
    _start_pause(venue, instrument)
    if phases.is_masked(venue, instrument):
        return
    event = Draft(
        kind=EventKind.PHASE_CHANGED,
        instrument_id=instrument.instrument_id,
        reason=instrument.phase,
        flags=EventFlag.EXTENDED,
    )
    events.emit(event)


def pause(venue: Venue, events: Events, instrument: Instrument) -> None:
    """Start a volatility call, because the band has stopped an order."""
    change(venue, events, instrument, Phase.VOLATILITY_AUCTION)
    _start_pause(venue, instrument)


def _start_pause(venue: Venue, instrument: Instrument) -> None:
    """Set the time at which a volatility call ends; without one a SET_PHASE ends it."""
    if instrument.call.pause_ns:
        instrument.call.ends_ns = venue.numbers.last_timestamp + instrument.call.pause_ns


def _queue_uncross(venue: Venue, instrument: Instrument, next_phase: int) -> None:
    instrument.call.stage = Stage.QUEUED
    instrument.call.next_phase = next_phase
    instrument.call.ends_ns = 0
    venue.uncrossing.append(instrument.instrument_id)


def is_crossed(book: Book) -> bool:
    """Whether the best bid reaches the best ask, hidden orders included."""
    bid, ask = book.first(Side.BUY), book.first(Side.SELL)
    return bid is not None and ask is not None and bid.stands_at() >= ask.stands_at()


def has_left(venue: Venue, instrument: Instrument) -> bool:
    """Whether a book still has overlapping prices, or orders that are only for calls."""
    book = venue.book(instrument.instrument_id)
    return is_crossed(book) or any(order.is_for_call() for order in book.orders())
