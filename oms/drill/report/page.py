"""Builds `report.html`, one static page that loads nothing and runs no script.

The exchange of messages is drawn with HTML instead of SVG, so that long messages wrap.
"""

from collections.abc import Sequence
from html import escape
from typing import Final

from oms.check.chaos.report_page import STYLE
from oms.drill.report.chart import charts
from oms.drill.report.content import NO_PROBE, UNSUPPORTED, Entry, Report, ScenarioReport

_HEADINGS: Final = {
    "passed": ("good", "✓", "The program passed the drill"),
    "failed": ("bad", "✕", "The program failed the drill"),
    "inconclusive": ("weak", "?", "The drill is inconclusive"),
}
_POLICY: Final = "default-src 'none'; style-src 'unsafe-inline'"
_ORDER: Final = ("failed", "warning", "passed", "not-exercised")
_STYLE: Final = """
main { max-width: 1000px; overflow-wrap: anywhere }
a { color: inherit }
th { white-space: nowrap }
.failed, .failure, .obstacle { --own: var(--bad) }
.warning { --own: var(--weak) }
.passed { --own: var(--good) }
.not-exercised { --own: var(--soft) }
.fault { --own: var(--power) }
.real { --own: var(--p50) }
.believed { --own: var(--disk) }
.verdict { color: var(--own); font-weight: 600; white-space: nowrap }
.tiles { grid-template-columns: repeat(auto-fit, minmax(110px, 1fr)); margin-bottom: 14px }
.key { background: var(--own) }
pre { margin: 4px 0; padding: 8px 10px; background: var(--page); white-space: pre-wrap }
.chart { padding: 0 16px 0 48px }
.chart svg { overflow: visible }
line.real { stroke: var(--own); stroke-width: 4; stroke-linecap: round }
line.believed { stroke: var(--own); stroke-width: 2; stroke-dasharray: 6 3 }
line.moment { stroke: var(--own); stroke-width: 1.5 }
svg text.moment { fill: var(--own); font-weight: 600 }
.exchange { display: grid; grid-template-columns: 48px minmax(0, 1fr); font-size: 13px }
.exchange > span { padding-top: 6px; color: var(--soft); font-size: 11px }
.exchange > div { padding: 4px 0; border: solid var(--rate); border-width: 0 3px }
.exchange > .ends { display: flex; justify-content: space-between; border: 0; font-weight: 600 }
.exchange p { position: relative; max-width: none; margin: 0; padding: 2px 12px; font-size: 13px }
p.program, p.reply { border-bottom: 1.5px solid; color: var(--ink) }
p.reply { text-align: right }
p.program::after, p.reply::after {
  content: ""; position: absolute; bottom: -6px; border: 5px solid transparent }
p.program::after { right: -5px; border-left: 9px solid }
p.reply::after { left: -5px; border-right: 9px solid }
.exchange p.lost { border-bottom-style: dashed; color: var(--power) }
.exchange p.lost::after { display: none }
.exchange :is(p.venue, p.probe, p.output) {
  width: fit-content; max-width: 85%; background: var(--page) }
.exchange p.venue { margin-left: auto; color: var(--p50) }
.exchange :is(p.fault, p.failure, p.warning, p.obstacle) {
  margin: 0 8px; border: 1.5px solid; border-radius: 6px; color: var(--own); font-weight: 600;
  text-align: center }
@media (max-width: 600px) {
  main { padding: 16px 8px } section { padding: 14px 10px } h1 { font-size: 22px } }
"""


def page(report: Report) -> str:
    style, sign, heading = _HEADINGS[report.result]
    remarks = [f"The reason is that {report.reason}."] if report.reason else []
    if not report.has_probe:
        remarks.append(NO_PROBE)
    ranked = sorted(
        report.scenarios, key=lambda one: (not one.is_decisive, _ORDER.index(one.verdict))
    )
    return "\n".join(
        [
            '<!doctype html><html lang="en"><meta charset="utf-8">',
            '<meta name="viewport" content="width=device-width, initial-scale=1">',
            f'<meta http-equiv="Content-Security-Policy" content="{_POLICY}">',
            f"<title>{heading}</title><style>{STYLE}{_STYLE}</style><main><header>",
            f'<div class="over">oms drill: <code>{escape(report.command)}</code></div>',
            f'<h1><span class="sign {style}" aria-hidden="true">{sign}</span>{heading}</h1>',
            *(f"<p>{escape(remark)}</p>" for remark in remarks),
            "</header>",
            _overview(report),
            _unsupported(report.unsupported),
            *(_section(one) for one in ranked if one.timeline),
            "</main></html>",
        ]
    )


def _overview(report: Report) -> str:
    tiles = "".join(
        f'<div class="tile"><b>{count}</b><span>{verdict}</span></div>'
        for verdict, count in report.counts.items()
    )
    rows = []
    for one in report.scenarios:
        name = f'<a href="#{one.name}">{one.name}</a>' if one.timeline else one.name
        rows.append(
            f"<tr><td>{name}</td><td>{_verdict(one)}</td><td>{escape(one.summary)}</td></tr>"
        )
    return (
        f'<section><div class="tiles">{tiles}</div><table class="list">'
        f"<tr><th>Scenario</th><th>Verdict</th><th>Reason</th></tr>"
        f"{''.join(rows)}</table></section>"
    )


def _unsupported(lines: Sequence[str]) -> str:
    if not lines:
        return ""
    listed = _text("\n".join(lines))
    return f"<section><h2>Unsupported requests</h2><p>{UNSUPPORTED}</p>{listed}</section>"


def _verdict(scenario: ScenarioReport) -> str:
    return f'<span class="verdict {scenario.verdict}">{scenario.verdict}</span>'


def _section(scenario: ScenarioReport) -> str:
    parts = [f'<section id="{scenario.name}"><h2>{scenario.name}: {_verdict(scenario)}</h2>']
    parts += [f"<p><b>{one.rule}:</b> {escape(one.text)}</p>" for one in scenario.findings]
    parts += [f"<p>{escape(text)}</p>" for text in (scenario.reason, scenario.advice) if text]
    pictures = f"{charts(scenario)}<h3>Messages</h3>{_exchange(scenario.story)}"
    if scenario.findings or scenario.is_decisive:
        parts.append(pictures)
        if scenario.repeat:
            parts.append(f"<h3>Repeat this scenario</h3>{_text(scenario.repeat)}")
    else:
        parts.append(f"<details><summary>Position and messages</summary>{pictures}</details>")
    lines = "\n".join(f"{one.t:7.3f}  {one.source:8} {one.text}" for one in scenario.timeline)
    parts.append(f"<details><summary>Timeline with the program's output</summary>{_text(lines)}")
    return "".join(parts) + "</details></section>"


def _exchange(entries: Sequence[Entry]) -> str:
    rows = ['<span>Time</span><div class="ends"><span>Program</span><span>Venue</span></div>']
    for entry in entries:
        style = entry.source.lower() + (" lost" if entry.is_lost else "")
        text = f"Fault: {entry.text}" if entry.source == "FAULT" else entry.text
        rows.append(f'<span>{entry.t:.3f}</span><div><p class="{style}">{escape(text)}</p></div>')
    return f'<div class="exchange">{"".join(rows)}</div>'


def _text(text: str) -> str:
    return f"<pre><code>{escape(text)}</code></pre>"
