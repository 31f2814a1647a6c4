"""What `oms cluster init --from` adds to a host's directory, and how the host takes it over.

    restored/node/       the node's journal, archive, snapshots and event log
    restored/files.toml  the checksum of each of those files, and where the log ends
    restored/NAME.toml   the settings that the process NAME had, if the backup contains them

`oms node format` checks the files, because they have been copied between hosts. It then renames
`restored/node` to the node's own directory.
"""

import hashlib
import os
from collections.abc import Sequence
from contextlib import closing
from pathlib import Path
from typing import Final

import msgspec

from oms.config import GatewaySettings, NodeSettings, SettingsError, load
from oms.datadir.cluster_file import ClusterFile, read_cluster
from oms.datadir.folder import JOURNAL, to_toml
from oms.datadir.restored_files import ORIGIN, RESTORED, list_in, node_in
from oms.errors import StorageError
from oms.local.process_folders import is_node_made
from oms.runtime.atomic_files import sync_folder, write_whole
from oms.venue.node.events import copied_days
from oms.venue.replication.vote_file import VoteFile
from oms.wire.transport import keys

# These settings contain addresses and paths, of which a restored venue has its own.
GATEWAY_PLACES: Final = ("nodes", "keys", "metrics")
NODE_PLACES: Final = (*GATEWAY_PLACES, "data", "genesis")
_READ: Final = "docs/disaster-recovery.md, Restore onto three hosts"


class _File(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    path: str
    sha256: str


class RestoredLog(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """The fields of `files.toml`. The count reveals a list that is itself incomplete."""

    node_key: str  # The node's public key, which is new with each restore.
    log_index: int
    term: int
    file_count: int
    files: list[_File] = []


def write_list(host: Path, node_key: str, log_index: int, term: int) -> None:
    node = node_in(host)
    paths = sorted(path for path in node.rglob("*") if path.is_file())
    files = [_File(str(path.relative_to(node)), _sha256_of(path)) for path in paths]
    listed = RestoredLog(node_key, log_index, term, len(files), files)
    write_whole(list_in(host), to_toml(listed))


def node_key(cluster: ClusterFile, node_id: str) -> str:
    return next(one.key for one in cluster.keys if one.name == keys.node_name(node_id))


def read_list(host: Path) -> RestoredLog:
    """Raises: SettingsError."""
    path = list_in(host)
    if not path.is_file():
        raise _incomplete(host, f"{path} is missing")
    listed = load(path, RestoredLog)
    if listed.file_count != len(listed.files):
        raise _incomplete(host, f"{path} is incomplete")
    return listed


def install_node(host: Path, settings: NodeSettings) -> None:
    """Turn `restored/node` into the node's directory, in one step. Raises: SettingsError."""
    node, home, listed = node_in(host), Path(settings.data), read_list(host)
    if is_node_made(home):  # An interrupted run has already renamed it.
        return
    if listed.node_key != node_key(read_cluster(host), settings.node_id):
        raise _incomplete(host, f"{node.parent} belongs to another node or to another restore")
    for file in listed.files:
        path = node / file.path
        if not path.is_file():
            raise _incomplete(host, f"{path} is missing")
        if _sha256_of(path) != file.sha256:
            raise _incomplete(host, f"{path} does not match its checksum")
        with path.open("rb") as copied:
            os.fsync(copied.fileno())
    for path in set(node.rglob("*")) - {node / file.path for file in listed.files}:
        if path.is_file():  # An earlier restore has left this file.
            path.unlink()
    copied_days.record_all(node)
    vote_path, cluster_id = node / JOURNAL / "vote", int(settings.cluster_id, 16)
    VoteFile.create(vote_path, cluster_id, needs_admission=True)
    with closing(VoteFile(vote_path, cluster_id)) as vote:
        vote.store(listed.term, None)
    kept = host / RESTORED / f"{settings.node_id}.toml"
    if kept.exists():
        settings = _merged(settings, load(kept, NodeSettings), NODE_PLACES)
    write_whole(node / ORIGIN, listed.node_key)
    write_whole(node / "node.toml", to_toml(settings))
    for directory in (path for path in node.rglob("*") if path.is_dir()):
        sync_folder(directory)
    node.rename(home)
    sync_folder(host)


def take_settings[Settings: (NodeSettings, GatewaySettings)](
    file: Path, former: Settings, *, except_for: Sequence[str]
) -> None:
    """Give a new settings file the values that its process had before the restore."""
    write_whole(file, to_toml(_merged(load(file, type(former)), former, except_for)))


def _merged[Settings: (NodeSettings, GatewaySettings)](
    new: Settings, old: Settings, except_for: Sequence[str]
) -> Settings:
    own = {name: getattr(new, name) for name in except_for}
    if not old.metrics:  # A port that the operator has closed stays closed.
        own["metrics"] = ""
    return msgspec.structs.replace(old, **own)


def _sha256_of(path: Path) -> str:
    with path.open("rb") as file:
        return hashlib.file_digest(file, "sha256").hexdigest()


def _incomplete(host: Path, why: str) -> SettingsError:
    return StorageError(
        what=f"the restored files in {host} are incomplete or damaged",
        why=why,
        do="copy this host's directory again from the output of `oms cluster init --from`",
        read=_READ,
    )
