"""A disk whose power can be cut: a forgetful file system (`disk/`) mounted over a folder.

Called by tests and by `oms chaos`. The file system's process ends with the process that made this
object, even if that one is killed. Promises: after `cut` the folder `backing` has what the disk
holds, and every use of the mounted folder fails until `restore` mounts it again; `close` unmounts.

    with closing(ForgetfulDisk.over(folder)) as disk:   # the folder's content is on the disk now
        disk.cut(seed)                                  # kill the processes that work in it, too
        disk.restore()
"""

import os
import subprocess
from pathlib import Path
from typing import Final, Self

import msgspec

from oms.check.chaos.disk import fuse
from oms.check.chaos.disk.file_system import DiskAnswer
from oms.datadir.guardian import marked
from oms.runtime.children import module_command

END_S: Final = 10.0
_MODULE: Final = "oms.check.chaos.disk.file_system"


class DiskError(Exception):
    """The file system cannot be mounted, or refuses a command."""


class ForgetfulDisk:
    """One mounted file system; see the module's header. Raises: DiskError."""

    def __init__(self, backing: Path, mountpoint: Path) -> None:
        self.backing = backing
        self.mountpoint = mountpoint
        self._process = self._start()

    @classmethod
    def over(cls, folder: Path) -> Self:
        """Put a folder with its content on such a disk. The content moves to `folder`.backing."""
        backing = folder.with_name(folder.name + ".backing")
        folder.rename(backing)
        folder.mkdir()
        return cls(backing, folder)

    def cut(self, seed: int) -> DiskAnswer:
        """Cut the power. The seed decides which unsynced sectors and names are kept."""
        return self._command(f"cut {seed}")

    def forget(self) -> DiskAnswer:
        """Cut the power. Nothing unsynced is kept."""
        return self._command("forget")

    def restore(self) -> None:
        self.close()
        self._process = self._start()

    def close(self) -> None:
        """Unmount. Unsynced data are written, as in a clean shutdown, unless the power was cut."""
        if self._process.stdin is not None and not self._process.stdin.closed:
            try:
                self._process.communicate(b"end\n", timeout=END_S)
            except subprocess.TimeoutExpired:  # a process still has files open
                self._process.kill()
                self._process.communicate()
        if os.path.ismount(self.mountpoint) or not _is_usable(self.mountpoint):
            fuse.unmount(self.mountpoint)

    def give_back(self) -> None:
        """Unmount, and make the folder an ordinary one with the disk's content. Raises: OSError."""
        self.close()
        self.mountpoint.rmdir()
        self.backing.rename(self.mountpoint)

    def fail_next_sync(self, seed: int) -> None:
        """Have the next sync fail with EIO. The seed decides which of its data are kept."""
        self._command(f"fail {seed}")

    def slow_syncs(self, delay_ms: int) -> None:
        """Delay every sync; 0 ends it."""
        self._command(f"slow {delay_ms}")

    def limit_room(self, left_bytes: int) -> None:
        """Limit the free space; 0: the disk is full."""
        self._command(f"room {left_bytes}")

    def free_room(self) -> None:
        self._command("free")

    def count(self) -> DiskAnswer:
        return self._command("count")

    def _start(self) -> "subprocess.Popen[bytes]":
        command = [*module_command(_MODULE), str(self.backing), str(self.mountpoint)]
        process = subprocess.Popen(  # noqa: S603  # our own program
            command,
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            start_new_session=True,
            env=marked(self.mountpoint),
        )
        try:
            _read_answer(process)
        except DiskError:
            process.communicate()
            raise
        return process

    def _command(self, line: str) -> DiskAnswer:
        stdin = self._process.stdin
        if stdin is None or self._process.poll() is not None:
            raise DiskError("the file system's process has exited")
        stdin.write(line.encode() + b"\n")
        stdin.flush()
        return _read_answer(self._process)


def _read_answer(process: "subprocess.Popen[bytes]") -> DiskAnswer:
    line = b"" if process.stdout is None else process.stdout.readline()
    if not line:
        raise DiskError("the file system's process has exited")
    answer = msgspec.json.decode(line, type=DiskAnswer)
    if answer.error:
        raise DiskError(answer.error)
    return answer


def _is_usable(folder: Path) -> bool:
    """Whether the mount answers. It does not after a power cut, or when its process was killed."""
    try:
        folder.stat()
    except OSError:
        return False
    return True
