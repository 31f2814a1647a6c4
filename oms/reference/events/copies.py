"""Numbers copies of accounts' events for sessions that read them.

Called by the engine at the end of each entry. Promises: no event is written twice; one COPIES event
reserves numbers in the reader's stream for all events of the entry that concern an account.
"""

from collections import Counter

from oms.bounds import EVENT_BYTES
from oms.messages.enums import EventKind
from oms.messages.event_records import pick
from oms.messages.reasons import RestatedReason
from oms.messages.rule_versions import RULES_ORDER_SUMS
from oms.reference.codes import GETS_COPIES, READS_COPIES
from oms.reference.events import order_sums
from oms.reference.events.draft import Draft
from oms.reference.events.event_writer import ACCOUNT_KINDS
from oms.reference.events.order_events import Events
from oms.reference.state import sessions
from oms.reference.state.state import Venue

_CONCERNS = pick("kind", "event_seq", "topic_seq", "account_id")
_KIND_REASON = pick("kind", "reason")
_NO_REPORT = EventKind.ORDER_RESTATED, RestatedReason.DISPLAY


def number(venue: Venue, events: Events) -> None:
    """Write a COPIES event for each reader and each account that has events."""
    readers = [s for s in venue.sessions if s.options & READS_COPIES]
    if venue.keeps_sums:
        events.write_sums()
    elif readers and venue.numbers.rule_version >= RULES_ORDER_SUMS:
        order_sums.start(venue)
    if not readers or not events.data:
        return
    _kind, first_event, _topic_seq, _account = _CONCERNS.unpack_from(events.data)
    news, reported = _count_events_by_account(events.data)
    for session in readers:
        for account_id, count in sorted(news.items()):
            if venue.entitlements(session.user_id, account_id) & GETS_COPIES:
                session.out_seq += count
                event = Draft(
                    kind=EventKind.COPIES,
                    session_id=session.session_id,
                    out_seq=session.out_seq,
                    account_id=account_id,
                    price=first_event,
                    qty=count,
                    iso=events.is_complete(session.session_id),
                )
                events.emit(event)
                if account_id not in reported:
                    sessions.note_quiet(venue, session, count)


def _count_events_by_account(data: bytearray) -> tuple[Counter[int], set[int]]:
    """Also return the accounts with an event that FIX reports."""
    news: Counter[int] = Counter()
    reported = set()
    for offset in range(0, len(data), EVENT_BYTES):
        kind, _event_seq, topic_seq, account_id = _CONCERNS.unpack_from(data, offset)
        if topic_seq and kind in ACCOUNT_KINDS:
            news[account_id] += 1
            if _KIND_REASON.unpack_from(data, offset) != _NO_REPORT:
                reported.add(account_id)
    return news, reported
