"""Chooses the settings of a restored node whose own settings are not in the backup.

A backup has only the settings of one host. Other nodes take those of the copied node, because the
election timeout must be equal on all nodes, and a closed metrics port must stay closed. A guess
must never delete archived days or pin a node to a core that its host lacks.
"""

from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Final

import msgspec

from oms.config import NodeSettings, load
from oms.local.backup.checking import Verified
from oms.local.backup.kept import SETTINGS

_NOT_SHARED: Final = {"archive_days": 0, "core": None}


def settings_for(backup: Verified, node_id: str) -> NodeSettings | None:
    """Return the settings, with the old venue's addresses and paths. Raises: SettingsError."""
    if (own := _file_of(backup, node_id)).exists():
        return load(own, NodeSettings)
    if (copied := _file_of(backup, backup.kept.node_id)).exists():
        return msgspec.structs.replace(load(copied, NodeSettings), node_id=node_id, **_NOT_SHARED)
    return None


def warnings_for(backup: Verified, nodes: Sequence[str]) -> Iterator[str]:
    """Name the nodes without their own settings, and what they get. Raises: SettingsError."""
    lacking = ", ".join(name for name in nodes if not _file_of(backup, name).exists())
    if not lacking:
        return
    copied = settings_for(backup, backup.kept.node_id)
    source = "the defaults" if copied is None else f"those of {copied.node_id}"
    yield f"warning: the backup has no node settings for {lacking}; {source} apply"
    for key, default in _NOT_SHARED.items():
        if copied is not None and (value := getattr(copied, key)) != default:
            yield (
                f"warning: `{key} = {value}` of {copied.node_id} is not applied to {lacking};"
                " set that key in each node.toml that needs it"
            )


def _file_of(backup: Verified, node_id: str) -> Path:
    return backup.kept.content(backup.path) / SETTINGS / f"{node_id}.toml"
