"""One generated market, written in every supported format, loads as the market that it was.

The expected values come from the naive book in tests/support/market_files. The agreement of a day
cannot replace this test, because it takes the file's best prices from the converter.
"""

import os
import tempfile
from collections import Counter
from collections.abc import Callable
from decimal import Decimal
from functools import cache, partial
from pathlib import Path
from typing import NamedTuple

import pytest

from oms.lab import Market
from tests.support.market_files import databento, nasdaq, tables
from tests.support.market_files.model import (
    BUY,
    OPEN_NS,
    SELL,
    TURN_NS,
    GeneratedMarket,
    Instrument,
    Order,
    executed_lots,
    merged,
    updates_of,
    with_snapshots,
)

SEED = int(os.environ["QUORATE_SEED"])
TURNS = 150
WHOLE_BOOK = 50  # levels
LOOK_NS = TURN_NS * 3 // 4  # when a strategy looks within each turn

STOCK = Instrument(7, "STOCK", Decimal("58.50"), Decimal("0.01"), Decimal(10))
BOND = Instrument(8, "BOND", Decimal(110), Decimal("0.015625"), Decimal(1))
NOTE = Instrument(6, "NOTE", Decimal(102), Decimal("0.00390625"), Decimal(1))
COIN = Instrument(9, "COIN", Decimal("2681.60"), Decimal("0.05"), Decimal("0.001"))
FINER = {  # another instrument for the same formats
    STOCK: Instrument(3, "OTHER", Decimal("0.75"), Decimal("0.0002"), Decimal(1)),
    BOND: Instrument(3, "OTHER", Decimal(102), Decimal("0.0078125"), Decimal(1)),
    NOTE: Instrument(3, "OTHER", Decimal(107), Decimal("0.0078125"), Decimal(1)),
    COIN: Instrument(3, "OTHER", Decimal("35.4"), Decimal("0.001"), Decimal("0.00001")),
}


class Format(NamedTuple):
    write: Callable[..., tables.Arguments]
    instruments: tuple[Instrument, ...]
    shows: str  # Formats that show the same must give the same fills.
    depth: int = WHOLE_BOOK
    has_snapshots: bool = False
    has_symbols: bool = True


def formats() -> dict[str, Format]:
    found = {"itch": Format(nasdaq.itch, (STOCK,), "orders")}
    for name, depth, has_orderbook, shows in (
        ("lobster", WHOLE_BOOK, False, "orders"),
        ("lobster-pair", WHOLE_BOOK, True, "orders"),
        ("lobster-pair-3", 3, True, "three levels"),
    ):
        write = partial(nasdaq.lobster, depth=depth, has_orderbook=has_orderbook)
        found[name] = Format(write, (STOCK,), shows, depth, has_symbols=False)
    snapshots = partial(tables.tardis, has_only_snapshots=True)
    tabular = {
        "mbo": Format(databento.mbo, (STOCK, BOND, NOTE), "orders", has_snapshots=True),
        "mbp": Format(databento.mbp_10, (STOCK, BOND, NOTE), "ten levels", 10, has_snapshots=True),
        "tardis": Format(tables.tardis, (STOCK, COIN), "levels", has_snapshots=True),
        "snapshots": Format(snapshots, (STOCK, COIN), "levels", has_snapshots=True),
        "levels": Format(tables.own_levels, (STOCK, COIN), "levels", has_snapshots=True),
        "orders": Format(tables.own_orders, (STOCK, BOND, NOTE, COIN), "orders"),
    }
    for name, one in tabular.items():
        own = ["dbn", "raw"] if name in ("mbo", "mbp") else []
        for container in [*own, "csv", "parquet", "frame"]:
            write = partial(one.write, container=container)
            found[f"{name}-{container}"] = one._replace(write=write)
    return found


FORMATS = formats()
# The container does not affect the rules of a conversion, so some tests use only one of each.
CONVERSIONS = [
    "itch", "lobster", "lobster-pair-3", "mbo-dbn", "mbo-csv", "mbp-dbn", "tardis-csv",
    "snapshots-parquet", "levels-frame", "orders-frame",
]  # fmt: skip


def each(names):
    cases = [
        pytest.param(FORMATS[name], instrument, id=f"{name}-{instrument.symbol}")
        for name in names
        for instrument in FORMATS[name].instruments
    ]
    return pytest.mark.parametrize(("form", "instrument"), cases)


@cache
def events_of(instrument):
    return GeneratedMarket(instrument, SEED, TURNS).events


def stated(instrument):
    return {"tick": str(instrument.tick), "lot": str(instrument.lot), "taker_fee": "0.1"}


def load(form, events, **options):
    with tempfile.TemporaryDirectory() as folder:
        return Market.day(**form.write(events, Path(folder)), **options)


def check_books(s, events, depth):
    """Compare the levels and the trades after every update."""
    tick, lot = Decimal(str(s.tick)), Decimal(str(s.lot))
    for update in updates_of(events):
        last = update[-1]
        s.step(ns=last.time_ns + 100_000 - s.time_ns)
        rows = s.depth(depth).tolist()
        for side, (prices, sizes) in ((BUY, rows[:2]), (SELL, rows[2:])):
            levels = zip(prices, sizes, strict=True)
            loaded = [(price * tick, size * lot) for price, size in levels if size]
            assert loaded == last.levels(side)[:depth], (last.time_ns, last.action, last.order)
        traded = Counter()
        for price, qty in s.trades()[["price", "qty"]].tolist():
            traded[price * tick] += qty * lot / last.instrument.lot
        assert traded == executed_lots(update), last.time_ns


def trade(s):
    """Join the bid, improve the ask where there is room, and sometimes cross the spread."""
    bid = ask = None
    for turn in range(TURNS):
        s.step(ns=OPEN_NS + turn * TURN_NS + LOOK_NS - s.time_ns)
        if turn % 25 == 0:
            (s.buy if turn % 2 else s.sell)(None, 3)
        if turn % 5 == 0 and s.bid and s.ask:
            bid = s.keep(bid, "BUY", s.bid, 7)
            ask = s.keep(ask, "SELL", max(s.ask - 1, s.bid + 1), 4)
    s.cancel_all()


def fills_in(day):
    fills = day.backtest(trade, log=False).fills
    times = [time.timestamp() for time in fills["time"]]
    columns = [list(fills[name]) for name in ("id", "side", "price", "qty", "fee", "is_passive")]
    return list(zip(times, *columns, strict=True))


@cache
def expected_fills(shows, instrument):
    """The fills in the unchanged market, from the first format that shows as much of it."""
    form = next(x for x in FORMATS.values() if x.shows == shows and instrument in x.instruments)
    fills = fills_in(load(form, events_of(instrument), **stated(instrument)))
    assert {is_passive for *_, is_passive in fills} == {True, False}
    _, _, _, price, qty, fee, _ = fills[0]
    opening = updates_of(events_of(instrument))[0][-1]
    best, size = opening.levels(BUY)[0]
    assert (price, qty) == (float(best), float(min(size, 3 * instrument.lot)))
    assert fee == pytest.approx(0.1 * qty)
    return fills


# A strategy that crosses its own quote, or rests beyond the recorded levels, has a warning.
pytestmark = pytest.mark.filterwarnings("ignore::oms.lab.BacktestWarning")


@each(FORMATS)
def test_the_loaded_book_is_that_of_the_model(form, instrument):
    day = load(form, events_of(instrument))
    s = day.strategy(log=False)
    assert s.tick == float(instrument.tick)
    check_books(s, events_of(instrument), form.depth)
    (agreement,) = day.agreements
    assert agreement.is_confirmed
    assert agreement.reproduced == agreement.executions
    assert agreement.seconds_equal == agreement.seconds


@each(name for name, form in FORMATS.items() if form.has_symbols)
def test_another_instrument_in_the_file_changes_no_level_and_no_fill(form, instrument):
    events = merged(events_of(FINER[instrument]), events_of(instrument))
    day = load(form, events, symbol=instrument.symbol, **stated(instrument))
    assert fills_in(day) == expected_fills(form.shows, instrument)
    check_books(day.strategy(log=False), events_of(instrument), form.depth)


@each(["mbo-frame", "mbp-frame"])
def test_instruments_without_symbols_are_told_apart_by_their_ids(form, instrument, tmp_path):
    events = merged(events_of(FINER[instrument]), events_of(instrument))
    frame = form.write(events, tmp_path)["recording"].drop(columns="symbol")
    frame.to_csv(path := tmp_path / "data.csv")
    day = Market.day(path, symbol=str(instrument.number))
    check_books(day.strategy(log=False), events_of(instrument), form.depth)


@each(name for name in CONVERSIONS if FORMATS[name].has_symbols)
def test_two_instruments_of_one_file_keep_their_own_books(form, instrument):
    both = instrument, FINER[instrument]
    day = load(form, merged(*map(events_of, both)), symbol=[one.symbol for one in both])
    for one in both:
        check_books(day.fork().strategy(log=False)[one.symbol], events_of(one), form.depth)


@each([*CONVERSIONS, "lobster-pair"])
def test_another_instrument_in_the_day_changes_no_level_and_no_fill(form, instrument, tmp_path):
    both, by_symbol = (instrument, FINER[instrument]), {}
    for one in both:
        (folder := tmp_path / one.symbol).mkdir()
        for name, value in (form.write(events_of(one), folder) | stated(one)).items():
            by_symbol.setdefault(name, {})[one.symbol] = value
    day = Market.day(**by_symbol)
    assert fills_in(day) == expected_fills(form.shows, instrument)
    for one in both:
        check_books(day.fork().strategy(log=False)[one.symbol], events_of(one), form.depth)


@each(name for name in CONVERSIONS if FORMATS[name].has_snapshots)
def test_a_repeated_snapshot_changes_no_level_and_no_fill(form, instrument):
    events = with_snapshots(events_of(instrument))
    day = load(form, events, **stated(instrument))
    assert fills_in(day) == expected_fills(form.shows, instrument)
    check_books(day.strategy(log=False), events, form.depth)


@each(CONVERSIONS)
@pytest.mark.parametrize("later", ["finer", "larger"])
def test_later_rows_change_no_earlier_fill(form, instrument, later):
    market = GeneratedMarket(instrument, SEED, TURNS)
    ask, tick, lot = market.events[-1].levels(SELL)[0][0], instrument.tick, instrument.lot
    market.next_turn()
    if later == "finer":
        size = 3 * lot + {STOCK: 1, BOND: 0, NOTE: 0, COIN: Decimal("0.00000001")}[instrument]
        market.record("hidden", Order(0, SELL, ask - tick / 100, size))
        market.enter(SELL, ask, size)
        market.enter(SELL, ask + tick / (2 if instrument is NOTE else 10), size)
    else:
        market.enter(SELL, ask, 100_000_000 * lot)
        market.enter(SELL, 10 * ask, lot)
    contradictions = ["tick", "rejected_orders", "lot"] if later == "finer" else None
    day = load(form, market.events, accept=contradictions, **stated(instrument))
    assert day.units == load(form, events_of(instrument), **stated(instrument)).units
    assert fills_in(day) == expected_fills(form.shows, instrument)
