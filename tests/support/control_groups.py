"""Gives a container with systemd a control group of its own.

systemd-nspawn puts every container into the same subgroup of its caller's group. systemd removes
empty groups, so one container could remove the group in which another is about to start a process.
That process would then fail with the status 219/CGROUP.
"""

import contextlib
import os
import shlex
from pathlib import Path

_TOP = Path("/sys/fs/cgroup")
# These are the possible mount points of the hierarchies in which systemd tracks processes.
_MOUNTS = {"name=systemd": [_TOP / "systemd"], "": [_TOP / "unified", _TOP]}


def command_in(name: str, command: list[str]) -> list[str]:
    """Create the group, and return a command that joins it and then becomes `command`."""
    steps = []
    for directory in _directories(name):
        directory.mkdir(exist_ok=True)
        # A group with subgroups from an earlier boot may be unable to hold a process.
        _remove_subgroups(directory)
        steps.append(f"echo $$ > {shlex.quote(str(directory / 'cgroup.procs'))}")
    return ["sh", "-c", " && ".join([*steps, 'exec "$@"']), "sh", *command]


def remove(name: str) -> None:
    """Remove the group, unless it still has a process."""
    for directory in _directories(name):
        _remove_subgroups(directory)
        with contextlib.suppress(OSError):
            directory.rmdir()


def _remove_subgroups(directory: Path) -> None:
    for parent, children, _ in os.walk(directory, topdown=False):
        for child in children:
            with contextlib.suppress(OSError):
                Path(parent, child).rmdir()


def _directories(name: str) -> list[Path]:
    found = []
    for line in Path("/proc/self/cgroup").read_text().splitlines():
        _, controllers, own = line.split(":", 2)
        parents = (mount / own.lstrip("/") for mount in _MOUNTS.get(controllers, ()))
        found += [parent / name for parent in parents if (parent / "cgroup.procs").exists()]
    return found
