"""How the measuring programs speak: progress to stderr, figures as a table or one JSON object.

Called by the programs of this folder. Promises: stdout holds nothing but the figures. The figures
include the CPU time that was stolen during the whole run, and each line of progress has the time
that was stolen since the previous line. Figures from a saturated host are marked.
"""

import json
import math
import sys
import time
from collections.abc import Mapping, Sequence

from perf.host_usage import HOST_CPU, SATURATED_PERCENT
from perf.stolen_time import StolenTime

Figures = Mapping[str, object]

_STARTED_S = time.monotonic()
_STOLEN_IN_RUN = StolenTime()
_STOLEN_IN_STEP = StolenTime()
_PICKS = {"p50": 0.5, "p90": 0.9, "p99": 0.99, "p999": 0.999, "max": 1.0}


def progress(text: str) -> None:
    """Print a line with the seconds since the start, and the stolen time since the last line."""
    times = f"{time.monotonic() - _STARTED_S:7.1f} s, {_STOLEN_IN_STEP.restart():4} ms stolen"
    print(f"[{times}] {text}", file=sys.stderr, flush=True)


def quantiles(values: Sequence[float], digits: int = 1) -> dict[str, float]:
    """p50, p90, p99, p999 and the worst; zeros without values."""
    ordered = sorted(values) or [0.0]
    count = len(ordered)
    return {
        name: round(ordered[max(0, math.ceil(count * share) - 1)], digits)
        for name, share in _PICKS.items()
    }


def early(values: Sequence[float]) -> dict[str, float]:
    """p1, p10 and p50: of orders that no neighbour on the machine held up, and the median."""
    ordered = sorted(values)
    return {f"p{share}": round(ordered[len(ordered) * share // 100], 1) for share in (1, 10, 50)}


def show(figures: Figures, *, as_json: bool) -> None:
    """Print the figures: one line of JSON, or a line for each with tables of tables flattened."""
    figures = {**_marked(figures), "stolen_cpu_ms": _STOLEN_IN_RUN.elapsed_ms()}
    if as_json:
        print(json.dumps(figures))
        return
    for name, value in _flat("", figures):
        print(f"{name:44} {value}")


def show_stolen_time() -> None:
    """Print the run's stolen CPU time, for a program that formats its other figures itself."""
    show({}, as_json=False)


def show_host(slowness: float) -> None:
    """Like `show_stolen_time`, for a program whose targets depend on the speed of the host."""
    show({"host_slowness": slowness}, as_json=False)


def _marked(figures: Figures) -> Figures:
    """Add `host_is_saturated` to each table whose host was too busy for a latency to count."""
    marked = {
        name: _marked(value) if isinstance(value, Mapping) else value
        for name, value in figures.items()
    }
    percent = marked.get(HOST_CPU)
    if isinstance(percent, int | float) and percent > SATURATED_PERCENT:
        marked["host_is_saturated"] = True
    return marked


def _flat(prefix: str, figures: Figures) -> list[tuple[str, object]]:
    lines: list[tuple[str, object]] = []
    for name, value in figures.items():
        if isinstance(value, Mapping) and any(isinstance(item, Mapping) for item in value.values()):
            lines += _flat(f"{prefix}{name}.", value)
        elif isinstance(value, Mapping):
            row = "  ".join(f"{key} {item}" for key, item in value.items())
            lines.append((prefix + name, row))
        else:
            lines.append((prefix + name, value))
    return lines
