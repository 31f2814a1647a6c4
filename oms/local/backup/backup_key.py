"""The directory with a backup key, which is all that `oms backup --follow` needs to reach a venue.

It has the files of a feed key (oms/wire/transport/keys.py), and `nodes.toml` with the nodes'
addresses.
"""

import os
from collections.abc import Sequence
from pathlib import Path
from typing import Final

import msgspec

from oms.admin.requests import NodeRequests
from oms.config import NodeAddress, SettingsError, load
from oms.datadir import listening
from oms.datadir.folder import to_toml
from oms.errors import InvalidConfiguration
from oms.local.backup.kept import READ_FOLLOW, Backup
from oms.messages.link import Replaced
from oms.runtime.atomic_files import write_whole
from oms.wire.transport import keys

NODES_FILE: Final = "nodes.toml"
_IDENTITY_BYTES: Final = 16


class Nodes(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """The fields of `nodes.toml`."""

    cluster_id: str
    nodes: list[NodeAddress]


def create_key(out: Path, venue_keys: Path, nodes: Nodes) -> bytes:
    """Write a new directory, and return the raw public key. Raises: OSError, SettingsError."""
    public = keys.generate_login(out, venue_keys, [node.node_id for node in nodes.nodes])
    write_whole(out / NODES_FILE, to_toml(nodes))
    return public


def connect(key: Path, kept: Backup) -> NodeRequests:
    """Connect to the venue of the backup `kept`. Raises: SettingsError."""
    if not (key / NODES_FILE).is_file():
        raise _unusable(key, f"it has no {NODES_FILE}")
    nodes = load(key / NODES_FILE, Nodes)
    if nodes.cluster_id != kept.cluster_id:
        why = f"it belongs to cluster {nodes.cluster_id}, and the backup to {kept.cluster_id}"
        raise _unusable(key, why)
    for node in nodes.nodes:
        try:
            listening.split(node.router)
        except ValueError as error:
            raise _unusable(key, f"{NODES_FILE}, {node.node_id}, router: {error}") from error
    identity = os.urandom(_IDENTITY_BYTES).hex().encode()
    return NodeRequests(nodes.nodes, key, keys.Role.LOGIN, identity=identity)


def record_replacements(key: Path, replaced: Sequence[Replaced]) -> None:
    """Put each new node in the place of its predecessor. Raises: OSError, SettingsError."""
    known = load(key / NODES_FILE, Nodes)
    nodes = {node.node_id: node for node in known.nodes}
    for by in replaced:
        if nodes.pop(by.old, None) is not None:
            write_whole(key / keys.public_file(keys.node_name(by.node_id)), by.key)
            nodes[by.node_id] = NodeAddress(
                by.node_id, by.raft, by.pull, by.pub, by.feed, by.router
            )
    write_whole(key / NODES_FILE, to_toml(Nodes(known.cluster_id, list(nodes.values()))))


def _unusable(key: Path, why: str) -> SettingsError:
    return InvalidConfiguration(
        what=f"cannot use {key} as a backup key",
        why=why,
        do="give the directory that `oms admin backup-key` has written for this venue",
        read=READ_FOLLOW,
    )
