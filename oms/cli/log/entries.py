"""`oms log inspect`, `verify` and `export`: read a node's log, also while the node runs."""

import contextlib
import sys
from collections.abc import Iterator
from datetime import tzinfo
from pathlib import Path
from typing import Annotated, BinaryIO

import msgspec
import typer

from oms.cli.line_times import venue_zone
from oms.cli.log.archive_ends import ArchiveEnds
from oms.cli.log.directory import open_log
from oms.cli.log.node_choice import log_end, open_best_log
from oms.cli.options import Folder, JsonLines, NodeOfLog
from oms.cli.progress import progress
from oms.cli.report.places import doubt
from oms.cli.texts import say
from oms.config import SettingsError
from oms.datadir.folder import open_unchecked
from oms.errors import InvalidArgument
from oms.local.node_folders import chosen_nodes
from oms.messages.record_fields import CommandText, batch_commands, batch_summary
from oms.runtime.output_files import new_file
from oms.venue.history.log_files import numbered
from oms.venue.history.log_header import Description, header_for
from oms.venue.history.safe_text import local_text, plain
from oms.venue.node.engine import make_engine
from oms.venue.node.events.event_file import AllEvents
from oms.venue.node.recovery import skip_orders, snapshot_shelf
from oms.venue.node.recovery.log_replay import Difference, LogReplay
from oms.venue.node.recovery.snapshot_shelf import NodeFolder
from oms.venue.replication.errors import JournalDamagedError
from oms.venue.replication.journal_reader import JournalEntry, JournalReader

_READ = "docs/logs.md, Inspect and verify the log"
_encode = msgspec.json.Encoder().encode

app = typer.Typer()


class EntryLine(msgspec.Struct, frozen=True, omit_defaults=True):
    """One entry as a JSON line."""

    log_index: int
    term: int
    kind: str  # batch, or no-op for the library's own entries
    timestamp_ns: int = 0
    command_count: int = 0
    kinds: dict[str, int] = {}
    commands: list[CommandText] = []
    segment: int = 0
    offset: int = 0
    fault: str = ""


class VerifyLine(msgspec.Struct, frozen=True):
    """The result of `verify` for one node."""

    node_id: str
    is_as_written: bool
    last_index: int
    records: int
    segments: int
    truncations: int
    unfinished_bytes: int
    entries: int
    commands: int
    event_seq: int
    digest: str
    events_compared: int
    events_not_kept: int  # events of the replay that are not in events.log (yet)
    snapshots_compared: list[int]
    differences: list[Difference]
    first_index: int = 1  # the first replayed entry; earlier ones are not in this folder


@app.command()
def inspect(
    data: Folder,
    *,
    node: NodeOfLog = None,
    index: Annotated[
        int | None,
        typer.Option(
            min=1, help="Print only the entry with this log index, with all of its commands."
        ),
    ] = None,
    from_index: Annotated[
        int | None,
        typer.Option(
            "--from", min=1, help="The first log index to print (default: print the last entries)."
        ),
    ] = None,
    count: Annotated[int, typer.Option(min=1, help="The number of entries to print.")] = 20,
    records: Annotated[
        bool, typer.Option("--records", help="Print every command with its fields.")
    ] = False,
    as_json: JsonLines = False,
) -> None:
    """Print log entries with their index, term, time and commands.

    Archived days are included. The command exits with code 1 if the log is damaged.
    """
    if index is not None:
        from_index, count = index, 1
    has_records = records or as_json or index is not None
    there = venue_zone(data)
    folder, reader = open_best_log(data, node, from_index)
    with reader:
        first = from_index or max(reader.first_index, reader.last_index - count + 1)
        shown = 0
        try:
            for entry in reader.entries(first, first + count - 1):
                line = entry_line(entry, has_records=has_records)
                print(_encode(line).decode() if as_json else "\n".join(_entry_text(line, there)))
                shown += 1
        except JournalDamagedError as error:
            raise _failed(f"{folder.node_id}: {error}") from error
        if not as_json:
            say(
                f"{folder.node_id}: {reader.last_index:,} entries, {reader.segments} segments, "
                f"{reader.truncations} truncations, last term {reader.last_term}"
            )
        if reader.damage is not None:
            raise _failed(f"{folder.node_id}: {reader.damage}")
        if not shown:
            raise _failed(f"{folder.node_id}: {_kept_range(reader)}")


@app.command()
def verify(
    data: Folder,
    *,
    node: Annotated[
        str | None, typer.Option(help="The node whose log to verify (default: every node).")
    ] = None,
    as_json: JsonLines = False,
) -> None:
    """Verify the log's checksums, and compare a replay with the node.

    The replay is compared with the node's events and snapshots. Archived days are included. The
    command exits with code 1 if it finds damage or a difference.
    """
    lines = [_verify_node(folder) for folder in chosen_nodes(data, node)]
    for line in lines:
        print(_encode(line).decode() if as_json else "\n".join(_verify_text(line)))
    if not all(line.is_as_written for line in lines):
        raise typer.Exit(1)


@app.command()
def export(
    data: Folder,
    *,
    out: Annotated[Path, typer.Option(help="A new file to write, or `-` for standard output.")],
    node: NodeOfLog = None,
    from_index: Annotated[
        int | None,
        typer.Option("--from", min=1, help="The first log index (default: the start of the log)."),
    ] = None,
    to_index: Annotated[
        int | None,
        typer.Option("--to", min=1, help="The last log index (default: the end of the log)."),
    ] = None,
    raw: Annotated[
        bool,
        typer.Option(
            "--raw", help="Write the binary batches, including password hashes, instead of JSON."
        ),
    ] = False,
    partial: Annotated[
        bool,
        typer.Option(
            "--partial", help="Export what the node has, even if its log lacks days or is damaged."
        ),
    ] = False,
) -> None:
    """Export log entries as JSON lines or as raw batches.

    Archived days are included.

    Example: oms log export --out log.jsonl
    """
    end = log_end(data)
    folder, reader = open_best_log(data, node, from_index)
    with reader:
        first = reader.first_index if from_index is None else from_index
        last = reader.last_index if to_index is None else to_index
        if not reader.first_index <= first <= last <= reader.last_index:
            why = f"{folder.node_id}: {_kept_range(reader)}"
            if reader.damage is not None:
                why = f"{folder.node_id}: {reader.damage}"
            raise _refused(
                why, "choose a range within the log; `oms log inspect` prints the last index"
            )
        if from_index is None and first > 1:
            why = f"{folder.node_id} lacks the entries before {first:,}"
            doubt(why, "move the archived days back, or add --from", is_partial=partial)
        if to_index is None and reader.damage is not None:
            why = f"{folder.node_id}: {reader.damage}"
            doubt(why, f"choose another --node, or add --to {last}", is_partial=partial)
        if to_index is None and (why := end.why_later_than(last)):
            do = f"use another node, or add --to {last}"
            doubt(f"{folder.node_id}: {why}", do, is_partial=partial)
        with _open_new_file(out) as file:
            if raw:  # The log is read twice, because standard output cannot seek to the header.
                description = Description(open_unchecked(data).venue.time_zone)
                file.write(header_for(description, _batches(reader, first=first, last=last)))
                file.writelines(_batches(reader, first=first, last=last))
            else:
                for entry in reader.entries(first, last):
                    file.write(_encode(entry_line(entry, has_records=True)) + b"\n")
    say(f"{folder.node_id}: exported entries {first:,} to {last:,}")


def _batches(reader: JournalReader, *, first: int, last: int) -> Iterator[bytes]:
    entries = reader.entries(first, last)
    return (numbered(entry.log_index, entry.batch) for entry in entries if entry.is_ours)


def entry_line(entry: JournalEntry, *, has_records: bool) -> EntryLine:
    """An entry for output; if it cannot be decoded, with the reason."""
    line = EntryLine(
        entry.log_index,
        entry.term,
        "batch" if entry.is_ours else "no-op",
        segment=entry.segment,
        offset=entry.offset,
    )
    if not entry.is_ours:
        return line
    try:
        summary = batch_summary(entry.batch)
        commands = batch_commands(entry.batch) if has_records else []
    except ValueError as error:
        return msgspec.structs.replace(line, fault=str(error))
    return msgspec.structs.replace(
        line,
        timestamp_ns=summary.timestamp_ns,
        command_count=summary.command_count,
        kinds=summary.kinds,
        commands=commands,
    )


def _verify_node(folder: NodeFolder) -> VerifyLine:
    """Check a node. Snapshots and events are read before the log, which a running node extends."""
    views, snapshots = snapshot_shelf.load_all(folder)
    ends = ArchiveEnds(folder.path)
    events = AllEvents(folder.events) if folder.events.exists() else None
    try:
        with open_log(folder) as reader:
            replay = LogReplay(
                make_engine(folder.engine),
                snapshots=snapshots,
                events=events,
                on_events=ends.note_events,
                spare=make_engine(folder.engine) if snapshots else None,
                skips=skip_orders.load(folder.path),
            )
            with progress(f"{folder.node_id} replaying", "entries") as on_progress:
                report = replay.run(reader, on_progress=on_progress)
            damage = [] if reader.damage is None else [
                Difference("journal", f"log index {reader.damage.log_index}", reader.damage.reason)
            ]  # fmt: skip
            damage += [
                Difference("snapshot", view.file, view.fault) for view in views if view.fault
            ]
            differences = [*damage, *report.differences, *ends.differences()]
            kept = 0 if events is None else events.event_seq
            return VerifyLine(
                node_id=folder.node_id,
                is_as_written=not differences,
                last_index=report.last_index,
                records=reader.records,
                segments=reader.segments,
                truncations=reader.truncations,
                unfinished_bytes=reader.unfinished_bytes,
                entries=report.entry_count,
                commands=report.command_count,
                event_seq=report.event_seq,
                digest=f"{report.digest:016x}",
                events_compared=report.events_compared,
                events_not_kept=max(0, report.event_seq - kept),
                snapshots_compared=report.snapshots_compared,
                differences=differences,
                first_index=report.first_index,
            )
    finally:
        if events is not None:
            events.close()


def _verify_text(line: VerifyLine) -> Iterator[str]:
    state = "intact" if line.is_as_written else f"{len(line.differences)} differences"
    yield (
        f"{line.node_id}: {state}; {line.last_index:,} entries, {line.commands:,} commands, "
        f"digest {line.digest}"
    )
    yield (
        f"    {line.segments} segments, {line.records:,} records, {line.truncations} truncations; "
        f"{line.events_compared:,} events and {len(line.snapshots_compared)} snapshots compared"
    )
    if line.first_index > 1:
        yield (
            f"    replayed from log index {line.first_index:,}, because this node has no earlier"
            " entries"
        )
    if line.events_not_kept:
        yield (
            f"    {line.events_not_kept:,} events are not in events.log; the node regenerates them"
            " when it starts"
        )
    if line.unfinished_bytes:
        yield (
            f"    {line.unfinished_bytes} bytes follow the last entry; they are being written, or"
            " will be discarded at the next start"
        )
    for item in line.differences:
        yield f"    {item.part}, {item.place}: {item.text}"


def _entry_text(line: EntryLine, there: tzinfo) -> Iterator[str]:
    if line.kind != "batch":
        yield f"{line.log_index}  term {line.term}  {line.kind}"
        return
    if line.fault:
        yield f"{line.log_index}  term {line.term}  cannot be read: {line.fault}"
        return
    kinds = ", ".join(f"{count} {name}" for name, count in line.kinds.items()) or "no commands"
    yield f"{line.log_index}  term {line.term}  {local_text(line.timestamp_ns, there)}  {kinds}"
    for number, command in enumerate(line.commands):
        fields = " ".join(f"{name}={value}" for name, value in command.fields.items())
        yield plain(f"    {number}  {command.kind}  {fields}")


def _kept_range(reader: JournalReader) -> str:
    first = reader.first_index
    if reader.last_index < first:
        return "the log is empty" + (f" from index {first:,}" if first > 1 else "")
    return f"the log contains the entries from index {first} to {reader.last_index}"


@contextlib.contextmanager
def _open_new_file(out: Path) -> Iterator[BinaryIO]:
    """Only its owner can read it. Existing files are never overwritten."""
    if str(out) == "-":
        yield sys.stdout.buffer
        sys.stdout.buffer.flush()
        return
    try:
        with new_file(out, mode=0o600) as file:
            yield file
    except OSError as error:
        why = f"{error.filename or out}: {error.strerror or error}"
        raise _refused(why, "name a new file with --out, on a disk with free space") from error


def _failed(text: str) -> typer.Exit:
    """Print a text; returns the exception for exit code 1."""
    say(text)
    return typer.Exit(1)


def _refused(why: str, do: str) -> SettingsError:
    return InvalidArgument(what="cannot export the log", why=why, do=do, read=_READ)
