"""Prints a drill's progress, and then its failures and its result."""

import sys
import textwrap
from pathlib import Path
from typing import Final

from oms.drill.report.content import NO_PROBE, UNSUPPORTED, Report, ScenarioReport
from oms.drill.verdict.judge import Judged
from oms.manual import with_full_paths

_WIDTH: Final = 100
_ERASE_LINE: Final = "\r\x1b[K"


def show_waiting(what: str) -> None:
    """Show on a terminal what is running, until the next line replaces it."""
    if sys.stdout.isatty():
        print(f"{_ERASE_LINE}{what} ...", end="", flush=True)


def clear_waiting() -> None:
    if sys.stdout.isatty():
        print(_ERASE_LINE, end="", flush=True)


def show_listed(symbols: list[str]) -> None:
    """A misspelled ticker trades like any other, so the user must see the list."""
    if symbols:
        clear_waiting()
        print(textwrap.fill(f"Listed: {', '.join(sorted(symbols))}", _WIDTH), flush=True)


def show_progress(judged: Judged) -> None:
    rules = [
        f"{one.rule} (provisional)" if one.rule == "duplicate-order" else one.rule
        for one in judged.findings
    ]
    _show_verdict(judged, judged.reason or ", ".join(rules))


def show_revision(judged: Judged) -> None:
    _show_verdict(judged, "no duplicate, because the control run repeats an order in the same way")


def show_summary(report: Report, out: Path) -> None:
    clear_waiting()
    for scenario in report.scenarios:
        if scenario.is_decisive:
            print(f"\n{scenario.name}:\n{with_full_paths(explanation(scenario))}")
    for scenario in report.scenarios:
        if scenario.verdict == "warning" and not scenario.is_decisive:
            print(f"\n{scenario.name}:")
            for finding in scenario.findings:
                print(f"{finding.t:8.3f}  WARNING  {finding.rule}: {finding.text}")
    if report.unsupported:
        print(f"\n{textwrap.fill(UNSUPPORTED, _WIDTH)}", *report.unsupported, sep="\n  ")
    if report.skipped:
        skipped = f"Skipped, because the baseline run is unusable: {', '.join(report.skipped)}"
        print(f"\n{textwrap.fill(skipped, _WIDTH, break_on_hyphens=False)}")
    print("\nScenarios:", ", ".join(f"{count} {name}" for name, count in report.counts.items()))
    if not report.has_probe:
        print(NO_PROBE)
    print(f"Report: {out / 'report.html'}")
    because = f", because {report.reason}" if report.reason else ""
    print(f"Result: {report.result}{because}", flush=True)


def explanation(scenario: ScenarioReport) -> str:
    """Return the messages that matter, what a correct program does, and how to repeat the run."""
    lines = [f"{entry.t:8.3f}  {entry.source:8} {entry.text}" for entry in scenario.story]
    if not lines:
        lines.append("  The program sent no message and printed nothing.")
    if scenario.advice:
        lines += [
            "",
            textwrap.indent(
                textwrap.fill(scenario.advice, _WIDTH - 2, break_on_hyphens=False), "  "
            ),
        ]
    if scenario.repeat:
        lines.append(f"  Repeat: {scenario.repeat}")
    return "\n".join(lines)


def _show_verdict(judged: Judged, detail: str) -> None:
    clear_waiting()
    line = f"{judged.run.name:19} {judged.verdict:14}{judged.run.ended_t:5.1f} s  {detail}"
    print(line.rstrip(), flush=True)
