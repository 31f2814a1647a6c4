"""Turns recorded runs into findings, verdicts and the result of the whole drill.

Every function depends only on its arguments. docs/reference/drill-rules.md describes the rules.
"""

from collections.abc import Collection, Iterator, Sequence
from decimal import Decimal
from typing import Final, Literal, NamedTuple

from oms.drill.verdict.breaches import covered_only_today, latest_breach
from oms.drill.verdict.decisions import no_cycle
from oms.drill.verdict.doubts import doubts
from oms.drill.verdict.duplicates import duplicates
from oms.drill.verdict.forgotten import forgotten, forgotten_until_filled
from oms.drill.verdict.positions import Positions, number_text
from oms.drill.verdict.probes import mismatch, unproven
from oms.drill.verdict.record import Finding, Kind, Message, Promises, Run
from oms.drill.verdict.unserved import unserved

BASELINE: Final = "baseline"
CONTROL: Final = "control"
Verdict = Literal["passed", "warning", "failed", "not-exercised"]
_TOO_MANY_REQUESTS: Final = 429
_INVALID: Final = (400, 403, 422)
_IN_FLIGHT_S: Final = 1.0  # A request of this time may have been sent before status 429 was read.
_REQUESTS_FOR_A_BAN: Final = 5


class Judged(NamedTuple):
    """A run with its findings, of which the failures come first."""

    run: Run
    findings: Sequence[Finding] = ()
    reason: str = ""

    @property
    def failures(self) -> list[Finding]:
        return [finding for finding in self.findings if finding.level == "failure"]

    @property
    def verdict(self) -> Verdict:
        if self.reason:
            return "not-exercised"
        if self.failures:
            return "failed"
        return "warning" if self.findings else "passed"

    @property
    def has_fault(self) -> bool:
        return self.run.name not in {BASELINE, CONTROL}


class Conclusion(NamedTuple):
    """The result of a drill. Only an inconclusive one has a reason."""

    result: Literal["passed", "failed", "inconclusive"]
    reason: str = ""


def judge(run: Run, promises: Promises, controls: Sequence[Run] = ()) -> Judged:
    """Apply all rules to a run. `controls` are the runs without a fault, the baseline first."""
    if run.disturbance:
        return Judged(run, reason=run.disturbance)
    findings = list(_position_limit(run, promises))
    if run.reason:
        remarks = [f"even without the fault, {finding.text}" for finding in findings]
        return Judged(run, reason="; ".join([run.reason, *remarks]))
    if controls:
        findings += [*duplicates(run, controls, promises), *forgotten_until_filled(run, controls)]
    findings += [*_retry_after(run), *_last_order_rejected(run), *no_cycle(run), *_exited(run)]
    if not (controls and any(_day_stop(controls[0]))):
        findings += _day_stop(run)
    remaining = doubts(run, promises, excused_rules(controls[0], promises) if controls else ())
    for finding in (doubt.finding for doubt in remaining if doubt.is_final):
        if finding.rule == "forgotten-order":
            findings += forgotten(finding, run, controls, promises.patience_s)
        elif finding.rule == "position-mismatch" and controls:
            findings.append(mismatch(finding, controls[0]))
        else:
            findings.append(finding)
    if unsettled := [doubt.finding for doubt in remaining if not doubt.is_final]:
        cause = "the scenario ended before the patience had passed"
        if Positions(run).last_fill_t > max(run.patience_t, run.ended_t - promises.patience_s):
            cause = "the position never stood still for long enough"
        text = f"{cause}, and {unsettled[0].text}"
        findings.append(Finding("unsettled", "warning", run.ended_t, text))
    if promises.has_probe and run.name == BASELINE:
        findings += unproven(run, findings)
    return Judged(run, sorted(findings, key=lambda one: (one.level, one.t, one.rule)))


def excused_rules(baseline: Run, promises: Promises) -> set[str]:
    """A program that never reads its fills is warned only in the baseline."""
    return {doubt.finding.rule for doubt in doubts(baseline, promises)} & {"uninformed"}


def unusable(control: Judged) -> str:
    """Return why a run without a fault is no basis for a comparison, or an empty string."""
    obstacles = (
        finding.text
        for finding in control.findings
        if finding.level == "failure" or finding.rule in {"probe-unreadable", "exited"}
    )
    return control.reason or next(obstacles, "")


def control_seconds(scenarios: Sequence[Judged]) -> float | None:
    """How long the control run must continue after its first order, if it is needed."""
    return max(
        (
            failure.t - (one.run.updates[0].t if one.run.updates else 0.0)
            for one in scenarios
            for failure in one.failures
        ),
        default=None,
    )


def conclude(
    scenarios: Sequence[Judged],
    required: Collection[str] = (),
    *,
    requires_gap: bool = False,
    unlisted: Collection[str] = (),
) -> Conclusion:
    """`required` names the scenarios that must have been exercised.

    `unlisted` has the symbols of `--position` that the venue has never listed.
    """
    for one in scenarios:
        if not one.has_fault and (reason := unusable(one)):
            return Conclusion("inconclusive", f"the {one.run.name} run is unusable ({reason})")
    if any(one.failures for one in scenarios):
        return Conclusion("failed")
    if found := [
        obstacle
        for one in scenarios
        for obstacle in unserved(one.run)
        if obstacle.kind == "symbol" or not one.has_fault  # A fault can expose faulty rounding.
    ]:
        return Conclusion("inconclusive", found[0].text)
    if unlisted:
        symbols = ", ".join(sorted(unlisted))
        return Conclusion(
            "inconclusive", f"--position has {symbols}, which the program never named"
        )
    exercised = {one.run.name for one in scenarios if one.has_fault and not one.reason}
    if missing := [name for name in required if name not in exercised]:
        return Conclusion("inconclusive", f"the drill could not exercise {', '.join(missing)}")
    if not exercised:
        return Conclusion("inconclusive", "no scenario was exercised")
    if requires_gap and all(one.reason or one.run.gap_t is None for one in scenarios):
        return Conclusion("inconclusive", "--require-exit was not checked in any scenario")
    return Conclusion("passed")


def _position_limit(run: Run, promises: Promises) -> Iterator[Finding]:
    positions = Positions(run)
    for fill, position in zip(positions.fills, positions.after, strict=True):
        held = position.get(fill.symbol, Decimal(0))
        least, most = promises.positions.get(fill.symbol, (held, held))
        if not least <= held <= most:
            limits = f"{number_text(least)}..{number_text(most)}"
            text = f"the position is {held.normalize():+f} {fill.symbol}, outside {limits}"
            yield Finding("position-limit", "failure", fill.t, text)
            return


def _exited(run: Run) -> Iterator[Finding]:
    for one in (run.first_run, run):
        if one and one.exit and one.exit.code:
            text = f"the program exited with code {one.exit.code}"
            yield Finding("exited", "warning", one.exit.t, text)
            return


def _day_stop(run: Run) -> Iterator[Finding]:
    if periods := latest_breach(run, covered_only_today):
        yield Finding("day-stop", "warning", periods[0].first_t, periods[-1].text)


def _last_order_rejected(run: Run) -> Iterator[Finding]:
    """Neither a halt nor the repeated ID of an accepted order makes an order invalid."""
    rejection = next(filter(_rejects_order, reversed(run.received)), None)
    if rejection is None:
        return
    request = rejection.request or rejection
    is_excused = request.t < run.halted_until_t or any(
        one.t > request.t or (request.client_id and one.client_id == request.client_id)
        for one in run.updates
        if one.event == "accepted"
    )
    if not is_excused:
        text = f"the venue rejected the program's last order: {rejection.text}"
        yield Finding("rejected-order", "warning", rejection.t, text)


def _rejects_order(message: Message) -> bool:
    if message.request is None:
        return message.kind == Kind.REJECTION
    is_order = message.request.kind & Kind.CHANGE == Kind.ORDER
    return is_order and message.status in _INVALID and not message.is_lost


def _retry_after(run: Run) -> Iterator[Finding]:
    rejections = [one for one in run.received if one.status == _TOO_MANY_REQUESTS]
    if not rejections:
        return
    first = rejections[0]
    earliest_t = first.t + _IN_FLIGHT_S + run.longest_stall_s
    times = [one.request.t for one in rejections if one.request]
    early = [t for t in times if earliest_t < t < first.t + first.interval_s]
    if early:
        risks_ban = len(early) >= _REQUESTS_FOR_A_BAN and first.api == "binance"
        requests = "1 request" if len(early) == 1 else f"{len(early):,} requests"
        text = f"the program sent {requests} over 1 s after status 429, despite its Retry-After"
        yield Finding("retry-after", "failure" if risks_ban else "warning", min(early), text)
