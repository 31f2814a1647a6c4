"""Describes in a report what triggers a stop order, unless it is an ordinary stop.

Called by `order_terms.py` for events from rule version 10 on. Earlier events keep the fields with
which they were first sent. An empty value removes the field from the report.
"""

from typing import Final

from oms.messages.enums import FixVersion, OrdType, Side, Trigger

_STOPS: Final = (OrdType.STOP, OrdType.STOP_LIMIT)
_TRAILING: Final = (OrdType.TRAILING_STOP, OrdType.TRAILING_STOP_LIMIT)
# This table has the OrdType (40) of an if-touched order. The other combinations are reported
# without OrdType, because a stop order's type would state the opposite direction.
_IF_TOUCHED: Final[dict[tuple[FixVersion, int], bytes]] = {
    (FixVersion.FIX44, OrdType.STOP): b"J",
    (FixVersion.FIX50SP2, OrdType.STOP): b"J",
    (FixVersion.FIX50SP2, OrdType.STOP_LIMIT): b"2",
}
_PRICE_MOVEMENT: Final = b"4"  # TriggerType (1100)
_ACTIVATE: Final = b"1"  # TriggerAction (1101)
_BEST_OFFER, _LAST_TRADE, _BEST_BID = b"1", b"2", b"3"  # TriggerPriceType (1107)


def trigger_fields(
    version: FixVersion, *, ord_type: int, side: int, trigger: int, stop_price: bytes
) -> dict[bytes, bytes]:
    is_if_touched = trigger == Trigger.IF_TOUCHED and ord_type in _STOPS
    is_on_best = trigger == Trigger.BEST_PRICE and ord_type in _STOPS + _TRAILING
    fields = {b"40": _IF_TOUCHED.get((version, ord_type), b"")} if is_if_touched else {}
    if version is FixVersion.FIX50SP2 and (is_if_touched or is_on_best):
        is_buy = side == Side.BUY
        best = _BEST_OFFER if is_buy else _BEST_BID
        fields |= {
            b"1100": _PRICE_MOVEMENT,
            b"1101": _ACTIVATE,
            b"1102": stop_price if ord_type in _STOPS else b"",
            b"1107": best if is_on_best else _LAST_TRADE,
            b"1109": b"U" if is_buy != is_if_touched else b"D",
        }
    return fields
