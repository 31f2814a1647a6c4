"""Turns a lack of memory into a MemoryError that names the process's limit.

Called by an embedded engine and by the entry points of the lab. Only a refusal by the system can be
reported. If a container's limit or the host's memory is exceeded, the kernel ends the process.
"""

import errno
import gc
import resource
from collections.abc import Callable
from types import TracebackType
from typing import Final

import psutil

from oms.manual import with_full_paths
from oms.runtime import system

_MIB: Final = 1 << 20
_LIMITS: Final = (
    (resource.RLIMIT_AS, "address space", "ulimit -v"),
    (resource.RLIMIT_DATA, "data segment", "ulimit -d"),
)
_FIELDS_OF_MEMORY_INFO: Final = {resource.RLIMIT_AS: "vms", resource.RLIMIT_DATA: "data"}
_READ: Final = "docs/backtest-speed.md, Memory"
_LACK: Final = "not enough memory"
_ABANDONED: Final = "this market cannot be used, because it ran out of memory while it was changing"
# Libraries report a lack of memory with these texts, in exceptions of other types.
_SIGNS: Final = (
    "failed to map segment from shared object",
    "cannot map zero-fill pages",
    "Cannot allocate memory",
    "Allocation error",
)


def lack_of_memory() -> MemoryError:
    """Return the error for an allocation that has just failed."""
    return MemoryError(f"{_LACK}: {_cause_and_remedy()}")


def abandoned_market() -> MemoryError:
    """Return the error for the use of an engine that has released its state."""
    return MemoryError(f"{_ABANDONED}: {_cause_and_remedy()}")


def _cause_and_remedy() -> str:
    limits = [
        f"the {what} of this process is limited to {size // _MIB:,} MiB (`{command}`)"
        for number, what, command in _LIMITS
        if (size := resource.getrlimit(number)[0]) != resource.RLIM_INFINITY
    ]
    cause = " and ".join(limits) or "the system has refused an allocation"
    remedy = "raise the limit" if limits else "use a host with more memory"
    return f"{cause}; {remedy}, or keep fewer days and runs ({with_full_paths(_READ)})"


def is_near_limit(margin_bytes: int) -> bool:
    """Whether the process has a limit, of which less than so many bytes are left."""
    for number, field in _FIELDS_OF_MEMORY_INFO.items():
        limit = resource.getrlimit(number)[0]
        if limit != resource.RLIM_INFINITY and system.has_proc():
            used_bytes = getattr(psutil.Process().memory_info(), field)
            if limit - used_bytes < margin_bytes:
                return True
    return False


def report_lack_of_memory(error: BaseException, abandon: Callable[[], None] | None = None) -> None:
    """Handle an exception if it reports a lack of memory. The caller then raises it again.

    `abandon` disables an object that may be half changed. The variables of the failed calls are
    released, because a notebook keeps the last traceback, which would hold their memory.

    Raises:
        MemoryError: The exception reports a lack of memory, but does not name the limit.
    """
    if not is_lack_of_memory(error):
        return
    if abandon is not None:
        abandon()
    earlier: BaseException | None = error
    while earlier is not None and is_lack_of_memory(earlier):
        _clear_frames(earlier.__traceback__)
        earlier = earlier.__context__
    gc.collect()
    if not str(error).startswith((_LACK, _ABANDONED)):
        raise lack_of_memory() from error


def _clear_frames(trace: TracebackType | None) -> None:
    """Do what `traceback.clear_frames` does, even if there is no memory for its RuntimeError."""
    while trace is not None:
        try:  # noqa: SIM105 - `suppress` would need memory.
            trace.tb_frame.clear()
        except RuntimeError, MemoryError:  # The frame is still running.
            pass
        trace = trace.tb_next


def is_lack_of_memory(error: BaseException | None) -> bool:
    """Whether an exception of any type, or its cause, reports that memory was refused."""
    if not isinstance(error, Exception):
        return False
    if isinstance(error, OSError) and error.errno == errno.ENOMEM:
        return True
    if isinstance(error, MemoryError) or any(sign in str(error) for sign in _SIGNS):
        return True
    return error.__cause__ is not error and is_lack_of_memory(error.__cause__)


class ReportingMemory:
    """A context that passes its exception to `report_lack_of_memory`.

    Unlike a decorator, it adds no frame to the stack, by which warnings find the user's line.
    """

    def __init__(self, abandon: Callable[[], None] | None = None) -> None:
        self._abandon = abandon

    def __enter__(self) -> None:
        pass

    def __exit__(
        self, _kind: object, error: BaseException | None, _trace: TracebackType | None
    ) -> None:
        if error is not None:
            report_lack_of_memory(error, self._abandon)
