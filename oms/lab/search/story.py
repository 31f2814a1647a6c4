"""The events around the last moment at which a program was right, as lines of text."""

from collections.abc import Iterator
from typing import Final

from oms.lab.search.play import Play, StoryLine
from oms.lab.search.program import Failure
from oms.lab.search.surroundings import SESSION_ID
from oms.lab.venue import START_NS
from oms.messages.decimals import to_text
from oms.messages.enums import EventKind
from oms.messages.event_records import Event, unpack_events

BEFORE: Final = 8  # lines
BEHIND: Final = 10
_NS: Final = 1_000_000_000


def story(play: Play, failure: Failure) -> list[str]:
    """The lines. `play` has recorded its story."""
    said = sorted([*play.story, *_venue_lines(play)], key=lambda one: one.when_ns)
    at = sum(one.when_ns <= play.right_ns for one in said)
    lines = [_line_of_story(*one) for one in said[max(0, at - BEFORE) : at]]
    if at > BEFORE:
        lines.insert(0, f"  ... {at - BEFORE} earlier lines ...")
    if play.right_ns:
        lines.append("  ------  the program's position was correct up to here")
    lines += [_line_of_story(*one) for one in said[at : at + BEHIND]]
    if len(said) > at + BEHIND:
        lines.append(f"  ... {len(said) - at - BEHIND} more lines ...")
    return [*lines, _line_of_story(play.venue.now_ns, "RESULT", str(failure))]


def _line_of_story(when_ns: int, who: str, what: str) -> str:
    return f"  {(when_ns - START_NS) / _NS:6.3f}  {who:<7} {what}"


def _venue_lines(play: Play) -> Iterator[StoryLine]:
    events = play.venue.events
    for event in unpack_events(events.read(1, events.event_seq)):
        if event.session_id == SESSION_ID and (what := _event_in_words(event)):
            yield StoryLine(event.timestamp_ns, "venue", what)


def _event_in_words(event: Event) -> str:
    order = f"order {event.user_ref_num}"
    match event.kind:
        case EventKind.ORDER_ACCEPTED:
            return f"{order} accepted"
        case EventKind.ORDER_REPLACED:
            return f"{order} replaces order {event.orig_user_ref_num}"
        case EventKind.ORDER_EXECUTED:
            return f"{order}: {event.qty:,} filled at {to_text(event.price)}"
        case EventKind.ORDER_CANCELED:
            return f"{order}: {event.qty:,} canceled"
        case EventKind.ORDER_REJECTED:
            return f"{order} rejected"
        case _:
            return ""
