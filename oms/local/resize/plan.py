"""Decides whether a resize is safe, and lists the steps that carry it out. Pure.

The callers supply a report for each stopped node. README.md explains why an accepted resize keeps
every committed entry, and why the order of the steps never allows two majorities.
"""

import itertools
from collections.abc import Collection, Iterator, Sequence
from enum import Enum, auto
from typing import Final, NamedTuple

import msgspec

from oms.config import NodeAddress
from oms.datadir.cluster_file import ClusterFile, HostedNode
from oms.errors import CommandRejected

NODE_COUNTS: Final = (1, 3, 5)
READ: Final = "docs/changing-nodes.md, Change the number of nodes"


class Report(msgspec.Struct, frozen=True):
    """The state of a stopped node. If `obstacle` is set, the node neither counts nor can stay."""

    resize_id: str
    node_id: str
    obstacle: str = ""
    term: int = 0
    last_term: int = 0
    last_index: int = 0
    skips_sha256: str = ""

    @property
    def log_end(self) -> tuple[int, int]:
        """The value by which Raft compares two logs in an election."""
        return self.last_term, self.last_index


class Decision(msgspec.Struct, frozen=True):
    """The outcome of an accepted resize."""

    source: Report  # The new nodes receive a copy of this node's log.
    term: int  # Every member starts in this term, in which no node has voted.
    nodes: list[NodeAddress]
    cluster: ClusterFile | None  # The oldest venues have no cluster.toml.
    public_keys: dict[str, str]  # The keys of the new nodes, by node name.


class Resize(msgspec.Struct, frozen=True):
    """One change of the member list. It either adds nodes or removes nodes."""

    resize_id: str
    cluster_id: str
    old: list[str]
    added: list[HostedNode]
    removed: list[str]
    hosts: dict[str, str] = {}  # On several hosts, this has the host of each old node.
    decision: Decision | None = None
    is_canceled: bool = False

    @property
    def staying(self) -> list[str]:
        return [name for name in self.old if name not in self.removed]

    @property
    def new(self) -> list[str]:
        return [*self.staying, *(node.node_id for node in self.added)]

    @property
    def is_open(self) -> bool:
        return self.decision is None and not self.is_canceled


class Action(Enum):
    """The kinds of steps."""

    SEAL = auto()  # Make the node unable to start.
    COPY = auto()  # Copy the source's log for a new node.
    RETIRE = auto()  # Move the node's directory and keys aside.
    INSTALL = auto()  # Move a new node into the data directory, sealed.
    RELIST = auto()  # Give a sealed node the new member list and the new term.
    PUBLISH = auto()  # Write the new member list into the directory's other files.
    UNSEAL = auto()


class Step(NamedTuple):
    """An action, and the node that it concerns."""

    action: Action
    node_id: str = ""


def steps(resize: Resize, here: Collection[str], source: str, *, is_one_host: bool) -> list[Step]:
    """List the steps for a directory that has the old nodes `here`. Those that stay are sealed."""
    removed = [name for name in resize.removed if name in here]
    staying = [name for name in resize.staying if name in here]
    copied = [node.node_id for node in resize.added] if source in here else []
    installed = copied if is_one_host else []
    return [
        *(Step(Action.SEAL, name) for name in removed),
        *(Step(Action.COPY, name) for name in copied),
        *(Step(Action.RETIRE, name) for name in removed),
        *(Step(Action.INSTALL, name) for name in installed),
        *(Step(Action.RELIST, name) for name in staying),
        Step(Action.PUBLISH),
        *(Step(Action.UNSEAL, name) for name in (*staying, *installed)),
    ]


def awaited(resize: Resize, reports: Sequence[Report]) -> list[str]:
    """Return the nodes without a report, unless the decision does not need their reports."""
    reported = {report.node_id for report in reports}
    missing = [name for name in resize.old if name not in reported]
    is_enough = len(_counted(reports)) >= _majority(len(resize.old))
    return [] if is_enough and reported.issuperset(resize.staying) else missing


def choose_source(resize: Resize, reports: Sequence[Report]) -> tuple[Report, int]:
    """Return the node with the best log, and the new term. Raises: CommandRejected if unsafe."""
    if why := _obstacle(resize, reports):
        others = next(safe_removals(resize, reports), None) if resize.removed else None
        do = (
            f"remove {' and '.join(others)} instead"
            if others
            else "start the venue, and repair it until `oms cluster health` reports healthy"
        )
        raise rejected(why, do)
    staying = [report for report in reports if report.node_id in resize.staying]
    source = max(staying, key=lambda report: report.log_end)
    return source, max(max(report.term, report.last_term) for report in reports) + 1


def safe_removals(resize: Resize, reports: Sequence[Report]) -> Iterator[list[str]]:
    """Yield the safe choices of as many nodes as `resize` removes, the last nodes first."""
    for staying in itertools.combinations(resize.old, len(resize.staying)):
        removed = [name for name in resize.old if name not in staying]
        if not _obstacle(msgspec.structs.replace(resize, removed=removed), reports):
            yield removed


def _obstacle(resize: Resize, reports: Sequence[Report]) -> str:
    by_name = {report.node_id: report for report in reports}
    for name in resize.staying:
        if name not in by_name:
            return f"the directory of {name} is missing"
        if by_name[name].obstacle:
            return by_name[name].obstacle
    counted, majority = _counted(reports), _majority(len(resize.old))
    if len(counted) < majority:
        return (
            f"the nodes with a vote and an intact log ({', '.join(one.node_id for one in counted)})"
            f" are not a majority of {len(resize.old)}, so the others may have later entries"
        )
    staying = [by_name[name] for name in resize.staying]
    if len({report.skips_sha256 for report in staying}) > 1:
        return f"the files skips.jsonl of {', '.join(resize.staying)} differ"
    # A log that could win an election among the old nodes has every committed entry.
    electable = sorted(report.log_end for report in counted)[majority - 1]
    behind = [report for report in staying if report.log_end < electable]
    if len(behind) >= _majority(len(resize.new)):
        ends = ", ".join(
            f"{one.node_id} at index {one.last_index:,} in term {one.last_term}" for one in counted
        )
        names = " and ".join(report.node_id for report in behind)
        return f"{names} may lack committed entries; the logs end as follows: {ends}"
    return ""


def _counted(reports: Sequence[Report]) -> list[Report]:
    return [report for report in reports if not report.obstacle]


def _majority(node_count: int) -> int:
    return node_count // 2 + 1


def rejected(why: str, do: str) -> CommandRejected:
    return CommandRejected(what="the cluster was not resized", why=why, do=do, read=READ)
