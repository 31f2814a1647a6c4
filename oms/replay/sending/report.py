"""The results of a replay, as JSON and as text.

Called by the runner and the verb. Users compare the JSON of runs, so its keys stay as they are.
"""

import msgspec


class NodeState(msgspec.Struct, frozen=True):
    """A node's state at the end. It is the same at all nodes of a correct venue."""

    id: str
    log_index: int
    digest: str


class AckLatency(msgspec.Struct, frozen=True):
    """Time from order to acceptance at the client, in microseconds, rounded up; 0: unknown."""

    p50: int
    p90: int
    p99: int
    p999: int
    max: int


class ReplayReport(msgspec.Struct, frozen=True):
    """The figures of a run with all its repeats."""

    messages: int  # orders and cancels sent
    orders: int  # accepted
    cancels: int  # sent, reductions included
    trades: int
    volume: int  # shares traded
    orders_per_s: float  # accepted orders over the whole time, first write to last outcome
    ack_us: AckLatency
    executions_known: int
    executions_exact: int
    nodes: list[NodeState]


class ReplayResult(msgspec.Struct, frozen=True):
    """The report, and the numbers that decide whether the run was correct."""

    report: ReplayReport
    duration_s: float
    reject_reasons: dict[int, int]  # OUCH code -> orders
    exact_of_repeat: list[int]
    known_of_repeat: int

    @property
    def is_converged(self) -> bool:
        """Whether all answering nodes have the same digest at the same index."""
        nodes = self.report.nodes
        return len({(node.log_index, node.digest) for node in nodes}) <= 1


def to_json(report: ReplayReport) -> str:
    return msgspec.json.encode(report).decode()


def to_text(result: ReplayResult, reject_text: dict[int, str]) -> list[str]:
    report = result.report
    ack = report.ack_us
    sent = f"{report.messages:,} messages: {report.orders:,} orders accepted"
    slow = f"p99 {ack.p99:,} us, p99.9 {ack.p999:,} us, max {ack.max:,} us"
    lines = [
        f"sent        {sent}, {report.cancels:,} cancels",
        f"traded      {report.trades:,} trades, {report.volume:,} shares",
        f"rate        {report.orders_per_s:,.0f} accepted orders/s over {result.duration_s:.1f} s",
        *([f"acceptance  p50 {ack.p50:,} us, p90 {ack.p90:,} us, {slow}"] if ack.max else []),
        f"executions  {_exact(report)}",
    ]
    for code, count in sorted(result.reject_reasons.items()):
        lines.append(f"rejected    {count:,} orders: {reject_text[code]}")
    lines += [
        f"node {node.id:<6} log index {node.log_index:,}  digest {node.digest}"
        for node in report.nodes
    ]
    if len(report.nodes) > 1:
        verdict = "all have the same state" if result.is_converged else "THE NODES DIFFER"
        lines.append(f"nodes       {verdict}")
    return lines


def _exact(report: ReplayReport) -> str:
    known = report.executions_known
    if not known:
        return "the recording has none to compare with"
    share = report.executions_exact / known
    return (
        f"{report.executions_exact:,} of {known:,} recorded executions reproduced exactly "
        f"({share:.2%})"
    )
