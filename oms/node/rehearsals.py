"""Tries a raise of capacities in a forked process, before the command enters the log.

A failed allocation would abort every node at the same entry. The child process rebuilds its copy
of the state with the new sizes, so only that process aborts. The loop waits for the fork alone, and
the administrator repeats the request until the rehearsal is done.
"""

import os
import resource
import threading
from collections.abc import Callable
from typing import Final, Protocol, runtime_checkable

from oms.bounds import BATCH_HEADER_BYTES
from oms.messages import link
from oms.messages.capacities import raises_only_client_order_ids
from oms.messages.packing import pack_batch
from oms.messages.reasons import RejectReason
from oms.node.engine import Engine
from oms.runtime import affinity, memory
from oms.runtime.process_log import Log

FURTHER_STATES: Final = 2  # Beside the old state, a rebuild holds a snapshot and the new state.
_MB: Final = 1_000_000
_RUNNING: Final = link.Rehearsal(is_done=False)


@runtime_checkable
class RehearsingEngine(Protocol):
    """The compiled engine. The reference engine allocates nothing for a capacity."""

    def rehearse_beside(self, command: bytes, file: int) -> int:
        """Start a process that applies the record to its copy of the state. Raises: OSError."""

    def join_pages(self) -> None:
        """Join the memory pages that the fork has split, once that process has ended."""


class Rehearsals:
    """The latest rehearsal of one engine. Only one runs at a time."""

    def __init__(
        self,
        engine: Engine,
        log: Log | None = None,
        *,
        state_bytes: Callable[[], int] = memory.private_bytes,
    ) -> None:
        self._engine = engine
        self._log = log
        self._state_bytes = state_bytes
        self._request: link.RehearseCapacity | None = None
        self._result = link.Rehearsal(is_done=True)  # The waiting thread replaces it.
        self._is_logged = True

    def answer(self, request: link.RehearseCapacity) -> link.Rehearsal:
        """Start the request's rehearsal unless one is running, and return its progress."""
        result = self._result
        if request != self._request:
            if not result.is_done:
                return _RUNNING
            self._request, self._is_logged = request, False
            self._start(request)
            result = self._result
        if result.is_done and not self._is_logged and self._log is not None:
            self._is_logged = True
            self._log.info("capacity_rehearsed", result=result.obstacle or "passed")
        return result

    def _start(self, request: link.RehearseCapacity) -> None:
        engine = self._engine
        if not engine.has_genesis:
            self._end("has not applied the first log entry yet")
        elif not isinstance(engine, RehearsingEngine):
            self._end("")
        else:
            try:
                self._fork_if_memory_allows(engine, request)
            except OSError as error:
                self._end(f"cannot start a process for the rehearsal: {error.strerror}")

    def _fork_if_memory_allows(
        self, engine: RehearsingEngine, request: link.RehearseCapacity
    ) -> None:
        needed, available = FURTHER_STATES * self._state_bytes(), memory.available_bytes()
        if needed > available and self._rebuilds():
            self._end(
                f"needs {needed // _MB:,} MB of free memory to rebuild its state, but has"
                f" {available // _MB:,} MB"
            )
            return
        process, reader = _fork(engine, pack_batch(0, [request.command])[BATCH_HEADER_BYTES:])
        self._result = _RUNNING
        waiter = threading.Thread(
            target=self._wait_aside, args=(engine, process, reader), name="rehearsal", daemon=True
        )
        try:
            waiter.start()
        except RuntimeError:  # There is no memory even for a thread's stack.
            self._wait(engine, process, reader)

    def _wait_aside(self, engine: RehearsingEngine, process: int, reader: int) -> None:
        affinity.unpin()
        self._wait(engine, process, reader)

    def _wait(self, engine: RehearsingEngine, process: int, reader: int) -> None:
        os.waitpid(process, 0)
        written = os.read(reader, 1)
        os.close(reader)
        engine.join_pages()
        if not written:
            self._end("cannot allocate the memory for these sizes")
        elif (reason := RejectReason(written[0])) and self._rebuilds():
            self._end(f"would reject the command with {reason.name}")
        else:
            self._end("")  # The engine explains a wrong number of client order IDs itself.

    def _rebuilds(self) -> bool:
        assert self._request is not None
        return not raises_only_client_order_ids(self._request.command)

    def _end(self, obstacle: str) -> None:
        self._result = link.Rehearsal(is_done=True, obstacle=obstacle)


def _fork(engine: RehearsingEngine, record: bytes) -> tuple[int, int]:
    """Return the child's ID, and the pipe with its result. The child writes no core dump."""
    reader, writer = os.pipe()
    core_limits = resource.getrlimit(resource.RLIMIT_CORE)
    resource.setrlimit(resource.RLIMIT_CORE, (0, core_limits[1]))
    try:
        process = engine.rehearse_beside(record, writer)
    except OSError:
        os.close(reader)
        raise
    finally:
        resource.setrlimit(resource.RLIMIT_CORE, core_limits)
        os.close(writer)
    affinity.unpin(process)
    memory.sacrifice_first(process)
    return process, reader
