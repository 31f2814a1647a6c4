"""The routes under `/v1/test/counterparty`, with which a test decides what happens to an order.

They are test controls like those of `control_routes.py`, which checks the caller and passes each
request to the venue's control process.
"""

from collections.abc import Awaitable, Callable
from typing import Final

import msgspec

from oms.gateways.api.calls import Answer, Call, Route
from oms.testvenue.controls import Control
from oms.testvenue.counterparty import bodies

Ask = Callable[[Call, Control, type[msgspec.Struct]], Awaitable[Answer]]
_ORDER: Final = bodies.CounterpartyOrder


class CounterpartyRoutes:
    """`problems` are the error codes that each route can return."""

    def __init__(self, ask: Ask, problems: tuple[str, ...]) -> None:
        self._ask = ask
        table = (
            ("fill", self._fill, bodies.CounterpartyFillRequest, _ORDER),
            ("cancel", self._cancel, bodies.CounterpartyTarget, _ORDER),
            ("bust", self._bust, bodies.CounterpartyBustRequest, _ORDER),
            ("reject", self._reject, bodies.CounterpartyRejectRequest, _ORDER),
            ("quote", self._quote, bodies.CounterpartyQuoteRequest, bodies.CounterpartyQuotes),
            (
                "withdraw", self._withdraw, bodies.CounterpartyWithdrawRequest,
                bodies.CounterpartyWithdrawal,
            ),
        )  # fmt: skip
        self.routes = tuple(
            Route(
                "POST", f"/v1/test/counterparty/{name}", handle, answers, takes, problems=problems
            )
            for name, handle, takes, answers in table
        )

    async def _fill(self, call: Call) -> Answer:
        """Fill an order on a test venue, completely or in part.

        The counterparty trades with exactly this order, at the price at which it rests. If that is
        not possible, nothing trades, and `reason` in the error `WRONG_STATE` has the cause, such as
        `ORDER_AHEAD`. Only for administrators.
        """
        return await self._ask(call, "counterparty-fill", _ORDER)

    async def _cancel(self, call: Call) -> Answer:
        """Cancel an order on a test venue without a request from its owner.

        Only for administrators.
        """
        return await self._ask(call, "counterparty-cancel", _ORDER)

    async def _bust(self, call: Call) -> Answer:
        """Bust one of an order's trades with the counterparty.

        The busted quantity does not reopen. Only for administrators.
        """
        return await self._ask(call, "counterparty-bust", _ORDER)

    async def _reject(self, call: Call) -> Answer:
        """Reject the next request to cancel or replace an order on a test venue.

        The order stays open, and requests for other orders are not affected. Only for
        administrators.
        """
        return await self._ask(call, "counterparty-reject", _ORDER)

    async def _quote(self, call: Call) -> Answer:
        """Place bids or offers of the counterparty.

        They provide the liquidity for market, IOC and FOK orders, and for auctions. Either all of
        them rest or none does. Only for administrators.
        """
        return await self._ask(call, "counterparty-quote", bodies.CounterpartyQuotes)

    async def _withdraw(self, call: Call) -> Answer:
        """Cancel the bids and offers of the counterparty.

        Only for administrators.
        """
        return await self._ask(call, "counterparty-withdraw", bodies.CounterpartyWithdrawal)
