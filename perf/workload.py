#!/usr/bin/env python3
"""Write a workload file for the benchmarks of the matching engine.

    python perf/workload.py exch|equity|sweep|sparse OUT [--ops N] [--live N] [--seed N] ...
    python perf/workload.py lobster MESSAGES.csv OUT FEED
    python perf/workload.py meb IN OUT
    python perf/workload.py scramble IN OUT

The same arguments always produce the same file. Its header contains the number of trades, their
volume and notional, and an order-sensitive hash, all of which an engine must reproduce.
perf/workloads/file_format.py describes the format.
"""

import argparse
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parent.parent))

from perf.workloads.book import RecordingBook
from perf.workloads.conversions import convert_lobster, convert_meb, scramble
from perf.workloads.families import FAMILIES, Settings
from perf.workloads.file_format import FEED_FLAG, feed_totals, write_workload


def generate(family: str, settings: Settings, ops: int, out: Path, feed: Path | None) -> None:
    """Write a synthetic flow of at least `ops` timed operations, and optionally its feed."""
    book = RecordingBook(settings.symbols, has_feed=feed is not None)
    flow = FAMILIES[family](book, settings)
    flow.warm_up()
    warm, feed_warm = len(book.rows), len(book.feed)
    while len(book.rows) - warm < ops:
        flow.step()
    write_workload(
        out,
        book.rows,
        book.totals,
        name=family,
        warm=warm,
        max_id=book.max_id,
        symbols=settings.symbols,
        seed=settings.seed,
    )
    if feed is not None:
        write_workload(
            feed,
            book.feed,
            feed_totals(book.feed, book.totals),
            name=f"{family}-feed",
            warm=feed_warm,
            max_id=book.max_id,
            symbols=settings.symbols,
            flags=FEED_FLAG,
            seed=settings.seed,
        )


def _add_flow_options(parser: argparse.ArgumentParser) -> None:
    add = parser.add_argument
    add("out", type=Path, help="the workload file to write")
    add("--ops", type=int, default=2_000_000, help="timed operations (default: 2000000)")
    add("--live", type=int, default=1_000, help="open orders to maintain (default: 1000)")
    add("--warm", type=int, help="orders entered before the timed part (default: --live)")
    add("--symbols", type=int, default=1, help="books; only equity uses several (default: 1)")
    add("--seed", type=int, default=1, help="seed of the random numbers (default: 1)")
    add("--uniform-cancel", action="store_true", help="equity: do not prefer recent orders")
    add("--feed", type=Path, help="also write the resulting market data to this file")


def _parser() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(description="Write a workload file for the matching engine.")
    commands = parser.add_subparsers(dest="command", required=True)
    for family, flow in FAMILIES.items():
        _add_flow_options(commands.add_parser(family, help=(flow.__doc__ or "").replace("%", "%%")))
    for name, summary in (
        ("lobster", "Convert a LOBSTER message file."),
        ("meb", "Convert a MEBW_001 file of matching-engine-benchmark."),
        ("scramble", "Replace the order IDs of a workload file with 63-bit IDs."),
    ):
        conversion = commands.add_parser(name, help=summary)
        conversion.add_argument("source", type=Path, help="the file to read")
        conversion.add_argument("out", type=Path, help="the workload file to write")
        if name == "lobster":
            conversion.add_argument("feed", type=Path, help="the market data file to write")
    return parser


def main(argv: list[str] | None = None) -> None:
    """Run the command line."""
    options = _parser().parse_args(argv)
    if options.command == "lobster":
        convert_lobster(options.source, options.out, options.feed)
    elif options.command == "meb":
        convert_meb(options.source, options.out)
    elif options.command == "scramble":
        scramble(options.source, options.out)
    else:
        settings = Settings(
            warm=options.live if options.warm is None else options.warm,
            live=options.live,
            symbols=options.symbols,
            seed=options.seed,
            is_cancel_uniform=options.uniform_cancel,
        )
        generate(options.command, settings, options.ops, options.out, options.feed)


if __name__ == "__main__":
    main()
