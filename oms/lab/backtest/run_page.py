"""Shows the result of a backtest as text, and as HTML with a chart for a notebook. Pure.

Every text is escaped, because symbols, parameters and warnings come from users and their files.
Styles are attributes, so that they affect nothing else in the notebook.
"""

import math
from collections.abc import Iterator, Sequence
from datetime import datetime
from html import escape
from typing import Final
from zoneinfo import ZoneInfo

import numpy as np

from oms.admin.trading_day import trading_day
from oms.lab.backtest.terms import Terms
from oms.lab.day_clock import DayClock
from oms.lab.drawing import LEFT, RIGHT, WIDTH, Scale, across, anchor_of, down, svg
from oms.lab.performance import Floats, Nanoseconds, Performance, Summary

_COLORS: Final = ("#2a6fdb", "#d9730d", "#1d9a6c", "#b5449c", "#8a6d3b", "#d43f3a")
_PANEL_GAP: Final = 38
_POINTS: Final = 4_000  # evenly spaced, besides the fills
_TIME_STEPS_S: Final = (1, 2, 5, 10, 30, 60, 120, 300, 600, 1_800, 3_600, 7_200, 21_600, 86_400)
_NS: Final = 1_000_000_000
_WARNING_STYLE: Final = (
    "margin:4px 0;padding:8px 12px;border-left:4px solid #c00;background:#fde8e8;color:#600"
)


def figures(summary: Summary, terms: Sequence[Terms]) -> list[tuple[str, str]]:
    """The summary as pairs of a label and a text."""
    markouts = summary.markout_1s_bps, summary.markout_10s_bps
    passive = "none" if math.isnan(summary.passive_share) else f"{summary.passive_share:.0%}"
    short, long = ("none" if math.isnan(one) else f"{one:+.2f} bps" for one in markouts)
    money_text = _coin_text if terms[0].inverse else _money_text
    return [
        ("profit", money_text(summary.profit)),
        ("fees", money_text(summary.fees)),
        ("turnover", money_text(summary.turnover)),
        ("drawdown", money_text(summary.drawdown)),
        ("final position", f"{summary.position:,.12g}"),
        ("largest position", f"{summary.largest_position:,.12g}"),
        ("orders", f"{summary.orders:,}"),
        ("fills", f"{summary.fills:,}"),
        ("passive fills", passive),
        ("markout after 1 s", short),
        ("markout after 10 s", long),
    ]


def _money_text(amount: float) -> str:
    return f"{amount:,.2f}" if not amount or abs(amount) >= 0.1 else f"{amount:.3g}"


def _coin_text(amount: float) -> str:
    return f"{amount:,.8f}"


def as_text(
    title: str, summary: Summary, warnings: Sequence[str], terms: Sequence[Terms], *, start: str
) -> str:
    pairs = figures(summary, terms)
    width = max(len(text) for _, text in pairs)
    lines = [f"  {label:<20}{text:>{width}}" for label, text in pairs]
    lines += [f"  {one}" for one in _settings(terms, start)]
    return "\n".join([title, *lines, *(f"Warning: {one}." for one in warnings)])


def as_html(
    title: str, summary: Summary, warnings: Sequence[str], terms: Sequence[Terms], *,
    start: str, drawing: str, report: str,
) -> str:  # fmt: skip
    alerts = "".join(
        f'<div role="alert" style="{_WARNING_STYLE}"><b>Warning:</b> {escape(one)}.</div>'
        for one in warnings
    )
    cells = "".join(
        f'<div><div style="font-size:85%;opacity:.75">{label}</div><b>{text}</b></div>'
        for label, text in figures(summary, terms)
    )
    stated = "<br/>".join(map(escape, _settings(terms, start)))
    details = f"<details><summary>Replay report</summary><pre>{escape(report)}</pre></details>"
    # The classes keep the notebook from reading text between dollar signs as a formula.
    return (
        f'<div class="tex2jax_ignore mathjax_ignore" style="max-width:{WIDTH}px">'
        f"<p><b>{escape(title)}</b></p>{alerts}"
        f'<div style="display:flex;flex-wrap:wrap;gap:8px 24px;margin:8px 0">{cells}</div>'
        f"<p>{stated}</p>{drawing}{details if report else ''}</div>"
    )


def _settings(terms: Sequence[Terms], start: str) -> list[str]:
    return [*([f"started at {start}"] if start else []), *map(str, terms)]


def chart(performance: Performance) -> str:
    """An SVG of the profit, the positions and the midpoints over time."""
    start_ns, end_ns = performance.start_ns, max(performance.end_ns, performance.start_ns + 1)
    even = start_ns + np.linspace(0, end_ns - start_ns, _POINTS).astype(np.int64)
    times_ns = np.union1d(even, performance.fills["time_ns"])
    instruments = performance.instruments
    symbols = [one.symbol for one in instruments]
    midpoints = [one.units.price(one.midpoints.at(times_ns)) for one in instruments]
    label = "Midpoint"
    if len(instruments) > 1:
        label = "Change of the midpoint in percent"
        midpoints = [100 * (one / one[0] - 1) if one[0] else one for one in midpoints]
    panels: tuple[tuple[str, int, list[Floats], list[str]], ...] = (
        ("Profit after fees", 180, [performance.profits(times_ns)], []),
        ("Position", 90, [performance.positions(one, times_ns) for one in instruments], symbols),
        (label, 90, midpoints, symbols),
    )
    x, top = across(0, end_ns - start_ns), _PANEL_GAP - 10
    places = np.array([x(one) for one in (times_ns - start_ns).tolist()])
    parts = [
        '<rect width="100%" height="100%" fill="#fff"/>',
        '<g font-family="sans-serif" font-size="13" fill="#444">',
    ]
    for name, height, lines, names in panels:
        parts += _panel(name, places, lines, names, top=top, height=height)
        top += height + _PANEL_GAP
    parts += _time_axis(x, start_ns, end_ns, performance.time_zone, top - _PANEL_GAP + 20)
    drawing = svg(WIDTH, top + 4, [*parts, "</g>"], "Profit, position and midpoint over time")
    return drawing.replace("<svg ", '<svg xmlns="http://www.w3.org/2000/svg" ', 1)


def _panel(
    title: str, places: Floats, lines: Sequence[Floats], names: Sequence[str], *, top: int,
    height: int,
) -> Iterator[str]:  # fmt: skip
    levels = _levels(min(one.min() for one in lines), max(one.max() for one in lines))
    y = down(levels[-1], height, top, least=levels[0])
    legend = "".join(
        f'<tspan dx="12" fill="{_COLORS[nth % len(_COLORS)]}">{escape(name)}</tspan>'
        for nth, name in enumerate(names)
    )
    yield f'<text x="{LEFT}" y="{top - 10}" font-weight="bold">{title}{legend}</text>'
    for level in levels:
        yield (
            f'<path d="M{LEFT} {y(level):.1f}H{WIDTH - RIGHT}" '
            f'stroke="{"#e2e2e2" if level else "#999"}"/>'
            f'<text x="{LEFT - 8}" y="{y(level) + 4:.1f}" text-anchor="end">{level:,.10g}</text>'
        )
    for nth, values in enumerate(lines):
        color = _COLORS[nth % len(_COLORS)]
        yield f'<path d="{_path(places, values, y)}" fill="none" stroke="{color}"/>'


def _path(places: Floats, values: Floats, y: Scale) -> str:
    """A line of steps. Each column of pixels shows its lowest, its highest and its last value."""
    columns, starts = np.unique(places.astype(np.int64), return_index=True)
    lows, highs = np.minimum.reduceat(values, starts), np.maximum.reduceat(values, starts)
    lasts = values[np.append(starts[1:], len(values)) - 1]
    steps = [
        f"H{column}" + "".join(f"V{y(one):.1f}" for one in ((low, high, last)[2 * (low == high) :]))
        for column, low, high, last in zip(
            columns.tolist(), lows.tolist(), highs.tolist(), lasts.tolist(), strict=True
        )
    ]
    return f"M{LEFT} {y(values[0]):.1f}" + "".join(steps)


def _levels(least: float, most: float) -> list[float]:
    """A few round values that include both limits, of any magnitude."""
    if least == most:
        least, most = least - (abs(least) / 100 or 1), most + (abs(most) / 100 or 1)
    power = 10.0 ** math.floor(math.log10((most - least) / 3))
    step = next(one * power for one in (1, 2, 5, 10) if one * power * 3.001 >= most - least)
    return [step * one for one in range(math.floor(least / step), math.ceil(most / step) + 1)]


def _time_axis(x: Scale, start_ns: int, end_ns: int, zone: str, y: int) -> Iterator[str]:
    clock = DayClock(trading_day(start_ns, zone)[1], zone)
    marks = clock.dated_marks(start_ns, end_ns) or _times_of_day(start_ns, end_ns, zone)
    for time_ns, text in marks.items():
        place = x(time_ns - start_ns)
        yield f'<text x="{place:.1f}" y="{y}" text-anchor="{anchor_of(text, place)}">{text}</text>'
    first, last = clock.reading(start_ns).date(), clock.reading(end_ns).date()
    dates = str(first) if first == last else f"{first} to {last}"
    yield f'<text x="{WIDTH - RIGHT}" y="{y + 17}" text-anchor="end">{dates}, {escape(zone)}</text>'


def _times_of_day(start_ns: int, end_ns: int, zone: str) -> dict[int, str]:
    length_s = (end_ns - start_ns) / _NS
    step_s = next((one for one in _TIME_STEPS_S if length_s / one <= 12), _TIME_STEPS_S[-1])
    form = "%H:%M" if step_s >= 60 else "%H:%M:%S"
    seconds: Nanoseconds = np.arange(
        -(-start_ns // (step_s * _NS)) * step_s, end_ns // _NS + 1, step_s
    )
    return {
        second * _NS: datetime.fromtimestamp(second, ZoneInfo(zone)).strftime(form)
        for second in seconds.tolist()
    }
