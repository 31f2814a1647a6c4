"""Draws a bar of `rich.progress` on standard error, for the loads and sweeps of the lab.

The line is plain text that is rewritten in place, so it works in a terminal, a notebook and a file.
Rich's live display is never started, because it requires ipywidgets in a notebook. No thread keeps
a sweep from forking, and the user's output is not redirected.
"""

import math
import sys
import time
from typing import Final

lazy from rich.console import Console
lazy from rich.progress import Progress, ProgressColumn

_REDRAW_S: Final = 0.1


def is_watched() -> bool:
    """Whether standard error is a terminal or a notebook's cell."""
    stream = sys.stderr
    return type(stream).__module__.startswith("ipykernel") or bool(stream and stream.isatty())


class ProgressLine:
    """Shows the one task that the caller adds to `tasks`."""

    def __init__(self, *columns: str | ProgressColumn) -> None:
        self._console = Console(stderr=True, force_jupyter=False, color_system=None)
        # A run can take longer than the 30 seconds from which rich estimates the speed by default.
        self.tasks = Progress(
            *columns, console=self._console, auto_refresh=False, speed_estimate_period=math.inf
        )
        self._next_s = -math.inf

    def draw_if_due(self) -> None:
        if time.monotonic() >= self._next_s:
            self.draw()

    def draw(self, end: str = "") -> None:
        self._next_s = time.monotonic() + _REDRAW_S
        with self._console.capture() as drawn:
            self._console.print(self.tasks.get_renderable())
        self._write(drawn.get().rstrip(), end)

    def erase(self) -> None:
        self._write("", "\r")

    def _write(self, text: str, end: str) -> None:
        sys.stderr.write(f"\r{text.ljust(self._console.width)}{end}")
        sys.stderr.flush()
