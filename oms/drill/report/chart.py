"""Draws a scenario's real and believed position over time, with the fault and the finding marked.

Horizontal coordinates are percentages, so the text keeps its size at every width of the page.
"""

from collections.abc import Iterator, Sequence
from decimal import Decimal
from html import escape
from typing import Final

from oms.drill.report.content import ScenarioReport
from oms.drill.verdict.positions import number_text
from oms.drill.verdict.record import Position

_TOP, _BOTTOM, _HEIGHT = 44, 140, 166
_TIME_STEPS_S: Final = (0.1, 0.2, 0.5, 1, 2, 5, 10, 20, 60, 120, 600)
_TIME_LABELS_MAX: Final = 6
_LABEL_HEIGHT: Final = 14


def charts(scenario: ScenarioReport) -> str:
    """Return one chart for each symbol in which the program had or believed a position."""
    symbols = {symbol for _, held in (*scenario.real, *scenario.believed) for symbol in held}
    return "".join(_Chart(scenario, symbol).html() for symbol in sorted(symbols))


class _Chart:
    def __init__(self, scenario: ScenarioReport, symbol: str) -> None:
        self._scenario, self._symbol = scenario, symbol
        self._real = self._steps([(0.0, {}), *scenario.real])
        self._believed = self._steps(scenario.believed)
        self._levels = sorted({qty for _, qty in (*self._real, *self._believed)})
        # A long wait in which nothing changes would squeeze the events into one corner.
        times = [t for t, _ in (*self._real, *self._believed)] + [one.t for one in scenario.story]
        self._seconds = max(min(scenario.seconds, max(times) * 1.5), 0.1)

    def html(self) -> str:
        title = f"Position in {escape(self._symbol)}"
        legend = '<span><i class="key real"></i>At the venue</span>'
        if self._believed:
            legend += '<span><i class="key believed"></i>As the program believes</span>'
        shapes = [
            *self._axes(),
            *self._marks(),
            *self._line(self._real, "real"),
            *self._line(self._believed, "believed"),
        ]
        return (
            f'<h3>{title}</h3><div class="legend">{legend}</div><div class="chart">'
            f'<svg role="img" aria-label="{title}" style="height:{_HEIGHT}px">'
            f"{''.join(shapes)}</svg></div>"
        )

    def _steps(self, positions: Sequence[tuple[float, Position]]) -> list[tuple[float, Decimal]]:
        steps: list[tuple[float, Decimal]] = []
        for t, position in positions:
            qty = position.get(self._symbol, Decimal(0))
            if not steps or steps[-1][1] != qty:
                steps.append((t, qty))
        return steps

    def _x(self, t: float) -> str:
        return f"{min(t / self._seconds, 1):.2%}"

    def _y(self, qty: Decimal) -> int:
        lowest, highest = self._levels[0], self._levels[-1]
        return round(_BOTTOM - (qty - lowest) / (highest - lowest) * (_BOTTOM - _TOP))

    def _axes(self) -> Iterator[str]:
        free_y = 0
        for qty in reversed(self._levels):
            if (y := self._y(qty)) >= free_y:
                yield f'<line class="grid" x2="100%" y1="{y}" y2="{y}"/>'
                yield f'<text x="-6" y="{y + 4}" text-anchor="end">{number_text(qty)}</text>'
                free_y = y + _LABEL_HEIGHT
        fitting = (step for step in _TIME_STEPS_S if self._seconds / step <= _TIME_LABELS_MAX)
        step = next(fitting, self._seconds)
        for number in range(int(self._seconds / step) + 1):
            t = number * step
            yield f'<text x="{self._x(t)}" y="{_HEIGHT - 6}" text-anchor="middle">{t:g} s</text>'

    def _marks(self) -> Iterator[str]:
        marks = [(one.t, "fault", "fault") for one in self._scenario.story if one.source == "FAULT"]
        marks += [(one.t, one.level, one.rule) for one in self._scenario.findings[:1]]
        for row, (t, style, label) in enumerate(marks):
            x, y = self._x(t), 4 + row * _LABEL_HEIGHT
            side = 'dx="-5" text-anchor="end"' if t > self._seconds / 2 else 'dx="5"'
            yield f'<line class="moment {style}" x1="{x}" x2="{x}" y1="{y}" y2="{_BOTTOM + 5}"/>'
            yield f'<text class="halo moment {style}" x="{x}" y="{y + 10}" {side}>{label}</text>'

    def _line(self, steps: list[tuple[float, Decimal]], style: str) -> Iterator[str]:
        for at, (t, qty) in enumerate(steps):
            next_t, next_qty = steps[at + 1] if at + 1 < len(steps) else (self._seconds, qty)
            x, y = self._x(next_t), self._y(qty)
            yield f'<line class="{style}" x1="{self._x(t)}" x2="{x}" y1="{y}" y2="{y}"/>'
            yield f'<line class="{style}" x1="{x}" x2="{x}" y1="{y}" y2="{self._y(next_qty)}"/>'
