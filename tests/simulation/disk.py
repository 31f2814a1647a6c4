"""The nodes' disks: real files, of which only what was synced survives the loss of power.

Takes the place of the calls that change files, below a root folder: for what was written since the
last sync it keeps what was there before. When the power fails every sector that was not synced is
old or new, and so is every name that no synced folder tells of. Syncs take their virtual time. A
process can be made to die at a chosen call, before or after the call had its effect.
"""

import contextlib
import errno
import io
import os
import random
import stat
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field
from pathlib import Path
from types import SimpleNamespace
from typing import IO, Final, NamedTuple, Protocol, cast

from oms.runtime.atomic_files import STAGED_SUFFIX
from tests.simulation.synced_entries import SyncedEntries
from tests.simulation.world import US, Died, Process, World


class AnyCall(Protocol):
    """A function of the system, whatever it takes."""

    def __call__(self, *args: object, **values: object) -> object:
        """Call it."""


SECTOR_BYTES: Final = 512
_TEMPORARY: Final = frozenset({"mark", "applying", "lock"})  # nothing relies on them after a cut


@dataclass
class Unsynced:
    """What a file held where it was written to since it was synced, the newest piece last."""

    path: Path
    draw: random.Random  # decides what a power cut leaves of it
    pieces: list[tuple[int, bytes]] = field(default_factory=list)
    size: int | None = None  # when it was synced, if it is another one now
    is_new: bool = False  # written as a whole through a file object


@dataclass
class Renamed:
    """A name that is not durable: where the file was, and what had the name (None: nothing)."""

    source: Path | None  # None: the file was made there, or (when `target` is gone) removed
    target: Path
    before: bytes | None
    draw: random.Random  # decides whether a power cut undoes it


class Opened(NamedTuple):
    """A descriptor of ours."""

    path: Path
    owner: str  # whose disk it is on
    process: str  # the one that opened it
    is_folder: bool


class Order:
    """When a process is to die."""

    def __init__(self, count: int, *, is_power_lost: bool, is_after: bool) -> None:
        self.count = count
        self.is_power_lost = is_power_lost
        self.is_after = is_after


class Disk:
    """All disks below `root`; a node's is the folder with its name."""

    def __init__(self, world: World, root: Path) -> None:
        self.world = world
        self.root = root
        self._prefix = f"{root}/"
        self._draw: random.Random = world.stream("disk")
        self._fds: dict[int, Opened] = {}
        self._unsynced: dict[int, Unsynced] = {}  # by inode
        self._names: list[Renamed] = []
        self._dead: dict[str, None] = {}
        self._flips: dict[str, tuple[Path, int, int]] = {}  # file, offset, the byte before
        self.flipped: set[Path] = set()  # every file in which a bit was ever changed
        self.torn: dict[Path, bytes] = {}  # what the last power cut left of each unsynced file
        self.orders: dict[str, Order] = {}
        self.slow: dict[str, int] = {}  # ns more for each sync
        self.full: dict[str, None] = {}  # no space for anything new
        self.broken: dict[str, None] = {}  # the next sync is the last: EIO
        self.calls: dict[str, int] = {}  # that change something, by node
        self.entries = SyncedEntries()
        self.real: dict[str, AnyCall] = {}
        self._open_file = cast("AnyCall", Path.open)

    # ---- taking the place of the real calls

    def makers(self) -> dict[str, AnyCall]:
        """What takes the place of the functions of `os`, by name."""
        made = {
            "open": self.open,
            "close": self.close,
            "dup": self.dup,
            "pwrite": self.pwrite,
            "pwritev": self.pwritev,
            "ftruncate": self.ftruncate,
            "fsync": self.sync,
            "fdatasync": self.sync,
            "rename": self.rename,
            "unlink": self.unlink,
            "rmdir": self.rmdir,
            "posix_fallocate": self.allocate,
            "fstatvfs": self.room,
        }
        self.real = {name: getattr(os, name) for name in made}
        return cast("dict[str, AnyCall]", made)

    @contextlib.contextmanager
    def drawing_from(self, draw: random.Random) -> Iterator[None]:
        """Use another random stream for the calls in this block, and for a later loss of them."""
        before, self._draw = self._draw, draw
        try:
            yield
        finally:
            self._draw = before

    def _change(self, path: Path, owner: str, name: str, effect: Callable[[], object]) -> None:
        """A call that changes something; the process may be ordered to die of it."""
        if owner in self._dead:
            raise Died(is_power_lost=False, why="dead already")
        self.calls[owner] = self.calls.get(owner, 0) + 1
        order = self.orders.get(owner)
        if order is not None:
            order.count -= 1
            if order.count <= 0:
                del self.orders[owner]
                if order.is_after:
                    effect()
                self._dead[owner] = None
                self.world.seen["died at an IO"] += 1
                raise Died(is_power_lost=order.is_power_lost, why=f"at {name} of {path.name}")
        effect()

    def _owner(self, path: str | Path) -> str:
        return str(path)[len(self._prefix) :].partition("/")[0]

    def _is_ours(self, path: str | Path) -> bool:
        return str(path).startswith(self._prefix)

    def open(self, path: str | Path, flags: int, mode: int = 0o777, dir_fd: None = None) -> int:
        """As os.open."""
        assert dir_fd is None
        is_ours = self._is_ours(path)
        is_made = is_ours and bool(flags & os.O_CREAT) and not Path(path).exists()
        if is_ours and flags & os.O_WRONLY:
            flags ^= os.O_WRONLY | os.O_RDWR  # what is overwritten is read first
        fd = int(str(self.real["open"](path, flags, mode)))
        if is_ours and str(path).endswith(STAGED_SUFFIX):  # A file object writes and closes it.
            self._unsynced[os.fstat(fd).st_ino] = Unsynced(Path(path), self._draw, is_new=True)
            self._names.append(Renamed(None, Path(path), None, self._draw))
        elif is_ours:
            current = self.world.current
            process = "" if current is None else current.name
            is_folder = stat.S_ISDIR(os.fstat(fd).st_mode)
            self._fds[fd] = Opened(Path(path), self._owner(path), process, is_folder)
            if is_made:
                self._names.append(Renamed(None, Path(path), None, self._draw))
        return fd

    def close(self, fd: int) -> None:
        """As os.close."""
        self._fds.pop(fd, None)
        self.real["close"](fd)

    def dup(self, fd: int) -> int:
        """As os.dup."""
        other = int(str(self.real["dup"](fd)))
        if fd in self._fds:
            self._fds[other] = self._fds[fd]
        return other

    def pwrite(self, fd: int, data: bytes, offset: int) -> int:
        """As os.pwrite."""
        return self.pwritev(fd, (data,), offset)

    def pwritev(self, fd: int, parts: tuple[bytes, ...], offset: int) -> int:
        """As os.pwritev."""
        file = self._fds.get(fd)
        if file is None:
            return int(str(self.real["pwritev"](fd, parts, offset)))
        path, size = file.path, sum(map(len, parts))

        if file.owner in self.full and offset + size > os.fstat(fd).st_size:
            raise OSError(errno.ENOSPC, os.strerror(errno.ENOSPC))

        def write() -> None:
            self._keep(fd, path, offset, size)
            self.entries.note_write(path, parts[0])
            self.real["pwritev"](fd, parts, offset)

        self._change(path, file.owner, "pwrite", write)
        return size

    def allocate(self, fd: int, offset: int, size: int) -> None:
        """As os.posix_fallocate."""
        if self._is_without_space(fd):
            raise OSError(errno.ENOSPC, os.strerror(errno.ENOSPC))
        self.real["posix_fallocate"](fd, offset, size)

    def room(self, fd: int) -> object:
        """As os.fstatvfs, which is asked for the free blocks only."""
        free = 0 if self._is_without_space(fd) else 1 << 30
        return SimpleNamespace(f_blocks=1 << 30, f_bavail=free, f_frsize=1)

    def reserve_blocks(self, fd: int, _offset: int, _size: int) -> int:
        """As `system.reserve_blocks`."""
        return errno.ENOSPC if self._is_without_space(fd) else 0

    def _is_without_space(self, fd: int) -> bool:
        file = self._fds.get(fd)
        return file is not None and file.owner in self.full

    def ftruncate(self, fd: int, size: int) -> None:
        """As os.ftruncate."""
        file = self._fds.get(fd)
        if file is None:
            self.real["ftruncate"](fd, size)
            return
        path = file.path

        def cut() -> None:
            self._keep(fd, path, size, max(0, os.fstat(fd).st_size - size))
            self.real["ftruncate"](fd, size)

        self._change(path, file.owner, "ftruncate", cut)

    def _keep(self, fd: int, path: Path, offset: int, size: int) -> None:
        status = os.fstat(fd)
        unsynced = self._unsynced.get(status.st_ino)
        if unsynced is None:
            unsynced = self._unsynced[status.st_ino] = Unsynced(path, self._draw)
        if unsynced.size is None:
            unsynced.size = status.st_size
        unsynced.pieces.append((offset, os.pread(fd, size, offset)))

    def sync(self, fd: int) -> None:
        """As os.fsync and os.fdatasync: what was kept of this file, or folder, is let go."""
        file = self._fds.get(fd)
        if file is None:  # of a file object
            path = Path(f"/proc/self/fd/{fd}").readlink()
            if not self._is_ours(path):
                return
            file = Opened(path, self._owner(path), "", path.is_dir())
        path, owner, _, is_folder = file

        def sync() -> None:
            if is_folder:
                self._names = [one for one in self._names if not _is_settled_by(one, path)]
            else:
                self._unsynced.pop(os.fstat(fd).st_ino, None)
                self.entries.note_sync(path, owner, self.entries.unsynced(path))

        if self.world.current is not None:
            self.world.current.spent_ns += self._sync_ns(owner)
        self._end_sync(path, owner, sync)

    def begin_sync(self, fd: int) -> tuple[int, Callable[[], None]]:
        """Return a sync's duration and the call that ends it. It covers no later write."""
        path, owner, *_ = self._fds[fd]
        unsynced = self._unsynced.get(os.fstat(fd).st_ino)
        pieces = [] if unsynced is None else unsynced.pieces
        count, entries = len(pieces), self.entries.unsynced(path)

        def sync() -> None:
            assert self._fds[fd].path == path, "the file was closed during its sync"
            del pieces[:count]
            self.entries.note_sync(path, owner, entries)

        return self._sync_ns(owner), lambda: self._end_sync(path, owner, sync)

    def _end_sync(self, path: Path, owner: str, sync: Callable[[], None]) -> None:
        if owner in self.broken:
            del self.broken[owner]
            self.world.seen["EIO"] += 1
            raise OSError(errno.EIO, os.strerror(errno.EIO))
        self._change(path, owner, "sync", sync)

    def _sync_ns(self, owner: str) -> int:
        tail = 40 if self._draw.random() < 0.01 else 1
        return int((100 + 500 * self._draw.random()) * US) * tail + self.slow.get(owner, 0)

    def rename(self, source: Path, target: Path) -> None:
        """As os.rename."""
        if not self._is_ours(target):
            self.real["rename"](source, target)
            return

        def move() -> None:
            before = target.read_bytes() if target.is_file() else None
            if before is not None:
                self._unsynced.pop(target.stat().st_ino, None)
            self.real["rename"](source, target)
            self._names.append(Renamed(Path(source), Path(target), before, self._draw))
            unsynced = self._unsynced.get(target.stat().st_ino)
            if unsynced is not None:
                unsynced.path = Path(target)

        self._change(target, self._owner(target), "rename", move)

    def unlink(self, path: Path, dir_fd: None = None) -> None:
        """As os.unlink."""
        assert dir_fd is None
        if not self._is_ours(path):
            self.real["unlink"](path)
            return

        def remove() -> None:
            self._unsynced.pop(Path(path).stat().st_ino, None)
            before = Path(path).read_bytes()
            self.real["unlink"](path)
            self._names.append(Renamed(None, Path(path), before, self._draw))

        self._change(Path(path), self._owner(path), "unlink", remove)

    def rmdir(self, path: Path) -> None:
        """As os.rmdir. A power cut restores the directory with any file that it restores."""
        if self._is_ours(path):
            self._change(Path(path), self._owner(path), "rmdir", lambda: self.real["rmdir"](path))
        else:
            self.real["rmdir"](path)

    def open_file(self, path: Path, mode: str = "r", *rest: object, **values: object) -> IO[bytes]:
        """As Path.open; what is written through it is not durable before its fsync."""
        is_writing = self._is_ours(path) and any(letter in mode for letter in "wax+")
        if is_writing and self._owner(path) in self.full:
            raise OSError(errno.ENOSPC, os.strerror(errno.ENOSPC))
        is_made = is_writing and not path.exists()
        file = cast("IO[bytes]", self._open_file(path, mode, *rest, **values))
        if is_writing and path.name not in _TEMPORARY:
            inode = os.fstat(file.fileno()).st_ino
            self._unsynced[inode] = Unsynced(path, self._draw, is_new=True)
            if is_made:
                self._names.append(Renamed(None, path, None, self._draw))
        return file

    # ---- what happens to processes and machines

    def settle(self) -> None:
        """Everything there is, is durable."""
        self._unsynced.clear()
        self._names.clear()

    @contextlib.contextmanager
    def emptied(self, owner: str) -> Iterator[None]:
        """Delete a stopped node's files except its settings. What the block writes is durable."""
        folder = self.root / owner
        for path in sorted(folder.rglob("*"), reverse=True):
            if path.suffix != ".toml":
                self.real["rmdir" if path.is_dir() else "unlink"](path)
        for trouble in (self.orders, self.full, self.broken, self._flips, self._dead):
            trouble.pop(owner, None)
        self._settle_below(folder)
        yield
        self._settle_below(folder)

    def _settle_below(self, folder: Path) -> None:
        self._names = [one for one in self._names if folder not in one.target.parents]
        self._unsynced = {
            inode: one for inode, one in self._unsynced.items() if folder not in one.path.parents
        }

    def born(self, owner: str) -> None:
        """A process begins."""
        self._dead.pop(owner, None)
        self.orders.pop(owner, None)

    def gone(self, process: Process) -> None:
        """A process is gone, and its descriptors with it."""
        self.orders.pop(process.name, None)
        for fd, file in list(self._fds.items()):
            if file.process == process.name:
                self.close(fd)

    def open_files(self, process: Process) -> list[Path]:
        """The paths that a process has opened with `os.open` and has not closed."""
        return [file.path for file in self._fds.values() if file.process == process.name]

    def close_all(self) -> None:
        """The simulation is over, and so are the processes that still ran."""
        for fd in list(self._fds):
            self.close(fd)

    def flip(self, owner: str, draw: random.Random) -> bool:
        """Change one bit of one file that its node relies on. False: there is none."""
        folder = self.root / owner
        files = [
            path
            for path in sorted(folder.rglob("*"))
            if path.is_file() and path.name not in _TEMPORARY and path.suffix != ".toml"
        ]
        path = draw.choice(files)
        data = bytearray(path.read_bytes())
        used = len(data.rstrip(b"\0"))
        if not used:
            return False
        at = draw.randrange(used)
        self._flips[owner] = (path, at, data[at])
        self.flipped.add(path)
        data[at] ^= 1 << draw.randrange(8)
        _put(path, data)
        self.world.note("flipped", str(path.relative_to(folder)), at)
        return True

    def put_back(self, owner: str) -> bool:
        """The bit is as it was. False: none was changed."""
        is_there = owner in self._flips
        path, at, before = self._flips.pop(owner, (self.root, 0, 0))
        if path.is_file():
            data = bytearray(path.read_bytes())
            if at < len(data):
                self.world.note("put back", path.name, at)
                data[at] = before
                _put(path, data)
        return is_there

    def lose_power(self, owner: str) -> None:
        """Every sector and every name that was not synced is as it was or as it is."""
        folder = self.root / owner
        self._lose_names(folder)
        for inode, unsynced in list(self._unsynced.items()):
            if folder in unsynced.path.parents:
                self._unsynced.pop(inode, None)  # a file that was put back may have had its number
                if unsynced.path.exists() and unsynced.path.stat().st_ino == inode:
                    self._lose_content(unsynced)
                    self.torn[unsynced.path] = unsynced.path.read_bytes()

    def _lose_content(self, unsynced: Unsynced) -> None:
        written = unsynced.path.read_bytes()
        if unsynced.is_new:
            keep = unsynced.draw.randrange(len(written) + 1)
            _put(unsynced.path, written[:keep])
            return
        synced = bytearray(written)
        for offset, piece in reversed(unsynced.pieces):
            end = offset + len(piece)
            if len(synced) < end:
                synced += bytes(end - len(synced))
            synced[offset:end] = piece
        result = bytearray(written)
        size = unsynced.size
        if size is not None and size != len(written) and unsynced.draw.random() < 0.5:
            result = result[:size] + bytes(max(0, size - len(result)))
        for start in range(0, len(result), SECTOR_BYTES):
            end = min(start + SECTOR_BYTES, len(result), len(synced))
            if result[start:end] != synced[start:end] and unsynced.draw.random() < 0.5:
                result[start:end] = synced[start:end]
        _put(unsynced.path, bytes(result))

    def _lose_names(self, folder: Path) -> None:
        mine = [one for one in self._names if folder in one.target.parents]
        self._names = [one for one in self._names if folder not in one.target.parents]
        for one in reversed(mine):
            if one.draw.random() < 0.5:
                continue
            if one.source is not None:
                if one.target.exists() and not one.source.exists():
                    self.real["rename"](one.target, one.source)
                    if one.before is not None:
                        _put(one.target, one.before)
            elif one.before is None:
                if one.target.is_file():
                    self.real["unlink"](one.target)
            elif not one.target.exists():
                one.target.parent.mkdir(parents=True, exist_ok=True)
                _put(one.target, one.before)


def _is_settled_by(name: Renamed, synced: Path) -> bool:
    """Whether the name is in the synced directory, or in one that was removed from it."""
    folder = name.target.parent
    return folder == synced or (folder.parent == synced and not folder.exists())


def _put(path: Path, data: bytes | bytearray) -> None:
    with io.open(path, "wb") as file:  # noqa: UP020  # not the one that is noted
        file.write(data)
