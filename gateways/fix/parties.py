"""Packs and reads the fields of an order that the log keeps as sent, and repeats with each event.

Called by the FIX session for requests, and by the reports. Pure. Parties (453 and its group) are
the people and firms behind an order; FIX 4.2 does not have them. The order attributes of MiFID II
count as parties here. If an order is refused because the venue cannot read a value, or has no such
name, the refusal repeats the value. The text of an order of a NewOrderList begins with its ListID
(66). The text also keeps SecurityID (48) and its source.
"""

from collections.abc import Mapping
from typing import Final

from oms.gateways.fix.dictionary import WRONG_VALUE, Fault
from oms.gateways.fix.versions import has_value
from oms.messages.enums import FixVersion
from oms.messages.event_records import echo_of
from oms.messages.party_fields import PARTY_TAGS, read_parties, shortened
from oms.messages.rule_versions import RULES_MIFID_FIELDS
from oms.messages.signed import ECHO_BYTES_MAX
from oms.wire.fix import SOH, Field

WITH_PARTIES: Final = frozenset((b"D", b"G"))  # messages whose parties are kept with the order
_COUNT: Final = b"453"
_LIST_ID: Final = b"66="
# Account, symbol, quantities and prices, which may be any text.
_UNREAD: Final = frozenset((b"1", b"55", b"38", b"44", b"99", b"110", b"111"))
_SECURITY_ID: Final = (b"48", b"22")
# These tags and values come from the extension packs of FIX 5.0 SP2.
_MIFID_TAGS: Final = frozenset((b"2376", b"2593", b"2594", b"2595", b"1724"))
_MIFID_VALUES: Final = frozenset(((b"447", b"N"), (b"447", b"P"), (b"447", b"Q"), (b"452", b"122")))


def parties_of(fields: list[Field]) -> bytes:
    """The parties of a message that has passed the dictionary; empty if it has none."""
    return SOH.join([b"%b=%b" % field for field in fields if field[0] in PARTY_TAGS])


def stored_form(text: bytes, rule_version: int) -> bytes:
    """Return an echo text with parties in the form that the log gets under this rule version."""
    return shortened(text) if rule_version >= RULES_MIFID_FIELDS else text


def check_parties(parties: bytes, rule_version: int) -> Fault | None:
    """Refuse parties that the log cannot keep, instead of cutting them."""
    if rule_version < RULES_MIFID_FIELDS:
        for tag, value in read_parties(parties):
            if tag in _MIFID_TAGS or (tag, value) in _MIFID_VALUES:
                text = f"the fields of MiFID II require rule version {RULES_MIFID_FIELDS}"
                return Fault(WRONG_VALUE, tag, text)
    if len(parties) > ECHO_BYTES_MAX or parties.endswith(b"\0"):
        what = "ListID and Parties" if list_id_in(parties) else "the Parties group"
        return Fault(WRONG_VALUE, _COUNT, f"{what} must not exceed {ECHO_BYTES_MAX} bytes")
    return None


def with_list_id(list_id: bytes, parties: bytes = b"") -> bytes:
    """The echo text for an order of a list."""
    return _LIST_ID + list_id + (SOH + parties if parties else b"")


def list_id_in(text: bytes) -> bytes:
    """The ListID in an echo text, or b"" if the text has none."""
    return text.partition(SOH)[0].removeprefix(_LIST_ID) if text.startswith(_LIST_ID) else b""


def with_security_id(text: bytes, fields: Mapping[bytes, bytes]) -> bytes:
    """Append the request's SecurityID (48) and its source to an echo text, if there is room."""
    if not all(tag in fields for tag in _SECURITY_ID):
        return text
    added = [b"%b=%b" % (tag, fields[tag]) for tag in _SECURITY_ID]
    longer = SOH.join([text, *added] if text else added)
    return longer if len(longer) <= ECHO_BYTES_MAX else text


def read_security_id(text: bytes, version: FixVersion) -> list[Field]:
    """The SecurityID (48) in an echo text and its source, if the version has that source."""
    texts = (one.partition(b"=") for one in text.split(SOH))
    sent = {tag: value for tag, _, value in texts if tag in _SECURITY_ID}
    return list(sent.items()) if b"22" in sent and has_value(version, b"22", sent[b"22"]) else []


def with_unread(parties: bytes, fields: Mapping[bytes, bytes]) -> bytes:
    """The parties of a refused order and its other values, as far as there is room."""
    texts = [parties] if parties else []
    texts += [b"%b=%b" % field for field in fields.items() if field[0] in _UNREAD]
    while len(SOH.join(texts)) > ECHO_BYTES_MAX:
        texts.pop()
    return SOH.join(texts)


def as_sent(fields: list[Field], data: bytes, offset: int) -> list[Field]:
    """A refusal's fields, with the values that the client has sent."""
    texts = (one.partition(b"=") for one in echo_of(data, offset).split(SOH))
    sent = {tag: value for tag, _, value in texts if tag in _UNREAD}
    return [(tag, sent.pop(tag, value)) for tag, value in fields] + list(sent.items())


def reported_parties(text: bytes, version: FixVersion) -> list[Field]:
    """The order's parties, without the roles and types that only a later version has."""
    return [field for field in read_parties(text) if has_value(version, *field)]
