"""Writes `cluster.toml` with a revision, by which a host recognizes an outdated copy.

The revision is in a comment, because earlier releases reject unknown keys. It rises with every
change. It is also at least the time in seconds, so that a restored venue, whose backup contains no
revision, continues above the revisions of the lost venue.
"""

import re
import time
from pathlib import Path
from typing import Final

from oms.config.toml_files import read_utf8
from oms.datadir.cluster_file import ClusterFile
from oms.datadir.folder import to_toml, write_whole
from oms.transport.published_keys import CLUSTER_FILE

_REVISION: Final = re.compile(
    r"^[ \t]*#[ \t]*revision[ \t]+([0-9]{1,20})[ \t]*(?:#.*)?$", re.MULTILINE
)


def read_revision(folder: Path) -> int:
    """Return the revision of a directory's `cluster.toml`, or 0 if the file has none."""
    found = _REVISION.search(read_utf8(folder / CLUSTER_FILE))
    return int(found[1]) if found else 0


def publish_cluster(cluster: ClusterFile, *folders: Path) -> None:
    """Replace the file in each of these directories with the same new revision."""
    revision = max(int(time.time()), *(read_revision(folder) + 1 for folder in folders))
    for folder in folders:
        write_cluster(folder, cluster, revision)


def write_cluster(folder: Path, cluster: ClusterFile, revision: int) -> None:
    write_whole(folder / CLUSTER_FILE, f"# revision {revision}\n{to_toml(cluster)}")
