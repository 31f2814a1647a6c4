"""Measures the conversion of price-level data, and the agreement of its replay with the file.

    python -m perf.level_agreement BOOK.csv.gz --trades TRADES.csv.gz
    python -m perf.level_agreement DAY.mbp-10.dbn.zst
    python -m perf.level_agreement MESSAGES.csv --orderbook ORDERBOOK.csv
    python -m perf.level_agreement STREAM.gz --binance

With `--binance`, the file is one of the Binance streams in the examples of hftbacktest
(github.com/nkaz001/hftbacktest). It is first rewritten as a pair of Tardis files.
"""

import argparse
import gzip
import json
import sys
import tempfile
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parent.parent))

from oms.lab import Market
from oms.replay import recording
from oms.replay.alarms import Alarm
from perf.figures import show_stolen_time


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("file", type=Path)
    parser.add_argument("--trades", type=Path)
    parser.add_argument("--orderbook", type=Path)
    parser.add_argument("--queue")
    parser.add_argument("--binance", action="store_true")
    arguments = parser.parse_args()
    with tempfile.TemporaryDirectory() as folder:
        path, trades = arguments.file, arguments.trades
        if arguments.binance:
            path, trades = as_tardis(path, Path(folder))
        options = {"trades": trades, "orderbook": arguments.orderbook, "queue": arguments.queue}
        start_s = time.process_time()
        count = len(recording.read(path, **options).messages)
        used_s = time.process_time() - start_s
        print(f"converted to {count:,} messages in {used_s:.2f} s: {count / used_s:,.0f} a second")
        print(*Market.day(path, accept=list(Alarm), **options).agreements, sep="\n")
    show_stolen_time()


def as_tardis(stream: Path, folder: Path) -> tuple[Path, Path]:
    """Each line of the stream has the time of arrival in nanoseconds, and then a message."""
    start = "exchange,symbol,timestamp,local_timestamp"
    book, trades = [f"{start},is_snapshot,side,price,amount"], [f"{start},id,side,price,amount"]
    with gzip.open(stream, "rt") as lines:
        for line in lines:
            arrived_ns, _, text = line.partition(" ")
            data = json.loads(text).get("data", {})
            if data.get("e") not in ("trade", "depthUpdate"):
                continue
            start = f"binance,{data['s']},{data.get('T', data['E'])}000,{arrived_ns[:-3]}"
            if data["e"] == "trade":
                side = "sell" if data["m"] else "buy"
                trades.append(f"{start},{data['t']},{side},{data['p']},{data['q']}")
            else:
                for side in ("bid", "ask"):
                    book += [
                        f"{start},false,{side},{price},{size}" for price, size in data[side[0]]
                    ]
    paths = folder / "book.csv", folder / "trades.csv"
    for path, rows in zip(paths, (book, trades), strict=True):
        path.write_text("\n".join(rows))
    return paths


if __name__ == "__main__":
    main()
