"""Terms of long-lived orders, written as text that the engine echoes before each of their events.

Called by `order.py` and by gateways whose clients name their orders; these send the text with each
request that enters or changes such an order. A node replays today's events and the previous day's
to a gateway; thanks to the text it can change an order of an earlier day, too, also one by rules
before version 7. Promises: terms that another protocol's request may have changed since are
ignored.

The text can end with the order's note. It is written as one more number, with a plus sign, because
older gateways read every word as a number and ignore those beyond the terms that they know. A
leading zero shows that a replace has left the note unchanged.
"""

import zlib
from collections.abc import Callable
from functools import lru_cache
from operator import attrgetter
from typing import Final, NamedTuple

from oms.messages.commands import NewOrder, ReplaceOrder
from oms.messages.enums import TimeInForce
from oms.messages.event_records import OrderTerms
from oms.messages.terms import NO_TERMS, STAYING, TERMS, asked_by

BEGINS: Final = b"API "
_BEFORE_NOTE: Final = b" +"
_BEFORE_UNCHANGED_NOTE: Final = _BEFORE_NOTE + b"0"
_LAST: Final = frozenset((int(TimeInForce.GTC), int(TimeInForce.GTD), int(TimeInForce.GTT)))
_GTT: Final = int(TimeInForce.GTT)
_HIDES: Final = ord("N")
_VARYING: Final = ("stop_price", "min_qty", "display_qty", "expire_ns")  # in the order of TERMS
_varying_terms: Final = attrgetter(*_VARYING)


class KeptTerms(NamedTuple):
    """Terms read from the log. Shape: the terms; whether the order rests hidden."""

    terms: OrderTerms
    is_hidden: bool
    note: str = ""


def text_of(
    request: NewOrder | ReplaceOrder,
    called: str,
    before: OrderTerms = NO_TERMS,
    log_ns: Callable[[], int] | None = None,
    note: str = "",
) -> bytes:
    """The text to send along; empty: the order ends with its day, or its id is not known. The
    replace of a trailing stop always has a text, because its event is ambiguous (`order.py`).

    `called`: the order's id once the request has succeeded. `before`: the terms that a replace
    leaves as they are where it gives none. `log_ns`: returns the log's time, from which on a GTT
    order lives. An order with a `note` always has a text.
    """
    if not called or not (request.time_in_force in _LAST or before.trail or note):
        return b""
    terms = asked_by(request) | {
        name: getattr(request, name) or getattr(before, name) for name in STAYING
    }
    if request.time_in_force == _GTT and log_ns is not None:
        terms["expire_ns"] += log_ns()
    numbers = (_checksum_of_id(called), int(request.display == _HIDES), *terms.values())
    text = BEGINS + b" ".join(b"%d" % number for number in numbers)
    return text + _BEFORE_NOTE + b"%d" % int.from_bytes(note.encode()) if note else text


def mark_note_unchanged(text: bytes) -> bytes:
    """Mark the text of a replace, for a gateway that will not have the order's earlier events."""
    return text.replace(_BEFORE_NOTE, _BEFORE_UNCHANGED_NOTE)


def is_note_unchanged(text: bytes) -> bool:
    return text.startswith(BEGINS) and _BEFORE_UNCHANGED_NOTE in text


def template_of(text: bytes) -> bytes:
    """A text without a note, for `from_template` to complete with the values of another order."""
    _checksum, is_hidden, *terms = text.removeprefix(BEGINS).split()
    words = (
        b"%d" if term.name in _VARYING else word for term, word in zip(TERMS, terms, strict=True)
    )
    return BEGINS + b" ".join((b"%d", is_hidden, *words))


def from_template(template: bytes, request: NewOrder, called: str) -> bytes:
    """A faster `text_of` for an order that differs from the template's only in its amounts."""
    return template % (_checksum_of_id(called), *_varying_terms(request))


def read(text: bytes, name: str) -> KeptTerms | None:
    """The terms in a text; None: it has none, or another protocol has changed the order since,
    which gave it another id than the present `name`.
    """
    if not text.startswith(BEGINS):
        return None
    text, _, note = text.partition(_BEFORE_NOTE)
    mark, numbers = text.removeprefix(BEGINS).split(maxsplit=1)
    return _read_terms(numbers, note) if int(mark) == _checksum_of_id(name) else None


@lru_cache(maxsize=1_024)
def _read_terms(numbers: bytes, note: bytes) -> KeptTerms:
    """Cached, because the text precedes every event of an order, and many orders share it."""
    is_hidden, *terms = map(int, numbers.split())
    names = (term.name for term in TERMS)  # an older gateway wrote fewer
    known = dict(zip(names, terms, strict=False))
    return KeptTerms(NO_TERMS._replace(**known), bool(is_hidden), _read_note(note))


def _read_note(digits: bytes) -> str:
    """Decode a note, which `text_of` stores as one number. Any other text gives an empty note."""
    number = int(digits) if digits.isdigit() else 0
    return number.to_bytes((number.bit_length() + 7) // 8).decode("ascii", "replace")


def is_of_others(text: bytes) -> bool:
    """Whether the text is another protocol's, which a change must leave as it is."""
    return bool(text) and not text.startswith(BEGINS)


def _checksum_of_id(name: str) -> int:
    return zlib.crc32(name.encode())
