"""Lines, grids and scales for SVG drawings, which CSS classes color. Pure."""

import math
from collections.abc import Callable, Iterator, Sequence
from html import escape
from typing import Final

WIDTH: Final = 1120
LEFT: Final = 74
RIGHT: Final = 10
_STEPS: Final = (1, 2, 2.5, 5)

Scale = Callable[[float], float]


def line(points: Sequence[tuple[float, float]], gap: float, name: str) -> Iterator[str]:
    """Draw a line, broken where two points are further apart than `gap`."""
    run: list[tuple[float, float]] = []
    for point in [*points, (math.inf, 0.0)]:
        if run and point[0] - run[-1][0] > gap:
            if len(run) == 1:
                at, y = run[0]
                yield f'<circle class="{name}" cx="{at:.1f}" cy="{y:.1f}" r="2"/>'
            else:
                path = " ".join(f"{at:.1f},{y:.1f}" for at, y in run)
                yield f'<polyline class="line {name}" points="{path}"/>'
            run = []
        run.append(point)


def grid(
    y: Scale,
    values: Sequence[float],
    left: float,
    right: float = WIDTH - RIGHT,
    *,
    text: Callable[[float], str] = "{:,.0f}".format,
) -> Iterator[str]:
    for value in values:
        yield (
            f'<line class="grid" x1="{left}" x2="{right}" y1="{y(value):.1f}" y2="{y(value):.1f}"/>'
            f'<text class="tick" x="{left - 8}" y="{y(value) + 3.5:.1f}" '
            f'text-anchor="end">{text(value)}</text>'
        )


def time_axis(
    x: Scale, from_s: float, to_s: float, y: float, label: Callable[[float], str] | None = None
) -> Iterator[str]:
    """Label the time axis in steps that fit its length."""
    step = next(
        (step for step in (10, 30, 60, 120, 300, 600, 1800, 3600) if (to_s - from_s) / step <= 14),
        7200,
    )
    at = math.ceil(from_s / step) * step
    while at <= to_s:
        side = "middle" if at < to_s - step / 4 else "end"
        yield (
            f'<text class="tick" x="{x(at):.1f}" y="{y + 8:.1f}" text-anchor="{side}">'
            f"{(label or clock)(at)}</text>"
        )
        at += step


def anchor_of(label: str, x: float) -> str:
    """A label of the time axis is centered, unless it would then leave the drawing."""
    return "middle" if x < WIDTH - max(40, 4 * len(label)) else "end"


def svg(width: float, height: float, parts: Sequence[str], name: str) -> str:
    return (
        f'<svg viewBox="0 0 {width:.0f} {height:.0f}" role="img" aria-label="{escape(name)}">'
        + "".join(parts)
        + "</svg>"
    )


def across(from_s: float, to_s: float) -> Scale:
    """A scale that converts a time to its x."""
    return lambda value: LEFT + (value - from_s) / (to_s - from_s) * (WIDTH - LEFT - RIGHT)


def down(most: float, height: float, top: float, least: float = 0.0) -> Scale:
    """A scale that converts a value to its y; the highest is on top."""
    return lambda value: top + height * (1 - (value - least) / (most - least))


def nice(value: float) -> float:
    """Round up to the next of 1, 2, 2.5, 5, 10 ..."""
    power = 10.0 ** math.floor(math.log10(max(value, 1.0)))
    return next((step * power for step in _STEPS if step * power >= value), 10 * power)


def round_values(most: float, least: float = 0.0) -> list[float]:
    """Three or four round values that include `least` and `most`."""
    step = nice((most - least) / 3)
    first = math.floor(least / step)
    return [step * number for number in range(first, max(first + 1, math.ceil(most / step)) + 1)]


def clock(at_s: float) -> str:
    """Format as minutes and seconds."""
    return f"{int(at_s) // 60}:{int(at_s) % 60:02d}"
