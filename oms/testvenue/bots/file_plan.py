"""Plans the mounts that give a bot a private copy of the whole file system.

`launch.py` makes the plan, and `inside.py` carries it out. This module only reads. Overlays store
the bot's changes, and pass on no connection to a socket. In a user namespace they have two limits:

* No overlay can cover a directory with a mount below it. Such a directory is *split*: each
  subdirectory gets its own overlay, and the other entries get *replicas*, which the user owns.
* No overlay can copy a file or a parent directory whose owner or group the namespace lacks. Those
  *foreign* entries get replicas too, as far as a bounded search finds them.
"""

import contextlib
import os
import re
import stat
from collections import deque
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from pathlib import Path
from typing import Final, NamedTuple

REPLICA_BYTES_MAX: Final = 100_000_000
_SEARCHED_ENTRIES_MAX: Final = 10_000  # This bounds each of the three searches.
_ALL_IDS: Final = range(2**32 - 1)
_CAP_SETGID_AND_SETUID: Final = 0b11 << 6
_ROOT: Final = Path("/")
_SHARED_MEMORY: Final = Path("/dev/shm")  # noqa: S108 - it gets an overlay like any directory
_OF_THE_KERNEL: Final = frozenset(map(Path, ("/proc", "/sys", "/dev")))
# Splitting the directories of a container engine would take thousands of mounts.
_OF_CONTAINERS: Final = frozenset(
    Path(parent, name)
    for parent in ("/var/lib", "/run")
    for name in ("docker", "containerd", "containers", "kubelet")
)
_NOT_SEARCHED: Final = frozenset((".git", "__pycache__", "node_modules", "site-packages"))
_REMOTE: Final = ("nfs", "cifs", "smb", "ceph", "9p", "virtiofs", "fuse", "autofs")


class Layer(NamedTuple):
    """A directory that gets an overlay."""

    path: str
    is_split: bool
    is_required: bool  # If the kernel refuses the overlay of another layer, the bot sees it empty.


class FilePlan(NamedTuple):
    """The bot's view of the file system. In each list, a parent precedes its entries."""

    layers: Sequence[Layer]
    replicas: Sequence[str]
    read_only: Sequence[str]  # These files of split directories are too large for a replica.


class Ids(NamedTuple):
    """The users and groups that exist in the bot's namespace, with the same IDs as on the host."""

    users: Sequence[range]
    groups: Sequence[range]

    def is_foreign(self, status: os.stat_result) -> bool:
        has_user = any(status.st_uid in one for one in self.users)
        return not (has_user and any(status.st_gid in one for one in self.groups))


def mappable_ids() -> Ids:
    """Return every ID for root, and otherwise only those of the user."""
    effective = Path("/proc/self/status").read_bytes().partition(b"\nCapEff:")[2].split()[0]
    if int(effective, 16) & _CAP_SETGID_AND_SETUID != _CAP_SETGID_AND_SETUID:
        return Ids(*([range(own, own + 1)] for own in (os.getuid(), os.getgid())))

    def read(name: str) -> list[range]:
        lines = Path("/proc/self", name).read_bytes().splitlines()
        return [range(int(a), int(a) + int(count)) for a, _, count in map(bytes.split, lines)]

    return Ids(read("uid_map"), read("gid_map"))


def read_mounts() -> dict[Path, str]:
    """Return the type of the file system at each mount point."""
    mounts = {}
    for line in Path("/proc/self/mountinfo").read_bytes().splitlines():
        path = re.sub(rb"\\([0-7]{3})", lambda code: bytes([int(code[1], 8)]), line.split(b" ")[4])
        mounts[Path(os.fsdecode(path))] = os.fsdecode(line.partition(b" - ")[2].split()[0])
    return mounts


def can_store_changes(directory: Path) -> bool:
    """Whether the directory's file system can be the upper layer of an overlay."""
    mounts, real = read_mounts(), directory.resolve()
    kind = next((mounts[one] for one in (real, *real.parents) if one in mounts), "")
    return not kind.startswith(("overlay", *_REMOTE))


def plan_files(
    ids: Ids, *, directory: Path, home: Path, launcher_files: Path, shared: Collection[str]
) -> FilePlan:
    """Plan for a bot that starts in `directory`. The paths have no symbolic links."""
    mounts = read_mounts()
    required = _with_parents(
        one for one in (directory, home, launcher_files) if not any(map(one.is_relative_to, shared))
    )
    known = _with_parents((directory, home, launcher_files, *mounts))
    split = {_ROOT, *(parent for one in mounts for parent in one.parents)}
    left_out = _OF_THE_KERNEL | (_OF_CONTAINERS - required)
    layers: list[Layer] = []
    entries: dict[Path, os.stat_result] = {}
    pending = deque(
        [_ROOT, *([_SHARED_MEMORY] if _SHARED_MEMORY.is_dir(follow_symlinks=False) else [])]
    )
    while pending:
        path = pending.popleft()
        is_automatic = mounts.get(path) == "autofs"  # Opening its entries would mount them all.
        is_split = is_automatic or path in split
        layers.append(Layer(str(path), is_split, path in required or path == _ROOT))
        if is_split:
            named = {one for one in known if one.parent == path != one}
            for child, status in _statuses(named if is_automatic else {*named, *_list(path)}):
                entries[child] = status
                is_open = stat.S_ISDIR(status.st_mode) and os.access(child, os.X_OK)
                if is_open and child not in left_out:
                    pending.append(child)
    of_split_directories = set(entries)
    if ids != Ids([_ALL_IDS], [_ALL_IDS]):
        remote = {path for path, kind in mounts.items() if kind.startswith(_REMOTE)}
        entries |= _foreign_entries(directory, home, ids, left_out | remote)
    too_large = _too_large(entries, directory)
    return FilePlan(
        layers,
        [str(one) for one in sorted(entries.keys() - too_large)],
        [str(one) for one in sorted(too_large & of_split_directories)],
    )


def _foreign_entries(
    directory: Path, home: Path, ids: Ids, left_out: Collection[Path]
) -> dict[Path, os.stat_result]:
    """Find the foreign entries that would keep the bot from writing, with their parents."""
    needed, skipped = {directory, home}, {*left_out, directory, home, Path("/usr")}
    for top in dict.fromkeys((directory, home, _ROOT)):
        for path, status in _search(top, skipped):
            if not ids.is_foreign(status):
                needed.add(path.parent)
            elif os.access(path, os.R_OK if top == directory != _ROOT else os.W_OK):
                needed.add(path)
    foreign = [path for path, status in _statuses(_with_parents(needed)) if ids.is_foreign(status)]
    return dict(_statuses(_with_parents(foreign) - {_ROOT}))


def _search(top: Path, skipped: Collection[Path]) -> Iterator[tuple[Path, os.stat_result]]:
    """Yield the files and directories below `top`, the shallowest first."""
    pending, entries_left = deque([top]), _SEARCHED_ENTRIES_MAX
    while pending and entries_left:
        # A single huge directory must not use up the search.
        children = _list(pending.popleft())[: min(entries_left, _SEARCHED_ENTRIES_MAX // 10)]
        entries_left -= len(children)
        for path, status in _statuses(children):
            is_directory = stat.S_ISDIR(status.st_mode)
            if is_directory or stat.S_ISREG(status.st_mode):
                yield path, status
            if is_directory and path.name not in _NOT_SEARCHED and path not in skipped:
                pending.append(path)


def _too_large(entries: Mapping[Path, os.stat_result], directory: Path) -> set[Path]:
    """Return the files that get no replica. The bot's directory and small files come first."""
    files = [path for path, status in entries.items() if stat.S_ISREG(status.st_mode)]
    files.sort(key=lambda path: (not path.is_relative_to(directory), entries[path].st_size))
    too_large, bytes_left = set(), REPLICA_BYTES_MAX
    for path in files:
        if entries[path].st_size > bytes_left:
            too_large.add(path)
        else:
            bytes_left -= entries[path].st_size
    return too_large


def _list(directory: Path) -> list[Path]:
    try:
        return list(directory.iterdir())
    except OSError:  # The bot could not list the directory either.
        return []


def _statuses(paths: Collection[Path]) -> Iterator[tuple[Path, os.stat_result]]:
    for path in paths:
        with contextlib.suppress(OSError):  # The entry has been removed, or is out of reach.
            yield path, path.lstat()


def _with_parents(paths: Iterable[Path]) -> set[Path]:
    return {parent for path in paths for parent in (path, *path.parents)}
