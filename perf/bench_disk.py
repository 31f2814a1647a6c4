"""Measures the disk space of an expensive order: by REST, with a UUID, and alone in its log entry.

    python -m perf.bench_disk [--orders 60000] [--json]

Buyer and seller alternate, so every order has one fill. The orders must fill at least one segment
of the journal, whose compression is taken for the whole journal.
"""

import argparse
import contextlib
import json
import sqlite3
import sys
import tempfile
import uuid
from http import HTTPStatus
from http.client import HTTPConnection
from pathlib import Path

from msgspec.structs import replace

sys.path.insert(0, str(Path(__file__).resolve().parent.parent))

from oms.admin.samples import replay_config
from oms.config import UserConfig
from oms.datadir.folder import load_gateway, to_toml
from oms.local.venue import LocalVenue
from oms.runtime.atomic_files import write_whole
from oms.venue.history.store import tables_of
from oms.venue.node.events.event_file import EVENTS
from oms.venue.replication.journal_archive import SEGMENTS
from oms.venue.replication.packed_file import PACKED
from perf.bench_fix import PRICE, QTY, SYMBOL
from perf.bench_history import oms, sizes, wait_until_compressed
from perf.bench_http import NO_LIMIT, token_of
from perf.figures import Figures, show


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--orders", type=int, default=60_000)
    parser.add_argument("--json", action="store_true")
    options = parser.parse_args()
    config = replay_config(symbol=SYMBOL.decode())
    with (
        tempfile.TemporaryDirectory() as folder,
        LocalVenue.format(Path(folder) / "venue", config, node_count=1, others=["http"]) as venue,
    ):
        settings = replace(load_gateway(venue.folder, "h1"), orders_per_second=NO_LIMIT)
        write_whole(venue.folder.gateway_settings("h1"), to_toml(settings))
        venue.start()
        trade(venue.addresses_of("http")[0], config.users[0], options.orders)
        show(measure(venue, options.orders), as_json=options.json)


def trade(address: tuple[str, int], user: UserConfig, orders: int) -> None:
    headers = {"Authorization": f"Bearer {token_of(address, user)}"}
    with contextlib.closing(HTTPConnection(*address)) as connection:
        for number in range(orders):
            order = {
                "client_order_id": str(uuid.uuid4()),
                "account": user.accounts[number % 2],
                "side": "SELL" if number % 2 else "BUY",
                "symbol": SYMBOL.decode(),
                "order_qty": str(QTY),
                "price": str(PRICE // 10_000),
            }
            connection.request("POST", "/v1/orders", json.dumps(order).encode(), headers)
            response = connection.getresponse()
            body = response.read()
            if response.status != HTTPStatus.CREATED:
                raise RuntimeError(f"an order was rejected: {body.decode()}")


def measure(venue: LocalVenue, orders: int) -> Figures:
    journal_bytes = sum(status.journal_bytes for status in venue.statuses().values() if status)
    place = ("--data", str(venue.folder.path))
    for _ in range(2):
        oms("admin", "day", "end", *place)
        oms("admin", "day", "start", *place)
    day = min((venue.folder.path / "n1/archive").iterdir())
    wait_until_compressed(day)
    segments = [sizes(path) for path in day.glob(SEGMENTS + PACKED)]
    if not segments:
        sys.exit("the orders did not fill a segment of the journal; raise --orders")
    compression = sum(packed for _, packed in segments) / sum(plain for plain, _ in segments)
    event_bytes, packed_event_bytes = sizes(day / (EVENTS + PACKED))
    oms("report", "rebuild", *place)
    tables = tables_of(venue.folder.path)
    with contextlib.closing(sqlite3.connect(tables)) as database:
        (state_bytes,) = database.execute("SELECT sum(length(data)) FROM state_rows").fetchone()
    totals = {
        "journal": journal_bytes,
        "events": event_bytes,
        "compressed": compression * journal_bytes + packed_event_bytes,
        "snapshots": sum(path.stat().st_size for path in day.glob("*.snapshot")),
        "reporting database": tables.stat().st_size - state_bytes,
    }
    return {f"{name}, bytes per order": round(total / orders) for name, total in totals.items()}


if __name__ == "__main__":
    main()
