"""Plays many lives of clients' ledgers: `python -m tests.ledgers --lives 200`."""

import argparse
import sys
from collections import Counter

from oms.messages.rule_versions import RULES_KNOWN
from tests.ledgers.life import play, play_each


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--seed", type=int, default=1, help="The first seed (default: 1).")
    parser.add_argument("--lives", type=int, default=1, help="The number of lives (default: 1).")
    parser.add_argument("--rules", type=int, default=RULES_KNOWN, help="The venue's rule version.")
    parser.add_argument("--trace", action="store_true", help="Play one life, and print its trace.")
    wanted = parser.parse_args()
    if wanted.trace:
        results = [play(wanted.seed, wanted.rules, sys.stdout)]
    else:
        results = play_each(range(wanted.seed, wanted.seed + wanted.lives), wanted.rules)
    total: Counter[str] = Counter()
    for result in results:
        total.update(result.done)
        total.update({"lives": 1, "failed lives": bool(result.fault), "CPU seconds": result.cpu_s})
        if result.fault:
            fault = result.fault if wanted.trace else result.fault.splitlines()[-1]
            print(f"seed {result.seed}: {fault}", flush=True)
    for what, count in sorted(total.items()):
        print(f"{count:10,.0f} {what}")
    return 1 if total["failed lives"] else 0


if __name__ == "__main__":
    sys.exit(main())
