"""What a newcomer sees of an order and of a book in the lab."""

import copy

import jedi
import msgspec
import pandas as pd
import polars as pl

from oms.client import PriceUnits
from oms.lab import LevelView, Market


def test_the_price_of_a_level_can_be_sent_back():
    market = Market()
    client = market.client()
    client.enter("ALDER", "BUY", 100, "107.50").outcome()
    book = market.book("ALDER")
    (level,) = book.bids
    assert (type(level.price), level.price.text) == (PriceUnits, "107.50")
    client.enter("ALDER", "BUY", 50, level.price).outcome()
    assert market.book("ALDER").bids == [LevelView(1_075_000, 150, 2)]

    plain = LevelView(1_075_000, 100, 1)
    assert (plain, hash(plain), repr(plain)) == (level, hash(level), repr(level))
    assert msgspec.json.encode(level) == b"[1075000,100,1]"
    assert copy.deepcopy(book) == book
    for frame in (pd.DataFrame(book.bids), pl.DataFrame(book.bids)):
        assert list(frame["price"]) == [1_075_000]


def test_completion_offers_the_members_of_an_order():
    order = Market().client().enter("ALDER", "BUY", 100, "107.50")
    source = "from oms.client import Order\nOrder(1)."
    in_editor = {one.name for one in jedi.Script(source).complete()}
    for offered in (in_editor, set(dir(order))):
        assert {"leaves_qty", "avg_price", "result"} <= offered
