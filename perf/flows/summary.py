"""Turns the rounds of bench_flows.py into medians, ratios, tables and a list of missed targets.

Every ratio is the median of the ratios within each round, so a slow minute of the host affects both
of its sides alike.
"""

import statistics
from collections.abc import Mapping, Sequence
from typing import Final

from perf.builds_in_turn import Run
from perf.flows.catalog import FLOWS, HISTORY_RATIO_MAX, plain_of

Rounds = Mapping[str, Sequence[Run]]  # The rounds of one build, by flow.

PROCESSES: Final = ("gateway", "leader", "history", "venue")
TIE_RATIO_MAX: Final = 1.15  # perf/running.md, Interpreting the figures
LAG_RATE: Final = 20_000
LAG_RATE_SHARE_MIN: Final = 0.95
CATCH_UP_S_MAX: Final = 1.0


def summarize(rounds: Rounds, other: Rounds | None = None) -> dict[str, Run]:
    """Return each flow's medians, with its ratios to the plain flow and to the other build."""
    summary = {}
    for name, runs in rounds.items():
        shared = [key for key in runs[0] if all(key in run for run in runs)]
        summary[name] = {
            key: round(statistics.median(run[key] for run in runs), 1) for key in shared
        }
        summary[name] |= _ratios(runs, rounds[plain_of(name)], "to_plain")
        if other:
            summary[name] |= _ratios(runs, other[name], "to_other")
    return summary


def missed_by_flows(summary: Mapping[str, Run]) -> list[str]:
    """Return a sentence for each ratio that exceeds its limit."""
    missed = []
    for name, figures in summary.items():
        flow = FLOWS[name]
        limits = {
            "gateway_to_plain": flow.gateway_ratio_max,
            "history_to_plain": HISTORY_RATIO_MAX,
            "venue_to_plain": flow.venue_ratio_max,
        }
        if name == plain_of(name) or flow.varying_fields:
            limits |= {"gateway_to_other": TIE_RATIO_MAX, "venue_to_other": TIE_RATIO_MAX}
        missed += [
            f"{name}: {key} is {figures[key]}, and the limit is {limit}"
            for key, limit in limits.items()
            if limit and figures.get(key, 0) > limit
        ]
    return missed


def missed_by_lag(lag: Run) -> list[str]:
    """Return a sentence for each sign that `history` or the venue did not keep up."""
    missed = []
    accepted, sent = lag["orders_per_s"], lag["sent_per_s"]
    if accepted < sent * LAG_RATE_SHARE_MIN:
        missed.append(f"the venue accepted {accepted} orders/s instead of {sent}")
    if (took_s := lag["catch_up_after_long_run_s"]) > CATCH_UP_S_MAX:
        missed.append(f"history caught up in {took_s} s, and the limit is {CATCH_UP_S_MAX} s")
    return missed


def format_table(summary: Mapping[str, Run], suffix: str) -> str:
    """Return a row for each flow, with the ratios whose keys have this suffix in parentheses."""
    titles = [f"{process} µs" for process in PROCESSES]
    lines = [_row("flow", "orders/s", *titles, "accept/reject", "compiled %")]
    for name, figures in summary.items():
        cells = [f"{figures['orders_per_s']:,.0f} ({figures[f'rate_{suffix}']:.2f})"]
        cells += [f"{figures[f'{one}_us']} ({figures[f'{one}_{suffix}']:.2f})" for one in PROCESSES]
        cells.append(f"{figures['accepted']:.0f}/{figures['rejected']:.0f}")
        shares = (figures.get(f"{one}_compiled_percent", "-") for one in ("gateway", "history"))
        lines.append(_row(name, *cells, "/".join(map(str, shares))))
    return "\n".join(lines)


def _row(name: str, *cells: str) -> str:
    return f"{name:18}" + "  ".join(f"{cell:>14}" for cell in cells)


def _ratios(runs: Sequence[Run], bases: Sequence[Run], suffix: str) -> Run:
    keys = {"rate": "orders_per_s"} | {process: f"{process}_us" for process in PROCESSES}
    pairs = list(zip(runs, bases, strict=True))
    return {
        f"{name}_{suffix}": round(statistics.median(run[key] / base[key] for run, base in pairs), 2)
        for name, key in keys.items()
    }
