"""Applies log entries to the files of a node that is not running, as the node itself would.

The event log is cut back to the newest snapshot and written again from there. When a day begins,
the previous day's event log moves to the archive. The node then starts without a replay.
"""

import errno
import io
from contextlib import closing

from oms.bounds import BATCH_HEADER_BYTES, COMMAND_BYTES, EVENT_BYTES
from oms.messages.enums import CommandKind, EventKind
from oms.runtime.process_log import Log
from oms.venue.node.engine import make_engine
from oms.venue.node.events.event_file import ARCHIVE, EVENTS
from oms.venue.node.events.event_log import EventLog
from oms.venue.node.recovery import restoring, skip_orders
from oms.venue.node.recovery.snapshot_shelf import NodeFolder
from oms.venue.replication import snapshot_file
from oms.venue.replication.journal_archive import make_folder
from oms.venue.replication.snapshot_file import Snapshot


class EventsMissing(Exception):
    """No snapshot is complete with its events, and the journal begins too late to replace it."""


class Rebuilder:
    """The next entry to apply is the one after `engine.applied_index`."""

    def __init__(self, node: NodeFolder, base_index: int) -> None:
        """The journal begins after `base_index`. Raises: EventsMissing, OSError, SettingsError."""
        self._node = node
        self._skips = skip_orders.load(node.path)
        self._day_end: Snapshot | None = None
        self.engine = make_engine(node.engine)
        make_folder(node.snapshots)
        self._events = EventLog(node.events)
        try:
            start = restoring.restore_newest(
                node.path,
                engine=self.engine,
                event_log=self._events,
                cluster_id=node.cluster_id,
                log_base=lambda: base_index,
                say=Log(node.node_id, io.StringIO()),  # An older snapshot gives the same result.
            )
        except BaseException:
            self._events.close()
            raise
        if start.missing_crc is not None:
            self._events.close()
            raise EventsMissing(f"{node.events} is incomplete or damaged")
        self._events.day_crc, self._events_base = start.events_crc, start.events_base

    def apply(self, log_index: int, batch: bytes) -> bool:
        """Return whether the entry has ended a day. An empty batch is one without commands."""
        engine = self.engine
        if not batch or skip_orders.find(self._skips, log_index, batch):
            engine.skip_to(log_index)
            return False
        may_begin_day = CommandKind.START_DAY in batch[BATCH_HEADER_BYTES::COMMAND_BYTES]
        ended_date = engine.directory().trading_date if may_begin_day else 0
        day_end = self._snapshot(0, engine.event_seq) if ended_date else None
        if not engine.apply(log_index, batch):
            return False
        events = engine.events()
        if day_end is not None and EventKind.DAY_STARTED in events[::EVENT_BYTES]:
            if self._events.event_seq > self._events.base:
                day = self._node.path / ARCHIVE / str(ended_date)
                self._events.roll(day / EVENTS)
                snapshot_file.write(day, day_end)
            self._events.day_crc, self._events_base = 0, day_end.event_seq
            self._day_end = day_end
        self._events.append(events)
        return day_end is not None and self._day_end is day_end

    def finish(self) -> None:
        """Sync the events, and write the snapshots that the node needs. Raises: OSError."""
        if self._events.readable_seq != self._events.event_seq:
            raise OSError(errno.ENOSPC, "No space left on device", str(self._node.events))
        with closing(self._events.file()) as file:
            file.sync()
        for snapshot in (self._day_end, self._snapshot(self._events.day_crc, self._events_base)):
            if snapshot is not None:
                snapshot_file.write(self._node.snapshots, snapshot)

    def close(self) -> None:
        self._events.close()

    def _snapshot(self, events_crc: int, events_base: int) -> Snapshot:
        engine = self.engine
        numbers = engine.applied_index, engine.event_seq, engine.digest()
        return Snapshot(self._node.cluster_id, *numbers, engine.snapshot(), events_crc, events_base)
