"""Rehearses a command that raises the engine's capacities in a forked process, before it is logged.

A failed allocation would abort every node at the same entry. The child process rebuilds its copy of
the state with the new sizes, so only that process aborts. The node's loop waits only for the fork
itself, and the administrator repeats the request until the rehearsal is done.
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
from oms.runtime import affinity, memory
from oms.runtime.process_log import Log
from oms.venue.node.engine import Engine

# Besides the old state, a rebuild needs memory for two more copies: a snapshot and the new state.
FURTHER_STATES: Final = 2
_MB: Final = 1_000_000
_RUNNING: Final = link.Rehearsal(is_done=False)


@runtime_checkable
class RehearsingEngine(Protocol):
    """An engine that can try a capacity increase in a child process.

    Only the compiled engine can. The reference engine allocates nothing for a capacity.
    """

    def rehearse_beside(self, command: bytes, file: int) -> int:
        """Fork a process that applies `command` to its copy of the state, and return its ID.

        The process writes its result to the descriptor `file`. Raises: OSError.
        """

    def join_pages(self) -> None:
        """Merge the huge memory pages that the fork has split, once the child has exited."""


class Rehearsals:
    """Runs trials of capacity increases, one at a time, and keeps the latest result."""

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
        # The thread that waits for the child process replaces this result.
        self._result = link.Rehearsal(is_done=True)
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
        except RuntimeError:
            # If there is no memory even for a thread's stack, wait for the child on this thread.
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
            # The rehearsal passes. If only the number of client order IDs is invalid, the engine
            # explains that itself when it rejects the real command.
            self._end("")

    def _rebuilds(self) -> bool:
        assert self._request is not None
        return not raises_only_client_order_ids(self._request.command)

    def _end(self, obstacle: str) -> None:
        self._result = link.Rehearsal(is_done=True, obstacle=obstacle)


def _fork(engine: RehearsingEngine, record: bytes) -> tuple[int, int]:
    """Fork the rehearsal, and return the child's process ID and the pipe for its result.

    The child writes no core dump.
    """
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
