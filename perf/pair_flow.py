"""Orders that trade in pairs, as a flow for the sessions of `oms replay`.

The benchmarks of market data, reports and the export load their venues with it.
"""

import numpy as np

from oms.replay.lobster import MESSAGE, Kind
from oms.replay.sending.flow import Flow, build

SYMBOL = "AAPL"
PRICE = 5_850_000
QTY = 100
NS = 1_000_000_000


def orders_flow(rate: int, seconds: int, firms: list[str]) -> Flow:
    """`rate` orders a second, evenly spaced; each pair trades."""
    count = rate * seconds
    messages = np.zeros(count, MESSAGE)
    numbers = np.arange(count)
    messages["time_ns"] = numbers * NS // rate
    messages["kind"] = Kind.NEW
    messages["direction"] = np.where(numbers % 2 == 0, 1, -1)
    messages["size"] = QTY
    messages["order_id"] = numbers + 1
    messages["price"] = PRICE
    return build(messages, symbol=SYMBOL, firms=firms)[0]
