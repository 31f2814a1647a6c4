"""Moves a bot's new process into a network of its own, then starts the bot's program.

Run by `launch.py` as a file, so it imports nothing of this package. Promises: the bot starts in a
network namespace whose only exits are listening sockets that the launcher serves; if the kernel
refuses the namespace, the bot does not start, and the launcher gets the reason.
"""

import ctypes
import fcntl
import os
import socket
import struct
import sys
from pathlib import Path
from typing import Final

_CLONE_NEWUSER: Final = 0x10000000
_CLONE_NEWNET: Final = 0x40000000
_SIOCSIFFLAGS: Final = 0x8914
_IFF_UP: Final = 1


def leave_network() -> None:
    """Move this process into a new network that has only a loopback. Raises: OSError."""
    user, group = os.getuid(), os.getgid()
    if ctypes.CDLL(None, use_errno=True).unshare(_CLONE_NEWUSER | _CLONE_NEWNET):
        number = ctypes.get_errno()
        raise OSError(number, f"cannot create a network namespace: {os.strerror(number)}")
    for name, text in (
        ("setgroups", "deny"), ("uid_map", f"{user} {user} 1"), ("gid_map", f"{group} {group} 1")
    ):  # fmt: skip
        Path("/proc/self", name).write_text(text)
    with socket.socket() as anyone:
        fcntl.ioctl(anyone, _SIOCSIFFLAGS, struct.pack("16sH22x", b"lo", _IFF_UP))


def main(descriptor: str, ports: str, *command: str) -> None:
    """`descriptor` is the socket to the launcher, and `ports` are separated by commas."""
    with socket.socket(fileno=int(descriptor)) as launcher:
        launcher.set_inheritable(False)
        try:
            leave_network()
            listeners = [socket.create_server(("127.0.0.1", int(one))) for one in ports.split(",")]
            socket.send_fds(launcher, [b"open"], [one.fileno() for one in listeners])
            os.execvp(command[0], command)  # noqa: S606 - the user's own program
        except OSError as error:
            launcher.send(str(error).encode())
            sys.exit(1)


if __name__ == "__main__":
    main(*sys.argv[1:])
