"""Rejects the fractional orders that Alpaca rejects, and their replaces.

New orders and replaces call this module. It has an effect only on a test venue (docs/bots.md,
Safeguards). An order with `notional` counts as fractional.
"""

from decimal import Decimal
from typing import Final

from oms.gateways.api.schema import contract as c
from oms.gateways.api.schema.problems import Refusal, wrong_field
from oms.gateways.dialects import queries
from oms.gateways.dialects.alpaca.notes import read_note
from oms.gateways.dialects.table import DialectRequest, ServiceRefusal

_UNPROCESSABLE: Final = 42210000
_NOTIONAL_DECIMALS: Final = 2


def check(request: DialectRequest, replaced: c.Order | None = None) -> None:
    """Check a new order, or the replace of an order. Raises: Refusal."""
    if request.has_safeguards:
        return
    if replaced is not None:
        _check_replace(request, replaced)
    elif _is_fractional(request):
        _check_entry(request)


def short_sale_rejection(request: DialectRequest) -> Refusal | None:
    """The rejection of a new order that is a short sale. Raises: Refusal."""
    if request.has_safeguards or not _is_fractional(request):
        return None
    detail = "a short sale requires a whole number in qty"
    return _rejection("fractional orders cannot be sold short", detail)


def _check_entry(request: DialectRequest) -> None:
    given = request.parameters
    if given["time_in_force"] != "day":
        raise _not_for_the_day()
    if given.get("order_class", "simple") != "simple":
        detail = "order_class must be simple for a fraction of a share"
        raise _rejection("fractional orders must be simple orders", detail)
    if given["type"] == "trailing_stop":
        raise wrong_field("type", "trailing_stop requires a whole number in qty")
    if "notional" in given:
        notional = queries.amount(request, "notional")
        if notional != round(notional, _NOTIONAL_DECIMALS):
            detail = "notional must be a whole number of cents"
            raise _rejection("notional value must be limited to 2 decimal places", detail)
        if notional < 1 and given["side"] == "buy":
            raise wrong_field("notional", "must be at least 1 for a purchase")


def _check_replace(request: DialectRequest, order: c.Order) -> None:
    given, old_qty = request.parameters, Decimal(order.order_qty)
    remedy = "cancel the order, and enter a new one"
    if read_note(order.note).notional:
        raise Refusal("MALFORMED", f"an order with notional cannot be replaced; {remedy}")
    qty = queries.amount(request, "qty") if "qty" in given else old_qty
    if _is_whole(qty) and _is_whole(old_qty):
        return
    if given.get("time_in_force", "day" if order.time_in_force == "DAY" else "") != "day":
        raise _not_for_the_day()
    if qty != old_qty:
        raise wrong_field("qty", f"cannot be changed from or to a fraction of a share; {remedy}")


def _is_fractional(request: DialectRequest) -> bool:
    given = request.parameters
    return "notional" in given or ("qty" in given and not _is_whole(queries.amount(request, "qty")))


def _is_whole(qty: Decimal) -> bool:
    return qty == qty.to_integral_value()


def _not_for_the_day() -> Refusal:
    detail = "time_in_force must be day for a fraction of a share"
    return _rejection("fractional orders must be DAY orders", detail)


def _rejection(text: str, detail: str) -> Refusal:
    """SDKs and bots recognize Alpaca's errors by their text."""
    return ServiceRefusal("MALFORMED", detail, number=_UNPROCESSABLE, text=text, status=422)
