"""Measures how fast the reporting database is built, and how far it lags behind a venue.

    python perf/bench_history.py --commands 8000000 [--beside CHECKOUT] [--entry-commands 1]
    python perf/bench_history.py --live 10000 --seconds 60

The log is the synthetic flow of `oms replay`, with about 1.25 events for each command. Writing it
is not measured. Each time is the CPU time of one process, including its start. `--beside` names
another checkout with its own `.venv`. It writes the log, so that an older release can read it,
and the two checkouts build the database in turn.
"""

import argparse
import contextlib
import os
import sqlite3
import statistics
import subprocess
import sys
import tempfile
import threading
import time
from pathlib import Path
from typing import Final, NamedTuple

import numpy as np
from msgspec.structs import replace

from oms.bounds import ELECTION_TIMEOUT_MS

sys.path.insert(0, str(Path(__file__).resolve().parent.parent))

from oms.admin.samples import replay_config
from oms.datadir.processes import HISTORY
from oms.local.venue import LocalVenue
from oms.replay import synthetic
from oms.replay.sending import runner
from oms.replay.sending.stream import SessionStream
from oms.venue.history.store import FILE, tables_of
from oms.venue.node.events.event_file import EVENTS
from oms.venue.replication.journal_archive import SEGMENTS
from oms.venue.replication.packed_file import PACKED, PackedFile, is_packed
from perf import order_flow
from perf.builds_in_turn import OWN
from perf.figures import Figures, quantiles, show
from perf.host_usage import HostUsage
from perf.pair_flow import SYMBOL, orders_flow
from perf.prepared_log import prepare

NOW_NS: Final = 1_772_461_800_000_000_000
ROUNDS: Final = 3
EXECUTED_SHARE: Final = 0.35  # of the commands, where old days are measured
CATCH_UP_S: Final = 600.0  # The longest wait for the last row after the last order.
_MAXRSS_PER_MIB: Final = 1 << (20 if sys.platform == "darwin" else 10)
_WRITE_LOG: Final = """
import sys
from perf import order_flow
now_ns, commands, entry_commands = map(int, sys.argv[2:])
with open(sys.argv[1], "wb") as file:
    file.writelines(order_flow.opening_entries(now_ns))
    if commands:
        file.writelines(order_flow.order_entries(1, commands, now_ns, entry_commands))
"""


class Run(NamedTuple):
    """What a process has used and printed."""

    cpu_s: float
    peak_mib: int
    output: str


def main() -> int:
    """Run the measurement that the options select."""
    parser = argparse.ArgumentParser(description="Measure oms report.")
    parser.add_argument("--commands", type=int, default=1_000_000)
    parser.add_argument("--entry-commands", type=int, default=100)
    parser.add_argument("--rounds", type=int, default=1, help="builds of the database")
    parser.add_argument("--seconds", type=int, default=20, help="the duration of --live")
    parser.add_argument("--json", action="store_true")
    mode = parser.add_mutually_exclusive_group()
    mode.add_argument("--beside", type=Path, help="another checkout to compare with")
    mode.add_argument("--live", type=int, help="measure the lag at so many orders a second")
    mode.add_argument("--days", action="store_true", help="measure the size of past days")
    arguments = parser.parse_args()
    if arguments.beside and not (arguments.beside / "perf/order_flow.py").exists():
        parser.error(f"{arguments.beside} is not a checkout of Quorate")
    if arguments.live:
        figures = live(arguments.live, arguments.seconds)
    elif arguments.days:
        figures = old_days(arguments.commands, arguments.entry_commands)
    else:
        other = arguments.beside and arguments.beside.resolve()
        figures = building(arguments.commands, arguments.entry_commands, arguments.rounds, other)
    show(figures, as_json=arguments.json)
    return 0


def building(commands: int, entry_commands: int, rounds: int, other: Path | None) -> Figures:
    """The time and memory to build the database from a log, and to answer two reports."""
    with tempfile.TemporaryDirectory() as folder:
        log = Path(folder) / "log.raw"
        stores = {OWN: Path(folder) / "ours"}
        if other:
            stores[other] = Path(folder) / "other"

        def write_log(count: int) -> None:
            numbers = map(str, (NOW_NS, count, entry_commands))
            python("-c", _WRITE_LOG, str(log), *numbers, checkout=other or OWN)

        def rebuild(checkout: Path) -> Run:
            stores[checkout].mkdir(exist_ok=True)
            places = ("--file", str(log), "--store", str(stores[checkout]))
            return oms("report", "rebuild", *places, checkout=checkout)

        write_log(0)
        start_s = rebuild(OWN).cpu_s
        write_log(commands // 10)
        tenth = rebuild(OWN)
        write_log(commands)
        runs: dict[Path, list[Run]] = {checkout: [] for checkout in stores}
        for number in range(rounds):
            for checkout in reversed(stores) if number % 2 else stores:
                runs[checkout].append(rebuild(checkout))
        ours = runs[OWN]
        events = int(ours[0].output.split(": ")[1].split(" ")[0].replace(",", ""))
        cpu_s = statistics.median(run.cpu_s for run in ours)
        of_account = ("--account", "R01", "--format", "csv", "--store", str(stores[OWN]))
        figures: dict[str, object] = {
            "commands": commands,
            "events": events,
            "rebuild: CPU s": round(cpu_s, 1),
            "rebuild: CPU s for 10 million events": round(
                start_s + (cpu_s - start_s) / events * 1e7
            ),
            "of these, CPU s of any start": round(start_s, 2),
            "rebuild: peak memory, MiB": max(run.peak_mib for run in ours),
            "the same for a tenth of the commands": tenth.peak_mib,
            "tables, MB": round((stores[OWN] / FILE).stat().st_size / 1e6),
            "statement of an account: CPU s": round(
                oms("report", "statement", *of_account).cpu_s, 2
            ),
            "fills of an account: CPU s": round(oms("report", "fills", *of_account).cpu_s, 2),
        }
    if other:
        theirs = runs[other]
        ratios = [one.cpu_s / two.cpu_s for one, two in zip(ours, theirs, strict=True)]
        figures["other: CPU s"] = round(statistics.median(run.cpu_s for run in theirs), 1)
        figures["other: peak memory, MiB"] = max(run.peak_mib for run in theirs)
        figures["CPU time, ours to other"] = round(statistics.median(ratios), 3)
    return figures


def old_days(commands: int, entry_commands: int) -> Figures:
    """Bytes of an order in a node's archive and in the tables, and what it takes to read its day:
    as it ended, and packed, once the next one is over, too.
    """
    config = replay_config(account_count=order_flow.ACCOUNTS, session_count=order_flow.SESSIONS)
    synthetic.EXECUTED_SHARE = EXECUTED_SHARE  # type: ignore[misc]  # a trade takes the most room
    with (
        tempfile.TemporaryDirectory() as folder,
        LocalVenue.format(
            Path(folder) / "venue", replace(config, timetable="manual"), node_count=1
        ) as venue,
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
            if read:
                wait_until_compressed(day)
            asked = ("log", "events", "--fills", "--day", day.name, *place)
            read.append(min(oms(*asked).cpu_s for _ in range(ROUNDS)))
        oms("report", "rebuild", *place)
        tables = tables_of(venue.folder.path)
        with contextlib.closing(sqlite3.connect(tables)) as db:
            (state,) = db.execute("SELECT sum(length(data)) FROM state_rows").fetchone()
            ask = "SELECT count(*), sum(filled_e4 > 0) FROM orders"
            orders, filled = db.execute(ask).fetchone()
        (events,) = day.glob(f"{EVENTS}*")
        plain, packed = np.sum([sizes(path) for path in day.glob(SEGMENTS + PACKED)], axis=0)
        # Its last segment is still in the journal: it will take what the others do.
        archived = events.stat().st_size + packed / plain * status.journal_bytes
        snapshot_bytes = sum(path.stat().st_size for path in day.glob("*.snapshot"))
        return {
            "orders": orders,
            "of these filled": round(filled / orders, 2),
            "archive of a node, bytes an order": round(archived / orders),
            "snapshots of the day, MB": round(snapshot_bytes / 1e6, 1),
            "tables, bytes an order": round((tables.stat().st_size - state) / orders),
            "to read the day, CPU s": round(read[0], 2),
            "the same, packed": round(read[1], 2),
        }


def wait_until_compressed(day: Path) -> None:
    """Wait for the events and the journal's segments. Snapshots are never compressed."""
    until_s = time.monotonic() + CATCH_UP_S
    while not all(is_packed(path) or path.suffix == ".snapshot" for path in day.iterdir()):
        if time.monotonic() > until_s:
            raise TimeoutError(f"the node has not compressed {day}")
        time.sleep(0.1)


def sizes(path: Path) -> tuple[int, int]:
    """Bytes of a packed file as it was, and as it is."""
    with path.open("rb") as file:
        return PackedFile(file.fileno()).size, path.stat().st_size


def live(rate: int, seconds: int) -> Figures:
    """The time from an order's entry in the log to its row, while a venue trades."""
    config = replay_config(symbol=SYMBOL)
    user, firms = config.users[0], [account.firm for account in config.accounts]
    waits: list[float] = []
    with LocalVenue.temporary(config, election_timeout_ms=ELECTION_TIMEOUT_MS) as venue:
        venue.settings_of(HISTORY).touch()
        venue.start()
        stream = SessionStream(
            venue.gateway_addresses[0], user.name, user.password, orders_flow(rate, seconds, firms)
        )
        stream.log_in()
        tables, is_over = tables_of(venue.folder.path), threading.Event()
        wait_for_rows(tables, venue)  # The start of the history process is not measured.
        watch = threading.Thread(target=_watch, args=(tables, waits, is_over))
        watch.start()
        try:
            host, began_s = HostUsage(), time.monotonic()
            runner.run_once([stream], speed=1.0)
            ended_s, usage = time.monotonic(), host.figures()
            entries = wait_for_rows(tables, venue)
            last_s = time.monotonic() - ended_s
        finally:
            is_over.set()
            watch.join()
            stream.close()
    return {
        "orders/s": round(rate * seconds / (ended_s - began_s)),
        "seconds": seconds,
        "orders in an entry": round(rate * seconds / entries, 1),
        "log to row, s": quantiles(waits, 2) | usage,
        "its median in each quarter of the commits, s": [
            round(float(np.median(part)), 2) for part in np.array_split(waits, 4) if len(part)
        ],
        "last answer to last row, s": round(last_s, 2),
    }


def wait_for_rows(tables: Path, venue: LocalVenue) -> int:
    """Wait until the tables have the venue's present entries, and return their number."""
    last = max(status.applied_index for status in venue.statuses().values() if status)
    until_s = time.monotonic() + CATCH_UP_S
    while _progress(tables)[0] < last:
        if time.monotonic() > until_s:
            raise TimeoutError(f"the reporting database has not reached log index {last:,}")
        time.sleep(0.02)
    return last


def _watch(tables: Path, waits: list[float], is_over: threading.Event) -> None:
    """At each commit, note the age of the row that was the newest until then."""
    idle_ns = before_ns = _progress(tables)[1]
    while not is_over.wait(0.01):
        now_ns = _progress(tables)[1] or before_ns
        if before_ns not in (now_ns, idle_ns):
            waits.append(time.time() - before_ns / 1e9)
        before_ns = now_ns


def _progress(tables: Path) -> tuple[int, int]:
    """The index and the time of the last entry in the tables, or zeros."""
    if tables.exists():
        with contextlib.closing(sqlite3.connect(tables)) as db, contextlib.suppress(sqlite3.Error):
            return db.execute("SELECT log_index, time_ns FROM progress").fetchone() or (0, 0)
    return 0, 0


def oms(*words: str, checkout: Path = OWN) -> Run:
    """Run a command of a checkout."""
    return python("-m", "oms.cli.main", *words, checkout=checkout)


def python(*words: str, checkout: Path) -> Run:
    """Run this interpreter with a checkout's modules, and keep only the start of its output.

    A child's peak memory includes that of its parent, so this process must stay small.
    """
    interpreter = sys.executable if checkout == OWN else str(checkout / ".venv/bin/python")
    command, environment = [interpreter, *words], {**os.environ, "PYTHONPATH": str(checkout)}
    with tempfile.TemporaryFile("w+") as output:
        child = subprocess.Popen(command, cwd=checkout, env=environment, stdout=output)
        _, status, used = os.wait4(child.pid, 0)
        child.returncode = os.waitstatus_to_exitcode(status)
        if child.returncode:
            raise subprocess.CalledProcessError(child.returncode, command)
        output.seek(0)
        cpu_s = used.ru_utime + used.ru_stime
        return Run(cpu_s, used.ru_maxrss // _MAXRSS_PER_MIB, output.readline())


if __name__ == "__main__":
    sys.exit(main())
