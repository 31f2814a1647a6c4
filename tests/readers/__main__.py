"""Plays seeds for a given time, and prints one minimized sequence for each kind of failure."""

import argparse
import itertools
import math
import sys
import time
from collections import defaultdict
from pathlib import Path

from tests.readers.coverage import required
from tests.readers.minimize import describe, minimize
from tests.readers.run import play_lines, play_seed


def main():
    parser = argparse.ArgumentParser(prog="python -m tests.readers", description=__doc__)
    parser.add_argument("--minutes", type=float, help="Time to run (default: 1, without --seeds).")
    parser.add_argument("--start", type=int, default=1, help="First seed (default: 1).")
    parser.add_argument("--seeds", type=int, help="Stop after this number of seeds.")
    parser.add_argument("--file", type=Path, help="Play the lines of this file instead of seeds.")
    options = parser.parse_args()
    if options.file:
        result = play_lines([line.strip() for line in options.file.read_text().strip().split("\n")])
        print(result.message or "All readers agree with the engine.")
        return bool(result.kind)
    failures, produced, count = defaultdict(list), set(), 0
    minutes = options.minutes
    if minutes is None:
        minutes = 1 if options.seeds is None else math.inf
    deadline = time.monotonic() + minutes * 60
    for seed in itertools.islice(itertools.count(options.start), options.seeds):
        if time.monotonic() > deadline:
            break
        result = play_seed(seed)
        count += 1
        produced |= result.produced
        if result.kind and result.kind not in failures:
            print(describe(seed, minimize(result)), flush=True)
        if result.kind:
            failures[result.kind].append(seed)
    print(f"Played {count} seeds from {options.start}; {sum(map(len, failures.values()))} failed.")
    for kind, seeds in failures.items():
        print(f"{len(seeds):5}  {kind} (seeds {', '.join(map(str, seeds[:5]))})")
    if count > 1 and (missing := required() - produced):
        print(f"No passing seed produced: {', '.join(sorted(missing))}")
    return bool(failures)


if __name__ == "__main__":
    sys.exit(main())
