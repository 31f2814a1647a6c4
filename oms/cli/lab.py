"""`oms lab search`: plays short market days for a user's program until its books are wrong."""

import sys
import time
from pathlib import Path
from typing import Annotated, Final

import typer

from oms.lab.search.day import Day, check_day_path, read_day, write_day
from oms.lab.search.play import Play
from oms.lab.search.program import Program
from oms.lab.search.search import Found, Tally, difference, search, shortest
from oms.lab.search.story import story

LOOK_S: Final = 1.0  # between two lines of progress

app = typer.Typer(
    help="A market in memory: find where a trading program loses count.", no_args_is_help=True
)


@app.callback()
def lab() -> None:
    """Verbs of the lab (docs/lab.md)."""


@app.command("search")
def lab_search(
    program: Annotated[
        Path, typer.Argument(help="A Python file with `trade(client, day)` and `believes()`.")
    ],
    seeds: Annotated[int, typer.Option(min=1, help="Days to play, each another one.")] = 1_000,
    replay: Annotated[
        Path | None, typer.Option(help="Play one day that was found before, and tell it.")
    ] = None,
) -> None:
    """Find the moment at which your trading program loses count.

    Exit code 1 when there is one.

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
            print(f"{played}: asked {tally.checks:,} times, your program always knew what it has")
        else:
            print(
                f"{played}: your program did not fail by itself. Nothing was compared: it has no "
                "function `believes()` that returns its shares by symbol, or it never let itself "
                "be asked"
            )
        return
    print(f"day {tally.days:,} ({found.what.value}): {found.failure}")
    raise typer.Exit(_hand_back(searched, found, day_path))


def _hand_back(program: Program, found: Found, path: Path) -> int:
    """Shorten the day, write it as a file, and print what happens in it."""
    if another := difference(program, found):
        write_day(path, found.day)
        print(
            f"your program does not do the same twice on one day: {another}\n"
            "What decides that is outside of the lab (the date, a file, the order of a set); it "
            f"can only be looked for by you. The day is in {path}"
        )
        return 1
    day = shortest(program, found)
    write_day(path, day)
    print(f"{len(found.day.entries)} entries made {len(day.entries)}; they are in {path}")
    code = _print_story(program, day)
    print(
        f"Mend this one, and search again: it may hide others.\nThe same day once more: "
        f"oms lab search {program.path.name} --replay {path.name}"
    )
    return code


def _print_story(program: Program, day: Day) -> int:
    play = Play(program, day, is_told=True)
    failure = play.run()
    if failure is None:
        print("your program does not fail on this day any more")
        return 0
    print("\n".join(story(play, failure)))
    return 1
