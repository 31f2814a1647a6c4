"""`oms backup`: copies a venue, verifies a backup, or keeps one up to date."""

import os
import shlex
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Annotated, Final

import typer

from oms.admin.trading_day import zone
from oms.cli.progress import progress
from oms.datadir.saved_passwords import LOGINS_FILE
from oms.errors import InvalidArgument, StorageError
from oms.local.backup.checking import verify
from oms.local.backup.copying import Agreed, copy_venue
from oms.local.backup.destination import SET_ASIDE, held_for_reading
from oms.local.backup.followed import End, read_end
from oms.local.backup.generation import archived_days
from oms.local.backup.kept import FILE, SETTINGS, VENUE, Backup, read_backup
from oms.local.backup.missing import missing_in
from oms.local.backup.other_hosts import lacking_files
from oms.local.backup.selection import ROBOTS_FILE, ROBOTS_OMITTED
from oms.local.backup.source import current_status, most_advanced, rank_of
from oms.local.node_folders import chosen_nodes, present_nodes
from oms.local.venue import LocalVenue
from oms.messages.link import log_time_ns
from oms.venue.history.safe_text import local_text
from oms.venue.node.recovery.snapshot_shelf import NodeFolder, stopped

NICE: Final = 19  # Of the copying thread, so that orders have priority.
OFFLINE_WARNING: Final = (
    "warning: this is an offline backup. Its last entries may never have been acknowledged, and"
    " acknowledged orders are missing if the node was behind the others."
)
_READ_OFFLINE: Final = "docs/disaster-recovery.md, Recover from the surviving disk"
# The options that each mode accepts. The empty name is that of an ordinary backup.
_OPTIONS_OF: Final = {
    "": ("--data", "--node", "--partial"),
    "--offline": ("--data", "--node", "--partial"),
    "--verify": ("--partial",),
    "--follow": ("--key", "--metrics"),
}

app = typer.Typer()


@app.command()
def backup(
    context: typer.Context,
    out: Annotated[
        Path, typer.Argument(metavar="DIR", help="A new or empty directory, or an earlier backup.")
    ],
    data: Annotated[
        Path | None,
        typer.Option(
            metavar="DIR",
            help="The venue's data directory on this host.  [env var: OMS_DATA]",
            envvar=["OMS_DATA", "OMS_CLUSTER"],
            show_envvar=False,
        ),
    ] = None,
    *,
    node: Annotated[
        str | None, typer.Option(help="The node to copy (default: the one with the most history).")
    ] = None,
    only_verifies: Annotated[
        bool, typer.Option("--verify", help="Only check the backup in DIR. No venue is needed.")
    ] = False,
    is_offline: Annotated[
        bool,
        typer.Option(
            "--offline",
            help="With --partial: copy a stopped node, after the other disks were lost.",
        ),
    ] = False,
    accepts_partial: Annotated[
        bool,
        typer.Option(
            "--partial",
            help="Accept a backup that lacks trading days, or that no leader has confirmed"
            " (default: exit with code 1).",
        ),
    ] = False,
    follows: Annotated[
        bool, typer.Option("--follow", help="Keep the backup in DIR up to date until interrupted.")
    ] = False,
    key: Annotated[
        Path | None,
        typer.Option(metavar="DIR", help="With --follow: the key from `oms admin backup-key`."),
    ] = None,
    metrics: Annotated[
        str | None,
        typer.Option(
            metavar="HOST:PORT",
            help="With --follow: the address for metrics (default: a free local port).",
        ),
    ] = None,
) -> None:
    """Back up a venue, verify a backup, or keep one up to date.

    An earlier backup in DIR stays valid until the new one is complete.

    Example: oms backup /mnt/backup --data venue
    """
    source = context.get_parameter_source("data")
    given = {
        "--verify": only_verifies,
        "--offline": is_offline,
        "--follow": follows,
        "--data": source is not None and source.name == "COMMANDLINE",  # OMS_DATA may be set.
        "--node": node is not None,
        "--key": key is not None,
        "--metrics": metrics is not None,
        "--partial": accepts_partial,
    }
    _check_options([name for name, is_given in given.items() if is_given])
    if only_verifies:
        _verify(out, accepts_partial=accepts_partial)
    elif follows:
        if key is None:
            raise typer.BadParameter("it is required with --follow", param_hint="--key")
        from oms.cli.backup_follow import follow

        follow(out, key, metrics)
    elif data is None:
        raise typer.BadParameter("it is required, unless OMS_DATA is set", param_hint="--data")
    elif is_offline and not accepts_partial:
        raise InvalidArgument(
            what="no offline backup was made",
            why="no leader can confirm that a stopped node has every acknowledged order",
            do="add --partial to accept that; if the venue has a leader, leave out --offline",
            read=_READ_OFFLINE,
        )
    else:
        nodes = present_nodes(data) if node is None else chosen_nodes(data, node)
        made = (_copy_stopped if is_offline else _copy_running)(LocalVenue.open(data), nodes, out)
        doubts = describe(out, made, read_end(out, made))
        for line in lacking_files(out, made, None):
            print(line)
        if (aside := out / SET_ASIDE / str(made.generation - 1)).exists():
            print(f"files that were not part of the earlier backup were moved to {aside}")
        print(f"to restore it: {_restore_command(out, made)}")
        if doubts and not accepts_partial:
            raise _incomplete(f"the backup in {out} was written, but is incomplete", doubts)


def _incomplete(what: str, doubts: list[str]) -> StorageError:
    return StorageError(
        what=what,
        why="; ".join(doubts),
        do="back up a running node that has the whole history, or accept this backup with"
        " --partial, as you must if `archive_days` has deleted those days",
        read="docs/reference/backups.md, Missing history",
    )


def _restore_command(out: Path, kept: Backup) -> str:
    source = f"--from {shlex.quote(str(out))}"
    if not kept.has_several_hosts:
        return f"oms up {source} --data NEW"
    places = [f"--node {name}=HOST" for name in kept.nodes]
    places += [f"--gateway {one.name}=HOST" for one in kept.gateways]
    return f"oms cluster init {source} {' '.join(places)} --out NEW"


def _check_options(given: list[str]) -> None:
    mode = next((name for name in given if name in _OPTIONS_OF), "")
    for name in given:
        if name != mode and name not in _OPTIONS_OF[mode]:
            problem = f"it cannot be used with {mode}" if mode else "it requires --follow"
            raise typer.BadParameter(problem, param_hint=name)


def _verify(out: Path, *, accepts_partial: bool) -> None:
    with held_for_reading(out), progress("verifying", "entries") as on_progress:
        verified = verify(out, on_progress)
        doubts = describe(out, verified.kept, verified.end)
        lacking = list(lacking_files(out, verified.kept, verified.engine.directory()))
    for line in lacking:
        print(line)
    if doubts and not accepts_partial:
        raise _incomplete(f"the backup in {out} is restorable, but may be incomplete", doubts)
    if doubts:
        print("the backup is restorable, but may be incomplete")
    elif not verified.kept.generation:
        print("the log is intact; format 1 has no checksums for the settings")
    elif lacking:
        print("the backup is intact, but lacks files of other hosts")
    else:
        print("the backup is intact")


def _copy_running(venue: LocalVenue, nodes: list[NodeFolder], out: Path) -> Backup:
    folders = {one.node_id: one for one in nodes}
    # Files can be shared with the earlier backup only if they come from the same node.
    same = read_backup(out).node_id if (out / FILE).exists() else None
    ranks = {one.node_id: rank_of(one, same) if len(nodes) > 1 else () for one in nodes}
    status = current_status(venue, ranks)
    end = Agreed(status.applied_index, status.digest, log_time_ns(status))
    with (
        ThreadPoolExecutor(1, initializer=os.nice, initargs=(NICE,)) as aside,
        progress(f"{status.node_id} checking", "entries") as on_progress,
    ):
        node = folders[status.node_id]
        return aside.submit(copy_venue, venue.folder, node, end, out, on_progress).result()


def _copy_stopped(venue: LocalVenue, nodes: list[NodeFolder], out: Path) -> Backup:
    node, term = most_advanced(nodes)
    if node.node_id in venue.asked():
        raise InvalidArgument(
            what=f"no offline backup was made, because node {node.node_id} is running",
            why="--offline copies a stopped node",
            do="stop the node first, or leave out --offline if the venue still has a leader",
            read=_READ_OFFLINE,
        )
    changes: list[str] = []
    with stopped(node), progress(f"{node.node_id} checking", "entries") as on_progress:
        made = copy_venue(venue.folder, node, None, out, on_progress, changes.append)
    for text in changes:
        print(f"{node.node_id}: {text}")
    print(f"the log of {node.node_id} ends in term {term} at index {made.log_index:,}")
    return made


def describe(out: Path, kept: Backup, end: End) -> list[str]:
    """Print what a backup contains, and return the reasons why its history may be incomplete."""
    last_entry = local_text(end.last_entry_ns or end.timestamp_ns, zone(kept.time_zone))
    print(
        f"{out}: {kept.node_id} up to log index {end.log_index:,} of {last_entry}, "
        f"digest {end.digest}"
    )
    if days := archived_days(kept, out):
        print(f"archived days: {len(days):,}, from {days[0]} to {days[-1]}")
    return print_warnings(out, kept)


def print_warnings(out: Path, kept: Backup) -> list[str]:
    """Return the reasons why the backup's history may be incomplete."""
    gaps = missing_in(kept.node(out).path)
    missing = gaps.texts()
    for text in missing:
        print(f"warning: the backup lacks {text}")
    for text in gaps.effects():
        print(text)
    if missing:
        print(
            "balances and open orders are complete; for the missing history, back up another node"
            " into this directory, or keep an earlier backup"
        )
    for path in kept.unlisted_files(out) if kept.generation else ():
        print(f"warning: {path.relative_to(out)} is not part of the backup, and is ignored")
    for path in kept.files_in(out, VENUE):
        if path.name in {LOGINS_FILE, ROBOTS_FILE}:
            print(f"warning: {path.relative_to(out)} has clear passwords; the next backup omits it")
    if (kept.content(out) / SETTINGS / ROBOTS_OMITTED).exists():
        print(
            f"warning: the backup omits {ROBOTS_FILE}, which contains passwords; a restored venue"
            " has no simulated traders until you copy that file into its directory and run `oms up`"
        )
    doubts = [f"it lacks {text}" for text in missing]
    if kept.is_offline:
        print(OFFLINE_WARNING)
        doubts.append("no leader has confirmed that the stopped node was up to date")
    return doubts
