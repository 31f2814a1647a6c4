"""ITCH: the books that the client's `MarketData` builds from the publisher's stream."""

from oms.client.market_data import MarketData
from oms.lab.feed import ItchFeed
from oms.messages.enums import OrdType, Side
from oms.messages.queue_places import stands_at
from tests.readers.truth import FOR_AUCTIONS, agree
from tests.scenarios import world

NAME = "ITCH"


class ItchReader:
    def __init__(self, stage, truth):
        self._truth = truth
        self._market = MarketData(ItchFeed(stage, 0), world.SYMBOLS)

    def restart(self):
        """A new publisher and client must arrive at the same books and trades."""
        before, self._market = (
            self._market,
            MarketData(ItchFeed(self._truth.stage, 0), world.SYMBOLS),
        )
        self.check()
        for symbol in world.SYMBOLS if self._truth.is_day_open else ():
            for name in ("orders", "bids", "asks", "trades"):
                new, old = (getattr(one[symbol], name).tolist() for one in (self._market, before))
                agree(f"{NAME} after a restart", name, new, old, symbol)

    def check(self):
        truth = self._truth
        while self._market.next(0) is not None:
            pass
        if not truth.is_day_open:  # The stream has ended with the day.
            return
        for of, symbol in enumerate(world.SYMBOLS, 1):
            book = self._market[symbol]
            views = [view for view in truth.live.values() if view.instrument_id == of]
            self._check_orders(book, [view for view in views if _is_displayed(view)])
            if book.prices[0] and truth.is_priced_by_trade(of):
                last_price = truth.instruments[of].last_price
                agree(NAME, "the last price", book.prices[0], last_price, symbol)

    def _check_orders(self, book, views):
        shown = {number: (side, price, qty) for number, price, qty, side in book.orders.tolist()}
        expected = {view.public_id or view.order_id: view for view in views}
        agree(NAME, "the displayed orders", sorted(shown), sorted(expected), book.symbol)
        for number, view in expected.items():
            side, price, qty = shown[number]
            about = f"order {view.order_id}"
            agree(NAME, "the side", side == b"BUY", view.side == Side.BUY, about)
            agree(NAME, "the price", price, stands_at(view), about)
            if not view.display_qty:  # The levels below cover the displayed part of an iceberg.
                agree(NAME, "the quantity", qty, view.leaves_qty, about)
        of = world.instrument_id(book.symbol)
        if any(
            _is_for_auction(one) for one in self._truth.live.values() if one.instrument_id == of
        ):
            return  # The engine's levels then include orders that ITCH does not display.
        levels = self._truth.stage.engine.book(of, 256)
        for found, side in ((book.bids, levels.bids), (book.asks, levels.asks)):
            expected = [(one.price, one.qty, one.order_count) for one in side]
            agree(NAME, "the levels", found.tolist(), expected, book.symbol)


def _is_for_auction(view):
    return view.ord_type == OrdType.MARKET or view.time_in_force in FOR_AUCTIONS


def _is_displayed(view):
    is_public = not (view.is_hidden or view.is_dormant or _is_for_auction(view))
    return stands_at(view) and is_public
