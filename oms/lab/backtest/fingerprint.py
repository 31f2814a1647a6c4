"""Identifies a recording with its options, and the release that converts it.

The cache of converted days and the results file of a sweep use these values to notice a change.
They depend on content, never on a file's directory or modification time.
"""

import functools
import hashlib
import os
import stat
import zlib
from collections.abc import Iterable, Iterator, Mapping
from pathlib import Path
from typing import BinaryIO, Final

import numpy as np

from oms._core import engine
from oms.lab.backtest.day_arguments import invalid, is_by_symbol
from oms.replay import book
from oms.replay.packed_file import refusing_unreadable
from oms.replay.tables.frames import Frame, frame_content, is_frame
from oms.runtime.release import installed_version

BLOCK_BYTES: Final = 1 << 18
_BLOCK_ROWS: Final = 1 << 15
DATA_OPTIONS: Final = ("trades", "orderbook")
_SOURCES: Final = ("runtime/datafiles", "replay", "lab/backtest", "lab/sweeps")


def data_fingerprint(source: object, options: Mapping[str, object]) -> str:
    """Hash the arguments of `Market.day`, with the name and content of each file.

    Raises:
        InvalidArgument: A file cannot be read, or is a pipe, which can be read only once.
    """
    described = {
        name: _describe_data(value) if name in DATA_OPTIONS else _describe_option(value)
        for name, value in sorted(options.items())
        if value is not None
    }
    return hashlib.sha256(ascii((_describe_data(source), described)).encode()).hexdigest()[:32]


@functools.cache
def release_fingerprint() -> str:
    """The version, with a checksum that distinguishes installations from different commits.

    It omits the compiled modules, so that it is the same on hosts with different compilers.
    """
    directories = [(Path(__file__).parents[2] / name).resolve(strict=True) for name in _SOURCES]
    paths = [path for directory in directories for path in sorted(directory.rglob("*.py"))]
    return f"{installed_version()}+{checksum(path.read_bytes() for path in paths)[:8]}"


@functools.cache
def build_fingerprint() -> str:
    """A checksum of the compiled modules that convert a day. A wheel does not have their source."""
    return checksum(Path(str(module.__file__)).read_bytes() for module in (book, engine))


def checksum(blocks: Iterable[bytes | memoryview]) -> str:
    """Combine the length and the CRC-32 of each block into 32 hexadecimal digits.

    This detects accidental changes, not forgeries. A cryptographic hash of all bytes would take
    longer than everything else that opening a cached day does.
    """
    digest = hashlib.sha256()
    for block in blocks:
        digest.update(b"%d:%d," % (len(block), zlib.crc32(block)))
    return digest.hexdigest()[:32]


def _describe_option(value: object) -> object:
    if isinstance(value, Mapping):
        return sorted((repr(key), repr(one)) for key, one in value.items())
    return repr(value)


def _describe_data(data: object) -> object:
    if is_by_symbol(data):
        return [(symbol, _describe_data(one)) for symbol, one in data.items()]
    if is_frame(data):
        return _describe_frame(data)
    if isinstance(data, str | os.PathLike):
        with refusing_unreadable(str(data)):
            return _describe_path(Path(data))
    return type(data).__name__


def _describe_path(path: Path) -> object:
    """The name counts, because it can state the date, the symbol and the number of levels."""
    mode = path.stat().st_mode
    if stat.S_ISDIR(mode):
        return [_describe_path(one) for one in sorted(path.rglob("*")) if one.is_file()]
    if not stat.S_ISREG(mode):
        why = f"{path} is not a regular file, so a change of its content cannot be detected"
        raise invalid(why, "save the data to a file first")
    with path.open("rb") as file:
        return path.name, checksum(_file_blocks(file))


def _file_blocks(file: BinaryIO) -> Iterator[bytes]:
    while block := file.read(BLOCK_BYTES):
        yield block


def _describe_frame(frame: Frame) -> object:
    return [
        (str(name), str(getattr(values, "dtype", "")), checksum(_column_blocks(values)))
        for name, values in frame_content(frame, "the table")
    ]


def _column_blocks(values: object) -> Iterator[bytes]:
    if isinstance(values, list | tuple):
        array = np.fromiter(values, object, len(values))
    else:
        # Without this type, pandas would create an object for each time that has a zone.
        has_zone = getattr(getattr(values, "dtype", None), "tz", None) is not None
        array = np.atleast_1d(np.asarray(values, "datetime64[ns]" if has_zone else None))
    for start in range(0, len(array), _BLOCK_ROWS):
        block = array[start : start + _BLOCK_ROWS]
        yield ascii(block.tolist()).encode() if block.dtype.hasobject else block.tobytes()
