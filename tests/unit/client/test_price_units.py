"""A plain integer is no price, and every price that the venue returns can be sent back."""

from decimal import Decimal
from typing import get_args

import msgspec
import numpy as np
import pandas as pd
import pytest

from oms.client import Depth, PriceUnits, Trades, feed
from oms.client.orders import Executed
from oms.client.prices import price_units
from oms.client.terms import Terms
from oms.messages.market_data import BookTop
from tests.support.ouch_desk import quoted_market
from tests.unit.client.session_rig import Rig

# Every argument that takes a price.
WAYS = {
    "price": lambda session, price: session.enter("ALDER", "SELL", 10, price),
    "replace": lambda session, price: session.replace(
        session.open_orders()[0], 10, price, now_ns=0
    ),
    "stop_price": lambda session, price: session.enter(
        "ALDER", "SELL", 10, None, terms=Terms(stop_price=price)
    ),
    "trail": lambda session, price: session.enter(
        "ALDER", "SELL", 10, None, terms=Terms(trail=price)
    ),
    "peg_offset": lambda session, price: session.enter(
        "ALDER", "SELL", 10, "1", terms=Terms(peg="primary", peg_offset=price)
    ),
}


@pytest.fixture
def rig() -> Rig:
    """A live session with a resting order."""
    rig = Rig()
    rig.connect()
    rig.enter()
    rig.exchange()
    return rig


@pytest.mark.parametrize("price", [100, np.int64(100)])
@pytest.mark.parametrize("way", WAYS)
def test_a_plain_integer_is_rejected_with_both_spellings(rig, way, price) -> None:
    both = r'pass "100" for a price of 100, or PriceUnits\(100\) for 0\.01'
    with pytest.raises(ValueError, match=both):
        WAYS[way](rig.session, price)
    with pytest.raises(ValueError, match=both):
        price_units(price)
    assert rig.session.take(0) == b""
    rig.session.drafts.scales.strict_prices = False
    order = WAYS[way](rig.session, price)
    assert getattr(order.terms, way, order.price) == 100


@pytest.mark.parametrize("way", WAYS)
def test_a_price_that_states_its_unit_is_sent(rig, way) -> None:
    for price in ("90.00", Decimal("90.00"), 90.0, PriceUnits(900_000), price_units("90.00")):
        order = WAYS[way](rig.session, price)
        assert getattr(order.terms, way, order.price) == 900_000


def test_what_the_venue_says_can_be_sent_back(rig) -> None:
    """Also a tick away from it, and the middle of two."""
    session = rig.session
    stop = session.enter("ALDER", "SELL", 10, "90.00", terms=Terms(stop_price="95.00"))
    rig.exchange()
    (entered,) = (event for event in rig.events if getattr(event, "order", None) is stop)
    execution = Executed(
        seq=1,
        timestamp_ns=0,
        order=stop,
        last_qty=1,
        last_price=stop.price,
        liquidity="A",
        match_id=1,
    )
    top = BookTop("ALDER", 1, 1, 0, 899_900, 1, 900_100, 1)
    middle = (top.bid_price + top.ask_price) // 2
    assert middle == stop.price == entered.price == execution.last_price == 900_000
    for price in (
        stop.price, entered.price, stop.terms.stop_price, execution.last_price, top.bid_price,
        middle, stop.price + 100, stop.price - 100, 100 + stop.price,
    ):  # fmt: skip
        assert session.enter("ALDER", "SELL", 10, price).price == price


@pytest.mark.parametrize("message", get_args(feed.FeedMessage))
def test_every_price_of_the_feeds_reads_in_units(message) -> None:
    """Whatever message it stands in."""
    fields = {field.name: field.type for field in msgspec.structs.fields(message)}
    made = message(**{name: kind() for name, kind in fields.items()})
    for name in fields:
        is_price = (name.endswith("price") and not name.startswith("is_")) or name in {
            "trail",
            "peg_offset",
        }
        assert isinstance(getattr(made, name), PriceUnits) == is_price, name


def test_the_prices_in_rows_and_tables_can_be_sent_back() -> None:
    market = quoted_market()
    client = market.client("A")
    client.enter("AA", "BUY", 10, None).wait(1)
    data = market.market_data("AA")
    while data.next(0.1):
        pass
    book = data["AA"]
    (price, qty, _), *_ = book.asks
    depth = Depth("AA", 1, is_whole=True, bids=[], asks=[(101_000, 1, 1)])
    trades = Trades("AA", 1, [(1, 1, 1, 101_000, 1, "BUY")])
    for returned in (
        price, book.best[2], book.prices[0], book.asks[0]["price"], book.asks["price"][0],
        book.asks[:1][0][0], next(iter(book.asks["price"])), book.trades[-1]["price"],
        depth.asks[0][0], trades.trades[0][3],
    ):  # fmt: skip
        assert client.enter("AA", "SELL", 1, returned).price == 101_000
    assert not isinstance(qty, PriceUnits)
    assert type(book.asks["price"] / 10_000) is np.ndarray
    assert pd.DataFrame(book.asks)["price"].tolist() == book.asks["price"].tolist()
    assert book.asks["price"].mean() >= book.asks["price"].min() == 101_000


def test_messages_are_encoded_as_before() -> None:
    """msgspec refuses what is no plain number."""
    top = BookTop("ALDER", 1, 2, 3, 899_900, 1, 900_100, 1)
    assert msgspec.json.decode(msgspec.json.encode(top), type=BookTop) == top
    assert type(msgspec.structs.asdict(top)["bid_price"]) is int
