"""Checks the fields of a request against the table in `request_fields.py` and against the listing.

Called by `translate.py` and `order_lists.py` for messages that have passed the dictionary. Pure.
The venue knows an instrument by its symbol. Every other field that describes a security must agree
with the symbol, because an option has the symbol of its underlying stock.
"""

from collections.abc import Mapping
from typing import Final

from oms.config.fix import USER_TAGS_FROM
from oms.gateways.fix.listing import Listing
from oms.gateways.fix.objections import Objection
from oms.gateways.fix.request_fields import RULES, UNCLASSIFIED, Use
from oms.messages.reasons import RejectReason

Fields = Mapping[bytes, bytes]

# FIX prescribes this Symbol (55) if SecurityID (48) identifies the instrument.
_NO_SYMBOL: Final = b"[N/A]"
_EXCHANGE_SYMBOL: Final = b"8"  # This is a value of SecurityIDSource (22).
_COMMON_STOCK: Final = b"ES"  # This is the beginning of a CFICode (461).
_DELIVER_TO: Final = b"128"
_MARKETS: Final = frozenset((b"100", b"207", b"1301", _DELIVER_TO))


def with_symbol(fields: Fields, listing: Listing) -> Fields:
    """Add Symbol (55) to a request that identifies its instrument only by SecurityID (48)."""
    if b"48" not in fields or fields.get(b"55", _NO_SYMBOL) != _NO_SYMBOL:
        return fields
    value, source = fields[b"48"], fields.get(b"22", b"")
    symbol = value if source == _EXCHANGE_SYMBOL else listing.symbol_of(value=value, source=source)
    return {**fields, b"55": symbol} if symbol else fields


def screen(msg_type: bytes, fields: Fields, listing: Listing) -> Objection | None:
    """Return the objection to the first field that is rejected, or None.

    An objection to a field that describes another security takes precedence over all others.
    """
    rules, found = RULES[msg_type], None
    for tag, value in fields.items():
        rule = rules.get(tag, UNCLASSIFIED)
        if rule.use is Use.HONORED:
            objection = _compare(tag, fields, listing)
        elif rule.use is Use.REJECTED and value not in rule.accepted and int(tag) < USER_TAGS_FROM:
            objection = Objection(rule.reason, tag, value, rule.accepted)
        else:
            continue
        if objection is not None and objection.reason is RejectReason.UNKNOWN_INSTRUMENT:
            return objection
        found = found or objection
    return found


def _compare(tag: bytes, fields: Fields, listing: Listing) -> Objection | None:
    """Compare a field that names a market or a security with the venue's own names."""
    value = fields[tag]
    if tag in _MARKETS:
        is_venue = value in listing.exchanges or (tag == _DELIVER_TO and value == fields.get(b"56"))
        return None if is_venue else Objection(RejectReason.NOT_OFFERED, tag, value)
    if tag == b"48":
        source, symbol = fields.get(b"22"), fields.get(b"55", b"")
        listed = (one.value for one in listing.ids_of(symbol) if source in {None, one.source})
        is_stock = value == symbol or value in listed
    else:
        is_stock = tag != b"461" or value.startswith(_COMMON_STOCK)
    return None if is_stock else Objection(RejectReason.UNKNOWN_INSTRUMENT, tag, value)
