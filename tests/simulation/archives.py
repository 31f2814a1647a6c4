"""Checks that the nodes' archives stay complete while old days are compressed and removed.

When a node starts to work on its old days, the days that it has ended are durable, and their files
are recorded. At each later start of the node and at the end of the run, every recorded file must be
readable with the same content, plain or compressed. At the end, every archived event file must also
contain exactly the reference engine's events of its day. The exceptions are days that the setting
`archive_days` no longer covers, and a file in which the simulation has flipped a bit.
"""

from collections import defaultdict
from collections.abc import Mapping
from pathlib import Path

from oms.venue.node.events.event_file import ARCHIVE, EVENTS
from oms.venue.replication.journal_archive import SEGMENTS
from oms.venue.replication.packed_file import PACKED, read_file
from tests.simulation.parties import NodeProcess
from tests.simulation.world import World


class Archives:
    """The files that each node's archive must contain."""

    def __init__(self, world: World, nodes: Mapping[str, NodeProcess]) -> None:
        self._world = world
        self._nodes = nodes
        self._recorded: defaultdict[str, dict[Path, bytes]] = defaultdict(dict)  # by node

    def record(self, name: str) -> None:
        """Record the files of the days that this node has ended."""
        node = self._nodes[name].node
        assert node is not None
        for day in self._days(name):
            if int(day.name) < node.parts.days.trading_date:
                for path in (*day.glob(EVENTS), *sorted(day.glob(SEGMENTS))):
                    self._recorded[name].setdefault(path, path.read_bytes())

    def forget(self, name: str) -> None:
        """Discard the records of a node whose volume was emptied."""
        self._recorded[name].clear()

    def check(self, name: str) -> None:
        """Compare this node's archive with the recorded files."""
        for path, content in self._recorded[name].items():
            self._compare(name, path, [content], "what was archived")

    def close(self, events: Mapping[int, bytearray]) -> None:
        """Check every node. `events` contains the reference engine's events by trading date."""
        for name in self._nodes:
            self.check(name)
            for day in self._days(name):
                if (day / EVENTS).exists() or _packed(day / EVENTS).exists():
                    expected = self._possible_files(events, int(day.name))
                    expected += self._never_durable(name, day / EVENTS)
                    self._compare(name, day / EVENTS, expected, "the reference engine's events")

    def _possible_files(self, events: Mapping[int, bytearray], trading_date: int) -> list[bytes]:
        """The valid contents of a day's event file.

        A node that cannot archive a day on a full disk logs `events_not_archived` and continues in
        the same file. Each such error permits one more complete day at the start of the file.
        """
        if trading_date not in events:
            return []
        days = [events[date] for date in sorted(events) if date <= trading_date]
        errors = self._world.seen["events_not_archived"]
        return [b"".join(days[-1 - earlier :]) for earlier in range(errors + 1)]

    def _never_durable(self, name: str, path: Path) -> list[bytes]:
        """What a power cut left of a day's event file before its first sync, if that may remain.

        The replay after the restart normally replaces the file. A node that installs a snapshot
        skips the replay, and is not required to have the skipped days.
        """
        torn = self._nodes[name].seams.disk.torn
        return [torn[path]] if path in torn and self._world.seen["snapshot installed"] else []

    def _days(self, name: str) -> list[Path]:
        return sorted((self._nodes[name].seams.disk.root / name / ARCHIVE).glob("????????"))

    def _compare(self, name: str, path: Path, expected: list[bytes], source: str) -> None:
        process = self._nodes[name]
        newer = sum(day > path.parent for day in self._days(name))
        if 0 < process.archive_days <= newer or process.seams.disk.flipped & {path, _packed(path)}:
            return
        found = path if path.exists() else _packed(path)  # Readers prefer the plain file.
        what = f"{name}: {found.parent.name}/{found.name}"
        try:
            content = read_file(found)
        except OSError as error:
            self._world.fault(f"{what} cannot be read: {error.strerror or error}")
            return
        self._world.seen["plain file checked" if found == path else "compressed file checked"] += 1
        if content not in expected:
            self._world.fault(f"{what} differs from {source}")


def _packed(path: Path) -> Path:
    return path.with_name(path.name + PACKED)
