"""Runs one random sequence, and shortens a sequence that has a violation.

The tests and `python -m tests.guarantees` call this module. A job determines its whole sequence.
"""

from itertools import islice
from typing import NamedTuple

from oms.lab.search.shorter import without_chunks
from oms.messages.rule_versions import RULES_KNOWN
from tests.guarantees.dice import Dice
from tests.guarantees.generator import draw_lines, draw_setup
from tests.guarantees.venue import Venue

LENGTH = 100
STATE_EVERY = 34


class Job(NamedTuple):
    seed: str
    rules: int = RULES_KNOWN
    compares: bool = False  # The reference engine runs too.
    upgrades: bool = False  # The first half runs under the previous rule version.
    sells_short: bool = False  # The accounts have little cash, and need collateral.


def run(job, meetings=None):
    """Return the venue after the job's sequence, and the lines of that sequence."""
    dice = Dice(job.seed, sells_short=job.sells_short)
    venue = _open(job, dice, STATE_EVERY, meetings.observe if meetings else None)
    dice.record = venue.record
    lines = []
    for line in islice(draw_lines(dice), LENGTH):
        lines.append(line)
        venue.play(line)
        if job.upgrades and len(lines) == LENGTH // 2:
            lines.append(f"admin rules {job.rules}")
            venue.play(lines[-1])
    venue.finish()
    if meetings:
        meetings.end_sequence()
    return venue, lines


def kinds_in(job, meetings=None):
    venue, _ = run(job, meetings)
    return sorted({violation.kind for violation in venue.violations})


def explain(job, kind):
    """A minimized scenario for the job's violation of that kind."""

    def replay(lines):
        dice = Dice(job.seed, sells_short=job.sells_short)
        venue = _open(job._replace(compares=compares), dice, 1)
        for line in lines:
            venue.play(line)
        venue.finish()
        return venue

    def details(lines):
        return [found.detail for found in replay(lines).violations if found.kind == kind]

    venue, lines = run(job)
    compares = venue.is_broken
    while len(shorter := without_chunks(lines, details)) < len(lines):
        lines = shorter
    for index in range(len(lines)):  # Some lines are needed only for the time that they take.
        quieter = [*lines[:index], "tick", *lines[index + 1 :]]
        if details(quieter):
            lines = quieter
    heading = f"{kind} (sequence {job.seed})\n" + "".join(details(lines)[:1])
    return "".join(f"# {line}\n" for line in heading.splitlines()) + replay(lines).scenario()


def _open(job, dice, state_every, observe=None):
    setup = draw_setup(dice, job.rules - job.upgrades)
    return Venue(
        setup,
        state_every=state_every if job.compares else 0,
        observe=observe,
        upgrades=job.upgrades,
    )
