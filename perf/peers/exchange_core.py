"""Compares the engine with the order book of exchange-core, on the files of workload.py.

    python perf/peers/exchange_core.py [--rounds 5] [--ops 200000] [--seed 1] [--json]

The two take turns, and each must reproduce the trades in the file's header. The figures are thread
CPU time per operation. exchange-core's book runs without its risk engine and its pipeline, while
the engine's time includes accounts and risk checks. Without Java and Maven, nothing is measured.
"""

import argparse
import contextlib
import json
import subprocess
import sys
from pathlib import Path
from statistics import median
from tempfile import TemporaryDirectory
from typing import Final

sys.path.insert(0, str(Path(__file__).resolve().parent.parent.parent))

from perf import workload
from perf.builds_in_turn import OWN, NoFigure, Run, compare
from perf.figures import progress, show
from perf.peers import java_build
from perf.workloads.families import FAMILIES

SOURCES: Final = Path(__file__).with_name("order_book")
REPLAYS: Final = 7  # The figure of a round is the median of this many replays of the file.
JIT_REPLAYS: Final = 30  # The JVM compiles its code during these replays.
JVM_OPTIONS: Final = ("-XX:+UseSerialGC", "-Xms1g", "-XX:+AlwaysPreTouch")


def main() -> int:
    options = parse_options()
    if not java_build.has_tools():
        return 0
    with TemporaryDirectory() as folder:
        built, pom = Path(folder), SOURCES / "pom.xml"
        version = java_build.build(built, pom=pom, sources=SOURCES, library="exchange-core")
        figures: dict[str, object] = {"exchange_core": version}
        for name in options.workloads:
            file = built / f"{name}.bin"
            with contextlib.redirect_stdout(sys.stderr):
                workload.main([name, str(file), f"--ops={options.ops}", f"--seed={options.seed}"])
            figures[name] = compare(in_turn(built, file, options.rounds), "exchange_core", "engine")
            progress(f"{name} is complete")
    show(figures, as_json=options.json)
    return 0


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--ops", type=int, default=200_000, help="timed operations of a workload")
    parser.add_argument("--seed", type=int, default=1, help="of the workloads")
    parser.add_argument("--workloads", nargs="+", choices=FAMILIES, default=list(FAMILIES))
    parser.add_argument("--json", action="store_true")
    options = parser.parse_args()
    if min(options.rounds, options.ops) <= 0:
        parser.error("--rounds and --ops must be positive")
    return options


def in_turn(built: Path, file: Path, rounds: int) -> list[tuple[Run, Run]]:
    """Return exchange-core's and the engine's figure of each round."""
    command, pipe = java_build.java(built, *JVM_OPTIONS, "Driver", str(file)), subprocess.PIPE
    with subprocess.Popen(command, stdin=pipe, stdout=pipe, text=True) as driver:
        time_book(driver, JIT_REPLAYS)
        return [(time_book(driver, REPLAYS), time_engine(file)) for _ in range(rounds)]


def time_book(driver: subprocess.Popen[str], replays: int) -> Run:
    assert driver.stdin is not None, "the input is a pipe"
    assert driver.stdout is not None, "the output is a pipe"
    print("\n" * replays, end="", file=driver.stdin, flush=True)
    lines = [driver.stdout.readline().split() for _ in range(replays)]
    if any(line[1:] != ["true"] for line in lines):
        raise NoFigure("exchange-core did not reproduce the workload's trades")
    return {"ns_per_op": median(float(line[0]) for line in lines)}


def time_engine(file: Path) -> Run:
    command = [sys.executable, str(OWN / "perf/bench_engine.py"), "--workload", str(file)]
    command += ["--rounds", str(REPLAYS), "--json"]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    if done.returncode:
        raise NoFigure(f"bench_engine.py failed:\n{done.stdout}{done.stderr}")
    return {"ns_per_op": json.loads(done.stdout)["ns_per_op"]}


if __name__ == "__main__":
    try:
        sys.exit(main())
    except (NoFigure, OSError) as error:
        sys.exit(f"no figure: {error}")
