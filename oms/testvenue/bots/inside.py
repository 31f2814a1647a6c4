"""Moves a bot's new process into a network of its own, then starts the bot's program.

Run by `launch.py` as a file, so it imports nothing of this package. Promises: the bot starts in a
network namespace whose only exits are listening sockets that the launcher serves; if the kernel
refuses the namespace, the bot does not start, and the launcher gets the reason. If the kernel
refuses only the mounts, the bot starts without the exchanges' names. No mount reaches the host.
"""

import ctypes
import fcntl
import json
import os
import signal
import socket
import struct
import sys
from collections.abc import Mapping
from pathlib import Path
from typing import Final

_CLONE_NEWUSER: Final = 0x10000000
_CLONE_NEWNET: Final = 0x40000000
_CLONE_NEWNS: Final = 0x20000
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


def _mount(source: bytes | None, path: str, flags: int) -> None:
    result = _LIBC.mount(source, os.fsencode(path), None, ctypes.c_ulong(flags), None)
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
            except OSError as error:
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
