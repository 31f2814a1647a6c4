"""Runs a replay: sends the flows over their sessions, and counts the outcomes.

Called by the verb `oms replay` and by tests. One thread, one `select`. Each repeat first cancels
the orders left, which takes time but is not counted. The run ends with the last outcome.
"""

import select
import ssl
import time
from collections.abc import Callable, Sequence
from typing import Final

import msgspec

from oms.bounds import CLIENT_HEARTBEAT_NS
from oms.client.latency import LatencyHistogram
from oms.replay.sending.flow import Flow, cancel_all
from oms.replay.sending.report import AckLatency, NodeState, ReplayReport, ReplayResult
from oms.replay.sending.stream import SessionStream
from oms.replay.sending.tally import count_exact, count_trades

WAIT_S: Final = 0.1
CANCEL_SLICE: Final = 1_000  # orders canceled between two queries
_NS: Final = 1_000_000_000


class Login(msgspec.Struct, frozen=True):
    """The login for one flow."""

    user: str
    password: str
    tls: ssl.SSLContext | None = None


Progress = Callable[[int], None]  # messages that were certainly processed, in all repeats


class _Counts:
    """The sums of all repeats."""

    def __init__(self) -> None:
        self.histogram = LatencyHistogram()
        self.accepted = 0
        self.trades = 0
        self.volume = 0
        self.exact: list[int] = []
        self.reject_reasons: dict[int, int] = {}

    def add(self, streams: Sequence[SessionStream]) -> None:
        exact = 0
        for stream in streams:
            tally = stream.tally
            executions = tally.executions()
            trades, volume = count_trades(executions)
            self.accepted += tally.accepted_count
            self.trades += trades
            self.volume += volume
            exact += count_exact(stream.flow.known, executions)
            self.histogram.record_all(stream.ack_latencies_ns())
            for reason, count in tally.reject_reasons.items():
                self.reject_reasons[reason] = self.reject_reasons.get(reason, 0) + count
        self.exact.append(exact)


def run(
    flows: Sequence[Flow],
    logins: Sequence[Login],
    address: tuple[str, int],
    *,
    repeat: int = 1,
    speed: float | None = None,
    progress: Progress | None = None,
    final_nodes: Callable[[], list[NodeState]] = list,
) -> ReplayResult:
    """Replay the flows, one per login. Raises: ClientError, ProtocolError."""
    streams: list[SessionStream] = []
    counts = _Counts()
    try:
        for flow, login in zip(flows, logins, strict=True):
            streams.append(SessionStream(address, login.user, login.password, flow, login.tls))
            streams[-1].log_in()
        started_ns = ended_ns = time.monotonic_ns()
        done_before = 0
        for number in range(repeat):
            if number:
                for stream in streams:
                    resting = stream.tally.resting_urns()
                    for start in range(0, len(resting), CANCEL_SLICE):
                        stream.settle(cancel_all(resting[start : start + CANCEL_SLICE]))
            run_once(streams, speed=speed, progress=progress, done_before=done_before)
            ended_ns = time.monotonic_ns()
            counts.add(streams)
            done_before += sum(len(flow.ordinals) for flow in flows)
    finally:
        for stream in streams:
            stream.close()
    return _result(flows, counts, (ended_ns - started_ns) / _NS, final_nodes())


def _result(
    flows: Sequence[Flow], counts: _Counts, duration_s: float, nodes: list[NodeState]
) -> ReplayResult:
    repeats = len(counts.exact)
    known = sum(len(flow.known) for flow in flows)
    report = ReplayReport(
        messages=repeats * sum(flow.message_count for flow in flows),
        orders=counts.accepted,
        cancels=repeats * sum(flow.cancel_count for flow in flows),
        trades=counts.trades,
        volume=counts.volume,
        orders_per_s=round(counts.accepted / duration_s, 1) if duration_s else 0.0,
        ack_us=AckLatency(**counts.histogram.summary_us()),
        executions_known=known * repeats,
        executions_exact=sum(counts.exact),
        nodes=nodes,
    )
    return ReplayResult(
        report=report,
        duration_s=duration_s,
        reject_reasons=counts.reject_reasons,
        exact_of_repeat=counts.exact,
        known_of_repeat=known,
    )


def run_once(
    streams: Sequence[SessionStream],
    *,
    speed: float | None = None,
    progress: Progress | None = None,
    done_before: int = 0,
) -> int:
    """Send every flow once, and wait for all outcomes. Returns the time of the start.

    With `speed` each message is sent when its recorded time has come, whatever happened before.
    Raises: ClientError, ProtocolError.
    """
    by_socket = {stream.socket: stream for stream in streams}
    for stream in streams:
        stream.start()
    started_ns = time.monotonic_ns()
    first_ns = min(int(stream.flow.times_ns[0]) for stream in streams)
    ticked_ns = started_ns
    while not all(stream.tally.is_complete for stream in streams):
        now_ns = time.monotonic_ns()
        recorded_ns = None
        if speed is not None:
            recorded_ns = first_ns + int((now_ns - started_ns) * speed)
        full = [stream.socket for stream in streams if stream.write(recorded_ns, now_ns)]
        # Not epoll, which rounds waits up to a millisecond.
        wait_s = _wait_s(streams, recorded_ns, speed)
        readable, _, _ = select.select(by_socket, full, (), wait_s)
        if readable:
            now_ns = time.monotonic_ns()
            for ready in readable:
                by_socket[ready].read(now_ns)
        if now_ns - ticked_ns >= CLIENT_HEARTBEAT_NS // 4:
            ticked_ns = now_ns
            for stream in streams:
                stream.tick(now_ns)
            if progress is not None:
                progress(done_before + sum(stream.tally.done_count for stream in streams))
    for stream in streams:
        stream.finish()
    return started_ns


def _wait_s(streams: Sequence[SessionStream], reached_ns: int | None, speed: float | None) -> float:
    """How long no message can become due, at most WAIT_S."""
    if reached_ns is None or speed is None:
        return WAIT_S
    due = [stream.next_time_ns for stream in streams]
    waits = [(time_ns - reached_ns) / speed / _NS for time_ns in due if time_ns is not None]
    return max(0.0, min([WAIT_S, *waits]))
