"""A backtest follows what a Databento file states about its trades, symbols and gaps."""

import random
import warnings

import numpy as np
import pytest

from oms.config import SettingsError
from oms.errors import InvalidArgument
from oms.lab import BacktestWarning, Market
from oms.replay.formats import databento, databento_levels
from oms.replay.formats.databento_gaps import FlaggedGaps
from oms.replay.lobster import Kind
from oms.replay.recording import read
from oms.replay.tables import csv_source
from tests.unit.lab.alarms import accepted
from tests.unit.replay.formats.dbn_files import (
    DATES,
    DAY_S,
    FLAGS,
    at,
    csv_file,
    dbn_file,
    levels,
    order,
)

GAP, SNAPSHOT = FLAGS["F_MAYBE_BAD_BOOK"], FLAGS["F_SNAPSHOT"]
MIDNIGHT = DAY_S // 2  # in seconds after noon


def book(second, price=100, **fields):
    """A cleared book, a bid, an ask, and a purchase from that ask."""
    bid, ask = (second, "A", "B", price, 50, 1), (second, "A", "A", price + 1, 50, 2)
    trade = [(second + 1, action, side, price + 1, 1, 2) for action, side in ("TB", "FA", "CA")]
    return [order(*one, **fields) for one in [(second, "R"), bid, ask, *trade]]


def level_book(second, price=100, **fields):
    bids, asks = {price: 50}, {price + 1: 50}
    return [
        levels(second, "R", "N", None, 0, bids={}, asks={}, **fields),
        levels(second, "A", "B", price, 50, bids=bids, asks=asks, **fields),
        levels(second + 1, "T", "B", price + 1, 1, bids=bids, asks=asks, **fields),
        levels(second + 1, "C", "A", price + 1, 1, bids=bids, asks={price + 1: 49}, **fields),
    ]


each_schema = pytest.mark.parametrize("book_at", [book, level_book], ids=["mbo", "mbp-10"])


@pytest.fixture(params=[1, 100], ids=["a block for each record", "one block"])
def _blocks(request, monkeypatch):
    monkeypatch.setattr(databento, "BLOCK", request.param)
    monkeypatch.setattr(databento_levels, "BLOCK", request.param)


def unconfirmed_day(path, name, cause, **options):
    day = accepted(Market.day, path, accept=name, cause=cause, **options)
    assert day.agreements[0].reproduced == day.agreements[0].executions > 0
    assert not day.agreements[0].is_confirmed
    return day


def warnings_of_purchase(day, second):
    """The warnings of a run that buys at this time after the first record."""

    def buy(s):
        s.step(seconds=second)
        s.buy(None, 1)

    with warnings.catch_warnings(action="ignore", category=BacktestWarning):
        run = day.backtest(buy)
    assert run.summary.fills == 1
    return run.warnings


def test_a_trade_with_an_implied_order_fills_a_better_bid(tmp_path):
    implied = [order(5, "T", "N", 100, 2), order(5, "F", "N", 100, 2, 1)]
    day = Market.day(dbn_file(tmp_path, [*book(0), *implied, order(5, "M", "B", 100, 48, 1)]))

    def bid_higher(s):
        s.step(seconds=2)
        s.buy(s.bid + 1, 1)

    run = day.backtest(bid_higher)
    assert (list(run.fills["price"]), run.warnings) == ([100.01], ())
    assert (day.agreements[0].executions, day.agreements[0].is_confirmed) == (2, True)


SIDELESS_TRADES = {  # Each fill has a price, a size and an order. Order 1 bids 100, and 2 asks 101.
    "known orders": ([(100, 2, 1)], [], [(1, 2, 1)]),
    "an unknown order first": ([(100, 1, 9), (100, 1, 1)], [], [(1, 1, 1), (1, 1, 9)]),
    "an unknown order last": ([(100, 1, 1), (100, 1, 9)], [], [(1, 1, 1), (1, 1, 9)]),
    "a cancel shows the side": ([(100, 2, 9)], [("C", "B", 100, 2, 9)], [(1, 2, 9)]),
    "the ask is modified": ([(100, 2, 2), (100, 2, 1)], [("C", "A", 101, 2, 2)], [(1, 2, 1)]),
}


@pytest.mark.usefixtures("_blocks")
@pytest.mark.parametrize("case", SIDELESS_TRADES)
def test_a_fill_without_a_side_gets_that_of_its_order(tmp_path, case):
    fills, changes, expected = SIDELESS_TRADES[case]
    rows = [("T", "N", 100, 2), *(("F", "N", *one) for one in fills), *changes]
    recording = read(dbn_file(tmp_path, [*book(0), *(order(5, *one) for one in rows)]))
    executions = recording.messages[recording.messages["kind"] >= Kind.EXECUTE][1:]
    assert executions[["direction", "size", "order_id"]].tolist() == expected
    assert recording.faults == ()


UNRESOLVED_TRADES = {
    "an unknown order": [(5, "T", "N", 100, 2), (5, "F", "N", 100, 2, 9), (5, "C", "B", 100, 1, 1)],
    "a fill at a better price": [(5, "T", "N", 99, 2), (5, "F", "N", 99, 2, 1)],
    "an aggressor in a crossed book": [
        (3, "A", "A", 100, 2, 3), (5, "T", "A", 100, 2), (5, "F", "B", 100, 2, 1),
    ],
    "a book that is crossed only within the event": [
        (5, "A", "A", 100, 2, 3), (5, "T", "N", 100, 2), (5, "F", "N", 100, 2, 1),
        (5, "C", "A", 100, 2, 3),
    ],
}  # fmt: skip


@pytest.mark.parametrize("case", UNRESOLVED_TRADES)
def test_an_unresolved_trade_is_rejected(tmp_path, case):
    records = [*book(0), *(order(*one) for one in UNRESOLVED_TRADES[case])]
    cause = "cannot be determined: 1, first at 2024-03-14 12:00:05"
    day = unconfirmed_day(dbn_file(tmp_path, records), "unresolved_trades", cause)
    (text,) = warnings_of_purchase(day, 2)
    assert cause in text


def purchases(seconds, actions="TFC"):
    """The records with these actions of a purchase from the ask in each of the seconds."""
    sides = {"T": "B", "F": "A", "C": "A"}
    return [order(second, one, sides[one], 101, 1, 2) for second in seconds for one in actions]


@pytest.mark.parametrize(
    ("records", "cause"),
    [
        (purchases([5], "FC"), r"without a trade \(action T\): 1, first at 2024-03-14 12:00:05"),
        (purchases(range(1, 5)) + purchases(range(5, 15), "FC"), r"\(action T\): 10, first at"),
        (purchases(range(1, 11), "TC"), "none of 10 trades executes a displayed order"),
    ],
    ids=["no trades", "some trades", "no fills"],
)
def test_data_without_its_trades_or_fills_is_rejected(tmp_path, records, cause):
    with pytest.raises(InvalidArgument, match=cause):
        Market.day(dbn_file(tmp_path, [*book(0)[:3], *records]))


@pytest.mark.usefixtures("_blocks")
@pytest.mark.parametrize("side", "AN")
def test_the_fills_of_a_cross_need_no_trade(tmp_path, side):
    """Each cross follows a hidden trade, and fills an order behind the best at a better price."""
    records = [*book(0), order(2, "A", "A", 102, 50, 3)]
    for second in range(10, 130, 10):
        records += [
            order(second - 1, "T", "N", 100.5, 1), order(second, "F", side, 103, 1, 3),
            order(second, "C", "A", 102, 1, 3), order(second, "T", "N", 103, 1),
        ]  # fmt: skip
    (agreement,) = Market.day(dbn_file(tmp_path, records)).agreements
    assert (agreement.executions, agreement.is_confirmed) == (1, True)
    assert agreement.skipped["fills without a trade, as in a cross"] == 12


@pytest.mark.usefixtures("_blocks")
def test_a_fill_that_follows_its_trade_may_have_a_later_time(tmp_path):
    records = [*book(0), *purchases([5], "T"), *purchases([5.001], "FF")]
    assert (read(dbn_file(tmp_path, records)).messages["kind"] == Kind.EXECUTE).sum() == 3


@each_schema
@pytest.mark.usefixtures("_blocks")
def test_a_fill_between_a_flagged_gap_and_the_next_snapshot_has_a_warning(tmp_path, book_at):
    flagged, later = book_at(4, flags=GAP)[-1], book_at(6)[-1]
    path = dbn_file(tmp_path, [*book_at(0), flagged, later, *book_at(10)])
    day = unconfirmed_day(path, "flagged_gap", "F_MAYBE_BAD_BOOK.*after 2024-03-14 12:00:01")
    for second, is_doubtful in ((0.5, False), (3, True), (9, True), (10.5, False)):
        about_file, *about_fill = warnings_of_purchase(day, second)
        assert "flagged a gap" in about_file
        assert ["1 fill took place after a flagged gap" in text for text in about_fill] == (
            [True] * is_doubtful
        )


def test_a_cached_day_keeps_its_flagged_gap(tmp_path):
    path = dbn_file(tmp_path, [*book(0), order(5, "N", flags=GAP), order(6, "C", "B", 100, 1, 1)])
    days = [
        unconfirmed_day(path, "flagged_gap", "flagged a gap", cache=tmp_path / "cache")
        for _ in range(2)
    ]
    converted, cached = (warnings_of_purchase(day, 5) for day in days)
    assert cached == converted
    assert len(cached) == 2


@pytest.mark.usefixtures("_blocks")
@pytest.mark.parametrize("write", [dbn_file, csv_file])
@pytest.mark.parametrize(
    ("book_at", "source", "is_affected"),
    [
        (book, {}, True), (book, {"channel_id": 1}, False), (book, {"publisher_id": 2}, False),
        (level_book, {}, True), (level_book, {"publisher_id": 2}, False),
    ],
)  # fmt: skip
def test_a_gap_affects_the_instruments_on_its_channel(
    tmp_path, write, book_at, source, is_affected
):
    flagged = book_at(3, instrument_id=2, flags=GAP, **source)[-1]
    path = write(tmp_path, [*book_at(0), flagged, book_at(6)[-1], *book_at(10)])
    recording = read(path, symbol="1")
    assert any("flagged a gap" in fault for fault in recording.faults) == is_affected
    if is_affected:
        bounds_ns = recording.midnight_ns + recording.flagged_gaps["time_ns"]
        assert bounds_ns.tolist() == [at(1), at(10)]


@each_schema
def test_a_gap_before_the_opening_snapshot_has_no_effect(tmp_path, book_at):
    path = dbn_file(tmp_path, [book_at(-5, instrument_id=2, flags=GAP)[-1], *book_at(0)])
    assert read(path, symbol="XYZ").faults == ()


@pytest.mark.parametrize("seed", range(20))
def test_the_gaps_equal_those_of_a_naive_model(seed):
    chance, gaps = random.Random(seed), FlaggedGaps()
    rows = [
        (chance.choice([0, place, place]), chance.random() < 0.1, chance.random() < 0.2)
        for place in range(1, 60)
    ]
    expected, is_in_gap, latest_ns = [], False, 0
    for time_ns, is_flagged, is_restated in rows:
        is_in_gap = is_flagged or (is_in_gap and not is_restated)
        if is_in_gap and len(expected) % 2 == 0:
            expected.append(latest_ns)
        elif not is_in_gap and len(expected) % 2 and time_ns:
            expected.append(time_ns)
        latest_ns = time_ns or latest_ns
    for block in np.array_split(np.array(rows), chance.randint(1, 40)):
        gaps.add(block[:, 0], is_flagged=block[:, 1] == 1, is_restated=block[:, 2] == 1)
    assert gaps.bounds()["time_ns"].tolist() == expected


def test_a_file_without_a_snapshot_is_rejected(tmp_path):
    day = unconfirmed_day(dbn_file(tmp_path, book(0)[1:]), "no_snapshot", "without a snapshot")
    (text,) = warnings_of_purchase(day, 0.5)
    assert "older orders are missing; request the data from 00:00 UTC" in text


def test_the_warning_about_a_snapshot_names_the_missing_flags(tmp_path):
    records = book(0)[1:]
    for record in records:
        del record["flags"]
    (fault,) = read(csv_file(tmp_path, records)).faults
    assert "the column `flags` is missing" in fault
    assert "00:00" not in fault


@pytest.mark.usefixtures("_blocks")
def test_a_fill_before_a_later_snapshot_has_a_warning(tmp_path):
    snapshot = [one | {"flags": SNAPSHOT} for one in book(-60)[:3]]
    path = dbn_file(tmp_path, [*book(0)[1:], *snapshot, *book(9)[3:]])
    day = unconfirmed_day(path, "no_snapshot", "missing until 2024-03-14 12:00:10")
    assert "before the first snapshot of XYZ at 12:00:10" in warnings_of_purchase(day, 9)[1]
    assert len(warnings_of_purchase(day, 10.5)) == 1


@pytest.mark.usefixtures("_blocks")
@pytest.mark.parametrize(
    "opening",
    [
        book(0)[:3],
        [order(0, "N"), *book(0)[:3]],
        [one | {"flags": SNAPSHOT} for one in book(-60)[1:3]],
    ],
    ids=["a cleared book", "a record without an effect first", "a snapshot without a clear"],
)
def test_a_file_that_begins_with_a_complete_book_is_confirmed(tmp_path, opening):
    day = Market.day(dbn_file(tmp_path, [*opening, *book(0)[3:]]))
    assert day.agreements[0].is_confirmed


def rolling_file(folder, book_at, mappings):
    """Instruments 1 and 2 trade before midnight, and 2 and 3 after it. ID n has the bid 100 n."""
    records = [
        record
        for second, numbers in ((MIDNIGHT - 5, (1, 2)), (MIDNIGHT, (2, 3)))
        for number in numbers
        for record in book_at(second, 100 * number, instrument_id=number)
    ]
    periods = {
        symbol: [(*DATES[:2], before), (*DATES[1:], after)]
        for symbol, (before, after) in mappings.items()
    }
    return dbn_file(folder, sorted(records, key=lambda one: one["ts_recv"]), mappings=periods)


def bids_of(recording):
    messages = recording.messages
    is_new_bid = (messages["kind"] == Kind.NEW) & (messages["direction"] > 0)
    return (messages["price"][is_new_bid] // 10_000).tolist()


@each_schema
@pytest.mark.usefixtures("_blocks")
@pytest.mark.parametrize(
    ("symbol", "bids"), [("ES.c.0", [100, 200]), ("ES.c.1", [200, 300]), ("ES.v.0", [200])]
)
def test_a_symbol_follows_its_mapping_across_a_roll(tmp_path, book_at, symbol, bids):
    mappings = {"ES.c.0": (1, 2), "ES.v.0": (2, 2), "ES.c.1": (2, 3)}
    found = bids_of(read(rolling_file(tmp_path, book_at, mappings), symbol=symbol))
    assert list(dict.fromkeys(found)) == bids


def test_two_symbols_roll_in_one_backtest(tmp_path):
    path = rolling_file(tmp_path, book, {"ES.c.0": (1, 2), "ES.c.1": (2, 3)})
    day = Market.day(path, symbol=["ES.c.0", "ES.c.1"])
    assert [(one.executions, one.is_confirmed) for one in day.agreements] == [(2, True)] * 2


def snapshot_book(second, price, **fields):
    """The book of an `mbo` snapshot has old times, and takes effect with the next record."""
    old = book(second - 3_600, price, flags=SNAPSHOT, ts_recv=at(second), **fields)
    return [*old[:3], *book(second, price, **fields)[3:]]


def level_book_without_clear(second, price, **fields):
    return level_book(second, price, **fields)[1:]


def holds(s):
    s.buy(None, 1)


def closes_in_time(s):
    s.buy(None, 1)
    s.sell(None, 1)


def offers_across(s):
    s.sell(s.ask + 1, 1)


def buys_afterward(s):
    s.step(seconds=6)
    s.buy(None, 1)


@pytest.mark.parametrize("book_at", [book, snapshot_book, level_book, level_book_without_clear])
def test_a_position_or_an_order_across_a_roll_has_a_warning(tmp_path, book_at):
    path = rolling_file(tmp_path, book_at, {"ES.c.0": (1, 2), "ES.c.1": (2, 3)})
    day = Market.day(path, symbol="ES.c.0", cache=tmp_path / "cache")
    for strategy, subject in ((holds, "a position"), (offers_across, "an order that filled later")):
        with pytest.warns(BacktestWarning) as issued:
            day.backtest(strategy)
        expected = f"{subject} was open when ES.c.0 rolled to another contract at "
        assert any(expected in str(one.message) for one in issued)
    with warnings.catch_warnings(action="ignore", category=BacktestWarning):
        runs = [day.backtest(strategy) for strategy in (closes_in_time, buys_afterward)]
    assert [run.summary.fills for run in runs] == [2, 1]
    assert not [text for run in runs for text in run.warnings if "rolled" in text]


@pytest.mark.usefixtures("_blocks")
@pytest.mark.parametrize(
    ("book_at", "second"), [(book, 0), (snapshot_book, 1), (level_book_without_clear, 0)]
)
@pytest.mark.parametrize(
    ("symbol", "publisher_id", "is_roll"),
    [("B.v.0", 57, True), ("ES", 1, True), ("AAPL", 2, False)],
)
def test_the_new_id_of_a_stock_is_no_roll(tmp_path, book_at, second, symbol, publisher_id, is_roll):
    named = {"symbol": symbol, "publisher_id": publisher_id}
    records = [*book_at(0, 100, **named), *book_at(MIDNIGHT, 200, instrument_id=2, **named)]
    recording = read(csv_file(tmp_path, records))
    rolls_ns = [] if recording.rolls is None else recording.rolls["time_ns"] + recording.midnight_ns
    assert list(rolls_ns) == [at(MIDNIGHT + second)] * is_roll


@pytest.mark.usefixtures("_blocks")
def test_no_level_of_the_old_contract_survives_a_roll_without_a_clear(tmp_path):
    def deep(second, bid, **fields):
        bids, asks = ({bid + sign * step: 5 for step in range(1, 11)} for sign in (-1, 1))
        return levels(second, "A", "B", bid, 5, bids=bids, asks=asks, symbol="ES.c.0", **fields)

    messages = read(
        csv_file(tmp_path, [deep(0, 100), deep(MIDNIGHT, 200, instrument_id=2)])
    ).messages
    entered, deleted = (
        messages["price"][messages["kind"] == one] for one in (Kind.NEW, Kind.DELETE)
    )
    assert sorted(set(entered // 10_000) - set(deleted // 10_000)) == [
        *range(190, 200), *range(201, 211),
    ]  # fmt: skip
    with pytest.raises(SettingsError, match="the books of 2 instrument IDs"):
        read(csv_file(tmp_path, [deep(0, 100), deep(1, 200, instrument_id=2)]))


@each_schema
@pytest.mark.usefixtures("_blocks")
@pytest.mark.parametrize("stray_ns", [0, at(DAY_S), (1 << 64) - 1])
@pytest.mark.parametrize("row", [0, 2])
def test_a_stray_ts_recv_does_not_move_a_record_to_another_symbol(tmp_path, book_at, stray_ns, row):
    records = book_at(0)
    records[row]["ts_recv"] = stray_ns
    path = dbn_file(tmp_path, records, mappings={"A": [(*DATES[:2], 1)], "B": [(*DATES[1:], 1)]})
    with pytest.raises(SettingsError, match=f"ts_recv of .*record {row + 1} is on"):
        read(path, symbol="A")
    assert bids_of(read(dbn_file(tmp_path, records), symbol="XYZ")) == [100]


@each_schema
def test_a_stray_ts_event_is_rejected_only_for_the_symbol_of_its_date(tmp_path, book_at):
    def with_stray_time(second, price, instrument_id):
        records = book_at(second, price, instrument_id=instrument_id)
        if (second, instrument_id) == (MIDNIGHT, 2):
            records[-1]["ts_event"] += 1 << 56
        return records

    path = rolling_file(tmp_path, with_stray_time, {"ES.c.0": (1, 2), "ES.c.1": (2, 3)})
    assert bids_of(read(path, symbol="ES.c.1")) == [200, 300]
    with pytest.raises(SettingsError, match="at most 21 days apart"):
        read(path, symbol="ES.c.0")


@pytest.mark.parametrize("lines", [1, 100])
def test_a_snapshot_without_flags_may_have_old_orders(tmp_path, monkeypatch, lines):
    monkeypatch.setattr(csv_source, "BLOCK_CHARACTERS", 50 * lines)
    records = [book(0)[0], *book(-40 * DAY_S)[1:3], *book(0)[3:]]
    for record in records:
        del record["flags"]
    recording = read(csv_file(tmp_path, records))
    assert (recording.midnight_ns + recording.messages["time_ns"]).tolist() == [at(0), at(0), at(1)]


def test_a_rare_record_without_a_time_gets_the_next_time_and_a_note(tmp_path):
    bids = [order(second, "A", "B", 99, 1, second) for second in range(10, 110)]
    bids[0]["ts_event"] = 0
    recording = read(dbn_file(tmp_path, [*book(0), *bids]))
    assert recording.midnight_ns + recording.messages["time_ns"][3] == at(11)
    assert recording.faults == ()
    assert any("ts_event is undefined or 0: 1;" in note for note in recording.notes())


def test_two_chosen_symbols_cannot_be_one_instrument(tmp_path):
    path = rolling_file(tmp_path, book, {"ES.c.0": (1, 2), "ES.v.0": (2, 2)})
    with pytest.raises(SettingsError, match="are the same instrument on 2024-03-15"):
        Market.day(path, symbol=["ES.c.0", "ES.v.0"])


@each_schema
def test_a_mapped_symbol_without_records_does_not_rename_another_instrument(tmp_path, book_at):
    mappings = {"XYZ": [(*DATES[:2], 1)], "QUIET": [(*DATES[:2], 2)]}
    with pytest.raises(
        SettingsError, match="no orders for QUIET; the symbols in the file are: XYZ"
    ):
        read(dbn_file(tmp_path, book_at(0), mappings=mappings), symbol="QUIET")
