"""Converts the venue's reasons for reports: to 103 of a refused order, 102 of a refused cancel or
replace, and the text in 58 of these and of orders that the venue has canceled.

Called by `reports.py` and by the test that compares the table of docs/protocols/fix.md. 102 and 103
have no value for most reasons, so 58 has the reason's own name, and a few words with the limit.
Values are those of the session's version: FIX engines refuse whole reports for others.
"""

from typing import Final

from oms.bounds import ORDER_QTY_MAX, PRICE_MAX
from oms.gateways.fix.objections import noted_text
from oms.gateways.fix.wording import Wording
from oms.messages.event_records import echo_of, figures_of
from oms.messages.reasons import WITH_OWN_TEXT, NameReject, RejectReason, earlier
from oms.messages.refusals import refusal_at, refusal_of
from oms.wire.fix_values import write_decimal

Reason = RejectReason | NameReject

_R = RejectReason
_N = NameReject


def text_of_change(
    wording: Wording, code: int, *, lives_as: bytes, is_unnamed: bool, asked_as: bytes
) -> bytes:
    """FIX 58 of a refused replace or cancel.

    `lives_as` is the ClOrdID of the order if it is open, and `asked_as` is the OrigClOrdID.
    """
    reason = reason_of(code)
    words = wording.rejected_changes.get(reason.name)
    if is_unnamed:
        words = wording.ouch_order
    if lives_as and reason == _R.ORDER_NOT_CANCELABLE:
        words = wording.other_cl_ord_id.format(cl_ord_id=lives_as.decode("latin-1"))
        if asked_as == lives_as and wording.still_open:
            words = wording.still_open
    return text_of(wording, code) if words is None else f"{reason.name}: {words}".encode()


def text_of_rejection(
    wording: Wording, data: bytes, offset: int, code: int, scales: tuple[int, int] | None
) -> bytes:
    """FIX 58 of the rejected order at `offset`, as specific as the log allows."""
    return (
        noted_text(echo_of(data, offset), code)
        or measured_text(wording, data, offset, scales)
        or text_of(wording, code, scales)
    )


def measured_text(
    wording: Wording, data: bytes, offset: int, scales: tuple[int, int] | None
) -> bytes:
    """FIX 58 of a refusal with figures; empty if it has none."""
    if figures_of(data, offset) is None:
        return b""
    refusal = refusal_at(data, offset, scales or (4, 0), wording.meanings)
    return f"{refusal.code}: {refusal.text}".encode()


def text_of(wording: Wording, code: int, scales: tuple[int, int] | None = None) -> bytes:
    """FIX 58: the reason's name and words. `scales`: the instrument's decimals, if it is known."""
    reason = reason_of(code)
    if code in WITH_OWN_TEXT:
        return _own_text(wording, code)
    shared = refusal_of(reason, None, (0, 0), wording.meanings)
    words = wording.rejects.get(reason.name) or shared.text
    if "{" in words:
        price = qty = wording.unknown_maximum
        if scales is not None:
            price = write_decimal(PRICE_MAX, scales[0]).decode()
            qty = write_decimal(ORDER_QTY_MAX, scales[1]).decode()
        words = words.format(price=price, qty=qty)
    return f"{reason.name}: {words}".encode()


def reason_of(code: int) -> Reason:
    """The reason of an event, as clients of every release know it. Raises: ValueError."""
    code = earlier(code)
    return _N(code) if code in _NAME_REJECTS else _R(code)


_NAME_REJECTS: Final = frozenset(int(reason) for reason in _N)


def _own_text(wording: Wording, code: int) -> bytes:
    words = refusal_of(code, None, (0, 0), wording.meanings).text
    return f"{reason_of(code).name}: {words}".encode()


def text_of_cancel(
    wording: Wording, code: int, reject_code: int, *, is_disconnected: bool
) -> bytes:
    """FIX 58 of a canceled order; empty: its owner did it. `reject_code`: the cause, if any."""
    if is_disconnected:
        return wording.disconnected
    if reject_code == _R.CLOSE_ONLY:
        return _own_text(wording, reject_code)
    return text_of(wording, reject_code) if reject_code else wording.canceled.get(code, b"")


def ord_rej_reason(code: int, *, is_42: bool) -> int:
    return reason_of(code).meaning.fix[0 if is_42 else 1]


def cxl_rej_reason(code: int, *, is_known: bool, is_renamed: bool, is_42: bool) -> int:
    """FIX 102. `is_known` means that the order exists or existed.

    `is_renamed` means that the order is open under another ClOrdID, so that it is not too late. A
    test venue can also reject a request with the current ClOrdID, which imitates a late request.
    """
    if code == _R.ORDER_NOT_CANCELABLE and not is_renamed:
        return 0 if is_known else 1
    if code == _N.CLIENT_ORDER_ID_USED and not is_42:
        return 6
    return 2
