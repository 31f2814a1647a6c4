"""Keeps blocks of bytes in a temporary file, so that they do not use the gateway's memory.

`record_log.py` calls this module. The file has no name and is never synced, because a gateway that
restarts reads the nodes' events again. The space of a freed block is reused. A block that cannot be
written stays in memory, so a full disk loses nothing and rejects no request.
"""

import errno
import os
import tempfile
from array import array
from collections import defaultdict
from pathlib import Path
from typing import Final

import msgspec

from oms.runtime.process_log import Log

_PAGE_BYTES: Final = 4_096  # The kernel would have to read a page before it overwrites a part.


class Block(msgspec.Struct, gc=False, eq=False):
    """The place of some bytes in the file. `unwritten` has the bytes if the write has failed."""

    offset: int
    size: int
    unwritten: bytes | None = None


class BlockFile:
    """The file, which is opened by `open_in` or by the first write."""

    def __init__(self) -> None:
        self.size = 0
        self._fd: int | None = None
        self._log: Log | None = None
        self._has_failed = False
        self._free: defaultdict[int, array[int]] = defaultdict(lambda: array("Q"))  # By size.

    def open_in(self, directory: Path, log: Log) -> None:
        """Prefer this directory to the system's, which is often in memory itself."""
        self._log = log
        try:
            self._open(directory if os.access(directory, os.W_OK) else None)
        except OSError as error:
            self._report(error)

    def write(self, data: bytes) -> Block:
        padded = data.ljust(_whole_pages(len(data)), b"\0")
        free = self._free[len(padded)]
        if free:
            offset = free.pop()
        else:
            offset, self.size = self.size, self.size + len(padded)
        try:
            if os.pwrite(self._open(), padded, offset) == len(padded):
                return Block(offset, len(data))
            self._report(OSError(errno.ENOSPC, os.strerror(errno.ENOSPC)))
        except OSError as error:
            self._report(error)
        free.append(offset)
        return Block(0, len(data), data)

    def read(self, block: Block) -> bytes:
        if block.unwritten is not None:
            return block.unwritten
        return os.pread(self._open(), block.size, block.offset)

    def free(self, block: Block) -> None:
        """Give up a block. The garbage collector can call this at any time, in any thread."""
        if block.unwritten is None:
            self._free[_whole_pages(block.size)].append(block.offset)

    def _open(self, directory: Path | None = None) -> int:
        if self._fd is None:
            with tempfile.TemporaryFile(dir=directory) as file:
                self._fd = os.dup(file.fileno())
        return self._fd

    def _report(self, error: OSError) -> None:
        if self._log is not None and not self._has_failed:
            self._log.warning("temporary_file_failed", reason=str(error))
        self._has_failed = True


def _whole_pages(size: int) -> int:
    return size + -size % _PAGE_BYTES


BLOCKS: Final = BlockFile()  # A process has one file, as it has one heap.
