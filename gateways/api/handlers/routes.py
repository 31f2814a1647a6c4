"""The table of the API's routes, and those of accounts, instruments, the venue and tokens.

Used by each gateway of the API: HTTP and OpenAPI are made of it, gRPC's methods lead to it.
"""

from typing import Annotated, Final

from msgspec import Meta
from msgspec.structs import replace

from oms.gateways.api import markets
from oms.gateways.api.calls import Answer, Call, Limit, NoParameters, Route
from oms.gateways.api.cluster_status import cluster
from oms.gateways.api.handlers.bars import BarsWanted, bars, statistics
from oms.gateways.api.handlers.day_routes import (
    PriceChangesWanted,
    ProfitWanted,
    price_changes,
    profit,
)
from oms.gateways.api.handlers.link_routes import LINK_ROUTES
from oms.gateways.api.handlers.order_routes import ORDER_ROUTES
from oms.gateways.api.hours import CalendarWanted, calendar, clock
from oms.gateways.api.schema import contract as c
from oms.gateways.api.schema.problems import Refusal
from oms.messages.enums import Entitlement


class DepthWanted(NoParameters, frozen=True, kw_only=True):
    """How many levels of a book."""

    depth: Annotated[int, Meta(ge=1, le=c.DEPTH_MAX)] = 10


class TradesWanted(NoParameters, frozen=True, kw_only=True):
    """How many of the newest trades."""

    limit: Limit = c.PAGE_ROWS_MAX


async def _accounts(call: Call) -> Answer:
    """List the user's accounts and permissions."""
    names = call.venue.names
    rights = {
        names.accounts[number]: [
            one.name for one in Entitlement if one.name and call.asker.may(number, one)
        ]
        for number in names.readable(call.asker)
    }
    return Answer(c.Accounts(rights))


async def _account(call: Call) -> Answer:
    """Get an account's cash, positions and limits."""
    account_id = call.venue.accounts.id_of(call.asker, call.path["account"])
    return Answer(await call.venue.accounts.read(account_id, call.parameters.min_seq))


async def _instruments(call: Call) -> Answer:
    """List all instruments."""
    venue = call.venue
    views = list(venue.names.instruments.values())
    return Answer(c.Instruments(await markets.describe_instruments(venue, views)))


async def _instrument(call: Call) -> Answer:
    """Get an instrument."""
    venue = call.venue
    (found,) = await markets.describe_instruments(venue, [venue.instrument(call.path["symbol"])])
    return Answer(found)


async def _book(call: Call) -> Answer:
    """Get an instrument's order book."""
    wanted = call.expect(DepthWanted)
    return Answer(await markets.book(call.venue, call.path["symbol"], wanted.depth, wanted.min_seq))


async def _trades(call: Call) -> Answer:
    """List an instrument's latest trades of today."""
    trades = await markets.trades(call.venue, call.path["symbol"])
    return Answer(c.Trades(trades[-call.expect(TradesWanted).limit :]))


async def _cluster(call: Call) -> Answer:
    """Get the status of the cluster.

    Returns the leader, the state of each node, and the venue ID, which is needed to sign requests.
    Only an authenticated user receives the list of gateways.
    """
    found = cluster(call.venue)
    is_known = not isinstance(call.who, Refusal)
    return Answer(found if is_known else replace(found, gateways=[]))


async def _token(call: Call) -> Answer:
    """Create a bearer token.

    Send a user and password, or sign the request. The token is valid for 15 minutes.
    """
    request = call.expect(c.TokenRequest)
    who = call.who
    if request.user is not None and request.password is not None:
        who = await call.logins.check(request.user, request.password, call.peer)
    elif isinstance(who, Refusal) and call.signed:
        raise who
    if isinstance(who, Refusal) or not who.verifier:  # a token is renewed by another route
        detail = "send both user and password, or sign the request"
        raise Refusal("UNKNOWN_CREDENTIALS", detail)
    return Answer(call.logins.make_token(who))


async def _renew(call: Call) -> Answer:
    """Renew a bearer token.

    Exchanges a valid token for a new token, for up to 12 hours after the original login.
    """
    if isinstance(call.who, Refusal):
        raise call.who
    return Answer(call.logins.renew(call.who))


_ONE: Final = "/v1/instruments/{symbol}"
_NOT_FOUND: Final = ("NOT_FOUND",)
_TRADING_ROUTES: Final = (
    *ORDER_ROUTES,
    *LINK_ROUTES,
    Route("GET", "/v1/accounts", _accounts, c.Accounts),
    Route("GET", "/v1/accounts/{account}", _account, c.Account, needs=Entitlement.READ),
    Route(
        "GET", "/v1/accounts/{account}/profit", profit, c.Profit,
        parameters=ProfitWanted, needs=Entitlement.READ,
    ),
    Route("GET", "/v1/instruments", _instruments, c.Instruments),
    Route("GET", _ONE, _instrument, c.Instrument, problems=_NOT_FOUND),
    Route("GET", f"{_ONE}/book", _book, c.Book, parameters=DepthWanted, problems=_NOT_FOUND),
    Route("GET", f"{_ONE}/trades", _trades, c.Trades, parameters=TradesWanted, problems=_NOT_FOUND),
    Route(
        "GET", f"{_ONE}/bars", bars, c.Bars,
        parameters=BarsWanted, problems=("NOT_FOUND", "NOT_OFFERED"),
    ),
    Route("GET", f"{_ONE}/statistics", statistics, c.Statistics, problems=_NOT_FOUND),
    Route(
        "GET", "/v1/price-changes", price_changes, c.PriceChanges,
        parameters=PriceChangesWanted, problems=_NOT_FOUND,
    ),
    Route("GET", "/v1/clock", clock, c.Clock),
    Route("GET", "/v1/calendar", calendar, c.Calendar, parameters=CalendarWanted),
)  # fmt: skip
ROUTES: Final = (
    *(replace(route, needs_leader=True) for route in _TRADING_ROUTES),
    Route("POST", "/v1/tokens/renew", _renew, c.Token, counts_as=""),
    Route(
        "POST", "/v1/tokens", _token, c.Token, takes=c.TokenRequest, is_open=True, counts_as=""
    ),
    Route("GET", "/v1/cluster", _cluster, c.Cluster, is_open=True),
)  # fmt: skip
