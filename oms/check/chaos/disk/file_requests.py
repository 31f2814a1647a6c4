"""The kernel's requests about names and bytes, answered from the tree: everything but syncs.

Called by `file_system.py`. A request is refused with the number of an OSError. Unsupported requests
(links, extended attributes, flush, locks, copying by the file system) are refused with ENOSYS.
"""

import errno
import os
import stat
import time
from collections.abc import Callable
from typing import Final

from oms.check.chaos.disk import fuse
from oms.check.chaos.disk.file_nodes import BLOCK_BYTES, DiskRoom, File, Folder, Node
from oms.check.chaos.disk.file_tree import FileTree
from oms.check.chaos.disk.fuse import Attributes, Opcode, Request

_STAT_BLOCK_BYTES: Final = 512


class FileRequests:
    """See the module's header."""

    def __init__(self, tree: FileTree, room: DiskRoom) -> None:
        self._tree = tree
        self._room = room
        self._listings: dict[int, list[tuple[str, Node]]] = {}
        self._listing = 0
        self._owner, self._group = os.getuid(), os.getgid()
        self._known: dict[int, Callable[[Request], bytes | None]] = {
            Opcode.INIT: lambda request: fuse.answer_init(request.body),
            Opcode.LOOKUP: self._lookup,
            Opcode.FORGET: self._forget,
            Opcode.BATCH_FORGET: self._forget_many,
            Opcode.GETATTR: lambda request: self._stat(self._tree.node(request.node)),
            Opcode.SETATTR: self._set_attributes,
            Opcode.MKDIR: self._make_folder,
            Opcode.CREATE: self._create,
            Opcode.UNLINK: lambda request: self._remove(request, is_folder=False),
            Opcode.RMDIR: lambda request: self._remove(request, is_folder=True),
            Opcode.RENAME: self._rename,
            Opcode.RENAME2: self._rename,
            Opcode.OPEN: self._open,
            Opcode.RELEASE: lambda _: b"",
            Opcode.READ: self._read,
            Opcode.WRITE: self._write,
            Opcode.FALLOCATE: self._allocate,
            Opcode.STATFS: self._statfs,
            Opcode.OPENDIR: self._open_folder,
            Opcode.READDIR: self._read_folder,
            Opcode.RELEASEDIR: self._close_folder,
            Opcode.INTERRUPT: lambda _: None,
            Opcode.DESTROY: lambda _: b"",
        }

    def answer(self, request: Request) -> bytes | None:
        """The body of the answer, None where none is due. Raises: OSError."""
        known = self._known.get(request.opcode)
        if known is None:
            raise OSError(errno.ENOSYS, "unknown request")
        return known(request)

    def _attributes(self, node: Node) -> Attributes:
        size = blocks = 0
        if isinstance(node, File):
            size = node.content.size
            blocks = node.extents.blocks * (BLOCK_BYTES // _STAT_BLOCK_BYTES)
        return Attributes(
            node.number, size, blocks, node.modified_ns, node.mode,
            2 if isinstance(node, Folder) else node.is_shown, self._owner, self._group,
        )  # fmt: skip

    def _stat(self, node: Node) -> bytes:
        return fuse.pack_attributes_reply(self._attributes(node))

    def _entry(self, node: Node) -> bytes:
        node.lookups += 1
        return fuse.pack_entry(self._attributes(node))

    def _lookup(self, request: Request) -> bytes:
        (name,) = fuse.parse_names(request.body)
        return self._entry(self._tree.find(self._tree.folder(request.node), name))

    def _forget(self, request: Request) -> None:
        self._tree.forget(request.node, fuse.WORD.unpack_from(request.body)[0])

    def _forget_many(self, request: Request) -> None:
        count = fuse.TWO_WORDS.unpack_from(request.body)[0]
        for number in range(count):
            offset = fuse.TWO_WORDS.size + number * fuse.FORGET_ONE.size
            self._tree.forget(*fuse.FORGET_ONE.unpack_from(request.body, offset))

    def _set_attributes(self, request: Request) -> bytes:
        node = self._tree.node(request.node)
        change = fuse.parse_change(request.body)
        if change.size is not None:
            self._resize(self._tree.file(request.node), change.size)
        if change.mode is not None:
            node.mode = stat.S_IFMT(node.mode) | stat.S_IMODE(change.mode)
        if change.modified_ns is not None:
            node.modified_ns = change.modified_ns or time.time_ns()
        return self._stat(node)

    def _resize(self, file: File, size: int) -> None:
        file.content.resize(size)
        self._room.give(file.extents.remove(size))
        file.modified_ns = time.time_ns()

    def _create(self, request: Request) -> bytes:
        _, mode, _, _ = fuse.CREATE_IN.unpack_from(request.body)
        (name,) = fuse.parse_names(request.body, fuse.CREATE_IN.size)
        file = self._tree.make_file(self._tree.folder(request.node), name, mode)
        return self._entry(file) + fuse.OPENED.pack(0, fuse.KEEP_CACHE, 0)

    def _make_folder(self, request: Request) -> bytes:
        mode, _ = fuse.TWO_WORDS.unpack_from(request.body)
        (name,) = fuse.parse_names(request.body, fuse.TWO_WORDS.size)
        return self._entry(self._tree.make_folder(self._tree.folder(request.node), name, mode))

    def _remove(self, request: Request, *, is_folder: bool) -> bytes:
        (name,) = fuse.parse_names(request.body)
        self._tree.remove(self._tree.folder(request.node), name, is_folder=is_folder)
        return b""

    def _rename(self, request: Request) -> bytes:
        flags, begin = 0, fuse.WORD.size
        if request.opcode == Opcode.RENAME2:
            _, flags, _ = fuse.RENAME2_IN.unpack_from(request.body)
            begin = fuse.RENAME2_IN.size
        if flags & ~fuse.NO_REPLACE:
            raise OSError(errno.EINVAL, "only a plain rename")
        target = self._tree.folder(fuse.WORD.unpack_from(request.body)[0])
        old, new = fuse.parse_names(request.body, begin)
        source = self._tree.folder(request.node)
        self._tree.rename(source, old, target, new, is_new=bool(flags))
        return b""

    def _open(self, request: Request) -> bytes:
        self._tree.file(request.node)
        return fuse.OPENED.pack(0, fuse.KEEP_CACHE, 0)

    def _read(self, request: Request) -> bytes:
        _, offset, length, *_ = fuse.READ_IN.unpack_from(request.body)
        return self._tree.file(request.node).content.read(offset, length)

    def _write(self, request: Request) -> bytes:
        _, offset, length, *_ = fuse.READ_IN.unpack_from(request.body)
        begin = fuse.READ_IN.size
        file = self._tree.file(request.node)
        self._take_room(file, offset, length)
        file.content.write(offset, request.body[begin : begin + length])
        file.modified_ns = time.time_ns()
        return fuse.TWO_WORDS.pack(length, 0)

    def _allocate(self, request: Request) -> bytes:
        _, offset, length, mode, _ = fuse.ALLOCATE_IN.unpack_from(request.body)
        if mode & ~fuse.KEEP_SIZE:
            raise OSError(errno.EOPNOTSUPP, "only plain allocation")
        file = self._tree.file(request.node)
        self._take_room(file, offset, length)
        if not mode and offset + length > file.content.size:
            file.content.resize(offset + length)
        return b""

    def _take_room(self, file: File, offset: int, length: int) -> None:
        missing = file.extents.missing(offset, length)
        if missing:
            self._room.take(missing)
            file.extents.add(offset, length)

    def _statfs(self, _request: Request) -> bytes:
        there = os.fstatvfs(self._tree.root.fd)
        blocks = there.f_blocks * there.f_frsize // BLOCK_BYTES
        free = there.f_bavail * there.f_frsize // BLOCK_BYTES
        if self._room.left is not None:
            free = self._room.left
        return fuse.room(blocks=blocks, free=free, files=there.f_files, block_bytes=BLOCK_BYTES)

    def _open_folder(self, request: Request) -> bytes:
        self._tree.folder(request.node)
        self._listing += 1
        return fuse.OPENED.pack(self._listing, 0, 0)

    def _read_folder(self, request: Request) -> bytes:
        """List names as they were when the first part was read, whatever changes meanwhile."""
        handle, offset, length, *_ = fuse.READ_IN.unpack_from(request.body)
        if offset == 0:
            folder = self._tree.folder(request.node)
            self._listings[handle] = [(".", folder), ("..", folder), *folder.names.items()]
        listing = self._listings.get(handle, [])
        data = b""
        for number in range(offset, len(listing)):
            name, node = listing[number]
            item = fuse.pack_folder_entry(node.number, number + 1, node.mode, name)
            if len(data) + len(item) > length:
                break
            data += item
        return data

    def _close_folder(self, request: Request) -> bytes:
        self._listings.pop(fuse.WORD.unpack_from(request.body)[0], None)
        return b""
