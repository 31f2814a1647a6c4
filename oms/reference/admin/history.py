"""Begins a new history of the venue, after its log has been restored from a backup.

The venue may have continued to trade after the backup was taken, and clients may have seen those
lost events. RESTORE ensures that no new event is mistaken for a lost one:

* Order IDs and match IDs continue above `last_id`, which is beyond any that can have been issued.
  Earlier trades can no longer be busted, because trades are found by consecutive match IDs.
* The history number becomes part of the SoupBinTCP session names (oms/messages/history.py).
* Every session is logged out, and the sequence numbers of FIX sessions restart at 1.

RESTORE takes effect only as the first command of an entry, and before the work that earlier entries
have left, so that this work uses the new IDs. It exists under every rule version, and raises the
version to 9. It belongs to no session, because only `oms/local/backup` can write it.
"""

from oms.bounds import HISTORY_MAX, HISTORY_MIN, RESTORED_ID_MAX
from oms.messages import records
from oms.messages.enums import EventKind, LaterKind, Phase, Protocol
from oms.reference.budget import Budget
from oms.reference.events.draft import Draft
from oms.reference.events.order_events import Events
from oms.reference.state import sessions
from oms.reference.state.state import Venue
from oms.reference.trading import day, phase_change

_FIELDS = records.pick(LaterKind.RESTORE, "history", "halts", "last_id")


def restore(venue: Venue, events: Events, record: bytes) -> None:
    """Apply RESTORE, which marks that the venue was restored from a backup.

    Order IDs and match IDs continue above the record's `last_id`, and all sessions are logged out.
    An invalid record has no effect.
    """
    history, halts, last_id = _FIELDS.unpack(record)
    numbers = venue.numbers
    if venue.capacities is None or numbers.genesis_left:
        return
    if not HISTORY_MIN <= history <= HISTORY_MAX or last_id > RESTORED_ID_MAX or halts > 1:
        return
    numbers.begin_rules(max(numbers.rule_version, records.RULES_OF_RESTORE))
    numbers.next_order_id = max(numbers.next_order_id, last_id + 1)
    numbers.next_match_id = max(numbers.next_match_id, last_id + 1)
    day.forget_trades(venue)
    numbers.history, numbers.restored_ns = history, numbers.last_timestamp
    numbers.first_restored_ns = numbers.first_restored_ns or numbers.last_timestamp
    events.emit(Draft(kind=EventKind.DIRECTORY_CHANGED, qty=LaterKind.RESTORE, order_id=history))
    events.emit(Draft(kind=EventKind.RESTORED, order_id=history))
    for session in venue.sessions:
        if session.is_logged_in:
            sessions.lose(venue, events, session)
        if session.protocol == Protocol.FIX:
            sessions.drop_undelivered(venue, session)
            session.begin_anew(numbers.last_timestamp)
            events.emit(Draft(kind=EventKind.SEQUENCE_RESET, session_id=session.session_id))
    if halts:
        _halt_market(venue, events)


def _halt_market(venue: Venue, events: Events) -> None:
    """Halt every instrument that is not closed. An auction that has begun to trade finishes."""
    phase_change.take_turns(venue, events, Budget(turns=len(venue.instruments)))
    for instrument in venue.instruments:
        phase = instrument.call.next_phase if instrument.call.stage else instrument.phase
        if phase != Phase.CLOSED and not instrument.call.halt_rank:
            phase_change.move(venue, events, instrument, Phase.HALTED)
