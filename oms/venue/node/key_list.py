"""Reads the public keys in this host's `cluster.toml`, for the admission of an empty node.

An empty volume has no earlier file with which its issued directory could be compared. The node
therefore compares the keys with those of its peers (`oms/venue/replication/admission.py`).
"""

import contextlib
from pathlib import Path

from oms.config import SettingsError
from oms.venue.replication.raft_messages import NO_KEYS, KeyList
from oms.wire.transport import keys
from oms.wire.transport.published_keys import CLUSTER_FILE, published, read_revision


class KeyListReader:
    """Reads the public keys in `cluster.toml`, which an operator can replace at run time."""

    def __init__(self, key_folder: Path) -> None:
        self._key_folder = key_folder
        self._read_version = (0, 0)
        self._found = NO_KEYS

    def read(self) -> KeyList:
        """Return the current list, or the previous one while the file is missing or incomplete."""
        host = self._key_folder.parent
        with contextlib.suppress(OSError, SettingsError):
            status = (host / CLUSTER_FILE).stat()
            version = (status.st_ctime_ns, status.st_size)
            if version != self._read_version:
                # The nodes' own keys are left out, because replacing a node changes them through
                # the log instead.
                listed = published(self._key_folder).items()
                others = [key for name, key in listed if not name.startswith(keys.node_name(""))]
                self._found, self._read_version = KeyList(read_revision(host), others), version
        return self._found
