"""Formats the summary that `oms demo` prints at its end, from the report of `--json`. Pure."""

from collections.abc import Iterator, Mapping

import msgspec


class _Figures(msgspec.Struct, frozen=True):
    """The keys of `Demo.report` that the summary uses."""

    seconds: float
    rate: float
    traders: int
    acknowledged: int
    rejected: int
    trades: int
    ack_us: dict[str, int]
    leader_kills: int
    failover_ms: dict[str, float]
    facts_compared: int
    lost: int
    duplicated: int
    undelivered: int
    disordered: int
    unresolved: int
    live_mismatched: int
    streams_differ: int
    conserved: bool
    digests_equal: bool
    examples: list[str]


def summarize(report: Mapping[str, object], *, is_clean: bool) -> str:
    """Return the main figures and the verdict, which lists each check that has failed."""
    run = msgspec.convert(report, _Figures)
    median_ms, p99_ms = run.ack_us["p50"] / 1000, run.ack_us["p99"] / 1000
    failovers = f"{run.leader_kills:,}"
    if run.failover_ms["max"]:
        failovers += (
            f" ({run.failover_ms['p50']:.0f} ms median, {run.failover_ms['max']:.0f} ms max)"
        )
    lines = [
        f"Summary after {run.seconds:.0f} s:",
        f"  orders     {run.acknowledged:,} acknowledged, {run.rejected:,} rejected",
        f"  trades     {run.trades:,}",
        f"  latency    {median_ms:.2f} ms median, {p99_ms:.2f} ms p99 (order to acknowledgment)",
        f"  load       {run.rate:,.0f} requests/s from {run.traders} traders on this host",
        f"  failovers  {failovers}",
        f"  audit      {run.facts_compared:,} events compared with the nodes' logs",
    ]
    if is_clean:
        lines.append("PASSED: nothing lost, nothing duplicated, and all nodes have the same state")
    else:
        failures = list(_failures(run)) or ["some requests were still pending at the end"]
        lines.append("FAILED:")
        lines += [f"  {failure}" for failure in failures]
        lines += [f"  example: {example}" for example in run.examples]
    return "\n".join(lines)


def _failures(run: _Figures) -> Iterator[str]:
    counts = {
        "events lost": run.lost,
        "events duplicated": run.duplicated,
        "events not delivered": run.undelivered,
        "sessions with events out of order": run.disordered,
        "orders without an outcome": run.unresolved,
        "open orders that differ between client and venue": run.live_mismatched,
        "sessions whose events differ between nodes": run.streams_differ,
    }
    yield from (f"{name}: {count:,}" for name, count in counts.items() if count)
    if not run.conserved:
        yield "the totals of cash or shares do not match the deposits"
    if not run.digests_equal:
        yield "the nodes do not have the same state"
