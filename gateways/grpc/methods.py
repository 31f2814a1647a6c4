"""The table of calls with one answer: the message that each takes, and the API's route for it.

Called by `calls.py`. The functions put a message's fields into the path, query or body of a route.
"""

import re
from collections.abc import Callable
from typing import Final, NamedTuple

from google.protobuf.message import Message

from oms.gateways.api.calls import JsonObject, RequestParts, Route
from oms.gateways.api.handlers.routes import ROUTES
from oms.gateways.api.schema.problems import wrong_field
from oms.grpc import quorate_pb2 as pb

_ROUTES: Final = {f"{route.method} {route.path}": route for route in ROUTES}
_BY_ID: Final = "/v1/orders/{order_id}"
_BY_NAME: Final = "/v1/orders/by-client-order-id"


class Method(NamedTuple):
    """Shape: the request's message, the route whose limit counts, what makes the route's parts."""

    takes: type[Message]
    route: Route
    parts: Callable[[JsonObject], RequestParts]

    def with_routes(self, change: Callable[[Route], Route]) -> "Method":
        """The same method, which leads to the changed routes."""

        def parts(said: JsonObject) -> RequestParts:
            found = self.parts(said)
            return found._replace(route=change(found.route))

        return self._replace(parts=parts)


def _plain(takes: type[Message], name: str) -> Method:
    """A method whose message has the variables of the path, and the fields of the body or query."""
    route = _ROUTES[name]
    in_path = re.findall(r"{(\w+)}", route.path)
    if route.takes and not in_path:
        return Method(takes, route, lambda said: RequestParts(route, {}, take_deadline(said), said))

    def parts(said: JsonObject) -> RequestParts:
        path = {field: said.get(field, "") for field in in_path}
        rest = {field: value for field, value in said.items() if field not in in_path}
        if route.takes:
            return RequestParts(route, path, take_deadline(rest), rest)
        return RequestParts(route, path, rest, {})

    return Method(takes, route, parts)


def _of_order(verb: str, wanted: JsonObject, body: JsonObject) -> RequestParts:
    """A request about an order, by its number or by one of the user's own ids."""
    if "client_order_id" in wanted:
        return RequestParts(_ROUTES[f"{verb} {_BY_NAME}"], {}, wanted, body)
    path = {"order_id": wanted.get("order_id", "")}
    return RequestParts(_ROUTES[f"{verb} {_BY_ID}"], path, take_deadline(wanted), body)


def take_deadline(said: JsonObject) -> JsonObject:
    """Remove `deadline` from a message's fields, and return it as the query that REST has."""
    return {"deadline": said.pop("deadline")} if "deadline" in said else {}


def changed_order(said: JsonObject) -> JsonObject:
    """The `order` of a ChangeOrderRequest, with the request's deadline. Raises: Refusal."""
    order = part(said, "order")
    if "deadline" in order:
        raise wrong_field("order/deadline", "must be set in ChangeOrderRequest itself")
    return order | take_deadline(said)


def part(said: JsonObject, name: str) -> JsonObject:
    """A message within another one; empty if it is missing."""
    found = said.get(name)
    return found if isinstance(found, dict) else {}


METHODS: Final = {
    "EnterOrder": _plain(pb.OrderEntry, "POST /v1/orders"),
    "ListOrders": _plain(pb.OrdersWanted, "GET /v1/orders"),
    "GetOrder": Method(
        pb.OrderWanted, _ROUTES[f"GET {_BY_ID}"], lambda said: _of_order("GET", said, {})
    ),
    "ListOrderEvents": _plain(pb.OrderEventsWanted, f"GET {_BY_ID}/events"),
    "ChangeOrder": Method(
        pb.ChangeOrderRequest,
        _ROUTES[f"PATCH {_BY_ID}"],
        lambda said: _of_order("PATCH", changed_order(said), part(said, "change")),
    ),
    "CancelOrder": Method(
        pb.OrderWanted, _ROUTES[f"DELETE {_BY_ID}"], lambda said: _of_order("DELETE", said, {})
    ),
    "CancelOrders": _plain(pb.MassCancel, "POST /v1/orders/cancel"),
    "EnterLink": _plain(pb.LinkEntry, "POST /v1/links"),
    "GetLink": _plain(pb.LinkWanted, "GET /v1/links/{link_id}"),
    "CancelLink": _plain(pb.LinkWanted, "DELETE /v1/links/{link_id}"),
    "ListExecutions": _plain(pb.ExecutionsWanted, "GET /v1/executions"),
    "ListRejections": _plain(pb.RejectionsWanted, "GET /v1/rejections"),
    "ListAccounts": _plain(pb.AccountsWanted, "GET /v1/accounts"),
    "GetAccount": _plain(pb.AccountWanted, "GET /v1/accounts/{account}"),
    "GetProfit": _plain(pb.ProfitWanted, "GET /v1/accounts/{account}/profit"),
    "ListInstruments": _plain(pb.InstrumentsWanted, "GET /v1/instruments"),
    "GetInstrument": _plain(pb.InstrumentWanted, "GET /v1/instruments/{symbol}"),
    "GetBook": _plain(pb.BookWanted, "GET /v1/instruments/{symbol}/book"),
    "ListTrades": _plain(pb.TradesWanted, "GET /v1/instruments/{symbol}/trades"),
    "ListBars": _plain(pb.BarsWanted, "GET /v1/instruments/{symbol}/bars"),
    "GetStatistics": _plain(pb.StatisticsWanted, "GET /v1/instruments/{symbol}/statistics"),
    "ListPriceChanges": _plain(pb.PriceChangesWanted, "GET /v1/price-changes"),
    "GetClock": _plain(pb.ClockWanted, "GET /v1/clock"),
    "GetCalendar": _plain(pb.CalendarWanted, "GET /v1/calendar"),
    "GetCluster": _plain(pb.ClusterWanted, "GET /v1/cluster"),
    "CreateToken": _plain(pb.TokenRequest, "POST /v1/tokens"),
    "RenewToken": _plain(pb.RenewTokenRequest, "POST /v1/tokens/renew"),
}
