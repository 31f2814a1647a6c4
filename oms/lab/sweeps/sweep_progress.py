"""Shows how many runs or days of a sweep are finished, as a bar on standard error."""

lazy from rich.progress import BarColumn, TimeElapsedColumn, TimeRemainingColumn

from oms.lab.backtest.progress_line import ProgressLine, is_watched


class SweepBar:
    """`resumed` items were finished by an earlier call, so they do not indicate the speed."""

    def __init__(self, count: int, unit: str, *, progress: bool | None, resumed: int = 0) -> None:
        self._unit = unit
        self._failed = 0
        self._line: ProgressLine | None = None
        if is_watched() if progress is None else progress:
            counts = "{task.completed:,} of {task.total:,} {task.description},"
            times = TimeElapsedColumn(), "elapsed,", TimeRemainingColumn(), "left"
            self._line = ProgressLine(BarColumn(), counts, *times)
            self._task = self._line.tasks.add_task(unit, total=count, completed=resumed)
            self._line.draw()

    def advance(self, *, has_failed: bool = False) -> None:
        self._failed += has_failed
        if self._line is not None:
            failed = f", {self._failed:,} failed" if self._failed else ""
            self._line.tasks.update(self._task, advance=1, description=self._unit + failed)
            self._line.draw_if_due()

    def close(self) -> None:
        if self._line is not None:
            self._line.draw(end="\n")
