"""Candle files as exchanges, data vendors and spreadsheets write them."""

import gzip
import io
import lzma
import zipfile
from decimal import Decimal

import pytest

from oms.errors import InvalidArgument
from oms.testvenue.price_paths import candles
from oms.testvenue.price_paths.candles import Candle, read_candles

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
        two_rows("Date,Open,High,Low,Close,Adj Close", "2024-01-02", "2024-01-03", ",7")
        + "2024-01-04,null,null,null,null,null\n",
        DAY,
    ),
    "yfinance": (
        (
            "Price,Close,High,Low,Open\nTicker,A,A,A,A\nDate,,,,\n"
            "2024-01-02,1250,1300,1100,1200.5\n2024-01-03,1010,1260,1000.25,1250\n"
        ),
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
    assert read_candles(text.encode(encoding), "f.csv") == (EXPECTED, interval_ns)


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
        (f"{HEADER}\n1704067200,5,4,3,4", "line 2: open 5, high 4, low 3 and close 4 are not"),
        (f"{HEADER}\n1704067200,1,1,0,1", "not a candle"),
        (f"{HEADER}\n1704067200,1,1,,1", "line 2: '' is not a price"),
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
