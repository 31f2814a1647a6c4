"""Reads a NewOrderList (35=E), and checks the fields of a ListCancelRequest (35=K).

Called by `list_requests.py` for messages that have passed the dictionary. Pure. A list is a link
(docs/trading.md, Linked orders). Every field either has its effect, only describes the request, or
causes a rejection that names the field. The engine checks whether the orders can be linked.
"""

from typing import Final, NamedTuple

from oms.bounds import LINK_ORDERS_MAX
from oms.gateways.fix import other_orders
from oms.gateways.fix.dictionary import WRONG_VALUE, Dictionary, Fault
from oms.gateways.fix.parties import PARTY_TAGS, check_parties, parties_of, with_list_id
from oms.gateways.fix.translate import TEXT_BYTES_MAX, Fields, ListedOrder, Translator
from oms.messages.links import link_policy
from oms.wire.fix import Field
from oms.wire.fix_values import read_decimal

OTHER: Final = 0  # This and the next two are values of BusinessRejectReason (380).
UNKNOWN_ID: Final = 1
FIELD_MISSING: Final = 5

POLICIES: Final = {  # The keys are the values of ContingencyType (1385).
    b"1": link_policy(has_entry=False, reduces=False),
    b"2": link_policy(has_entry=True),
    b"3": link_policy(has_entry=False),
    b"4": link_policy(has_entry=False),
}
_PROPORTIONAL: Final = b"4"
_NO_ORDERS: Final = b"73"
_REQUIRED_IN_ORDER: Final = (b"11", b"67", b"55", b"54")
_QUANTITY_DIGITS: Final = 18  # No instrument's quantities have more decimal places.

# These tables have the only supported value of a field, or None if any value is supported.
_DESCRIPTIVE: Final[dict[bytes, bytes | None]] = dict.fromkeys((b"58", b"354", b"355", b"60"))
LIST_FIELDS: Final[dict[bytes, bytes | None]] = {
    **dict.fromkeys((b"66", b"68", _NO_ORDERS, b"1385")), b"394": b"3", b"433": b"1", b"893": b"Y",
}  # fmt: skip
ORDER_FIELDS: Final[dict[bytes, bytes | None]] = {
    **dict.fromkeys((
        b"11", b"67", b"1", b"55", b"48", b"461", b"54", b"38", b"40", b"44", b"99", b"211", b"59",
        b"126", b"18", b"110", b"111", b"15", b"120", b"47", b"528", b"21", *sorted(PARTY_TAGS),
    )),
    **_DESCRIPTIVE,
    b"22": b"8",
    **{
        tag: value
        for tag, value in (other_orders.OTHER_SECURITY | other_orders.OTHER_TERMS).items()
        if value
    },
}  # fmt: skip
CANCEL_FIELDS: Final = {b"66": None, **_DESCRIPTIVE}
# Each of these fields has an effect only if another field has one of the given values.
_DEPENDENT: Final = {
    b"44": (b"40", frozenset((b"2", b"4", b"B", b"P"))),
    b"99": (b"40", frozenset((b"3", b"4", b"P"))),
    b"211": (b"40", frozenset((b"P",))),
    b"126": (b"59", frozenset((b"6",))),
}


class Declined(NamedTuple):
    """The BusinessRejectReason (380) and Text (58) of a BusinessMessageReject."""

    reason: int
    text: str


class OrderList(NamedTuple):
    """A NewOrderList that can be sent to the engine as a link."""

    policy: int
    orders: list[ListedOrder]


def read_list(
    fields: list[Field], dictionary: Dictionary, translator: Translator
) -> OrderList | Fault | Declined:
    """Return the list, or the reason for a Reject or a BusinessMessageReject."""
    outside, entries = dictionary.split_group(fields, _NO_ORDERS)
    message = dict(outside)
    problem = _check_list_id(message[b"66"]) or _check_list(message, len(entries), dictionary)
    if problem is not None:
        return problem
    orders = []
    for number, entry in enumerate(entries, 1):
        order = ListedOrder(dict(entry), with_list_id(message[b"66"], parties_of(entry)))
        fault = dictionary.check_entry(_NO_ORDERS, entry, _REQUIRED_IN_ORDER)
        problem = (
            fault
            or _check_sizes(order)
            or _check_order(order.fields, number, dictionary, translator)
        )
        if problem is not None:
            return problem._replace(text=f"order {number}: {problem.text}")
        orders.append(order)
    sizes = {read_decimal(order.fields.get(b"38", b"0"), _QUANTITY_DIGITS) for order in orders}
    if message[b"1385"] == _PROPORTIONAL and len(sizes) > 1:
        return Declined(OTHER, "ContingencyType (1385) 4 requires equal values of OrderQty (38)")
    return OrderList(POLICIES[message[b"1385"]], orders)


def check_cancel(message: Fields, dictionary: Dictionary) -> Fault | Declined | None:
    """Check a ListCancelRequest."""
    return _check_list_id(message[b"66"]) or _check_supported(message, CANCEL_FIELDS, dictionary)


def _check_list_id(list_id: bytes) -> Fault | None:
    if len(list_id) <= TEXT_BYTES_MAX and list_id.isascii() and list_id.decode().isprintable():
        return None
    text = f"ListID (66) must be 1 to {TEXT_BYTES_MAX} printable ASCII characters"
    return Fault(WRONG_VALUE, b"66", text)


def _check_list(message: Fields, count: int, dictionary: Dictionary) -> Declined | None:
    if b"1385" not in message:
        return Declined(FIELD_MISSING, "ContingencyType (1385) is required")
    if int(message[b"68"]) != count:
        return Declined(OTHER, "TotNoOrders (68) must equal NoOrders (73)")
    if not 0 < count <= LINK_ORDERS_MAX:
        return Declined(OTHER, f"NoOrders (73) must be 2 or {LINK_ORDERS_MAX}")
    return _check_supported(message, LIST_FIELDS, dictionary)


def _check_sizes(order: ListedOrder) -> Fault | None:
    if len(order.fields[b"11"]) > TEXT_BYTES_MAX:
        return Fault(WRONG_VALUE, b"11", f"the value must not exceed {TEXT_BYTES_MAX} characters")
    return check_parties(order.echo)


def _check_order(
    order: Fields, number: int, dictionary: Dictionary, translator: Translator
) -> Declined | None:
    if int(order[b"67"]) != number:
        return Declined(OTHER, f"ListSeqNo (67) must be {number}")
    if b"40" not in order:
        return Declined(FIELD_MISSING, "OrdType (40) is required")
    if declined := _check_supported(order, ORDER_FIELDS, dictionary):
        return declined
    if tag := translator.unsupported_tag(order):
        return Declined(OTHER, f"this value of {dictionary.label(tag)} is not supported")
    for tag, (other, values) in _DEPENDENT.items():
        is_given = tag in order and read_decimal(order[tag], 0) != 0  # Many engines send 44=0.
        if is_given and order.get(other) not in values:
            text = f"{dictionary.label(tag)} conflicts with {dictionary.label(other)}"
            return Declined(OTHER, text)
    return None


def _check_supported(
    fields: Fields, supported: dict[bytes, bytes | None], dictionary: Dictionary
) -> Declined | None:
    for tag, value in fields.items():
        if tag not in supported and dictionary.is_of_body(tag):
            return Declined(OTHER, f"{dictionary.label(tag)} is not supported")
        if (only := supported.get(tag)) not in {None, value}:
            return Declined(OTHER, f"{dictionary.label(tag)} must be {(only or b'').decode()}")
    return None
