"""Classifies every optional field of every OUCH request.

Called by `translate.py`, and by the test that compares this table with the venue's behavior and
with docs/protocols/ouch.md. A field is honored, harmless or rejected. A known tag that the table
lacks is rejected, so a new tag is never ignored by accident. Unknown tags are skipped.
"""

from collections.abc import Iterable
from typing import Final

from oms.messages.terms import TERMS
from oms.wire import ouch_messages as m
from oms.wire.appendage import Option, Tag

_KNOWN: Final = frozenset(map(int, Tag))
_ATTRIBUTES: Final = frozenset(
    (Tag.PRICE_TYPE, Tag.CROSS_TYPE, Tag.STOP_TRAIL_RATIO, *(term.ouch_tag for term in TERMS))
)
_LINK: Final = frozenset((Tag.LINK_PLACE, Tag.LINK_SIZE, Tag.LINK_OPTIONS))
_KEEPS: Final = frozenset((Tag.KEEP_STOP, Tag.KEEP_ORDER))
_NOTES: Final = frozenset((Tag.BBO_WEIGHT_INDICATOR, Tag.SHARES_LOCATED, Tag.LOCATE_BROKER))

# A field that is otherwise rejected is accepted with these values, because they describe what the
# venue does anyway.
NEUTRAL: Final[dict[int, frozenset[int | bytes]]] = {
    Tag.CUSTOMER_TYPE: frozenset(b"RN "),
    Tag.DISCRETION_PRICE: frozenset((0,)),
    Tag.DISCRETION_PRICE_TYPE: frozenset(b"L"),
    Tag.DISCRETION_PEG_OFFSET: frozenset((0,)),
    Tag.RANDOM_RESERVES: frozenset((0,)),
    Tag.ROUTE: frozenset((b"",)),
    Tag.TRADE_NOW: frozenset(b"N "),
    Tag.HANDLE_INST: frozenset(b" "),
    Tag.GROUP_ID: frozenset((0,)),
    Tag.USER_REF_IDX: frozenset((0,)),
    Tag.AIQ_GROUP_ID: frozenset((b"",)),
}
HONORED: Final[dict[type[m.Message], frozenset[int]]] = {
    m.EnterOrder: _ATTRIBUTES | _LINK | {Tag.FIRM},
    m.ReplaceRequest: _ATTRIBUTES | _KEEPS | {Tag.FIRM, Tag.UNCHANGED},
    m.CancelRequest: frozenset(),
    m.ModifyRequest: frozenset(),
    m.MassCancelRequest: frozenset((Tag.FIRM, Tag.SIDE)),
    m.DisableRequest: frozenset((Tag.FIRM,)),
    m.EnableRequest: frozenset((Tag.FIRM,)),
    m.AccountQueryRequest: frozenset(),
}
HARMLESS: Final[dict[type[m.Message], frozenset[int]]] = {
    m.EnterOrder: _NOTES | _KEEPS,
    # A client may copy the optional fields of an Accepted message into its replace request.
    m.ReplaceRequest: _NOTES | _LINK | {Tag.LINK_ID, Tag.DORMANT},
    # The UserRefNum identifies the order, so fields that only describe the order must not prevent
    # its cancel.
    m.CancelRequest: _KNOWN - {*NEUTRAL, Tag.SIDE},
    m.ModifyRequest: _NOTES,
    m.MassCancelRequest: _NOTES,
    m.DisableRequest: _NOTES,
    m.EnableRequest: _NOTES,
    m.AccountQueryRequest: _KNOWN,
}
_REJECTED: Final = {kind: _KNOWN - HONORED[kind] - HARMLESS[kind] for kind in HONORED}


def screen(kind: type[m.Message], options: Iterable[Option]) -> tuple[list[Option], bool]:
    """Return the options that this kind of request honors, and whether any other rejects it."""
    honored, is_rejected = [], False
    for option in options:
        if option.tag in HONORED[kind]:
            honored.append(option)
        elif option.tag in _REJECTED[kind] and option.value not in NEUTRAL.get(option.tag, ()):
            is_rejected = True
    return honored, is_rejected
