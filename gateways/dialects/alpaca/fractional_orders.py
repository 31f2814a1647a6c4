"""Rejects a fractional order that is not a day order, as Alpaca does.

New orders and replaces call this module. It has an effect only on a test venue without safeguards
for bots (docs/bots.md, Safeguards).
"""

from decimal import Decimal
from typing import Final

from oms.gateways.api import contract as c
from oms.gateways.dialects import queries
from oms.gateways.dialects.table import DialectRequest, ServiceRefusal

_UNPROCESSABLE: Final = 42210000
_TEXT: Final = "fractional orders must be DAY orders"


def check(request: DialectRequest, replaced: c.Order | None = None) -> None:
    """An order with `notional` counts as fractional. Raises: Refusal."""
    if request.has_safeguards:
        return
    given = request.parameters
    is_day = replaced is None or replaced.time_in_force == "DAY"
    if "time_in_force" in given:
        is_day = given["time_in_force"] == "day"
    if is_day:
        return
    qty = Decimal(0 if replaced is None else replaced.order_qty)
    if "qty" in given:
        qty = queries.amount(request, "qty")
    if "notional" in given or qty != qty.to_integral_value():
        detail = "time_in_force must be day for a fraction of a share"
        raise ServiceRefusal("MALFORMED", detail, number=_UNPROCESSABLE, text=_TEXT, status=422)
