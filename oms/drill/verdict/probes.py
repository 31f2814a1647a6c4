"""Decides whether a probe can be trusted (docs/drill.md, Check the program's own position).

A probe that always prints an empty position agrees with every run whose fills net to zero. Its
disagreement therefore counts only if it has shown a real position in the baseline.
"""

from collections.abc import Collection, Iterator
from typing import Final

from oms.drill.verdict.positions import Positions
from oms.drill.verdict.record import Finding, Run

_STRONGER_RULES: Final = ("position-mismatch", "probe-unreadable", "exited")


def mismatch(finding: Finding, baseline: Run) -> Finding:
    """Return a scenario's `position-mismatch` at its level."""
    if _has_followed(baseline):
        return finding
    text = f"{finding.text}; the probe may be wrong, because it followed no fill in the baseline"
    return finding._replace(level="warning", text=text)


def unproven(baseline: Run, findings: Collection[Finding]) -> Iterator[Finding]:
    """Warn about the baseline's probe, unless one of its findings already explains more."""
    if not _has_followed(baseline) and all(one.rule not in _STRONGER_RULES for one in findings):
        text = "the probe never followed a change of the position, so it cannot cause a failure"
        yield Finding("probe-unproven", "warning", baseline.ended_t, text)


def _has_followed(run: Run) -> bool:
    """Whether the probe has shown a position that a fill had caused, however late."""
    held = {frozenset(position.items()) for position in Positions(run).after}
    return any(one.position and frozenset(one.position.items()) in held for one in run.readings)
