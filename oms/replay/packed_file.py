"""Opens a recording as it was downloaded: plain, or packed by gzip, bzip2, xz, zstd or zip.

Called by `recording.py`. The first bytes decide what a file is, not its name. From a zip file the
message file is taken. Known formats without readable order flow are refused, with a way to convert.
"""

import bz2
import contextlib
import gzip
import io
import lzma
import os
import sys
import zipfile
import zlib
from collections.abc import Callable, Iterator
from pathlib import Path, PurePosixPath
from typing import Final, TextIO, cast

import msgspec

from oms.replay.refusal import refusal

HEAD_BYTES: Final = 512
LAYERS_MAX: Final = 4  # packed files inside packed files
_ZIP: Final = b"PK\x03\x04"
_TAR_AT: Final = 257
_ZSTD: Final = (b"\x28\xb5\x2f\xfd", b"\x50\x2a\x4d\x18")  # pzstd begins with the second
_ZSTD_WINDOW_LOG_MAX: Final = 31  # of `zstd --long=31`
_OPENERS: Final[dict[bytes, Callable[[io.BufferedReader], io.BufferedIOBase]]] = {
    b"\x1f\x8b": lambda file: gzip.GzipFile(fileobj=file),
    b"BZh": bz2.BZ2File,
    b"\xfd7zXZ\x00": lzma.LZMAFile,
}
_UNPACK: Final = "extract it ({}), and use the message file"
_AS_CSV: Final = "save the messages as CSV ({}), and use that file"
_REFUSED: Final = {
    b"7z\xbc\xaf\x27\x1c": ("a 7z archive", _UNPACK.format("7z x FILE")),
    b"Rar!": ("a rar archive", _UNPACK.format("unrar x FILE")),
    b"PAR1": ("a Parquet file", _AS_CSV.format("pandas: read_parquet, to_csv")),
    b"\x89HDF": ("an HDF5 file", _AS_CSV.format("pandas: read_hdf, to_csv")),
    b"\xd0\xcf\x11\xe0": ("an Excel workbook", _AS_CSV.format("File, Save As")),
    b"\xd4\xc3\xb2\xa1": ("a packet capture", "use the exchange's day file instead"),
    b"\x0a\x0d\x0d\x0a": ("a packet capture", "use the exchange's day file instead"),
}
# Errors from unpacking a damaged or unknown file.
UNPACK_ERRORS: Final = (
    OSError, EOFError, NotImplementedError, lzma.LZMAError, zlib.error, zipfile.BadZipFile,
)  # fmt: skip


class OpenedFile(msgspec.Struct, frozen=True):
    """The content of the innermost file."""

    name: str  # of the innermost file; it may contain the price levels
    stream: io.BufferedReader
    size: int  # bytes on disk; 0: unknown (a pipe)
    position: Callable[[], int]  # how many of `size` were read
    text: Callable[[str], TextIO]  # decodes `stream` with an encoding


@contextlib.contextmanager
def refusing_unreadable(name: str) -> Iterator[None]:
    """Turn the errors of opening and unpacking a file into a SettingsError."""
    try:
        yield
    except UNPACK_ERRORS as error:
        why = str(error) or type(error).__name__
        do = "check that the file is complete and readable; if it is compressed, extract it first"
        if isinstance(error, FileNotFoundError):
            do = "check the path"
        raise refusal(name, why, do) from error


@contextlib.contextmanager
def open_packed(path: Path, member: str = "message") -> Iterator[OpenedFile]:
    """Open the innermost file. In a zip archive, that is the one with `member` in its name.

    Raises: SettingsError; UNPACK_ERRORS also while it is read.
    """
    with contextlib.ExitStack() as stack:
        raw = stack.enter_context(path.open("rb"))
        name, stream = path.name, raw
        for _ in range(LAYERS_MAX):
            inner: io.BufferedIOBase
            head = stream.peek(HEAD_BYTES)
            if head.startswith(_ZIP):
                archive = stack.enter_context(zipfile.ZipFile(stream))
                name, inner = _member(archive, member, str(path))
            elif head.startswith(_ZSTD):
                inner = stack.enter_context(_open_zstd(stream, str(path)))
            else:
                opener = next((o for begin, o in _OPENERS.items() if head.startswith(begin)), None)
                if opener is None:
                    break
                inner = opener(stream)
            stream = stack.enter_context(io.BufferedReader(inner))
        _refuse_foreign(stream.peek(HEAD_BYTES), str(path))
        size = os.fstat(raw.fileno()).st_size if raw.seekable() else 0

        def text(encoding: str) -> TextIO:
            return stack.enter_context(io.TextIOWrapper(stream, encoding, errors="replace"))

        yield OpenedFile(name, stream, size, raw.tell if size else lambda: 0, text)


@contextlib.contextmanager
def _open_zstd(stream: io.BufferedReader, path: str) -> Iterator[io.BufferedIOBase]:
    try:
        if sys.version_info >= (3, 14):
            from compression import zstd  # noqa: PLC0415 - Python may have been built without it
        else:
            from backports import zstd  # noqa: PLC0415 - as above
    except ImportError as error:
        why = "the file is compressed with Zstandard, for which this Python has no module"
        do = "run `pip install backports.zstd`, or extract the file (zstd -d FILE)"
        raise refusal(path, why, do) from error
    options: dict[int, int] = {zstd.DecompressionParameter.window_log_max: _ZSTD_WINDOW_LOG_MAX}
    try:
        yield zstd.ZstdFile(stream, options=options)
    except zstd.ZstdError as error:
        raise OSError(str(error)) from error


def _member(archive: zipfile.ZipFile, member: str, path: str) -> tuple[str, io.BufferedIOBase]:
    """The file with the order flow: by its name, or as the only one."""
    paths = [PurePosixPath(name) for name in archive.namelist() if not name.endswith("/")]
    paths = [one for one in paths if "__MACOSX" not in one.parts and one.name[0] != "."]
    if any(one.name == "workbook.xml" for one in paths):
        raise refusal(path, "the file is an Excel workbook", _AS_CSV.format("File, Save As"))
    named = [one for one in paths if member in one.name.lower()] or [
        one for one in paths if one.suffix.lower() not in {".txt", ".md", ".pdf"}
    ]
    if len(named) != 1:
        names = ", ".join(one.name for one in named[:5]) or "no data"
        why = (
            f"the zip archive must contain one {member} file, but has {len(named)} candidates: "
            f"{names}"
        )
        raise refusal(path, why, f"extract the archive, and use one {member} file")
    if archive.getinfo(str(named[0])).flag_bits & 1:
        raise refusal(path, "the zip archive is encrypted", "extract it, and use the message file")
    return named[0].name, cast("io.BufferedIOBase", archive.open(str(named[0])))


def _refuse_foreign(head: bytes, path: str) -> None:
    if not head:
        raise refusal(path, "the file is empty")
    if head[_TAR_AT:].startswith(b"ustar"):
        raise refusal(path, "the file is a tar archive", _UNPACK.format("tar xf FILE"))
    for begin, (kind, do) in _REFUSED.items():
        if head.startswith(begin):
            raise refusal(path, f"the file is {kind}", do)
