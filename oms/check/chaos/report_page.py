"""The page of a run: a single HTML file, with light and dark colors.

Called by `oms chaos --report`. Pure. The verdict is first, the command to repeat the run last.
"""

from collections.abc import Sequence
from html import escape
from typing import Final

from oms.check.chaos.kinds import KINDS, Family
from oms.check.chaos.record import RunRecord
from oms.check.chaos.report_charts import STRIP_S, histogram, overview, strip
from oms.testvenue.robots.tally import spread

_OPEN_MINUTES: Final = 12  # further minutes are folded
_FOLD_MINUTES: Final = 10
STYLE: Final = """
:root{color-scheme:light dark;--page:#f5f4f0;--card:#fcfcfb;--ink:#0b0b0b;--soft:#52514e;
--faint:#76746f;--grid:#e4e3dc;--edge:#dbdad3;--rate:#b9c3cf;--p50:#1c5cab;--p99:#6da7ec;
--good:#0b7a2b;--weak:#9a6200;--bad:#c22f2e;--process:#e34948;--power:#4a3aa7;--disk:#eb6834;
--network:#12916a;--pause:#c98500;--clock:#d55181;--client:#3f7d20}
@media (prefers-color-scheme:dark){:root{--page:#111110;--card:#1a1a19;--ink:#fff;--soft:#c3c2b7;
--faint:#98968f;--grid:#2c2c2a;--edge:#33332f;--rate:#4a5766;--p50:#6da7ec;--p99:#2a66ad;
--good:#3fbf62;--weak:#e0a12c;--bad:#f26664;--process:#e66767;--power:#9085e9;--disk:#e07a45;
--network:#22b07f;--pause:#d8a028;--clock:#dd6f97;--client:#77b052}}
*{box-sizing:border-box}
body{margin:0;background:var(--page);color:var(--ink);
font:15px/1.5 system-ui,-apple-system,"Segoe UI",sans-serif}
main{max-width:1200px;margin:0 auto;padding:28px 20px 60px}
header p{max-width:76ch;color:var(--soft);margin:6px 0 0}
.over{font-size:13px;color:var(--faint)}
h1{font-size:30px;line-height:1.2;margin:4px 0 10px;font-weight:650;letter-spacing:-.01em}
h2{font-size:18px;margin:0 0 2px;font-weight:650}
h3{font-size:13px;margin:16px 0 2px;color:var(--soft);font-weight:600}
section p{margin:0 0 10px;color:var(--soft);max-width:80ch;font-size:14px}
section{background:var(--card);border:1px solid var(--edge);border-radius:10px;
padding:18px 20px;margin-top:18px}
.sign{display:inline-grid;place-items:center;width:34px;height:34px;border-radius:50%;
color:var(--card);font-size:20px;margin-right:12px;vertical-align:3px}
.sign.good{background:var(--good)}.sign.weak{background:var(--weak)}.sign.bad{background:var(--bad)}
.tiles{display:grid;grid-template-columns:repeat(auto-fit,minmax(130px,1fr));gap:14px}
.tile b{display:block;font-size:26px;font-weight:650;line-height:1.2}
.tile span{color:var(--soft);font-size:13px}
.pair{display:grid;grid-template-columns:minmax(0,1fr) minmax(0,1fr);gap:18px}
@media (max-width:900px){.pair{grid-template-columns:minmax(0,1fr);gap:0}}
.wide,.tall{overflow:auto}.wide svg{min-width:820px}.tall{max-height:330px}
svg{display:block;width:100%;height:auto}
table{border-collapse:collapse;width:100%;font-size:13px;font-variant-numeric:tabular-nums}
td,th{text-align:left;padding:3px 14px 3px 0;border-bottom:1px solid var(--grid);
vertical-align:top}
th{color:var(--soft);font-weight:600;position:sticky;top:0;background:var(--card)}
.small{width:auto}.facts td:first-child{color:var(--soft);white-space:nowrap}
.list td{white-space:nowrap}.list td:last-child{white-space:normal}
.tall td:first-child{white-space:nowrap}.tall td:last-child,.small td:last-child{text-align:right}
code{font:13px ui-monospace,SFMono-Regular,Menlo,monospace}
summary{cursor:pointer;color:var(--soft);font-size:14px;margin-top:6px}
.legend{display:flex;flex-wrap:wrap;gap:4px 16px;font-size:13px}
.key{display:inline-block;width:10px;height:10px;border-radius:3px;margin-right:6px}
i.p50,circle.p50{background:var(--p50);fill:var(--p50)}
i.p99,circle.p99{background:var(--p99);fill:var(--p99)}
svg text{font-size:11px;fill:var(--faint);font-family:inherit}
svg .label{fill:var(--soft)}svg .name{fill:var(--ink);font-size:11.5px}
svg .strong{fill:var(--ink);font-weight:600}
svg .halo{paint-order:stroke;stroke:var(--card);stroke-width:4px}
.grid{stroke:var(--grid);stroke-width:1}.mark{stroke:var(--soft);stroke-width:1}
.rate{fill:var(--rate)}
.line{fill:none;stroke-width:1.8;stroke-linejoin:round}
.line.p50{stroke:var(--p50)}.line.p99{stroke:var(--p99)}
.band{opacity:.13}.lead{fill:none;stroke-width:1.2}
.f-process{--own:var(--process)}.f-power{--own:var(--power)}.f-disk{--own:var(--disk)}
.f-network{--own:var(--network)}.f-pause{--own:var(--pause)}.f-clock{--own:var(--clock)}
.f-client{--own:var(--client)}
[class*="f-"]{fill:var(--own);background:var(--own)}path[class*="f-"]{stroke:var(--own)}
path.lead{fill:none}
"""


def page(record: RunRecord) -> str:
    parts = [
        _header(record),
        _tiles(record),
        _overview(record),
        f'<div class="pair">{_failovers(record)}{_kinds(record)}</div>',
        _minutes(record),
        _every_fault(record),
        _repeat_command(record),
    ]
    return (
        '<!DOCTYPE html>\n<html lang="en"><head><meta charset="utf-8">'
        '<meta name="viewport" content="width=device-width, initial-scale=1">'
        f"<title>Quorate chaos, seed {record.seed}</title><style>{STYLE}</style></head>"
        f"<body><main>{''.join(parts)}</main></body></html>\n"
    )


def _header(record: RunRecord) -> str:
    if record.broken:
        kind, sign, verdict = "bad", "✕", "A guarantee was violated"
    elif record.proves_nothing:
        kind, sign, verdict = "weak", "!", "Inconclusive: no violation, but too little evidence"
    else:
        kind, sign, verdict = "good", "✓", "Nothing lost, nothing duplicated, nothing reordered"
    reasons = "".join(f"<li>{escape(one)}</li>" for one in [*record.broken, *record.proves_nothing])
    what = "power cuts" if not record.why_no_power else "no power cuts"
    return (
        f'<header><p class="over">Quorate · oms chaos</p>'
        f'<h1><span class="sign {kind}">{sign}</span>{verdict}</h1>'
        f"<p>A venue of {record.nodes} nodes traded for {_duration(record.trading_s)} while "
        f"{sum(record.faults.values()):,} faults were injected ({what} included). Every "
        "message that a client sent or received was recorded, and checked afterwards against the "
        "committed log by a program that shares no trading or session logic with the venue.</p>"
        + (f"<ul>{reasons}</ul>" if reasons else "")
        + "</header>"
    ).replace("(no power cuts included)", f"(no power cuts: {escape(record.why_no_power)})")


def _tiles(record: RunRecord) -> str:
    shown = [
        ("orders acknowledged", record.acknowledged),
        ("lost", record.lost),
        ("duplicated", record.duplicated),
        ("reordered", record.reordered),
        ("processes killed", record.kills),
        ("power cuts", record.power_cuts),
        ("in flight at a fault, resolved", record.unknown_resolved),
    ]
    tiles = "".join(
        f'<div class="tile"><b>{value:,}</b><span>{name}</span></div>' for name, value in shown
    )
    return f'<section class="tiles">{tiles}</section>'


def _overview(record: RunRecord) -> str:
    legend = (
        '<p class="legend"><span><i class="key p50"></i>p50</span>'
        '<span><i class="key p99"></i>p99</span>'
        + "".join(
            f'<span><i class="key f-{family.value}"></i>{family.value}</span>' for family in Family
        )
        + "</p>"
    )
    drawing = overview(record.seconds, record.marks, record.trading_s)
    return (
        "<section><h2>Timeline</h2><p>Latency is measured at the clients, from sending an "
        "order to its acknowledgment, and is plotted when that arrives. Each tick is a fault.</p>"
        f'{legend}<div class="wide">{drawing}</div></section>'
    )


def _failovers(record: RunRecord) -> str:
    values = record.failover_ms
    if not values:
        none = "<p>No leader was killed while a majority was running.</p>"
        return f"<section><h2>Failovers</h2>{none}</section>"
    lines = spread(values)
    rows = "".join(f"<tr><td>{name}</td><td>{ms:,.1f} ms</td></tr>" for name, ms in lines.items())
    shown = {name: value for name, value in lines.items() if name != "max"}
    return (
        f"<section><h2>Failovers: {len(values)}</h2><p>From the failure of a leader to the first "
        "order that another one accepted.</p>"
        f'{histogram(values, shown)}<table class="small">{rows}</table></section>'
    )


def _kinds(record: RunRecord) -> str:
    rows = "".join(
        f'<tr><td><i class="key f-{kind.family.value}"></i>{name}</td>'
        f"<td>{escape(kind.line)}</td><td>{record.faults[name]:,}</td></tr>"
        for name, kind in KINDS.items()
        if name in record.faults
    )
    return (
        f"<section><h2>Faults: {sum(record.faults.values()):,}</h2>"
        f'<div class="tall"><table><tr><th>fault</th><th>description</th><th>count</th></tr>{rows}'
        "</table></div></section>"
    )


def _minutes(record: RunRecord) -> str:
    count = max(1, -(-len(record.seconds) // STRIP_S))
    strips = [
        f'<h3>{minute}:00</h3><div class="wide">'
        f"{strip(record.seconds, record.marks, minute * STRIP_S)}</div>"
        for minute in range(count)
    ]
    return (
        "<section><h2>Minute by minute</h2><p>A band lasts from the fault until the processes are "
        "restarted. Hover over a band or a name for details.</p>"
        f"{''.join(_folded(strips))}</section>"
    )


def _folded(strips: Sequence[str]) -> list[str]:
    if len(strips) <= _OPEN_MINUTES:
        return list(strips)
    return [
        f"<details{'' if at else ' open'}><summary>Minutes {at} to "
        f"{min(at + _FOLD_MINUTES, len(strips))}</summary>"
        f"{''.join(strips[at : at + _FOLD_MINUTES])}</details>"
        for at in range(0, len(strips), _FOLD_MINUTES)
    ]


def _every_fault(record: RunRecord) -> str:
    rows = "".join(
        f'<tr><td>{number}</td><td>{mark.from_s:,.1f} s</td><td><i class="key f-{mark.family}"></i>'
        f"{mark.name}</td><td>{escape(mark.told)}</td></tr>"
        for number, mark in enumerate(record.marks, 1)
    )
    return (
        "<section><h2>Every fault</h2><details><summary>Show the list</summary>"
        '<table class="list"><tr><th></th><th>at</th><th>fault</th><th>what happened</th></tr>'
        f"{rows}</table></details></section>"
    )


def _repeat_command(record: RunRecord) -> str:
    in_flight = record.in_flight
    with_orders = sum(1 for count in in_flight if count)
    facts = [
        ("command", f"<code>{escape(record.command)}</code>"),
        ("seed", f"{record.seed}"),
        ("ended", escape(record.ended)),
        ("machine", escape(record.machine)),
        ("violations of other kinds", f"{record.other_violations:,}"),
        ("times at which processes were killed", f"{len(in_flight):,}"),
        ("of these with orders in flight", f"{with_orders:,}, {sum(in_flight):,} orders in all"),
        ("networks", escape(record.networks)),
        (
            "disks",
            escape(record.why_no_power)
            or "a file system for each node that discards unsynced writes",
        ),
    ]
    rows = "".join(f"<tr><td>{name}</td><td>{value}</td></tr>" for name, value in facts)
    return (
        "<section><h2>Run details</h2>"
        f'<table class="facts">{rows}</table><p>The seed decides the order and timing of the '
        "faults, and what a disk keeps. The histories and the log are next to this run&rsquo;s "
        "<code>run.json</code>: <code>oms check histories log.raw</code> checks them again.</p>"
        "</section>"
    )


def _duration(seconds: float) -> str:
    return f"{seconds / 60:.1f} minutes" if seconds >= 90 else f"{seconds:.0f} seconds"
