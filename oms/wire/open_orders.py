"""The list of a session's open orders, a Quorate extension in SoupBinTCP Debug packets.

Called by the OUCH gateway, which writes the list, and by the client, which reads it. Pure. A day's
stream lacks the Accepted messages of earlier days, and Debug packets take no sequence numbers, so
the list leaves the stream unchanged (docs/protocols/ouch.md, List the open orders).
"""

from collections.abc import Iterable
from typing import Final, NamedTuple

from oms.messages.enums import OrdType, TimeInForce
from oms.messages.links import Membership
from oms.messages.terms import NO_TERMS, TERMS
from oms.messages.views import OrderView
from oms.messages.words import NS_PER_S
from oms.wire import ouch, outbound, soupbin
from oms.wire import ouch_messages as m
from oms.wire.errors import ProtocolError

# This constant and the next five are SoupBinTCP Debug frames, or their first words.
REQUEST: Final = b"+list orders"
REQUEST_ALL: Final = b"+list all orders"  # The response to this request never omits today's orders.
BEGIN: Final = b"+orders follow"
BEGIN_ALL: Final = b"+all orders follow"
ROW: Final = b"+order "
END: Final = b"+orders as of "
_AGENCY: Final = ord("A")
_NO: Final = ord("N")


class ListedOrder(NamedTuple):
    """An open order. The quantity of `accepted` is the open quantity."""

    used_qty: int  # This quantity was executed, or subtracted by self-trade prevention.
    public_id: int
    accepted: m.Accepted


def packet(frame: bytes) -> bytes:
    """Return the SoupBinTCP Debug packet for a frame that begins with its type byte, "+"."""
    return soupbin.pack(soupbin.DEBUG, frame[1:])


def write_end(out_seq: int) -> bytes:
    """Return the last packet of a list of open orders that reflects messages up to `out_seq`."""
    return packet(END + b"%d" % out_seq)


def write_rows(
    views: Iterable[OrderView], symbols: outbound.Symbols, firms: dict[int, bytes], *, now_ns: int
) -> bytes:
    """Return one Debug packet for each open order.

    `firms` has the Firm field by account ID, where one is needed. An order's remaining lifetime is
    counted from `now_ns`, which is a log time.
    """
    rows = []
    for view in views:
        firm = firms.get(view.account_id, b"    ")
        accepted = _accepted(view, symbols[view.instrument_id], firm, now_ns)
        numbers = b"%d %d " % (view.cum_qty, view.public_id or view.order_id)
        rows.append(packet(ROW + numbers + ouch.encode(accepted).hex().encode()))
    return b"".join(rows)


def _accepted(view: OrderView, symbol: bytes, firm: bytes, now_ns: int) -> m.Accepted:
    terms = NO_TERMS._replace(**{term.name: getattr(view, term.name, 0) for term in TERMS})
    # A trailing stop is listed with its first stop price, because its limit price belongs to that
    # stop price.
    if view.stop_price and view.first_stop:
        terms = terms._replace(stop_price=view.first_stop)
    tif = view.time_in_force
    # The remaining lifetime is rounded up to whole seconds, so that it is never 0.
    if view.expires_ns:
        left_s = max(-((now_ns - view.expires_ns) // NS_PER_S), 1)
        tif, terms = TimeInForce.GTT, terms._replace(expire_ns=left_s * NS_PER_S)
    link = Membership(view.link_id, view.link_bits)
    appendage = outbound.terms_appendage(firm, tif, view.ord_type, terms)
    appendage += outbound.state_appendage(link, is_dormant=view.is_dormant)
    return m.Accepted(
        timestamp_ns=0, user_ref_num=view.user_ref_num, side=outbound.SIDES[view.side],
        qty=view.leaves_qty, symbol=symbol,
        price=m.PRICE_MARKET if view.ord_type == OrdType.MARKET else view.price,
        time_in_force=outbound.TIFS[view.time_in_force],
        display=m.DISPLAY_HIDDEN if view.is_hidden else m.DISPLAY_VISIBLE, order_id=view.order_id,
        capacity=_AGENCY, iso=_NO, cross_type=outbound.CROSS_TYPES.get(tif, m.CROSS_CONTINUOUS),
        state=m.STATE_LIVE, cl_ord_id=b"", appendage=appendage,
    )  # fmt: skip


def parse_row(frame: bytes) -> ListedOrder:
    """Read a frame that begins with ROW. Raises: ProtocolError."""
    try:
        used_qty, public_id, text = frame[len(ROW) :].split()
        numbers, message = (int(used_qty), int(public_id)), bytes.fromhex(text.decode("ascii"))
    except ValueError as error:
        raise ProtocolError(len(ROW), f"invalid row in the list of open orders: {error}") from None
    accepted = ouch.decode_outbound(message)
    if not isinstance(accepted, m.Accepted):
        raise ProtocolError(len(ROW), "a row in the list of open orders is not an Accepted message")
    return ListedOrder(*numbers, accepted)


def parse_end(frame: bytes) -> int:
    """Read the sequence number of a frame that begins with END. Raises: ProtocolError."""
    number = frame[len(END) :]
    if not number.isdigit() or len(number) > soupbin.SEQUENCE_DIGITS:
        raise ProtocolError(len(END), "the list of open orders ends without a sequence number")
    return int(number)
