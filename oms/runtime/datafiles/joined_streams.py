"""Decompresses a bzip2 or xz file that may consist of several streams, as pbzip2 writes them.

Called by `unpacking.py`. The file classes of the standard library end without an error if a later
stream is damaged near its start, which would silently shorten the data.
"""

import bz2
import io
import lzma
from collections.abc import Callable
from typing import Final

_READ_BYTES: Final = 1 << 16

Decompressor = bz2.BZ2Decompressor | lzma.LZMADecompressor


class JoinedStreams(io.RawIOBase):
    """The content of all streams in `file`. Only null bytes may be between or after them."""

    def __init__(self, file: io.BufferedReader, begin: Callable[[], Decompressor]) -> None:
        self._file = file
        self._begin = begin
        self._stream = begin()

    def readable(self) -> bool:
        return True

    def readinto(self, target: memoryview) -> int:  # type: ignore[override]
        """A `BufferedReader` always passes a view of bytes."""
        content = b""
        while target and not content:
            data = b""
            if self._stream.eof:
                if not (data := self._after_padding()):
                    break
                self._stream = self._begin()
            elif self._stream.needs_input and not (data := self._file.read(_READ_BYTES)):
                raise EOFError("the compressed file ended before its end-of-stream marker")
            content = self._stream.decompress(data, len(target))
        target[: len(content)] = content
        return len(content)

    def _after_padding(self) -> bytes:
        """The first bytes of the next stream, or none at the end of the file."""
        data = self._stream.unused_data.lstrip(b"\0")
        while not data and (more := self._file.read(_READ_BYTES)):
            data = more.lstrip(b"\0")
        return data
