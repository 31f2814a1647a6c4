"""A Databento file has no trading phases, so calls are inferred from its crossed books."""

from oms.lab import Market
from tests.unit.lab.level_days import START_S, buy


def crossed_day(until):
    """A bid crosses the ask from second 5 until that ask is canceled."""
    records = [
        (0, "R", "N", 0, 0, 0),
        (0, "A", "B", 100.25, 500, 1), (0, "A", "A", 100.5, 500, 2), (0, "A", "A", 101.0, 500, 3),
        (5, "A", "B", 100.5, 20, 4), (until, "C", "A", 100.5, 500, 2), (9, "A", "B", 99.0, 1, 5),
    ]  # fmt: skip
    rows = [((START_S + second) * 10**9, *rest) for second, *rest in records]
    names = "ts_event", "action", "side", "price", "size", "order_id"
    return Market.day({name: [row[at] for row in rows] for at, name in enumerate(names)})


def test_a_book_that_is_crossed_within_one_event_is_not_in_a_call():
    run = crossed_day(until=5).backtest(buy)
    assert (run.summary.fills, run.warnings, run.day.best) == (1, (), (1_005_000, 1_010_000))
    assert "halts and calls" not in str(run.report)


def test_no_order_is_filled_before_the_opening_call():
    day = crossed_day(until=6)
    assert "halts and calls" in str(day.agreements[0])
    fills = day.backtest(buy).fills
    assert (list(fills["price"]), fills["time"][0].second) == ([101.0], 6)
    assert day.backtest(buy, after=7).warnings == ()
