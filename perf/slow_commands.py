"""The CPU time of the commands that read a whole day from the log or the reporting database.

`bench_width.py --commands` calls it. A production venue gets a small day of orders, an
eighth of them by FIX, which then grows to a large one. The commands run against the idle venue.
Another build runs them in turn on the same data, and must write the same bytes.
"""

import contextlib
import hashlib
import os
import statistics
import subprocess
from collections.abc import Sequence
from pathlib import Path
from typing import Final, NamedTuple

from perf.builds_in_turn import OWN, NoFigure, spread
from perf.figures import progress
from perf.flows import members
from perf.flows.member_rounds import BY_OUCH, MemberVenue, Place
from perf.started_venue import started_venue

ORDERS: Final = {"small": 20_000, "large": 300_000}
COMMANDS: Final = (
    "log events",
    "log export --out log.jsonl",
    "fix log M1",
    "report orders",
    "report orders --out orders.parquet",
    "report check",
)
_ORDERS_PER_PLAN: Final = 20_000
_PLACES: Final = (*BY_OUCH, Place("fix"), *BY_OUCH * 6)


class Done(NamedTuple):
    """A command's CPU time, and a digest of its output."""

    cpu_s: float
    digest: bytes


def measure_commands(*, rounds: int, seed: int, beside: Path | None) -> dict[str, object]:
    """Return the figures of each command for each input. Raises: NoFigure."""
    config, plans = members.production_config(), members.plans_of(_ORDERS_PER_PLAN, seed=seed)
    builds = [OWN] if beside is None else [OWN, beside]
    figures: dict[str, object] = {}
    with started_venue(OWN, config) as venue, contextlib.ExitStack() as stack:
        members.set_production_limits(venue)
        traders, sent = MemberVenue(venue, config, stack), 0
        for size, orders in ORDERS.items():
            while sent < orders:
                traders.saturate(_PLACES, plans)
                sent += _ORDERS_PER_PLAN
            figures[size] = {
                command: _in_turn(builds, venue.folder.path, command, rounds)
                for command in COMMANDS
            }
    return figures


def _in_turn(builds: Sequence[Path], data: Path, command: str, rounds: int) -> dict[str, object]:
    times: list[list[float]] = []
    for number in range(rounds):
        done = {build: _run(build, data, command) for build in builds[:: -1 if number % 2 else 1]}
        if len({one.digest for one in done.values()}) > 1:
            raise NoFigure(f"the builds have written different bytes for `oms {command}`")
        times.append([done[build].cpu_s for build in builds])
    medians = (round(statistics.median(column), 2) for column in zip(*times, strict=True))
    figures: dict[str, object] = dict(zip(("cpu_s", "other_cpu_s"), medians, strict=False))
    if len(builds) > 1:
        figures["ratio"] = spread([own / other for own, other in times])
    progress(f"oms {command}: {figures}")
    return figures


def _run(build: Path, data: Path, command: str) -> Done:
    """Unbuffered output would measure the system calls, so a Python setting for it is removed."""
    words = [str(build / ".venv/bin/oms"), *command.split(), "--data", str(data)]
    environment = {**os.environ, "PYTHONPATH": str(build), "PYTHONUNBUFFERED": ""}
    printed, before = data.with_name("printed"), os.times()
    with printed.open("wb") as file:
        done = subprocess.run(
            words,
            cwd=data.parent,
            env=environment,
            stdout=file,
            stderr=subprocess.PIPE,
            check=False,
        )
    after = os.times()
    if done.returncode:
        raise NoFigure(f"`oms {command}` of {build} has failed: {done.stderr.decode()}")
    written = data.with_name(command.partition("--out ")[2] or printed.name)
    with written.open("rb") as result:
        digest = hashlib.file_digest(result, "sha256").digest()
    written.unlink()
    user_s = after.children_user - before.children_user
    return Done(user_s + after.children_system - before.children_system, digest)
