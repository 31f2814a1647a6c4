"""Every query of the venue. The list is derived from the tables of routes and queries."""

import contextlib
import functools
import io
import json
import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from functools import partial
from typing import Final
from urllib.parse import urlencode

import msgspec
from typer.main import get_command

from oms.admin import fields
from oms.admin.operations import QUERIES
from oms.cli.admin.administrator import speaking_to
from oms.cli.main import app
from oms.gateways.api.calls import Route
from oms.gateways.api.handlers.routes import ROUTES
from oms.gateways.dialects.alpaca.dialect import ALPACA
from oms.gateways.dialects.binance.dialect import BINANCE
from oms.gateways.dialects.table import Dialect
from oms.gateways.grpc.methods import METHODS
from oms.gateways.http.admin.read_routes import READ_ROUTES
from oms.gateways.http.reports.routes import report_routes
from oms.local.venue_host import VenueHost
from perf.bench_dialects import signed
from perf.request_cost.case import Case, Request
from perf.request_cost.venue import ADMINISTRATOR, SYMBOL, TRADER, SizedVenue

_CLIENT_ORDER_ID: Final = "under-test"
# The values of parameters, except for the IDs that a venue assigns.
VALUES: Final = {
    **dict.fromkeys(("account", "user"), TRADER),
    **dict.fromkeys(("symbol", "symbols", "asset", "position"), SYMBOL),
    **dict.fromkeys(("client_order_id", "origClientOrderId"), _CLIENT_ORDER_ID),
    "per_share": "0.01", "timeframe": "1Min", "interval": "1m", "activity_type": "FILL",
    "omitZeroBalances": "true",
}  # fmt: skip
# A query gets these optional parameters if it has them, so that it concerns one subject.
_NARROWING: Final = ("account", "symbol", "omitZeroBalances")
_EITHER_ID: Final = {
    "GET /api/v3/order": "origClientOrderId",
    "GET /api/v3/orderList": "orderListId",
}
# These queries concern the whole venue unless a parameter narrows them.
_OF_ALL: Final = frozenset({
    "/v1/instruments", "/v1/admin/directory", "/v1/admin/totals", "/v1/admin/orders",
    "/v1/reports/market?partial=true", "/v2/assets", "/api/v3/exchangeInfo", "/api/v3/ticker/24hr",
    "/api/v3/ticker/price", "/api/v3/ticker/bookTicker", "/api/v3/account",
    "/sapi/v1/asset/tradeFee", "/v1/admin/capacity", "directory", "risk", "totals", "capacity",
    "/v1/price-changes",
})  # fmt: skip
_command = functools.cache(lambda: get_command(app))


def query_cases() -> list[Case]:
    routes = (*ROUTES, *report_routes(), *READ_ROUTES)
    return [
        *(case for route in routes if route.method == "GET" for case in _rest_cases(route)),
        *(
            Case(f"gRPC {name}", partial(_grpc_request, name), method.route.path in _OF_ALL)
            for name, method in METHODS.items()
            if method.route.method == "GET"
        ),
        *_dialect_cases("Alpaca", ALPACA),
        *_dialect_cases("Binance", BINANCE),
        *(
            Case(f"Python {name}", partial(_python_query, name), name in _OF_ALL)
            for name in QUERIES
        ),
        *(Case(f"shell {name}", partial(_shell_query, name), name in _OF_ALL) for name in QUERIES),
    ]


def _variants(
    path: str, required: Iterable[str], optional: Sequence[str]
) -> Iterator[tuple[str, list[str], bool]]:
    """Yield the label and parameters of each request, and whether it concerns the whole venue."""
    needed = [name for name in required if f"{{{name}}}" not in path]
    narrowing = [name for name in optional if name in _NARROWING]
    if path in _OF_ALL and not narrowing and "symbols" in optional:
        narrowing = ["symbols"]
    if path in _OF_ALL:
        yield path, needed, True
    if narrowing or path not in _OF_ALL:
        yield f"{path}?{'&'.join(narrowing)}".rstrip("?"), needed + narrowing, False


def _rest_cases(route: Route) -> Iterator[Case]:
    declared = msgspec.structs.fields(route.parameters)
    required = [one.encode_name for one in declared if one.required]
    optional = [one.encode_name for one in declared if not one.required]
    for label, names, concerns_all in _variants(route.path, required, optional):
        yield Case(f"REST GET {label}", partial(_rest_request, route, names), concerns_all)


def _rest_request(route: Route, names: list[str], venue: SizedVenue, _: int) -> Request:
    values = values_of(venue)
    target = f"{route.path.format_map(values)}?{urlencode(_only(values, names))}"
    return partial(
        venue.send, "GET", target, venue.bearer(ADMINISTRATOR if route.roles else TRADER)
    )


def _grpc_request(name: str, venue: SizedVenue, _: int) -> Request:
    method = METHODS[name]
    wanted = {*re.findall(r"{(\w+)}", method.route.path), *_NARROWING}
    names = [one.name for one in method.takes.DESCRIPTOR.fields if one.name in wanted]
    message = method.takes(**_only(values_of(venue), names))
    return partial(getattr(venue.stub, name), message, metadata=[*venue.bearer(TRADER).items()])


def _dialect_cases(title: str, dialect: Dialect) -> Iterator[Case]:
    for name, operation in {**dialect.public, **dialect.private}.items():
        method, path = name.split()
        if method == "GET" and not operation.is_streamed:
            required = f"{operation.needs} {_EITHER_ID.get(name, '')}".split()
            for label, names, concerns_all in _variants(path, required, operation.takes.split()):
                prepare = partial(_dialect_request, dialect, path, names)
                yield Case(f"{title} GET {label}", prepare, concerns_all)


def _dialect_request(
    dialect: Dialect, path: str, names: list[str], venue: SizedVenue, _: int
) -> Request:
    values = values_of(venue)
    if dialect is ALPACA:
        values = values | {"order_id": values["alpaca_order_id"]}

    def send() -> bytes:
        query: Mapping[str, object] = _only(values, names)
        if dialect is BINANCE and f"GET {path}" in dialect.private:
            query = signed(query, values["secret"])
        target = f"{dialect.prefix}{path.format_map(values)}?{urlencode(query)}"
        return venue.send("GET", target, _key_headers(dialect, values))

    return send


def _key_headers(dialect: Dialect, values: Mapping[str, str]) -> dict[str, str]:
    secret = {"apca-api-secret-key": values["secret"]} if dialect is ALPACA else {}
    return {dialect.key_header.decode(): values["key_id"], **secret}


def _arguments(name: str) -> list[str]:
    return [VALUES[one.name] for one in fields.fields_of(QUERIES[name]) if one.is_required]


def _python_query(name: str, venue: SizedVenue, _: int) -> Request:
    return partial(getattr(venue.admin, name), *_arguments(name))


def _shell_query(name: str, venue: SizedVenue, _: int) -> Request:
    """The command runs in this process, because the start of Python would hide its cost."""
    data = str(venue.local.folder.path)
    words = ["admin", *QUERIES[name].about.words.split(), *_arguments(name), "--data", data]

    def run() -> None:
        with speaking_to(VenueHost(venue.local)), contextlib.redirect_stdout(io.StringIO()):
            _command().main(words, standalone_mode=False)

    return run


def _only(values: Mapping[str, str], names: Iterable[str]) -> dict[str, str]:
    return {name: values[name] for name in names}


@functools.cache
def values_of(venue: SizedVenue) -> dict[str, str]:
    """Give the account under test a fill, an order, a link and a key, and return all values."""
    key = venue.admin.add_api_key(TRADER)
    values = VALUES | {"key_id": key.key_id, "secret": key.secret}
    venue.trade()
    order = {"symbol": SYMBOL, "side": "BUY", "order_qty": "1", "price": "9.00"}
    entered = venue.rest(
        TRADER, "POST", "/v1/orders", order | {"client_order_id": _CLIENT_ORDER_ID}
    )
    stop = order | {"ord_type": "STOP_LIMIT", "stop_price": "11.00", "price": "11.00"}
    link = venue.rest(TRADER, "POST", "/v1/links", {"legs": [order, stop]})
    by_name = f"/alpaca/v2/orders:by_client_order_id?client_order_id={_CLIENT_ORDER_ID}"
    of_alpaca = json.loads(venue.send("GET", by_name, _key_headers(ALPACA, values)))
    return values | {
        **dict.fromkeys(("order_id", "order"), entered["order_id"]),
        **dict.fromkeys(("link_id", "orderListId"), link["link_id"]),
        "alpaca_order_id": of_alpaca["id"],
    }
