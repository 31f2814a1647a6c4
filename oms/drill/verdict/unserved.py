"""Finds the requests that a real broker might have served, but the drill's venue could not.

A program with such a request has not made its usual decision, even if it has traded something else.
Its drill can therefore fail, but cannot pass (docs/reference/drill-rules.md, Obstacles).
"""

import re
from typing import Final

from oms.drill.verdict.record import Obstacle, Run

_UNKNOWN_SYMBOL: Final = re.compile(r"is not listed|^400 -1121 |\b58=UNKNOWN_INSTRUMENT")
_FRACTION: Final = re.compile(r"qty \S+ (has more than \d+ decimal|must be a whole number)")


def unserved(run: Run) -> list[Obstacle]:
    found = []
    for response in run.received:
        text = response.text
        if response.request is not None:
            text += f" (for {response.request.text})"
        if _UNKNOWN_SYMBOL.search(response.text):
            found.append(Obstacle(response.t, "symbol", f"a symbol is unknown: {text}"))
        elif _FRACTION.search(response.text):
            found.append(
                Obstacle(response.t, "fraction", f"the venue cannot represent a fraction: {text}")
            )
    return found
