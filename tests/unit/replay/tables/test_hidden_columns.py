"""No source hides the columns that identify an instrument, and Arrow data is read like a file."""

import datetime as dt

import pandas as pd
import pyarrow as pa
import pytest
from pyarrow import dataset, parquet

from oms.config import SettingsError
from oms.lab import Market
from oms.lab.backtest.fingerprint import data_fingerprint
from oms.replay.recording import read
from tests.unit.replay.formats.test_other_forms import LEVELS as ORDERBOOK
from tests.unit.replay.formats.test_other_forms import MESSAGES
from tests.unit.replay.recordings import RESULT, result, written
from tests.unit.replay.tables.test_frames import LEVELS, ORDERS, TOLD, TRADES, told

A = pd.DataFrame(ORDERS)
B = A.assign(price=A["price"] + 1, order_id=A["order_id"] + 1_000, size=7)


def both(*names, keys=("A", "B")):
    """The rows of A and B in the order of time, with the keys as the first level of the index."""
    frame = pd.concat([A, B], keys=keys, names=names or None)
    return frame.sort_values("time", kind="stable")


@pytest.fixture(params=["DataFrame", "Arrow table", "Parquet file"])
def stored(request, tmp_path):
    def store(frame):
        if request.param == "Parquet file":
            frame.to_parquet(tmp_path / "day")
            return tmp_path / "day"
        return frame if request.param == "DataFrame" else pa.Table.from_pandas(frame)

    return store


@pytest.mark.parametrize(
    "frame",
    [
        both("symbol"),
        both("Ticker").set_index("time", append=True),
        both("symbol").droplevel(1),
        both("symbol").reset_index(0).set_index(["symbol", "time"], drop=False),
    ],
)
def test_a_named_level_is_a_column(stored, frame):
    assert result(read(stored(frame), symbol="A")) == RESULT
    with pytest.raises(SettingsError, match="the symbols in the file are: A, B"):
        read(stored(frame))


@pytest.mark.parametrize(
    ("frame", "why"),
    [
        (both("exchange"), "the books of 2 exchanges"),
        (both("symbol").assign(symbol="A"), "only the level changes in row 1"),
        (both(), "index level 0 has no name.*'A' returns in row 2 after 'B'"),
        (both().droplevel(1), "index level 0 has no name"),
        (both(keys=(7, 8)), "'7' returns in row 2"),
        (pd.concat({"A": A, "B": B}, axis=1), "a MultiIndex with 2 levels"),
        (A.assign(symbol="A", Symbol="B"), "several columns with the name symbol"),
    ],
)
def test_an_ambiguous_table_is_rejected(stored, frame, why):
    with pytest.raises(SettingsError, match=why):
        read(stored(frame))


@pytest.mark.parametrize(
    "frame",
    [
        pd.concat({"morning": A[:6], "afternoon": A[6:]}),
        A.set_axis([0, 1, 2] * 4),
        A.set_axis(["x", "y"] * 6).assign(symbol="A"),
        A.set_axis(pd.to_timedelta(A["time"], unit="s")),
        A.set_axis([dt.time(9), dt.time(10)] * 6),
        A.set_axis(["bid", "ask"] * 6),
    ],
)
def test_an_index_that_identifies_no_instrument_is_ignored(stored, frame):
    assert result(read(stored(frame))) == RESULT


@pytest.fixture(params=["CSV file", "read_csv", "read_csv to Arrow"])
def saved(request, tmp_path):
    def save(frame):
        frame.to_csv(tmp_path / "day.csv")
        if request.param == "CSV file":
            return tmp_path / "day.csv"
        frame = pd.read_csv(tmp_path / "day.csv")
        return frame if request.param == "read_csv" else pa.Table.from_pandas(frame)

    return save


@pytest.mark.parametrize("frame", [both(), both().droplevel(1), both(keys=(7, 8))])
def test_alternating_keys_in_an_unnamed_column_are_rejected(saved, frame):
    with pytest.raises(SettingsError, match="column 1 has no name, and may identify several"):
        read(saved(frame))


def test_alternating_keys_before_the_columns_of_lobster_are_rejected(tmp_path):
    lines = [f"{key},{at},3420{at},1,{at},5,500000,1\n" for at, key in enumerate("ABA")]
    text = ",,time,type,order_id,size,price,direction\n" + "".join(lines)
    with pytest.raises(SettingsError, match="'A' returns in line 4 after 'B'"):
        read(written(tmp_path, "day.csv", text))


@pytest.mark.parametrize(
    "frame",
    [
        A.set_axis([0, 1, 2] * 4),
        pd.concat({"morning": A[:6], "afternoon": A[6:]}),
        A.set_axis(["x", "y"] * 6).assign(symbol="A"),
        A.set_axis([0, 1, 2] * 4).reset_index(names="Unnamed: 0"),
    ],
)
def test_an_unnamed_column_that_identifies_no_instrument_is_ignored(saved, frame):
    assert result(read(saved(frame))) == RESULT


def test_levels_and_trades_must_be_of_the_same_partition(tmp_path):
    def partition(kind, data, symbol):
        frame = pd.DataFrame(data).assign(symbol=symbol)
        frame.to_parquet(tmp_path / kind, partition_cols=["symbol"], index=False)
        return next((tmp_path / kind / f"symbol={symbol}").iterdir())

    levels = partition("levels", LEVELS, "A")
    assert told(read(levels, trades=partition("trades", TRADES, "A"))) == TOLD
    with pytest.raises(SettingsError, match="of the levels is A, and that of the trades is B"):
        read(levels, trades=partition("trades", TRADES, "B"))


def test_evenly_spaced_times_may_be_only_in_the_metadata(stored):
    frame = A.drop(columns="time").set_axis(pd.RangeIndex(100, 124, 2, name="time"))
    assert (read(stored(frame)).messages["time_ns"] // 10**9).tolist() == list(range(100, 124, 2))


def test_columns_with_the_same_name_are_rejected():
    frame = pd.concat([A.assign(symbol="A"), B.assign(symbol="B")["symbol"]], axis=1)
    table = pa.table(ORDERS | {"symbol": ["A"] * 12}).append_column("symbol", [["B"] * 12])
    for source in (frame, table):
        with pytest.raises(SettingsError, match="several columns with the name symbol"):
            read(source)


def test_the_index_of_an_order_book_file_is_not_a_level(tmp_path):
    messages, book = written(tmp_path, "day", MESSAGES), written(tmp_path, "book.csv", ORDERBOOK)
    frame = pd.read_csv(book, header=None).rename(columns=str).rename_axis("line")
    frame.to_parquet(tmp_path / "book", index=True)
    expected = read(messages, orderbook=book).messages.tolist()
    assert read(messages, orderbook=tmp_path / "book").messages.tolist() == expected


def test_symbols_in_an_unknown_encoding_stay_distinct(tmp_path):
    text = both("symbol", keys=("é", "è")).reset_index(0).to_csv(index=False)
    with pytest.raises(SettingsError, match="the symbols in the file are: è, é"):
        read(written(tmp_path, "day.csv", text.encode("latin-1")))


def test_the_fingerprint_has_all_that_is_read():
    frames = [both("symbol"), both("symbol", keys=("B", "A")), both("exchange"), both()]
    frames += [A.set_axis(pd.RangeIndex(at, at + 12, name="instrument_id")) for at in (1, 2)]
    sources = [*frames, *map(pa.Table.from_pandas, frames)]
    assert len({data_fingerprint(one, {}) for one in sources}) == len(sources)


@pytest.mark.parametrize(
    "kind",
    [
        pa.table,
        pa.record_batch,
        lambda data: pa.concat_tables([pa.table(data)[:1], pa.table(data)[:0], pa.table(data)[1:]]),
        lambda data: {name: pa.array(values) for name, values in data.items()},
        lambda data: {name: pa.chunked_array([values]) for name, values in data.items()},
    ],
)
def test_arrow_data_in_memory_is_read(kind):
    assert result(read(kind(ORDERS))) == RESULT
    assert told(read(kind(LEVELS), trades=kind(TRADES))) == TOLD


@pytest.mark.parametrize(
    ("opened", "method"),
    [
        (dataset.dataset, "to_table"),
        (lambda path: dataset.dataset(path).scanner(), "to_table"),
        (lambda path: parquet.read_table(path).to_reader(), "read_all"),
        (parquet.ParquetFile, "read"),
        (parquet.ParquetDataset, "read"),
    ],
)
def test_lazy_arrow_data_is_rejected_with_a_remedy_that_works(tmp_path, opened, method):
    parquet.write_table(pa.table(ORDERS), tmp_path / "day")
    source = opened(tmp_path / "day")
    for arguments in ({"recording": source}, {"recording": LEVELS, "trades": source}):
        with pytest.raises(SettingsError, match=rf"pass `frame\.{method}\(\)`"):
            Market.day(**arguments)
    assert result(read(getattr(source, method)())) == RESULT


def test_a_partitioned_directory_is_rejected_with_a_remedy_that_works(tmp_path):
    both("symbol").reset_index(0).to_parquet(tmp_path, partition_cols=["symbol"], index=False)
    for arguments in ({"recording": tmp_path}, {"recording": LEVELS, "trades": tmp_path}):
        with pytest.raises(SettingsError, match="a directory of Parquet files") as raised:
            Market.day(**arguments)
    remedy = raised.value.do.split("`")[1]
    table = eval(remedy, {"pyarrow": pa, "path": tmp_path})
    assert result(read(table, symbol="A")) == RESULT
