"""A node's metrics.

Called by `oms/venue/metrics/server.py` in a thread of its own. Reads what the loop leaves behind,
whole objects and plain numbers, and changes nothing; the engine is never asked, for it may be at
work. Promises: nothing here names a user, a session or an account; the loop waits for this thread
less than 0.2 ms at a time, for it gives way after each part.
"""

import os
import time
from functools import partial
from pathlib import Path
from typing import Final

from oms.messages.reasons import EARLIER, NameReject, RejectReason
from oms.venue.metrics import counted_log
from oms.venue.metrics.counted_log import CountedLog
from oms.venue.metrics.sheet import Sheet
from oms.venue.node.monitors.resources import measure_resources
from oms.venue.node.parts import NodeParts
from oms.venue.node.status import FENCED
from oms.venue.plane.log import SYNCS
from oms.venue.replication.port import ROOM_AMPLE
from oms.venue.replication.snapshot_file import SUFFIX

ALIVE_WITHIN_S: Final = 5  # the loop turns ten times a second; a disk may hold it up
GIVE_WAY_S: Final = 0.000_1  # long enough for the loop to wake and take the interpreter
LAG_MAX: Final = 1_000  # entries known to be committed and not applied yet
_ROLES: Final = ("follower", "candidate", "leader", FENCED)
# All of them from the start: Prometheus does not see the first of a kind grow.
_REASONS: Final = {
    reason.name: int(reason)
    for reason in (*RejectReason, *NameReject)
    if reason not in {0, *EARLIER}
}
_NS: Final = 1_000_000_000


class NodeNumbers:
    """See the module's header."""

    def __init__(self, parts: NodeParts, data: Path) -> None:
        self._parts = parts
        self._data = data

    def why_not_alive(self) -> str:
        """Why the loop counts as dead; empty: it is alive."""
        seen = self._parts.status.seen
        if seen is None:
            return ""  # it has not begun: the log before is being read
        still_s = (time.monotonic_ns() - seen.monotonic_ns) // _NS
        return (
            f"the main loop has been stalled for {still_s} s" if still_s >= ALIVE_WITHIN_S else ""
        )

    def why_not_ready(self) -> str:
        """Why this node does not carry its part; empty: it does."""
        seen = self._parts.status.seen
        if seen is None:
            return "the node is starting"
        status = seen.status
        lag = status.commit_index - status.applied_index
        reasons = {
            "the node is fenced because it has lost acknowledged entries": status.has_lost_entries,
            "the node is fenced because its state differs from the majority's": status.role
            == FENCED,
            "the node has no leader": status.leader_id is None,
            "the node is joining and cannot vote yet": status.is_joining,
            "the node's disk is full": status.room != ROOM_AMPLE,
            f"the node is {lag} entries behind": lag > LAG_MAX,
        }
        return next((reason for reason, is_so in reasons.items() if is_so), "")

    def metrics(self) -> str:
        """All metrics as text for Prometheus."""
        sheet = Sheet()
        for describe in (
            self._describe_role,
            self._describe_progress,
            self._describe_trading,
            self._parts.requests.usage.describe,
            self._describe_times,
            self._describe_links,
            self._describe_disk,
            self._describe_memory,
            self._describe_snapshot,
            partial(counted_log.describe, log=self._parts.say),
        ):
            describe(sheet)
            time.sleep(GIVE_WAY_S)
        return sheet.text()

    def _describe_role(self, sheet: Sheet) -> None:
        seen = self._parts.status.seen
        if seen is None:
            return
        status, parts, is_ready = seen.status, self._parts, not self.why_not_ready()
        roles = {role: int(role == status.role) for role in _ROLES}
        sheet.gauges(
            "quorate_node_role", "1 for the node's current role, otherwise 0.", "role", roles
        )
        means = "Leader changes that this node has observed, at most one per term."
        sheet.counter("quorate_node_leader_changes_total", means, parts.status.leader_changes)
        for name, means, value in (
            ("quorate_node_ready", "1 if the node is ready, as reported by /readyz.", is_ready),
            (
                "quorate_node_accepting",
                "1 if the node is the leader and accepts orders.",
                status.accepting and status.may_lead,
            ),
            (
                "quorate_node_term",
                "Current Raft term, which increases with each election.",
                status.term,
            ),
        ):
            sheet.gauge(name, means, value)

    def _describe_progress(self, sheet: Sheet) -> None:
        seen = self._parts.status.seen
        if seen is None:
            return
        means = "Log entries appended in the steady state, which is the compiled fast path."
        sheet.counter("quorate_node_steady_entries_total", means, self._parts.log.steady_entries)
        status, differing = seen.status, self._parts.digests.differing_count
        skew_s = status.clock_skew_ns / _NS
        for name, means, value in (
            (
                "quorate_node_commit_index",
                "Index of the last committed log entry.",
                status.commit_index,
            ),
            (
                "quorate_node_applied_index",
                "Index of the last applied log entry.",
                status.applied_index,
            ),
            (
                "quorate_node_differing_nodes",
                "Nodes whose state differs from this node's.",
                differing,
            ),
            (
                "quorate_node_clock_skew_seconds",
                "This node's clock minus the closest clock of another node, in seconds.",
                skew_s,
            ),
            (
                "quorate_node_clock_step_refused_seconds",
                "Size of the forward step of the host's clock that this node refuses, in seconds.",
                status.refused_step_ns / _NS,
            ),
            (
                "quorate_node_log_ahead_seconds",
                "How far the log's time is ahead of this node's clock, in seconds.",
                status.log_ahead_ns / _NS,
            ),
            (
                "quorate_node_entries_lost",
                "1 if the node is fenced because it has lost acknowledged entries.",
                status.has_lost_entries,
            ),
            (
                "quorate_node_unreachable_nodes",
                "Nodes to which this node has no working replication link.",
                len(status.unreachable),
            ),
            (
                "quorate_node_outputs_missing",
                "Events that the node must still fetch from other nodes.",
                status.outputs_missing,
            ),
            ("quorate_live_orders", "Open orders in all order books.", seen.live_orders),
            (
                "quorate_journal_bytes",
                "Size of the journal in bytes, excluding the archive.",
                status.journal_bytes,
            ),
        ):
            sheet.gauge(name, means, value)

    def _describe_trading(self, sheet: Sheet) -> None:
        tally = self._parts.replica.tally
        sheet.counter("quorate_orders_total", "Orders accepted.", tally.orders)
        sheet.counter("quorate_trades_total", "Trades.", tally.executions // 2)
        rejects = {name: tally.rejects[reason] for name, reason in _REASONS.items()}
        sheet.counters(
            "quorate_rejects_total", "Orders rejected by the engine, by reason.", "reason", rejects
        )
        self._parts.replica.trips.describe(sheet)

    def _describe_times(self, sheet: Sheet) -> None:
        means = "Seconds from a command's timestamp to its events, measured at the leader."
        sheet.histogram("quorate_commit_seconds", means, self._parts.replica.tally.commits)
        sheet.histogram("quorate_sync_seconds", "Duration of a journal sync in seconds.", SYNCS)
        sheet.counters(
            "quorate_node_slow_requests_total",
            "Requests that blocked the node's loop for more than 5 ms, by kind.",
            "kind",
            self._parts.requests.slow.counts,
        )

    def _describe_links(self, sheet: Sheet) -> None:
        parts = self._parts
        means = "Commands waiting to be appended to the log."
        sheet.gauge("quorate_node_queue_length", means, parts.sequencer.queued)
        sheet.gauge(
            "quorate_node_gateways", "Gateways that hold a lease (leader only).", parts.leases.count
        )
        means = "Connections rejected because of an unknown key."
        sheet.counter("quorate_node_keys_refused_total", means, parts.zap.refused_count)
        means = "Invalid messages received on the leader's command socket."
        sheet.counter("quorate_node_pushes_refused_total", means, parts.ingress.refused_count)
        if isinstance(parts.say, CountedLog):
            means, lost = "Gateways whose lease expired.", parts.say.events["gateway_lost"]
            sheet.counter("quorate_node_gateways_lost_total", means, lost)

    def _describe_memory(self, sheet: Sheet) -> None:
        try:
            found = measure_resources(self._data)
        except OSError:  # A lack of file descriptors must not hide the other metrics.
            return
        means = "Resident memory of the node that no file backs, in bytes."
        sheet.gauge("quorate_memory_used_bytes", means, found.memory_used_bytes)
        means = "Memory that the node uses or can still get, in bytes."
        sheet.gauge("quorate_memory_limit_bytes", means, found.memory_limit_bytes)

    def _describe_disk(self, sheet: Sheet) -> None:
        disk = os.statvfs(self._data)
        means = "Free space on the disk of the node's directory, in bytes."
        sheet.gauge("quorate_disk_free_bytes", means, disk.f_bavail * disk.f_frsize)
        sheet.gauge(
            "quorate_disk_size_bytes",
            "Size of the disk of the node's directory, in bytes.",
            disk.f_blocks * disk.f_frsize,
        )

    def _describe_snapshot(self, sheet: Sheet) -> None:
        folder = self._data / "snapshots"
        with os.scandir(folder) as entries:  # named after their log index
            names = [entry.name for entry in entries if entry.name.endswith(SUFFIX)]
        if names:
            file = (folder / max(names)).stat()
            means = "Unix time at which the newest snapshot was written."
            sheet.gauge("quorate_snapshot_timestamp_seconds", means, file.st_mtime)
            sheet.gauge(
                "quorate_snapshot_bytes", "Size of the newest snapshot in bytes.", file.st_size
            )
