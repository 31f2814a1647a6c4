"""Describes what a process would inherit if the calling thread started it now.

Called by `oms/datadir/launchers.py`, which replaces a launcher when the description changes. The
working directory is not part of it, because each child of a launcher sets its own.
"""

import os
from collections.abc import Mapping
from pathlib import Path
from typing import Final

_THREAD: Final = Path("/proc/thread-self")
_STATUS_FIELDS: Final = (
    "Umask", "Uid", "Gid", "Groups", "SigIgn", "Cap", "NoNewPrivs", "Seccomp", "Cpus_allowed",
    "Mems_allowed",
)  # fmt: skip
_SCHEDULING: Final = (16, 37, 38)  # The nice value, real-time priority and policy in `stat`.


def inherited_state(environment: Mapping[str, str]) -> tuple[object, ...]:
    """Return a value that differs whenever the inheritance does. Raises: OSError without /proc."""
    status = (_THREAD / "status").read_text("latin-1").splitlines()
    stat = (_THREAD / "stat").read_text("latin-1").rpartition(")")[2].split()
    module_path = environment.get("PYTHONPATH", "").split(os.pathsep)
    return (
        sorted(environment.items()),
        [Path(entry).absolute() for entry in module_path if entry],
        [line for line in status if line.startswith(_STATUS_FIELDS)],
        [stat[index] for index in _SCHEDULING],
        [(_THREAD / name).read_bytes() for name in ("limits", "cgroup", "oom_score_adj")],
        sorted(link.readlink() for link in (_THREAD / "ns").iterdir()),
    )
