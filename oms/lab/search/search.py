"""Plays days by seed until a program fails, in rounds with different kinds of faults."""

from collections.abc import Callable, Iterator
from dataclasses import dataclass
from itertools import islice, zip_longest
from typing import Final

from oms.lab.search.day import Day, Round, draw_day
from oms.lab.search.play import Play
from oms.lab.search.program import Failure, Program
from oms.lab.search.shorter import shorten

FIRST_DAYS: Final = 40  # in the first turn of each round; each later turn has ten times as many
GROWTH: Final = 10


@dataclass(slots=True)
class Tally:
    """Numbers for the progress display."""

    days: int = 0
    requests: int = 0
    checks: int = 0


@dataclass(frozen=True, slots=True)
class Found:
    """A day on which the program fails."""

    day: Day
    failure: Failure
    what: Round
    requests: list[str]


def search(
    program: Program, days: int, tally: Tally, on_day: Callable[[Tally], None]
) -> Found | None:
    for seed, what in islice(_seeds_and_rounds(), days):
        day = draw_day(seed, what)
        play = Play(program, day)
        failure = play.run()
        tally.days += 1
        tally.requests += len(play.requests)
        tally.checks += play.attention.checks
        if failure is not None:
            return Found(day, failure, what, play.requests)
        on_day(tally)
    return None


def untested(days: int) -> str:
    """A sentence about the kinds of faults that a search of so many days does not reach."""
    missed = [what.value for what in list(Round)[-(-days // FIRST_DAYS) :]]
    if not missed:
        return ""
    missed = [f"{name} together" if name == Round.ALL.value else name for name in missed]
    needed = FIRST_DAYS * len(Round)
    return f"Not tested: {', '.join(missed)}. Use --seeds {needed} or more to include them."


def _seeds_and_rounds() -> Iterator[tuple[int, Round]]:
    """Some days of each round, then more days of each."""
    first, size = 1, FIRST_DAYS
    while True:
        for what in Round:
            for seed in range(first, first + size):
                yield seed, what
        first, size = first + size, size * GROWTH


def difference(program: Program, found: Found) -> str:
    """Play the day again. Returns the first request that differs; "": all are repeated."""
    play = Play(program, found.day)
    play.run()
    both = zip_longest(found.requests, play.requests, fillvalue="nothing")
    for number, (one, other) in enumerate(both, 1):
        if one != other:
            return f"request {number} was {one}, then {other}"
    return ""


def shortest(program: Program, found: Found) -> Day:
    def still_fails(day: Day) -> bool:
        failure = Play(program, day).run()
        return failure is not None and failure.kind == found.failure.kind

    return shorten(found.day, still_fails)
