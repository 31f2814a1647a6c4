"""The health check's findings about slow disks and damaged event logs. Pure.

The check measures one sync on every node at the same time, and repeats that while any disk seems
slow. Only a disk that is slow in every round is reported, so a single stall does not count.
"""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Final, NamedTuple

from oms.local.health.finding import Finding
from oms.messages.link import Status, SyncTime
from oms.venue.replication.sync_times import is_much_slower

SLOW_SYNC_NS: Final = 50_000_000  # The alert SlowSyncs has the same limit.
_NS_PER_MS: Final = 1_000_000

Round = Mapping[str, SyncTime | None]  # None stands for a sync that did not end in time.


class DiskReport(NamedTuple):
    """`findings` degrade the venue. `remarks` are about disks that it can do without."""

    findings: list[Finding]
    remarks: list[str]


def judge_disks(rounds: Sequence[Round], leader_id: str, node_count: int) -> DiskReport:
    report = DiskReport([], [])
    for name in rounds[0]:
        check = f"check whether the disk of {name} is failing, or another program writes to it"
        times = [time for one in rounds if (time := one[name]) is not None]
        if not times:
            report.findings.append(Finding(name, "its disk did not complete a sync in time", check))
            continue
        best = min(times, key=lambda time: time.sync_ns)
        text = f"its disk takes {_milliseconds(best.sync_ns)} to sync"
        faster = _faster_node(name, rounds)
        if faster is not None:
            text += f", whereas that of {faster[0]} takes {_milliseconds(faster[1])}"
        if faster is not None and name == leader_id:
            remedy = f"run `oms cluster transfer {faster[0]}`, and {check}"
            report.findings.append(Finding(name, f"{text}; every order waits for it", remedy))
        elif node_count > 1 and 2 * best.sync_ns >= best.election_timeout_ms * _NS_PER_MS:
            text += f"; that is too slow for an election timeout of {best.election_timeout_ms} ms"
            remedy = f"{check}; if it cannot be faster, raise `election_timeout_ms`"
            report.findings.append(Finding(name, text, remedy))
        elif faster is not None or best.sync_ns >= SLOW_SYNC_NS:
            report.remarks.append(f"{name}: {text}")
    return report


def damage_findings(statuses: Iterable[Status]) -> Iterator[Finding]:
    for status in statuses:
        if event_seq := status.damaged_event_seq:
            where = f"at event {event_seq:,}"
            if event_seq == status.events_base:
                where = "in the last day of the archive"
            elif event_seq < status.events_base:
                where = "in an earlier day of the archive"
            yield Finding(
                status.node_id,
                f"its event log is damaged {where}",
                f"check the disk of {status.node_id}, and see docs/trouble.md, The event log of a"
                " node is lost or damaged",
            )


def _faster_node(name: str, rounds: Sequence[Round]) -> tuple[str, int] | None:
    """The fastest node of the last round and its time, if every round had a much faster node."""
    fastest = None
    for one in rounds:
        times = {node_id: time.sync_ns for node_id, time in one.items() if time is not None}
        if name not in times:
            continue
        fastest = min(times.items(), key=lambda item: item[1])
        if not is_much_slower(times[name], fastest[1]):
            return None
    return fastest


def _milliseconds(time_ns: int) -> str:
    time_ms = time_ns / _NS_PER_MS
    return f"{time_ms:,.1f} ms" if time_ms < 10 else f"{time_ms:,.0f} ms"
