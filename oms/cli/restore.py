"""Restores a backup for `oms up --from` and `oms cluster init --from`, and reports the result."""

import contextlib
import shlex
from collections.abc import Collection, Iterator, Sequence
from pathlib import Path

import typer

from oms.admin.trading_day import zone
from oms.cli.admin.reopen import print_by_phase
from oms.cli.backup import print_warnings
from oms.cli.progress import progress
from oms.config import GatewaySettings, load
from oms.datadir.cluster_file import ClusterFile
from oms.datadir.folder import UNFINISHED_FILE, refuse_content
from oms.datadir.saved_passwords import NEW_PASSWORDS_FILE
from oms.errors import StorageError
from oms.lab.past import moment_of
from oms.local import api_secrets, pinning
from oms.local.backup import selection
from oms.local.backup.changes import changes_on_hosts, changes_on_one_host
from oms.local.backup.checking import Verified, verify
from oms.local.backup.destination import held_for_reading
from oms.local.backup.kept import READ_RESTORE, SETTINGS
from oms.local.backup.node_restore import Restored, RestoreOptions
from oms.local.backup.node_settings import settings_for
from oms.local.backup.opening import open_backup, venue_files
from oms.local.backup.other_hosts import schedule_doubt
from oms.local.backup.rebuilding import EventsMissing
from oms.local.backup.to_hosts import restore_to_hosts
from oms.local.site import OPERATOR, Placed, checked_places
from oms.messages.enums import Phase
from oms.messages.rule_versions import RULES_SERVED
from oms.venue.history.safe_text import local_text
from oms.venue.replication.journal_reader import OnProgress


def restore_here(
    backup: Path,
    data: Path,
    at: str | None,
    *,
    node_count: int | None,
    keeps_credentials: bool = False,
    pins: bool = False,
) -> None:
    """`node_count` is the value of --nodes, if that was given. Raises: SettingsError."""
    refuse_content(data)
    _refuse_inside(backup, data, "--data")
    with _verified(backup, at, keeps_credentials=keeps_credentials) as (verified, options):
        if node_count not in {None, len(verified.kept.nodes)}:
            raise typer.BadParameter(
                f"the backup has {len(verified.kept.nodes)} nodes; use `oms cluster init --from`"
                " to change their number",
                param_hint="--nodes",
            )
        if pins:
            _check_cores(verified)
        with _restoring(leftover=data) as on_progress:
            restored = open_backup(verified, data, options, on_progress)
        print(f"created a venue in {data}: {_state_text(verified, options)}")
        _describe(verified, options, restored, data)
        for line in changes_on_one_host(verified, data):
            print(line)


def restore_on_hosts(
    backup: Path,
    out: Path,
    at: str | None,
    nodes: Sequence[Placed],
    gateways: Sequence[Placed],
    *,
    keeps_credentials: bool,
) -> ClusterFile:
    """Raises: SettingsError."""
    checked_places(out, nodes, gateways)  # A mistake must not wait for the verification.
    _refuse_inside(backup, out, "--out")
    with _verified(backup, at, keeps_credentials=keeps_credentials) as (verified, options):
        with _restoring(leftover=None) as on_progress:
            cluster, restored = restore_to_hosts(
                verified, out, (nodes, gateways), options, on_progress
            )
        print(f"restored {_state_text(verified, options)}")
        _describe(verified, options, restored, out / OPERATOR)
        names = {one.name for one in gateways}
        if left_out := [one.name for one in verified.kept.gateways if one.name not in names]:
            print(f"warning: no --gateway names {', '.join(left_out)}, which the backup has")
        node_ids = [one.node_id for one in cluster.nodes]
        for line in changes_on_hosts(verified, nodes=node_ids, gateways=sorted(names)):
            print(line)
    return cluster


def _check_cores(backup: Verified) -> None:
    """Raises: SettingsError if --pin would fail for the restored venue."""
    nodes = {name: settings_for(backup, name) for name in backup.kept.nodes}
    directory = backup.kept.content(backup.path) / SETTINGS
    files = {one.name: directory / f"{one.name}.toml" for one in backup.kept.gateways}
    pinning.choose_here(
        nodes={name: None if one is None else one.core for name, one in nodes.items()},
        gateways={
            name: load(file, GatewaySettings).core for name, file in files.items() if file.exists()
        },
    )


def _refuse_inside(backup: Path, target: Path, option: str) -> None:
    if target.resolve().is_relative_to(backup.resolve()):
        raise typer.BadParameter(f"{target} is inside the backup", param_hint=option)


@contextlib.contextmanager
def _verified(
    backup: Path, at: str | None, *, keeps_credentials: bool
) -> Iterator[tuple[Verified, RestoreOptions]]:
    """Verify and hold the backup."""
    with held_for_reading(backup):
        with progress("verifying", "entries") as on_progress:
            verified = verify(backup, on_progress)
        until_ns = None
        if at is not None:
            midnight_ns = verified.engine.directory().midnight_ns
            between = verified.day_began_ns, verified.end.timestamp_ns
            until_ns = moment_of(at, midnight_ns, between, time_zone=verified.kept.time_zone)
        yield verified, RestoreOptions(until_ns, keeps_credentials)


@contextlib.contextmanager
def _restoring(*, leftover: Path | None) -> Iterator[OnProgress]:
    """Explain a failed restore. `leftover` is the directory that a failure leaves behind."""
    try:
        with progress("restoring", "entries") as on_progress:
            yield on_progress
    except (EventsMissing, OSError) as error:
        remove = ""
        if leftover is not None and (leftover / UNFINISHED_FILE).exists():
            remove = f", run `rm -r {shlex.quote(str(leftover))}/*`"  # The old venue stays.
        raise StorageError(
            what="the backup was not restored",
            why=str(error),
            do=f"check the free space and permissions{remove}, and run the command again",
            read=READ_RESTORE,
        ) from error


def _state_text(backup: Verified, options: RestoreOptions) -> str:
    end_ns = backup.end.timestamp_ns if options.until_ns is None else options.until_ns
    when = local_text(end_ns, zone(backup.kept.time_zone))
    return f"cluster {backup.kept.cluster_id} as it was at {when}"


def _describe(backup: Verified, options: RestoreOptions, restored: Restored, home: Path) -> None:
    """`home` is the data directory, or the operator's directory."""
    print_warnings(backup.path, backup.kept)
    print(
        f"the restore is recorded at log index {restored.log_index:,} with history number"
        f" {restored.history}: clients must log in to new sessions"
    )
    if (version := restored.before.rule_version) < RULES_SERVED:
        print(
            f"the backup has rule version {version}, and the venue is raised to {RULES_SERVED} when"
            " it starts; the backup is unchanged"
        )
    files, api_keys = venue_files(backup)
    if options.keeps_credentials:
        _describe_kept_credentials(restored, api_keys)
    else:
        print("no password or key of the backup works; users need new API, Ed25519 and feed keys")
        if restored.passwords:
            print(f"the users' new passwords are in {home / NEW_PASSWORDS_FILE}")
    _describe_halt(restored)
    _describe_schedule(backup, has_schedule=selection.has_schedule(files))
    print("repeat what came after the backup, such as cancels and the disabling of users")
    print(f"to resume trading: oms admin reopen --data {shlex.quote(str(home))}")


def _describe_kept_credentials(restored: Restored, api_keys: Collection[str]) -> None:
    print("the backup's passwords and keys are kept; repeat any revocation that came after it")
    for name in api_secrets.lacking(api_keys, restored.before.users):
        print(
            f"warning: the backup lacks {name}, so the API keys that are derived from that file"
            " must be created again"
        )


def _describe_halt(restored: Restored) -> None:
    listed = [one for one in restored.before.instruments if not one.is_delisted]
    if all(one.phase == Phase.CLOSED for one in listed):
        print("the market is closed, as it was in the backup")
    else:
        print("the market is halted. The phases in the backup were:")
        print_by_phase(listed)


def _describe_schedule(backup: Verified, *, has_schedule: bool) -> None:
    if doubt := schedule_doubt(backup.path, backup.kept):
        otherwise = "" if has_schedule else ", or reopen with --manual-days if the venue had none"
        print(
            f"warning: {doubt}; before you reopen the market, install the operator's"
            f" timetable.toml with `oms admin timetable set`{otherwise}"
        )
    elif not has_schedule:
        print("the backup has no trading schedule; `oms admin timetable set` installs one")
    if has_schedule:
        print("the trading schedule is suspended")
