"""Runs one life of a venue on several hosts: `python -m tests.life --seed 1 --days 30`."""

import argparse
import shutil
import tempfile
from pathlib import Path

from tests.life.living import live
from tests.support.seeds import seed_of_this_run


def main():
    parser = argparse.ArgumentParser(prog="python -m tests.life", description=__doc__)
    parser.add_argument("--tiny-tables", action="store_true", help="Begin with tiny tables.")
    parser.add_argument("--seed", type=int, default=seed_of_this_run(), help="(default: random)")
    parser.add_argument("--days", type=int, default=30, help="Trading days (default: 30).")
    parser.add_argument(
        "--nodes", type=int, choices=(1, 3, 5), default=3, help="Initial nodes (default: 3)."
    )
    arguments = parser.parse_args()
    root = Path(tempfile.mkdtemp(prefix="quorate-life-"))
    print(f"if the life fails, its directories and process logs remain in {root}")
    record = live(
        root, arguments.seed, arguments.days, arguments.nodes, has_tiny_tables=arguments.tiny_tables
    )
    shutil.rmtree(root, ignore_errors=True)
    days, orders, trades = map(len, (record.days, record.orders, record.trades))
    print(f"passed: {days} trading days, {orders} orders, {trades} trades")


if __name__ == "__main__":
    main()
