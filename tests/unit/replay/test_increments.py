"""The tick and the lot of a recording: stated, inferred, and for data with too many digits."""

import json
import random
from decimal import Decimal
from fractions import Fraction

import pytest

from oms.cli import replay
from oms.config import SettingsError
from oms.replay.lobster import Kind
from oms.replay.recording import in_common_units, read
from oms.replay.rescaling import FAR_ORDERS
from oms.replay.scaling import stated_increments
from oms.replay.units import Units
from tests.unit.replay.formats.level_data import SNAPSHOT, START_US, books_of, mbp_dbn, tardis, told
from tests.unit.replay.recordings import itch_day, written

START_NS = START_US * 1_000
ORDERS = [(1, "99.5", 70), (-1, "100.5", 130)]  # direction, price and size


def lobster(folder, orders, **options):
    lines = [
        f"36000,1,{number},{size},{Decimal(price) * 10_000:.0f},{side}\n"
        for number, (side, price, size) in enumerate(orders, 1)
    ]
    return read(written(folder, "day.csv", "".join(lines)), **options)


def mbo(folder, orders, **options):
    lines = ["ts_event,action,side,price,size,order_id\n", f"{START_NS},R,N,,0,0\n"] + [
        f"{START_NS},A,{'B' if side > 0 else 'A'},{Decimal(price):.9f},{size},{number}\n"
        for number, (side, price, size) in enumerate(orders, 1)
    ]
    return read(written(folder, "day.csv", "".join(lines)), **options)


def mbp(folder, orders, **options):
    book = {(side, int(Decimal(price) * 10_000)): size for side, price, size in orders}
    return read(written(folder, "day.dbn", mbp_dbn([(START_NS, "A", "B", 0, 0, book)])), **options)


def levels(folder, orders, **options):
    rows = [f"0 true {'bid' if side > 0 else 'ask'} {price} {size}" for side, price, size in orders]
    return tardis(folder, rows, **options)


def own(_folder, orders, **options):
    rows = [(36_000, "new", number, *order) for number, order in enumerate(orders, 1)]
    return read(order_table(rows), **options)


def order_table(rows):
    names = "time", "type", "order_id", "side", "price", "size"
    return dict(zip(names, map(list, zip(*rows, strict=True)), strict=True))


def entered(day):
    rows = day.messages[day.messages["kind"] == Kind.NEW][["price", "size"]].tolist()
    return sorted((day.units.price(price), day.units.quantity(size)) for price, size in rows)


def terms(day):
    return day.units.price(day.tick), day.units.quantity(day.lot)


every_format = pytest.mark.parametrize("load", [lobster, mbo, mbp, levels, own])


@every_format
@pytest.mark.parametrize(
    ("tick", "lot", "sizes"),
    [
        ("0.25", "1", (70, 130)), ("0.015625", "0.001", (70, 130)), ("0.5", "0.3", (69.9, 129.9)),
        ("0.01", "20", (80, 140)), ("0.01", "1000", (1_000, 1_000)),
    ],
)  # fmt: skip
def test_stated_terms_apply(tmp_path, load, tick, lot, sizes):
    day = load(tmp_path, ORDERS, increments=stated_increments(tick=tick, lot=lot))
    assert terms(day) == (float(tick), float(lot))
    assert entered(day) == [(99.5, sizes[0]), (100.5, sizes[1])]
    assert any("sizes rounded" in note for note in day.notes()) == (sizes != (70, 130))
    assert bool(day.faults) == (float(lot) >= 20)
    if day.best is not None:
        best = day.best[-1]
        assert (day.units.price(best["bid"]), day.units.quantity(best["bid_size"])) == entered(day)[
            0
        ]


def test_stated_terms_apply_to_itch(tmp_path):
    path = written(tmp_path, "day.itch", itch_day({"TEST": 1}))
    day = read(path, increments=stated_increments(tick="0.00005", lot="0.5"))
    assert (terms(day), entered(day)) == ((0.00005, 0.5), entered(read(path)))


@every_format
def test_another_instrument_changes_no_term_or_size(tmp_path, load):
    alone = load(tmp_path, ORDERS, increments=stated_increments(tick="0.25", lot=5))
    first, second = in_common_units([alone, levels(tmp_path, [(1, "0.00003", 1.001)])])
    assert first.units == second.units
    assert (terms(first), entered(first)) == ((0.25, 5), entered(alone))
    assert terms(second) == (0.00003, 0.001)


def test_another_instrument_leaves_the_tick_of_a_share_at_a_cent(tmp_path):
    days = [lobster(tmp_path, ORDERS), levels(tmp_path, [(1, "0.00003", 1)])]
    assert terms(in_common_units(days)[0]) == (0.01, 1)


@pytest.mark.parametrize("load", [levels, own])
@pytest.mark.parametrize("later", [(1, "99", 3.0001), (-1, "1e12", 1), (1, "0.5", 1e15)])
def test_later_rows_change_nothing_with_stated_terms(tmp_path, load, later):
    stated = stated_increments(tick="0.5", lot="0.1")
    short, long = (load(tmp_path, rows, increments=stated) for rows in (ORDERS, [*ORDERS, later]))
    assert (long.units, terms(long)) == (short.units, terms(short))
    assert long.messages[:2].tolist() == short.messages.tolist()


def test_a_midpoint_trade_does_not_decide_the_tick(tmp_path):
    day = tardis(tmp_path, SNAPSHOT, ["1 a unknown 100.25 1"])
    assert (terms(day), told(day)) == ((0.5, 1), ["execute_hidden #0 1 at 100.25"])


@pytest.mark.parametrize("load", [levels, own])
def test_sizes_with_too_many_digits_are_rounded(tmp_path, load):
    day = load(tmp_path, [(1, "354.1", 0.05084573), (1, "354", 10_800), (-1, "355", 1e-8)])
    assert entered(day) == [(354, 10_800), (354.1, 0.05085), (355, 0.00001)]
    assert "sizes rounded to the lot 0.00001: 2; the error is less than" in " ".join(day.notes())
    assert day.faults == ()


@pytest.mark.parametrize("load", [mbo, levels, own])
def test_absurd_prices_far_from_the_market_are_skipped(tmp_path, load):
    day = load(tmp_path, [*ORDERS, (1, "0.00000001", 5), (-1, "99999999.99", 1)])
    assert (entered(day), list(day.skipped.values())) == ([(99.5, 70), (100.5, 130)], [2])


def test_a_finer_tick_skips_a_stub_quote(tmp_path):
    orders = [*ORDERS, (-1, "199999.99", 1)]
    day = lobster(tmp_path, orders, increments=stated_increments(tick="0.00001"))
    assert (len(day.messages), day.skipped) == (2, {FAR_ORDERS: 1})


@pytest.mark.parametrize(
    ("bid", "ask", "tick"),
    [
        (110.015625, 110.03125, 0.015625), (107.0078125, 107.015625, 0.0078125),
        (0.006712501, 0.006712502, 1e-9), (612_345.67, 612_400, 0.01),
    ],
)  # fmt: skip
def test_mbo_prices_are_scaled(tmp_path, bid, ask, tick):
    day = mbo(tmp_path, [(1, str(bid), 5), (-1, str(ask), 6)])
    assert (entered(day), terms(day)) == ([(bid, 5), (ask, 6)], (tick, 1))


def test_mbo_prices_of_shares_keep_the_usual_units(tmp_path):
    assert mbo(tmp_path, [*ORDERS, (-1, "429496.7295", 1)]).units == Units()


@pytest.mark.parametrize("seed", range(3))
def test_the_open_quantity_of_each_order_is_rounded(seed):
    draw, left, rows, expected = random.Random(seed), {}, [], []
    for time in range(300):
        order = draw.randint(1, 5)
        if before := left.pop(order, 0):
            kind = draw.choice(("reduce", "reduce", "delete"))
            size = before if kind == "delete" else draw.randint(1, before)
            left |= {order: before - size} if size < before else {}
        else:
            kind, size = "new", left.setdefault(order, draw.randint(1, 200))
        rows.append((time, kind, order, "buy", 100 + order, size / 100))
        lots = {one: int(Fraction(qty, 30) + Fraction(1, 2)) for one, qty in left.items()}
        expected.append({one: 3 * max(count, 1) for one, count in lots.items()})
    day = read(order_table(rows), increments=stated_increments(lot="0.3"))
    messages, book = {row[0] // 10**9: row for row in day.messages.tolist()}, {}
    for time, wanted in enumerate(expected):
        if time in messages:
            _, kind, _, size, order, _ = messages[time]
            book[order] = book.get(order, 0) + (size if kind == Kind.NEW else -size)
        assert {order: size for order, size in book.items() if size} == wanted


def test_every_inferred_order_has_whole_lots(tmp_path):
    rows = [f"{ms} false bid 100 {size}" for ms, size in enumerate((70, 7e9, 4_900, 350))]
    day = tardis(tmp_path, rows, queue="proportional", increments=stated_increments(lot=7))
    assert not (day.messages["size"] % 7).any()
    assert [sum(one.values()) for one in books_of(day.messages).values()] == [70, 7e9, 4_900, 350]


def test_a_trade_below_half_a_lot_is_skipped(tmp_path):
    trades = ["1 a sell 100 0.4", "2 b sell 100 0.5"]
    day = tardis(tmp_path, SNAPSHOT, trades, increments=stated_increments(lot=1))
    assert told(day) == ["execute #1 1 at 100"]
    assert day.skipped == {"trades of less than half a lot": 1}


@every_format
@pytest.mark.parametrize(
    ("stated", "text"),
    [
        ({"lot": "1e-12"}, "with lot= or --lot"), ({"tick": "1e-8"}, r"multiple of 0\.0000001"),
        ({"tick": 500}, "above the market's highest price"),
    ],
)  # fmt: skip
def test_terms_that_the_engine_cannot_hold_are_rejected(tmp_path, load, stated, text):
    with pytest.raises(SettingsError, match=text):
        load(tmp_path, ORDERS, increments=stated_increments(**stated))


@pytest.mark.parametrize("value", [0, -1, "nan", "inf", "0,01", True, [1], 1 / 3, "1e999999999"])
def test_an_invalid_lot_is_rejected(value):
    with pytest.raises(SettingsError, match="cannot use the lot"):
        stated_increments(lot=value)


def test_the_command_takes_a_lot(tmp_path, capsys, monkeypatch):
    monkeypatch.setattr(replay, "_raise_on_first_signal", lambda: None)
    path = written(tmp_path, "day.csv", "36000,1,1,104,1000000,1\n36001,2,1,2,1000000,1\n")
    replay.app([str(path), "--lot", "10", "--dry-run", "--json"], standalone_mode=False)
    printed = capsys.readouterr()
    assert json.loads(printed.out)["messages"] == 1
    assert "sizes rounded to the lot 10: 2" in printed.err
