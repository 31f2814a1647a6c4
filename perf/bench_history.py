"""What `oms report` takes to make its tables of a log, and to answer from them.

Run by hand. The log is the synthetic flow of `oms replay`, made
first and not in the figures. Each figure is CPU time of a process of its own.
"""

import argparse
import contextlib
import resource
import sqlite3
import subprocess
import sys
import tempfile
import threading
import time
from pathlib import Path
from typing import Final

import numpy as np

sys.path.insert(0, str(Path(__file__).resolve().parent.parent))

from oms.admin.samples import replay_config
from oms.history.store import tables_of
from oms.local.processes import HISTORY
from oms.local.venue import LocalVenue
from oms.node.event_file import EVENTS
from oms.replay import runner, synthetic
from oms.replay.stream import SessionStream
from oms.replication.journal_archive import SEGMENTS
from oms.replication.packed_file import PACKED, PackedFile, is_packed
from perf import order_flow
from perf.bench_wire import SYMBOL, orders_flow
from perf.figures import Figures, quantiles, show
from perf.prepared_log import prepare

NOW_NS: Final = 1_772_461_800_000_000_000
ROUNDS: Final = 3
EXECUTED_SHARE: Final = 0.35  # of the commands, where old days are measured
_MIB: Final = 1 << 10  # of ru_maxrss' KiB


def main() -> int:
    """Make the log, rebuild, ask."""
    parser = argparse.ArgumentParser(description="Measure oms report.")
    parser.add_argument("--commands", type=int, default=1_000_000)
    parser.add_argument("--entry-commands", type=int, default=100)
    parser.add_argument("--live", type=int, help="orders/s of a venue, instead")
    parser.add_argument("--seconds", type=int, default=20)
    parser.add_argument("--days", action="store_true", help="what old days take, instead")
    parser.add_argument("--json", action="store_true")
    arguments = parser.parse_args()
    if arguments.live:
        show(live(arguments.live, arguments.seconds), as_json=arguments.json)
        return 0
    if arguments.days:
        show(old_days(arguments.commands, arguments.entry_commands), as_json=arguments.json)
        return 0
    with tempfile.TemporaryDirectory() as folder:
        log = Path(folder) / "log.raw"
        log.write_bytes(b"".join(order_flow.opening_entries(NOW_NS)))
        start = timed("rebuild", "--file", str(log), "--store", folder)[0]
        with log.open("ab") as file:
            file.writelines(
                order_flow.order_entries(1, arguments.commands, NOW_NS, arguments.entry_commands)
            )
        place = ("--store", folder)
        rebuilt, said = timed("rebuild", "--file", str(log), *place)
        events = int(said.split(": ")[1].split(" ")[0].replace(",", ""))
        peak = resource.getrusage(resource.RUSAGE_CHILDREN).ru_maxrss / _MIB
        account = timed("statement", "--account", "R01", "--format", "csv", *place)[0]
        fills = timed("fills", "--account", "R01", "--format", "csv", *place)[0]
        size = (Path(folder) / "history.sqlite").stat().st_size
    figures: Figures = {
        "commands": arguments.commands,
        "events": events,
        "rebuild: CPU s": round(rebuilt, 1),
        "rebuild: CPU s for 10 million events": round(start + (rebuilt - start) / events * 1e7),
        "of these, CPU s of any start": round(start, 2),
        "rebuild: peak memory, MiB": round(peak),
        "tables, MB": round(size / 1e6),
        "statement of an account: CPU s": round(account, 2),
        "fills of an account: CPU s": round(fills, 2),
    }
    show(figures, as_json=arguments.json)
    return 0


def old_days(commands: int, entry_commands: int) -> Figures:
    """Bytes of an order in a node's archive and in the tables, and what it takes to read its day:
    as it ended, and packed, once the next one is over, too.
    """
    config = replay_config(account_count=order_flow.ACCOUNTS, session_count=order_flow.SESSIONS)
    synthetic.EXECUTED_SHARE = EXECUTED_SHARE  # type: ignore[misc]  # a trade takes the most room
    with (
        tempfile.TemporaryDirectory() as folder,
        LocalVenue.format(Path(folder) / "venue", config, node_count=1) as venue,
    ):
        prepare(venue, commands, entry_commands)
        venue.start()
        [status] = venue.statuses().values()
        assert status is not None
        place, read, day = ("--data", str(venue.folder.path)), list[float](), Path()
        for _ in range(2):
            oms("admin", "day", "end", *place)
            oms("admin", "day", "start", *place)
            day = min((venue.folder.path / "n1/archive").iterdir())
            while read and not all(is_packed(path) for path in day.iterdir()):
                time.sleep(0.1)
            asked = ("log", "events", "--fills", "--day", day.name, *place)
            read.append(min(oms(*asked)[0] for _ in range(ROUNDS)))
        oms("report", "rebuild", *place)
        tables = tables_of(venue.folder.path)
        with contextlib.closing(sqlite3.connect(tables)) as db:
            (state,) = db.execute("SELECT length(data) FROM state").fetchone()
            ask = "SELECT count(*), sum(filled_e4 > 0) FROM orders"
            orders, filled = db.execute(ask).fetchone()
        (events,) = day.glob(f"{EVENTS}*")
        plain, packed = np.sum([sizes(path) for path in day.glob(SEGMENTS + PACKED)], axis=0)
        # Its last segment is still in the journal: it will take what the others do.
        archived = events.stat().st_size + packed / plain * status.journal_bytes
        return {
            "orders": orders,
            "of these filled": round(filled / orders, 2),
            "archive of a node, bytes an order": round(archived / orders),
            "tables, bytes an order": round((tables.stat().st_size - state) / orders),
            "to read the day, CPU s": round(read[0], 2),
            "the same, packed": round(read[1], 2),
        }


def sizes(path: Path) -> tuple[int, int]:
    """Bytes of a packed file as it was, and as it is."""
    with path.open("rb") as file:
        return PackedFile(file.fileno()).size, path.stat().st_size


def live(rate: int, seconds: int) -> Figures:
    """From an order's time in the log to its row, while a venue trades."""
    config = replay_config(symbol=SYMBOL)
    user, firms = config.users[0], [account.firm for account in config.accounts]
    waits: list[float] = []
    with LocalVenue.temporary(config) as venue:
        venue.settings_of(HISTORY).touch()
        venue.start()
        stream = SessionStream(
            venue.gateway_addresses[0], user.name, user.password, orders_flow(rate, seconds, firms)
        )
        stream.log_in()
        is_over = threading.Event()
        watch = threading.Thread(target=_watch, args=(tables_of(venue.folder.path), waits, is_over))
        watch.start()
        runner.run_once([stream], speed=1.0)
        is_over.set()
        watch.join()
        stream.close()
    return {"orders/s": rate, "seconds": seconds, "log to row, s": quantiles(sorted(waits), 2)}


def _watch(tables: Path, waits: list[float], is_over: threading.Event) -> None:
    """How long the oldest entry of each new piece has waited, seen every few milliseconds."""
    before = 0
    while not is_over.wait(0.005):
        if not tables.exists():
            continue
        with contextlib.closing(sqlite3.connect(tables)) as db, contextlib.suppress(sqlite3.Error):
            now = (db.execute("SELECT time_ns FROM progress").fetchone() or (0,))[0]
            if before and now != before:
                waits.append(time.time() - before / 1e9)
            before = now


def timed(*words: str) -> tuple[float, str]:
    """A report."""
    return oms("report", *words)


def oms(*words: str) -> tuple[float, str]:
    """CPU seconds of a command, and its output."""
    before = resource.getrusage(resource.RUSAGE_CHILDREN)
    command = [sys.executable, "-m", "oms.cli.main", *words]
    said = subprocess.run(command, check=True, capture_output=True, text=True).stdout
    after = resource.getrusage(resource.RUSAGE_CHILDREN)
    return after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime, said


if __name__ == "__main__":
    sys.exit(main())
