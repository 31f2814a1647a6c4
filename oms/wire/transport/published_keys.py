"""Reads a venue's public keys from `cluster.toml`, which is the same on all its machines.

Called by `keys.py`. The secrets are in the folder of keys beside that file. They may have come by a
copy, so each is checked before it is used: can others read it, does it belong to this venue?
Writes nothing.
"""

import os
import re
import stat
from pathlib import Path
from typing import Final, TypeVar

import msgspec

from oms import config
from oms.config import SettingsError
from oms.config.toml_files import read_utf8
from oms.errors import InvalidConfiguration

CLUSTER_FILE: Final = "cluster.toml"
READ: Final = "docs/machines.md"
Z85_KEY_BYTES: Final = 40
FORMER: Final = "-former"  # after a name: its key before, valid while keys are changed
_REVISION: Final = re.compile(
    r"^[ \t]*#[ \t]*revision[ \t]+([0-9]{1,20})[ \t]*(?:#.*)?$", re.MULTILINE
)
_T = TypeVar("_T")
_COPY_AGAIN: Final = (
    "copy the complete directory that `oms cluster init` created for this host again"
)
_WHERE: Final = {  # by owner: what to do where a secret is missing
    "admin": "specify the operator's directory with --cluster DIR or OMS_CLUSTER",
    "gateway": (
        "copy the key from another gateway's host, or run `oms cluster replace GATEWAY` with the"
        " operator's directory"
    ),
    "the cluster": "copy the key from another node's host, as `oms cluster replace` describes",
}


class PublicKey(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """An owner's name as in `keys.py`, and its public key in Z85."""

    name: str
    key: str


class _PublicKeys(msgspec.Struct, frozen=True):
    """The part of `cluster.toml` with the keys."""

    keys: list[PublicKey]


def load_cluster(path: Path, kind: type[_T]) -> _T:
    try:
        return config.load(path, kind)
    except SettingsError as error:
        cause = error.__cause__
        raise InvalidConfiguration(
            what=f"cannot use {path}",
            why=getattr(cause, "strerror", None) or str(cause),
            do="correct the file, or copy it from another host; it is identical on all hosts",
            read=READ,
        ) from cause


def published(folder: Path) -> dict[str, bytes]:
    """Public keys by name; empty: an older venue, with a file for each. Raises: SettingsError."""
    path = folder.parent / CLUSTER_FILE
    if not path.exists():
        return {}
    found = {one.name: one.key.encode() for one in load_cluster(path, _PublicKeys).keys}
    for name, key in found.items():
        if len(key) != Z85_KEY_BYTES:
            raise not_its_key(folder, name, f"the public key in {path} is incomplete")
    return found


def read_revision(folder: Path) -> int:
    """Return the revision of a directory's `cluster.toml`, or 0 if the file has none."""
    found = _REVISION.search(read_utf8(folder / CLUSTER_FILE))
    return int(found[1]) if found else 0


def check_secret(path: Path, owner: str) -> None:
    """Raises: SettingsError when the file is missing, or others can read it."""
    if not path.exists():
        raise InvalidConfiguration(
            what=f"the directory {path.parents[1]} has no key for {owner}",
            why=f"{path} does not exist; each host has only its own secret keys",
            do=_WHERE.get(owner, f"run this command on the host of {owner}, or {_COPY_AGAIN}"),
            read=READ,
        )
    found = path.stat()
    # Kubernetes gives one of the process's groups access to every file of a volume.
    is_own_group = found.st_gid in {os.getegid(), *os.getgroups()}
    if found.st_mode & (stat.S_IRWXO if is_own_group else stat.S_IRWXO | stat.S_IRWXG):
        raise InvalidConfiguration(
            what=f"cannot use the secret key {path}",
            why="other users of this host can read the file",
            do=f"run `chmod 600 {path}`; if a node's key may have been stolen, replace that "
            "node with `oms cluster replace`",
            read=READ,
        )


def not_its_key(folder: Path, name: str, why: str) -> SettingsError:
    return InvalidConfiguration(
        what=f"cannot use the keys in {folder} as {name}", why=why, do=_COPY_AGAIN, read=READ
    )
