"""Time and memory of backup, verification and restore, and the lag of a continuous backup.

    python perf/bench_backup.py [--commands 1000000 10000000] [--day 250000] [--json]

Each size is a one-node venue whose earlier days are in its archive, uncompressed. Every step is the
real command in its own process, so its peak memory is known. The restore is `oms cluster init
--from`, which starts no process. The lag is the age of the backup's last synced entry, sampled
while clients send `--rate` orders per second to the smallest venue. Ten million commands need
about 14 GB in the temporary directory.
"""

import argparse
import asyncio
import shutil
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from contextlib import closing
from pathlib import Path
from typing import Final

import numpy as np

sys.path.insert(0, str(Path(__file__).resolve().parent.parent))

from msgspec.structs import replace

from oms.admin.samples import replay_config
from oms.bounds import BATCH_HEADER_BYTES, COMMAND_BYTES
from oms.local.backup.followed import read_end
from oms.local.backup.kept import files_below, read_backup
from oms.local.backup.rebuilding import Rebuilder
from oms.local.past_log import ROOM_S, TERM, write_past
from oms.local.venue import LocalVenue
from oms.messages import admin_commands as ac
from oms.messages import commands as c
from oms.messages.enums import CommandKind, Phase
from oms.messages.packing import pack_batch
from oms.messages.records import LAYOUTS
from oms.runtime.children import child_environment, module_command
from oms.venue.node.genesis import load_entries
from oms.venue.node.recovery.snapshot_shelf import NodeFolder
from oms.venue.replication.journal import DiskJournal
from oms.venue.replication.journal_reader import OWN_TYPE
from perf import order_flow
from perf.figures import Figures, progress, quantiles, show
from perf.host_usage import HostUsage
from perf.open_loop import OpenLoop

ENTRY_COMMANDS: Final = 10
SAMPLE_S: Final = 0.023
_EPOCH_WORD: Final = LAYOUTS[CommandKind.NEW_ORDER]["conn_epoch"][0] // 4


class Writer:
    """Writes the files of a node that has traded for some days."""

    def __init__(self, venue: LocalVenue) -> None:
        cluster_id = int(venue.folder.venue.cluster_id, 16)
        self._node = NodeFolder(venue.folder.path / "n1", "n1", cluster_id, "core")
        write_past(venue.folder, [])
        self._journal = DiskJournal(self._node.journal, cluster_id=cluster_id, node_id="n1")
        self._state = Rebuilder(self._node, 0)
        for entry in load_entries(venue.folder.genesis):
            self._add(entry)

    def trade_a_day(self, number: int, flow: list[bytes]) -> None:
        """Each day begins with new logins, so only the epoch of the flow's commands changes."""
        sessions = range(order_flow.FIRST_SESSION, order_flow.FIRST_SESSION + order_flow.SESSIONS)
        self._add(pack_batch(time.time_ns(), [c.Login(one, number, 1) for one in sessions]))
        for entry in flow:
            patched = bytearray(entry)
            words = np.frombuffer(patched, np.uint32, offset=BATCH_HEADER_BYTES)
            words[_EPOCH_WORD :: COMMAND_BYTES // 4] = number
            self._add(bytes(patched))

    def change_day(self, number: int) -> None:
        engine, signed = (
            self._state.engine,
            [(1, number, at, order_flow.NEVER_NS) for at in (1, 2, 3)],
        )
        directory = engine.directory()
        self._add(pack_batch(time.time_ns(), [c.Login(1, number, 0), ac.EndDay(*signed[0])]))
        while engine.is_work_pending:
            self._add(pack_batch(time.time_ns(), []))
        day_end = self._journal.last_index
        start = ac.StartDay(*signed[1], directory.trading_date + 10_000, directory.midnight_ns)
        self._add(pack_batch(time.time_ns(), [start, ac.SetPhase(*signed[2], 0, Phase.CONTINUOUS)]))
        self._journal.sync()
        self._journal.archive(self._node.path / "archive" / str(directory.trading_date), day_end)

    def _add(self, batch: bytes) -> None:
        while not self._journal.has_room(len(batch) + 1):
            self._journal.sync()
            time.sleep(ROOM_S)
        self._journal.add(OWN_TYPE + batch, self._journal.last_index + 1, TERM)
        self._state.apply(self._journal.last_index, batch)

    def close(self) -> None:
        self._journal.sync()
        self._state.finish()
        self._state.close()
        self._journal.close()


def oms(*words: object) -> list[str]:
    return [*module_command("oms.cli.main"), *map(str, words)]


def measured(*words: object) -> Figures:
    """Run one command. A small Python starts it, because a child's peak includes its parent's."""
    starter = (
        "import resource, subprocess, sys; subprocess.run(sys.argv[1:], check=True, stdout=2);"
        "used = resource.getrusage(resource.RUSAGE_CHILDREN);"
        "print(used.ru_utime + used.ru_stime, used.ru_maxrss)"
    )
    began_s = time.monotonic()
    printed = subprocess.check_output(
        [sys.executable, "-c", starter, *oms(*words)], env=child_environment()
    )
    cpu_s, peak_kib = map(float, printed.split())
    return {
        "seconds": round(time.monotonic() - began_s, 1),
        "cpu_s": round(cpu_s, 1),
        "peak_mib": round(peak_kib / 1024),
    }


async def sample_lag(backup: Path, load: OpenLoop, seconds: float) -> list[float]:
    kept, ages_ms = read_backup(backup), []
    async with load:
        await asyncio.sleep(1)
        until_s = time.monotonic() + seconds
        while time.monotonic() < until_s:
            last_entry_ns = read_end(backup, kept).last_entry_ns
            ages_ms.append((time.time_ns() - last_entry_ns) / 1e6)
            await asyncio.sleep(SAMPLE_S)
    return ages_ms


def measure_lag(venue: LocalVenue, backup: Path, load: OpenLoop, seconds: float) -> Figures:
    key = backup.with_name("key")
    measured("admin", "backup-key", "--out", key, "--data", venue.folder.path)
    command = oms("backup", backup, "--follow", "--key", key)
    with subprocess.Popen(command, env=child_environment()) as follower:
        try:
            while follower.poll() is None and not read_backup(backup).is_followed:
                time.sleep(SAMPLE_S)
            host = HostUsage()
            return quantiles(asyncio.run(sample_lag(backup, load, seconds)), 0) | host.figures()
        finally:
            follower.terminate()


def measure_size(
    folder: Path, days: int, flow: list[bytes], options: argparse.Namespace, *, with_lag: bool
) -> Figures:
    config = replay_config(account_count=order_flow.ACCOUNTS, session_count=order_flow.SESSIONS + 2)
    backup = folder / "backup"
    with LocalVenue.format(
        folder / "venue", replace(config, timetable="manual"), node_count=1
    ) as venue:
        with closing(Writer(venue)) as writer:
            for number in range(1, days + 1):
                if number > 1:
                    writer.change_day(number)
                writer.trade_a_day(number, flow)
        progress(f"{days} days are written")
        venue.start()
        figures = {
            "backup": measured("backup", backup, "--data", venue.folder.path),
            "next_backup": measured("backup", backup, "--data", venue.folder.path),
        }
        size = sum(path.stat().st_size for path in files_below(backup))
        if with_lag:
            shutil.copytree(backup, folder / "followed")
            load = OpenLoop(venue.gateway_addresses, config.users[-2:], "AAPL", options.rate)
            figures["lag_ms"] = measure_lag(venue, folder / "followed", load, options.seconds)
    shutil.rmtree(folder / "venue")
    figures["verify"] = measured("backup", "--verify", backup)
    figures["restore"] = measured(
        "cluster", "init", "--from", backup, "--node", "n1=127.0.0.1", "--out", folder / "site"
    )
    return {"backup_mib": size >> 20, **figures}


def measure(options: argparse.Namespace) -> Iterator[tuple[str, Figures]]:
    flow = list(order_flow.order_entries(1, options.day, time.time_ns(), ENTRY_COMMANDS))
    for commands in options.commands:
        with tempfile.TemporaryDirectory() as folder:
            days, with_lag = commands // options.day, commands == min(options.commands)
            yield str(commands), measure_size(Path(folder), days, flow, options, with_lag=with_lag)


def main() -> None:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawTextHelpFormatter
    )
    parser.add_argument("--commands", type=int, nargs="+", default=[1_000_000, 10_000_000])
    parser.add_argument("--day", type=int, default=250_000, help="commands in each trading day")
    parser.add_argument("--rate", type=float, default=1_000, help="orders per second for the lag")
    parser.add_argument("--seconds", type=float, default=10, help="duration of the lag's samples")
    parser.add_argument("--json", action="store_true")
    options = parser.parse_args()
    show(dict(measure(options)), as_json=options.json)


if __name__ == "__main__":
    main()
