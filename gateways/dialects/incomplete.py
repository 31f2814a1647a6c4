"""Marks a list that may lack rows because the gateway or the reporting database lacks them.

The services' lists have no field for such a notice, so it is a header. A rejection would also stop
bots whose lists are complete, because the gateway cannot find out whether the other rows exist.
"""

from typing import Final

from oms.gateways.api.orders.cutoffs import Cutoff
from oms.gateways.api.schema.text import write_time
from oms.gateways.dialects import history
from oms.gateways.dialects.table import DialectRequest, Response
from oms.venue.history.gaps import MissingDays

HEADER: Final = b"quorate-incomplete"


def marked(request: DialectRequest, body: object, missing: str) -> Response:
    """Return a response with the notice. `missing` names the rows that it may lack."""
    database = request.call.venue.past_days
    is_behind = database.exists and not database.is_turned_off()
    cause = "which is behind" if is_behind else database.why_missing
    text = f"{missing} require the reporting database, {cause}"
    return _with_notice(body, text)


def marked_for_gap(body: object, missing: str, gap: MissingDays) -> Response:
    text = f"{missing} require the reporting database, in which {gap.sentence()}"
    return Response(200, body, [(HEADER, text.encode())])


def marked_for_tie(body: object, time: str) -> Response:
    """Mark a page whose successor would skip orders, if its bound were the last row's time."""
    text = f"more orders have the time {time}; overlap the next page by a microsecond"
    return Response(200, body, [(HEADER, text.encode())])


def account_list(
    request: DialectRequest, body: object, kind: str, cutoff: Cutoff, *, since_ns: int
) -> object:
    """Return `orders` or `executions`, with the notice unless all from `since_ns` on are kept."""
    if cutoff.time_ns < max(since_ns, request.call.venue.reset_ns() + 1):
        return body
    text = (
        f"{kind} up to {write_time(cutoff.time_ns)} may be missing;"
        f" use GET /v1/{kind} with trading_date"
    )
    return _with_notice(body, text)


def _with_notice(body: object, text: str) -> Response:
    if isinstance(body, Response):  # It already has another notice.
        text = f"{text}; {dict(body.headers)[HEADER].decode()}"
        body = body.body
    return Response(200, body, [(HEADER, text.encode())])


def marked_before(request: DialectRequest, body: object, available_ns: int) -> Response:
    """Return market data that lacks the trades before a time."""
    return marked(request, body, f"trades before {write_time(available_ns)}")


async def market_data(
    request: DialectRequest, symbol: str, body: object, *, since_ns: int = 0
) -> object:
    """Return market data, with the notice unless all trades from `since_ns` on are available."""
    available_ns = await history.available_since(request, symbol)
    return marked_before(request, body, available_ns) if since_ns < available_ns else body
