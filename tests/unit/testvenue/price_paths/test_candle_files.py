"""Candle files as exchanges, data vendors and spreadsheets write them."""

import gzip
import io
import lzma
import zipfile
from decimal import Decimal

import pytest

from oms.errors import InvalidArgument
from oms.testvenue.price_paths import candles
from oms.testvenue.price_paths.candles import read_candles
from oms.testvenue.price_paths.repairs import Candle
from oms.testvenue.price_paths.steps import parse_path

MINUTE, DAY = 60 * 10**9, 86_400 * 10**9
FIRST, SECOND = "1200.5,1300,1100,1250", "1250,1260,1000.25,1010"
EXPECTED = [Candle(*map(Decimal, row.split(","))) for row in (FIRST, SECOND)]
HEADER = "time,open,high,low,close"


def two_rows(header, first, second, tail=""):
    return f"{header}\n{first},{FIRST}{tail}\n{second},{SECOND}{tail}\n"


KLINE = ",3.5,1704067259999,4000.1,12,1.5,2000.2,0"
FILES = {
    "Binance in ms": (two_rows("", 1704067200000, 1704067260000, KLINE), MINUTE),
    "Binance in µs": (two_rows("", 1735689600000000, 1735689660000000, KLINE), MINUTE),
    "Binance with a header": (
        two_rows("open_time,open,high,low,close,volume,close_time", 1704067200000, 1704067260000),
        MINUTE,
    ),
    "Binance in a spreadsheet": (
        two_rows("sep=,\nKlines,,,,", '"1,704,067,200,000"', '"1,704,067,260,000"'),
        MINUTE,
    ),
    "TradingView": (two_rows(f"{HEADER},Volume MA", 1704067200, 1704067260, ",NaN"), MINUTE),
    "a change of the clocks": (
        two_rows(HEADER, "2024-11-03T01:59:00-04:00", "2024-11-03T01:00:00-05:00"),
        MINUTE,
    ),
    "Yahoo": (
        (
            f"Date,Open,High,Low,Close,Adj Close\n2024-01-02,{FIRST},125\n2024-01-03,{SECOND},101\n"
            "2024-01-04,null,null,null,null,null\n"
        ),
        DAY,
    ),
    "yfinance": (
        (
            "Price,Close,High,Low,Open\nTicker,A,A,A,A\nDate,,,,\n"
            "2024-01-02,1250,1300,1100,1200.5\n2024-01-03,1010,1260,1000.25,1250\n"
        ),
        DAY,
    ),
    "yfinance with a row of tickers": (
        two_rows(
            "Date,Open,High,Low,Close\n,7203.T,7203.T,7203.T,7203.T", "2024-01-02", "2024-01-03"
        ),
        DAY,
    ),
    "yfinance by ticker": (
        two_rows("Ticker,A,A,A,A\nPrice,Open,High,Low,Close\nDate,,,,", "2024-01-02", "2024-01-03"),
        DAY,
    ),
    "Alpaca": (
        two_rows(
            "symbol,timestamp,open,high,low,close,volume,trade_count,vwap",
            "A,2024-01-02 05:00:00+00:00",
            "A,2024-01-03 05:00:00+00:00",
            ",5.0,2.0,1200.1",
        ),
        DAY,
    ),
    "Stooq in Polish": (
        two_rows("Data,Otwarcie,Najwyzszy,Najnizszy,Zamkniecie", "2024-01-02", "2024-01-03"),
        DAY,
    ),
    "Nasdaq, newest first": (
        (
            'Date,Close/Last,Volume,Open,High,Low\n01/13/2024,$1010,5,"$1,250.00",$1260,$1000.25\n'
            "01/12/2024,$1250,5,$1200.50,$1300,$1100\n"
        ),
        DAY,
    ),
    "MetaTrader": (two_rows("", "2024.01.02,09:30", "2024.01.02,09:31", ",5"), MINUTE),
    "Stooq": (
        two_rows("<DATE>,<TIME>,<OPEN>,<HIGH>,<LOW>,<CLOSE>", "20240102,093000", "20240102,093100"),
        MINUTE,
    ),
    "names of months": (two_rows(HEADER, '"Jan 31, 2024"', "01-Feb-24"), DAY),
    "noon": (two_rows(HEADER, "1/2/2024 11:59 AM", "1/2/2024 12:00 PM"), MINUTE),
    "serial dates": (two_rows(HEADER, "45292.395833", "45292.396528"), MINUTE),
    "a German spreadsheet": (
        (
            "sep=;\r\nPrices\r\n;;;;\r\nDatum;Open;High;Low;Close\r\n"
            "31.01.2024;1.200,50;1.300;1.100;1.250\r\n01.02.2024;1.250;1.260;1.000,25;1.010\r\n"
        ),
        DAY,
    ),
    "tabs": (two_rows(HEADER, "2024-01-02 09:30", "2024-01-02 09:31").replace(",", "\t"), MINUTE),
}


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16"])
@pytest.mark.parametrize("name", FILES)
def test_an_export_has_the_right_candles_and_interval(name, encoding):
    text, interval_ns = FILES[name]
    assert read_candles(text.encode(encoding), "f.csv") == (EXPECTED, interval_ns, 0)


@pytest.mark.parametrize(
    ("times", "days"),
    [
        (["03-08 00:00-05:00", "03-09 00:00-05:00", "03-10 00:00-04:00"], 1),
        (["11-02 00:00-04:00", "11-03 00:00-05:00"], 1),
        (["03-07 00:00-05:00", "03-10 00:00-04:00", "03-11 00:00-04:00"], 1),
        (["03-03 00:00-05:00", "03-10 00:00-04:00", "03-17 00:00-04:00"], 7),
    ],
)
def test_daylight_saving_time_does_not_change_the_interval(times, days):
    text = "".join(f"2025-{time},100,102,99,101\n" for time in times)
    assert read_candles(text.encode(), "f.csv")[1] == days * DAY


def test_a_weekend_does_not_change_the_interval():
    text = two_rows(HEADER, "2024-01-05", "2024-01-08") + f"2024-01-09,{FIRST}"
    assert read_candles(text.encode(), "f.csv")[1] == DAY


@pytest.mark.parametrize(
    ("text", "why"),
    [
        ("", "has no header"),
        (HEADER, "has 0 candles"),
        ("PK\x03\x04", "not a zip file"),
        ("PAR1", "a Parquet file"),
        ("\0\0\1", "has no header"),
        ("time,open,high,low\n1704067200,1,1,1", "has no header"),
        ("open,high,low,close\n1,1,1,1", "no column for the time"),
        (f"{HEADER},close\n1704067200,1,1,1,1,1", "'close' more than once"),
        (two_rows(HEADER, "01/02/2024", "01/03/2024"), "line 2: '01/02/2024' can begin with"),
        (two_rows(HEADER, 1704067200, 1704067200), "lines 2 and 3 have the same time"),
        (two_rows("", "1.70407E+12", "1.70407E+12"), "rounded by a spreadsheet"),
        (two_rows(HEADER, "2024-01-02", "2024-02-30"), "line 3: '2024-02-30' is not a time"),
        (f"{HEADER}\n1704067200,4,3,5,4", "line 2: open 4, high 3, low 5 and close 4 are not"),
        (f"{HEADER}\n1704067200,400,5,3,4", "not a candle"),
        ("".join(f"2024-01-1{day},3,6,4,5\n" for day in range(5)), "line 1: open 3, high 6, low 4"),
        (f"{HEADER}\n1704067200,1,1,1,", "no row has a closing price"),
        (f"{HEADER}\n,1,1,1,1", "line 2: '' is not a time"),
        (f"{HEADER}\n1704067200,1,1,-1,1", "'-1' is not a price"),
        (f"{HEADER}\n1704067200,1,1,1", "line 2 has 4 columns instead of 5"),
        (f"{HEADER}\n1704067200,1,5,2,5,1,5,2,5", "line 2 has 9 columns instead of 5"),
        (f'{HEADER}\n1704067200,"1,200","1,300","1,100","1,250"', "'1,200' can have three"),
        ("time;open;high;low;close\n1704067200;1.200;1.300;1.100;1.250", "'1.200' can have three"),
    ],
)
def test_a_doubtful_file_is_rejected_with_its_cause(text, why):
    with pytest.raises(InvalidArgument, match=r"cannot read the candles in f\.csv") as error:
        read_candles(text.encode(), "f.csv")
    assert why in error.value.why


@pytest.mark.parametrize(
    ("row", "repaired", "count"),
    [
        (
            "20,20.312512054443356,20,20.31251205444336",
            "20,20.31251205444336,20,20.31251205444336",
            0,
        ),
        ("20.1,20.3,20,20.31", "20.1,20.31,20,20.31", 1),
        ("19.9,20.3,20,20.2", "19.9,20.3,19.9,20.2", 1),
        ("0.000000,20.3,19,20.2", "20,20.3,19,20.2", 1),
        (",21.3,21,21.2", "21,21.3,21,21.2", 1),
        ("20.1,0,null,20.2", "20.1,20.2,20.1,20.2", 1),
        ("0,0,0,20.2", "20.2,20.2,20.2,20.2", 1),
        ("20.1,20.3,20,", "20,20,20,20", 1),
    ],
)
def test_an_imperfect_row_is_repaired_and_counted(row, repaired, count):
    file = read_candles(f"{HEADER}\n2024-01-03,{row}\n2024-01-02,20,20,20,20".encode(), "f")
    assert file.candles[-1] == Candle(*map(Decimal, repaired.split(",")))
    assert file.repaired_count == count


def two_days(columns, first, second):
    """A day is its only price, followed by the cells of the further columns."""
    days = {"2024-05-02": second, "2024-05-01": first}
    rows = [f"{date},{f'{day.partition(",")[0]},' * 3}{day}" for date, day in days.items()]
    return "\n".join([HEADER + columns, *rows]).encode()


@pytest.mark.parametrize(
    ("columns", "first", "second", "ratio"),
    [
        (",Split Ratio,Adj. Close", "100,1.0,50", "51,2.0,51", "2:1"),
        (",Split Ratio", "100,1.0", "99,1.1", "11:10"),
        (",Adj Close", "1.16,23.2", "18.08,18.08", "1:20"),
        (",Adj Close", "100,80", "81,81", "5:4"),
        (",Adj Close,Stock Splits", "100,100,0", "20,20,5.0", "5:1"),
        (",Adj Close,Stock Splits", "0.053,0.053,0.4406", "0.1203,0.1203,0", "4:9"),
        ("", "499.23", "127.58", "4:1"),
        ("", "100", "67", "3:2"),
        ("", "4.52", "44.89", "1:10"),
    ],
)
def test_an_unadjusted_split_is_named_with_its_date(columns, first, second, ratio):
    with pytest.raises(InvalidArgument, match=f"line 2: on 2024-05-02, .* split of {ratio}"):
        read_candles(two_days(columns, first, second), "f")


@pytest.mark.parametrize(
    ("columns", "first", "second"),
    [
        (",Stock Splits", "100,0", "101,4.0"),
        (",Split Ratio", "100,2.0", "101,1.0"),
        (",Split Ratio", "100,1.0", "101,2.0"),
        (",Adj Close", "100,90", "50,45"),
        (",Adj Close", "100,-3", "100,inf"),
        (",Adj Close,Stock Splits", "100,80,0", "80,80,0"),
        (",Adj Close,Stock Splits", "19,19,0", "1.47,1.47,0"),
        (",Adj Close,Stock Splits", "214,214,0.47", "100,100,0"),
        ("", "100", "75"),
    ],
)
def test_adjusted_prices_dividends_and_crashes_are_no_splits(columns, first, second):
    assert len(read_candles(two_days(columns, first, second), "f").candles) == 2


@pytest.mark.parametrize(
    ("content", "factor"),
    [
        (two_days(",Adj Close,Stock Splits", "3501,3501,0", "35.01,35.01,0"), 100),
        (two_days(",Adj Close", "69,69", "1173,1173"), 17),
        (f"{HEADER}\n2024-05-02,58,60,0.6,0.6\n2024-05-01,58,58,58,58".encode(), 100),
    ],
)
def test_a_change_of_the_unit_is_named_with_its_date(content, factor):
    with pytest.raises(InvalidArgument, match=f"line 2: on 2024-05-02, .* factor of {factor},"):
        read_candles(content, "f")
    assert parse_path("candles f scaled with gaps", lambda _: content)


def test_with_gaps_accepts_only_what_resembles_a_split():
    assert parse_path("candles f scaled with gaps", lambda _: two_days("", "100", "50"))
    with pytest.raises(InvalidArgument, match="not adjusted for a split of 2:1"):
        parse_path("candles f with gaps", lambda _: two_days(",Split Ratio", "100,1", "50,2"))


def test_the_number_of_candles_is_limited(monkeypatch):
    text = two_rows(HEADER, 1704067200, 1704067260).encode()
    monkeypatch.setattr(candles, "CANDLES_MAX", 2)
    assert read_candles(text, "f.csv")[0] == EXPECTED
    monkeypatch.setattr(candles, "CANDLES_MAX", 1)
    with pytest.raises(InvalidArgument, match="has 2 candles"):
        read_candles(text, "f.csv")


def zipped(content):
    packed = io.BytesIO()
    with zipfile.ZipFile(packed, "w") as archive:
        archive.writestr("BTCUSDT-1m-2024-01.csv", content)
    return packed.getvalue()


@pytest.mark.parametrize("compress", [gzip.compress, lzma.compress, zipped])
@pytest.mark.parametrize("encoding", ["utf-8", "utf-16-le", "utf-32"])
def test_a_file_is_opened_like_a_recording(compress, encoding):
    content = two_rows(HEADER, 1704067200, 1704067260).encode(encoding)
    assert read_candles(compress(content), "f")[0] == EXPECTED


def test_the_size_after_decompression_is_limited(monkeypatch):
    content = two_rows(HEADER, 1704067200, 1704067260).encode().ljust(1_000, b"\n")
    monkeypatch.setattr(candles, "FILE_BYTES_MAX", len(content))
    assert read_candles(gzip.compress(content), "f")[0] == EXPECTED
    with pytest.raises(InvalidArgument, match="is larger than"):
        read_candles(gzip.compress(content + b"\n"), "f")


def test_a_picture_is_not_text():
    with pytest.raises(InvalidArgument, match="not text"):
        read_candles(b"\x89PNG\r\n\x1a\n" + bytes(range(256)) * 2, "f")
