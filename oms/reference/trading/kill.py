"""Stops and allows new orders, for an administrator or for the users themselves.

Called by the engine and the administration; risk reads what is set here. Promises: cancels, mass
cancels and resting orders are not affected.
"""

from oms.messages import records
from oms.messages.enums import CommandKind, EventKind, KillScope
from oms.messages.reasons import RejectReason
from oms.reference.checks import numbering, phases
from oms.reference.events.order_events import Events
from oms.reference.instrument import Instrument
from oms.reference.records import OrderRecord
from oms.reference.state.state import DISABLED, Account, Answer, Counters, Session, Venue
from oms.reference.trading import phase_change

_FIELDS = records.pick(CommandKind.SET_KILL, "scope_id", "scope", "is_killed")


def change_entry(
    venue: Venue, events: Events, session: Session, record: OrderRecord, *, is_enabled: bool
) -> None:
    """Apply DISABLE_ENTRY and ENABLE_ENTRY: of the session's user, for one account or all."""
    if record.user_ref_num <= session.last_user_ref_num:
        events.answer(EventKind.COMMAND_IGNORED, session)
        return
    numbering.use(venue, session, record.user_ref_num)
    meant = [
        key
        for key, bits in venue.grants.items()
        if key[0] == session.user_id and key[1] and bits and record.account_id in (0, key[1])
    ]
    is_unknown = record.account_id != 0 and not meant
    reason = record.refuse_reason or (RejectReason.NOT_ENTITLED if is_unknown else 0)
    if reason:
        events.order_rejected(record, reason)
        return
    for key in meant:
        bits = venue.grants[key] & ~DISABLED
        venue.grants[key] = bits if is_enabled else bits | DISABLED
    kind = EventKind.ENTRY_ENABLED if is_enabled else EventKind.ENTRY_DISABLED
    events.as_sent(kind, record)


def set_kill(venue: Venue, events: Events, record: bytes) -> Answer:
    named_id, scope, is_killed = _FIELDS.unpack(record)
    target: Counters | Session | Account | Instrument | None
    if scope == KillScope.VENUE:
        target = venue.numbers if named_id == 0 else None
    elif scope == KillScope.SESSION:
        target = venue.session(named_id)
    elif scope == KillScope.ACCOUNT:
        target = venue.account(named_id)
    elif scope == KillScope.INSTRUMENT:
        target = venue.instrument(named_id)
    else:
        venue.refuses(scope=True)
        return RejectReason.BAD_VALUE, named_id
    if target is None:
        return RejectReason.UNKNOWN_ID, named_id
    if venue.refuses(is_killed=is_killed > 1):
        return RejectReason.BAD_VALUE, named_id
    instruments = venue.instruments if scope == KillScope.VENUE else []
    if isinstance(target, Instrument):
        instruments = [target]
    shown = [phases.published(venue, instrument) for instrument in instruments]
    target.is_killed = bool(is_killed)
    for instrument, before in zip(instruments, shown, strict=True):
        phase_change.publish(venue, events, instrument, before)
    if scope == KillScope.ACCOUNT and not is_killed:
        venue.account_limits[named_id].day.clear_trip()
    return RejectReason.NONE, named_id
