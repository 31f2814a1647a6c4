"""Finds the other paths of the program's directory, and notices changes to its files.

`workspace.py` covers each of those paths with the copy. Files that no mount can protect are
compared before and after the drill instead. This module changes nothing.
"""

import contextlib
import os
import re
from collections.abc import Collection
from pathlib import Path
from typing import NamedTuple

Versions = dict[Path, tuple[int, int, int]]


class _Mount(NamedTuple):
    """Shape: a device, a path in its file system, and the place where that path is mounted."""

    device: str
    source: Path
    target: Path


def other_paths(root: Path) -> dict[Path, Path]:
    """Map each path at which a bind mount shows the directory, or a part of it, to that part."""
    lines = Path("/proc/self/mountinfo").read_bytes().splitlines()
    mounts = [_read_mount(line) for line in lines]
    found = {}
    for own in (one for one in mounts if root.is_relative_to(one.target)):
        source = own.source / root.relative_to(own.target)
        for other in (one for one in mounts if one.device == own.device):
            if source.is_relative_to(other.source):
                path, part = other.target / source.relative_to(other.source), Path()
            elif other.source.is_relative_to(source):
                path, part = other.target, other.source.relative_to(source)
            else:
                continue
            with contextlib.suppress(OSError):  # Another mount can cover the path.
                if not path.is_relative_to(root) and path.samefile(root / part):
                    found[path] = part
    return found


def _read_mount(line: bytes) -> _Mount:
    device, source, target = (
        os.fsdecode(re.sub(rb"\\([0-7]{3})", lambda code: bytes([int(code[1], 8)]), field))
        for field in line.split(b" ")[2:5]
    )
    return _Mount(device, Path(source), Path(target))


def versions(paths: Collection[Path], left_out: Collection[Path]) -> Versions:
    """Describe these files, and those below these directories. Python's caches are left out."""
    found: Versions = {}
    pending = list(paths)
    while pending:
        path = pending.pop()
        with contextlib.suppress(OSError):  # It has been removed, or was never readable.
            if path.is_dir() and not path.is_symlink():
                children = (one for one in path.iterdir() if one.name != "__pycache__")
                pending += [one for one in children if one not in left_out]
            else:
                status = path.lstat()
                found[path] = status.st_ino, status.st_size, status.st_ctime_ns
    return found


def changed(before: Versions, after: Versions) -> list[Path]:
    return sorted({path for path, _ in before.items() ^ after.items()})
