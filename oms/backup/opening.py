"""Creates a new venue from a backup, on any path and machine, with its last state or an earlier
one.

Called by `oms up --from`. The new venue has the same cluster id, but its own keys and node ports,
so it can run beside the old one and never connects to it. Gateways keep their addresses if these
are free; for an earlier state they get free ports of this machine. Each node gets the backup's log;
the archived days go only to the node that they were copied from, as running needs no archive.
Promises: the backup is only read; nothing counts as a venue before it is complete.
"""

import os
import shutil
from collections.abc import Sequence
from dataclasses import replace
from pathlib import Path
from typing import Final

import msgspec

from oms.backup.checking import time_of
from oms.backup.kept import NODE, READ, SETTINGS, VENUE, Backup, files_below
from oms.config import GatewaySettings, NodeSettings, SettingsError, load, plain_path
from oms.local.cluster_file import FORMAT_VERSION, PORTS_OF_NODE, HostedNode
from oms.local.folder import (
    HOST,
    JOURNAL,
    DataFolder,
    GatewayAddress,
    VenueFile,
    refuse_content,
    sync_folder,
    to_toml,
    write_whole,
)
from oms.local.listening import split
from oms.local.new_venue import NewVenue, lay_out, with_keys
from oms.local.ports import bind_error, free_ports
from oms.local.processes import TIMETABLE
from oms.node.event_file import ARCHIVE
from oms.replication import journal_format as fmt
from oms.replication import snapshot_file
from oms.replication.journal import DiskJournal
from oms.replication.journal_archive import make_folder
from oms.replication.journal_reader import JournalReader
from oms.replication.segment_maker import segment_numbers, segment_path
from oms.replication.vote_file import VoteFile
from oms.transport import keys

# Settings with addresses and paths, which the new venue has its own of.
_PLACES: Final = ("nodes", "keys", "metrics")
_NODES_PLACES: Final = (*_PLACES, "data", "genesis")
_ELSEWHERE: Final = ("listen", "tls_certificate", "tls_key")


def open_backup(backup: Path, kept: Backup, data: Path, until_ns: int | None) -> DataFolder:
    """Make a venue from a verified backup. `until_ns`: as it was then. Raises: SettingsError."""
    content, data = kept.content(backup), plain_path(data)
    refuse_content(data)
    with JournalReader(
        content / NODE / JOURNAL, cluster_id=int(kept.cluster_id, 16), node_id=kept.node_id
    ) as log:
        last, term = _last_entry_to_keep(log, kept, until_ns), log.last_term
    ports = free_ports(len(kept.nodes) + len(kept.gateways), in_a_row=PORTS_OF_NODE)
    nodes = [HostedNode(name, HOST, port) for name, port in zip(kept.nodes, ports, strict=False)]
    gateways = [
        one
        if until_ns is None and bind_error(*split(one.listen)) is None
        else GatewayAddress(one.name, f"{HOST}:{port}", one.protocol)
        for one, port in zip(kept.gateways, ports[len(nodes) :], strict=True)
    ]
    cluster, secrets = with_keys(kept.cluster_id, nodes, keys.VENUE_ROLES, kept.time_zone)
    venue = VenueFile(FORMAT_VERSION, kept.cluster_id, cluster.addresses, gateways, kept.time_zone)
    shared = _shared_files(backup, kept)
    secrets |= {name: shared.pop(name) for name in list(shared) if name.startswith(keys.API_KEYS)}

    def fill_nodes_and_gateways(folder: DataFolder) -> None:
        for name in kept.nodes:
            _fill_node(content / NODE, folder.path / name, kept, name, (last, term))
            _restore_settings(folder.node_settings(name), content, NodeSettings, _NODES_PLACES)
        for gateway in gateways:
            moved = () if gateway in kept.gateways else _ELSEWHERE
            file = folder.gateway_settings(gateway.name)
            _restore_settings(file, content, GatewaySettings, (*_PLACES, *moved))

    return lay_out(data, venue, NewVenue(cluster, shared, secrets), fill_nodes_and_gateways)


def _shared_files(backup: Path, kept: Backup) -> dict[str, bytes]:
    """The generation's files for the data directory, and those that the operator has added."""
    shared = {path.name: path.read_bytes() for path in files_below(kept.content(backup) / VENUE)}
    for path in files_below(backup / VENUE) if kept.generation else ():
        if path.name != f"{TIMETABLE}.toml" and not path.name.startswith(keys.API_KEYS):
            continue
        data = path.read_bytes()
        if not kept.has_several_hosts or shared.setdefault(path.name, data) != data:
            raise SettingsError(
                what=f"cannot use {path}",
                why="the backup itself already determines that file",
                do="move the added file away",
                read=READ,
            )
    return shared


def _last_entry_to_keep(log: JournalReader, kept: Backup, until_ns: int | None) -> int:
    if until_ns is None:
        return kept.log_index
    last = 0
    for entry in log.entries(log.first_index, kept.log_index):
        if entry.is_ours and time_of(entry) > until_ns:
            break
        last = entry.log_index
    return last


def _fill_node(copy: Path, home: Path, kept: Backup, name: str, end: tuple[int, int]) -> None:
    """Fill a node's folder. `end`: the last entry to keep, and the log's last term."""
    last, term = end
    is_its_own = name == kept.node_id
    shutil.rmtree(home / JOURNAL)
    for source in files_below(copy):
        if is_its_own or not source.is_relative_to(copy / ARCHIVE):
            _restore_file(source, home / source.relative_to(copy))
    for snapshot in snapshot_file.newest_first(home / "snapshots"):
        if int(snapshot.stem, 16) > last:
            snapshot.unlink()
    journal, cluster_id = home / JOURNAL, int(kept.cluster_id, 16)
    if not is_its_own:
        for number in segment_numbers(journal):
            _rename_segment_owner(segment_path(journal, number), name)
    VoteFile.create(journal / "vote", cluster_id)
    vote = VoteFile(journal / "vote", cluster_id)
    vote.store(term, None)
    vote.close()
    log = DiskJournal(journal, cluster_id=cluster_id, node_id=name)
    if log.last_index > last:
        log.truncate_from(last + 1)
        log.sync()
    log.close()


def _restore_file(source: Path, target: Path) -> None:
    """Permissions are not copied, because a backup is often read-only."""
    make_folder(target.parent)
    target.touch(mode=0o600)
    shutil.copyfile(source, target)
    with target.open("rb") as file:
        os.fsync(file.fileno())
    sync_folder(target.parent)


def _rename_segment_owner(segment: Path, name: str) -> None:
    """Write another node's name into a segment's header, the only place that has it."""
    with segment.open("r+b") as file:
        header = fmt.unpack_segment_header(file.read(fmt.SEGMENT_HEADER_BYTES))
        if header is not None:
            file.seek(0)
            file.write(fmt.pack_segment_header(replace(header, node_id=name)))
            file.flush()
            os.fsync(file.fileno())


def _restore_settings(
    file: Path, content: Path, kind: type[NodeSettings | GatewaySettings], places: Sequence[str]
) -> None:
    """All but `places` are the backup's."""
    kept = content / SETTINGS / f"{file.parent.name}.toml"
    if not kept.exists():
        return
    new, old = load(file, kind), load(kept, kind)
    old = msgspec.structs.replace(old, **{name: getattr(new, name) for name in places})
    write_whole(file, to_toml(old))
