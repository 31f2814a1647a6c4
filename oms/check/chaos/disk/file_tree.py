"""The names of the forgetful file system: the visible content of every folder, and the synced one.

Called by `file_system.py`. Every change of a name is a step that waits until its folder is synced;
then it is done in the backing folder too. Promises: a step is kept or lost whole (a rename leaves
the old name or the new one, never neither). Steps that concern one name or one file keep their
order; others may be kept without those before them, as on some journaling file systems. A name on
the disk leads to the synced bytes; a synced file without a synced name is lost. A name in a folder
without a synced name waits for the folder's. There are no links: no node makes any.
"""

import errno
import itertools
import os
import random
import stat
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Final

from oms.check.chaos.disk.file_content import Fate
from oms.check.chaos.disk.file_nodes import (
    DiskRoom,
    Enter,
    File,
    Folder,
    Key,
    Move,
    Node,
    Remove,
    Step,
)

ROOT: Final = 1


class FileTree:
    """See the module's header. Raises: OSError with the number that the caller gets."""

    def __init__(self, backing: Path, room: DiskRoom) -> None:
        self._room = room
        self._numbers = itertools.count(ROOT)
        self._by_number: dict[int, Node] = {}
        self._steps: list[Step] = []
        self.root = Folder(next(self._numbers), stat.S_IFDIR | 0o755)
        self.root.fd = os.open(backing, os.O_RDONLY | os.O_DIRECTORY | os.O_CLOEXEC)
        self.root.mode = os.fstat(self.root.fd).st_mode
        self.root.lookups = self.root.holds = 1
        self._by_number[ROOT] = self.root
        self._load_folder(self.root)

    def _load_folder(self, folder: Folder) -> None:
        with os.scandir(folder.fd) as found:
            names = sorted(entry.name for entry in found)
        for name in names:
            node = self._load_node(folder, name)
            if node is not None:
                folder.names[name] = folder.synced[name] = node
                node.is_shown = True
                node.holds += 2

    def _load_node(self, folder: Folder, name: str) -> Node | None:
        status = os.stat(name, dir_fd=folder.fd, follow_symlinks=False)
        node: Node
        if stat.S_ISDIR(status.st_mode):
            inner = node = Folder(next(self._numbers), status.st_mode)
            inner.fd = _open_folder(name, folder.fd)
            self._load_folder(inner)
        elif stat.S_ISREG(status.st_mode):
            fd = os.open(name, os.O_RDWR | os.O_CLOEXEC, dir_fd=folder.fd)
            node = File(next(self._numbers), status.st_mode, fd)
        else:
            return None
        node.modified_ns = status.st_mtime_ns
        self._by_number[node.number] = node
        return node

    def node(self, number: int) -> Node:
        try:
            return self._by_number[number]
        except KeyError:
            raise OSError(errno.ESTALE, "no such node") from None

    def folder(self, number: int) -> Folder:
        node = self.node(number)
        if not isinstance(node, Folder):
            raise OSError(errno.ENOTDIR, "not a folder")
        return node

    def file(self, number: int) -> File:
        node = self.node(number)
        if not isinstance(node, File):
            raise OSError(errno.EISDIR, "not a file")
        return node

    def find(self, folder: Folder, name: str) -> Node:
        try:
            return folder.names[name]
        except KeyError:
            raise OSError(errno.ENOENT, name) from None

    def files(self) -> Iterator[File]:
        """The files that are found on the backing disk."""
        waiting = [self.root]
        while waiting:
            for _, node in sorted(waiting.pop().synced.items()):
                if isinstance(node, Folder):
                    waiting.append(node)
                elif isinstance(node, File):
                    yield node

    @property
    def unsynced_names(self) -> int:
        return len(self._steps)

    def make_file(self, folder: Folder, name: str, mode: int) -> File:
        """A new empty file; on the backing disk it has no name yet."""
        if not hasattr(os, "O_TMPFILE"):
            raise OSError(errno.ENOTSUP, "this Python lacks O_TMPFILE")
        flags = os.O_RDWR | os.O_TMPFILE | os.O_CLOEXEC
        fd = os.open(".", flags, mode & 0o7777 | 0o600, dir_fd=self.root.fd)
        file = File(next(self._numbers), stat.S_IFREG | mode & 0o7777, fd)
        self._add(folder, name, file)
        return file

    def make_folder(self, folder: Folder, name: str, mode: int) -> Folder:
        made = Folder(next(self._numbers), stat.S_IFDIR | mode & 0o7777)
        self._add(folder, name, made)
        return made

    def _add(self, folder: Folder, name: str, node: Node) -> None:
        if name in folder.names:
            raise OSError(errno.EEXIST, name)
        self._by_number[node.number] = node
        self._show(folder, name, node)
        self._queue(Enter(node, (folder, name)))

    def remove(self, folder: Folder, name: str, *, is_folder: bool) -> None:
        node = self.find(folder, name)
        _check_kind(node, is_folder=is_folder)
        step = Remove(node, (folder, name))
        if isinstance(node, Folder):
            step.wants.add(("in", node.number))
        self._hide(folder, name)
        self._queue(step)
        self._drop_unused(node)

    def rename(self, source: Folder, old: str, target: Folder, new: str, *, is_new: bool) -> None:
        """A node gets another name; a node that had this name loses it, unless `is_new`."""
        node = self.find(source, old)
        replaced = target.names.get(new)
        if replaced is node:
            return
        step = Move(node, (source, old), (target, new))
        if replaced is not None:
            if is_new:
                raise OSError(errno.EEXIST, new)
            _check_kind(replaced, is_folder=isinstance(node, Folder))
            step.wants.add(("in", replaced.number))
            self._hide(target, new)
        self._hide(source, old)
        self._show(target, new, node)
        self._queue(step)
        if replaced is not None:
            self._drop_unused(replaced)

    def _show(self, folder: Folder, name: str, node: Node) -> None:
        folder.names[name] = node
        node.is_shown = True
        node.holds += 1
        folder.modified_ns = time.time_ns()

    def _hide(self, folder: Folder, name: str) -> None:
        node = folder.names.pop(name)
        node.is_shown = False
        node.holds -= 1
        folder.modified_ns = time.time_ns()

    def _queue(self, step: Step) -> None:
        step.node.holds += 1
        self._steps.append(step)

    def forget(self, number: int, count: int) -> None:
        """The kernel gives `count` of its lookups back."""
        node = self._by_number.get(number)
        if node is not None and node is not self.root:
            node.lookups -= count
            self._drop_unused(node)

    def _drop_unused(self, node: Node) -> None:
        if node.lookups > 0 or node.is_shown:
            return
        if isinstance(node, File):
            self._room.give(node.extents.remove(0))  # nobody sees it again
        if node.holds == 0:
            found = self._by_number.pop(node.number, None)
            if isinstance(found, File):
                os.close(found.content.fd)

    def waiting_for(self, folder: Folder) -> list[Step]:
        """The steps that a sync of this folder includes, in order, with those they depend on."""
        chosen: list[Step] = []
        wanted: set[Key] = {("in", folder.number)}
        for step in reversed(self._steps):
            if not wanted.isdisjoint(step.provides):
                chosen.append(step)
                wanted |= step.wants
                wanted |= {("node", other.number) for other in step.folders if other is not folder}
        return chosen[::-1]

    def sync(self, steps: list[Step]) -> None:
        """These are on the disk now, or as soon as their folder is."""
        for step in steps:
            step.is_sealed = True
        for step in list(self._steps):
            if step.is_sealed and step.is_possible:
                self._apply(step)

    def sync_all(self) -> None:
        for node in self._by_number.values():
            if isinstance(node, File):
                node.content.finish(node.content.capture())
        self.sync(list(self._steps))

    def cut(self, draw: random.Random, *, is_lenient: bool) -> tuple[int, int]:
        """Cut the power. Returns how many steps and unsynced sectors are kept nevertheless."""
        kept_steps = self._cut_names(draw if is_lenient else None)
        kept_sectors = 0
        for file in self.files():
            if not file.content.is_synced:
                fate = draw.choice(list(Fate)) if is_lenient else Fate.OLD
                kept_sectors += file.content.cut(fate, draw)
        return kept_steps, kept_sectors

    def _cut_names(self, draw: random.Random | None) -> int:
        steps = list(self._steps)
        is_kept = [False] * len(steps)
        if draw is not None:
            drawn = [draw.random() < 0.5 for _ in steps]
            reached = draw.randint(0, len(steps))
            prefix = [number < reached for number in range(len(steps))]
            is_kept = draw.choice([is_kept, [True] * len(steps), prefix, drawn])
        dropped: set[Key] = set()
        count = 0
        for step, is_chosen in zip(steps, is_kept, strict=True):
            homes: set[Key] = {("node", folder.number) for folder in step.folders}
            if (is_chosen or step.is_sealed) and dropped.isdisjoint(step.wants | homes):
                self._apply(step)
                count += 1
            else:
                dropped |= step.provides
        return count

    def _apply(self, step: Step) -> None:
        self._steps.remove(step)
        folder, name = step.places[0]
        match step:
            case Enter():
                _add_synced(folder, name, step.node)
            case Remove():
                self._remove_synced(folder, name)
            case Move():
                self._rename_synced(step, folder, name)
        step.node.holds -= 1
        self._drop_unused(step.node)

    def _rename_synced(self, step: Step, source: Folder, old: str) -> None:
        target, new = step.places[1]
        replaced = target.synced.pop(new, None)
        node = source.synced.pop(old)
        target.synced[new] = node
        os.rename(old, new, src_dir_fd=source.fd, dst_dir_fd=target.fd)
        if replaced is not None:
            self._release(replaced)

    def _remove_synced(self, folder: Folder, name: str) -> None:
        node = folder.synced.pop(name)
        if isinstance(node, Folder):
            os.rmdir(name, dir_fd=folder.fd)
        else:
            os.unlink(name, dir_fd=folder.fd)
        self._release(node)

    def _release(self, node: Node) -> None:
        node.holds -= 1
        if isinstance(node, Folder):
            os.close(node.fd)
            node.fd = -1
        self._drop_unused(node)


def _add_synced(folder: Folder, name: str, node: Node) -> None:
    folder.synced[name] = node
    node.holds += 1
    match node:
        case Folder():
            os.mkdir(name, stat.S_IMODE(node.mode) | 0o700, dir_fd=folder.fd)
            node.fd = _open_folder(name, folder.fd)
        case File():
            source = f"/proc/self/fd/{node.content.fd}"
            os.link(source, name, dst_dir_fd=folder.fd, follow_symlinks=True)


def _open_folder(name: str, parent_fd: int) -> int:
    return os.open(name, os.O_RDONLY | os.O_DIRECTORY | os.O_CLOEXEC, dir_fd=parent_fd)


def _check_kind(node: Node, *, is_folder: bool) -> None:
    if not isinstance(node, Folder):
        if is_folder:
            raise OSError(errno.ENOTDIR, "not a folder")
        return
    if not is_folder:
        raise OSError(errno.EISDIR, "a folder")
    if node.names:
        raise OSError(errno.ENOTEMPTY, "not empty")
