"""Reads the holdings of the login's account and their previous closes, for Alpaca's dialect.

`gateways/api/prices/holdings.py` has the calculation. Alpaca's figures cannot be null, so they are
estimated where the gateway lacks data, and the response is marked if it can lack an action.
"""

from collections.abc import Awaitable, Callable, Sequence
from decimal import Decimal
from functools import partial, wraps

from oms.gateways.api.prices import previous_close
from oms.gateways.api.prices.holdings import Holding, holdings_of, read_between_actions
from oms.gateways.dialects import incomplete, queries
from oms.gateways.dialects.table import DialectRequest
from oms.messages.views import AccountView

_Query = Callable[[DialectRequest], Awaitable[object]]


def between_actions(query: _Query) -> _Query:
    """Repeat a query if a corporate action takes effect while it runs.

    The response is marked if the gateway cannot know all earlier actions.
    """

    @wraps(query)
    async def repeated(request: DialectRequest) -> object:
        venue = request.call.venue
        response = await read_between_actions(venue, partial(query, request))
        if await venue.recovery.may_lack_actions():
            return incomplete.marked(request, response, "adjustments for corporate actions")
        return response

    return repeated


async def account_view(request: DialectRequest) -> tuple[AccountView, int]:
    """The login's account, and the last event that it includes. Raises: Refusal."""
    venue = request.call.venue
    account_id = venue.accounts.id_of(request.call.asker, queries.own_account(request))
    return await venue.questions.account(account_id)


async def read_holdings(request: DialectRequest) -> tuple[AccountView, int, list[Holding]]:
    """The login's account, the last event that it includes, and what it holds or has traded today.

    Raises: Refusal.
    """
    content = await queries.account_content(request, queries.own_account(request))
    account, seq = await account_view(request)
    return account, seq, await holdings_of(request.call.venue, content.history, account, seq)


async def previous_closes(request: DialectRequest, holdings: Sequence[Holding]) -> list[Decimal]:
    """For each holding, the last price before today, or else the reference price.

    Raises: Refusal.
    """
    views = [one.instrument for one in holdings]
    prices = await previous_close.previous_closes(request.call.venue, views, is_exact=False)
    return [price or Decimal(0) for price in prices]
