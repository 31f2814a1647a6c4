"""Encodes a client's requests as OUCH packets; ValueError for what has no room there. Pure."""

from collections.abc import Collection
from typing import Final

from msgspec.structs import replace

from oms.bounds import FIRM_BYTES, OUCH_CL_ORD_ID_BYTES, SYMBOL_BYTES_MAX
from oms.client.orders import Order
from oms.client.prices import whole_number
from oms.client.replace_checks import price_to_send, stop_options
from oms.client.term_fields import display, term_options
from oms.client.terms import CROSS_OF_TIME, side_code
from oms.wire import ouch, soupbin, unchanged_fields
from oms.wire import ouch_messages as m
from oms.wire.appendage import Option, Tag, build_appendage
from oms.wire.link_fields import LinkFields

TIME_IN_FORCE_CODE: Final = {
    "DAY": m.TIF_DAY,
    "IOC": m.TIF_IOC,
    "FOK": m.TIF_IOC,
    "AT_THE_OPEN": m.TIF_DAY,
    "AT_THE_CLOSE": m.TIF_DAY,
}
QUERY_PACKET: Final = soupbin.unsequenced(ouch.encode(m.AccountQueryRequest()))


def enter_packet(order: Order, link: LinkFields | None = None) -> bytes:
    """Enter Order. A fill-or-kill order is an IOC with its whole size as minimum quantity."""
    options: list[Option] = []
    if order.firm:
        options.append(Option(Tag.FIRM, ascii_field(order.firm, FIRM_BYTES, "firm")))
    min_qty = order.order_qty if order.time_in_force == "FOK" else order.terms.min_qty
    if min_qty:
        options.append(Option(Tag.MIN_QTY, int(min_qty)))
    options += term_options(order.terms)
    if link is not None:
        options += link.as_options()
    message = m.EnterOrder(
        user_ref_num=order.urn,
        side=side_code(order.side),
        qty=order.order_qty,
        symbol=ascii_field(order.symbol, SYMBOL_BYTES_MAX, "symbol"),
        price=order.price,
        time_in_force=time_in_force_code(order),
        display=display(order.terms),
        cross_type=CROSS_OF_TIME.get(order.time_in_force, m.CROSS_CONTINUOUS),
        cl_ord_id=ascii_field(order.cl_ord_id, OUCH_CL_ORD_ID_BYTES, "cl_ord_id"),
        appendage=build_appendage(options) if options else b"",
    )
    return soupbin.unsequenced(ouch.encode(message))


def replace_packet(order: Order, original: Order, zeroed: Collection[Tag]) -> bytes:
    """Replace Order. An iceberg that has become smaller than its display quantity displays all."""
    terms = order.terms
    if terms.display_qty == original.terms.display_qty and int(terms.display_qty) > order.order_qty:
        terms = replace(terms, display_qty=0)
    options = term_options(terms) + stop_options(order, original)
    if options:
        options = [Option(tag, 0 if tag in zeroed else value) for tag, value in options]
    if order.time_in_force in CROSS_OF_TIME:
        if terms.lives_s:
            raise ValueError(
                f"the replacement of an {order.time_in_force} order cannot have lives_s"
            )
        if order.price == m.PRICE_MARKET != original.price:
            raise ValueError(
                f"the replacement of an {order.time_in_force} limit order needs a limit price; to"
                " change its type, cancel it and enter a new order"
            )
    cross_type = CROSS_OF_TIME.get(order.time_in_force, m.CROSS_CONTINUOUS)
    options += (Option(Tag.CROSS_TYPE, cross_type), Option(Tag.KEEP_ORDER, ord("Y")))
    if order._unchanged:
        options.append(Option(Tag.UNCHANGED, unchanged_fields.write(order._unchanged)))
    message = m.ReplaceRequest(
        orig_user_ref_num=original.urn,
        user_ref_num=order.urn,
        qty=order.order_qty,
        price=price_to_send(order, original),
        time_in_force=time_in_force_code(order),
        display=display(order.terms),
        cl_ord_id=ascii_field(order.cl_ord_id, OUCH_CL_ORD_ID_BYTES, "cl_ord_id"),
        appendage=build_appendage(options),
    )
    return soupbin.unsequenced(ouch.encode(message))


def cancel_packet(urn: int, qty: int) -> bytes:
    """Cancel Order. `qty` is the order's new total; 0 cancels all that is open."""
    message = m.CancelRequest(user_ref_num=urn, qty=whole_number(qty, "qty"))
    return soupbin.unsequenced(ouch.encode(message))


def ascii_field(text: str, bytes_max: int, what: str) -> bytes:
    if not text.isascii() or len(text) > bytes_max:
        msg = f"{what} must be at most {bytes_max} ASCII characters, not {text!r}"
        raise ValueError(msg)
    return text.encode("ascii")


def time_in_force_code(order: Order) -> int:
    """OUCH's character. Raises: ValueError for an unknown name."""
    if order.terms.lives_s:
        return m.TIF_GTT
    code = TIME_IN_FORCE_CODE.get(order.time_in_force)
    if code is None:
        known = ", ".join(TIME_IN_FORCE_CODE)
        msg = (
            f"tif must be one of {known}, not {order.time_in_force!r}; "
            "for an order that stays open overnight, pass terms=Terms(lives_s=SECONDS)"
        )
        raise ValueError(msg)
    return code
