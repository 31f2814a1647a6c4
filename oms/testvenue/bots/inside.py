"""Moves a bot's new process into its own network and file system, then starts the bot's program.

Run by `launch.py` as a file, so it imports nothing of this package. Promises: the bot starts in a
network namespace whose only exits are listening sockets that the launcher serves, and with a root
of overlays (`file_plan.py`), through which it changes only the shared paths. If the kernel refuses
either, the bot does not start, and the launcher gets the reason. No mount reaches the host.
"""

import contextlib
import ctypes
import errno
import fcntl
import json
import os
import shutil
import signal
import socket
import stat
import struct
import sys
import warnings  # noqa: F401 - `os.execvp` imports it, and the new root may not have this Python
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Final, NamedTuple

_CLONE_NEWUSER: Final = 0x10000000
_CLONE_NEWNET: Final = 0x40000000
_CLONE_NEWNS: Final = 0x20000
_MS_BIND: Final = 0x1000
_MS_REC: Final = 0x4000
_MS_PRIVATE: Final = 0x40000
_MNT_DETACH: Final = 2
_SYS_MOUNT_SETATTR: Final = 442
_O_PATH: Final = 0o10000000
_AT_FDCWD: Final = -100
_AT_RECURSIVE: Final = 0x8000
_MOUNT_ATTR_RDONLY: Final = 1
_SIOCSIFFLAGS: Final = 0x8914
_IFF_UP: Final = 1
_RESOLVER: Final = ("127.0.0.1", 53)
_DEVICES: Final = ("null", "zero", "full", "random", "urandom", "tty")
_DEVICE_LINKS: Final = {
    "fd": "/proc/self/fd", "stdin": "fd/0", "stdout": "fd/1", "stderr": "fd/2", "ptmx": "pts/ptmx",
}  # fmt: skip
_LIBC: Final = ctypes.CDLL(None, use_errno=True)
Layer = tuple[str, bool, bool]  # A `file_plan.Layer`.


class Plan(NamedTuple):
    """What the launcher asks this module to set up."""

    id_maps: Sequence[str]  # The contents of `uid_map` and `gid_map`.
    addresses: Sequence[tuple[str, int]]
    files: tuple[Sequence[Layer], Sequence[str], Sequence[str]]  # A `file_plan.FilePlan`.
    changes: str  # The upper directories of the overlays are below this one.
    work: str
    is_durable: bool
    scratch: str  # An empty directory, in which the new root is assembled.
    shared: Sequence[str]
    hidden: Sequence[str]
    mounts: Mapping[str, str]  # The file that covers each path.
    directory: str


def leave_host(user_map: str, group_map: str) -> None:
    """Move this process into new namespaces. The network has only a loopback. Raises: OSError."""
    # Only a process that stays outside may map the IDs of other users, which root's bot needs.
    own = Path("/proc", str(Path("/proc/self").readlink()))
    waiting, ready = os.pipe()
    if not (mapper := os.fork()):
        os.close(ready)
        try:
            if os.read(waiting, 1):
                for name, text in (
                    ("setgroups", "deny"), ("uid_map", user_map), ("gid_map", group_map)
                ):  # fmt: skip
                    (own / name).write_text(text)
        except OSError as error:
            os._exit(error.errno or 1)
        os._exit(0)
    _check(_LIBC.unshare(_CLONE_NEWUSER | _CLONE_NEWNET), "create a network namespace")
    os.write(ready, b"1")
    if number := os.waitstatus_to_exitcode(os.waitpid(mapper, 0)[1]):
        raise OSError(number, f"cannot map the user's IDs: {os.strerror(number)}")
    with socket.socket() as anyone:
        fcntl.ioctl(anyone, _SIOCSIFFLAGS, struct.pack("16sH22x", b"lo", _IFF_UP))
    _check(_LIBC.unshare(_CLONE_NEWNS), "create a mount namespace")
    _mount(None, "/", _MS_REC | _MS_PRIVATE)


def enter_private_copy(plan: Plan) -> None:
    """Replace the root with the view that the plan describes. Raises: OSError."""
    layers, replicas, read_only = plan.files
    scratch, changes = plan.scratch, plan.changes
    root, replica_root = f"{scratch}/root", f"{scratch}/replicas"
    _mount("tmpfs", scratch, 0, "tmpfs")
    for path in root, replica_root:
        Path(path).mkdir()
    for path in replicas:
        try:
            _replicate(path, replica_root + path)
        except OSError as error:
            if error.errno in {errno.ENOSPC, errno.ENOMEM}:
                raise
            # The entry has just been removed, or the bot could not read the original either.
            Path(replica_root + path).unlink(missing_ok=True)
    for path in read_only:
        Path(replica_root + path).parent.mkdir(parents=True, exist_ok=True)
        Path(replica_root + path).touch()
    overlays = _mount_overlays(layers, plan, replica_root)
    _mount(overlays.pop("/"), root, _MS_BIND)
    _mount_kernel_files(root)
    for path, overlay in overlays.items():
        _mount(overlay, root + path, _MS_BIND)
    for path in read_only:
        if not os.path.lexists(changes + path):
            with contextlib.suppress(FileNotFoundError):
                _mount(path, root + path, _MS_BIND)
                _make_read_only(root + path, 0)
    for path in plan.shared:
        _share(path, root)
    for path, overlay in overlays.items():
        is_shared = any(map(Path(path).is_relative_to, plan.shared))
        if not is_shared and Path(overlay).stat().st_dev == Path(scratch).stat().st_dev:
            _make_read_only(root + path, 0)  # The kernel has refused this overlay.
    for path in plan.hidden:
        if Path(root + path).is_dir():
            _mount("tmpfs", root + path, 0, "tmpfs")
    os.chdir(root)
    _check(_LIBC.pivot_root(b".", b"."), "change the root")
    _check(_LIBC.umount2(b".", _MNT_DETACH), "detach the host's root")
    for path, file in plan.mounts.items():
        with contextlib.suppress(FileNotFoundError):  # The bot's view does not have the path.
            _mount(file, path, _MS_BIND)
    os.chdir(plan.directory)


def _replicate(path: str, replica: str) -> None:
    """Copy a file or a link, or a directory without its entries. Sockets are left out."""
    Path(replica).parent.mkdir(parents=True, exist_ok=True)
    mode = os.lstat(path).st_mode
    if stat.S_ISDIR(mode):
        _make_directory(replica, like=path)
    elif stat.S_ISREG(mode) or stat.S_ISLNK(mode):
        shutil.copy2(path, replica, follow_symlinks=False)


def _make_directory(path: str, *, like: str) -> None:
    """The user owns the new directory, and must be able to delete its entries."""
    mode = stat.S_IMODE(Path(like).stat().st_mode) | stat.S_IRWXU
    Path(path).mkdir(parents=True)
    Path(path).chmod(mode)


def _mount_overlays(layers: Sequence[Layer], plan: Plan, replica_root: str) -> dict[str, str]:
    """Mount each layer in the scratch directory, and return those places by the layers' paths."""
    places: dict[str, str] = {}
    for number, (path, _, _) in enumerate(layers):
        upper = Path(plan.changes + path)
        # In an earlier run, the bot can have deleted the directory, or replaced it with a link.
        with contextlib.suppress(FileNotFoundError, FileExistsError, NotADirectoryError):
            if upper.resolve() == upper:
                if not upper.is_dir():
                    _make_directory(str(upper), like=path)
                places[path] = f"{plan.scratch}/{number}"
    # The kernel logs a warning for an upper directory below one that is already in use.
    for path, is_split, is_required in reversed(layers):
        if (place := places.get(path)) is None:
            continue
        Path(place).mkdir()
        replicas = Path(replica_root + path)
        replicas.mkdir(parents=True, exist_ok=True)
        lower = [str(replicas)] if is_split or any(replicas.iterdir()) else []
        lower += [] if is_split else [path]
        work = Path(plan.work, Path(place).name)
        try:
            _mount_overlay(lower, plan.changes + path, work, place, is_durable=plan.is_durable)
        except OSError as error:
            if is_required:
                reason = f"cannot mount an overlay for {path}: {os.strerror(error.errno or 0)}"
                raise OSError(error.errno, reason) from error
    return places


def _mount_overlay(
    lower: Sequence[str], upper: str, work: Path, place: str, *, is_durable: bool
) -> None:
    work.mkdir()
    # Descriptors avoid the escaping of commas and colons.
    with contextlib.ExitStack() as opened:

        def name(path: str | Path) -> str:
            descriptor = os.open(path, _O_PATH | os.O_DIRECTORY)
            opened.callback(os.close, descriptor)
            return f"/proc/self/fd/{descriptor}"

        options = f"lowerdir={':'.join(map(name, lower))},upperdir={name(upper)}"
        options += f",workdir={name(work)},index=off,userxattr"
        try:
            _mount("overlay", place, 0, "overlay", options + ("" if is_durable else ",volatile"))
        finally:
            for made in work.rglob("*"):  # Their mode 0 would keep the user from deleting them.
                if made.is_dir():
                    made.chmod(0o700)


def _mount_kernel_files(root: str) -> None:
    """Provide /proc, /sys, and a /dev that has no disks and no sockets."""
    _mount("/proc", f"{root}/proc", _MS_BIND | _MS_REC)
    if Path("/sys").is_dir():
        _mount("/sys", f"{root}/sys", _MS_BIND | _MS_REC)
        _make_read_only(f"{root}/sys", _AT_RECURSIVE)
    devices = Path(root, "dev")
    _mount("tmpfs", str(devices), 0, "tmpfs", "mode=755")
    for name in _DEVICES:
        if Path("/dev", name).exists():
            _share(f"/dev/{name}", root)
    for name, target in _DEVICE_LINKS.items():
        (devices / name).symlink_to(target)
    for name in "pts", "shm":
        (devices / name).mkdir()
    _mount("devpts", str(devices / "pts"), 0, "devpts", "newinstance,ptmxmode=666")


def _share(path: str, root: str) -> None:
    place = Path(root + path)
    if place.resolve() != place:  # An absolute link would lead out of the new root.
        raise OSError(f"cannot share {path}: the bot's copy has a symbolic link in that path")
    if Path(path).is_dir():
        place.mkdir(parents=True, exist_ok=True)
    elif not place.exists():
        place.parent.mkdir(parents=True, exist_ok=True)
        place.touch()
    _mount(path, str(place), _MS_BIND | _MS_REC)


def _make_read_only(path: str, scope: int) -> None:
    attributes = struct.pack("4Q", _MOUNT_ATTR_RDONLY, 0, 0, 0)
    number, start, flags, size = map(
        ctypes.c_long, (_SYS_MOUNT_SETATTR, _AT_FDCWD, scope, len(attributes))
    )
    result = _LIBC.syscall(number, start, os.fsencode(path), flags, attributes, size)
    _check(result, f"make {path} read-only")


def _mount(source: str | None, path: str, flags: int, kind: str = "", options: str = "") -> None:
    result = _LIBC.mount(
        source and os.fsencode(source),
        os.fsencode(path),
        kind.encode() or None,
        ctypes.c_ulong(flags),
        options.encode() or None,
    )
    _check(result, f"mount {path}")


def _check(result: int, action: str) -> None:
    if result:
        number = ctypes.get_errno()
        raise OSError(number, f"cannot {action}: {os.strerror(number)}")


def main(descriptor: str, plan_file: str, *command: str) -> None:
    """`descriptor` is the socket to the launcher, and the file has a `Plan` as JSON.

    The launcher receives the listeners and the resolver. After a failure, it receives the step
    that has failed, a colon, and the reason.
    """
    plan = Plan(**json.loads(Path(plan_file).read_bytes()))
    with socket.socket(fileno=int(descriptor)) as launcher:
        launcher.set_inheritable(False)
        step = "namespaces"
        try:
            leave_host(*plan.id_maps)
            sockets = [socket.create_server(tuple(one)) for one in plan.addresses]
            sockets.append(socket.socket(type=socket.SOCK_DGRAM))
            sockets[-1].bind(_RESOLVER)
            step = "files"
            enter_private_copy(plan)
            step = "command"
            socket.send_fds(launcher, [b"open"], [one.fileno() for one in sockets])
            for number in signal.SIGPIPE, signal.SIGXFSZ:  # Python ignores them, even after exec.
                signal.signal(number, signal.SIG_DFL)
            os.execvp(command[0], command)  # noqa: S606 - the user's own program
        except OSError as error:
            launcher.send(f"{step}:{error}".encode(errors="replace"))
            sys.exit(1)


if __name__ == "__main__":
    main(*sys.argv[1:])
