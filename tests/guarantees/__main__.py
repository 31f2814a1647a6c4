"""Check the trading guarantees on random commands, and compare both engines.

Each kind of violation is printed once, as a minimized scenario, and the exit status is then 1.
Prices and values in a scenario's heading are in units of 0.0001.
"""

import argparse
import multiprocessing
import sys
import time
from collections import Counter

from oms.messages.rule_versions import RULES_GUARANTEES, RULES_KNOWN
from tests.guarantees.sequences import LENGTH, Job, explain, kinds_in
from tests.support.seeds import seed_of_this_run


def main():
    asked = _arguments()
    rules = RULES_GUARANTEES if asked.upgrade else asked.rules
    count = -(-asked.commands // LENGTH)
    print(f"seed {asked.seed}, rule version {rules}, {count:,} sequences", flush=True)
    jobs = [
        Job(f"{asked.seed}.{number}", rules, not asked.compiled_only, asked.upgrade, asked.short)
        for number in range(count)
    ]
    found, started = Counter(), time.perf_counter()
    with multiprocessing.get_context("spawn").Pool(asked.processes) as pool:
        for job, kinds in zip(jobs, pool.imap(kinds_in, jobs, chunksize=20), strict=True):
            for kind in kinds:
                if kind not in found:
                    print(explain(job, kind), flush=True)
                found[kind] += 1
    elapsed = time.perf_counter() - started
    print(f"{count * LENGTH:,} commands in {elapsed:.0f} s, {len(found)} kinds of violation")
    for kind, sequences in sorted(found.items()):
        print(f"{sequences:>9,}  {kind}")
    return 1 if found else 0


def _arguments():
    parser = argparse.ArgumentParser(prog="python -m tests.guarantees", description=__doc__)
    add = parser.add_argument
    add("--commands", type=int, default=20_000, help="Number of commands (default: 20000).")
    add("--seed", default=seed_of_this_run(), help="Seed of the sequences (default: a new one).")
    add("--processes", type=int, default=1, help="Number of worker processes (default: 1).")
    add("--compiled-only", action="store_true", help="Run only the compiled engine.")
    add = parser.add_mutually_exclusive_group().add_argument
    add(
        "--rules",
        type=int,
        choices=range(9, RULES_KNOWN + 1),
        default=RULES_KNOWN,
        help=f"Rule version (default: {RULES_KNOWN}).",
    )
    add("--upgrade", action="store_true", help="Move from rule version 9 to 10 in each sequence.")
    add("--short", action="store_true", help="Require collateral for short sales.")
    return parser.parse_args()


if __name__ == "__main__":
    sys.exit(main())
