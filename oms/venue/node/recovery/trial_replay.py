"""Applies a suspected log entry in a child process, to find out whether it still crashes a node.

A starting node calls this before it loads any state, so the child has the memory that the node
would have. The child only reads the node's files, and its crash does not end the node.
"""

import contextlib
import gc
import mmap
import os
import signal
import time
import traceback
import warnings
from collections.abc import Iterator
from enum import Enum, auto
from pathlib import Path
from typing import Final

from oms.datadir.last_words import NO_MEMORY
from oms.venue.node.engine import Engine
from oms.venue.node.recovery import restoring, skip_orders
from oms.venue.replication import snapshot_file
from oms.venue.replication.journal_reader import JournalReader
from oms.venue.replication.snapshot_file import SnapshotDamaged

# An entry counts as an endless loop after this much CPU time, plus a multiple of the time that
# loading the state took. The multiple allows for an entry that visits all of a large state.
ENTRY_CPU_S: Final = 20.0
_LOAD_TIMES: Final = 10
# These signals count as a kill for lack of memory. earlyoom sends SIGTERM before SIGKILL.
_MEMORY_SIGNALS: Final = (signal.SIGKILL, signal.SIGTERM)


class Outcome(Enum):
    """The result of applying a suspected log entry in a child process."""

    APPLIED = auto()
    # This outcome includes every kill from outside, because a signal does not state its reason.
    NO_MEMORY = auto()
    CRASHED = auto()  # This outcome includes an endless loop.
    # The child failed before it reached the entry. The node's own start will report that failure.
    NOT_REACHED = auto()


def try_entry(
    data: Path, log_index: int, *, engine: Engine, cluster_id: int, node_id: str
) -> Outcome:
    """Replay the log up to and including `log_index` in a child process, and return the outcome.

    `engine` must be new. Only the child's copy of it changes.
    """
    parent = os.getpid()
    reading, writing = os.pipe()
    with mmap.mmap(-1, 1) as reached, os.fdopen(reading, errors="replace") as errors:
        # Python warns if a library has started threads. The child calls no such library.
        with warnings.catch_warnings(action="ignore", category=DeprecationWarning):
            child = os.fork()
        if not child:
            try:
                _detach(error_fd=writing)
                reader = JournalReader(data / "journal", cluster_id=cluster_id, node_id=node_id)
                _restore_before(data, log_index, engine, cluster_id=cluster_id)
                for next_index in _replay(data, log_index, engine, reader):
                    if os.getppid() != parent:
                        break
                    if next_index == log_index:
                        reached.write_byte(1)
                        _limit_cpu_time()
                os._exit(0)
            except Exception:  # noqa: BLE001
                os.write(2, traceback.format_exc().encode())
            finally:
                os._exit(1)
        os.close(writing)
        output = errors.read()
        code = os.waitstatus_to_exitcode(os.waitpid(child, 0)[1])
        if -code in _MEMORY_SIGNALS or NO_MEMORY.search(output):
            return Outcome.NO_MEMORY
        if not reached[0]:
            return Outcome.NOT_REACHED
        return Outcome.CRASHED if code else Outcome.APPLIED


def _detach(*, error_fd: int) -> None:
    """Close the node's files, so that a child that outlives the node does not hold its lock."""
    # Garbage collection of a file object would close a descriptor that has since been reused.
    gc.freeze()
    os.dup2(error_fd, 2)
    os.closerange(3, os.sysconf("SC_OPEN_MAX"))


def _limit_cpu_time() -> None:
    """Start a timer that kills this process if the suspected entry uses too much CPU time.

    The timer counts only user time, so it does not expire merely because the host is swapping.
    """
    signal.signal(signal.SIGVTALRM, signal.SIG_DFL)
    signal.setitimer(signal.ITIMER_VIRTUAL, ENTRY_CPU_S + _LOAD_TIMES * time.process_time())


def _restore_before(data: Path, log_index: int, engine: Engine, *, cluster_id: int) -> None:
    for path in snapshot_file.newest_first(data / "snapshots"):
        if int(path.stem, 16) < log_index:
            with contextlib.suppress(SnapshotDamaged, OSError, ValueError):
                engine.restore(bytes(restoring.read(path, cluster_id).state))
                return


def _replay(data: Path, log_index: int, engine: Engine, reader: JournalReader) -> Iterator[int]:
    """Apply the journal up to `log_index`, and yield each entry's index just before applying it."""
    if engine.applied_index < reader.base_index:
        return
    skips = skip_orders.load(data)
    for entry in reader.entries(engine.applied_index + 1, log_index):
        yield entry.log_index
        if not entry.is_ours or skip_orders.find(skips, entry.log_index, entry.batch):
            engine.skip_to(entry.log_index)
        elif engine.apply(entry.log_index, entry.batch):
            engine.events()
