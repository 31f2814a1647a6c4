"""Writes trades, quotes and bars in the form of Alpaca's Market Data API.

The REST endpoints and the stream share these forms. Pure.
"""

from decimal import Decimal
from typing import Final

from oms.gateways.api.calls import JsonObject
from oms.gateways.api.prices.candles import Candle
from oms.gateways.api.schema.text import write_time
from oms.gateways.dialects.history import PublicTrade
from oms.messages.views import InstrumentView

# The venue poses as IEX, trading stocks that are listed at Nasdaq, whose codes are those of tape C.
EXCHANGE_CODE: Final = "V"
TAPE: Final = "C"
_REGULAR_SALE: Final = "@"
_CROSS_TRADE: Final = "X"
_ODD_LOT: Final = "I"
_REGULAR_QUOTE: Final = "R"
_AVERAGE_DIGITS: Final = 6

Level = tuple[str, str]  # price and quantity
NO_LEVEL: Final[Level] = ("0", "0")


def trade_row(trade: PublicTrade, instrument: InstrumentView) -> JsonObject:
    conditions = [_REGULAR_SALE]
    if not trade.taker_side:
        conditions.append(_CROSS_TRADE)
    if trade.qty.scaleb(instrument.quantity_scale) < instrument.lot_size:
        conditions.append(_ODD_LOT)
    return {
        "t": write_time(trade.time_ns),
        "x": EXCHANGE_CODE,
        "p": float(trade.price),
        "s": size(trade.qty),
        "c": conditions,
        "i": trade.trade_id,
        "z": TAPE,
    }


def quote_row(time: str, *, bid: Level, ask: Level) -> JsonObject:
    return {
        "t": time,
        "ax": EXCHANGE_CODE,
        "ap": float(ask[0]),
        "as": size(Decimal(ask[1])),
        "bx": EXCHANGE_CODE,
        "bp": float(bid[0]),
        "bs": size(Decimal(bid[1])),
        "c": [_REGULAR_QUOTE],
        "z": TAPE,
    }


def bar_row(candle: Candle) -> JsonObject:
    # After a reverse split, the adjusted volume of a tiny trade can be rounded to 0.
    average = candle.value / candle.qty if candle.qty else candle.close
    return {
        "t": write_time(candle.start_ns).partition(".")[0] + "Z",
        "o": float(candle.open),
        "h": float(candle.high),
        "l": float(candle.low),
        "c": float(candle.close),
        "v": size(candle.qty),
        "n": candle.trade_count,
        "vw": float(round(average, _AVERAGE_DIGITS)),
    }


def size(qty: Decimal) -> int | float:
    """Alpaca's sizes are integers. A fraction of a share is sent as it is, and not rounded away."""
    return int(qty) if qty == qty.to_integral_value() else float(qty)
