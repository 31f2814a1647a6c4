"""Opens a data file as it was downloaded: plain, or compressed by gzip, bzip2, xz, zstd or zip.

Called by the readers of recordings and of candles. The first bytes decide what a file is, not its
name. Known formats that cannot be read are rejected with a way to convert them.
"""

import bz2
import contextlib
import gzip
import io
import lzma
import zipfile
import zlib
from collections.abc import Callable, Iterator
from compression import zstd
from dataclasses import dataclass
from pathlib import PurePosixPath
from typing import Final, TextIO, cast

import msgspec

from oms.runtime.datafiles.joined_streams import JoinedStreams
from oms.runtime.datafiles.limits import LOADED_BYTES_MAX, BeyondLimit, read_limited

HEAD_BYTES: Final = 512
PARQUET_SIGN: Final = b"PAR1"
LAYERS_MAX: Final = 4  # packed files inside packed files
_ZIP: Final = b"PK\x03\x04"
_TAR_AT: Final = 257
_ZSTD: Final = (b"\x28\xb5\x2f\xfd", b"\x50\x2a\x4d\x18")  # pzstd begins with the second
_ZSTD_WINDOW_LOG_MAX: Final = 31  # of `zstd --long=31`
_OPENERS: Final[dict[bytes, Callable[[io.BufferedReader], io.BufferedIOBase | io.RawIOBase]]] = {
    b"\x1f\x8b": lambda file: gzip.GzipFile(fileobj=file),
    b"BZh": lambda file: JoinedStreams(file, bz2.BZ2Decompressor),
    b"\xfd7zXZ\x00": lambda file: JoinedStreams(
        file, lambda: lzma.LZMADecompressor(lzma.FORMAT_XZ)
    ),
}
_UNPACK: Final = "extract it ({}), and use the extracted file"
_AS_CSV: Final = "save the data as CSV ({}), and use that file"
_REFUSED: Final = {
    b"7z\xbc\xaf\x27\x1c": ("a 7z archive", _UNPACK.format("7z x FILE")),
    b"Rar!": ("a rar archive", _UNPACK.format("unrar x FILE")),
    b"\x89HDF": ("an HDF5 file", _AS_CSV.format("pandas: read_hdf, to_csv")),
    b"\xd0\xcf\x11\xe0": ("an Excel workbook", _AS_CSV.format("File, Save As")),
    b"\xd4\xc3\xb2\xa1": ("a packet capture", "use the exchange's day file instead"),
    b"\x0a\x0d\x0d\x0a": ("a packet capture", "use the exchange's day file instead"),
}
# Errors from unpacking a damaged or unknown file.
_UNPACK_ERRORS: Final = (
    OSError, EOFError, NotImplementedError, lzma.LZMAError, zlib.error, zipfile.BadZipFile,
)  # fmt: skip


@dataclass(eq=False)
class UnreadableFile(Exception):
    """A file cannot be read. The caller adds the file's name and purpose."""

    why: str
    do: str = ""  # If there is no remedy, the caller names the formats that it reads.


class OpenedFile(msgspec.Struct, frozen=True):
    """The content of the innermost file."""

    name: str  # of the innermost file; it may contain the price levels
    stream: io.BufferedReader
    size: int  # bytes on disk; 0: unknown (a pipe)
    position: Callable[[], int]  # how many of `size` were read
    text: Callable[[str], TextIO]  # decodes `stream` with an encoding
    is_seekable: bool  # False for a pipe and for a compressed file


@contextlib.contextmanager
def explaining_errors() -> Iterator[None]:
    """Turn the errors of opening and unpacking a file into an UnreadableFile."""
    try:
        yield
    except _UNPACK_ERRORS as error:
        why = str(error) or type(error).__name__
        do = "check that the file is complete and readable; if it is compressed, extract it first"
        if isinstance(error, FileNotFoundError):
            do = "check the path"
        raise UnreadableFile(why, do) from error


@contextlib.contextmanager
def unpacked(raw: io.BufferedReader, name: str, member: str) -> Iterator[OpenedFile]:
    """Open the innermost file. In a zip archive, that is the one with `member` in its name.

    Raises: UnreadableFile, also while the file is read.
    """
    with explaining_errors(), contextlib.ExitStack() as stack:
        stream, size = raw, 0
        if raw.seekable():
            size = raw.seek(0, io.SEEK_END)
            raw.seek(0)
        for _ in range(LAYERS_MAX):
            inner: io.BufferedIOBase | io.RawIOBase
            head = stream.peek(HEAD_BYTES)
            if head.startswith(_ZIP):
                whole = stream if stream.seekable() else load(stream, "zip archive")
                archive = stack.enter_context(zipfile.ZipFile(whole))
                name, inner = _member(archive, member)
            elif head.startswith(_ZSTD):
                inner = stack.enter_context(_open_zstd(stream))
            else:
                opener = next((o for begin, o in _OPENERS.items() if head.startswith(begin)), None)
                if opener is None:
                    break
                inner = opener(stream)
            stream = stack.enter_context(io.BufferedReader(inner))
        _refuse_foreign(stream.peek(HEAD_BYTES))

        def text(encoding: str) -> TextIO:
            # With one character for all invalid bytes, two symbols could become the same text.
            return stack.enter_context(io.TextIOWrapper(stream, encoding, "backslashreplace"))

        position = raw.tell if size else lambda: 0
        yield OpenedFile(name, stream, size, position, text, stream is raw and size > 0)


def load(stream: io.BufferedReader, kind: str) -> io.BytesIO:
    """Load a file whose format has its index at the end. Raises: UnreadableFile."""
    try:
        return io.BytesIO(read_limited(stream, LOADED_BYTES_MAX))
    except BeyondLimit as error:
        why = f"{error} for a {kind} in a pipe or in a compressed file"
        raise UnreadableFile(why, f"save the {kind} as a file of its own, and use it") from None


@contextlib.contextmanager
def _open_zstd(stream: io.BufferedReader) -> Iterator[io.BufferedIOBase]:
    options: dict[int, int] = {zstd.DecompressionParameter.window_log_max: _ZSTD_WINDOW_LOG_MAX}
    try:
        yield zstd.ZstdFile(stream, options=options)
    except zstd.ZstdError as error:
        raise OSError(str(error)) from error


def _member(archive: zipfile.ZipFile, member: str) -> tuple[str, io.BufferedIOBase]:
    """The file with the data: by its name, or as the only one."""
    paths = [PurePosixPath(name) for name in archive.namelist() if not name.endswith("/")]
    paths = [one for one in paths if "__MACOSX" not in one.parts and one.name[0] != "."]
    if any(one.name == "workbook.xml" for one in paths):
        raise UnreadableFile("the file is an Excel workbook", _AS_CSV.format("File, Save As"))
    named = [one for one in paths if member in one.name.lower()] or [
        one for one in paths if one.suffix.lower() not in {".txt", ".md", ".pdf"}
    ]
    if len(named) != 1:
        names = ", ".join(one.name for one in named[:5]) or "no data"
        why = (
            f"the zip archive must contain one {member} file, but has {len(named)} candidates: "
            f"{names}"
        )
        raise UnreadableFile(why, f"extract the archive, and use one {member} file")
    if archive.getinfo(str(named[0])).flag_bits & 1:
        raise UnreadableFile(
            "the zip archive is encrypted", f"extract it, and use the {member} file"
        )
    return named[0].name, cast("io.BufferedIOBase", archive.open(str(named[0])))


def _refuse_foreign(head: bytes) -> None:
    if not head:
        raise UnreadableFile("the file is empty")
    if head[_TAR_AT:].startswith(b"ustar"):
        raise UnreadableFile("the file is a tar archive", _UNPACK.format("tar xf FILE"))
    for begin, (kind, do) in _REFUSED.items():
        if head.startswith(begin):
            raise UnreadableFile(f"the file is {kind}", do)
