"""Damage that a library would accept by default is rejected."""

import bz2
import io
import lzma
import struct
import zipfile

import numpy as np
import pyarrow as pa
import pytest
from pyarrow import parquet

from oms.config import SettingsError
from oms.replay.recording import read
from tests.unit.replay.recordings import LINES, RESULT, result, written
from tests.unit.replay.tables.test_frames import LEVELS, ORDERS, TRADES

COLUMNS = {
    "path": LEVELS | {"size": [5.0, 777.0, 1.0]},
    "trades": TRADES | {"size": [777.0]},
    "orderbook": {"0": [501_000], "1": [777.0], "2": [500_000], "3": [100]},
}


@pytest.mark.parametrize("argument", COLUMNS)
def test_the_page_checksums_of_every_parquet_file_are_verified(tmp_path, argument):
    file = io.BytesIO()
    parquet.write_table(
        pa.table(COLUMNS[argument]), file, compression="none", write_page_checksum=True
    )
    arguments = {"path": LEVELS, "trades": TRADES}
    if argument == "orderbook":
        arguments = {"path": written(tmp_path, "day.csv", LINES.splitlines()[0])}
    read(**arguments | {argument: written(tmp_path, "intact", file.getvalue())})
    damaged = file.getvalue().replace(struct.pack("<d", 777), struct.pack("<d", 265))
    with pytest.raises(SettingsError, match="checksum"):
        read(**arguments | {argument: written(tmp_path, "damaged", damaged)})


def streams(library):
    lines = LINES.encode().splitlines(keepends=True)
    return library.compress(b"".join(lines[:6])), library.compress(b"".join(lines[6:]))


@pytest.mark.parametrize("library", [bz2, lzma])
@pytest.mark.parametrize("padding", [b"", bytes(4), bytes(200_000)], ids=len)
def test_all_streams_of_a_compressed_file_are_read(tmp_path, library, padding):
    content = padding.join(streams(library)) + padding
    assert result(read(written(tmp_path, "day", content))) == RESULT


@pytest.mark.parametrize("library", [bz2, lzma])
@pytest.mark.parametrize("place", [0, 40, None])
def test_a_damaged_or_truncated_later_stream_is_rejected(tmp_path, library, place):
    first, second = map(bytearray, streams(library))
    if place is None:
        second.pop()
    else:
        second[place] ^= 0x10
    with pytest.raises(SettingsError, match="check that the file is complete"):
        read(written(tmp_path, "day", bytes(first + second)))


def test_a_zip_archive_may_be_compressed_again(tmp_path):
    file = io.BytesIO()
    with zipfile.ZipFile(file, "w") as archive:
        archive.writestr("message.csv", LINES)
    assert result(read(written(tmp_path, "day", lzma.compress(file.getvalue())))) == RESULT


def test_a_masked_value_is_not_used():
    sizes = np.ma.array(ORDERS["size"])
    assert result(read(ORDERS | {"size": sizes})) == RESULT
    sizes[3] = np.ma.masked
    with pytest.raises(SettingsError, match="row 3, column size is masked"):
        read(ORDERS | {"size": sizes})


@pytest.mark.parametrize(
    ("distinct", "why"), [(["buy", None], "row 1, column side is ''"), (["buy"], "dictionary")]
)
def test_an_invalid_dictionary_value_is_rejected(distinct, why):
    sides = pa.DictionaryArray.from_arrays(pa.array([0, 1] * 6), pa.array(distinct), safe=False)
    with pytest.raises(SettingsError, match=why):
        read(pa.table(ORDERS).set_column(3, "side", sides))


def test_one_long_order_id_does_not_widen_all_others():
    ids = [f"order-{one}" for one in ORDERS["order_id"]]
    assert result(read(pa.table(ORDERS | {"order_id": [*ids[:-1], "x" * 160]}))) == RESULT
    with pytest.raises(SettingsError, match=r"row 11, column order_id .* at most 160 characters"):
        read(pa.table(ORDERS | {"order_id": [*ids[:-1], "x" * 161]}))
