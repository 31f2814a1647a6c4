"""When a snapshot is taken, and how it comes to the disk.

Called by the loop (`is_due`, `start`, `finish`) and at a change of the trading day (`copy`,
`start_day`). A helper thread writes and syncs; the loop's thread only sees to the copy of the state
(state_copy.py). Nodes take turns, and the leader waits until it is a whole period late: a copy
makes its clients wait for some milliseconds. While outputs are being fetched there are none,
because a snapshot has a checksum of them.
"""

import os
import threading
import time
from collections.abc import Callable
from dataclasses import dataclass, replace
from pathlib import Path
from threading import Event
from typing import Final

from oms.bounds import EVENT_BYTES, SNAPSHOT_EVERY_ENTRIES, SNAPSHOT_LARGE_BYTES, SNAPSHOTS_KEPT
from oms.messages import link
from oms.runtime import affinity
from oms.runtime.paced_writer import Rest, no_rest
from oms.runtime.process_log import Log
from oms.venue.node.engine import Engine
from oms.venue.node.events.event_file import EventFile, SyncFailed
from oms.venue.node.events.event_log import EventLog
from oms.venue.node.recovery.state_copy import StateCopy, copy_state
from oms.venue.replication import snapshot_file
from oms.venue.replication.port import SnapshotOffer
from oms.venue.replication.snapshot_file import Snapshot

GROWTH_BYTES_PER_EVENT: Final = 64  # Trades, outcomes and names enlarge the state, as orders do.
SPARE_AGAIN_ENTRIES: Final = 1_024  # a copy makes clients wait: not in every turn


@dataclass(slots=True)
class Taken:
    """A snapshot that is in the making; the helper thread, or whoever drops it, ends that."""

    snapshot: Snapshot  # without its state until `copy` is there
    copy: StateCopy | None  # None: it is

    def complete(self) -> Snapshot:
        """Add the state once it is copied. Any thread. Raises: OSError when that failed."""
        if self.copy is not None:
            copy, self.copy = self.copy, None
            self.snapshot = replace(self.snapshot, state=copy.wait())
        return self.snapshot

    def release_state(self) -> None:
        """Free the written state on this thread, because that can take milliseconds."""
        state, self.snapshot = self.snapshot.state, replace(self.snapshot, state=b"")
        if isinstance(state, memoryview):
            state.release()

    def drop(self) -> None:
        """End the copy of a snapshot that is not wanted after all."""
        if self.copy is not None:
            self.copy.drop()
            self.copy = None


@dataclass(slots=True)
class _Work:
    """One write by the helper thread; `error` and `done` are set by it, in that order."""

    taken: Taken
    outputs: EventFile | OSError  # or why they cannot be read now
    started_ns: int
    state_bytes: int = 0
    error: str = ""
    failed_sync: SyncFailed | None = None
    done: bool = False


class Snapshots:
    """The snapshots of a running node."""

    def __init__(
        self,
        folder: Path,
        *,
        engine: Engine,
        event_log: EventLog,
        cluster_id: int,
        turn: int,
        node_count: int,
        say: Log,
        events_base: int = 0,
        day_end_index: int = 0,
        events_crc: int = 0,
    ) -> None:
        """Bounds: `turn` of `node_count` is this node's place in the rotation. `events_base` and
        `day_end_index` are the restored day's: where its outputs begin, and the snapshot before it;
        `events_crc` is of its outputs up to where the event log stands.
        """
        self._folder = folder
        self._engine = engine
        self._event_log = event_log
        self._cluster_id = cluster_id
        self._say = say
        self._work: _Work | None = None
        self._thread: threading.Thread | None = None
        self._stopping = Event()  # It ends the helper thread's rests.
        self._covered_records = engine.applied_index + engine.event_seq  # A restart skips these.
        self._wakeup_fd = -1
        self.sync_log: Callable[[], None] = lambda: None  # It is set once the log exists.
        self._events_base = events_base
        self._day_end: Taken | None = None  # waits to be written
        self._state_bytes = self._state_seq = 0  # The size and the last event of the last one.
        self.day_end_index = day_end_index  # of the end-of-day snapshot, once it is durable; else 0
        event_log.day_crc = events_crc
        self._newest: SnapshotOffer | None = None
        self._kept: list[int] = []  # log indexes of the files here, newest first
        self._damaged: set[int] = set()  # log indexes of files that are neither offered nor counted
        self._spare_from = 0  # no spare before this log index: the last write failed
        self._look_for_newest()
        offset = turn * SNAPSHOT_EVERY_ENTRIES // node_count
        self._next = _next_after(engine.applied_index, offset)
        self._offset = offset

    def wake_by(self, fd: int) -> None:
        """Set the pipe that gets a byte when a write is done."""
        self._wakeup_fd = fd

    @property
    def is_writing(self) -> bool:
        """Whether a snapshot is being written, or waits for `finish`."""
        return self._work is not None

    @property
    def is_day_end_waiting(self) -> bool:
        """Whether the state at the end of a day waits: it is written before any other."""
        return self._day_end is not None

    def has_spare(self, log_index: int) -> bool:
        """Whether two at or after that index are here: a log that begins there needs one sound."""
        return sum(index >= log_index for index in self._kept) > 1

    def is_due(self, *, is_leading: bool, base_index: int = 0) -> bool:
        """Whether to call `start` now. `base_index`: where the log begins, 0 for a whole one."""
        if self.is_writing or self._event_log.missing:
            return False
        if self._day_end is not None:
            return True
        needed = max(base_index, self.day_end_index)
        if needed and not self.has_spare(needed):
            return self._engine.applied_index > max(self._spare_from, *self._kept, 0)
        patience = SNAPSHOT_EVERY_ENTRIES if is_leading else 0
        if self._engine.applied_index < self._next + patience:
            return False
        if self._is_worth_writing():
            return True
        # The node skips its whole turn. Otherwise all nodes could become due at the same entry.
        self._next = _next_after(self._engine.applied_index, self._offset)
        return False

    def _is_worth_writing(self) -> bool:
        """A large state waits until the entries and events since its snapshot are as large."""
        if self._newest is None or self._newest.file_bytes <= SNAPSHOT_LARGE_BYTES:
            return True
        records = self._engine.applied_index + self._engine.event_seq - self._covered_records
        return records * EVENT_BYTES >= self._newest.file_bytes

    def start(self) -> None:
        """Copy the state (or take that of the day's end) and hand it to the helper thread."""
        started_ns = time.monotonic_ns()
        taken, self._day_end = self._day_end, None
        if taken is None:
            self._next = _next_after(self._engine.applied_index, self._offset)
            taken = self.copy()
        self._work = _Work(taken, self._open_outputs(), started_ns)
        copied_ns = time.monotonic_ns()
        self._start_thread(self._work)
        self._say.info(
            "snapshot_started",
            log_index=taken.snapshot.log_index,
            copy_us=(copied_ns - started_ns) // 1_000,
        )

    def _start_thread(self, work: _Work) -> None:
        thread = threading.Thread(
            target=self._write_on_thread, args=(work,), name="snapshot", daemon=True
        )
        try:
            thread.start()
        except RuntimeError:  # the system has no thread left: clients wait for the disk, this once
            self._write(work, no_rest)
        else:
            self._thread = thread

    def _open_outputs(self) -> EventFile | OSError:
        try:
            return self._event_log.file()
        except OSError as error:
            return error

    def copy(self) -> Taken:
        """Copy the state in memory, or begin to."""
        self.sync_log()  # A node cannot start from a snapshot that is ahead of its journal.
        engine = self._engine
        snapshot = Snapshot(
            cluster_id=self._cluster_id,
            log_index=engine.applied_index,
            event_seq=engine.event_seq,
            digest=engine.digest(),
            state=b"",
            events_base=self._events_base,
            events_crc=self._event_log.day_crc,
        )
        growth_bytes = (engine.event_seq - self._state_seq) * GROWTH_BYTES_PER_EVENT
        return Taken(snapshot, copy_state(engine, self._state_bytes + growth_bytes))

    def start_day(self, day_end: Taken) -> None:
        """A trading day began; `day_end` is the state before. It is written first, and kept."""
        self._events_base = day_end.snapshot.event_seq
        self._event_log.day_crc = 0
        day_end.snapshot = replace(day_end.snapshot, events_base=self._events_base, events_crc=0)
        if self._day_end is not None:
            self._day_end.drop()  # of a day that was over before it could be written
        self._day_end = day_end
        self.day_end_index = 0

    def _write_on_thread(self, work: _Work) -> None:
        affinity.unpin()
        self._write(work, self._stopping.wait)

    def _write(self, work: _Work, rest: Rest) -> None:
        """Put the outputs on disk that the snapshot needs, then the snapshot."""
        try:
            snapshot = work.taken.complete()
            work.state_bytes = len(snapshot.state)
            outputs = work.outputs
            if isinstance(outputs, OSError):
                raise outputs
            outputs.sync()
            if outputs.has(snapshot.event_seq):
                snapshot_file.write(self._folder, snapshot, rest)
                is_day_end = snapshot.event_seq == snapshot.events_base
                spared = snapshot.log_index if is_day_end else self.day_end_index
                snapshot_file.prune(self._folder, SNAPSHOTS_KEPT, spared)
                work.taken.release_state()
            else:
                work.error = f"the event log ends before event {snapshot.event_seq}"
        except SyncFailed as error:
            work.failed_sync = error
        except OSError as error:
            work.error = str(error)
        if not isinstance(work.outputs, OSError):
            work.outputs.close()
        work.done = True
        if self._wakeup_fd >= 0:
            os.write(self._wakeup_fd, b"s")

    def finish(self) -> link.SnapshotMade | link.Refusal | None:
        """Handle a write that is done. Returns its outcome; None: there is none. A failed write
        costs a longer replay, nothing else.

        Raises: SyncFailed, which must end the process. Only the next start writes the events after
        the last snapshot again.
        """
        work = self._work
        if work is None or not work.done:
            return None
        if self._thread is not None:
            self._thread.join()
        if work.failed_sync is not None:
            raise work.failed_sync
        self._work = self._thread = None
        snapshot = work.taken.snapshot
        self._state_bytes, self._state_seq = work.state_bytes, snapshot.event_seq
        is_day_end = 0 < snapshot.events_base == snapshot.event_seq == self._events_base
        if work.error:
            self._say.error("snapshot_failed", reason=work.error)
            self._spare_from = self._engine.applied_index + SPARE_AGAIN_ENTRIES
            if is_day_end and self._day_end is None and snapshot.state:
                self._day_end = work.taken  # it cannot be made again: tried until it is durable
            return link.Refusal(f"the snapshot could not be written: {work.error}")
        if is_day_end:
            self.day_end_index = snapshot.log_index
        self._covered_records = snapshot.log_index + snapshot.event_seq
        self._damaged.discard(snapshot.log_index)
        self._look_for_newest()
        self._say.info(
            "snapshot_written",
            log_index=snapshot.log_index,
            bytes=work.state_bytes,
            took_ms=(time.monotonic_ns() - work.started_ns) // 1_000_000,
        )
        return link.SnapshotMade(
            log_index=snapshot.log_index,
            event_seq=snapshot.event_seq,
            digest=f"{snapshot.digest:016x}",
            state_bytes=work.state_bytes,
            file=snapshot_file.path_of(self._folder, snapshot.log_index).name,
        )

    def newest(self) -> SnapshotOffer | None:
        """The newest durable one, for a follower that is far behind (`port.SnapshotSource`)."""
        return self._newest

    def on_refused(self, log_index: int) -> None:
        """Stop offering the file if it is damaged. The loop waits for this check."""
        path = snapshot_file.path_of(self._folder, log_index)
        try:
            snapshot_file.check(path)
        except (snapshot_file.SnapshotDamaged, OSError) as error:
            self._say.warning("snapshot_passed_over", file=path.name, reason=str(error))
            self._damaged.add(log_index)
            self._look_for_newest()

    def _look_for_newest(self) -> None:
        offers: list[SnapshotOffer] = []
        for path in snapshot_file.newest_first(self._folder):
            try:
                log_index = int(path.name.partition(".")[0], 16)
                offers.append(SnapshotOffer(log_index, path, path.stat().st_size))
            except (ValueError, FileNotFoundError):
                continue  # somebody else's file, or taken away meanwhile
        offers = [offer for offer in offers if offer.log_index not in self._damaged]
        self._kept = [offer.log_index for offer in offers]
        self._newest = offers[0] if offers else None

    def stop(self, *, is_last_wanted: bool = True) -> None:
        """At the end: wait for the write in progress, then write the last state if wanted."""
        self._stopping.set()
        self._join_thread()
        if self._event_log.missing:
            return
        if self._day_end is not None:
            self.start()
            self._join_thread()
            self._day_end = None  # if it could not be written: the next start makes it again
        newest = snapshot_file.newest_first(self._folder)[:1]
        current = snapshot_file.path_of(self._folder, self._engine.applied_index)
        if is_last_wanted and newest != [current]:
            self.start()
            self._join_thread()

    def _join_thread(self) -> None:
        if self._thread is not None:
            self._thread.join()
        self.finish()


def _next_after(log_index: int, offset: int) -> int:
    """First index above `log_index` at which it is this node's turn."""
    every = SNAPSHOT_EVERY_ENTRIES
    return log_index - (log_index - offset) % every + every
