"""The terms of an order besides quantity, price and time, and OUCH's characters for them."""

from typing import Final

import msgspec

from oms.messages.enums import Side
from oms.wire import ouch_messages as m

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
    """Optional terms of an order; none by default."""

    min_qty: int = 0  # executed at once, or the order is canceled
    display_qty: int = 0  # the visible part of an iceberg; 0: all of it
    is_hidden: bool = False
    is_post_only: bool = False
    lives_s: int = 0  # seconds from its acceptance; 0: until the day's end
    stop_price: int | str = 0  # enters after a trade at this price; 0: at once
    is_stop_on_best: bool = False  # the other side's best price triggers it instead
    trail: int | str = 0  # the stop price follows the market at this distance
    peg: str = ""  # primary, market or midpoint: follows that price up to its limit
    peg_offset: int | str = 0  # added to the peg's price; above 0: more aggressive
    self_trade: str = ""  # newest, oldest, decrement, or OUCH's W, O, D; default: the account's
    is_peg_shown: bool = False  # the peg is visible in the book

    def shown(self) -> str:
        """The given terms as text."""
        asked = [(name, getattr(self, name)) for name in self.__struct_fields__]
        return ", ".join(f"{name}={value}" for name, value in asked if value)


NO_TERMS: Final = Terms()
PRICE_TYPE_CODE: Final = {"primary": ord("R"), "market": ord("P"), "midpoint": ord("M")}
SELF_TRADE_CODE: Final = {"newest": "W", "oldest": "O", "decrement": "D"}
PEG_OF_CODE: Final = {code: peg for peg, code in PRICE_TYPE_CODE.items()}
CROSS_OF_TIME: Final = {"AT_THE_OPEN": m.CROSS_OPENING, "AT_THE_CLOSE": m.CROSS_CLOSING}
TIME_OF_CROSS: Final = {cross: time for time, cross in CROSS_OF_TIME.items()}
