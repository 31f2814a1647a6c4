"""Writes a process's metrics in Prometheus' text format.

Called once per scrape. Pure. Promises: a hundred lines take less than 0.1 ms, because in a node the
thread that matches orders waits meanwhile. Names follow Prometheus' documentation: base units, and
`_total` for counters.
"""

from collections.abc import Mapping
from functools import lru_cache
from itertools import accumulate
from typing import Final

from oms.venue.plane.histogram import BOUNDS_NS, Histogram

_KEPT_MAX: Final = 128  # names with labels; a process has a few, some with several sets of keys
_ESCAPED: Final = str.maketrans({"\\": r"\\", '"': r"\"", "%": "%%"})
_LE: Final = (*(f"{bound / 1e9:g}" for bound in BOUNDS_NS), "+Inf")


class Sheet:
    """The lines of one answer. Each name is added once, with all its values."""

    def __init__(self) -> None:
        self._lines: list[str] = []

    def gauge(self, name: str, means: str, value: float) -> None:
        """A value that rises and falls; True is 1."""
        self._lines.append(f"# HELP {name} {means}\n# TYPE {name} gauge\n{name} {+value}\n")

    def counter(self, name: str, means: str, value: float) -> None:
        """A value that only rises until the process restarts."""
        self._lines.append(f"# HELP {name} {means}\n# TYPE {name} counter\n{name} {+value}\n")

    def gauges(self, name: str, means: str, label: str, values: Mapping[str, float]) -> None:
        """A gauge for each value of a label. Labels never name users or accounts."""
        self._labeled(name, means, "gauge", (label, values))

    def counters(self, name: str, means: str, label: str, values: Mapping[str, int]) -> None:
        """A counter for each value of a label."""
        self._labeled(name, means, "counter", (label, values))

    def _labeled(
        self, name: str, means: str, kind: str, labeled: tuple[str, Mapping[str, float]]
    ) -> None:
        label, values = labeled
        lines = _lines_of(name, means, kind, label, tuple(values))
        self._lines.append(lines % tuple(+value for value in values.values()))

    def histogram(self, name: str, means: str, times: Histogram) -> None:
        """A histogram in seconds."""
        counts = list(accumulate(times.counts))
        lines = _lines_of(name, means, "histogram", "le", _LE, "_bucket")
        self._lines.append(lines % tuple(counts))
        self._lines.append(f"{name}_sum {times.sum_ns / 1e9}\n{name}_count {counts[-1]}\n")

    def text(self) -> str:
        """The whole answer."""
        return "".join(self._lines)


@lru_cache(maxsize=_KEPT_MAX)
def _lines_of(
    name: str, means: str, kind: str, label: str, keys: tuple[str, ...], ending: str = ""
) -> str:
    """The lines of a name with labels, and a placeholder for each value. They are made once."""
    head = f"# HELP {name} {means}\n# TYPE {name} {kind}\n".replace("%", "%%")
    known = [key.translate(_ESCAPED) for key in keys]
    return head + "".join(f'{name}{ending}{{{label}="{key}"}} %s\n' for key in known)
