"""Which orders an instrument accepts in each phase of its day.

Called by risk and by everything that changes phases. Promises: reads only.
"""

from oms.messages.enums import OrdType, Phase, TimeInForce
from oms.messages.reasons import RejectReason
from oms.messages.rule_versions import RULES_LASTING_HALTS
from oms.reference.checks.refusals import Refusal
from oms.reference.instrument import Instrument
from oms.reference.order import Order
from oms.reference.records import OrderRecord
from oms.reference.state.state import Venue

PHASES = frozenset(int(phase) for phase in Phase)
CALLS = frozenset((Phase.OPENING_AUCTION, Phase.VOLATILITY_AUCTION, Phase.CLOSING_AUCTION))
COLLECTING = CALLS | {Phase.PRE_OPEN}  # orders rest in these without trading
_AT_ONCE = frozenset((TimeInForce.IOC, TimeInForce.FOK))
_PHASES_OF_TIME: dict[int, tuple[int, ...]] = {
    TimeInForce.AT_THE_OPEN: (Phase.PRE_OPEN, Phase.OPENING_AUCTION),
    TimeInForce.AT_THE_CLOSE: (Phase.CLOSING_AUCTION,),
}


def is_masked(venue: Venue, instrument: Instrument) -> bool:
    """Whether a kill switch stops an instrument whose phase accepts orders."""
    is_killed = instrument.is_killed or venue.numbers.is_killed
    accepts = instrument.phase == Phase.CONTINUOUS or instrument.phase in COLLECTING
    return is_killed and accepts and venue.numbers.rule_version >= RULES_LASTING_HALTS


def published(venue: Venue, instrument: Instrument) -> int:
    """Return the phase that events and views show."""
    return Phase.HALTED if is_masked(venue, instrument) else instrument.phase


def halt_rank(venue: Venue, phase: int, rank: int) -> int:
    """Return an instrument's rank after a command of this rank has set its phase."""
    is_halt = phase in (Phase.HALTED, Phase.CANCEL_ONLY)
    return rank if is_halt and venue.numbers.rule_version >= RULES_LASTING_HALTS else 0


def halted_auction(venue: Venue, instrument: Instrument) -> int:
    """Return the auction whose orders are in the book of a halted instrument, or 0."""
    if instrument.phase in (Phase.HALTED, Phase.CANCEL_ONLY):
        for time_in_force, phases in _PHASES_OF_TIME.items():
            if venue.book(instrument.instrument_id).for_auction[time_in_force]:
                return phases[-1]
    return 0


def check_phase(venue: Venue, instrument: Instrument) -> Refusal | None:
    """Why no order may enter now."""
    phase = instrument.phase
    if not venue.numbers.is_day_open or phase == Phase.CLOSED:
        return Refusal(RejectReason.MARKET_CLOSED)
    if instrument.call.stage or (phase != Phase.CONTINUOUS and phase not in COLLECTING):
        return Refusal(RejectReason.HALTED)
    return None


def waits_for_call(instrument: Instrument, time_in_force: int) -> bool:
    """Whether an order is for a call that has not begun, or is still taking in earlier orders."""
    phases = _PHASES_OF_TIME.get(time_in_force)
    if phases is None:
        return False
    return instrument.phase not in phases or bool(instrument.dormant.list_of(time_in_force))


def stray_order(venue: Venue, instrument: Instrument) -> Order | None:
    """The oldest order in the book that is for another auction than the one that is under way."""
    if not venue.has_rules_10 or not (instrument.phase in COLLECTING or instrument.call.stage):
        return None
    for time_in_force, phases in _PHASES_OF_TIME.items():
        orders = venue.book(instrument.instrument_id).for_auction[time_in_force].values()
        if orders and instrument.phase not in phases:
            return min(orders, key=lambda order: order.released_as or order.order_id)
    return None


def is_call_unprepared(venue: Venue, instrument: Instrument) -> bool:
    """Whether an order still has to join or to leave the auction that is under way."""
    return bool(instrument.dormant.due_in(instrument.phase) or stray_order(venue, instrument))


def accepts_order(venue: Venue, instrument: Instrument, record: OrderRecord, ord_type: int) -> bool:
    """Whether an order's terms suit the present phase, or the call for which it waits."""
    phases = _PHASES_OF_TIME.get(record.time_in_force)
    if phases is not None and instrument.phase not in phases and not venue.has_rules_9:
        return False
    if phases is None and instrument.phase not in COLLECTING:
        return True
    return not (
        record.time_in_force in _AT_ONCE
        or ord_type == OrdType.MARKET_TO_LIMIT
        or record.post_only
        or record.min_qty
    )
