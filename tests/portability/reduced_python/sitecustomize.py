"""Removes from Python what another build or another system lacks.

Put this directory on PYTHONPATH, and set QUORATE_PRETEND to one of the following. Child processes
inherit both.

    old-libc  The builds of uv and conda-forge, which target an old C library.
    macos     In addition, no /proc, no calls that only Linux has, and short names of Unix sockets.

psutil may still read /proc, because on macOS it has other code.
"""

import errno
import os
import posix
import select
import signal
import socket
import sys

OLD_LIBC = {
    os: "memfd_create MFD_CLOEXEC pidfd_open copy_file_range getrandom eventfd unshare setns",
    signal: "pidfd_send_signal",
}
LINUX_ONLY = {
    os: "fdatasync posix_fallocate posix_fadvise pipe2 sched_getaffinity sched_setaffinity O_PATH"
    " O_TMPFILE O_DIRECT",
    posix: "fdatasync",
    signal: "sigtimedwait sigwaitinfo",
    errno: "ENONET",
    select: "epoll",
    socket: "TCP_KEEPIDLE TCP_USER_TIMEOUT TCP_QUICKACK TCP_CORK SO_PEERCRED",
}
LINUX_ONLY_SYMBOLS = {"fallocate", "memfd_create", "prctl", "setns", "umount2", "unshare"}
SOCKET_NAME_BYTES_MAX = 103


def remove(names_by_module):
    for module, names in names_by_module.items():
        for name in names.split():
            if hasattr(module, name):
                delattr(module, name)


def spawn_without_setsid(*arguments, setsid=False, **options):
    if setsid:
        raise NotImplementedError("posix_spawn: setsid unavailable on this platform")
    return posix.posix_spawn(*arguments, **options)


def refuse_proc(path):
    if not isinstance(path, str | bytes | os.PathLike) or not os.fsdecode(path).startswith("/proc"):
        return
    frame = sys._getframe()
    while frame is not None:
        if "psutil" in frame.f_code.co_filename:
            return
        frame = frame.f_back
    raise FileNotFoundError(errno.ENOENT, os.strerror(errno.ENOENT), os.fsdecode(path))


def audit(event, arguments):
    if event in {"open", "os.listdir", "os.scandir"}:
        refuse_proc(arguments[0])
    elif event in {"socket.bind", "socket.connect"} and isinstance(arguments[1], str):
        refuse_proc(arguments[1])
        if len(os.fsencode(arguments[1])) > SOCKET_NAME_BYTES_MAX:
            raise OSError("AF_UNIX path too long")
    elif event == "ctypes.dlsym" and arguments[1] in LINUX_ONLY_SYMBOLS:
        raise AttributeError(f"dlsym: symbol not found: {arguments[1]}")


def readlink(path, *, dir_fd=None):
    refuse_proc(path)
    return posix.readlink(path, dir_fd=dir_fd)


remove(OLD_LIBC)
if os.environ["QUORATE_PRETEND"] == "old-libc":
    os.posix_spawn = spawn_without_setsid
else:
    remove(LINUX_ONLY)
    sys.modules.pop("selectors", None)  # It has already chosen epoll.
    socket.selectors = __import__("selectors")
    os.readlink = readlink
    sys.addaudithook(audit)
