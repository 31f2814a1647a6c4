"""An event before it is packed into its record; kinds of events share fields.

Called by `Events` and by every file of this folder that writes events of its own.
"""

import msgspec

from oms.messages.enums import EventKind
from oms.messages.event_records import ASKED, EVENT, pick_within, place_of
from oms.reference.codes import HIDES
from oms.reference.order import Order
from oms.reference.records import OrderRecord

_TERMS_END = pick_within("cl_ord_id", "expire_ns", "peg_offset", "link_bits", "public_id")
_EXECUTED = pick_within("cl_ord_id", "match_id", "fee", "public_id")
_LINK_BITS_AT = place_of("link_bits") - place_of("asked")
_pack, _values = EVENT.pack, msgspec.structs.astuple


class Draft(msgspec.Struct, kw_only=True, gc=False):
    """An event with the record's fields, in their order."""

    kind: int
    side: int = 0
    reason: int = 0
    flags: int = 0
    session_id: int = 0
    event_seq: int = 0
    out_seq: int = 0
    topic_seq: int = 0
    timestamp_ns: int = 0
    account_id: int = 0
    instrument_id: int = 0
    client_seq: int = 0
    conn_epoch: int = 0
    user_ref_num: int = 0
    order_id: int = 0
    price: int = 0
    qty: int = 0
    leaves_qty: int = 0
    orig_user_ref_num: int = 0
    ord_type: int = 0
    time_in_force: int = 0
    display: int = 0
    capacity: int = 0
    cl_ord_id: bytes = b""
    firm: bytes = b""
    iso: int = 0
    cross_type: int = 0
    reject_reason: int = 0

    def packed(self) -> bytes:
        return _pack(*_values(self))


def executed_field(match_id: int, fee: int, public_id: int = 0) -> bytes:
    """The bytes of `cl_ord_id` in an execution: match, fee, public number."""
    return _EXECUTED.pack(match_id, fee, public_id)


def terms_of(order: Order, record: OrderRecord) -> Draft:
    """ORDER_TERMS with an order's terms as sent. In no stream."""
    return Draft(
        kind=EventKind.ORDER_TERMS,
        session_id=order.session_id,
        account_id=order.account_id,
        instrument_id=order.instrument_id,
        user_ref_num=order.user_ref_num,
        order_id=order.known_id,
        price=record.stop_price,  # the record's overlay, see oms/messages/event_records.py
        qty=record.min_qty,
        leaves_qty=record.display_qty,
        orig_user_ref_num=record.trail,
        ord_type=record.self_trade,
        time_in_force=record.post_only,
        display=record.trigger,
        cl_ord_id=_TERMS_END.pack(
            record.expire_ns, record.peg_offset, order.link_bits, order.other_id
        ),
    )


def asked_by(
    record: OrderRecord, expires_ns: int, *, is_later: bool = True, is_kept: bool = False
) -> bytes:
    """Pack an order's terms for its later events; empty: it has none. `is_later`: False for an
    event that has the field `display`. `is_kept`: for a peg or a linked order, which always have
    terms.
    """
    hides = is_later and record.display == HIDES
    asked = ASKED.pack(
        record.stop_price, record.min_qty, record.display_qty, record.trail, record.self_trade,
        record.post_only, record.trigger, hides, expires_ns, record.peg_offset,
    )  # fmt: skip
    return asked if any(asked) or is_kept else b""


def with_link_bits(asked: bytes, bits: int) -> bytes:
    """Add its place in a link to the packed terms of a rejected order."""
    return asked.ljust(_LINK_BITS_AT, b"\0") + bytes((bits,)) if bits else asked


def link_bits_of(asked: bytes) -> int:
    return asked[_LINK_BITS_AT] if len(asked) > _LINK_BITS_AT else 0


def has_terms(order: Order, record: OrderRecord) -> bool:
    return bool(
        record.min_qty
        or record.display_qty
        or record.expire_ns
        or record.self_trade
        or record.post_only
        or record.stop_price
        or record.peg_offset
        or order.other_id
        or order.link_id
    )
