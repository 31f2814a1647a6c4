"""`oms backup`: copies a venue while it runs. `oms up --from` starts a venue from the copy."""

import os
import shlex
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Annotated, Final

import typer

from oms.backup.checking import verify
from oms.backup.copying import Agreed, copy_venue
from oms.backup.destination import held_for_reading
from oms.backup.generation import archived_days
from oms.backup.kept import FILE, Backup, read_backup
from oms.backup.opening import open_backup
from oms.backup.source import current_status
from oms.cli.log.directory import kept_directory
from oms.cli.node_folders import chosen_nodes
from oms.cli.progress import progress
from oms.cli.texts import utc_text
from oms.lab.past import moment_of
from oms.local.venue import LocalVenue

NICE: Final = 19  # the copying thread's: orders have priority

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
        str | None, typer.Option(help="The node to copy (default: a follower, or the same again).")
    ] = None,
    only_verifies: Annotated[
        bool, typer.Option("--verify", help="Only check the backup in DIR. No venue is needed.")
    ] = False,
) -> None:
    """Copy a venue while it runs, and check the copy.

    An earlier backup in DIR stays valid until the new one is complete.

    Example: oms backup /mnt/backup --data venue
    """
    if only_verifies:
        if node is not None:
            raise typer.BadParameter("it cannot be used with --verify", param_hint="--node")
        source = context.get_parameter_source("data")
        if source is not None and source.name == "COMMANDLINE":  # OMS_DATA may be set anyway.
            raise typer.BadParameter("it cannot be used with --verify", param_hint="--data")
        with held_for_reading(out):
            kept = _verified(out)
            _describe(out, kept)
        if kept.generation:
            print("the backup is intact")
        else:
            print("the log is intact; format 1 has no checksums for the archive and the settings")
        return
    if data is None:
        raise typer.BadParameter("it is required, unless OMS_DATA is set", param_hint="--data")
    if node is None and (out / FILE).exists():
        node = read_backup(out).node_id
    venue = LocalVenue.open(data)
    folders = {one.node_id: one for one in chosen_nodes(data, node)}
    status = current_status(venue, folders)
    end = Agreed(status.applied_index, status.digest, status.timestamp_ns)
    with (
        ThreadPoolExecutor(1, initializer=os.nice, initargs=(NICE,)) as aside,
        progress(f"{status.node_id} checking", "entries") as on_progress,
    ):
        node_folder = folders[status.node_id]
        made = aside.submit(copy_venue, venue.folder, node_folder, end, out, on_progress).result()
    _describe(out, made)
    print(f"to restore it: oms up --from {shlex.quote(str(out))} --data NEW")


def _verified(out: Path) -> Backup:
    with progress("verifying", "entries") as on_progress:
        return verify(out, on_progress)


def _describe(out: Path, kept: Backup) -> None:
    last_entry = utc_text(kept.last_entry_ns or kept.timestamp_ns)
    print(
        f"{out}: {kept.node_id} up to log index {kept.log_index:,} of {last_entry}, "
        f"digest {kept.digest}"
    )
    if days := archived_days(kept, out):
        print(f"archived days: {len(days):,}, from {days[0]} to {days[-1]}")


def open_copy(out: Path, data: Path, at: str | None, *, has_more: bool) -> None:
    """For `oms up --from`. `has_more`: a configuration was given, too. Raises: SettingsError."""
    if has_more:
        raise typer.BadParameter("the backup has the configuration", param_hint="--config")
    with held_for_reading(out):
        kept, until_ns = _verified(out), None
        if at is not None:
            midnight_ns = kept_directory(kept.node(out)).midnight_ns
            until_ns = moment_of(at, midnight_ns, (midnight_ns, kept.timestamp_ns))
        open_backup(out, kept, data, until_ns)
    end = kept.timestamp_ns if until_ns is None else until_ns
    print(f"made a venue in {data}: cluster {kept.cluster_id} as it was at {utc_text(end)}")
