"""Books of a market in memory: what `oms.client.MarketData` makes of it is what the engine has."""

import numpy as np

from oms.lab import Market


def levels(side):
    return [(one.price, one.qty, one.order_count) for one in side]


def test_the_book_is_the_engines():
    market = Market(robots=200)
    with market.market_data("ALDER") as data, market.client() as client:
        client.sleep(3)
        book = data.next(0)
        assert book is data["ALDER"]
        while data.next(0):
            pass
        now = market.book("ALDER", 1_000)
        assert (book.bids.tolist(), book.asks.tolist()) == (levels(now.bids), levels(now.asks))
        assert book.trades["qty"].sum() == book.volume > 0
        assert np.all(book.orders["qty"] > 0)


def test_it_is_told_when_it_has_arrived():
    market = Market(latency_ms=(0, 50))
    with market.market_data() as data, market.client() as client:
        while data.next(0):  # all are listed
            pass
        order = client.enter("ALDER", "BUY", 10, "80.00")
        client.sleep(0.04)
        assert data.next(0) is None
        assert data.next(1).best == (800_000, 10, 0, 0)
        order.outcome(timeout=1)


def test_trades_are_not_copied_and_earlier_arrays_stay_as_they_were():
    market = Market(robots=500)
    with market.market_data("ALDER") as data:
        earlier = []
        for _ in range(20):
            market.sleep(0.5)
            while data.next(0):
                pass
            book = data["ALDER"]
            earlier.append((book.trades, book.trades_since(0)))
        assert len(earlier[0][0]) * 4 < len(book.trades)
        assert all(trades.tobytes() == then for trades, then in earlier)
        assert np.shares_memory(book.trades, book.trades)
        assert not book.trades.flags.writeable
