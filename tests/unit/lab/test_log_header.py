"""The format of a saved log: its exact bytes, its checksums, and logs without a header."""

import json
import lzma
import struct
from decimal import Decimal
from pathlib import Path
from zlib import crc32

import pytest

from oms.check import log_source
from oms.errors import InvalidArgument
from oms.lab import Market
from oms.venue.history.log_header import (
    Description,
    SavedTerms,
    ScaledUnits,
    header_for,
    read_header,
)
from tests.unit.lab.saved_days import oms, saved_backtest

GOLDEN = Path(__file__).parents[2] / "golden"
TERMS = SavedTerms(
    symbol="BTCUSD", tick=Decimal("0.5"), lot=Decimal("0.001"), multiplier=Decimal(100),
    inverse=True, maker_fee=Decimal("-0.002"), taker_fee=Decimal("0.003"), maker_bps=None,
    taker_bps=Decimal("2.5"), inferred=("tick",), currency="BTC",
)  # fmt: skip
DESCRIPTION = Description("Asia/Tokyo", ScaledUnits(2, 3), (TERMS,))
READERS = {
    "Market.day": Market.day,
    "Market.open": Market.open,
    "check": lambda log: list(log_source.entries(log)),
    "at": lambda log: oms("at 10:00:05 show book AAPL --file", log),
    "why": lambda log: oms("why GUEST 1 --file", log),
    "fills": lambda log: oms("report fills --file", log, "--store", log.parent),
    "rebuild": lambda log: oms("report rebuild --file", log, "--store", log.parent),
    "export": lambda log: oms("report fills --file", log, "--out", log.with_suffix(".parquet")),
    "book": lambda log: oms("report book --symbol AAPL --file", log),
    "itch": lambda log: oms("report itch --file", log, "--out", log.with_suffix(".itch")),
    "lobster": lambda log: oms("report lobster --symbol AAPL --file", log, "--out", log),
}


def test_the_header_has_the_documented_bytes():
    golden = (GOLDEN / "saved_log_v1.bin").read_bytes()
    assert header_for(DESCRIPTION, [b"1234", b"56789"]) + b"123456789" == golden
    assert read_header(GOLDEN / "saved_log_v1.bin") == (320, DESCRIPTION, 0xCBF43926)
    # 0xCBF43926 is the standard check value of CRC-32.
    assert struct.unpack_from("<8sIIQI", golden) == (b"\x89QUOLOG\n", 1, 320, 9, 0xCBF43926)
    assert json.loads(golden[28:316])["units"] == {"price_decimals": 2, "quantity_decimals": 3}
    assert int.from_bytes(golden[316:320], "little") == crc32(golden[:316])


def test_every_truncation_and_every_changed_byte_is_noticed(tmp_path):
    whole, path = (GOLDEN / "saved_log_v1.bin").read_bytes(), tmp_path / "day.log"
    for at, byte in enumerate(whole):
        for damaged in whole[:at], whole[:at] + bytes([byte ^ 1]) + whole[at + 1 :]:
            path.write_bytes(damaged)
            why = "truncated|damaged" if at >= 8 else "truncated|not a valid exported log"
            with pytest.raises(InvalidArgument, match=why):
                Market.open(path)


@pytest.mark.parametrize("reader", READERS)
def test_every_reader_verifies_the_file(tmp_path, reader):
    _, log = saved_backtest(tmp_path, "100.00", "100.01", "500")
    whole, (*_, (_, last_entry)) = log.read_bytes(), log_source.entries(log)
    before, _, after = whole.rpartition(struct.pack("<q", 1_000_100))
    for why, content in {
        "is truncated": whole[: -len(last_entry)],
        "continues after the end": whole + last_entry,
        "do not match their checksum": before + struct.pack("<q", 1_000_200) + after,
    }.items():
        log.write_bytes(content)
        with pytest.raises(InvalidArgument, match=why):
            READERS[reader](log)
    for content in whole, whole[struct.unpack_from("<I", whole, 12)[0] :]:
        path = tmp_path / str(len(content)) / "day.log"
        path.parent.mkdir()
        path.write_bytes(content)
        READERS[reader](path)


def test_a_later_version_is_named(tmp_path):
    data = bytearray((GOLDEN / "saved_log_v1.bin").read_bytes())
    struct.pack_into("<I", data, 8, 2)
    struct.pack_into("<I", data, 316, crc32(data[:316]))
    (tmp_path / "day.log").write_bytes(data)
    with pytest.raises(InvalidArgument, match="format version 2, and this release reads version 1"):
        Market.day(tmp_path / "day.log")


def test_a_log_that_release_0_34_3_saved_opens(tmp_path):
    """It has a purchase of 10 at 100.10, at 10:00:01 in New York."""
    log = tmp_path / "day.log"
    log.write_bytes(lzma.decompress((GOLDEN / "saved_log_v0.bin").read_bytes()))
    assert Market.open(log).digest() == "617ae7880274eb4f"
    assert "10:00:01.000  filled 10 at 100.10" in oms("why GUEST 1 --file", log).stdout
    fills = oms("report fills --account GST --file", log, "--store", tmp_path).stdout
    assert ",BUY,10,100.1,1001," in fills
    assert Market.day(log, at="10:00:05").book("H").asks[0].qty == 90
    Market.open(log).save(log)
    assert Market.open(log, at="10:00:00.5").book("H").asks[0].qty == 100
