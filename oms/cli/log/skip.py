"""`oms log skip`: has all nodes leave out an entry that kills every node that applies it.

The venue must be stopped, and every node needs the order: a node without it would compute another
state and fence itself. With several machines the command is run on each. Promises: a majority of
the nodes here has the named entry; no snapshot includes its effects; nothing is written before all
nodes were checked.
"""

import contextlib
import getpass
import time
from typing import Annotated, Final

import typer

from oms.cli.log.directory import open_log
from oms.cli.node_folders import chosen_nodes
from oms.cli.options import Folder
from oms.cli.texts import say
from oms.cli.up_service import services_files
from oms.config import SettingsError
from oms.datadir.folder import is_of_several
from oms.errors import CommandRejected
from oms.node import skip_orders
from oms.node.skip_orders import HASH_DIGITS, SkipOrder
from oms.node.snapshot_shelf import NodeFolder, stopped
from oms.replication import snapshot_file
from oms.replication.errors import JournalDamagedError

_READ: Final = "docs/trouble.md, A log entry crashes the nodes"

app = typer.Typer()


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
) -> None:
    """Make a stopped venue skip a log entry that crashes its nodes.

    A node that cannot start because of such an entry prints the complete command. If the venue
    has several hosts, run the command on each node's host.

    Example: oms log skip --index 4711 --hash HASH
    """
    named = entry_hash.lower()
    if len(named) != HASH_DIGITS or set(named) - set("0123456789abcdef"):
        raise _refused(
            f"{entry_hash!r} is not a hash of {HASH_DIGITS} hexadecimal digits",
            "copy the complete hash",
        )
    folders = chosen_nodes(data, None)
    order = SkipOrder(index, named, time.time_ns(), getpass.getuser(), reason)
    with services_files(data), contextlib.ExitStack() as locks:
        for folder in folders:
            locks.enter_context(stopped(folder))
        found = {folder.node_id: _hash_at(folder, index) for folder in folders}
        _check_majority_has(found, order)
        for folder in folders:
            _check_not_kept(folder, index)
        for folder in folders:
            is_new = skip_orders.add(folder.path, order)
            state = "will be skipped" if is_new else "is already skipped"
            say(f"{folder.node_id}: log index {index} {state}")
    if is_of_several(data):
        say(
            "run the same command on the other nodes' hosts before you start any node; if a"
            f" node's log ends before index {index}, copy {skip_orders.FILE_NAME} into that"
            " node's directory instead"
        )


def _hash_at(folder: NodeFolder, log_index: int) -> str:
    """The hash of a node's entry, or the reason why it has none."""
    try:
        with open_log(folder, has_archive=False) as reader:
            for entry in reader.entries(log_index, log_index):
                return (
                    skip_orders.hash_of(entry.batch) if entry.is_ours else "an internal Raft entry"
                )
            return f"the log ends at index {reader.last_index}"
    except JournalDamagedError as error:
        return str(error)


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
            raise _refused(
                f"{folder.node_id} has already applied log index {log_index}: its snapshot"
                f" {path.name} includes that entry",
                "keep every node's directory: clients may have received the entry's results,"
                " and this node can show why the others fail",
            )


def _refused(why: str, do: str) -> SettingsError:
    return CommandRejected(what="cannot skip the entry", why=why, do=do, read=_READ)
