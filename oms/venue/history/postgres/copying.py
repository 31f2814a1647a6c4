"""Copies the reporting database to PostgreSQL, one batch at a time.

Called by `oms report export`. The position is stored only in PostgreSQL, so the process may be
killed at any time. The reporting database is never open during a request to the server, because a
server that hangs would then keep SQLite from truncating its journal.
"""

from pathlib import Path
from typing import NamedTuple

from oms.errors import StorageError
from oms.venue.history.gaps import MissingDays
from oms.venue.history.postgres import target
from oms.venue.history.postgres.connection import Connection
from oms.venue.history.postgres.errors import START_OVER, cannot_export
from oms.venue.history.postgres.lineage import Lineage, find_fork
from oms.venue.history.postgres.source import Source, open_source
from oms.venue.history.postgres.target import Lost, Position


class Step(NamedTuple):
    """The result of one attempt to copy a batch."""

    log_index: int  # PostgreSQL has every row up to this entry.
    source_index: int  # The last entry of the reporting database.
    source_seq: int  # The last event of the reporting database.
    has_more: bool
    fills: int = 0
    busts: int = 0
    movements: int = 0
    missing: tuple[MissingDays, ...] = ()
    lost: Lost | None = None  # It is set if this step has accepted a restore.


def copy_batch(
    path: Path, connection: Connection, *, accepts_restore: bool = False, is_partial: bool = False
) -> Step:
    """Copy the next batch, or accept a restore. Missing days require `is_partial`.

    Raises: QuorateError.
    """
    position = target.read_position(connection)
    with open_source(path) as source:
        lineage = source.lineage
        step = Step(position.log_index, lineage.log_index, source.event_seq, has_more=True)
        kept_index = _index_before_restore(position, lineage, accepts_restore=accepts_restore)
        if kept_index is None:
            _check_last_rows(position, source)
            if lineage.log_index <= position.log_index:
                return step._replace(has_more=False)
        batch = source.batch_after(position.log_index)
        movement_date = _movement_date(position, source)
    if kept_index is not None:
        lost = target.rewind(connection, position, lineage, kept_index)
        return step._replace(log_index=kept_index, lost=lost)
    missing = tuple(MissingDays(gap.from_date, gap.to_date) for gap in batch.gaps)
    if missing and not is_partial:
        do = "move the archived days back and run `oms report rebuild`, or add --partial"
        raise cannot_export(missing[0].sentence(), do, StorageError)
    if not target.append(connection, position, lineage, batch, movement_date):
        return step
    return step._replace(
        log_index=batch.log_index,
        has_more=batch.log_index < lineage.log_index,
        fills=batch.fills.row_count,
        busts=batch.busts.row_count,
        movements=batch.movements.row_count,
        missing=missing,
    )


def _index_before_restore(
    position: Position, source: Lineage, *, accepts_restore: bool
) -> int | None:
    """The last exported entry that is valid after a restore, or None if there was no restore."""
    exported = position.lineage
    if exported is None:
        return None
    if exported.cluster_id != source.cluster_id:
        raise cannot_export(
            f"the database contains the venue {exported.cluster_id}, but this venue is"
            f" {source.cluster_id}",
            START_OVER,
        )
    fork = find_fork(exported=exported, source=source)
    if fork is None:
        return None
    if not fork.is_exact and fork.log_index <= position.log_index:
        raise cannot_export(
            "the venue was restored on one of the missing days, so the lost fills are unknown",
            f"move the archived days back and run `oms report rebuild`; otherwise {START_OVER}",
        )
    if not accepts_restore:
        is_former = any(restore.log_index == fork.log_index for restore in exported.restores)
        raise cannot_export(
            f"the exported rows follow a restore at log index {fork.log_index:,} that this venue"
            " does not have"
            if is_former
            else f"the venue was restored from a backup at log index {fork.log_index:,}",
            "if this is the live venue, run the command once with --after-restore; export any"
            " other copy of the venue to another database",
        )
    return min(position.log_index, fork.log_index - 1)


def _check_last_rows(position: Position, source: Source) -> None:
    """Detect a log that differs without a restore, such as that of a copied data directory."""
    differing = []
    if (fill := position.fill) and source.fill_time_ns(fill.event_seq) != fill.time_ns:
        differing.append(fill.log_index)
    moved = position.movement
    if moved and moved.time_ns and source.movement_time_ns(moved.key) != moved.time_ns:
        differing.append(moved.log_index)
    for log_index in filter(source.lineage.has_rows_of, differing):
        raise cannot_export(
            f"the exported rows at log index {log_index:,} come from another copy of this venue",
            START_OVER,
        )


def _movement_date(position: Position, source: Source) -> int:
    """A movement between two trading days gets its date when the next day starts."""
    movement = position.movement
    if movement is None:
        return 0
    if movement.trading_date and source.lineage.is_in_gap(movement.log_index):
        return movement.trading_date
    return source.movement_date(movement.key)
