"""Feeds of price levels as exchanges send them: snapshots, and trades that do not fit."""

import random

import pytest

from oms.replay.recording import read
from tests.unit.replay.formats.level_data import SNAPSHOT, START_US, books_of, tardis, told

NO_TRADES = {"time": [], "side": [], "price": [], "size": []}


def snapshots(*messages):
    """Each message has its exchange time and its arrival in milliseconds, its bids and its asks."""
    rows = [
        (START_US + sent * 1_000, START_US + arrived * 1_000, True, side, price, 1)
        for sent, arrived, bids, asks in messages
        for side, prices in (("bid", bids), ("ask", asks))
        for price in prices
    ]
    names = "timestamp", "local_timestamp", "is_snapshot", "side", "price", "amount"
    return read(dict(zip(names, map(list, zip(*rows, strict=True)), strict=True)), trades=NO_TRADES)


@pytest.mark.parametrize(
    ("later", "prices"),
    [
        pytest.param([(5, 6, [9], [12])], [9, 12], id="a later snapshot"),
        pytest.param([(0, 6, [9], [11])], [9, 11], id="the same exchange time"),
        pytest.param([(1, 1, [9], [11])], [9, 11], id="the same arrival"),
        pytest.param([(5, 6, [9], [])], [9], id="an empty side"),
        pytest.param([(0, 2, [9], [12])], [9, 10, 11, 12], id="a second page"),
        pytest.param([(5, 6, [9], []), (7, 8, [], [12])], [9, 12], id="a message for each side"),
        pytest.param(
            [(5, 6, [8], []), (3, 6, [9], []), (4, 6, [], [12])], [8, 9, 12], id="times of levels"
        ),
    ],
)
def test_each_snapshot_replaces_the_book(later, prices):
    day = snapshots((0, 1, [10], [11]), *later)
    *_, book = books_of(day.messages).values()
    assert sorted(day.units.price(price) for _, price in book) == prices
    assert day.units.price(day.best["bid"][-1]) == max(one for one in prices if one <= 10)


def test_a_snapshot_that_is_repeated_in_parts_changes_nothing():
    assert told(snapshots((0, 1, [10], [11]), (5, 6, [10], []), (7, 8, [], [11]))) == []


def faults(folder, trade, seconds):
    book = [*SNAPSHOT, *(f"{second}000 false bid 100 {5 + second}" for second in range(1, 600))]
    return tardis(folder, book, [f"{second}000 x {trade} 1" for second in seconds]).faults


@pytest.mark.parametrize(
    ("trade", "seconds", "text"),
    [
        ("buy 100", range(1, 600), "only 0 of 599 trades met displayed quantity, and their sides"),
        ("unknown 100", range(1, 600), "check the sides, prices and times"),
        ("sell 100", range(1, 50), "no trades from 2024-05-01 10:00:49 to 2024-05-01 10:09:59 UTC"),
        ("sell 100", range(300, 600), "no trades from 2024-05-01 10:00:00 to 2024-05-01 10:05:00"),
        ("sell 100", [*range(1, 200), *range(400, 600)], "during 34% of the book's updates"),
    ],
)
def test_trades_that_do_not_fit_the_levels_are_a_fault(tmp_path, trade, seconds, text):
    (fault,) = faults(tmp_path, trade, seconds)
    assert text in fault


@pytest.mark.parametrize("count", [0, 1, 5, 12, 40, 500])
def test_rare_trades_are_no_fault(tmp_path, count):
    assert faults(tmp_path, "sell 100", random.Random(count).sample(range(1, 600), count)) == ()
