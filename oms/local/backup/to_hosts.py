"""Restores a verified backup as a venue on several hosts, for `oms cluster init --from`.

The directories are those of a new venue (oms/local/site.py), with new keys and addresses. Each also
has `restored/`, which `oms node format` and `oms gateway format` use (oms/local/restored.py).
"""

from collections.abc import Sequence
from pathlib import Path

import msgspec

from oms.datadir.cluster_file import ClusterFile, HostedGateway
from oms.datadir.folder import to_toml
from oms.datadir.gateway_kinds import KINDS
from oms.datadir.processes import HISTORY
from oms.datadir.restored_files import RESTORED, node_in
from oms.errors import InvalidArgument
from oms.local import restored as restored_files
from oms.local import site
from oms.local.backup.checking import Verified
from oms.local.backup.kept import READ_RESTORE, SETTINGS, files_below
from oms.local.backup.node_restore import (
    Restored,
    RestoreOptions,
    copy_node,
    restore_node,
    retired_names,
)
from oms.local.backup.node_settings import settings_for
from oms.local.backup.opening import api_secrets_for, operators_files, venue_files
from oms.local.new_venue import NewVenue, with_keys
from oms.local.site import Placed
from oms.messages import views
from oms.messages.enums import Protocol
from oms.runtime.atomic_files import write_whole
from oms.venue.node.events.stored_files import node_files
from oms.venue.node.recovery.snapshot_shelf import NodeFolder
from oms.venue.replication.journal_archive import make_folder
from oms.venue.replication.journal_reader import OnProgress
from oms.wire.transport import keys


def restore_to_hosts(
    backup: Verified,
    out: Path,
    places: tuple[Sequence[Placed], Sequence[Placed]],
    options: RestoreOptions,
    on_progress: OnProgress,
) -> tuple[ClusterFile, Restored]:
    """`places` has the nodes and the gateways. Raises: OSError, SettingsError."""
    kept = backup.kept
    nodes, gateways = site.checked_places(out, *places)
    for gateway in gateways:
        _check_sessions(gateway, backup.engine.directory())
    roles = (keys.Role.GATEWAY, keys.Role.ADMIN)
    cluster, secrets = with_keys(kept.cluster_id, nodes, roles, kept.time_zone)
    files, api_keys = venue_files(backup)
    # These files record whether the backup's host ran `history`. Each new host chooses for itself.
    for suffix in ("toml", "off", "on-demand"):
        files.pop(f"{HISTORY}.{suffix}", None)
    names = [node.node_id for node in nodes]
    with site.making(out) as making:
        first, *others = (
            NodeFolder(node_in(making / name), name, int(kept.cluster_id, 16), "core")
            for name in names
        )
        restored = restore_node(backup, first, options, on_progress)
        for node in others:
            copy_node(first, node, restored.term)
        for node in (first, *others):
            _keep_only_node_files(node)
            key = restored_files.node_key(cluster, node.node_id)
            restored_files.write_list(
                making / node.node_id, key, restored.last_index, restored.term
            )
        cluster = msgspec.structs.replace(
            cluster, gateways=gateways, retired=retired_names(restored, names), restored=names
        )
        has_http = any(one.protocol == "http" for one in gateways)
        api_keys = api_secrets_for(api_keys, restored, options, has_http=has_http)
        site.write_folders(making, NewVenue(cluster, files, secrets), api_keys)
        for name, content in operators_files(backup, restored).items():
            write_whole(making / site.OPERATOR / name, content)
        _write_settings(making, cluster, backup)
    return cluster, restored


def _check_sessions(gateway: HostedGateway, directory: views.Directory) -> None:
    """A gateway needs sessions in the log, and only a running venue can add them."""
    protocol = KINDS[gateway.protocol].protocol
    names = {one.name.strip(" \0") for one in directory.sessions if one.protocol == protocol}
    if protocol == Protocol.HTTP and gateway.name not in names:
        why = f"the venue in the backup has no gateway {gateway.name}"
    elif protocol == Protocol.FIX and not names:
        why = f"the venue in the backup has no FIX sessions for {gateway.name}"
    else:
        return
    raise InvalidArgument(
        what="the backup was not restored",
        why=why,
        do="leave that gateway out, and add it afterwards with `oms gateway add`",
        read=READ_RESTORE,
    )


def _keep_only_node_files(node: NodeFolder) -> None:
    """Remove the vote, lock and reserve that the restore has created. Each host makes its own."""
    for path in set(files_below(node.path)) - set(node_files(node.path)):
        path.unlink()


def _write_settings(making: Path, cluster: ClusterFile, backup: Verified) -> None:
    """Give each host the former settings of its processes."""
    for node in cluster.nodes:
        if (former := settings_for(backup, node.node_id)) is not None:
            target = making / node.node_id / RESTORED
            write_whole(target / f"{node.node_id}.toml", to_toml(former))
    settings = backup.kept.content(backup.path) / SETTINGS
    for home, names in site.gateways_by_folder(cluster).items():
        target = making / home / RESTORED
        for name in names:
            if (source := settings / f"{name}.toml").exists():
                make_folder(target)
                write_whole(target / source.name, source.read_bytes())
