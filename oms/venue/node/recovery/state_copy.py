"""The engine's state as it is now, in bytes that are there a little later.

Called by snapshots.py: `copy_state` in the loop, the rest on the helper thread that writes. A small
state is copied at once. For a large one a process beside this one does it, which has the memory as
it was at the fork: the loop waits for the fork alone. Where there is no room for a process the loop
copies, as for a small state.
"""

import mmap
import os
from typing import Protocol, runtime_checkable

from oms.bounds import SNAPSHOT_COPY_BYTES_MAX
from oms.runtime import affinity, system
from oms.venue.node.engine import Engine

ORDER_BYTES = 64  # of a snapshot, at least


class StateCopy(Protocol):
    """A copy that may still be in the making."""

    def wait(self) -> bytes | memoryview:
        """Return the bytes. Any thread, once. Raises: OSError when they could not be made."""

    def drop(self) -> None: ...


class CopiedAtOnce:
    """Bytes that are there."""

    def __init__(self, state: bytes) -> None:
        self._state = state

    def wait(self) -> bytes | memoryview:
        return self._state

    def drop(self) -> None: ...


class CopiedBeside:
    """Bytes that a process beside this one writes into a file in memory."""

    def __init__(self, engine: "ForkingEngine") -> None:
        """Raises: OSError, and then nothing is left behind."""
        self._engine = engine
        self._file = system.anonymous_file("quorate-snapshot")
        try:
            self._process = engine.snapshot_beside(self._file)
        except OSError:
            os.close(self._file)
            raise
        affinity.unpin(self._process)

    def wait(self) -> bytes | memoryview:
        """Return the bytes when the process has ended. Raises: OSError when it failed."""
        status = self._wait_for_process()
        try:
            if status:
                raise OSError(0, f"the process beside this one ended with status {status}")
            return memoryview(mmap.mmap(self._file, 0, prot=mmap.PROT_READ))
        finally:
            os.close(self._file)

    def drop(self) -> None:
        """Let the process end, which takes a moment."""
        self._wait_for_process()
        os.close(self._file)

    def _wait_for_process(self) -> int:
        _, status = os.waitpid(self._process, 0)
        self._engine.join_pages()
        return os.waitstatus_to_exitcode(status)


@runtime_checkable
class ForkingEngine(Protocol):
    """What only the core can do."""

    def snapshot_beside(self, file: int) -> int:
        """Start a process that writes the state into `file`. Raises: OSError."""

    def join_pages(self) -> None:
        """Join the memory pages that the fork has split, once that process has ended."""


def copy_state(engine: Engine, estimated_bytes: int) -> StateCopy:
    """Copy the present state, or begin to."""
    size = max(engine.open_orders * ORDER_BYTES, estimated_bytes)
    if size > SNAPSHOT_COPY_BYTES_MAX and isinstance(engine, ForkingEngine):
        try:
            return CopiedBeside(engine)
        except OSError:
            pass  # no room for a process: then the loop does it
    return CopiedAtOnce(engine.snapshot())
