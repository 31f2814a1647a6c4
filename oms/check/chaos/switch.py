"""Controls a node under test: its clock's error, its syncs' delay, and where it is stopped.

Written by the arena, read by `fault_node.py`. It is one page of shared memory, in a file outside
the nodes' disks. Its words are aligned, so a reader sees the old or the new value of each.
"""

import mmap
from enum import IntEnum, unique
from pathlib import Path
from typing import Final

FOLDER: Final = "switches"  # in the venue's folder
_BYTES: Final = 4_096
_SKEW, _PLACE, _BLOW, _SYNC_DELAY = range(4)


@unique
class Place(IntEnum):
    """The points at which a node can be killed or stopped."""

    NOWHERE = 0
    PROPOSED = 1  # the leader's log has an entry in memory, other nodes do not
    APPENDED = 2  # entries are written and not synced; a leader has sent them
    SYNCED = 3  # they are on disk, but not acknowledged
    VOTED = 4  # term and vote are on disk, the vote is not sent
    COMMITTED = 5  # the leader's engine has not applied the committed entry
    PUBLISHING = 6  # the leader has applied it, but published nothing
    SNAPSHOT_WRITTEN = 7  # under its temporary name, not synced
    SNAPSHOT_NAMED = 8  # the name is not on disk
    SEGMENT_BEGUN = 9  # the next segment's header is written and not synced
    SEGMENT_READY = 10  # it is synced, and no record is behind it
    SEGMENT_WANTED = 11  # not for kills: requests segments, so that a full disk is noticed


@unique
class Blow(IntEnum):
    """What happens to the node at the point."""

    KILL = 1
    STOP = 2  # SIGSTOP, so that the power can be cut at this moment


class Switch:
    """The shared page of one node."""

    def __init__(self, path: Path) -> None:
        with path.open("a+b") as file:
            file.truncate(_BYTES)
            self._map = mmap.mmap(file.fileno(), _BYTES)
        self._words = memoryview(self._map).cast("q")

    @property
    def skew_ns(self) -> int:
        """How far the node's clock is ahead."""
        return self._words[_SKEW]

    @skew_ns.setter
    def skew_ns(self, value: int) -> None:
        self._words[_SKEW] = value

    @property
    def sync_delay_ms(self) -> int:
        """How long each of the node's syncs waits before its system call."""
        return self._words[_SYNC_DELAY]

    @sync_delay_ms.setter
    def sync_delay_ms(self, value: int) -> None:
        self._words[_SYNC_DELAY] = value

    @property
    def place(self) -> int:
        """The armed point; NOWHERE after the node has reached it."""
        return self._words[_PLACE]

    @property
    def blow(self) -> Blow:
        return Blow(self._words[_BLOW])

    def arm(self, place: Place, blow: Blow = Blow.KILL) -> None:
        """Kill or stop the node the next time it reaches this point."""
        self._words[_BLOW] = blow
        self._words[_PLACE] = place

    def disarm(self) -> None:
        self._words[_PLACE] = Place.NOWHERE

    def close(self) -> None:
        self._words.release()
        self._map.close()


def path_of(venue: Path, node_id: str) -> Path:
    return venue / FOLDER / node_id
