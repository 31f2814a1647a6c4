"""Summarizes rounds in which several cases take turns, and compares their ratios with targets.

The host's speed changes between rounds, so a ratio is the median of the ratios within each round.
"""

import math
from collections.abc import Mapping, Sequence
from statistics import median
from typing import NamedTuple

from perf.builds_in_turn import Run, medians, spread

Round = dict[str, Run]  # The figures by case.


class Ratio(NamedTuple):
    """A figure of one case, divided by the same figure of another, or by `base_figure`."""

    figure: str
    case: str
    base: str
    most: float = math.inf
    least: float = 0
    base_figure: str = ""


def medians_by_case(rounds: Sequence[Round]) -> Round:
    return {case: medians([one[case] for one in rounds]) for case in rounds[0]}


def judge(rounds: Sequence[Round], ratios: Mapping[str, Ratio]) -> tuple[dict[str, str], list[str]]:
    """Return each ratio with its range, and the names of the ratios that miss their targets."""
    texts, missed = {}, []
    for name, ratio in ratios.items():
        base_figure = ratio.base_figure or ratio.figure
        values = [one[ratio.case][ratio.figure] / one[ratio.base][base_figure] for one in rounds]
        texts[name] = spread(values)
        if not ratio.least <= round(median(values), 2) <= ratio.most:
            missed.append(name)
    return texts, missed
