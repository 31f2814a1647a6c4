"""DataFrames and dictionaries of arrays, as recordings of orders or of price levels."""

import io
from decimal import Decimal

import numpy as np
import pandas as pd
import polars as pl
import pytest

from oms.config import SettingsError
from oms.replay.formats import databento, databento_levels
from oms.replay.recording import read
from oms.replay.tables.frames import is_frame
from tests.unit.replay.formats.dbn_files import csv_file, dbn_file
from tests.unit.replay.formats.level_data import (
    SNAPSHOT,
    START_US,
    mbp_csv,
    mbp_records,
    random_market,
    tardis_files,
    told,
)
from tests.unit.replay.formats.vendors import databento as vendor
from tests.unit.replay.recordings import RESULT, ROWS, result, written

KINDS = [dict, pd.DataFrame, pl.DataFrame]
WORDS = {"1": "new", "2": "reduce", "3": "delete", "4": "execute", "5": "hidden"}
ORDERS = {
    "time": [float(row[0]) for row in ROWS],
    "type": [WORDS[row[1]] for row in ROWS],
    "order_id": [int(row[2]) for row in ROWS],
    "side": ["buy" if row[5] == "1" else "sell" for row in ROWS],
    "price": [int(row[4]) / 10_000 for row in ROWS],
    "size": [int(row[3]) for row in ROWS],
}
MOMENTS = np.datetime64(START_US, "us") + np.array([0, 0, 2_000]).astype("timedelta64[us]")
LEVELS = {
    "time": MOMENTS,
    "side": ["bid", "ask", "bid"],
    "price": [9.9, 10.1, 9.9],
    "size": [5, 4, 1],
}
TRADES = {"time": MOMENTS[2:], "side": ["sell"], "price": [9.9], "size": [1.5]}
TOLD = ["execute #1 1.5 at 9.9", "reduce #1 2.5 at 9.9"]


@pytest.mark.parametrize("kind", KINDS)
def test_a_table_of_orders_equals_the_message_file(kind):
    assert result(read(kind(ORDERS))) == RESULT


@pytest.mark.parametrize(
    "changed",
    [
        {"order_id": [f"order-{row[2]}" for row in ROWS]},
        {"order_id": [float(row[2]) or None for row in ROWS]},
        {"type": [int(row[1]) for row in ROWS], "side": [int(row[5]) for row in ROWS]},
        {"side": pd.Categorical([side.upper() for side in ORDERS["side"]])},
        {"price": [Decimal(row[4]) / 10_000 for row in ROWS]},
        {"price": np.array(ORDERS["price"], np.float32)},
        {"time": pd.to_timedelta([row[0] + "s" for row in ROWS])},
    ],
    ids=lambda changed: next(iter(changed)),
)
def test_a_column_may_have_other_types(changed):
    assert result(read(pd.DataFrame(ORDERS | changed))) == RESULT


@pytest.mark.parametrize("kind", KINDS)
def test_tables_of_levels_and_trades(kind):
    assert told(read(kind(LEVELS), trades=kind(TRADES))) == TOLD


@pytest.mark.parametrize(
    "times",
    [
        MOMENTS.astype(np.int64),
        MOMENTS.astype(np.int64) * 1_000,
        MOMENTS.astype(np.int64) // 1_000,
        MOMENTS.astype(np.int64) / 1e6,
        MOMENTS.astype(str),
        ["2024-05-01 12:00:00+02:00", "2024-05-01T10:00:00Z", "2024-05-01 06:00:00.002-04:00"],
        MOMENTS.tolist(),
        pd.Series(MOMENTS).dt.tz_localize("UTC").dt.tz_convert("Asia/Tokyo"),
        pl.Series(MOMENTS).dt.replace_time_zone("UTC").dt.convert_time_zone("Asia/Tokyo"),
    ],
)
def test_every_form_of_a_time_means_the_same_moment(times):
    day = read(LEVELS | {"time": times}, trades=TRADES)
    assert told(day) == TOLD
    assert day.midnight_ns + day.messages["time_ns"][0] == START_US * 1_000


def test_the_time_may_be_the_index_and_the_frame_stays_unchanged():
    frame = pd.DataFrame(LEVELS).set_index("time")
    assert told(read(frame, trades=TRADES)) == TOLD
    assert frame.equals(pd.DataFrame(LEVELS).set_index("time"))


@pytest.mark.parametrize("library", [pd, pl])
def test_the_frames_of_tardis_and_databento_equal_their_files(tmp_path, library):
    book, trades = tardis_files(tmp_path, [*SNAPSHOT, "3 false bid 100 1"], ["2 a sell 100 3"])
    frames = read(library.read_csv(book), trades=library.read_csv(trades))
    assert frames.messages.tolist() == read(book, trades=trades).messages.tolist()
    text = mbp_csv(mbp_records(random_market(2)))
    frame = read(library.read_csv(io.BytesIO(text.encode())))
    assert frame.messages.tolist() == read(written(tmp_path, "day.csv", text)).messages.tolist()


@pytest.mark.parametrize(
    ("schema", "column"),
    [
        ("mbo", "ts_event"), ("mbo", "action"), ("mbo", "order_id"), ("mbp-10", "ts_event"),
        ("mbp-10", "bid_px_00"), ("mbp-10", "bid_px_01"),
    ],
)  # fmt: skip
def test_a_missing_column_of_databento_is_named(tmp_path, schema, column):
    frame = pd.DataFrame(vendor.ORDERS if schema == "mbo" else vendor.LEVELS).drop(columns=column)
    for source in (frame, csv_file(tmp_path, frame.to_dict("records"))):
        with pytest.raises(SettingsError, match=f"missing: {column}\nhint: .*`{schema}`"):
            read(source)


@pytest.mark.parametrize("kind", [pd.DataFrame, pl.DataFrame])
@pytest.mark.parametrize(
    ("records", "dtype"),
    [(vendor.ORDERS, databento.RECORD), (vendor.LEVELS, databento_levels.record_type(10))],
    ids=["mbo", "mbp-10"],
)
def test_a_frame_of_raw_dbn_records_equals_the_file(tmp_path, kind, records, dtype):
    """Databento's `to_ndarray()` has bytes for letters, and integers for prices and times."""
    path = dbn_file(tmp_path, records)
    array = np.frombuffer(path.read_bytes()[-len(records) * dtype.itemsize :], dtype)
    assert read(kind(array)).messages.tolist() == read(path).messages.tolist()


def test_an_empty_time_of_mbo_is_undefined_but_one_before_1970_is_wrong():
    frame = pd.DataFrame(vendor.ORDERS)
    moments = pd.to_datetime(frame["ts_event"])
    for times in (moments, moments.astype(str)):
        (fault,) = read(frame.assign(ts_event=times.mask(frame.index == 2))).faults
        assert "ts_event is undefined or 0: 1;" in fault
    moments[2] = pd.Timestamp("1969-12-31")
    with pytest.raises(SettingsError, match=r"row 2, column ts_event .* not a plausible time"):
        read(frame.assign(ts_event=moments))


def test_a_dictionary_of_recordings_is_not_a_table():
    assert not is_frame({"A": "a.csv", "B": pd.DataFrame(ORDERS), "C": ORDERS})
    assert not is_frame("a.csv")
    assert all(is_frame(kind(ORDERS)) for kind in KINDS)


@pytest.mark.parametrize(
    ("frame", "why"),
    [
        (ORDERS | {"size": [1, 2]}, "price has 12, size has 2"),
        (ORDERS | {"size": 5}, "the column size is not a list or array"),
        (ORDERS | {"price": [None] * 12}, "row 0, column price is 'None', not a number above 0"),
        (ORDERS | {"type": ["add"] * 12}, "column type is 'add', not one of new, reduce"),
        (ORDERS | {"order_id": [2.0**60] * 12}, "a float may have lost digits"),
        (ORDERS | {"time": [pd.NaT] * 12}, "column time is 'NaT'"),
        (ORDERS | {"time": ["1970-01-01T00:00:00.000000000Z"] * 12}, "not a plausible time"),
        (ORDERS | {"time": ["2100-01-01 02:00:00+01:00"] * 12}, "not a plausible time"),
        (ORDERS | {"time": np.zeros(12, "datetime64[ns]")}, "not a plausible time"),
        (ORDERS | {"time": ["2024-13-01T00:00:00Z"] * 12}, "not a date and time in ISO 8601"),
        ({name: [] for name in ORDERS}, "the table has no rows"),
        (pd.DataFrame(ORDERS).rename(columns={"side": "direction"}), "missing: side"),
        (pl.DataFrame(ORDERS).lazy(), "frame.collect()"),
        ({name: [1] for name in ("open", "high", "low", "close")}, "the data has bars"),
        (LEVELS, "level updates need their trades"),
    ],
)
def test_an_invalid_table_is_refused_with_its_cause(frame, why):
    with pytest.raises(SettingsError) as caught:
        read(frame)
    assert why in str(caught.value)
