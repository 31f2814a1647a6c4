"""Whole numbers as prices: they count units of $0.0001, and the first one logs a warning."""

import logging
from decimal import Decimal
from typing import get_args

import msgspec
import numpy as np
import pytest

from oms.client import PriceUnits, feed, prices
from oms.client.orders import Executed
from oms.client.prices import price_units
from oms.client.terms import Terms
from oms.messages.market_data import BookTop
from tests.unit.client.session_rig import Rig

# Every argument that takes a price.
WAYS = {
    "price": lambda session, price: session.enter("ALDER", "SELL", 10, price),
    "replace": lambda session, price: session.replace(session.open_orders()[0], 10, price),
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
def rig(monkeypatch: pytest.MonkeyPatch) -> Rig:
    """A live session with a resting order, in a program that has had no warning yet."""
    monkeypatch.setattr(prices, "_has_warned", [])
    rig = Rig()
    rig.connect()
    rig.enter()
    rig.exchange()
    return rig


@pytest.mark.parametrize("price", [100, np.int64(100)])
@pytest.mark.parametrize("way", WAYS)
def test_a_bare_whole_number_is_told_once(rig, caplog, way, price) -> None:
    """With the price that it means, and what to write instead."""
    WAYS[way](rig.session, price)
    WAYS[way](rig.session, price)
    (said,) = caplog.records
    assert (said.name, said.levelno) == ("oms.client", logging.WARNING)
    assert "the integer price 100 is read in price units and means 0.0100" in said.getMessage()
    assert 'pass "0.0100" or PriceUnits(100)' in said.getMessage()


@pytest.mark.parametrize("way", WAYS)
def test_who_names_the_unit_is_told_nothing(rig, caplog, way) -> None:
    """Text, decimals, floats as they were typed, and units by their name."""
    for price in ("90.00", Decimal("90.00"), 90.0, PriceUnits(900_000), price_units("90.00")):
        WAYS[way](rig.session, price)
    assert not caplog.records


def test_what_the_venue_says_can_be_sent_back(rig, caplog) -> None:
    """Also a tick away from it, and the middle of two."""
    session = rig.session
    stop = session.enter("ALDER", "SELL", 10, "90.00", terms=Terms(stop_price="95.00"))
    rig.exchange()
    (entered,) = (event for event in rig.events if getattr(event, "order", None) is stop)
    execution = Executed(
        seq=1, timestamp_ns=0, order=stop, last_qty=1, last_price=900_000, liquidity="A", match_id=1
    )
    top = BookTop("ALDER", 1, 1, 0, 899_900, 1, 900_100, 1)
    middle = (top.bid_price + top.ask_price) // 2
    assert middle == stop.price == entered.price == execution.last_price == 900_000
    for price in (
        stop.price, entered.price, stop.terms.stop_price, execution.last_price, top.bid_price,
        middle, stop.price + 100, stop.price - 100, 100 + stop.price,
    ):  # fmt: skip
        assert session.enter("ALDER", "SELL", 10, price).price == price
    assert not caplog.records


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


def test_messages_are_encoded_as_before() -> None:
    """msgspec refuses what is no plain number."""
    top = BookTop("ALDER", 1, 2, 3, 899_900, 1, 900_100, 1)
    assert msgspec.json.decode(msgspec.json.encode(top), type=BookTop) == top
    assert type(msgspec.structs.asdict(top)["bid_price"]) is int
