#!/usr/bin/env python3
"""Two or more builds of the engine on the same entries, in one process, in turn.

    python perf/compare_builds.py --build OLD.so --build NEW.so --workload FILE [--rounds N]

For changes of a few parts in a hundred, on machines with neighbors. Whole rounds differ by more
than that; but an entry of 256 commands takes some 20 us, and of ten rounds one is nearly always
left alone for so long. So each entry counts with its least time over all rounds, and the figure
is their sum: the same build twice differs by less than one part in a hundred.

A build is a copy of `oms/_core/engine.*.so`. All of them must come to the same digest: exit code 1
when they do not. Wall clock, since the least time is one in which nothing else ran.
"""

import argparse
import gc
import sys
import time
from importlib.machinery import ExtensionFileLoader
from importlib.util import module_from_spec, spec_from_file_location
from pathlib import Path

import numpy as np
import numpy.typing as npt

sys.path.insert(0, str(Path(__file__).resolve().parent.parent))

from oms._core import Engine
from perf.bench_engine import (
    command_offsets,
    first_pass,
    opening,
    pack_entries,
    read_workload,
    start_engine,
)
from perf.client_order_ids import DAY, fix_commands, records_of
from perf.figures import show_stolen_time

Times = npt.NDArray[np.int64]


def load(build: Path) -> type[Engine]:
    """The engine class of a build."""
    name = "oms._core.engine"
    path = str(build.resolve())
    loader = ExtensionFileLoader(name, path)  # The stubs still require a method that was removed.
    spec = spec_from_file_location(name, path, loader=loader)  # type: ignore[arg-type]
    if spec is None or spec.loader is None:
        raise FileNotFoundError(path)
    module = module_from_spec(spec)
    spec.loader.exec_module(module)
    loaded: type[Engine] = module.Engine
    return loaded


def timed(build: type[Engine], before: list[bytes], entries: list[bytes]) -> tuple[Times, int]:
    """Nanoseconds of each entry on a new engine, and the digest in the end."""
    engine = build()
    for index, entry in enumerate(before, 1):
        engine.apply(index, entry)
    gc.collect()
    gc.disable()
    clock = time.perf_counter_ns
    at = [clock()]
    for index, entry in enumerate(entries, len(before) + 1):
        engine.apply(index, entry)
        at.append(clock())
    gc.enable()
    stamps = np.array(at, np.int64)
    return stamps[1:] - stamps[:-1], engine.digest()


def main() -> int:
    """Nanoseconds an operation of each build, and its ratio to the first one."""
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0] if __doc__ else "")
    parser.add_argument("--build", type=Path, action="append", required=True)
    parser.add_argument("--workload", type=Path, required=True)
    parser.add_argument("--rounds", type=int, default=10)
    parser.add_argument("--operations", type=int, default=500_000, help="of the file, at most")
    parser.add_argument("--batch", type=int, default=256, help="commands in one log entry")
    parser.add_argument("--ids", action="store_true", help="send the commands as FIX does")
    asked = parser.parse_args()
    workload = read_workload(asked.workload)
    operations = workload.records[: workload.warm + asked.operations]
    workload = workload._replace(records=operations)
    before = opening(workload, has_ids=asked.ids)
    commands = first_pass(workload, opening(workload)).commands
    if asked.ids:
        commands = records_of(fix_commands(commands, start_engine(before).directory(), DAY))
    cut = command_offsets(commands)[workload.warm]
    before += pack_entries(commands[:cut], asked.batch)
    entries = pack_entries(commands[cut:], asked.batch)
    builds = [load(build) for build in asked.build]
    least: list[Times] = [np.full(len(entries), 1 << 62, np.int64) for _ in builds]
    digests = set()
    for turn in range(asked.rounds):
        for place in range(len(builds)):
            which = (place + turn) % len(builds)
            times, digest = timed(builds[which], before, entries)
            least[which] = np.minimum(least[which], times)
            digests.add(digest)
    for path, times in zip(asked.build, least, strict=True):
        figure = times.sum() / (len(operations) - workload.warm)
        print(f"{figure:7.1f} ns  {times.sum() / least[0].sum():.3f}  {path}")
    show_stolen_time()
    if len(digests) != 1:
        print("the builds came to different digests", file=sys.stderr)
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
