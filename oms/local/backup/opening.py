"""Restores a verified backup as a new venue on this host, for `oms up --from`.

The new venue has the same cluster ID, but its own keys and node ports, so it can run beside the old
one and never connects to it. Gateways keep their addresses if these are free. For an earlier state
they get free local ports. The directory does not count as a venue until it is complete.
"""

import shutil
from pathlib import Path

import msgspec

from oms.config import GatewaySettings, load, plain_path
from oms.datadir.cluster_file import FORMAT_VERSION, PORTS_OF_NODE, HostedNode
from oms.datadir.folder import (
    HOST,
    UNFINISHED_FILE,
    DataFolder,
    GatewayAddress,
    VenueFile,
    refuse_content,
    to_toml,
)
from oms.datadir.listening import split
from oms.datadir.ports import bind_error, free_ports
from oms.datadir.saved_passwords import LOGINS_FILE, NEW_PASSWORDS_FILE, passwords_text
from oms.datadir.venue_ports import gateway_ports
from oms.errors import InvalidConfiguration
from oms.local import administering, api_secrets
from oms.local.backup.checking import Verified
from oms.local.backup.kept import READ_RESTORE, SETTINGS, VENUE, files_below
from oms.local.backup.node_restore import (
    Restored,
    RestoreOptions,
    copy_node,
    restore_node,
    retired_names,
)
from oms.local.backup.node_settings import settings_for
from oms.local.backup.selection import ADMINISTERS, SCHEDULE_FILES, SUSPENSION_FILE, TIMETABLE_FILE
from oms.local.new_venue import NewVenue, lay_out, with_keys
from oms.local.restored import GATEWAY_PLACES, NODE_PLACES, take_settings
from oms.runtime.atomic_files import write_whole
from oms.venue.node.recovery.snapshot_shelf import NodeFolder
from oms.venue.replication.journal_reader import OnProgress
from oms.venue.timetable import reopening
from oms.wire.transport import keys


def open_backup(
    backup: Verified, data: Path, options: RestoreOptions, on_progress: OnProgress
) -> Restored:
    """Create a venue in the new directory `data`. Raises: OSError, SettingsError."""
    kept, data = backup.kept, plain_path(data)
    refuse_content(data)
    ports = free_ports(
        len(kept.nodes) + len(kept.gateways),
        besides=gateway_ports(kept.gateways),
        in_a_row=PORTS_OF_NODE,
    )
    nodes = [HostedNode(name, HOST, port) for name, port in zip(kept.nodes, ports, strict=False)]
    gateways = [
        one
        if options.until_ns is None and _can_listen(one)
        else GatewayAddress(one.name, f"{HOST}:{port}", one.protocol)
        for one, port in zip(kept.gateways, ports[len(nodes) :], strict=True)
    ]
    cluster, secrets = with_keys(kept.cluster_id, nodes, keys.VENUE_ROLES, kept.time_zone)
    venue = VenueFile(FORMAT_VERSION, kept.cluster_id, cluster.addresses, gateways, kept.time_zone)
    shared, api_keys = venue_files(backup)
    settings = kept.content(backup.path) / SETTINGS
    results: list[Restored] = []

    def fill_nodes_and_gateways(folder: DataFolder) -> None:
        cluster_id = int(kept.cluster_id, 16)
        first, *others = (NodeFolder(data / name, name, cluster_id, "core") for name in kept.nodes)
        for node in (first, *others):
            shutil.rmtree(node.journal)  # `lay_out` has just created it, empty.
            if (former := settings_for(backup, node.node_id)) is not None:
                take_settings(folder.node_settings(node.node_id), former, except_for=NODE_PLACES)
        restored = restore_node(backup, first, options, on_progress)
        for node in others:
            copy_node(first, node, restored.term)
        for gateway in gateways:
            _restore_gateway(folder, gateway.name, settings, is_moved=gateway not in kept.gateways)
        for name, content in operators_files(backup, restored).items():
            write_whole(data / name, content)
        has_http = any(one.protocol == "http" for one in gateways)
        for name, secret in api_secrets_for(api_keys, restored, options, has_http=has_http).items():
            write_whole(folder.keys / name, secret)
        retired = retired_names(restored, kept.nodes)
        write_whole(
            data / UNFINISHED_FILE, to_toml(msgspec.structs.replace(venue, retired=retired))
        )
        results.append(restored)

    lay_out(data, venue, NewVenue(cluster, shared, secrets), fill_nodes_and_gateways)
    return results[0]


def _restore_gateway(folder: DataFolder, name: str, settings: Path, *, is_moved: bool) -> None:
    """TLS stays on at any address. A certificate in the data directory moves with the venue."""
    file, former = folder.gateway_settings(name), settings / f"{name}.toml"
    if not former.exists():
        return
    places = (*GATEWAY_PLACES, "listen") if is_moved else GATEWAY_PLACES
    old, moved = load(former, GatewaySettings), {}
    take_settings(file, old, except_for=places)
    for field in ("tls_certificate", "tls_key"):
        path = Path(getattr(old, field))
        if path.parent == Path(old.keys).parent and (folder.path / path.name).is_file():
            moved[field] = str(folder.path / path.name)
    if moved:
        write_whole(file, to_toml(msgspec.structs.replace(load(file, GatewaySettings), **moved)))
    if former.with_suffix(ADMINISTERS).exists():
        administering.turn_on(folder, name)


def _can_listen(gateway: GatewayAddress) -> bool:
    host, _ = split(gateway.listen)
    return all(bind_error(host, port) is None for port in gateway_ports([gateway]))


def operators_files(backup: Verified, restored: Restored) -> dict[str, str]:
    """The record for `oms admin reopen` and the new passwords, each by its file's name."""
    stored = _stored_files(backup)
    is_unknown = backup.kept.has_several_hosts and TIMETABLE_FILE not in stored
    record = reopening.Reopening(
        trading_date=restored.before.trading_date,
        last_entry_ns=restored.last_entry_ns,
        resumes_schedule=is_unknown or SUSPENSION_FILE not in stored,
        is_schedule_unknown=is_unknown,
        instruments=reopening.former_phases(restored.before),
    )
    files = {reopening.FILE: to_toml(record)}
    if restored.passwords:
        files[NEW_PASSWORDS_FILE] = passwords_text(restored.passwords)
    return files


def api_secrets_for(
    stored: dict[str, bytes], restored: Restored, options: RestoreOptions, *, has_http: bool
) -> dict[str, bytes]:
    """A reader of the backup could otherwise derive the secrets of new API keys."""
    users = restored.before.users
    if not options.keeps_credentials:
        return api_secrets.next_secret(stored, users) if stored or has_http else {}
    return stored | api_secrets.secret_after_restore(stored, users, has_http_gateway=has_http)


def venue_files(backup: Verified) -> tuple[dict[str, bytes], dict[str, bytes]]:
    """The files for the data directory, and the stored secrets of API keys, each by its name."""
    files = _stored_files(backup)
    files[SUSPENSION_FILE] = b""  # Any schedule, even a later one, would open the market again.
    api_keys = {name: files.pop(name) for name in list(files) if name.startswith(keys.API_KEYS)}
    return files, api_keys


def _stored_files(backup: Verified) -> dict[str, bytes]:
    """The files come from the generation, and from `venue/` if the operator has added any there."""
    kept = backup.kept
    files = {path.name: path.read_bytes() for path in kept.files_in(backup.path, VENUE)}
    files.pop(LOGINS_FILE, None)  # Releases before 0.35.0 copied this file.
    if kept.has_several_hosts:
        # The generation has at most a gateway's copies, which can be outdated. Only the operator
        # can decide to install such a schedule.
        files = {name: data for name, data in files.items() if name not in SCHEDULE_FILES}
    for path in files_below(backup.path / VENUE) if kept.generation else ():
        is_known = path.name in SCHEDULE_FILES or path.name.startswith(keys.API_KEYS)
        if not is_known or path.parent != backup.path / VENUE:
            continue
        data = path.read_bytes()
        if not kept.has_several_hosts or files.setdefault(path.name, data) != data:
            raise InvalidConfiguration(
                what=f"cannot use {path}",
                why="the backup itself already determines that file",
                do="move the added file away",
                read=READ_RESTORE,
            )
    return files
