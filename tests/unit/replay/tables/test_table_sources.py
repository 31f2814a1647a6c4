"""Every format has the same result from every source: three CSV parsers, Parquet and DataFrames."""

import contextlib
import gzip
import io
import random
import subprocess
import sys

import pandas as pd
import polars as pl
import pytest

from oms.config import SettingsError
from oms.replay.recording import read
from oms.replay.tables import arrow_source, csv_source
from tests.support.seeds import seed_of_this_run
from tests.unit.replay.formats.test_databento import (
    HEADER,
    NO_TIME,
    as_csv,
    day,
    dbn,
    with_snapshot,
)
from tests.unit.replay.formats.test_other_forms import BOOK, LEVELS, MBP, MESSAGES, TRADES
from tests.unit.replay.recordings import LINES, written
from tests.unit.replay.tables.test_frames import ORDERS
from tests.unit.replay.test_spellings import spelled

FORMATS = {
    "LOBSTER": {"path": LINES},
    "LOBSTER with a header": {"path": "Time,Type,OrderID,Size,Price,Direction\n" + LINES},
    "LOBSTER with its book": {"path": MESSAGES, "orderbook": LEVELS},
    "mbo": {"path": HEADER + as_csv(day(), is_pretty=True, symbol="BRK.B")},
    "raw mbo": {"path": HEADER + as_csv(day(), is_pretty=False)},
    "mbp-10": {"path": MBP},
    "Tardis": {"path": BOOK, "trades": TRADES},
    "orders": {"path": pd.DataFrame(ORDERS).to_csv(index=False)},
}
CELLS = [
    "", " ", "0", "-1", "+1", "1.0", "1.50", "1e2", "1e400", "0x1", "1_0", "nan", "nan(1)", "inf",
    "NULL", "true", "9" * 19, "9" * 25, "x" * 50, "x" * 200, "é", '"', '""', '"1"', ",", "\n",
    "{} ", " {}", "\t{}", "+{}", "0{}", "{}.0", '"{}"', ' "{}"', '"{}', "{}\n", "\ufeff{}",
]  # fmt: skip


def facts(recording):
    return (
        recording.messages.tolist(), recording.units, recording.tick, recording.symbol,
        recording.midnight_ns, recording.skipped,
    )  # fmt: skip


def read_files(folder, files, **options):
    return read(**{name: written(folder, name, one) for name, one in files.items()}, **options)


def outcome(folder, files):
    try:
        return facts(read_files(folder, files))
    except SettingsError as error:
        return str(error)


def with_unusual_cells(text, draw):
    rows = [line.split(",") for line in text.splitlines()]
    for _ in range(draw.randint(1, 2)):
        row = draw.choice(rows)
        place = draw.randrange(min(len(row), 16))
        row[place] = draw.choice(CELLS).format(row[place])
    if draw.random() < 0.1:
        rows.insert(draw.randrange(1, len(rows)), draw.choice([rows[0], [""] * len(rows[0])]))
    return "".join(",".join(row) + "\n" for row in rows)


@pytest.mark.parametrize("form", FORMATS)
def test_the_three_parsers_have_the_same_results_and_errors(tmp_path, monkeypatch, form):
    seed = seed_of_this_run()
    print(f"seed: {seed}")
    draw = random.Random(seed)
    monkeypatch.setattr(csv_source, "ARROW_CHARACTERS_MIN", 0)
    for _ in range(45):
        name, text = draw.choice(list(FORMATS[form].items()))
        files = FORMATS[form] | {name: with_unusual_cells(text, draw)}
        monkeypatch.setattr(csv_source, "BLOCK_CHARACTERS", len(text) // draw.randint(1, 3))
        with_arrow = outcome(tmp_path, files)
        with monkeypatch.context() as patch:
            patch.setitem(sys.modules, "pyarrow", None)
            assert outcome(tmp_path, files) == with_arrow, files[name]
            patch.setattr(csv_source, "_parse_with_numpy", lambda *_: None)
            assert outcome(tmp_path, files) == with_arrow, files[name]


@pytest.mark.parametrize("form", FORMATS)
def test_pyarrow_parses_a_clean_file_without_the_other_parsers(tmp_path, monkeypatch, form):
    with monkeypatch.context() as patch:
        patch.setitem(sys.modules, "pyarrow", None)
        expected = facts(read_files(tmp_path, FORMATS[form]))
    monkeypatch.setattr(csv_source, "ARROW_CHARACTERS_MIN", 0)
    monkeypatch.delattr(csv_source, "_parse_with_numpy")
    monkeypatch.delattr(csv_source._Lines, "_line_by_line")
    assert outcome(tmp_path, FORMATS[form]) == expected


def test_only_a_large_file_imports_pyarrow_and_no_file_imports_pandas(tmp_path):
    program = """
import pathlib, sys
from oms.replay import recording
from oms.replay.tables import csv_source
for csv_source.ARROW_CHARACTERS_MIN in (csv_source.ARROW_CHARACTERS_MIN, 100):
    recording.read(pathlib.Path(sys.argv[1]))
    print("pyarrow" in sys.modules, "pandas" in sys.modules)
"""
    path = written(tmp_path, "day.csv", FORMATS["mbo"]["path"])
    printed = subprocess.check_output([sys.executable, "-c", program, path], text=True)
    assert printed.splitlines() == ["False False", "True False"]


@pytest.mark.parametrize("form", FORMATS)
def test_separators_encodings_and_titles_change_nothing(tmp_path, form):
    seed = seed_of_this_run()
    print(f"seed: {seed}")
    draw, expected = random.Random(seed), facts(read_files(tmp_path, FORMATS[form]))
    for _ in range(12):
        files = {name: spelled(text, draw) for name, text in FORMATS[form].items()}
        assert outcome(tmp_path, files) == expected, files


def test_a_word_may_be_padded_with_null_characters(tmp_path):
    files = {"path": FORMATS["orders"]["path"].replace("new", "new\0", 1)}
    assert outcome(tmp_path, files) == facts(read(ORDERS))


def parquet_of(text, library):
    has_header, saved = text[0].isalpha(), io.BytesIO()
    if library is pd:
        frame = pd.read_csv(io.StringIO(text), header=0 if has_header else None)
        frame.rename(columns=str).to_parquet(saved, index=True)
    else:
        frame = pl.read_csv(text.encode(), has_header=has_header, infer_schema_length=None)
        frame.write_parquet(saved, row_group_size=7)
    return saved.getvalue()


@pytest.mark.parametrize("library", [pd, pl])
@pytest.mark.parametrize("form", FORMATS)
def test_a_parquet_file_equals_the_csv_file(tmp_path, monkeypatch, form, library):
    monkeypatch.setattr(arrow_source, "BLOCK", 5)
    expected = facts(read_files(tmp_path, FORMATS[form]))
    files = {name: parquet_of(text, library) for name, text in FORMATS[form].items()}
    assert outcome(tmp_path, files) == expected
    assert outcome(tmp_path, files | {"path": gzip.compress(files["path"])}) == expected


@pytest.mark.parametrize(
    "change",
    [
        pl.col("price").cast(pl.Float32),
        pl.col("price").cast(pl.Decimal(12, 4)),
        pl.col("side").cast(pl.Categorical),
        pl.col("order_id").replace(0, None),
        (pl.col("time") * 1e9).round().cast(pl.Int64).cast(pl.Duration("ns")),
        (pl.col("time") * 1e9).round().cast(pl.Int64).cast(pl.Time),
    ],
)
def test_a_parquet_column_may_have_other_types(tmp_path, change):
    pl.DataFrame(ORDERS).with_columns(change).write_parquet(tmp_path / "day")
    assert facts(read(tmp_path / "day")) == facts(read(ORDERS))


@pytest.mark.parametrize(
    ("changed", "why"),
    [
        ({"size": [1, None] * 6}, "row 1, column size is ''"),
        ({"price": [1.5, None] * 6}, "row 1, column price is 'nan'"),
        ({"side": ["buy", None] * 6}, "row 1, column side is ''"),
        ({"side": [None] * 12}, "row 0, column side is ''"),
        ({"price": [[1]] * 12}, "numbers, times or text"),
    ],
)
def test_an_invalid_parquet_cell_is_named(tmp_path, changed, why):
    pl.DataFrame(ORDERS | changed).write_parquet(tmp_path / "day")
    with pytest.raises(SettingsError, match=why):
        read(tmp_path / "day")


def test_parquet_without_pyarrow_names_the_package(tmp_path, monkeypatch):
    files = {"path": parquet_of(LINES, pl)}
    monkeypatch.setitem(sys.modules, "pyarrow", None)
    assert "pip install pyarrow" in outcome(tmp_path, files)


def mbo_frame(events, *, is_pretty):
    """The columns, types and index of Databento's `to_df()`."""
    types = {"order_id": "u8", "size": "u4", "flags": "u1", "ts_event": "u8", "ts_recv": "u8"}
    frame = pd.read_csv(io.StringIO(HEADER + as_csv(events, is_pretty=False)), dtype=types)
    if is_pretty:
        frame["price"] = frame["price"].where(frame["price"] < 2**63 - 1) / 1e9
        for name in ("ts_event", "ts_recv"):
            times = pd.to_datetime(frame[name].astype("i8"), utc=True)
            frame[name] = times.where(frame[name] != NO_TIME)
    return frame.set_index("ts_recv")


@pytest.mark.parametrize("is_pretty", [True, False])
@pytest.mark.parametrize("no_time", [0, NO_TIME])
def test_an_mbo_frame_equals_the_dbn_file(tmp_path, is_pretty, no_time):
    events = [(*one[:5], one[5] and one[5] + 2**63, *one[6:]) for one in with_snapshot(no_time)]
    expected = read(written(tmp_path, "day.dbn", dbn(events)))
    frame = mbo_frame(events, is_pretty=is_pretty)
    frame.to_parquet(tmp_path / "day.parquet")
    for source in (frame, pl.from_pandas(frame, include_index=True), tmp_path / "day.parquet"):
        found = read(source)
        assert found.messages.tolist() == expected.messages.tolist()
        assert (found.symbol, found.midnight_ns) == ("TEST", expected.midnight_ns)


@pytest.mark.parametrize(("zone", "name"), [("Asia/Tokyo",) * 2, ("+02:00", "Etc/GMT-2")])
def test_a_parquet_file_keeps_the_zone_of_its_frame(tmp_path, zone, name):
    frame = mbo_frame(day(), is_pretty=True)
    frame["ts_event"] = frame["ts_event"].dt.tz_convert(zone)
    frame.to_parquet(tmp_path / "day")
    assert read(frame).time_zone == read(tmp_path / "day").time_zone == name


@pytest.mark.parametrize(
    "price", ["4800", "4.800E+03", "4800.000000000", "4800000000000", 4800.0, 4.8e12]
)
def test_the_unit_of_mbo_prices_is_recognized(price):
    frame = mbo_frame(day()[1:2], is_pretty=True).assign(price=price)
    assert read(frame).messages["price"].tolist() == [48_000_000]


@pytest.mark.parametrize(
    ("changed", "why"),
    [({"order_id": 2.0**60}, "may have lost digits"), ({"price": "4.80025E+12"}, "column price")],
)
def test_a_rounded_mbo_value_is_refused(changed, why):
    with pytest.raises(SettingsError, match=why):
        read(mbo_frame(day(), is_pretty=True).assign(**changed))


@pytest.mark.parametrize("is_parquet", [False, True])
@pytest.mark.parametrize("form", FORMATS)
def test_each_file_reports_its_progress_to_the_end(tmp_path, form, is_parquet):
    shares = []

    @contextlib.contextmanager
    def bar(step, total, _unit):
        done = []
        yield done.append
        if step.startswith("reading"):
            shares.append(done[-1] / total)

    files = FORMATS[form]
    if is_parquet:
        files = {name: parquet_of(text, pl) for name, text in files.items()}
    read_files(tmp_path, files, bar=bar)
    assert shares == [1] * len(files)
