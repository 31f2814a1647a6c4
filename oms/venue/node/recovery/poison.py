"""Entries that kill the process that applies them: noticed, reported, left out by order only.

Called by the composition root (`open_guard`) and by the replica, around every entry.
After two deaths at an entry that the node has never applied, each start first tries the entry in a
child process. The node refuses to start only while that trial fails, and suggests a skip only if
the cause is not memory. An entry is left out only if an order has its index and its hash.
"""

import errno
import os
from pathlib import Path
from typing import Final

from oms.bounds import BATCH_HEADER_BYTES, COMMAND_BYTES
from oms.config import SettingsError
from oms.errors import StorageError, VenueUnavailable
from oms.messages.enums import LaterKind
from oms.runtime.process_log import Log
from oms.venue.node.engine import Engine
from oms.venue.node.recovery import skip_orders
from oms.venue.node.recovery.apply_note import FILE_NAME, ApplyNote, last_event_ns
from oms.venue.node.recovery.skip_orders import SkipOrder
from oms.venue.node.recovery.storage_hint import storage_hint
from oms.venue.node.recovery.trial_replay import Outcome, try_entry
from oms.venue.replication.errors import JournalDamagedError
from oms.venue.replication.journal_reader import JournalReader

DEATHS_MAX: Final = 2
_READ: Final = "docs/trouble.md, A log entry crashes the nodes"


class EntryGuard:
    """What the replica asks and tells before and after each entry."""

    def __init__(self, note: ApplyNote, orders: dict[int, SkipOrder], say: Log) -> None:
        self.note = note
        self._orders = orders
        self._say = say

    @property
    def order_count(self) -> int:
        """Entries that this node was ordered to leave out."""
        return len(self._orders)

    def is_left_out(self, log_index: int, entry: bytes) -> bool:
        """Whether an order names the entry, for readers of the log; logs nothing."""
        orders = self._orders
        return log_index in orders and skip_orders.find(orders, log_index, entry) is not None

    def must_skip(self, log_index: int, entry: bytes) -> bool:
        """Whether the entry is not to be applied; if so, log it. Raises: WrongSkipOrder."""
        order = skip_orders.find(self._orders, log_index, entry)
        if order is None:
            return False
        self._say.error(
            "entry_skipped",
            log_index=log_index,
            hash=order.entry_hash,
            ordered_by=order.ordered_by,
            ordered_at_ns=order.ordered_at_ns,
            reason=order.reason,
        )
        if log_index == self.note.suspect:
            self.note.clear()
        return True

    def close(self) -> None:
        self.note.close()


def open_guard(
    data: Path, *, engine: Engine, cluster_id: int, node_id: str, say: Log
) -> EntryGuard:
    """The guard of the node whose folder is `data`. `engine` is new. Raises: SettingsError."""
    orders = skip_orders.load(data)
    try:
        note = ApplyNote(data / FILE_NAME)
        note.keep_event_time(last_event_ns(data))
    except OSError as error:
        raise StorageError(
            what=f"cannot use {error.filename or data / FILE_NAME}",
            why=error.strerror or str(error),
            do=storage_hint(error),
            read=_READ,
        ) from error
    if 0 < note.suspect <= note.applied_index:
        hint = "the node has applied this entry before, so check its memory"
        say.warning("died_while_replaying", log_index=note.suspect, hint=hint)
        note.clear()
    log_index, deaths = note.suspect, note.deaths
    if log_index:
        say.warning("died_while_applying", log_index=log_index, deaths=deaths)
    # `oms log skip` trusts the diagnosis of release 0.37.0 only after a trial, even of one death.
    is_unverified = log_index and not note.applied_index
    if (deaths >= DEATHS_MAX or is_unverified) and log_index not in orders:
        outcome = try_entry(data, log_index, engine=engine, cluster_id=cluster_id, node_id=node_id)
        say.info("entry_tried", log_index=log_index, outcome=outcome.name.lower())
        if outcome is Outcome.CRASHED:
            note.confirm()
        if deaths >= DEATHS_MAX and outcome in {Outcome.CRASHED, Outcome.NO_MEMORY}:
            note.close()
            entry = _suspect_entry(data, log_index, cluster_id, node_id)
            # The cause selects an exit code after which systemd starts the node again.
            shortage = OSError(errno.ENOMEM, os.strerror(errno.ENOMEM))
            cause = shortage if outcome is Outcome.NO_MEMORY else None
            raise _refusal(entry, outcome, log_index=log_index, deaths=deaths) from cause
    return EntryGuard(note, orders, say)


def _suspect_entry(data: Path, log_index: int, cluster_id: int, node_id: str) -> bytes:
    """The suspect, from the journal; empty: it cannot be read."""
    try:
        with JournalReader(data / "journal", cluster_id=cluster_id, node_id=node_id) as reader:
            for entry in reader.entries(log_index, log_index):
                return entry.batch
    except (SettingsError, JournalDamagedError):
        pass  # the start after this one reports it; here it only lacks a hash
    return b""


def _refusal(entry: bytes, outcome: Outcome, *, log_index: int, deaths: int) -> SettingsError:
    entry_hash = skip_orders.hash_of(entry) if entry else "HASH"
    named = f"hash {entry_hash}" if entry else "its hash cannot be read from the journal"
    raises_capacity = LaterKind.SET_CAPACITY in entry[BATCH_HEADER_BYTES::COMMAND_BYTES]
    if outcome is Outcome.NO_MEMORY or raises_capacity:
        cause = "the entry raises a capacity" if raises_capacity else "another attempt has failed"
        return VenueUnavailable(
            what=f"this node probably has too little memory to apply log index {log_index}",
            why=f"{deaths} processes died at that entry ({named}), and {cause}",
            do="give the node more memory, and start it again",
            read="docs/trouble.md, A node runs out of memory",
        )
    return VenueUnavailable(
        what=f"the entry at log index {log_index} killed this node {deaths} times ({named})",
        why="another attempt has crashed or hung at that entry, with no sign of too little memory",
        do="keep a copy of the data directory for a bug report; only if no other node has applied"
        " the entry, stop all nodes and run"
        f" `oms log skip --data DIR --index {log_index} --hash {entry_hash}`",
        read=_READ,
    )
