"""The content of a drill's report, which the terminal and the three files present.

Every text that can come from the program passes the masker here, so the presenters only escape it.
"""

from collections.abc import Iterator, Sequence
from decimal import Decimal
from typing import Final, NamedTuple, get_args

from oms.drill.options import Options
from oms.drill.report.advice import advice
from oms.drill.report.inaction import inaction
from oms.drill.report.masking import Masker
from oms.drill.report.obstacles import obstacles, remedy, unsupported_requests
from oms.drill.verdict.judge import Judged, Verdict, unusable
from oms.drill.verdict.positions import Positions, number_text, position_text
from oms.drill.verdict.record import Finding, Kind, Obstacle, OrderUpdate, Position, Run
from oms.drill.verdict.unserved import unserved

NO_PROBE: Final = "The program's own position was not checked, because there is no --probe."
UNSUPPORTED: Final = (
    "The venue rejected these requests of the baseline as unsupported or invalid, so the code that"
    " needs them was not tested:"
)
_UNSUPPORTED_MAX: Final = 20
_MARKS: Final = ("FAULT", "FAILURE", "WARNING")
_LASTING_RULES: Final = (
    "position-mismatch",
    "open-orders",
    "unprotected",
    "no-exit",
    "forgotten-order",
)
_BEFORE_MARK, _AFTER_MARK = 4, 5
_TIMELINE_MAX: Final = 3_000
_EVENT_DELAY_S: Final = 1.0
_OUTPUT_DELAY_S: Final = 0.5
_LAST_LINES: Final = 12


class Entry(NamedTuple):
    """One line of a timeline."""

    t: float
    source: str
    text: str
    is_routine: bool = False
    is_lost: bool = False


class ScenarioReport(NamedTuple):
    """What the reports show of one scenario."""

    name: str
    verdict: Verdict
    reason: str
    seconds: float
    findings: Sequence[Finding]
    timeline: Sequence[Entry]
    story: Sequence[Entry]  # These are the few entries that explain the verdict.
    advice: str
    repeat: str
    real: Sequence[tuple[float, Position]]
    believed: Sequence[tuple[float, Position]]
    has_fault: bool
    is_decisive: bool  # It is a reason for which the drill has not passed.

    @property
    def summary(self) -> str:
        return self.reason or ", ".join(finding.rule for finding in self.findings)


class Report(NamedTuple):
    """What the reports show of the whole drill."""

    result: str
    reason: str
    command: str
    has_probe: bool
    scenarios: Sequence[ScenarioReport]
    unsupported: Sequence[str] = ()
    skipped: Sequence[str] = ()  # the selected scenarios that an unusable baseline has prevented

    @property
    def counts(self) -> dict[str, int]:
        """The number of scenarios with each verdict, without the baseline and the control run."""
        verdicts = [one.verdict for one in self.scenarios if one.has_fault]
        verdicts.extend("not-exercised" for _ in self.skipped)
        return {verdict: verdicts.count(verdict) for verdict in get_args(Verdict)}


def scenario_report(judged: Judged, options: Options, masker: Masker) -> ScenarioReport:
    def safe(entries: Sequence[Entry]) -> list[Entry]:
        return [entry._replace(text=masker.line(entry.text)) for entry in entries]

    run, positions = judged.run, Positions(judged.run)
    marks = [_mark(one, run) for one in judged.findings]
    timeline = sorted([*_entries(run), *marks], key=lambda entry: entry.t)
    is_unusable = not judged.has_fault and bool(unusable(judged) or unserved(run))
    hint = ""
    if is_unusable and not judged.failures:
        found = obstacles(run)
        story = [Entry(one.t, "OBSTACLE", one.text) for one in found]
        story += [one for one in timeline if one.source != "network"][-_LAST_LINES:]
        hint = _remedy(run, found, options)
    else:
        minor = {"WARNING"} if judged.failures else set()
        story = _around_marks(
            [one for one in timeline if not one.is_routine and one.source not in minor],
            _BEFORE_MARK,
            _AFTER_MARK,
        )
    if len(timeline) > _TIMELINE_MAX:
        timeline = _around_marks(timeline, _TIMELINE_MAX // 6, _TIMELINE_MAX // 6)
    # Missing protection is usually the result of any other failure.
    rules = sorted(
        (one.rule for one in judged.failures or judged.findings),
        key=lambda rule: rule == "unprotected",
    )
    is_fix = any(one.api == "fix" for one in run.sent)
    return ScenarioReport(
        name=run.name,
        verdict=judged.verdict,
        reason=judged.reason,
        seconds=run.ended_t,
        findings=[one._replace(text=masker.line(one.text)) for one in judged.findings],
        timeline=safe(timeline),
        story=safe(story),
        advice=hint or (advice(run.name, rules[0], is_fix=is_fix) if rules else ""),
        repeat=masker.masked(options.repeating(run.name)) if judged.has_fault else "",
        real=list(zip((fill.t for fill in positions.fills), positions.after, strict=True)),
        believed=[(one.ended_t, one.position) for one in run.readings if one.position is not None],
        has_fault=judged.has_fault,
        is_decisive=is_unusable or bool(judged.failures),
    )


def unsupported_lines(baseline: Run, masker: Masker) -> list[str]:
    found = unsupported_requests(baseline)
    lines = [masker.line(text) for text in found[:_UNSUPPORTED_MAX]]
    if len(found) > len(lines):
        lines.append(f"and {len(found) - len(lines):,} more")
    return lines


def _remedy(run: Run, found: Sequence[Obstacle], options: Options) -> str:
    explanation = inaction(run, has_history=options.has_stocks or options.past_hours > 0)
    if not found:
        return explanation
    text = remedy(found[0], has_stocks=options.has_stocks)
    # Many programs do without a failed notification or read, and then still need a signal.
    has_survived = bool(run.sent) and not (run.exit and run.exit.code)
    if explanation and has_survived and found[0].kind in {"endpoint", "name"}:
        return f"{text} The obstacle may not be the cause. {explanation}"
    return text


def _mark(finding: Finding, run: Run) -> Entry:
    joint = " begins here. At the end of the scenario," if finding.rule in _LASTING_RULES else ":"
    # A dropped event follows its fill, but the timeline shows the cause before the finding.
    causes = [note.t for note in run.faults if note.t < finding.t + _EVENT_DELAY_S]
    return Entry(
        max([finding.t, *causes]), finding.level.upper(), f"{finding.rule}{joint} {finding.text}"
    )


def _entries(run: Run) -> Iterator[Entry]:
    for source, messages in (("program", run.sent), ("reply", run.received)):
        for one in messages:
            text = f"{one.text} (never arrives)" if one.is_lost else one.text
            if one.request and one.request.kind & Kind.ROUTINE and not one.kind & Kind.ROUTINE:
                text += f" (for {one.request.text})"  # The story leaves out that request.
            yield Entry(one.t, source, text, bool(one.kind & Kind.ROUTINE), one.is_lost)
    yield from (Entry(note.t, "FAULT", note.text) for note in run.faults)
    yield from (Entry(one.t, "network", one.text, is_routine=True) for one in run.obstacles)
    positions = iter(Positions(run).after)
    for update in run.updates:
        held = next(positions).get(update.symbol, Decimal(0)) if update.fill else Decimal(0)
        yield Entry(update.t, "venue", _update_text(update, held))
    previous = ""
    for reading in run.readings:
        belief = f"the program believes that it has {position_text(reading.position or {})}"
        text = reading.error or belief
        if text != previous:
            yield Entry(reading.ended_t, "probe", text, is_routine=bool(reading.error))
        previous = text
    yield from (Entry(note.t, "output", note.text, is_routine=True) for note in run.output)
    if run.exit is not None:
        # The last lines of a program can be read after its exit has been noticed.
        lines_t = [note.t for note in run.output if note.t < run.exit.t + _OUTPUT_DELAY_S]
        text = f"[the program exits with code {run.exit.code}]"
        yield Entry(max([run.exit.t, *lines_t]), "output", text)


def _update_text(update: OrderUpdate, held: Decimal) -> str:
    text = f"order {update.order_id} {update.event}"
    if update.fill:
        return f"{text}: {number_text(update.fill)}, position {held.normalize():+f} {update.symbol}"
    if update.event == "canceled":
        return text
    side = "BUY" if update.sign > 0 else "SELL"
    price = update.price or "market"
    stop = f", stop {update.stop_price}" if update.stop_price else ""
    dormant = ", dormant" if update.is_dormant else ""
    return f"{text}: {side} {number_text(update.qty)} {update.symbol} at {price}{stop}{dormant}"


def _around_marks(entries: Sequence[Entry], before: int, after: int) -> list[Entry]:
    """Keep the entries near a fault or a finding, or else those at both ends."""
    marks = [at for at, entry in enumerate(entries) if entry.source in _MARKS]
    places = {
        at
        for mark in marks or [0, len(entries)]
        for at in range(max(mark - before, 0), min(mark + after + 1, len(entries)))
    }
    kept: list[Entry] = []
    following = min(places, default=0)
    for at in sorted(places):
        if at - following > 2:
            kept.append(Entry(entries[at].t, "...", f"{at - following:,} entries are left out"))
            following = at
        kept += entries[following : at + 1]
        following = at + 1
    return kept
