"""Writes a log into the folders of a new venue's nodes, so that it begins with a past."""

import time
from collections.abc import Sequence
from typing import Final

from oms import bounds
from oms.datadir.folder import DataFolder
from oms.venue.replication.errors import die
from oms.venue.replication.journal import DiskJournal
from oms.venue.replication.journal_reader import OWN_TYPE

NO_OP: Final = b"\x01"  # the library's first entry of every log
TERM: Final = 1
ROOM_S: Final = 0.001


def write_past(folder: DataFolder, entries: Sequence[bytes]) -> None:
    """Write the genesis and the entries after it. No node may have run before."""
    for node in folder.venue.nodes:
        journal = DiskJournal.open(
            folder.path / node.node_id / "journal",
            cluster_id=int(folder.venue.cluster_id, 16), node_id=node.node_id, start_index=0,
            segment_bytes=bounds.JOURNAL_SEGMENT_BYTES,
            memory_bytes_max=bounds.JOURNAL_MEMORY_BYTES_MAX, on_fatal=die,
        )  # fmt: skip
        journal.setCurrentTerm(TERM, None)
        journal.add(NO_OP, 1, 0)
        for number, entry in enumerate(entries, start=2):
            while not journal.has_room(len(entry) + 1):
                journal.sync()
                time.sleep(ROOM_S)
            journal.add(OWN_TYPE + entry, number, TERM)
        journal.sync()
        journal.close()
