"""Selects the rows of `allOrders`, `allOrderList` and `myTrades` by Binance's paging parameters."""

from collections.abc import Iterable, Mapping, Sequence
from operator import itemgetter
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


def has_period(request: DialectRequest) -> bool:
    return any(name in request.parameters for name in PERIOD)


def history_rows[T](
    request: DialectRequest, entries: Iterable[tuple[int, int, int, T]]
) -> list[Row[T]]:
    """Sort orders or lists, each given after its ID and its times of creation and last update.

    A period selects by the last update. The rows are then in that order, so that the next page can
    start at the last row's time.
    """
    if has_period(request):
        rows = [(updated_ms, row_id, one) for row_id, _, updated_ms, one in entries]
        return sorted(rows, key=itemgetter(0, 1))
    rows = [(created_ms, row_id, one) for row_id, created_ms, _, one in entries]
    return sorted(rows, key=itemgetter(1))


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
    """Return a time before which a missing row would not be on the page."""
    parameters = request.parameters
    if "startTime" in parameters:
        return microseconds(parameters, "startTime") // 1_000 * NS_PER_MS
    if from_parameter in parameters:  # Without a period, the IDs ascend with the rows' times.
        least_id = number(parameters, from_parameter)
        earlier_ms = max((time_ms for time_ms, row_id, _ in rows if row_id <= least_id), default=0)
        return earlier_ms * NS_PER_MS
    times = ((time_ms, row_id, time_ms) for time_ms, row_id, _ in rows)
    page = select(request, times, from_parameter)
    return page[0] * NS_PER_MS if len(page) == row_limit(request) else 0
