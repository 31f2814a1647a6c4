"""A node's own state as messages: `link.Status` and `link.NotLeader`.

Called by the loop (publish) and by requests (GetStatus). Reads only.
"""

import os
from dataclasses import dataclass
from typing import Final, NamedTuple

from oms.messages import link
from oms.messages.directory_parts import SETTINGS
from oms.messages.records import RULES_KNOWN
from oms.runtime.process_log import Log
from oms.runtime.release import installed_version
from oms.venue.node.clocks.clock_watch import ClockWatch
from oms.venue.node.clocks.venue_clock import VenueClock
from oms.venue.node.digests import Scrub
from oms.venue.node.engine import Engine
from oms.venue.node.events.archive_fetch import ArchiveFetch
from oms.venue.node.events.event_index import EventIndex
from oms.venue.node.events.event_log import EventLog
from oms.venue.node.monitors.disk_watch import DiskWatch
from oms.venue.node.trading_days import TradingDays
from oms.venue.replication.port import LogStatus

FENCED = "fenced"
_RELEASE: Final = installed_version()


@dataclass(slots=True)
class LoopState:
    """The part of a status that is the loop's own."""

    log: LogStatus
    is_accepting: bool = False  # the log accepts, and the genesis is applied
    is_fenced: bool = False
    order_gateways: int = 0
    wake_delay_ns: int = 0
    rules_proposed_from: int = 0  # The rule version from which this node has proposed the raise.


class Seen(NamedTuple):
    """What another thread may look at. Shape: the status, when it was made, live orders."""

    status: link.Status
    monotonic_ns: int
    live_orders: int


@dataclass(kw_only=True, eq=False)
class StatusReader:
    """Puts a status together from everything that knows a part of it. `seen` is the last one."""

    node_id: str
    engine: Engine
    event_log: EventLog
    index: EventIndex
    days: TradingDays
    clock: VenueClock
    cluster_id: int
    durability: str
    clock_watch: ClockWatch
    disk_watch: DiskWatch
    scrub: Scrub
    skip_orders: int
    say: Log
    archive_fetch: ArchiveFetch | None = None

    def __post_init__(self) -> None:
        self.loop_state = LoopState(
            LogStatus(
                node_id=self.node_id,
                role="follower",
                term=0,
                leader_id=None,
                is_accepting=False,
                last_index=0,
                commit_index=0,
                applied_index=0,
                journal_bytes=0,
            )
        )
        self._pid = os.getpid()
        self.leader_changes = 0  # of whom this node follows, or of the term that it leads in
        self._led: tuple[str | None, int] = (None, 0)
        self.seen: Seen | None = None

    def status(self) -> link.Status:
        loop_state, engine = self.loop_state, self.engine
        log, scrub = loop_state.log, self.scrub
        if log.leader_id is not None and self._led != (log.leader_id, log.term):
            self._led = (log.leader_id, log.term)
            self.leader_changes += 1
        clock, is_sound = self.clock, not loop_state.is_fenced
        monotonic_ns = clock.monotonic_ns()  # The echoes must not be later than the timestamp.
        timestamp_ns = clock.now_ns()
        status = link.Status(
            node_id=log.node_id,
            role=FENCED if loop_state.is_fenced else log.role,
            term=log.term,
            leader_id=None if loop_state.is_fenced else log.leader_id,
            accepting=loop_state.is_accepting,
            commit_index=log.commit_index,
            applied_index=engine.applied_index,
            event_seq=self.event_log.event_seq,
            digest=f"{engine.digest():016x}",
            timestamp_ns=timestamp_ns,
            trading_date=self.days.trading_date,
            durability=self.durability,
            journal_bytes=log.journal_bytes,
            pid=self._pid,
            cluster_id=self.cluster_id,
            scrub_index=scrub.log_index,
            scrub_digest=f"{scrub.state_digest:016x}" if scrub.log_index else "",
            skip_orders=self.skip_orders,
            clock_skew_ns=self.clock_watch.skew_ns,
            may_lead=log.may_lead,
            is_joining=log.is_joining,
            room=log.room,
            base_index=log.base_index,
            events_base=self.event_log.base,
            outputs_missing=self.event_log.missing,
            stale_frames=log.stale_frames,
            lines_dropped=self.say.dropped_count,
            rules_known=RULES_KNOWN,
            release=_RELEASE,
            replaced=log.replaced,
            is_fetching_archive=self.archive_fetch is not None and self.archive_fetch.is_pending,
            refused_step_ns=clock.refused_ns,
            log_ahead_ns=clock.log_ahead_ns,
            has_venue_time=is_sound and clock.has_venue_time and self.clock_watch.may_stamp,
            sync_ns=self.disk_watch.sync_ns,
            unreachable=log.unreachable if is_sound else (),
            lost_entries=log.lost_entries if is_sound else (),
            has_lost_entries=log.has_lost_entries,
            monotonic_ns=monotonic_ns,
            clock_echoes=self.clock_watch.echoes(monotonic_ns),
            clock_check=clock.check,
            order_gateways=loop_state.order_gateways if is_sound else 0,
            needs_admission=log.needs_admission,
            awaited=log.awaited,
            of_other_history=log.of_other_history,
            founders=log.founders if log.role == "leader" else (),
            damaged_event_seq=self._damaged_event_seq(),
            wake_delay_ns=loop_state.wake_delay_ns,
            rules_raised_from=self._rules_raised_from() if is_sound else 0,
        )
        self.seen = Seen(status, monotonic_ns, engine.open_orders)
        return status

    def _rules_raised_from(self) -> int:
        """The engine is asked, because a gateway listens as soon as the raise is applied."""
        old = self.loop_state.rules_proposed_from
        is_raised = old and self.engine.directory_part(SETTINGS).rule_version > old
        return old if is_raised else 0

    def _damaged_event_seq(self) -> int:
        """The previous day's last event stands for damage anywhere in that day's file."""
        log = self.event_log
        previous_seq = log.base if self.index.previous.is_damaged else 0
        return log.damaged_seq or previous_seq or self.days.old_days.damaged.event_seq

    def latest(self) -> link.Status | None:
        """Return the last status that the loop has made. Any thread may call this method."""
        return None if self.seen is None else self.seen.status

    def not_leader(self) -> link.NotLeader:
        log = self.loop_state.log
        leader_id = None if log.leader_id == log.node_id else log.leader_id
        return link.NotLeader(log.term, leader_id)


def status_line(status: link.Status) -> str:
    """Role and leader, as `systemctl status` shows them."""
    if status.has_lost_entries:
        return "fenced: acknowledged entries were lost; replace this node"
    if status.role == FENCED:
        return "fenced: state differs from the majority's"
    if status.role == "leader":
        is_accepting = status.accepting and status.may_lead
        does = "accepting orders" if is_accepting else "not accepting orders"
        return f"leader of term {status.term}, {does}"
    if status.needs_admission:
        return f"has a new disk, and waits for {', '.join(status.awaited) or 'the other nodes'}"
    of_whom = f"of {status.leader_id} " if status.leader_id else ""
    vote = ", cannot vote yet" if status.is_joining else ""
    unled = "" if status.leader_id else ", no leader"
    return f"{status.role} {of_whom}in term {status.term}{unled}{vote}"
