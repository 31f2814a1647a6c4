"""Another build beside this one: one program, each build's own interpreter and venue, in turn.

`bench_wire.py` calls `in_turn`, and other programs use `compare`. A build is a checkout with its
own `.venv`.
Promises: only the product is of the other build, the program that measures is this one; whatever
else the machine does meets both alike, and what is compared are the pairs of one round.
"""

import json
import os
import statistics
import subprocess
import sys
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import Final

from perf.figures import progress
from perf.host_usage import HOST_CPU
from perf.stolen_time import STOLEN

OWN: Final = Path(__file__).resolve().parent.parent

Run = dict[str, float]


class NoFigure(Exception):
    """A build did not measure."""


def in_turn(
    program: Path,
    options: Sequence[str],
    other: Path,
    *,
    rounds: int,
    read: Callable[[dict[str, object]], Run],
) -> dict[str, object]:
    """Run `program` with `options` in both builds, `rounds` times; `read` takes what is compared
    out of the JSON that it prints. Medians of each, and of ours to theirs. Raises: NoFigure.
    """
    pairs: list[tuple[Run, Run]] = []
    for number in range(rounds):
        builds = (OWN, other) if number % 2 == 0 else (other, OWN)
        runs = {build: read(_measure(program, options, build)) for build in builds}
        pairs.append((runs[OWN], runs[other]))
        progress(f"round {number + 1}/{rounds}: ours {runs[OWN]}, other {runs[other]}")
    return compare(pairs, "ours", "other")


def compare(pairs: Sequence[tuple[Run, Run]], one: str, other: str) -> dict[str, object]:
    """Medians of both, under their names, and of what the first is to the second in each round."""
    names = [name for name in pairs[0][0] if name not in {HOST_CPU, STOLEN}]
    return {
        one: medians([first for first, _ in pairs]),
        other: medians([second for _, second in pairs]),
        f"{one}_to_{other}": {
            name: spread([first[name] / second[name] for first, second in pairs if second[name]])
            for name in names
        },
    }


def _measure(program: Path, options: Sequence[str], build: Path) -> dict[str, object]:
    interpreter = build / ".venv" / "bin" / "python"
    if not interpreter.exists():
        raise NoFigure(f"{build} has no .venv: run scripts/setup there")
    done = subprocess.run(
        [str(interpreter), str(program), *options, "--json"],
        cwd=build,
        env={**os.environ, "PYTHONPATH": str(build)},
        stdout=subprocess.PIPE,
        text=True,
        check=False,
    )
    if done.returncode:
        raise NoFigure(f"{build}: {program.name} ended with {done.returncode}")
    figures: dict[str, object] = json.loads(done.stdout)
    return figures


def medians(runs: Sequence[Run]) -> Run:
    return {name: round(statistics.median(run[name] for run in runs), 1) for name in runs[0]}


def spread(ratios: list[float]) -> str:
    """The median, with the least and the greatest beside it."""
    if not ratios:
        return "none"
    middle, least, most = statistics.median(ratios), min(ratios), max(ratios)
    return f"{middle:.2f} ({least:.2f}..{most:.2f})"


def build_folder(text: str) -> Path:
    """The folder that `--beside` names, for argparse."""
    folder = Path(text).resolve()
    if not (folder / "oms").is_dir():
        sys.exit(f"{folder} is no checkout of this project")
    return folder
