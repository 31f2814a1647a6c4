"""Reads and changes the CPUs on which threads run.

Called by the code that starts a venue's processes, by their helper threads, and by `oms status`.
A new thread or process inherits the CPUs of the thread that creates it. Whatever a pinned thread
creates must therefore call `unpin`, or have it called, before it does any work.
"""

import contextlib
from collections.abc import Collection, Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Final

from oms.runtime import system


@dataclass(slots=True)
class _Process:
    unpinned: set[int] | None = None  # The CPUs of the main thread before it was pinned.


_PROCESS: Final = _Process()


def pin(cpu: int) -> None:
    """Restrict the calling thread to one CPU. Raises: OSError."""
    before = system.allowed_cores()
    system.run_on({cpu})
    if _PROCESS.unpinned is None:
        _PROCESS.unpinned = before


def unpin(task: int = 0) -> None:
    """Move the calling thread, or the child with this pid, to the CPUs of the helper threads."""
    if _PROCESS.unpinned is not None:
        # If those CPUs have been taken away, it is better to share a core than to skip the work.
        with contextlib.suppress(OSError):
            system.run_on(_PROCESS.unpinned, task)


def pinned_cpu() -> int | None:
    """Return the only CPU of the calling thread, or None if the thread is not pinned."""
    if _PROCESS.unpinned is None:
        return None
    cpu, *others = system.allowed_cores()
    return None if others else cpu


@contextlib.contextmanager
def running_on(cpus: Collection[int]) -> Iterator[None]:
    """Move the calling thread for the duration of a block. Raises: OSError."""
    before = system.allowed_cores()
    system.run_on(cpus)
    try:
        yield
    finally:
        system.run_on(before)


def permitted(cpus: Collection[int]) -> set[int]:
    """Return those of the CPUs that are online and in this process's cpuset.

    The result can exceed the thread's present affinity, which the thread is free to change.
    """
    try:
        with running_on(cpus):
            return system.allowed_cores() & set(cpus)
    except OSError:  # None of them is permitted.
        return set()


def move_process(pid: int, cpus: Collection[int]) -> None:
    """Restrict every thread of a process to these CPUs. Raises: OSError."""
    for thread in _threads(pid):
        with contextlib.suppress(ProcessLookupError):  # The thread has exited.
            system.run_on(cpus, thread)


def cpus_by_thread(pid: int) -> dict[int, set[int]]:
    """Return the CPUs by thread ID, or nothing if the process or the system has none to report."""
    found: dict[int, set[int]] = {}
    for thread in _threads(pid):
        with contextlib.suppress(ProcessLookupError):  # The thread has exited.
            found[thread] = system.allowed_cores(thread)
    return found


def _threads(pid: int) -> list[int]:
    if not system.can_pin():
        return []
    try:
        return [int(entry.name) for entry in Path(f"/proc/{pid}/task").iterdir()]
    except FileNotFoundError, ProcessLookupError:
        return []
