"""Keeps a node's old log from running beside the files of a restored venue.

A restored host's directory has the new log in `restored/node`, until `oms node format` renames that
to the node's own directory (oms/local/restored.py). Formatting and the node's own process call this
check, so that it covers every way to start a node.
"""

import os
from pathlib import Path
from typing import Final

import msgspec

from oms.config import load
from oms.errors import InvalidConfiguration

RESTORED: Final = "restored"
# This file in a node's directory has the `node_key` of the list from which the node was installed.
ORIGIN: Final = "restored_from"


class _List(msgspec.Struct):
    node_key: str


def node_in(host: Path) -> Path:
    return host / RESTORED / "node"


def list_in(host: Path) -> Path:
    return host / RESTORED / "files.toml"


def check_log_is_current(home: Path) -> None:
    """Raise SettingsError if a restored log waits beside the existing node directory `home`."""
    host = home.parent
    if not node_in(host).exists() or not os.access(home / "node.toml", os.F_OK):
        return  # A directory that only root can read, such as lost+found, is not a node's.
    if list_in(host).exists():
        key = load(list_in(host), _List).node_key
        if (home / ORIGIN).exists() and (home / ORIGIN).read_text("ascii") == key:
            return  # The same directory has been copied to this host once more.
    raise InvalidConfiguration(
        what=f"{home.name} has a log from before the venue was restored",
        why=f"the restored files were copied into {host}, which still contains {home}",
        do=f"stop the processes, move the content of {host} away, and copy this host's restored"
        f" directory again; if {home.name} has already run since that restore, only delete"
        f" {node_in(host)}",
        read="docs/disaster-recovery.md, Restore onto three hosts",
    )
