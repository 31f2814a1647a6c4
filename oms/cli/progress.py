"""Shows the progress of long work on stderr; without a terminal a line every few seconds."""

import contextlib
import sys
import time
from collections.abc import Callable, Iterator
from datetime import timedelta
from typing import Final

from rich.console import Console
from rich.progress import BarColumn, Progress, TextColumn

PLAIN_LINE_S: Final = 5.0

OnProgress = Callable[[int, int], None]  # done, of how many


@contextlib.contextmanager
def progress(title: str, unit: str, *, is_estimate: bool = False) -> Iterator[OnProgress]:
    """Show the progress of one task; the total comes with the calls, 0 is unknown.

    With `is_estimate`, the total is marked as approximate.
    """
    first: list[tuple[int, float]] = []  # the first call's amount and time: the rate counts from it

    def rate(done: int) -> float:
        now = time.monotonic()
        if not first:
            first.append((done, now))
        before, began = first[0]
        return (done - before) / max(now - began, 1e-9)

    def amount(done: int, total: int, speed: float) -> str:
        if not total:
            return "..."
        about = "about " if is_estimate and done < total else ""
        per_second = f", {speed:,.0f} {unit}/s" if speed > 0 else ""
        return f"{done:,} of {about}{total:,} {unit}{per_second}"

    if not sys.stderr.isatty():
        shown = [time.monotonic()]

        def print_now_and_then(done: int, total: int) -> None:
            speed, now = rate(done), time.monotonic()
            if now - shown[0] >= PLAIN_LINE_S:
                shown[0] = now
                left = f", {(total - done) / speed:,.0f} s left" if speed and total else ""
                print(f"{title}: {amount(done, total, speed)}{left}", file=sys.stderr)

        yield print_now_and_then
        return
    # Rich's own column for the remaining time forgets the rate whenever the total changes.
    columns = (TextColumn(title), BarColumn(), TextColumn("{task.fields[amount]}"))
    with Progress(*columns, console=Console(stderr=True), transient=True) as bar:
        task = bar.add_task("", total=None, amount="")

        def move_bar(done: int, total: int) -> None:
            speed = rate(done)
            text = amount(done, total, speed)
            if speed > 0 and total:
                text += f", {timedelta(seconds=round(max(total - done, 0) / speed))} left"
            bar.update(task, completed=done, total=total or None, amount=text)

        yield move_bar
