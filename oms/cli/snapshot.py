"""`oms snapshot`: shows, checks, makes and restores the states from which nodes start."""

from datetime import tzinfo
from pathlib import Path
from typing import Annotated, Final

import msgspec
import typer

from oms.admin.requests import NoAnswer, NodeRequests, RequestRefused
from oms.cli.line_times import venue_zone
from oms.cli.log.directory import open_log
from oms.cli.options import Data, Folder, JsonLines
from oms.cli.progress import progress
from oms.cli.tables import print_tables, table
from oms.cli.up_service import services_files
from oms.config import SettingsError
from oms.errors import CommandRejected, OutcomeUnknown
from oms.local.node_folders import chosen_nodes
from oms.local.venue import LocalVenue
from oms.messages import link
from oms.venue.history.safe_text import local_text
from oms.venue.node.engine import make_engine
from oms.venue.node.recovery import skip_orders, snapshot_shelf
from oms.venue.node.recovery.log_replay import LogReplay
from oms.venue.node.recovery.snapshot_shelf import NodeFolder, SnapshotView
from oms.venue.replication.snapshot_file import Snapshot

STATUS_S: Final = 1.0
NAMED_S: Final = 5.0  # how long to wait for a node that was named
_READ: Final = "docs/operating.md, Create and verify a snapshot"
_encode = msgspec.json.Encoder().encode

app = typer.Typer(help="List, verify, create or restore snapshots.", no_args_is_help=True)

Node = Annotated[
    str | None, typer.Option(help="The node whose snapshots are read (default: all nodes).")
]


class SnapshotUnknown(OutcomeUnknown):
    """The node did not answer: whether it made a snapshot is unknown."""


@app.command("list")
def list_snapshots(data: Folder, *, node: Node = None, as_json: JsonLines = False) -> None:
    """List snapshots with their log index, time, size and digest.

    The exit code is 1 if a snapshot is damaged.
    """
    views = [
        view for folder in chosen_nodes(data, node) for view in snapshot_shelf.load_all(folder)[0]
    ]
    _show(views, venue_zone(data), as_json=as_json)


@app.command()
def verify(
    data: Folder,
    *,
    node: Node = None,
    replay: Annotated[
        bool,
        typer.Option(
            "--replay",
            help="Also replay the log, and compare the complete state with each snapshot.",
        ),
    ] = False,
    as_json: JsonLines = False,
) -> None:
    """Load each snapshot into an engine, and check its digest.

    The exit code is 1 if a snapshot is damaged or its digest differs.
    """
    checked: list[SnapshotView] = []
    for folder in chosen_nodes(data, node):
        views, snapshots = snapshot_shelf.load_all(folder)
        faults = {item.log_index: snapshot_shelf.faults(folder, item) for item in snapshots}
        if replay and snapshots:
            for log_index, texts in _replayed(folder, snapshots).items():
                faults[log_index] += texts
        for view in views:
            found = faults.get(view.log_index, [])
            checked.append(
                view
                if view.fault or not found
                else msgspec.structs.replace(view, fault="; ".join(found))
            )
    _show(checked, venue_zone(data), as_json=as_json)


@app.command()
def create(
    data: Data,
    *,
    node: Annotated[
        str | None, typer.Option(help="The node that writes the snapshot (default: a follower).")
    ] = None,
    timeout: Annotated[
        float, typer.Option(min=1, help="The longest time to wait for the snapshot, in seconds.")
    ] = 60.0,
    as_json: JsonLines = False,
) -> None:
    """Create a snapshot on a running node.

    The exit code is 3 if the outcome is unknown.
    """
    venue = LocalVenue.open(data)
    with NodeRequests(venue.nodes, venue.keys) as requests:
        node_id = _choose_node(requests, node)
        try:
            made = requests.ask(node_id, link.CreateSnapshot(), link.SnapshotMade, timeout)
        except NoAnswer as error:
            raise SnapshotUnknown(
                what=f"it is unknown whether {node_id} created a snapshot",
                why=str(error),
                do="check `oms snapshot list`; it is safe to repeat the command",
                read=_READ,
            ) from error
        except RequestRefused as error:
            raise _failed(
                str(error), "check `oms cluster status`, and repeat the command"
            ) from error
    if as_json:
        print(_encode({"node_id": node_id, **msgspec.structs.asdict(made)}).decode())
    else:
        print(
            f"{node_id}: {made.file}, log index {made.log_index}, digest {made.digest}, "
            f"{made.state_bytes:,} bytes of state"
        )


@app.command()
def restore(
    file: Annotated[
        Path,
        typer.Argument(metavar="FILE", help="A snapshot file from another node or from a backup."),
    ],
    data: Folder,
    *,
    node: Annotated[
        str, typer.Option(help="The node that receives the snapshot. It must be stopped.")
    ],
    as_json: JsonLines = False,
) -> None:
    """Install a snapshot on a stopped node for its next start.

    Example: oms snapshot restore n2/snapshots/NAME --node n1
    """
    (folder,) = chosen_nodes(data, node)
    with services_files(data), progress(f"{node} replaying", "entries") as on_progress:
        done = snapshot_shelf.restore(folder, file, on_progress=on_progress)
    if as_json:
        print(_encode(done).decode())
        return
    print(f"{node} will start from {done.file}: log index {done.log_index}, digest {done.digest}")
    if done.are_events_rebuilt:
        print("events.log did not match the snapshot, and was rebuilt from the log")
    for name in done.set_aside:
        print(f"moved aside: {folder.path / name}")


def _replayed(folder: NodeFolder, snapshots: list[Snapshot]) -> dict[int, list[str]]:
    """Replay the log, and list the differences of each snapshot by log index."""
    faults: dict[int, list[str]] = {item.log_index: [] for item in snapshots}
    with open_log(folder) as reader:
        for snapshot in snapshots:
            if snapshot.log_index > reader.last_index:
                damage = "" if reader.damage is None else f" ({reader.damage})"
                faults[snapshot.log_index].append(
                    f"the log ends at index {reader.last_index}{damage}"
                )
        engine, spare = make_engine(folder.engine), make_engine(folder.engine)
        skips = skip_orders.load(folder.path)
        replay = LogReplay(engine, snapshots=snapshots, spare=spare, skips=skips)
        with progress(f"{folder.node_id} replaying", "entries") as on_progress:
            report = replay.run(reader, until=max(faults), on_progress=on_progress)
    for item in report.differences:
        for log_index, texts in faults.items():
            if item.place == f"log index {log_index}" or item.part == "journal":
                texts.append(f"{item.part}, {item.place}: {item.text}")
    return faults


def _choose_node(requests: NodeRequests, node: str | None) -> str:
    """The named one, or a follower, whose pause no client notices. Raises: SettingsError."""
    if node is not None and node not in requests.node_ids:
        raise _failed(f"the venue has no node {node!r}", "specify another node with --node")
    wanted, patience_s = ([node], NAMED_S) if node else (None, STATUS_S)
    answers = requests.ask_all(link.GetStatus(), link.Status, patience_s, wanted)
    statuses = [status for status in answers.values() if status is not None]
    if not statuses:
        why = f"{node} does not respond" if node else "no node responds"
        raise _failed(why, "run `oms cluster health` for the cause and a remedy")
    statuses.sort(key=lambda status: (status.role != "follower", status.accepting))
    return statuses[0].node_id


def _show(views: list[SnapshotView], there: tzinfo, *, as_json: bool) -> None:
    """Print the snapshots; exit code 1 when one is damaged."""
    if as_json:
        for view in views:
            print(_encode(view).decode())
    else:
        _print_views(views, there)
    if any(view.fault for view in views):
        raise typer.Exit(1)


def _print_views(views: list[SnapshotView], there: tzinfo) -> None:
    made = table(
        "", ("node", "valid", "file", "log index", "event_seq", "written", "size", "digest"), left=3
    )
    for view in views:
        made.add_row(
            view.node_id,
            "no" if view.fault else "yes",
            view.file,
            str(view.log_index),
            str(view.event_seq),
            local_text(view.written_ns, there),
            f"{view.file_bytes / 1e6:,.1f} MB",
            view.digest,
        )
    print_tables(made)
    for view in views:
        if view.fault:
            print(f"{view.node_id}, {view.file}: {view.fault}")


def _failed(why: str, do: str) -> SettingsError:
    return CommandRejected(what="no snapshot was created", why=why, do=do, read=_READ)
