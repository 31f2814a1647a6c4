"""Orders that are inferred from price levels: Tardis, Databento's mbp-10 and LOBSTER's book."""

import gzip
import io
import zipfile
from compression import zstd

import pytest

from oms.bounds import ORDER_QTY_MAX
from oms.config import SettingsError
from oms.replay import level_orders
from oms.replay.formats import databento_levels
from oms.replay.lobster import NS, Kind
from oms.replay.recording import read
from oms.replay.tables import csv_source
from oms.replay.units import Units
from tests.unit.replay.formats.level_data import (
    SNAPSHOT,
    START_US,
    books_of,
    lobster_pair,
    mbp_csv,
    mbp_dbn,
    mbp_records,
    random_market,
    tardis,
    tardis_files,
    told,
    top,
)
from tests.unit.replay.recordings import LINES, RESULT, itch_day, result, written

MODELS = list(level_orders.QUEUE_MODELS)
LAST = "9000 false ask 102 1"


@pytest.fixture
def small_blocks(monkeypatch):
    monkeypatch.setattr(level_orders, "BLOCK", 7)
    monkeypatch.setattr(databento_levels, "BLOCK", 11)
    monkeypatch.setattr(csv_source, "BLOCK_CHARACTERS", 900)


@pytest.mark.parametrize(
    ("queue", "expected"),
    [
        (None, ["delete #5 3 at 100", "reduce #1 1 at 100"]),
        ("cautious", ["delete #5 3 at 100", "reduce #1 1 at 100"]),
        ("hopeful", ["reduce #1 4 at 100"]),
    ],
)
def test_the_queue_model_decides_which_orders_a_fall_cancels(tmp_path, queue, expected):
    day = tardis(tmp_path, [*SNAPSHOT, "1 false bid 100 8", "2 false bid 100 4"], queue=queue)
    assert told(day) == ["new #5 3 at 100", *expected]
    assert (queue or "cautious") in day.queue_model


def test_the_proportional_model_cancels_in_proportion_to_size(tmp_path):
    prices = range(1, 401)
    rows = [f"{ms} false bid {at} {size}" for ms, size in enumerate((30, 100, 90)) for at in prices]
    messages = tardis(tmp_path, rows, queue="proportional").messages
    canceled = messages[messages["kind"] != Kind.NEW]
    assert canceled["size"].sum() == 4_000
    assert int(canceled["size"][canceled["order_id"] <= 400].sum()) == pytest.approx(
        1_200, rel=0.03
    )


def test_a_trade_executes_from_the_front_and_its_update_cancels_nothing(tmp_path):
    book = [*SNAPSHOT, "1 false bid 100 8", "2 false bid 100 2"]
    day = tardis(tmp_path, book, ["2 a sell 100 6"])
    assert told(day, 1) == ["execute #1 5 at 100", "execute #5 1 at 100"]


def test_a_trade_removes_better_levels_and_is_hidden_beyond_the_displayed_size(tmp_path):
    book = [*SNAPSHOT, "5 false ask 100.5 0", "5 false ask 101 0"]
    day = tardis(tmp_path, book, ["2 a buy 101 8", "3 b unknown 100 2"])
    assert told(day) == [
        "delete #3 4 at 100.5", "execute #4 6 at 101", "execute_hidden #0 2 at 101",
        "execute_hidden #0 2 at 100",
    ]  # fmt: skip
    assert "0 of the data's 2 trades (60.0% of the volume)" in " ".join(day.notes())


def test_a_traded_level_that_is_never_updated_was_refilled(tmp_path):
    day = tardis(tmp_path, [*SNAPSHOT, "900 false ask 103 1", LAST], ["2 a sell 100 3"])
    assert told(day, 900) == ["new #6 1 at 102", "new #7 3 at 100"]


def test_a_repeated_snapshot_changes_only_what_differs(tmp_path):
    again = ["7 true bid 100 5", "7 true ask 100.5 1", "7 true ask 102 2"]
    day = tardis(tmp_path, ["-1 false bid 90 1", *SNAPSHOT, "1 false bid 99 1", *again])
    assert sorted(told(day, 1)) == [
        "delete #2 7 at 99.5", "delete #4 6 at 101", "delete #5 1 at 99", "new #6 2 at 102",
        "reduce #3 3 at 100.5",
    ]  # fmt: skip
    assert day.skipped == {"updates before the first snapshot": 1}


def test_an_update_applies_its_falls_first_and_removes_a_stale_level(tmp_path):
    rows = ["1 false bid 100.5 2", "1 false ask 100.5 0", "2 false bid 101 3"]
    day = tardis(tmp_path, [*SNAPSHOT, *rows])
    assert told(day) == [
        "delete #3 4 at 100.5", "new #5 2 at 100.5", "delete #4 6 at 101", "new #6 3 at 101",
    ]  # fmt: skip
    assert "levels removed because a newer level crossed them: 1" in day.notes()


@pytest.mark.parametrize(
    ("price", "size", "units", "scale", "integers"),
    [
        ("6421.5", "18640", Units(4, 0), 0, (64_215_000, 18_640)),
        ("61800.2", "2.507", Units(1, 3), 3, (618_002, 2_507)),
        ("61685.99", "1.25869", Units(2, 5), 0, (6_168_599, 125_869)),
        ("0.00001234", "25000000", Units(8, 0), 0, (1_234, 25_000_000)),
        ("1.234e-9", "7e12", Units(12, -12), 0, (1_234, 7)),
        ("141523000", "0.00000001", Units(-3, 8), 0, (141_523, 1)),
        ("3500000000", "3", Units(-8, 0), 0, (35, 3)),
    ],
)
def test_prices_and_sizes_are_scaled_exactly(tmp_path, price, size, units, scale, integers):
    day = tardis(tmp_path, [f"0 true bid {price} {size}"])
    assert (day.units, day.quantity_scale) == (units, scale)
    assert day.messages[["price", "size"]].tolist() == [integers]
    assert (units.price(integers[0]), units.quantity(integers[1])) == (float(price), float(size))
    assert any("the engine counts" in note for note in day.notes()) == (units != Units())


def test_a_level_beyond_the_largest_order_becomes_several_orders(tmp_path):
    day = tardis(tmp_path, ["0 true bid 100 0.00000001", "0 true ask 101 30"])
    assert day.messages["size"].tolist() == [1, ORDER_QTY_MAX, 3 * 10**9 - ORDER_QTY_MAX]


def test_an_offer_far_above_the_market_is_left_out_and_counted(tmp_path):
    day = tardis(tmp_path, [*SNAPSHOT, "1 false ask 999999999999 1"])
    assert (told(day), list(day.skipped.values()), day.tick) == ([], [1], 5)


def test_the_error_of_a_float_is_removed_and_reported(tmp_path):
    day = tardis(tmp_path, [*SNAPSHOT, f"1 false bid 99 {0.1 + 0.2}"])
    assert told(day) == ["new #5 0.3 at 99"]
    assert "floating-point error" in " ".join(day.notes())


@pytest.mark.parametrize(
    ("row", "why"),
    [("1 false bid 99.123456789 1", "the prices 99.123456789 and 101.0 need more digits")],
)
def test_data_that_fits_no_scale_is_refused(tmp_path, row, why):
    with pytest.raises(SettingsError, match=why):
        tardis(tmp_path, [*SNAPSHOT, row])


@pytest.mark.parametrize("queue", MODELS)
@pytest.mark.parametrize("seed", range(3))
@pytest.mark.usefixtures("small_blocks")
def test_tardis_updates_reproduce_the_book_and_every_trade(tmp_path, seed, queue):
    market, book_rows, trades = random_market(seed), [], []
    for (number, kind, _, size, price, direction), book in market:
        side, aggressor = ("bid", "sell") if direction > 0 else ("ask", "buy")
        book_rows.append(f"{number} false {side} {price / 1e4} {book.get((direction, price), 0)}")
        trades += [f"{number} x {aggressor} {price / 1e4} {size}"] * (kind == 4)
    day = tardis(tmp_path, book_rows, trades, queue=queue)
    assert list(books_of(day.messages).values()) == [book for _, book in market]
    executed = day.messages["size"][day.messages["kind"] == Kind.EXECUTE].sum()
    assert executed == sum(row[3] for row, _ in market if row[1] == 4)


@pytest.mark.parametrize("queue", MODELS)
@pytest.mark.parametrize("seed", range(3))
@pytest.mark.usefixtures("small_blocks")
def test_mbp_10_reproduces_its_ten_levels_and_every_trade(tmp_path, seed, queue):
    market = random_market(seed)
    day = read(written(tmp_path, "day.dbn", mbp_dbn(mbp_records(market))), queue=queue)
    books, ours = books_of(day.messages), {}
    for (number, *_), book in market:
        ours = books.get((START_US + number * 1_000) * 1_000 - day.midnight_ns, ours)
        assert [top(ours, side, 10) for side in (1, -1)] == [
            top(book, side, 10) for side in (1, -1)
        ]
    executed = day.messages["size"][day.messages["kind"] == Kind.EXECUTE].sum()
    assert executed == sum(row[3] for row, _ in market if row[1] == 4)


@pytest.mark.parametrize("is_pretty", [True, False])
def test_mbp_10_is_the_same_as_text(tmp_path, is_pretty):
    records = mbp_records(random_market(5))
    binary = read(written(tmp_path, "day.dbn.zst", zstd.compress(mbp_dbn(records))))
    text = read(written(tmp_path, "day.csv", mbp_csv(records, is_pretty=is_pretty)))
    assert text.messages.tolist() == binary.messages.tolist()
    assert (text.symbol, binary.symbol, text.tick) == ("ESM4", "ESM4", 100)


def test_a_level_that_leaves_the_ten_best_keeps_its_queue(tmp_path):
    ten = {(1, price * 10_000): 5 for price in range(1, 11)}
    books = [ten, ten | {(1, 110_000): 2}, ten]
    records = [
        ((START_US + at * 1_000) * 1_000, "A", "B", 0, 0, one) for at, one in enumerate(books)
    ]
    day = read(written(tmp_path, "day.dbn", mbp_dbn(records)))
    assert told(day) == ["new #11 2 at 11", "delete #11 2 at 11"]


def test_a_crossed_book_of_mbp_10_does_not_trade(tmp_path):
    bid, ask = {(1, 20_000): 5}, {(-1, 10_000): 3}
    books = [bid, bid | ask, ask]
    records = [
        ((START_US + at * 1_000) * 1_000, "A", "B", 0, 0, one) for at, one in enumerate(books)
    ]
    day = read(written(tmp_path, "day.dbn", mbp_dbn(records)))
    assert told(day) == ["delete #1 5 at 2", "new #2 3 at 1"]


@pytest.mark.parametrize("depth", [1, 3, 50])
@pytest.mark.parametrize("seed", range(3))
@pytest.mark.usefixtures("small_blocks")
def test_the_order_book_file_supplies_what_the_messages_lack(tmp_path, seed, depth):
    messages, levels, shown = lobster_pair(random_market(seed), depth)
    day = read(written(tmp_path, "m.csv", messages), orderbook=written(tmp_path, "o.csv", levels))
    books = books_of(day.messages)
    for (number, *_), book in shown:
        ours = books[(34_200 + number) * NS]
        assert all(top(ours, side, depth) == top(book, side, depth) for side in (1, -1))
    executed = day.messages["size"][day.messages["kind"] == Kind.EXECUTE].sum()
    assert executed == sum(row[3] for row, _ in shown if row[1] == 4)
    entered = set(day.messages["order_id"][day.messages["kind"] == Kind.NEW].tolist())
    assert entered > {row[2] for row, _ in shown if row[1] == 1}
    assert day.queue_model == ""


def test_both_lobster_files_are_taken_from_one_zip_archive(tmp_path):
    messages, levels, _ = lobster_pair(random_market(1), 2)
    content = io.BytesIO()
    with zipfile.ZipFile(content, "w") as archive:
        archive.writestr("X_message_2.csv", messages)
        archive.writestr("X_orderbook_2.csv", levels)
    path = written(tmp_path, "both.zip", content.getvalue())
    plain = read(written(tmp_path, "m.csv", messages), orderbook=written(tmp_path, "o.csv", levels))
    assert read(path, orderbook=path).messages.tolist() == plain.messages.tolist()


@pytest.mark.parametrize("compress", [gzip.compress, zstd.compress])
def test_both_tardis_files_may_be_compressed(tmp_path, compress):
    paths = tardis_files(tmp_path, [*SNAPSHOT, LAST], ["2 a sell 100 3"])
    plain = read(paths[0], trades=paths[1])
    for path in paths:
        path.write_bytes(compress(path.read_bytes()))
    assert read(paths[0], trades=str(paths[1])).messages.tolist() == plain.messages.tolist()


@pytest.mark.parametrize("content", [LINES.encode(), itch_day({"TEST": 1})])
def test_orders_may_be_compressed_with_zstandard_in_several_frames(tmp_path, content):
    packed = zstd.compress(content[:200]) + zstd.compress(content[200:])
    assert result(read(written(tmp_path, "day.zst", packed))) == RESULT
    with pytest.raises(SettingsError, match="check that the file is complete"):
        read(written(tmp_path, "cut.zst", packed[:-5]))


def test_a_long_symbol_selects_its_rows_and_is_shortened_for_the_venue(tmp_path):
    book, trades = tardis_files(tmp_path, SNAPSHOT, symbol="BTC-PERPETUAL")
    book.write_text(book.read_text() + f"deribit,ETH,{START_US},{START_US},true,bid,3,1\n")
    day = read(book, trades=trades, symbol="BTC-PERPETUAL")
    assert (day.symbol, len(day.messages)) == ("BTCPERPE", 4)
    with pytest.raises(SettingsError, match="are: BTC-PERPETUAL, ETH"):
        read(book, trades=trades)
