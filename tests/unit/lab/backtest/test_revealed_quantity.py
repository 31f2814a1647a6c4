"""Quantity that a snapshot repeats, or that comes into view, is older than a strategy's order."""

import pytest

from oms.lab import Market

START_S = 1_714_557_600
WARNING = "beyond the levels"


def bid(s, away, after=1):
    s.step(seconds=after)
    s.buy(s.bid - away, 10)


def written(path, rows):
    path.write_text("".join(",".join(map(str, row)) + "\n" for row in rows))
    return path


@pytest.mark.parametrize(("size", "ahead"), [(500, 500), (300, 300), (600, 0)])
@pytest.mark.parametrize(("flags", "has_clear"), [(32, True), (0, True), (32, False)])
def test_an_order_in_a_snapshot_keeps_its_place_unless_it_grew(
    tmp_path, size, ahead, flags, has_clear
):
    records = [
        (-1, "R", "N", "", 0, 0, 0),
        (0, "A", "B", 100.25, 500, 1, 0), (0, "A", "A", 100.5, 500, 2, 0),
        *[(5, "R", "N", "", 0, 0, flags)] * has_clear,
        (0, "A", "B", 100.25, size, 1, flags), (0, "A", "A", 100.5, 500, 2, flags),
        (6, "A", "B", 99.5, 1, 3, 0), (9, "A", "B", 99.5, 1, 4, 0),
    ]  # fmt: skip
    header = ("ts_event", "action", "side", "price", "size", "order_id", "flags")
    rows = [((START_S + time) * 10**9, *rest) for time, *rest in records]
    s = Market.day(written(tmp_path / "mbo.csv", [header, *rows])).strategy()
    s.step(seconds=1)
    order = s.buy(s.bid, 10)
    s.step(seconds=7)
    assert s.ahead(order) == ahead


@pytest.mark.filterwarnings(f"ignore:.*{WARNING}")
def test_a_fill_below_the_ten_levels_has_a_warning():
    bids = [(round(100 - level / 100, 2), 500) for level in range(11)]
    records = [
        (0, "A", "B", 100.0, 500, bids), (3, "C", "B", 100.0, 500, bids[1:]),
        (5, "C", "B", 99.91, 500, bids[10:]), (6, "T", "A", 99.9, 100, bids[10:]),
        (6, "C", "B", 99.9, 100, [(99.9, 400)]), (9, "C", "B", 99.9, 1, [(99.9, 399)]),
    ]  # fmt: skip
    rows = []
    for time, action, side, price, size, shown in records:
        row = {"ts_event": START_S + time, "action": action, "side": side}
        for name, levels in (("bid", shown), ("ask", [(100.01, 500)])):
            for level, pair in enumerate((levels + [(0.0, 0)] * 10)[:10]):
                row[f"{name}_px_{level:02}"], row[f"{name}_sz_{level:02}"] = pair
        rows.append(row | {"price": price, "size": size})
    day = Market.day({name: [row[name] for row in rows] for name in rows[0]})
    for away in (9, 10):
        run = day.backtest(bid, away=away)
        assert run.summary.position == 10
        assert any(WARNING in text for text in run.warnings) == (away == 10)
    assert day.backtest(bid, away=9, after=4).summary.position == 0


@pytest.fixture
def one_level(tmp_path):
    """A LOBSTER pair in which 500 shares at 99.99 come into view, and 100 of them trade."""
    messages = [
        (36000, 1, 1, 100, 1_000_000, 1), (36000, 1, 2, 100, 1_000_100, -1),
        (36003, 3, 1, 100, 1_000_000, 1), (36005, 4, 77, 100, 999_900, 1),
        (36009, 2, 2, 1, 1_000_100, -1),
    ]  # fmt: skip
    levels = [
        (9_999_999_999, 0, 1_000_000, 100), (1_000_100, 100, 1_000_000, 100),
        (1_000_100, 100, 999_900, 500), (1_000_100, 100, 999_900, 400),
        (1_000_100, 99, 999_900, 400),
    ]  # fmt: skip
    return written(tmp_path / "X_message_1.csv", messages), written(tmp_path / "book.csv", levels)


@pytest.mark.filterwarnings(f"ignore:.*{WARNING}")
def test_a_fill_below_the_levels_of_an_order_book_file_has_a_warning(one_level):
    day = Market.day(one_level[0], orderbook=one_level[1])
    for away in (0, 1):
        run = day.backtest(bid, away=away)
        assert run.summary.position == 10
        assert any(WARNING in text for text in run.warnings) == (away == 1)


@pytest.mark.filterwarnings("ignore:.*executions")
def test_an_order_that_a_message_file_never_entered_is_ahead(one_level):
    day = Market.day(one_level[0])
    assert [day.backtest(bid, away=away).summary.position for away in (0, 1)] == [10, 0]
