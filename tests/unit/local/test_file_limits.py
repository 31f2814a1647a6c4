"""A file beyond a stated limit is refused with its cause, and without being read to its end."""

import io
from unittest import mock

import pytest

from oms.config import SettingsError, toml_files
from oms.replay import csv_source
from oms.timetable.timetable_file import parse_timetable


def arrays(depth):
    return "a = " + "[" * depth + "]" * depth


def tables(depth):
    return "[" + ".".join("a" * depth) + "]"


@pytest.mark.parametrize("nested", [arrays, tables])
@pytest.mark.parametrize("read", [toml_files.parse_toml, lambda text: parse_timetable(text, "UTC")])
@pytest.mark.parametrize("depth", [17, 100_000])
def test_deep_nesting_is_refused(nested, read, depth):
    assert toml_files.parse_toml(nested(16))
    with pytest.raises(ValueError, match="nested more than 16 levels"):
        read(nested(depth))


def test_a_large_configuration_is_refused(tmp_path):
    path = tmp_path / "venue.toml"
    path.write_bytes(b"#" * (64 << 20))
    assert len(toml_files.read_utf8(path)) == 64 << 20
    with path.open("ab") as file:
        file.truncate(1 << 40)
    with pytest.raises(ValueError, match="larger than the limit of 64 MiB"):
        toml_files.read_utf8(path)


@pytest.mark.parametrize("lines_before", [0, 1_000])
def test_a_long_line_is_refused_before_its_end(lines_before):
    def read(length):
        file = io.StringIO("1,2\n" * lines_before + "x" * length + "\n")
        try:
            list(csv_source.CsvSource(file, "day.csv")._texts(mock.Mock(lines=0)))
        finally:
            assert file.tell() < 7 << 20

    read(4_194_304)
    for length in (4_194_305, 20 << 20):
        with pytest.raises(SettingsError, match="longer than the limit of 4,194,304 characters"):
            read(length)
