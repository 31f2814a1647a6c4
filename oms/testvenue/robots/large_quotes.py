"""One large bid and one large offer in a stock of a paper venue, behind the ordinary quotes.

Called by `paper_crowd.py`. Every better quote of any user lies between the two, so no market order
trades further from the best quote than the two are from each other. The quotes stay open at the end
of a day. One trader owns both, so the venue applies their changes in order, and that trader's
position only mirrors what the other users hold.
"""

import contextlib
from typing import Final

from oms.bounds import ORDER_QTY_MAX
from oms.client.errors import SessionClosed
from oms.client.orders import Order, OrderState
from oms.client.prices import PriceUnits
from oms.client.terms import Terms
from oms.messages.enums import Phase, Side
from oms.messages.views import AccountView, InstrumentView
from oms.messages.words import MONEY_DIGITS
from oms.testvenue.robots.market import Quoted
from oms.testvenue.robots.robot import Robot

VALUE_MAX: Final = 1_000_000_000 * 10**MONEY_DIGITS  # This is the value of each side.
ORDERS_MAX: Final = 24  # A side has several orders if the owner's limits require that.
WIDTH_BPS: Final = 24  # The two quotes are one tick and at most this fraction of the price apart.
WIDTH_TICKS_MAX: Final = 25
_DRIFT_TICKS_MIN: Final = 2
_RENEWED_BELOW: Final = 0.75  # A side is renewed when less than this part of it is left.
_PAUSE_TURNS_MAX: Final = 16
_OVERNIGHT: Final = Terms(lives_s=7 * 86_400)


class LargeQuotes:
    """The quotes of one stock. `stock_count` stocks share the cash of the owner's `account`."""

    def __init__(
        self, owner: Robot, quoted: Quoted, account: AccountView, stock_count: int
    ) -> None:
        self._owner = owner
        self._quoted = quoted
        self._account = account
        self._value = min(VALUE_MAX, account.cash // (2 * stock_count + 1))
        self._view: InstrumentView | None = None  # It is None while the stock does not trade.
        self._client: object = None
        self._orders: dict[Side, list[Order]] = {Side.BUY: [], Side.SELL: []}
        self._prices = {Side.BUY: 0, Side.SELL: 0}
        self._center = 0
        self._pause_turns = self._turns_to_wait = 0

    def turn(self, view: InstrumentView) -> None:
        """Renew the quotes by a new directory. After a rejection, the attempts become rarer."""
        self._view = view if view.phase == Phase.CONTINUOUS else None
        orders = self._all_orders()
        if self._view is None or all(one.state is OrderState.LIVE for one in orders):
            self._pause_turns = self._turns_to_wait = 0
        if self._turns_to_wait:
            self._turns_to_wait -= 1
            return
        if any(one.state is OrderState.REJECTED for one in orders):
            self._turns_to_wait = self._pause_turns
            self._pause_turns = min(2 * self._pause_turns + 1, _PAUSE_TURNS_MAX)
        self.renew()

    def renew(self) -> None:
        """Replace each side that is at an outdated price or has lost much of its quantity."""
        view = self._view
        if view is None or not (self._quoted.is_traded and self._owner.is_trading):
            return
        if self._client is not self._owner.client:
            self._adopt_orders()
        self._follow_price()
        bid = self._prices[Side.BUY]
        would_cross = any(one.is_open and one.price <= bid for one in self._orders[Side.SELL])
        with contextlib.suppress(SessionClosed):  # The day is over.
            for side in (Side.SELL, Side.BUY) if would_cross else (Side.BUY, Side.SELL):
                self._renew_side(side, view)

    def follow_fill(self, order: Order) -> None:
        """React to a fill of any simulated trader's resting order in this stock.

        A limit order can be larger than the ordinary quotes within its limit, and so can a market
        order whose limit is the account's cash. If such an order has used up a quote, an
        immediate-or-cancel order at the price of that quote fills the remainder.
        """
        view = self._view
        if view is None or not (self._quoted.is_traded and self._is_intact()):
            return
        if order in self._orders.get(order.side, ()):
            self.renew()
        elif not order.is_open and self._prices[Side.BUY] < order.price < self._prices[Side.SELL]:
            qty = self._quantities(order.price, view)[0]
            with contextlib.suppress(SessionClosed):
                self._owner.enter(self._quoted.symbol, order.side, qty, order.price, "IOC")

    def _is_intact(self) -> bool:
        """Whether only fills have changed the quotes. A split or a dividend changes the prices."""
        return all(
            one.state in {OrderState.PENDING, OrderState.LIVE, OrderState.FILLED}
            and one.price == self._prices[side]
            for side, orders in self._orders.items()
            for one in orders
        )

    def _all_orders(self) -> list[Order]:
        return [*self._orders[Side.BUY], *self._orders[Side.SELL]]

    def _adopt_orders(self) -> None:
        """Take over the orders of an earlier login, which would otherwise pin the price."""
        client = self._client = self._owner.client
        orders = client.session.orders.open_orders()
        own = [one for one in orders if one.symbol.strip() == self._quoted.symbol]
        self._orders = {side: [one for one in own if one.side is side] for side in self._orders}

    def _follow_price(self) -> None:
        price, tick = self._quoted.fair_price, self._quoted.tick_size
        width = min(1 + price * WIDTH_BPS // 10_000 // tick, WIDTH_TICKS_MAX)
        if not self._center or abs(price - self._center) > max(width // 3, _DRIFT_TICKS_MIN) * tick:
            bid = max(price - width // 2 * tick, tick)
            self._center, self._prices = price, {Side.BUY: bid, Side.SELL: bid + width * tick}

    def _renew_side(self, side: Side, view: InstrumentView) -> None:
        """The new orders precede the cancels, so the side is never empty."""
        price, symbol = PriceUnits(self._prices[side]), self._quoted.symbol
        quantities = self._quantities(price, view)
        earlier = [one for one in self._orders[side] if one.is_open]
        left = sum(one.order_qty - one.cum_qty for one in earlier)
        if left >= _RENEWED_BELOW * sum(quantities) and all(one.price == price for one in earlier):
            return
        self._orders[side] = [
            self._owner.enter(symbol, side, qty, price, "DAY", terms=_OVERNIGHT)
            for qty in quantities
        ]
        for order in earlier:
            self._owner.cancel(order)

    def _quantities(self, price: int, view: InstrumentView) -> list[int]:
        """Divide the value of a side into orders that the owner's limits allow."""
        total = self._value // price
        largest = min(
            view.in_shares(self._account.max_order_qty),
            self._account.max_order_value // (2 * price),  # A sale can be valued above its limit.
            ORDER_QTY_MAX,
            total,
        )
        qty = max(largest - largest % view.lot_size, view.lot_size)
        return [qty] * min(max(total // qty, 1), ORDERS_MAX)
