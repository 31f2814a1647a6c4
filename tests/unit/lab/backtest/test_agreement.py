"""An agreement counts only what was compared, and notices a replay that differs from its file."""

import pytest

from oms.errors import InvalidArgument
from oms.lab import Agreement, Market
from oms.lab.backtest import comparison
from oms.lab.steps import STEP
from tests.unit.lab.alarms import accepted

START_S = 1_714_557_600
BOOK = [(0, "bid", 100.0, 500), (0, "ask", 101.0, 500)]


def table(rows):
    rows = [(START_S + time, *rest) for time, *rest in rows]
    names = "time", "side", "price", "size"
    return {name: [row[place] for row in rows] for place, name in enumerate(names)}


def agreement_of(levels, trades=(), **options):
    return Market.day(table(levels), trades=table(trades), **options).agreements[0]


def test_a_file_without_executions_or_best_prices_confirms_nothing(tmp_path):
    path = tmp_path / "messages.csv"
    path.write_text("36000,1,1,100,1000000,1\n36020,1,2,100,1001000,-1\n")
    (agreement,) = Market.day(path).agreements
    assert not agreement.is_confirmed
    assert "nothing was compared" in str(agreement)


def test_equal_best_prices_confirm_a_replay_only_together_with_an_execution():
    levels = [*BOOK, (9, "bid", 100.0, 490)]
    assert not agreement_of(levels).is_confirmed
    assert "only the best prices were compared" in str(agreement_of(levels))
    assert agreement_of(levels, [(9, "sell", 100.0, 10)]).is_confirmed


@pytest.mark.parametrize(("name", "limit"), [("hidden", 10), ("orders", 10_000)])
def test_busy_data_without_a_visible_execution_agrees_poorly(name, limit):
    assert not Agreement("A", **{name: limit - 1}).problems
    assert Agreement("A", **{name: limit}).problems
    assert not Agreement("A", executions=1, reproduced=1, **{name: limit}).problems


def test_trades_with_the_resting_side_are_rejected_until_they_are_reversed():
    falls = [(second, "bid", 100.0, 500 - 3 * second) for second in range(1, 100)]
    trades = [(time, "buy", 100.0, 3) for time, *_ in falls]
    with pytest.raises(InvalidArgument, match=r"(?s)reversed_trades: .*reverse_trades=True"):
        agreement_of(BOOK + falls, trades)
    agreement = agreement_of(BOOK + falls, trades, reverse_trades=True)
    assert agreement.is_confirmed
    assert agreement.reproduced == 99


def test_the_seconds_in_a_gap_of_the_feed_are_not_compared():
    busy = [(eighth / 8, "bid", 100.0, eighth) for eighth in range(1, 481)]
    resumed = [(3_600, "bid", 100.0, 7), (3_602, "bid", 100.0, 8)]
    agreement = agreement_of(BOOK + busy + resumed)
    assert agreement.seconds == agreement.seconds_equal == 61 + 3


@pytest.mark.parametrize("block_steps", [1, 2, 1_000])
def test_exactly_the_seconds_that_differ_are_counted(monkeypatch, block_steps):
    """The venue rejects the bid that is best in the seconds 3 to 6, because of the tick."""
    monkeypatch.setattr(comparison, "BLOCK_BYTES", block_steps * STEP.itemsize)
    levels = [*BOOK, (3, "bid", 100.5, 5), (7, "bid", 100.5, 0), (9, "ask", 101.0, 490)]
    agreement = accepted(
        agreement_of, levels, [(9, "buy", 101.0, 10)], tick="1",
        accept=["best_prices", "rejected_orders"], cause="60.0% of the seconds",
    )  # fmt: skip
    assert (agreement.seconds_equal, agreement.seconds) == (6, 10)
    assert (agreement.reproduced, agreement.orders, sum(agreement.rejected.values())) == (1, 4, 1)
