"""Files and folders of the forgetful file system, steps that change their names, and room.

Called by `file_tree.py`, which has the rules. A node is kept as long as a name leads to it, visible
or synced, a step with it is not synced yet, or the kernel refers to it. Writing into blocks that a
file owns needs no free space, so a file that was allocated can be filled on a full disk; truncating
it frees its blocks. Without a limit the free space is that of the backing disk.
"""

import errno
import os
import time
from typing import Final

from oms.check.chaos.disk.file_content import FileContent

Key = tuple[str, int] | tuple[str, int, str]
BLOCK_BYTES: Final = 4096


class Node:
    """A file or folder, whatever its name is."""

    def __init__(self, number: int, mode: int) -> None:
        self.number = number
        self.mode = mode
        self.modified_ns = time.time_ns()
        self.lookups = 0  # by the kernel
        self.is_shown = False  # under its name
        self.holds = 0  # names that are shown or synced, and steps that wait


class File(Node):
    """A file; it has an unnamed one on the backing disk until a name of it is synced."""

    def __init__(self, number: int, mode: int, fd: int) -> None:
        super().__init__(number, mode)
        self.content = FileContent(fd)
        self.extents = Extents()
        self.extents.add(0, self.content.size)


class Folder(Node):
    """A folder: the names that are shown and the names that are synced."""

    def __init__(self, number: int, mode: int) -> None:
        super().__init__(number, mode)
        self.names: dict[str, Node] = {}
        self.synced: dict[str, Node] = {}
        self.fd = -1  # of the backing folder; none as long as this one's own name is not synced


class Step:
    """One change of names. `provides` and `wants`: it comes after those that provide its wants."""

    def __init__(self, node: Node, *places: tuple[Folder, str]) -> None:
        self.node = node
        self.folders = [folder for folder, _ in places]
        self.places = places
        self.wants: set[Key] = {("node", node.number)}
        self.wants |= {("name", folder.number, name) for folder, name in places}
        self.provides = self.wants | {("in", folder.number) for folder in self.folders}
        self.is_sealed = False  # synced, but in a folder that has no synced name itself

    @property
    def is_possible(self) -> bool:
        """Its folders are on the backing disk."""
        return all(folder.fd >= 0 for folder in self.folders)


class Enter(Step):
    """A name leads to a node."""


class Remove(Step):
    """A name is gone."""


class Move(Step):
    """A node has another name; the first place is the old one."""


class Extents:
    """Which blocks a file has: [first, behind) in order, no two of them touch."""

    def __init__(self) -> None:
        self._runs: list[tuple[int, int]] = []

    @property
    def blocks(self) -> int:
        return sum(behind - first for first, behind in self._runs)

    def add(self, offset: int, length: int) -> int:
        """Add the blocks of these bytes; returns how many are new."""
        before = self.blocks
        self._runs = self._runs_with(offset, length)
        return self.blocks - before

    def missing(self, offset: int, length: int) -> int:
        """How many blocks of these bytes the file does not have."""
        first, behind = _block_range(offset, length)
        if any(run[0] <= first and behind <= run[1] for run in self._runs):
            return 0
        return sum(run[1] - run[0] for run in self._runs_with(offset, length)) - self.blocks

    def remove(self, offset: int) -> int:
        """Give back all blocks that begin at or behind `offset`; returns how many they were."""
        before = self.blocks
        limit = -(-offset // BLOCK_BYTES)
        self._runs = [(first, min(behind, limit)) for first, behind in self._runs if first < limit]
        return before - self.blocks

    def _runs_with(self, offset: int, length: int) -> list[tuple[int, int]]:
        first, behind = _block_range(offset, length)
        apart = [run for run in self._runs if run[1] < first or behind < run[0]]
        for run in self._runs:
            if run not in apart:
                first, behind = min(first, run[0]), max(behind, run[1])
        return sorted([*apart, (first, behind)]) if first < behind else apart


class DiskRoom:
    """What is left of the disk; `left` is None as long as nobody limits it."""

    def __init__(self) -> None:
        self.left: int | None = None  # blocks

    def take(self, blocks: int) -> None:
        """Use blocks. Raises: OSError ENOSPC, and then none is used."""
        if self.left is None or blocks == 0:
            return
        if blocks > self.left:
            raise OSError(errno.ENOSPC, os.strerror(errno.ENOSPC))
        self.left -= blocks

    def give(self, blocks: int) -> None:
        if self.left is not None:
            self.left += blocks


def _block_range(offset: int, length: int) -> tuple[int, int]:
    return offset // BLOCK_BYTES, -(-(offset + length) // BLOCK_BYTES)
