"""Explains why a market order was not filled in its auction.

Called by `explain.py`, which passes the auction trades and the order's worst price.
"""

from collections.abc import Callable

from oms._core.engine import Engine
from oms.messages.enums import OrdType, Side
from oms.messages.event_records import Event
from oms.messages.order import OrderState


class Collar:
    """The worst price at which a market order may trade, and the price of its auction."""

    def __init__(self, order: OrderState, price_text: Callable[[int], str]) -> None:
        self.worst_price = 0
        self._order, self._price_text = order, price_text
        self._auction_price = 0

    def note_auction(self, event: Event) -> None:
        if event.instrument_id == self._order.instrument_id:
            self._auction_price = event.price

    def note_release(self, event: Event) -> None:
        self.worst_price, self._auction_price = event.price, 0

    def cause_of_cancel(self, engine: Engine) -> str:
        """The price that was outside the collar at the end of the auction, or "" if none was."""
        if self._order.ord_type != OrdType.MARKET or not self.worst_price:
            return ""
        is_buy = self._order.side == Side.BUY
        prices = {"the auction price": self._auction_price}
        book = engine.book(self._order.instrument_id, 1)
        if book and (others := book.asks if is_buy else book.bids):
            prices[f"the best remaining {'ask' if is_buy else 'bid'}"] = others[0].price
        for name, price in prices.items():
            if price and (price > self.worst_price if is_buy else price < self.worst_price):
                return (
                    f"{name} of {self._price_text(price)} was outside the collar or price band,"
                    f" which limited this market order to {self._price_text(self.worst_price)}"
                )
        return ""
