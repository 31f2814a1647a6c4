"""`oms log skip`: has all nodes leave out an entry that kills every node that applies it.

The venue must be stopped, and every node needs the order: a node without it would compute another
state and fence itself. With several hosts the command is run twice on each, and the operator
carries the first run's result to the others as a code. Promises: a majority of the nodes has the
named entry; none of them has applied it; nothing is written before all nodes were checked.
"""

import contextlib
import getpass
import hashlib
import time
from pathlib import Path
from typing import Annotated, Final, NamedTuple

import typer

from oms.cli.log.directory import open_log
from oms.cli.options import Folder
from oms.cli.texts import say
from oms.cli.up_service import services_files
from oms.config import SettingsError
from oms.datadir.folder import is_of_several, venue_of_several
from oms.errors import CommandRejected
from oms.local.node_folders import chosen_nodes
from oms.messages.records import BATCH_HEADER
from oms.venue.node.recovery import skip_orders
from oms.venue.node.recovery.apply_note import read_progress
from oms.venue.node.recovery.skip_orders import HASH_DIGITS, SkipOrder
from oms.venue.node.recovery.snapshot_shelf import NodeFolder, stopped
from oms.venue.replication import snapshot_file
from oms.venue.replication.errors import JournalDamagedError

_READ: Final = "docs/trouble.md, A log entry crashes the nodes"
_CODE_DIGITS: Final = 8
_LOST: Final = "lost"

app = typer.Typer()


class _Found(NamedTuple):
    """What a node's log contains at an index."""

    text: str  # The entry's hash, or the reason why there is none.
    timestamp_ns: int = 0
    later_count: int = 0


@app.command()
def skip(
    data: Folder,
    index: Annotated[
        int, typer.Option(min=1, help="The entry's log index, from the node's error message.")
    ],
    entry_hash: Annotated[
        str, typer.Option("--hash", help="The entry's hash, from the node's error message.")
    ],
    reason: Annotated[str, typer.Option(help="A note to store with the skip instruction.")] = "",
    checked: Annotated[
        list[str] | None,
        typer.Option(
            metavar="CODE",
            help=f"On several hosts: a node's code, or NAME:{_LOST} if its disk is lost. Repeat"
            " for each node.",
        ),
    ] = None,
) -> None:
    """Make a stopped venue skip a log entry that crashes its nodes.

    A node that cannot start because of such an entry prints the complete command. The command is
    rejected if a node has already applied the entry.

    Example: oms log skip --index 4711 --hash HASH
    """
    named = entry_hash.lower()
    if len(named) != HASH_DIGITS or set(named) - set("0123456789abcdef"):
        raise _refused(
            f"{entry_hash!r} is not a hash of {HASH_DIGITS} hexadecimal digits",
            "copy the complete hash",
        )
    folders = chosen_nodes(data, None)
    is_several = is_of_several(data)
    if checked and not is_several:
        raise typer.BadParameter("it requires a venue on several hosts", param_hint="--checked")
    order = SkipOrder(index, named, time.time_ns(), getpass.getuser(), reason)
    with services_files(data), contextlib.ExitStack() as locks:
        for folder in folders:
            locks.enter_context(stopped(folder))
        found = {folder.node_id: _find(folder, index) for folder in folders}
        having = [one for one in found.values() if one.text == named]
        texts = {name: one.text for name, one in found.items()}
        if not is_several:
            _check_majority_has(texts, order)
        for folder in folders:
            if index not in skip_orders.load(folder.path):
                _check_not_kept(folder, index)
                timestamp_ns = max(having).timestamp_ns if having else None
                _check_not_applied(folder, index, timestamp_ns=timestamp_ns)
        if is_several:
            _check_majority_has(_with_other_hosts(data, texts, order, checked or []), order)
        if having:
            later_count = max(having).later_count
            say(f"later entries in the log, which will still be applied: {later_count:,}")
        for folder in folders:
            is_new = skip_orders.add(folder.path, order)
            state = "will be skipped" if is_new else "is already skipped"
            say(f"{folder.node_id}: log index {index} {state}")
    if is_several:
        say("run the same command on the other nodes' hosts before you start any node")


def _with_other_hosts(
    data: Path, own: dict[str, str], order: SkipOrder, codes: list[str]
) -> dict[str, str]:
    """Return what each node has at the entry's index, by this host's logs and the others' codes.

    Raises: SettingsError if a code is invalid, or a node has none.
    """
    venue = venue_of_several(data)

    def code_of(name: str, *, has_entry: bool) -> str:
        fact = f"{venue.cluster_id} {name} {order.log_index} {order.entry_hash} {has_entry}"
        return f"{name}:{hashlib.sha256(fact.encode()).hexdigest()[:_CODE_DIGITS]}"

    found: dict[str, str] = {}
    for code in codes:
        name = code.partition(":")[0]
        meanings = {
            code_of(name, has_entry=True): order.entry_hash,
            code_of(name, has_entry=False): "its log lacks the entry",
            f"{name}:{_LOST}": "its disk is lost",
        }
        if code not in meanings:
            raise _refused(
                f"{code!r} is not the code of a node for this entry",
                "copy the code that the same command has printed on that node's host",
            )
        found[name] = meanings[code]
    found |= own
    names = [node.node_id for node in venue.nodes]
    if unchecked := [name for name in names if name not in found]:
        options = " ".join(
            f"--checked {code_of(name, has_entry=text == order.entry_hash)}"
            for name, text in own.items()
        )
        raise _refused(
            f"this host has not applied the entry, but {', '.join(unchecked)} may have",
            "keep all nodes stopped, and run this command on every node's host; then repeat it on"
            f" each with the options that all of them print, which here is `{options}`",
        )
    return {name: found[name] for name in names}


def _find(folder: NodeFolder, log_index: int) -> _Found:
    try:
        with open_log(folder, has_archive=False) as reader:
            for entry in reader.entries(log_index, log_index):
                if not entry.is_ours:
                    return _Found("an internal Raft entry")
                return _Found(
                    text=skip_orders.hash_of(entry.batch),
                    timestamp_ns=BATCH_HEADER.unpack_from(entry.batch)[4],
                    later_count=reader.last_index - log_index,
                )
            return _Found(f"the log ends at index {reader.last_index}")
    except JournalDamagedError as error:
        return _Found(str(error))


def _check_majority_has(found: dict[str, str], order: SkipOrder) -> None:
    """Check that a majority has the entry, so that it is committed. Raises: SettingsError."""
    having = [node_id for node_id, text in found.items() if text == order.entry_hash]
    if len(having) < len(found) // 2 + 1:
        raise _refused(
            f"a majority of the nodes does not have that entry at log index {order.log_index}: "
            + "; ".join(f"{node_id}: {text}" for node_id, text in found.items()),
            "copy the index and the hash from the node's error message",
        )


def _check_not_kept(folder: NodeFolder, log_index: int) -> None:
    """Check that no snapshot includes the entry: its node has survived it."""
    for path in snapshot_file.newest_first(folder.snapshots):
        if int(path.stem, 16) >= log_index:
            raise _applied(folder, log_index, f"its snapshot {path.name} includes that entry")


def _check_not_applied(folder: NodeFolder, log_index: int, *, timestamp_ns: int | None) -> None:
    """Events have the time of their entry, and each entry is later than the one before it."""
    try:
        progress = read_progress(folder.path)
    except OSError as error:
        raise _refused(
            f"cannot check whether {folder.node_id} has applied the entry: {error}",
            "make the file readable, and repeat the command",
        ) from error
    if progress.applied_index >= log_index:
        raise _applied(folder, log_index, f"it has reached index {progress.applied_index}")
    if timestamp_ns is not None and progress.event_ns >= timestamp_ns:
        raise _applied(folder, log_index, "it has written events of that entry or a later one")
    if progress.is_damaged or progress.unverified_index == log_index:
        raise _refused(
            f"{folder.node_id} has no intact record of the entries that it has applied, and may"
            " only have run out of memory",
            "start the node with enough memory; repeat this command only if a node then prints it",
        )


def _applied(folder: NodeFolder, log_index: int, proof: str) -> SettingsError:
    return _refused(
        f"{folder.node_id} has already applied log index {log_index}: {proof}",
        "keep every node's directory, because clients may have received the entry's results;"
        " start the failing nodes with more memory, or with the release that applied the entry",
    )


def _refused(why: str, do: str) -> SettingsError:
    return CommandRejected(what="cannot skip the entry", why=why, do=do, read=_READ)
