"""A file system that forgets unsynced data.

Run it as `python -m oms.check.chaos.disk.file_system BACKING MOUNT`.

Started by `forgetful_disk.py`, one process for each mount. The folder BACKING has what is synced,
memory everything else, so that a power cut can be played. (SIGKILL tests no sync: the kernel has
the writes.) Each line of standard input is a command, answered by a line of JSON (`DiskAnswer`):

    cut SEED        the power fails: requests are refused, and BACKING is what a disk may hold;
                    unsynced sectors and names are old or new by the seed
    forget          the same, and nothing unsynced is on the disk
    fail SEED       the next sync fails with EIO; the seed decides which sectors are on the disk
    slow MS         every sync takes so long from now on; its data are unsynced until it returns
    room BYTES      sets the free space; 0: the disk is full
    free            removes that limit
    count           counts what is unsynced now
    end             syncs everything, unmounts and ends; so do SIGTERM and the end of the input

Promises: synced data are in BACKING before the sync is answered. Modes and times are kept in memory
only; owners are not kept. Advisory locks are the kernel's own.
"""

import contextlib
import errno
import heapq
import os
import random
import resource
import select
import signal
import sys
import threading
import time
from collections.abc import Callable
from pathlib import Path
from typing import Final, NamedTuple

import msgspec

from oms.check.chaos.disk import fuse
from oms.check.chaos.disk.file_nodes import BLOCK_BYTES, DiskRoom
from oms.check.chaos.disk.file_requests import FileRequests
from oms.check.chaos.disk.file_tree import FileTree
from oms.check.chaos.disk.fuse import Opcode, Request

_FILES_OPEN_MAX: Final = 65_536
_GONE: Final = frozenset({errno.ENODEV, errno.ENOENT, errno.EINTR, errno.EAGAIN})
_INPUT: Final = 0
_PATIENCE_NS: Final = 1_000_000_000  # with those who use it when it ends
_POLL_MS: Final = 20


class DiskAnswer(msgspec.Struct, frozen=True, omit_defaults=True):
    """Counts, as far as the command has any. `error` is empty when it succeeded."""

    error: str = ""
    sectors: int = 0  # unsynced ones, of files that have a synced name
    names: int = 0  # unsynced changes of names
    syncs: int = 0  # without an answer yet
    kept_sectors: int = 0  # of those, kept after a cut
    kept_names: int = 0


class Sync(NamedTuple):
    """What a sync does when its time has come."""

    unique: int
    finish: Callable[[], None]


class ForgetfulFs:
    """One mount: requests of the kernel, commands of whoever started it."""

    def __init__(self, backing: Path, mountpoint: Path) -> None:
        self._mountpoint = mountpoint
        self.room = DiskRoom()
        self.tree = FileTree(backing, self.room)
        self._requests = FileRequests(self.tree, self.room)
        self._slow_ns = 0
        self._failing: random.Random | None = None
        self._waiting: list[tuple[int, int, Sync]] = []  # (when, unique, what), a heap
        self._buffer = bytearray(fuse.REQUEST_BYTES_MAX)
        self._view = memoryview(self._buffer)
        self._line = b""
        self._fd = fuse.mount(mountpoint)
        self._unmounting: threading.Thread | None = None
        self._ends_ns = 0  # 0: as long as it is mounted
        self._commands: dict[str, Callable[[list[str]], DiskAnswer | None]] = {
            "cut": lambda words: self._cut(int(words[0]), is_lenient=True),
            "forget": lambda _: self._cut(0, is_lenient=False),
            "fail": self._fail_next_sync,
            "slow": self._slow_syncs,
            "room": lambda words: self._limit_room(int(words[0]) // BLOCK_BYTES),
            "free": lambda _: self._limit_room(None),
            "count": lambda _: self._count(),
            "end": lambda _: self._sync_before_end(),
        }

    def run(self) -> None:
        """Serve until it is unmounted, or until input has ended and nobody uses it any more."""
        poll = select.poll()
        poll.register(_INPUT, select.POLLIN)
        poll.register(self._fd, select.POLLIN)
        is_open = True
        while self._fd >= 0 or is_open:
            ready = dict(poll.poll(self._timeout_ms()))
            if self._fd in ready and not self._serve():
                break
            if _INPUT in ready and not self._take_commands(poll):
                poll.unregister(_INPUT)
                is_open = False
                self._unmount()
            while self._waiting and self._waiting[0][0] <= time.monotonic_ns():
                self._finish(heapq.heappop(self._waiting)[2])
            if self._is_over():
                break

    def _timeout_ms(self) -> int | None:
        if self._ends_ns:
            return _POLL_MS
        if not self._waiting:
            return None
        return max(0, -((time.monotonic_ns() - self._waiting[0][0]) // 1_000_000))

    def _is_over(self) -> bool:
        """It is unmounted, but somebody has files open, or a copy of all mounts of the machine."""
        if self._unmounting is None or self._unmounting.is_alive():
            return False
        return time.monotonic_ns() > self._ends_ns

    def _serve(self) -> bool:
        """Answer one request. False: the file system is unmounted."""
        try:
            length = os.readv(self._fd, [self._buffer])
        except OSError as error:
            if error.errno in _GONE:
                return error.errno != errno.ENODEV
            raise
        request = fuse.parse_request(self._view[:length])
        try:
            body = self._answer_request(request)
        except OSError as error:
            self._reply(fuse.pack_refusal(request.unique, error.errno or errno.EIO))
            return True
        if body is not None:
            self._reply(fuse.pack_answer(request.unique, body))
        return True

    def _answer_request(self, request: Request) -> bytes | None:
        match request.opcode:
            case Opcode.FSYNC:
                self._sync_file(request)
                return None
            case Opcode.FSYNCDIR:
                self._sync_folder(request)
                return None
            case _:
                return self._requests.answer(request)

    def _reply(self, data: bytes) -> None:
        with contextlib.suppress(FileNotFoundError):  # whoever asked was killed meanwhile
            os.write(self._fd, data)

    def _sync_file(self, request: Request) -> None:
        content = self.tree.file(request.node).content
        losing, self._failing = self._failing, None
        captured = content.capture()

        def finish() -> None:
            content.finish(captured, losing)
            if losing is not None:
                raise OSError(errno.EIO, os.strerror(errno.EIO))

        self._start_sync(Sync(request.unique, finish))

    def _sync_folder(self, request: Request) -> None:
        steps = self.tree.waiting_for(self.tree.folder(request.node))
        losing, self._failing = self._failing, None

        def finish() -> None:
            if losing is not None:
                raise OSError(errno.EIO, os.strerror(errno.EIO))
            self.tree.sync(steps)

        self._start_sync(Sync(request.unique, finish))

    def _start_sync(self, sync: Sync) -> None:
        if self._slow_ns or self._waiting:
            due = time.monotonic_ns() + self._slow_ns
            heapq.heappush(self._waiting, (due, sync.unique, sync))
        else:
            self._finish(sync)

    def _finish(self, sync: Sync) -> None:
        try:
            sync.finish()
        except OSError as error:
            self._reply(fuse.pack_refusal(sync.unique, error.errno or errno.EIO))
        else:
            self._reply(fuse.pack_answer(sync.unique, b""))

    def _take_commands(self, poll: select.poll) -> bool:
        """Take what is on the input. False: there will be no more."""
        data = os.read(_INPUT, 1 << 16)
        self._line += data
        *lines, self._line = self._line.split(b"\n")
        for line in lines:
            was_open = self._fd
            say(self._run_command(line.decode().split()))
            if self._fd < 0 <= was_open:
                poll.unregister(was_open)
            if line.strip() == b"end":
                return False
        return bool(data)

    def _run_command(self, words: list[str]) -> DiskAnswer:
        try:
            return self._commands[words[0]](words[1:]) or DiskAnswer()
        except (KeyError, IndexError, ValueError, OSError) as error:
            return DiskAnswer(error=f"{' '.join(words)}: {error!r}")

    def _cut(self, seed: int, *, is_lenient: bool) -> DiskAnswer:
        """Cut the power: from here on the kernel itself refuses every request."""
        if self._fd < 0:
            return DiskAnswer(error="the power is off")
        os.close(self._fd)
        self._fd = -1
        before = self._count()
        self._waiting.clear()
        draw = random.Random(seed)  # noqa: S311  # repeatable, no secret
        names, sectors = self.tree.cut(draw, is_lenient=is_lenient)
        return msgspec.structs.replace(before, kept_sectors=sectors, kept_names=names)

    def _count(self) -> DiskAnswer:
        sectors = sum(file.content.unsynced_sectors for file in self.tree.files())
        return DiskAnswer(sectors=sectors, names=self.tree.unsynced_names, syncs=len(self._waiting))

    def _fail_next_sync(self, words: list[str]) -> None:
        self._failing = random.Random(int(words[0]))  # noqa: S311  # repeatable, no secret

    def _slow_syncs(self, words: list[str]) -> None:
        self._slow_ns = int(words[0]) * 1_000_000

    def _limit_room(self, blocks: int | None) -> None:
        self.room.left = blocks

    def _sync_before_end(self) -> None:
        """Everything is synced; what was written meanwhile is when nothing is mounted any more."""
        if self._fd >= 0:
            self.tree.sync_all()

    def _unmount(self) -> None:
        """Beside the loop, for the kernel writes back what it has and waits for the answers."""
        self._ends_ns = time.monotonic_ns() + _PATIENCE_NS
        self._unmounting = threading.Thread(target=fuse.unmount, args=(self._mountpoint,))
        self._unmounting.start()

    def close(self) -> None:
        """What was synced by nobody is, unless the power was cut."""
        if self._fd >= 0:
            self.tree.sync_all()
            os.close(self._fd)


def say(answer: DiskAnswer) -> None:
    """One line on the standard output; nobody may be left to read it."""
    with contextlib.suppress(BrokenPipeError):
        os.write(1, msgspec.json.encode(answer) + b"\n")


def main() -> int:
    if len(sys.argv) != 3:
        print(__doc__, file=sys.stderr)  # noqa: T201  # a program's usage
        return 2
    os.umask(0)
    _, most = resource.getrlimit(resource.RLIMIT_NOFILE)  # the mount has one for each of its own
    resource.setrlimit(resource.RLIMIT_NOFILE, (min(most, _FILES_OPEN_MAX), most))
    try:
        mounted = ForgetfulFs(Path(sys.argv[1]), Path(sys.argv[2]).absolute())
    except OSError as error:
        say(DiskAnswer(error=f"{error.strerror}: {error.filename}"))
        return 1
    signal.signal(signal.SIGTERM, lambda *_: _end_input())
    say(DiskAnswer())
    mounted.run()
    mounted.close()
    return 0


def _end_input() -> None:
    """Read nothing more, as if whoever started us had closed the input."""
    nothing = os.open(os.devnull, os.O_RDONLY)
    os.dup2(nothing, _INPUT)
    os.close(nothing)


if __name__ == "__main__":
    sys.exit(main())
