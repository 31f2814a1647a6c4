"""Measures how much memory this process uses, and how much more it can get."""

import contextlib
from collections.abc import Iterator
from pathlib import Path
from typing import Final

from oms.runtime import system

_CGROUPS: Final = Path("/sys/fs/cgroup")
_KIB: Final = 1 << 10
_OOM_SCORE_MAX: Final = "1000"


def private_bytes() -> int:
    """Return the resident memory that no file backs."""
    if not system.has_proc():
        return system.resident_bytes()
    figures = _figures(Path("/proc/self/status"))
    return figures["RssAnon"] * _KIB if "RssAnon" in figures else system.resident_bytes()


def available_bytes() -> int:
    """Return the memory that is available on the host, and within the process's control groups."""
    if not system.has_proc():
        import psutil  # noqa: PLC0415 - It is only installed on systems without /proc.

        return int(psutil.virtual_memory().available)
    of_host = _figures(Path("/proc/meminfo"))["MemAvailable"] * _KIB
    return min([of_host, *_left_in_cgroups()])


def sacrifice_first(pid: int) -> None:
    """Have Linux kill this child process before any other if memory runs out."""
    with contextlib.suppress(OSError):  # The child may have ended, or the system has no /proc.
        Path(f"/proc/{pid}/oom_score_adj").write_text(_OOM_SCORE_MAX, encoding="ascii")


def _left_in_cgroups() -> Iterator[int]:
    """Yield what each limit of cgroup v2 leaves. The kernel can reclaim the page cache."""
    try:
        lines = Path("/proc/self/cgroup").read_text(encoding="utf-8").splitlines()
    except FileNotFoundError:
        return
    for own in (Path(line.removeprefix("0::/")) for line in lines if line.startswith("0::/")):
        for group in (_CGROUPS / one for one in (own, *own.parents)):
            try:
                limit = (group / "memory.max").read_text(encoding="ascii").strip()
                used = int((group / "memory.current").read_text(encoding="ascii"))
                figures = _figures(group / "memory.stat")
            except OSError:  # The group has no memory controller.
                continue
            if limit.isdigit():
                cached = figures.get("active_file", 0) + figures.get("inactive_file", 0)
                yield max(0, int(limit) - used + cached)


def _figures(file: Path) -> dict[str, int]:
    """Read the lines that have a name and a number."""
    rows = map(str.split, file.read_text(encoding="utf-8", errors="replace").splitlines())
    return {row[0].rstrip(":"): int(row[1]) for row in rows if len(row) > 1 and row[1].isdigit()}
