"""Keeps rows in a temporary file, so that memory does not grow with the length of a log."""

import tempfile
from collections import defaultdict
from pathlib import Path

import numpy as np
import numpy.typing as npt

Rows = npt.NDArray[np.void]


class Spill:
    """Rows that are written in any order, and read in blocks of consecutive keys.

    The file has no name, so the operating system removes it however the process ends.
    """

    def __init__(self, folder: Path, dtype: np.dtype[np.void], key: str, block_keys: int) -> None:
        self._file = tempfile.TemporaryFile(dir=folder)  # noqa: SIM115 - see `close`
        self._dtype = dtype
        self._key = key
        self._block_keys = block_keys
        self._extents = defaultdict[int, list[tuple[int, int]]](list)  # The offsets and sizes.
        self._size = 0

    def close(self) -> None:
        self._file.close()

    @property
    def blocks(self) -> list[int]:
        """The numbers of the blocks that have rows, in ascending order."""
        return sorted(self._extents)

    def add(self, rows: Rows) -> None:
        if not len(rows):
            return
        blocks = rows[self._key] // self._block_keys
        if (blocks[1:] < blocks[:-1]).any():
            order = np.argsort(blocks, kind="stable")
            rows, blocks = rows.take(order), blocks[order]
        starts = [0, *(np.flatnonzero(np.diff(blocks)) + 1).tolist()]
        self._file.seek(self._size)
        self._file.write(rows.view(np.uint8).data)
        for start, end in zip(starts, [*starts[1:], len(rows)], strict=True):
            size = (end - start) * rows.itemsize
            self._extents[int(blocks[start])].append((self._size, size))
            self._size += size

    def read(self, block: int) -> Rows:
        """The rows of a block, in the order in which they were added."""
        extents = self._extents.get(block, [])
        data, end = np.empty(sum(size for _, size in extents), np.uint8), 0
        for offset, size in extents:
            self._file.seek(offset)
            end += self._file.readinto(data[end : end + size].data)
        return data.view(self._dtype)

    def with_key(self, key: int) -> Rows:
        """The rows that have this key, in the order in which they were added."""
        rows = self.read(key // self._block_keys)
        return rows.compress(rows[self._key] == key)
