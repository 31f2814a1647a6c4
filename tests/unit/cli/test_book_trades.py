"""How `oms book` labels the latest trades."""

from types import SimpleNamespace
from zoneinfo import ZoneInfo

import numpy as np

from oms.cli.book import _ladder


def test_a_bust_is_not_shown_as_an_auction():
    trades = [
        (1, 0, 1, 500_000, 20, b"BUY"),
        (2, 0, 2, 500_000, 5, b""),
        (3, 0, 1, 500_000, -20, b""),
    ]
    book = SimpleNamespace(
        symbol="OAK", phase="CONTINUOUS", prices=(0, 0, 0), volume=5, asks=np.empty(0),
        bids=np.empty(0), trades=np.array(trades, dtype="i8,i8,i8,i8,i8,S4"),
    )  # fmt: skip
    lines = _ladder(book, 10, 0, 0, ZoneInfo("Europe/Berlin")).splitlines()[2:]
    assert all(line.startswith("1970-01-01 01:00:00.000 Europe/Berlin ") for line in lines)
    shown = [line.split()[3:5] for line in lines]
    assert shown == [["BUST", "-20"], ["AUCTION", "5"], ["BUY", "20"]]
