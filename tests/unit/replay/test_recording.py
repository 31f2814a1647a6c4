"""Files as people have them: read to one result, or refused with the reason, never misread."""

import bz2
import gzip
import io
import lzma
import os
import zipfile
from collections.abc import Callable
from pathlib import Path

import numpy as np
import pytest

from oms.config import SettingsError
from oms.replay import blocks
from oms.replay.recording import read
from oms.replay.tables import csv_source
from oms.runtime.datafiles.text import encoding_of
from oms.runtime.datafiles.unpacking import HEAD_BYTES
from tests.support.lists import ROOT
from tests.unit.replay.recordings import LINES, RESULT, ROWS, result, written


def joined(separator: str, change: Callable[[list[str]], list[str]] = list) -> str:
    """ROWS with other separators and cells."""
    return "".join(separator.join(change(row)) + "\n" for row in ROWS)


def numbered(rows: list[list[str]]) -> str:
    """ROWS as pandas writes them with its index."""
    return "".join(f"{number},{','.join(row)}\n" for number, row in enumerate(rows))


def saved_by_numpy() -> str:
    """`numpy.savetxt` with its own form of numbers."""
    text = io.StringIO()
    np.savetxt(text, [[float(cell) for cell in row] for row in ROWS])
    return text.getvalue()


def decimal_comma(row: list[str]) -> list[str]:
    return [row[0].replace(".", ","), *row[1:]]


def clock(row: list[str]) -> list[str]:
    """The row with its time as people write it."""
    since_s = float(row[0])
    time = f"{since_s // 3600:02.0f}:{since_s // 60 % 60:02.0f}:{since_s % 60:06.3f}"
    return [time, *row[1:]]


TEXTS = {
    "as LOBSTER has it": LINES,
    "with the market participant": LINES.replace("\n", ",null\n"),
    "with its name": LINES.replace("\n", ",UBSS\n"),
    "with a separator at the end": LINES.replace("\n", ",\n"),
    "with a header": "Time,Type,OrderId,Size,Price,Direction\n" + LINES,
    "with column numbers": "0,1,2,3,4,5\n" + LINES,
    "with an index": numbered(ROWS),
    "with an index and column numbers": ",0,1,2,3,4,5\n" + numbered(ROWS),
    "with an index and a participant": numbered([[*row, "null"] for row in ROWS]),
    "with columns in another order": "time,event type,price,size,order_id,direction\n"
    + joined(",", lambda row: [row[0], row[1], row[4], row[3], row[2], row[5]]),
    "with short names in another order": "ts,kind,oid,px,vol,dir\n"
    + joined(",", lambda row: [row[0], row[1], row[2], row[4], row[3], row[5]]),
    "with one name of its own": "Time,Type,Order,Lots,Price,Side\n" + LINES,
    "with a title": "Order flow of TEST\n\n" + LINES,
    "with a line that names the separator": "sep=;\n" + joined(";"),
    "with empty lines and cells": "\n" + LINES.replace("\n", "\n\n", 3) + ",,,,,\n",
    "with semicolons": joined(";"),
    "with semicolons and decimal commas": joined(";", decimal_comma),
    "with tabs and decimal commas": joined("\t", decimal_comma),
    "quoted": joined(",", lambda row: [f'"{cell}"' for cell in row]),
    "quoted with decimal commas": joined(
        ",", lambda row: [f'"{cell}"' for cell in decimal_comma(row)]
    ),
    "with times in scientific form": joined(",", lambda row: [f"{float(row[0]):.9E}", *row[1:]]),
    "with times of day": joined(",", clock),
    "with dates": joined(";", lambda row: [f"2024-01-02 {clock(row)[0]}", *row[1:]]),
    "with whole numbers as fractions": joined(
        ",", lambda row: [row[0], *(f"{cell}.0" for cell in row[1:])]
    ),
    "saved by numpy": saved_by_numpy(),
    "with Windows' line ends": LINES.replace("\n", "\r\n"),
    "with an old Mac's line ends": LINES.replace("\n", "\r"),
}


@pytest.mark.parametrize("text", TEXTS.values(), ids=TEXTS)
@pytest.mark.parametrize("way", ["at once", "line by line"])
def test_every_spelling_of_a_recording_has_its_result(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, text: str, way: str
) -> None:
    """Both ways of parsing give the same result."""
    if way == "line by line":
        monkeypatch.setattr(csv_source._Lines, "_at_once", lambda *_, **__: None)
    assert result(read(written(tmp_path, "any.txt", text))) == RESULT


@pytest.mark.parametrize(
    "encoding", ["utf-8-sig", "utf-16", "utf-16-le", "utf-16-be", "utf-32", "cp1252"]
)
def test_every_encoding_of_a_recording_has_its_result(tmp_path: Path, encoding: str) -> None:
    """Also without a byte order mark."""
    text = "Time,Type,Order,Size,Price,Direction (±1)\n" + LINES
    assert result(read(written(tmp_path, "any.csv", text.encode(encoding)))) == RESULT


@pytest.mark.parametrize("encoding", ["utf-8", "utf-16", "utf-16-le", "utf-16-be", "utf-32"])
def test_the_head_of_a_recording_can_end_within_a_character(tmp_path: Path, encoding: str) -> None:
    """The moving title puts each byte of a character of four bytes at the end of the head."""
    width = len("..".encode(encoding)) - len(".".encode(encoding))
    for shift in range(1, 5):
        title = ("Orders of the day " * 30)[: HEAD_BYTES // width - shift] + "📈"
        data = f"{title}\n{LINES}".encode(encoding)
        assert result(read(written(tmp_path, "any.csv", data))) == RESULT


@pytest.mark.parametrize("encoding", ["cp1252", "cp850", "mac-roman"])
def test_a_title_in_a_code_page_does_not_spoil_a_recording(tmp_path: Path, encoding: str) -> None:
    data = f"Aufträge für Genève\n{LINES}".encode(encoding)
    assert result(read(written(tmp_path, "any.csv", data))) == RESULT


def zipped(members: dict[str, str]) -> bytes:
    """A zip file of these."""
    packed = io.BytesIO()
    with zipfile.ZipFile(packed, "w", zipfile.ZIP_DEFLATED) as archive:
        for name, content in members.items():
            archive.writestr(name, content)
    return packed.getvalue()


SAMPLE = {
    "TEST_2024-01-02_34200000_57600000_message_10.csv": LINES,
    "TEST_2024-01-02_34200000_57600000_orderbook_10.csv": "500100,200,500000,100\n" * 12,
    "LOBSTER_SampleFiles_ReadMe.txt": "Read me.",
    "__MACOSX/._TEST_2024-01-02_34200000_57600000_message_10.csv": "\0\5\26\7",
}


@pytest.mark.parametrize("name", ["day", "day.csv", "day.csv.xz"])
@pytest.mark.parametrize(
    "content",
    [
        gzip.compress(LINES.encode()),
        gzip.compress(LINES[:200].encode()) + gzip.compress(LINES[200:].encode()),
        bz2.compress(LINES.encode()),
        lzma.compress(LINES.encode()),
        zipped(SAMPLE),
        zipped({"day.csv": LINES}),
        gzip.compress(zipped(SAMPLE)),
    ],
    ids=["gzip", "gzip in parts", "bzip2", "xz", "zip as offered", "zip", "zip in gzip"],
)
def test_a_packed_recording_is_known_by_its_content(
    tmp_path: Path, content: bytes, name: str
) -> None:
    """Downloads are renamed, and unpacked by half."""
    assert result(read(written(tmp_path, name, content))) == RESULT


def test_a_recording_may_come_through_a_pipe() -> None:
    """As in `oms replay <(7z x -so FILE)`: it has no size, and nothing can be read twice."""
    reading, writing = os.pipe()
    os.write(writing, gzip.compress(LINES.encode()))
    os.close(writing)
    assert result(read(Path(f"/dev/fd/{reading}"))) == RESULT
    os.close(reading)


REFUSED = {
    "price levels": ("500100,200,500000,100\n" * 5, "4 columns are price levels", "message file"),
    "named levels": ("bid,bid size,ask,ask size\n1,2,3,4\n", "price levels", "message file"),
    "quotes": ("bid,bid size,ask,ask size,time\n1,2,3,4,5\n", "resembles quotes", "bid_price"),
    "decimals behind commas": (LINES.replace(".", ","), "commas both between columns and", "`;`"),
    "dollars": (
        joined(",", lambda row: [*row[:4], f"{int(row[4]) / 10_000:.2f}", row[5]]),
        "line 1, column 5 (price) is '50.00', not a price in units of 0.0001",
        "use a LOBSTER message file",
    ),
    "rounded ids": (
        joined(",", lambda row: [*row[:2], f"{int(row[2]):.0E}", *row[3:]]),
        "line 1, column 3 (order id) is '1E+02', not a whole number",
        "use a LOBSTER message file",
    ),
    "thousands": (
        joined(";", lambda row: [*row[:4], f"{int(row[4]):,}", row[5]]),
        "column 5 (price) is '500,000'",
        "use a LOBSTER message file",
    ),
    "milliseconds": (
        joined(",", lambda row: [f"{float(row[0]) * 1000:.0f}", *row[1:]]),
        "column 1 (time) is '34200100', not seconds after midnight",
        "use a LOBSTER message file",
    ),
    "names of another trade": (
        "when,what,number,paid,amount,way\n" + LINES,
        "the header does not identify the columns time, type, order id, size, price, direction",
        "name the columns time, type",
    ),
    "two names that may have changed places": (
        "Time,Type,Order,Paid,Amount,Side\n\n" + LINES,
        "the header does not identify the columns size, price",
        "name the columns time, type",
    ),
    "a trade list": (
        "time,price,size\n34200.1,500000,10\n",
        "line 2 has 3 columns, not 6",
        "use a LOBSTER",
    ),
    "prose": (
        "Dear Sir,\nplease find attached ...\n",
        "no lines with the columns time, type, order id",
        "use a LOBSTER",
    ),
    "only a header": (
        "Time,Type,OrderId,Size,Price,Direction\n",
        "no lines with the columns time, type",
        "use a LOBSTER",
    ),
    "old orders only": ("34200.1,3,7,10,500000,1\n", "has no new orders", "use a LOBSTER"),
    "nothing": ("", "the file is empty", "use a LOBSTER"),
    "7z": (b"7z\xbc\xaf\x27\x1c\0\4", "a 7z archive", "7z x FILE"),
    "damaged Zstandard": (b"\x28\xb5\x2f\xfd" + b"\xff" * 20, "Zstandard", "file is complete"),
    "tar": (gzip.compress(bytes(257) + b"ustar" + bytes(250)), "a tar archive", "tar xf FILE"),
    "damaged Parquet": (b"PAR1" + bytes(20), "Parquet file cannot be read", "is complete"),
    "a picture": (
        b"\x89PNG\r\n\x1a\n\0\0\0\rIHDR" + bytes(range(256)) * 2,
        "neither text nor a supported",
        "use a LOBSTER",
    ),
    "a cut archive": (gzip.compress(LINES.encode())[:-12], "ended before", "complete and readable"),
    "a damaged zip": (zipped(SAMPLE)[:-30], "zip", "complete and readable"),
    "two days": (
        zipped({"a_message_5.csv": LINES, "b_message_5.csv": LINES}),
        "2 candidates",
        "extract",
    ),
    "a workbook": (zipped({"xl/workbook.xml": "<x/>"}), "an Excel workbook", "Save As"),
}


@pytest.mark.parametrize(("content", "why", "cure"), REFUSED.values(), ids=REFUSED)
def test_what_is_no_order_flow_is_refused_by_name(
    tmp_path: Path, content: str | bytes, why: str, cure: str
) -> None:
    """The refusal has what the file seems to be, and a remedy."""
    path = written(tmp_path, "day.csv", content)
    with pytest.raises(SettingsError) as caught:
        read(path)
    what, reason, do, where = str(caught.value).splitlines()
    assert what == f"error:  cannot replay {path}"
    assert why in reason
    assert cure in do
    assert where == f"see:    {ROOT}/docs/market-data-files.md"


WRONG_CELLS = [
    ("34200.45,4,101", "line 5 has 3 columns, not 6"),
    ("34200.45,4,101,1,500000,1,UBSS,7", "line 5 has 8 columns, not 6"),
    ("noon,4,101,1,500000,1", "line 5, column 1 (time) is 'noon', not seconds after midnight"),
    ("-1,4,101,1,500000,1", "line 5, column 1 (time) is '-1'"),
    ("nan,4,101,1,500000,1", "line 5, column 1 (time) is 'nan'"),
    ("34200.45,9,101,1,500000,1", "line 5, column 2 (type) is '9', not 1 to 7"),
    ("34200.45,4,99999999999999999999,1,500000,1", "line 5, column 3 (order id)"),
    ("34200.45,4,101,-1,500000,1", "line 5, column 4 (size) is '-1', not a whole number of shares"),
    ("34200.45,4,101,4294967296,500000,1", "line 5, column 4 (size) is '4294967296'"),
    ("34200.45,4,101,1,50.00,1", "line 5, column 5 (price) is '50.00'"),
    ("34200.45,4,101,1,0,1", "line 5, column 5 (price) is '0'"),
    ("34200.45,4,101,1,500000,0", "line 5, column 6 (direction) is '0', not 1 (buy) or -1 (sell)"),
    ("34200.45,4,101,1,500000,", "line 5, column 6 (direction) is ''"),
]


@pytest.mark.parametrize(("line", "why"), WRONG_CELLS)
def test_a_wrong_cell_is_refused_with_its_place(tmp_path: Path, line: str, why: str) -> None:
    """A recording that is half understood would be replayed wrongly."""
    lines = LINES.splitlines(keepends=True)
    path = written(tmp_path, "day.csv", "".join([*lines[:4], line + "\n", *lines[4:]]))
    with pytest.raises(SettingsError) as caught:
        read(path)
    assert why in str(caught.value)


def test_the_place_is_right_behind_a_header_and_in_later_blocks(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Users go to that line in their editor."""
    monkeypatch.setattr(csv_source, "BLOCK_CHARACTERS", 100)
    text = "Time,Type,Order,Size,Price,Direction\n\n" + LINES + "34202,1,106,x,500000,1\n"
    with pytest.raises(SettingsError, match=r"line 15, column 4 \(size\) is 'x'"):
        read(written(tmp_path, "day.csv", text))


def test_a_quote_that_is_never_closed_swallows_nothing(tmp_path: Path) -> None:
    """The lines behind it would be part of the participant's name."""
    text = LINES.replace("\n", ",UBSS\n").replace("UBSS", '"UBSS', 1)
    assert result(read(written(tmp_path, "day.csv", text))) == RESULT


def test_more_messages_than_memory_is_meant_for_are_refused(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """As many as are allowed can be read, and not one more."""
    path = written(tmp_path, "day.csv", LINES)
    monkeypatch.setattr(blocks, "MESSAGES_MAX", len(ROWS))
    assert result(read(path)) == RESULT
    monkeypatch.setattr(blocks, "MESSAGES_MAX", len(ROWS) - 1)
    with pytest.raises(SettingsError, match="more than 11 messages"):
        read(path)


def test_a_missing_file_and_a_folder_are_refused(tmp_path: Path) -> None:
    """The refusal has a line with what to do."""
    for path in (tmp_path, tmp_path / "missing.csv"):
        with pytest.raises(SettingsError, match="hint: "):
            read(path)


@pytest.mark.parametrize("encoding", ["utf_8", "cp1252", "utf_16", "utf_16_le", "utf_16_be"])
@pytest.mark.parametrize(
    "text",
    ["user,cash\nÆrø €5,100\n", "user,password\nANN,Ñandú¿\n", "ÅÄÖ\nname;cash\nA;1\xa0000\n"],
)
def test_a_short_table_with_unusual_characters_is_decoded_exactly(text: str, encoding: str) -> None:
    data = text.encode(encoding)
    assert data.decode(encoding_of(data)) == text
