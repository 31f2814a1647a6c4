"""The health check's findings about clocks. Pure. None of them endangers a restart."""

from collections.abc import Iterator, Sequence
from datetime import UTC, timedelta, tzinfo
from typing import Final

from oms.admin.trading_day import second_text
from oms.bounds import CLOCK_SKEW_MAX_NS
from oms.local.health.finding import Finding
from oms.messages.node_status import CLOCK_PENDING, CLOCK_PROVISIONAL, Status

LOG: Final = "the log"
APART_NS: Final = 1_000_000_000  # Clocks that differ by less than this agree.


def clock_findings(
    statuses: Sequence[Status], node_count: int, zone: tzinfo = UTC
) -> Iterator[Finding]:
    """Find refused steps, and clocks that differ from the other nodes' clocks."""
    acceptable = {status.node_id for status in nodes_to_accept(statuses, node_count)}
    for status in statuses:
        remedy = f"correct the clock on the host of {status.node_id}"
        if status.clock_check == CLOCK_PENDING and 2 * len(statuses) > node_count:
            yield Finding(
                status.node_id,
                "has not compared its clock with a majority, so it cannot be the leader",
                f"if this persists, check that {status.node_id} can reach every port of the other"
                " nodes",
            )
        elif status.refused_step_ns and status.clock_check == CLOCK_PROVISIONAL:
            yield Finding(
                status.node_id,
                f"its host's clock is {duration(status.refused_step_ns)} ahead of another node's,"
                " and the venue uses the earlier time until a majority agrees",
                f"if it is really {host_time_text(status, zone)}, correct the other hosts'"
                f" clocks; otherwise {remedy}",
            )
        elif status.refused_step_ns:
            if status.node_id in acceptable:
                remedy = (
                    f"if it is really {host_time_text(status, zone)}, run"
                    " `oms cluster accept-time`; otherwise correct the hosts' clocks"
                )
            text = (
                f"its host's clock is {duration(status.refused_step_ns)} ahead of the venue's time,"
                " and the node has not adopted that step"
            )
            yield Finding(status.node_id, text, remedy)
        elif not status.is_joining and clock_differs(status):
            side = "ahead of" if status.clock_skew_ns > 0 else "behind"
            text = f"its clock is {abs(status.clock_skew_ns) / 1e6:,.0f} ms {side} the others'"
            text = text if status.may_lead else f"{text}, so it cannot be the leader"
            yield Finding(status.node_id, text, remedy)


def log_findings(log_ahead_ns: int) -> Iterator[Finding]:
    """`log_ahead_ns` is the log's time minus the leader's clock."""
    if log_ahead_ns > APART_NS:
        yield Finding(
            LOG,
            f"its time is {duration(log_ahead_ns)} ahead of the leader's clock",
            "if the hosts' clocks are behind, correct them; otherwise see docs/trouble.md, The log"
            " is ahead of the clock",
        )


def nodes_to_accept(statuses: Sequence[Status], node_count: int) -> list[Status]:
    """The nodes that refuse a time which the hosts of a majority show."""

    def agreeing(status: Status) -> int:
        time_ns = host_time_ns(status)
        return sum(abs(host_time_ns(other) - time_ns) <= APART_NS for other in statuses)

    return [one for one in statuses if one.refused_step_ns and 2 * agreeing(one) > node_count]


def is_clock_apart(status: Status) -> bool:
    """Whether a node's clock disagrees with its host's, with the others' or with the log's time."""
    gaps_ns = (status.refused_step_ns, abs(status.clock_skew_ns), status.log_ahead_ns)
    return max(gaps_ns) > APART_NS


def host_time_ns(status: Status) -> int:
    return status.timestamp_ns + status.refused_step_ns


def own_clock_remarks(leader_ns: int, asked_ns: int, answered_ns: int) -> list[str]:
    """Compare this host's clock with the leader's, which it reported between the other times."""
    if leader_ns - answered_ns > APART_NS:
        return [f"this host's clock is {duration(leader_ns - answered_ns)} behind the venue's"]
    if asked_ns - leader_ns > APART_NS:
        return [f"this host's clock is {duration(asked_ns - leader_ns)} ahead of the venue's"]
    return []


def duration(duration_ns: int) -> str:
    seconds = duration_ns / 1e9
    return f"{seconds:,.1f} s" if seconds < 120 else f"{timedelta(seconds=round(seconds))}"


def host_time_text(status: Status, zone: tzinfo) -> str:
    return second_text(host_time_ns(status) // 1_000_000_000, zone)


def clock_differs(status: Status) -> bool:
    """Whether its clock differs too much from the others'. `may_lead` alone does not tell: a node
    that has just started may not lead either, and without a majority for one time all may.
    """
    bound_ns = CLOCK_SKEW_MAX_NS if status.may_lead else CLOCK_SKEW_MAX_NS // 2
    return abs(status.clock_skew_ns) > bound_ns
