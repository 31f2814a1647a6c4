"""The orders with which one simulated trader quotes and trades the prices of a path.

Called by `follower.py`. All orders go through one session, so the venue applies them in the order
in which they are sent. The methods that wait are generators, which yield until responses arrive.
"""

from collections.abc import Generator, Iterable
from typing import Final

from oms.client.links import OrderRequest
from oms.client.orders import Order, OrderState
from oms.client.prices import PriceUnits
from oms.client.quantities import QuantityUnits
from oms.client.reject_codes import RejectCode, reject_names
from oms.client.terms import NO_TERMS, Terms
from oms.messages.enums import Side
from oms.messages.views import AccountView
from oms.testvenue.price_paths.plan import ANY_RANGE
from oms.testvenue.price_paths.prices import PriceRules
from oms.testvenue.price_paths.results import PathCause, PathRejected, rejected
from oms.testvenue.robots.robot import Robot

QUOTE_QTYS: Final = (1_000, 3_000, 9_000)  # There is one for each of `plan.QUOTE_LEVELS`.
TRADE_QTY: Final = 100
_GROWTH: Final = 8  # Each further attempt to reach a price is this many times larger.
_ATTEMPTS_MAX: Final = 100
_FUNDS_PARTS: Final = 16  # One order may use this part of the trader's cash or shares.
_AUCTION_ORDERS: Final = 4  # This many of the largest orders take the other side of a gap.
_HIDDEN: Final = Terms(is_hidden=True)
_POST_ONLY: Final = Terms(is_post_only=True)
_CAUSES: Final[dict[int, PathCause]] = {
    RejectCode.MARKET_CLOSED: PathCause.MARKET_CLOSED,
    RejectCode.HALTED: PathCause.HALTED,
    RejectCode.ENTRY_OFF: PathCause.HALTED,
    RejectCode.RESTRICTED: PathCause.HALTED,
    RejectCode.BAD_ORDER_TYPE: PathCause.AUCTION,
    RejectCode.PRICE_COLLAR: PathCause.PRICE_COLLAR,
    RejectCode.BAD_PRICE: PathCause.PRICE_RANGE,
}

# A generator of this type yields the time at which it wants to continue, or RESPONSE.
Waits = Generator[int]
RESPONSE: Final = 0


class PathOrders:
    """The quotes and trades of one path."""

    def __init__(self, trader: Robot, rules: PriceRules, qty_max: int) -> None:
        self._trader = trader
        self._rules = rules
        self._qty_max = qty_max
        self._quotes: dict[Side, list[tuple[int, Order]]] = {Side.BUY: [], Side.SELL: []}
        self._unsettled: list[Order] = []  # These orders are open, or have not been checked yet.
        self._attempt: list[Order] = []  # These orders rest at the price of the latest attempt.
        self._has_traded = False
        self.candle_range = ANY_RANGE  # The quotes stay within these two prices.
        self.awaits_auction = False  # The owner of this object has yet to start the auction.

    @property
    def traded_price(self) -> int:
        """The price of the latest attempt to trade if that has succeeded, and otherwise 0."""
        filled = (one for one in self._attempt if one.price in one._fill_prices.values())
        return next((int(order.price) for order in filled), 0)

    @property
    def is_repriced(self) -> bool:
        """Whether the venue has changed the price of a quote, as a split or a dividend does."""
        quotes = (quote for side in self._quotes.values() for quote in side)
        return any(order.price != price for price, order in quotes)

    def owns(self, order: Order) -> bool:
        return order in self._unsettled

    def jump_to(self, price: int, *, is_rising: bool) -> Waits:
        """Open at this price after a gap. Raises: PathRejected.

        A post-only order at the far side shows whether another user's order lies in the gap. In
        continuous trading, such an order would trade at its own price, so it needs an auction. A
        second post-only order restores the earlier quote in that case, for market orders.
        """
        resting_side, taking_side = _sides(is_rising=is_rising)
        earlier = [at for at, _ in self._quotes[resting_side]] or self._quote_prices(
            resting_side, price
        )
        self.quote(resting_side, price)
        best = self._quote_prices(taking_side, price)[0]
        probe = self._enter(taking_side, self._quote_qty, best, "DAY", _POST_ONLY)
        restored = self._enter(resting_side, self._quote_qty, earlier[0], "DAY", _POST_ONLY)
        temporary: list[Order] = [probe, restored]
        while restored.state is OrderState.PENDING:
            yield RESPONSE
        self.check_responses()
        if not probe.is_open and not probe.cum_qty:
            temporary += yield from self._auction(price, resting_side, taking_side)
        yield from self.trade_at(price, is_rising=is_rising, replaced=temporary)

    def _auction(
        self, price: int, resting_side: Side, taking_side: Side
    ) -> Generator[int, None, list[Order]]:
        """Trade in an auction at this price. Return the orders that then quote the far side.

        The orders for the open wait outside the book, so the auction needs no time to collect them.
        Their legs become quotes as the auction ends, before any stop order that it triggers. A leg
        also cancels its entry at the end of the day, so no entry waits for another opening.
        """
        sizes = [(resting_side, self._quote_qty), (taking_side, self._quote_qty)]
        entries: list[Order] = []
        quotes: list[Order] = []
        for side, qty in sizes + [(taking_side, self._qty_max)] * _AUCTION_ORDERS:
            other = taking_side if side is resting_side else resting_side
            best = self._quote_prices(other, price)[0]
            entry, leg = self._trader.client.link(
                self._request(side, qty, price, "AT_THE_OPEN"),
                [self._request(other, self._quote_qty, best, "DAY")],
            ).orders
            self._unsettled += (entry, leg)
            entries.append(entry)
            quotes.append(leg)
        deepest = self._quote_prices(resting_side, price)[-1]
        if deepest == price:  # At that price, the order would take part in the auction.
            deepest = self._behind(resting_side, price)
        reserve = self._enter(resting_side, self._qty_max, deepest, "DAY", _HIDDEN)
        while reserve.state is OrderState.PENDING:
            yield RESPONSE
        self.check_responses()
        self._attempt, self.awaits_auction = entries, True
        while any(entry.is_open for entry in entries):
            yield RESPONSE
        self.awaits_auction = False
        if not self.traded_price:
            raise rejected(
                PathCause.TRADER_LIMIT,
                f"the auction did not open at {self._rules.to_decimal(price)}, because the orders"
                f" of {self._trader.name} were too small or were canceled",
            )
        return [*quotes, reserve]

    def trade_at(self, price: int, *, is_rising: bool, replaced: Iterable[Order] = ()) -> Waits:
        """Trade at exactly this price, and move the quotes around it. Raises: PathRejected.

        Both sides are quoted around the price first, because the trade triggers stop orders on one
        side and if-touched orders on the other. A hidden reserve fills stop orders that are larger
        than the quotes. An order then rests at the price, and a fill-or-kill order takes it. Unlike
        an immediate-or-cancel order, that order starts no auction if a price band stops it.
        """
        resting_side, taking_side = _sides(is_rising=is_rising)
        self.quote(resting_side, price)
        deepest = self._quote_prices(resting_side, price)[-1]
        reserve = self._enter(resting_side, self._qty_max, deepest, "DAY", _HIDDEN)
        qty = TRADE_QTY * self._trader.size_factor
        for _ in range(_ATTEMPTS_MAX):
            self._advance(taking_side, price)
            self._cancel(replaced)
            resting = self._enter(resting_side, qty, price, "DAY")
            quotes = self._quotes[resting_side]  # At the edge of a candle, they come first.
            self._attempt = [resting, *(order for at, order in quotes if at == price)]
            taking = self._enter(taking_side, qty, price, "FOK")
            while taking.is_open:
                yield RESPONSE
            self.check_responses()
            if resting.is_open and not resting.cum_qty and not taking.cum_qty:
                raise self._untradable(price)
            self._trader.client.cancel(resting)
            if self.traded_price:
                self._has_traded = True
                self.quote(taking_side, price)
                self.quote(resting_side, price)
                self._cancel([reserve])
                return
            qty = min(qty * _GROWTH, self._qty_max)
        raise rejected(
            PathCause.TRADER_LIMIT,
            f"other users' orders before the price {self._rules.to_decimal(price)} are larger than"
            f" {_ATTEMPTS_MAX} orders of {self._trader.name}",
        )

    def _advance(self, side: Side, price: int) -> None:
        """Move the quotes that are behind a new price up to it, past the orders of other users.

        One large hidden order trades with those orders, which could use up the quotes. Its
        remainder rests until the quotes are in place, and fills whatever these trades trigger.
        """
        clearing = self._enter(side, self._qty_max, self._behind(side, price), "DAY", _HIDDEN)
        self.quote(side, price)
        self._cancel([clearing])

    def quote(self, side: Side, price: int) -> None:
        """Quote one side next to a price. The best price changes once, and the side stays full."""
        prices, earlier = self._quote_prices(side, price), self._quotes[side]
        if [at for at, order in earlier if order.is_open and not order.cum_qty] != prices:
            self._quotes[side] = [
                (at, self._enter(side, qty * self._trader.size_factor, at, "DAY"))
                for at, qty in zip(prices, QUOTE_QTYS, strict=True)
            ]
            self._cancel(order for _, order in reversed(earlier))

    def _quote_prices(self, side: Side, price: int) -> list[int]:
        """A candle that has only one price leaves no room for both sides, so its asks lie above."""
        low, high = self.candle_range
        high = max(high, self._behind(Side.SELL, low))
        prices = []
        for _ in QUOTE_QTYS:
            price = min(max(self._behind(side, price), low), high)
            prices.append(price)
        return prices

    def _behind(self, side: Side, price: int) -> int:
        return self._rules.next_price(price, -1 if side is Side.BUY else 1)

    def withdraw(self, side: Side) -> None:
        self._cancel(order for _, order in reversed(self._quotes[side]))
        self._quotes[side] = []

    def withdraw_all(self) -> None:
        self.awaits_auction = False
        self._cancel(self._unsettled)

    def settle(self) -> Waits:
        """Wait until the current quotes are the only open orders. Raises: PathRejected."""
        quotes = [order for side in self._quotes.values() for _, order in side]
        while any(
            order.state is OrderState.PENDING or (order.is_open and order not in quotes)
            for order in self._unsettled
        ):
            yield RESPONSE
        self.check_responses()

    def check_responses(self) -> None:
        """Raises: PathRejected if the venue has rejected an order."""
        for order in self._unsettled:
            if order.state is OrderState.REJECTED:
                raise rejected(
                    _CAUSES.get(order.reject_reason, PathCause.TRADER_LIMIT),
                    f"the venue rejected an order of {self._trader.name} to"
                    f" {order.side.name.lower()} at {self._rules.to_decimal(order.price)}:"
                    f" {reject_names(order.reject_reason)}",
                )
        self._unsettled = [order for order in self._unsettled if order.is_open]

    def _untradable(self, price: int) -> PathRejected:
        """The venue gives no reason for a killed order. Self-trade prevention shows at once."""
        at, symbol = self._rules.to_decimal(price), self._rules.symbol
        if self._has_traded:
            return rejected(PathCause.PRICE_BAND, f"{at} is outside a price band of {symbol}")
        return rejected(
            PathCause.TRADER_LIMIT,
            f"{self._trader.name} cannot trade with itself at {at}: its account has self-trade"
            f" prevention, or the last price of {symbol} is outside a price band",
        )

    @property
    def _quote_qty(self) -> int:
        return sum(QUOTE_QTYS) * self._trader.size_factor

    def _allowed(self, qty: int) -> int:
        return min(qty + -qty % self._rules.view.lot_size, self._qty_max)

    def _request(self, side: Side, qty: int, price: int, tif: str) -> OrderRequest:
        units = QuantityUnits(self._allowed(qty))
        return OrderRequest(self._rules.symbol, side, units, PriceUnits(price), tif=tif)

    def _enter(self, side: Side, qty: int, price: int, tif: str, terms: Terms = NO_TERMS) -> Order:
        order = self._trader.enter(
            self._rules.symbol, side, self._allowed(qty), PriceUnits(price), tif, terms=terms
        )
        self._unsettled.append(order)
        return order

    def _cancel(self, orders: Iterable[Order]) -> None:
        for order in orders:
            self._trader.client.cancel(order)


def _sides(*, is_rising: bool) -> tuple[Side, Side]:
    """Return the side that retreats before the price, and the side that follows it."""
    return (Side.SELL, Side.BUY) if is_rising else (Side.BUY, Side.SELL)


def largest_order_qty(account: AccountView, rules: PriceRules, highest_price: int) -> int:
    """Return the largest quantity that the trader can use at each price. Raises: PathRejected."""
    view = rules.view
    price = highest_price + len(QUOTE_QTYS) * rules.tick_at(highest_price)
    cash = sum(
        balance.buying_power
        for balance in account.balances
        if balance.currency_id == view.currency_id
    )
    shares = sum(
        position.qty
        for position in account.positions
        if position.instrument_id == view.instrument_id
    )
    limits = {
        "maximum order quantity": view.in_shares(account.max_order_qty),
        "maximum order value": account.max_order_value // price,
        "cash": cash // price // _FUNDS_PARTS,
        "position": (shares + view.in_shares(account.short_limit)) // _FUNDS_PARTS,
        "position limit": (view.in_shares(account.long_limit) - shares) // _FUNDS_PARTS,
    }
    name, qty = min(limits.items(), key=lambda limit: limit[1])
    if qty < view.lot_size:
        raise rejected(
            PathCause.TRADER_LIMIT,
            f"the simulated trader's {name} is too small to quote {rules.symbol} at"
            f" {rules.to_decimal(highest_price)}",
        )
    return qty - qty % view.lot_size
