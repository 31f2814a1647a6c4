"""With a stated tick and lot, no later row and no other instrument changes a fill."""

import pytest

from oms.errors import InvalidArgument
from oms.lab import Market
from tests.unit.lab.level_days import BOOK, END, buy, level_day, table

pytestmark = pytest.mark.filterwarnings("ignore::oms.lab.BacktestWarning")
SHARES = {"tick": "0.01", "lot": 1}
COINS = {"tick": "0.1", "lot": "0.001"}
QUOTES = ["34200,1,1,100,1000000,1", "34200,1,2,100,1001000,-1"]


def fills(run):
    return list(zip(run.fills["price"], run.fills["qty"], strict=True))


def lobster(path, lines, **terms):
    path.write_text("\n".join([*QUOTES, *lines]) + "\n")
    return Market.day(path, **terms)


def test_a_first_snapshot_keeps_the_updates_before_it():
    def run(snapshot, **terms):
        rows = table([*BOOK, END, *snapshot]) | {"is_snapshot": [0, 0, 0] + [1] * len(snapshot)}
        return Market.day(rows, trades=table([]), **terms).backtest(buy, after=0.5)

    snapshot = [(10, "bid", 101.0, 50), (10, "ask", 101.1, 50)]
    short, long = run([], **SHARES), run(snapshot, **SHARES)
    assert fills(short) == fills(long) == [(100.1, 10)]
    assert not short.warnings
    assert long.day.result().warnings == long.warnings
    assert "before the first snapshot of AAPL at 10:00:10" in long.warnings[0]
    assert fills(run(snapshot)) == [(101.1, 10)]


@pytest.mark.parametrize("name", ["orders.csv", "X_2020-01-02_message_10.csv"])
def test_the_sides_of_hidden_executions_count_from_the_first_sale(tmp_path, name):
    """The execution at 100.08 is marked as that of a buyer, but is above the midpoint."""

    def sold(*lines, **terms):
        day = lobster(tmp_path / name, lines, **terms)
        return fills(day.backtest(lambda s: s.sell(10_007, 50)))

    marked_buy, sale = "5,0,10,1000800,1", "5,0,10,1000100,-1"
    assert sold(f"34202,{marked_buy}", **SHARES) == [(100.07, 10)]
    longer = f"34202,{marked_buy}", f"34203,{sale}", f"34204,{marked_buy}"
    assert sold(*longer, **SHARES) == [(100.07, 10)]
    assert sold(*longer) == []


def test_the_date_of_another_file_does_not_decide_the_hidden_sides(tmp_path):
    paths = {"A": tmp_path / "a.csv", "B": tmp_path / "B_2012-06-21_message_10.csv"}
    for path in paths.values():
        lobster(path, ["34202,5,0,10,1000800,1"])
    run = Market.day(paths, **SHARES).backtest(lambda s: s.sell(10_007, 50))
    assert fills(run) == [(100.07, 10)]


@pytest.mark.parametrize(("levels", "ahead"), [(1, 0), (2, 100)])
@pytest.mark.parametrize("later", [[], ["34209,3,1,100,1000000,1"]])
def test_a_passed_order_is_stale_only_if_it_was_out_of_view(tmp_path, levels, ahead, later):
    better = ["34201,1,3,5,1000100,1", "34201,3,3,5,1000100,1"]
    passing = ["34202,1,4,30,1000000,1", "34203,4,4,30,1000000,1"]
    path = tmp_path / f"X_message_{levels}.csv"
    s = lobster(path, [*better, *passing, *later], **SHARES).strategy()
    s.step(seconds=2.5)
    order = s.buy(10_000, 1)
    s.step(seconds=1)
    assert s.ahead(order) == ahead


@pytest.mark.parametrize("price", [100.0, 100.05, 100.012345678912])
def test_a_finer_price_changes_no_fee_and_no_order_of_a_client(price):
    rows = [*BOOK, END, (9, "bid", round(price - 2, 3), 1)]
    day = level_day(rows, [(8, "sell", price, 1)], taker_bps="3.333", accept="tick", **COINS)
    assert day.backtest(buy).summary.fees == 0.0004  # 1.001 * 0.0003333, rounded up
    before, client = day.account().cash, day.client()
    client.sleep(2)
    assert day.best == (1_000, 1_001)
    client.enter("AAPL", "BUY", "0.01", None).wait()
    assert before - day.account().cash == 10_010 + 4


@pytest.mark.parametrize(
    ("side", "ticks", "filled"),
    [("sell", 1_002, 0), ("sell", 1_003, 1), ("buy", 1_002, 1), ("buy", 1_003, 0)],
)
def test_a_trade_between_two_ticks_fills_only_a_better_order(side, ticks, filled):
    day = level_day([BOOK[0], (0, "ask", 101.0, 5), END], [(5, side, 100.25, 1)], **COINS)
    run = day.backtest(lambda s: (s.buy if side == "sell" else s.sell)(ticks, 1))
    assert run.summary.fills == filled


def test_prices_that_contradict_the_tick_are_reported():
    rows = [(0, "bid", 100.01, 5), (0, "ask", 100.02, 5)]
    with pytest.raises(InvalidArgument, match="2 of 3 orders have a price that is not a multiple"):
        level_day([*rows, END], **COINS)
    with pytest.raises(InvalidArgument, match="state a smaller tick"):
        level_day(rows, **COINS)


def test_another_instrument_never_silently_changes_the_quantity_of_a_client():
    def day(**terms):
        books = {"A": table([*BOOK, END]), "B": table([*BOOK, (9, "bid", 99.0, 1.001)])}
        return Market.day(books, trades=table([]), at="10:00:01+00:00", **terms)

    def enter(client):
        client.enter("A", "BUY", "10", "100.10")

    mixed = day(tick="0.1", lot={"A": 1, "B": "0.001"})
    for one in day(**SHARES), day(), mixed:
        assert fills(one.fork().play(enter).run) == [(100.1, 10)]
    with pytest.raises(ValueError, match=r"smallest quantity of A, which is 0\.001"):
        mixed.client().enter("A", "BUY", 10, None)
    assert fills(mixed.backtest(buy)) == [(100.1, 10)]
