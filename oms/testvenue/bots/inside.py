"""Moves a bot's new process into a network of its own, then starts the bot's program.

Run by `launch.py` as a file, so it imports nothing of this package. Promises: the bot starts in a
network namespace whose only exits are listening sockets that the launcher serves; if the kernel
refuses the namespace, the bot does not start, and the launcher gets the reason. If the kernel
refuses only the mounts, the bot starts without the exchanges' names, unless a directory must be
covered. No mount reaches the host.
"""

import contextlib
import ctypes
import fcntl
import json
import os
import signal
import socket
import struct
import sys
import tempfile
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Final

_CLONE_NEWUSER: Final = 0x10000000
_CLONE_NEWNET: Final = 0x40000000
_CLONE_NEWNS: Final = 0x20000
_MS_RDONLY: Final = 1
_MS_LOCKED: Final = 2 | 4 | 8  # A remount must keep MS_NOSUID, MS_NODEV and MS_NOEXEC.
_MS_REMOUNT: Final = 0x20
_MS_BIND: Final = 0x1000
_MS_REC: Final = 0x4000
_MS_ONE_WAY: Final = 0x80000  # Mounts propagate from the host, and never to it.
_SIOCSIFFLAGS: Final = 0x8914
_IFF_UP: Final = 1
_RESOLVER: Final = ("127.0.0.1", 53)
_LIBC: Final = ctypes.CDLL(None, use_errno=True)


def leave_network() -> None:
    """Move this process into a new network that has only a loopback. Raises: OSError."""
    user, group = os.getuid(), os.getgid()
    _check(_LIBC.unshare(_CLONE_NEWUSER | _CLONE_NEWNET), "create a network namespace")
    for name, text in (
        ("setgroups", "deny"), ("uid_map", f"{user} {user} 1"), ("gid_map", f"{group} {group} 1")
    ):  # fmt: skip
        Path("/proc/self", name).write_text(text)
    with socket.socket() as anyone:
        fcntl.ioctl(anyone, _SIOCSIFFLAGS, struct.pack("16sH22x", b"lo", _IFF_UP))


def cover_files(mounts: Mapping[str, str]) -> None:
    """Mount a file over each path, in a new mount namespace. Raises: OSError."""
    _check(_LIBC.unshare(_CLONE_NEWNS), "create a mount namespace")
    _mount(None, "/", _MS_REC | _MS_ONE_WAY)
    for path, file in mounts.items():
        _mount(os.fsencode(file), path, _MS_BIND)


def hide(paths: Sequence[str]) -> None:
    """Cover sockets, and directories of sockets. Raises: OSError."""
    for path in paths:
        with contextlib.suppress(FileNotFoundError):  # Its daemon has just ended.
            if Path(path).is_dir():
                _mount(b"tmpfs", path, 0, b"tmpfs", b"mode=700")
            else:
                _mount(os.fsencode(os.devnull), path, _MS_BIND)


def cover_directory(
    layers: Sequence[Sequence[str]], mounts: Sequence[Sequence[str]], working_directory: str
) -> None:
    """Apply a `launch.Cover`. Raises: OSError."""
    for original, changes, path in layers:
        try:
            _mount_overlay(original, changes, path)
        except OSError:  # It needs Linux 5.11, and a suitable file system for the changes.
            _mount(os.fsencode(original), path, _MS_BIND)
            locked = os.statvfs(path).f_flag & _MS_LOCKED
            _mount(None, path, _MS_REMOUNT | _MS_BIND | _MS_RDONLY | locked)
    for source, path in mounts:
        _mount(os.fsencode(source), path, _MS_BIND | _MS_REC)
    os.chdir(working_directory)


def _mount_overlay(original: str, changes: str, path: str) -> None:
    work = tempfile.mkdtemp(dir=Path(changes).parent)
    # Descriptors avoid the escaping of commas and colons. They are closed when the bot starts.
    descriptors = tuple(os.open(one, os.O_DIRECTORY) for one in (original, changes, work))
    options = b"lowerdir=/proc/self/fd/%d,upperdir=/proc/self/fd/%d,workdir=/proc/self/fd/%d"
    try:
        _mount(b"overlay", path, 0, b"overlay", options % descriptors + b",userxattr")
    finally:
        for made in Path(work).iterdir():  # Their mode 0 would keep the user from deleting them.
            made.chmod(0o700)


def _mount(
    source: bytes | None,
    path: str,
    flags: int,
    kind: bytes | None = None,
    data: bytes | None = None,
) -> None:
    result = _LIBC.mount(source, os.fsencode(path), kind, ctypes.c_ulong(flags), data)
    _check(result, f"mount {path}")


def _check(result: int, action: str) -> None:
    if result:
        number = ctypes.get_errno()
        raise OSError(number, f"cannot {action}: {os.strerror(number)}")


def main(descriptor: str, plan_file: str, *command: str) -> None:
    """`descriptor` is the socket to the launcher, and the file has a `launch._Plan` as JSON.

    The launcher receives the listeners, and then the resolver if the mounts have succeeded. The
    message with them is "open", or else the reason for which the mounts have failed.
    """
    plan = json.loads(Path(plan_file).read_bytes())
    with socket.socket(fileno=int(descriptor)) as launcher:
        launcher.set_inheritable(False)
        try:
            leave_network()
            sockets = [socket.create_server(("127.0.0.1", port)) for port in plan["ports"]]
            try:
                cover_files(plan["mounts"])
                hide(plan["hidden"])
                if plan["cover"]:
                    cover_directory(*plan["cover"])
            except OSError as error:
                if plan["cover"]:
                    raise
                message = error.strerror or str(error)
            else:
                message = "open"
                sockets += [socket.create_server(tuple(one)) for one in plan["tls_addresses"]]
                sockets.append(socket.socket(type=socket.SOCK_DGRAM))
                sockets[-1].bind(_RESOLVER)
                os.environ.update(plan["variables"])
            socket.send_fds(launcher, [message.encode()], [one.fileno() for one in sockets])
            for number in signal.SIGPIPE, signal.SIGXFSZ:  # Python ignores them, even after exec.
                signal.signal(number, signal.SIG_DFL)
            os.execvp(command[0], command)  # noqa: S606 - the user's own program
        except OSError as error:
            launcher.send(str(error).encode())
            sys.exit(1)


if __name__ == "__main__":
    main(*sys.argv[1:])
