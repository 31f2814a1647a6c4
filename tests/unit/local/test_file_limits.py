"""A file beyond a limit is rejected with its name and the limit, and is not read to its end.

The limits are those of docs/reference/file-limits.md.
"""

import bz2
import io
import struct
import zipfile
from compression import zstd
from pathlib import Path
from unittest import mock

import pytest

from oms.admin.importing.sheet import read_sheet
from oms.check.history import HistoryError, read_history
from oms.cli.admin import generated
from oms.config import SettingsError, VenueConfig, toml_files
from oms.config.loading import load
from oms.datadir.folder import read_venue
from oms.lab.search.day import read_day
from oms.lab.search.program import Program
from oms.local.backup import kept
from oms.local.resize.files import read_json
from oms.replay.conversions import Options, convert
from oms.replay.formats.databento_metadata import read_metadata
from oms.replay.tables import csv_source
from oms.runtime.datafiles import limits, unpacking
from oms.runtime.datafiles.text import cells_of
from oms.testvenue.price_paths.candles import read_candles
from oms.testvenue.price_paths.interface import read_from_disk
from oms.venue.node.recovery import skip_orders
from oms.venue.replication import snapshot_file
from oms.venue.timetable.timetable_file import parse_timetable, read_timetable
from oms.wire.transport import feed_file, keys

MIB = 1 << 20
LINE = 4_194_304
TOO_LONG = "is longer than the limit of 4,194,304 characters"
TOO_DEEP = "nested more than 16 levels"
CANDLES = b"time,open,high,low,close\n2024-01-01,1,2,1,2\n"
# These are the readers of documents, by a name under which each one finds its file.
DOCUMENTS = {
    "config.toml": lambda path: load(path, VenueConfig),
    "week.toml": lambda path: read_timetable(path, "UTC"),
    "venue.toml": read_venue,
    kept.FILE: lambda path: kept.read_backup(path.parent),
    "feed.json": lambda path: feed_file.read_nodes(path.parent),
    "bot.day.json": read_day,
    "resizes.json": lambda path: read_json(path, dict),
    skip_orders.FILE_NAME: lambda path: skip_orders.load(path.parent),
}
OTHER_DOCUMENTS = {"bot.py": Program, "user.secret": keys._read_z85_key}


def arrays(depth):
    return "a = " + "[" * depth + "]" * depth


def tables(depth):
    return "[" + ".".join("a" * depth) + "]"


def json_arrays(depth):
    return '{"a": ' + "[" * depth + "]" * depth + "}"


def sparse(path):
    with path.open("ab") as file:
        file.truncate(1 << 40)
    return path


def endless_line(path, start=b""):
    """Write a small file that contains a line of 4 GiB."""
    path.write_bytes(zstd.compress(start) + zstd.compress(b"1" * (4 * MIB)) * 1024)
    return path


def rejection(read, path):
    with pytest.raises((SettingsError, ValueError)) as caught:
        read(path)
    assert path.name in str(caught.value)
    return str(caught.value)


def replay(path, **options):
    return convert(path, [None], Options(**options), [mock.Mock()], mock.MagicMock(), "UTC")


def candles_in(path):
    return read_candles(read_from_disk(str(path)), path.name)[0]


@pytest.mark.parametrize("nested", [arrays, tables])
@pytest.mark.parametrize("read", [toml_files.parse_toml, lambda text: parse_timetable(text, "UTC")])
@pytest.mark.parametrize("depth", [17, 100_000])
def test_deep_nesting_is_refused(nested, read, depth):
    assert toml_files.parse_toml(nested(16))
    with pytest.raises(ValueError, match=TOO_DEEP):
        read(nested(depth))


@pytest.mark.parametrize("name", DOCUMENTS)
@pytest.mark.parametrize("depth", [17, 200_000])
def test_every_document_has_the_limit_of_nesting(tmp_path, name, depth):
    assert limits.decode_json(json_arrays(16).encode(), dict)
    path = tmp_path / name
    path.write_text((arrays if path.suffix == ".toml" else json_arrays)(depth))
    assert TOO_DEEP in rejection(DOCUMENTS[name], path)


def test_the_size_of_a_document_is_limited(tmp_path):
    path = tmp_path / "venue.toml"
    path.write_bytes(b"#" * (64 * MIB))
    assert len(toml_files.read_utf8(path)) == 64 * MIB
    with path.open("ab") as file:
        file.write(b"#")
    with pytest.raises(ValueError, match="larger than the limit of 64 MiB"):
        toml_files.read_utf8(path)


@pytest.mark.parametrize(("name", "read"), (DOCUMENTS | OTHER_DOCUMENTS).items())
def test_every_document_has_the_limit_of_size(tmp_path, name, read):
    assert "larger than the limit of 64 MiB" in rejection(read, sparse(tmp_path / name))


def test_an_error_quotes_only_the_start_of_a_long_line():
    with pytest.raises(ValueError, match="at line 1") as caught:
        toml_files.parse_toml("?" * MIB)
    assert len(str(caught.value)) < 500


def test_a_deeply_nested_program_is_rejected(tmp_path):
    path = tmp_path / "bot.py"
    path.write_text("x = " + "-" * 200_000 + "1")
    rejection(Program, path)


@pytest.mark.parametrize("lines_before", [0, 1_000, 1_000_000])
def test_a_long_line_is_refused_before_its_end(lines_before):
    def read(length):
        file = io.StringIO("1,2\n" * lines_before + "x" * length + "\n")
        try:
            list(csv_source.CsvSource(file, "day.csv")._texts(mock.Mock(lines=0)))
        finally:
            assert file.tell() < 4 * lines_before + 7 * MIB

    read(LINE)
    for length in (LINE + 1, 20 * MIB):
        with pytest.raises(SettingsError, match=f"line {lines_before + 1:,} {TOO_LONG}"):
            read(length)


def test_an_endless_line_is_rejected_in_every_text_file(tmp_path):
    rows = b"".join(b"34200.%d,1,%d,10,1000000,1\n" % (n, n) for n in range(1_000, 2_000))
    messages, levels = tmp_path / "messages.csv", tmp_path / "levels.csv"
    messages.write_bytes(rows)
    levels.write_text("time,side,price,size\n1,bid,100,5\n")
    path = endless_line(tmp_path / "endless.zst")
    for read in (
        replay,
        lambda one: replay(messages, orderbook=one),
        lambda one: replay(levels, trades=one),
    ):
        assert f"line 1 {TOO_LONG}" in rejection(read, path)
    assert "larger than the limit of 32 MiB" in rejection(candles_in, path)
    assert "larger than the limit of 8 MiB" in rejection(read_sheet, path)
    assert f"line 1,001 {TOO_LONG}" in rejection(replay, endless_line(path, rows))


def test_the_cells_of_a_line_are_limited():
    assert len(cells_of(",".join("a" * 65_536), ",")) == 65_536
    assert len(cells_of(",".join("a" * 65_537), ",")) == 1


@pytest.mark.parametrize(
    ("at_limit", "more", "expected"),
    [
        (lambda: CANDLES + b"#" * LINE, b"#", f"line 3 {TOO_LONG}"),
        (lambda: (CANDLES + (b"#" * MIB + b"\n") * 32)[: 32 * MIB], b"#", "limit of 32 MiB"),
    ],
    ids=["line", "size"],
)
def test_the_limits_of_candles(tmp_path, at_limit, more, expected):
    path = tmp_path / "candles.csv"
    path.write_bytes(at_limit())
    assert len(candles_in(path)) == 1
    path.write_bytes(at_limit() + more)
    assert expected in rejection(candles_in, path)


def test_the_rows_of_candles_are_limited(tmp_path):
    path = tmp_path / "candles.csv"
    path.write_bytes(b"1\n" * 1_000_000)
    assert "the file has no header" in rejection(candles_in, path)
    path.write_bytes(b"1\n" * 1_000_001)
    assert "more than 1,000,000 rows" in rejection(candles_in, path)


def test_the_size_of_a_list_of_traders_is_limited(tmp_path):
    path = tmp_path / "traders.csv"
    content = (b"name\nANNA\n" + (b" " * 65_535 + b"\n") * 128)[: 8 * MIB]
    path.write_bytes(content)
    assert len(read_sheet(path).rows) == 1
    path.write_bytes(content + b" ")
    assert "larger than the limit of 8 MiB" in rejection(read_sheet, path)


def test_what_must_be_loaded_at_once_is_limited(tmp_path, monkeypatch):
    assert unpacking.LOADED_BYTES_MAX == 1_024 * MIB
    archive, path = io.BytesIO(), tmp_path / "candles.zip.bz2"
    with zipfile.ZipFile(archive, "w") as file:
        file.writestr("candles.csv", CANDLES)
    path.write_bytes(bz2.compress(archive.getvalue()))
    monkeypatch.setattr(unpacking, "LOADED_BYTES_MAX", len(archive.getvalue()))
    assert len(candles_in(path)) == 1
    monkeypatch.setattr(unpacking, "LOADED_BYTES_MAX", len(archive.getvalue()) - 1)
    assert "for a zip archive in a pipe or in a compressed file" in rejection(candles_in, path)
    path = endless_line(tmp_path / "day.parquet.zst", b"PAR1")
    assert "for a Parquet file in a pipe or in a compressed file" in rejection(replay, path)


@pytest.mark.parametrize(
    ("length", "expected"), [(1 << 30, "is incomplete"), ((1 << 30) + 1, "limit of 1,024 MiB")]
)
def test_the_metadata_of_a_dbn_file_is_limited(length, expected):
    stream = io.BytesIO(b"DBN\x02" + struct.pack("<I", length))
    assert expected in rejection(lambda path: read_metadata(stream, path.name, []), Path("a.dbn"))


@pytest.mark.parametrize(
    ("read", "error"),
    [(read_history, HistoryError), (snapshot_file.read, snapshot_file.SnapshotDamaged)],
)
def test_a_binary_file_of_another_kind_is_not_loaded(tmp_path, read, error):
    with pytest.raises(error, match="wrong"):
        read(sparse(tmp_path / "wrong"))


def test_a_line_on_standard_input_is_limited(monkeypatch):
    def read(length):
        monkeypatch.setattr("typer.get_text_stream", lambda _: io.StringIO("x" * length + "\n"))
        return generated._value(mock.Mock(is_secret=True), typed=True)

    assert len(read(LINE)) == LINE
    with pytest.raises(SettingsError, match=TOO_LONG):
        read(LINE + 1)
