"""`oms lab search`: plays short market days for a user's program until its books are wrong."""

import sys
import time
from pathlib import Path
from typing import Annotated, Final

import typer

from oms.lab.search.day import Day, check_day_path, read_day, write_day
from oms.lab.search.play import Play
from oms.lab.search.program import Program
from oms.lab.search.search import Found, Tally, difference, search, shortest, untested
from oms.lab.search.story import story

LOOK_S: Final = 1.0  # between two lines of progress

app = typer.Typer(help="Test a trading program in a simulated market.", no_args_is_help=True)


@app.callback()
def lab() -> None:
    """Test a trading program in a simulated market."""


@app.command("search")
def lab_search(
    program: Annotated[
        Path,
        typer.Argument(help="A Python file that defines `trade(client, day)` and `believes()`."),
    ],
    seeds: Annotated[
        int, typer.Option(min=1, help="Number of different days to simulate.")
    ] = 1_000,
    replay: Annotated[
        Path | None,
        typer.Option(help="Instead of searching, rerun the day in this .day.json file."),
    ] = None,
) -> None:
    """Find errors in a trading program's position tracking.

    Runs the program on short simulated days with delays, disconnects, day changes and restarts,
    and compares its position with the venue's. The exit code is 1 if the program fails.
    See docs/position-errors.md.

    Example: oms lab search my_bot.py --seeds 10000
    """
    searched = Program(program)
    if replay is not None:
        raise typer.Exit(_print_story(searched, read_day(replay)))
    day_path = program.with_suffix(".day.json")
    check_day_path(day_path)
    tally, begun, said_s = Tally(), time.process_time(), [time.monotonic()]

    def on_day(tally: Tally) -> None:
        if sys.stderr.isatty() and time.monotonic() - said_s[0] >= LOOK_S:
            said_s[0] = time.monotonic()
            print(f"{tally.days:,} days", end="\r", file=sys.stderr)

    found = search(searched, seeds, tally, on_day)
    took_s = time.process_time() - begun
    if found is None:
        played = f"{tally.days:,} days, {tally.requests:,} requests, {took_s:.0f} s"
        if tally.checks:
            print(f"{played}: the position was correct in all {tally.checks:,} checks")
        else:
            print(
                f"{played}: the program did not fail, but its position was never checked. It must "
                "define `believes()`, and be idle long enough for a check."
            )
        if missed := untested(tally.days):
            print(missed)
        return
    print(f"day {tally.days:,} ({found.what.value}): {found.failure}")
    raise typer.Exit(_hand_back(searched, found, day_path))


def _hand_back(program: Program, found: Found, path: Path) -> int:
    """Shorten the day, write it as a file, and print what happens in it."""
    if another := difference(program, found):
        write_day(path, found.day)
        print(
            f"the program is not deterministic, so the day cannot be minimized: {another}\n"
            "Check whether it depends on the real date, a file or the iteration order of a set. "
            f"The complete day is saved in {path}"
        )
        return 1
    day = shortest(program, found)
    write_day(path, day)
    print(
        f"reduced the day from {len(found.day.entries)} to {len(day.entries)} steps, and "
        f"saved it in {path}"
    )
    code = _print_story(program, day)
    print(
        f"Fix this error and search again, because it may hide others.\nTo rerun this day: "
        f"oms lab search {program.path.name} --replay {path.name}"
    )
    return code


def _print_story(program: Program, day: Day) -> int:
    play = Play(program, day, is_told=True)
    failure = play.run()
    if failure is None:
        print("the program no longer fails on this day")
        return 0
    print("\n".join(story(play, failure)))
    return 1
