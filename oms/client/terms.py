"""The terms of an order besides quantity, price and time, and OUCH's characters for them."""

from typing import TYPE_CHECKING, Final

import msgspec

from oms.messages.enums import Side
from oms.messages.printing import field_text, object_text
from oms.wire import ouch_messages as m

if TYPE_CHECKING:
    from oms.client.prices import Price
else:
    Price = int | str  # msgspec cannot decode a union of str and Decimal.

SIDE_OF_CODE: Final[dict[int, Side]] = {
    m.SIDE_BUY: Side.BUY,
    m.SIDE_SELL: Side.SELL,
    m.SIDE_SELL_SHORT: Side.SELL_SHORT,
    m.SIDE_SELL_SHORT_EXEMPT: Side.SELL_SHORT_EXEMPT,
}
_CODE_OF_SIDE: Final = {side: code for code, side in SIDE_OF_CODE.items()}
SIDE_CODE: Final = {  # by OUCH's letter and by name
    **{chr(code): code for code in SIDE_OF_CODE},
    **{side.name: code for code, side in SIDE_OF_CODE.items()},
}


def side_code(side: Side | str) -> int:
    code = SIDE_CODE.get(side.upper()) if isinstance(side, str) else _CODE_OF_SIDE.get(side)
    if code is None:
        raise ValueError(f"side must be BUY, SELL, SELL_SHORT or SELL_SHORT_EXEMPT, not {side!r}")
    return code


class Terms(msgspec.Struct, frozen=True):
    """The optional attributes of an order, for the `terms` argument of `enter` and `replace`.

    A price is a string such as "95.00", a Decimal, or a `PriceUnits`. A quantity is written as
    for `enter`. The terms of an `Order` have both in units.

    Attributes:
        min_qty: The order is canceled if it would trade less than this quantity on entry.
        display_qty: The display quantity of an iceberg order. 0 displays the full quantity.
        is_hidden: Whether the order is hidden from market data.
        is_post_only: Whether the order is canceled instead of trading on entry.
        lives_s: The number of seconds after acceptance at which the order expires, even on a later
            trading day. 0 leaves the expiry to the time in force.
        stop_price: The trade price that triggers a stop order. The integer 0 means no stop price.
        is_stop_on_best: Whether the opposite side's best price triggers the stop, not a trade.
        trail: The distance at which the stop price of a trailing stop follows the market.
        peg: The price that a pegged order follows, up to its limit price. It is "primary", "market"
            or "midpoint".
        peg_offset: The offset from the pegged price. A positive offset is more aggressive.
        self_trade: The self-trade prevention mode. "newest" cancels the newer order, "oldest"
            cancels the older order, and "decrement" reduces both. The OUCH codes "W", "O" and "D"
            are also accepted. The default is the account's mode.
        is_peg_shown: Whether a pegged order is displayed. By default it is hidden.
        is_if_touched: Whether the stop order waits for a better price, as a take-profit does. A
            purchase is triggered by a trade at or below the stop price, and a sale at or above it.
        trail_percent: The distance of a trailing stop as a percentage of the best price that it has
            seen, in place of `trail`. It is a string such as "1.5", with at most four decimals.
    """

    min_qty: int | str = 0
    display_qty: int | str = 0
    is_hidden: bool = False
    is_post_only: bool = False
    lives_s: int = 0
    stop_price: Price = 0
    is_stop_on_best: bool = False
    trail: Price = 0
    peg: str = ""
    peg_offset: Price = 0
    self_trade: str = ""
    is_peg_shown: bool = False
    is_if_touched: bool = False
    trail_percent: str = ""

    def __repr__(self) -> str:
        return object_text(self, [name for name in self.__struct_fields__ if getattr(self, name)])

    @property
    def is_trailing(self) -> bool:
        """Whether these are the attributes of a trailing stop."""
        return bool(self.trail or self.trail_percent)

    def shown(self, quantity_scale: int = 0) -> str:
        """Format the attributes that are set.

        :meta private:
        """
        asked = [(name, getattr(self, name)) for name in self.__struct_fields__]
        return ", ".join(
            f"{name}={field_text(name, value, quantity_scale)}" for name, value in asked if value
        )


NO_TERMS: Final = Terms()
PRICE_TYPE_CODE: Final = {"primary": ord("R"), "market": ord("P"), "midpoint": ord("M")}
SELF_TRADE_CODE: Final = {"newest": "W", "oldest": "O", "decrement": "D"}
PEG_OF_CODE: Final = {code: peg for peg, code in PRICE_TYPE_CODE.items()}
CROSS_OF_TIME: Final = {"AT_THE_OPEN": m.CROSS_OPENING, "AT_THE_CLOSE": m.CROSS_CLOSING}
TIME_OF_CROSS: Final = {cross: time for time, cross in CROSS_OF_TIME.items()}
