"""Selects the rows of `allOrders`, `allOrderList` and `myTrades` by Binance's paging parameters."""

from collections.abc import Iterable, Mapping
from typing import Final, TypeVar

from oms.gateways.dialects.binance.errors import wrong_parameter
from oms.gateways.dialects.binance.market import Row, rows_asked_for
from oms.gateways.dialects.queries import DAY_MS
from oms.gateways.dialects.table import DialectRequest, number

PERIOD: Final = ("startTime", "endTime")
_MICROSECONDS_FROM: Final = 10**14  # As milliseconds, this would be in the year 5138.
_T = TypeVar("_T")


def microseconds(parameters: Mapping[str, str], name: str) -> int:
    """A time that the client may send in milliseconds or in microseconds. Raises: Refusal."""
    time = number(parameters, name)
    return time if time >= _MICROSECONDS_FROM else time * 1_000


def select(request: DialectRequest, rows: Iterable[Row[_T]], from_parameter: str) -> list[_T]:
    """The first rows from `startTime` or from an ID on, or else the last ones. Raises: Refusal."""
    parameters = request.parameters
    times = {name: microseconds(parameters, name) // 1_000 for name in PERIOD if name in parameters}
    if len(times) == len(PERIOD) and times["endTime"] - times["startTime"] > DAY_MS:
        detail = "must be at most 24 hours after startTime"
        raise wrong_parameter("endTime", detail, "PERIOD_TOO_LONG")
    in_ms = {**parameters, **{name: str(time) for name, time in times.items()}}
    return rows_asked_for(request._replace(parameters=in_ms), rows, from_parameter)
