"""Writes `cluster.toml` with a revision, by which a host recognizes an outdated copy.

The revision is in a comment, because earlier releases reject unknown keys. It rises with every
change. It is also at least the time in seconds, so that a restored venue, whose backup contains no
revision, continues above the revisions of the lost venue.
"""

import time
from pathlib import Path

from oms.datadir.cluster_file import ClusterFile
from oms.datadir.folder import to_toml
from oms.runtime.atomic_files import write_whole
from oms.wire.transport.published_keys import CLUSTER_FILE, read_revision


def publish_cluster(cluster: ClusterFile, *folders: Path) -> None:
    """Replace the file in each of these directories with the same new revision."""
    revision = max(int(time.time()), *(read_revision(folder) + 1 for folder in folders))
    for folder in folders:
        write_cluster(folder, cluster, revision)


def write_cluster(folder: Path, cluster: ClusterFile, revision: int) -> None:
    write_whole(folder / CLUSTER_FILE, f"# revision {revision}\n{to_toml(cluster)}")
