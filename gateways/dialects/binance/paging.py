"""Selects the rows of `allOrders`, `allOrderList` and `myTrades` by Binance's paging parameters."""

from collections.abc import Iterable, Mapping, Sequence
from typing import Final

from oms.gateways.dialects.binance.errors import wrong_parameter
from oms.gateways.dialects.binance.market import Row, row_limit, rows_asked_for
from oms.gateways.dialects.queries import DAY_MS
from oms.gateways.dialects.table import DialectRequest, number
from oms.messages.words import NS_PER_MS

PERIOD: Final = ("startTime", "endTime")
_MICROSECONDS_FROM: Final = 10**14  # As milliseconds, this would be in the year 5138.


def microseconds(parameters: Mapping[str, str], name: str) -> int:
    """A time that the client may send in milliseconds or in microseconds. Raises: Refusal."""
    time = number(parameters, name)
    return time if time >= _MICROSECONDS_FROM else time * 1_000


def select[T](request: DialectRequest, rows: Iterable[Row[T]], from_parameter: str) -> list[T]:
    """The first rows from `startTime` or from an ID on, or else the last ones. Raises: Refusal."""
    parameters = request.parameters
    times = {name: microseconds(parameters, name) // 1_000 for name in PERIOD if name in parameters}
    if len(times) == len(PERIOD) and times["endTime"] - times["startTime"] > DAY_MS:
        detail = "must be at most 24 hours after startTime"
        raise wrong_parameter("endTime", detail, "PERIOD_TOO_LONG")
    in_ms = {**parameters, **{name: str(time) for name, time in times.items()}}
    return rows_asked_for(request._replace(parameters=in_ms), rows, from_parameter)


def start_ns[T](request: DialectRequest, rows: Sequence[Row[T]], from_parameter: str) -> int:
    """Return a time before which a missing row would not be on the page. IDs ascend with time."""
    parameters = request.parameters
    if "startTime" in parameters or from_parameter in parameters:
        least_id = number(parameters, from_parameter)
        earlier_ms = max((time_ms for time_ms, row_id, _ in rows if row_id <= least_id), default=0)
        return max(earlier_ms, microseconds(parameters, "startTime") // 1_000) * NS_PER_MS
    times = ((time_ms, row_id, time_ms) for time_ms, row_id, _ in rows)
    page = select(request, times, from_parameter)
    return page[0] * NS_PER_MS if len(page) == row_limit(request) else 0
