"""Queries about accounts, orders and executions that both dialects use, and their conversions.

The queries about public trades are in `history.py`.
"""

from collections.abc import AsyncIterator
from copy import copy
from decimal import Decimal
from typing import Final
from uuid import uuid4

import msgspec

from oms.gateways.api import access, describe
from oms.gateways.api.calls import convert
from oms.gateways.api.following.channels import AccountContent
from oms.gateways.api.handlers import order_lists
from oms.gateways.api.orders.order_states import OrderStates
from oms.gateways.api.schema import contract as c
from oms.gateways.api.schema.field_errors import wrong
from oms.gateways.api.schema.fields import Decimal as Amount
from oms.gateways.api.schema.problems import Refusal, wrong_field
from oms.gateways.api.schema.text import read_time, write_time
from oms.gateways.api.steps import in_steps
from oms.gateways.dialects.table import DialectRequest
from oms.messages.order import OrderState
from oms.messages.views import AccountView
from oms.messages.words import NS_PER_MS

DAY_MS: Final = 86_400_000
CURRENCY: Final = "USD"  # of a venue that names none


def plain(amount: Decimal) -> str:
    """As text, without exponent and superfluous zeros."""
    return format(amount.normalize(), "f")


def ms(time: str) -> int:
    """Milliseconds since 1970 of a time in the API's form."""
    return (read_time(time) or 0) // NS_PER_MS


def now_ms(request: DialectRequest) -> int:
    """The log's time."""
    return request.call.venue.requests.log_ns() // NS_PER_MS


def server_time_ms(request: DialectRequest) -> int:
    """The time with which the timestamp of a signed request is compared."""
    return request.call.venue.requests.clock_ns() // NS_PER_MS


def own_account(request: DialectRequest) -> str:
    """The name of the login's account. Raises: Refusal, where it has none or several."""
    names = request.call.venue.names
    return names.accounts[names.own_account(request.call.asker)]


def may_read(request: DialectRequest) -> bool:
    """Whether the login may read its account. Raises: Refusal."""
    asker = request.call.asker
    return access.has_right(asker, request.call.venue.names.own_account(asker), reads=True)


async def find_order(request: DialectRequest, order_id: int) -> c.Order:
    """An order of a readable account, or one of the login's own orders. Raises: Refusal."""
    venue, asker = request.call.venue, request.call.asker
    try:
        return await request.perform(c.Order, "GET /v1/orders/{order_id}", {"order_id": order_id})
    except Refusal as refusal:
        if refusal.code == "NOT_FOUND":
            async for states in venue.orders.search(asker, order_id, reads=False):
                state = states.by_id.get(order_id)
                if state is not None and access.may_see(venue.names, asker, state):
                    return (await venue.orders.describe_orders(states, [state]))[0]
        raise


async def visible_orders(request: DialectRequest, *, is_open: bool) -> list[c.Order]:
    """The open or ended orders that the login may see, the newest first. Raises: Refusal.

    Unlike `orders`, this does not require the permission to read the account.
    """
    venue, asker = request.call.venue, request.call.asker
    states = await venue.accounts.orders_of(asker, venue.names.own_account(asker))
    after_ns = -1 if is_open else venue.reset_ns()

    def is_wanted(one: OrderState) -> bool:
        is_listed = one.is_over != is_open and one.created_ns > after_ns
        return is_listed and access.may_see(venue.names, asker, one)

    found = await states.table.select(is_wanted, is_newest_first=True, only_open=is_open)
    return [describe.order(one, venue.names) async for one in in_steps(list(map(copy, found)))]


async def held(request: DialectRequest) -> c.Account:
    """Cash and positions of the login's account. Raises: Refusal."""
    return await request.perform(
        c.Account, "GET /v1/accounts/{account}", {"account": own_account(request)}
    )


async def account_content(request: DialectRequest, account: str) -> AccountContent:
    """What the gateway keeps of an account's events. Raises: Refusal."""
    channel = await request.call.venue.accounts.channel(request.call.asker, account)
    assert isinstance(channel.content, AccountContent)
    return channel.content


async def own_states(request: DialectRequest) -> OrderStates:
    """The kept orders and fills of the login's account. Raises: Refusal."""
    return await request.call.venue.accounts.states(request.call.asker, own_account(request))


async def content_for(request: DialectRequest, order: c.Order) -> AccountContent:
    """The kept events of an order's account, for describing only that order. Raises: Refusal."""
    venue = request.call.venue
    account_id = venue.names.account_id(order.account)
    return await venue.entries.content_with(request.call.asker, account_id, int(order.order_id))


async def is_entry_stopped(request: DialectRequest, account: AccountView) -> bool:
    """Whether a kill switch of the account, the user or the venue is on. Raises: Refusal."""
    own_id = request.call.asker.session_id
    directory = await request.call.venue.recent_directory.read(session_id=own_id)
    is_user_killed = any(one.is_killed for one in directory.sessions)
    return account.is_killed or directory.is_killed or is_user_killed


def amount(request: DialectRequest, name: str) -> Decimal:
    """A parameter that is a decimal number. Raises: Refusal."""
    try:
        return Decimal(msgspec.convert(request.parameters[name], Amount))
    except msgspec.ValidationError as error:
        raise wrong_field(name, wrong(str(error)).errors[0].detail) from None


async def orders(request: DialectRequest, **query: object) -> AsyncIterator[c.Order]:
    """Yield the account's orders in steps. `query` has parameters of `GET /v1/orders`."""
    wanted = convert(_with_defaults(request, query), order_lists.OrdersWanted, strict=False)
    async for order in order_lists.all_orders(request.call, wanted):
        if request.needs_complete_orders:
            request.call.venue.recovery.require_complete(order)
        yield order


async def executions(request: DialectRequest) -> AsyncIterator[c.Execution]:
    """Yield the account's executions in steps."""
    cursor: str | None = "0"
    while cursor is not None:
        query = _with_defaults(request, {"limit": c.PAGE_ROWS_MAX, "cursor": cursor})
        page = await request.perform(c.Executions, "GET /v1/executions", query=query)
        async for execution in in_steps(page.executions):
            yield execution
        cursor = page.next


def _with_defaults(request: DialectRequest, query: dict[str, object]) -> dict[str, object]:
    """A list starts at the last reset, and has the request's symbol if there is one."""
    if not query.get("open") and (reset_ns := request.call.venue.reset_ns()):
        query["since"] = write_time(reset_ns + 1)
    if "symbol" in request.parameters:
        query["symbol"] = request.parameters["symbol"]
    return query


def check_not_reset(request: DialectRequest, order: c.Order) -> None:
    """Treat an order from before the last reset as unknown. Raises: Refusal."""
    reset_ns = 0 if Decimal(order.leaves_qty) else request.call.venue.reset_ns()
    if reset_ns and (read_time(order.created_at) or 0) <= reset_ns:
        raise Refusal("NOT_FOUND", f"order {order.order_id} was entered before the last reset")


async def open_orders(request: DialectRequest) -> list[c.Order]:
    return [one async for one in orders(request, open=True)]


async def catch_up(request: DialectRequest) -> None:
    """Return when the gateway knows the outcome of every request that the log already has.

    A query by client order ID passes through the log, whatever the ID is. Raises: Refusal.
    """
    try:
        query = {"client_order_id": f"made-{uuid4().hex}"}
        await request.perform(c.Order, "GET /v1/orders/by-client-order-id", query=query)
    except Refusal as refusal:
        if refusal.code != "NOT_FOUND":
            raise
