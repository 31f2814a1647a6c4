"""Measures `oms report export` against a private PostgreSQL server with its default durability.

    python perf/bench_postgres.py [--fills 500000] [--rate 5000] [--seconds 10] [--json]

The CPU time is that of the exporter, including its start, and of all the server's processes,
including a final checkpoint. The lag is the time from a fill's log entry until a query returns it,
while a venue with three nodes trades. The exit code is 1 if a target is missed.
"""

import argparse
import contextlib
import subprocess
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Final

sys.path.insert(0, str(Path(__file__).resolve().parent.parent))

from oms.admin.samples import replay_config
from oms.bounds import ELECTION_TIMEOUT_MS
from oms.datadir.processes import HISTORY
from oms.local.venue import LocalVenue
from oms.replay.sending import runner
from oms.replay.sending.stream import SessionStream
from oms.venue.history.store import FILE
from perf import report_workload
from perf.figures import progress, quantiles, show
from perf.host_usage import HostUsage
from perf.pair_flow import SYMBOL, orders_flow
from perf.yardsticks import HostSpeed

try:
    import psutil
    import psycopg

    from tests.support import postgres
except ImportError as missing:
    print(f"skipped: {missing}; run scripts/setup --test", file=sys.stderr)
    sys.exit(0)

FILLS_PER_CPU_S_MIN: Final = 50_000  # On the reference host (yardsticks.py).
MEMORY_GROWTH_MAX: Final = 1.1  # For five times as many fills.
LAG_S_MAX: Final = 2.0
RATE_SHARE_MIN: Final = 0.95  # A lag counts only if the venue has kept up with the load.
POLL_S: Final = 0.05
PATIENCE_S: Final = 60.0
_EXPORT: Final = (sys.executable, "-m", "oms.cli.main", "report", "export", "--to")
_NEW_FILLS: Final = """
SELECT event_seq, time_ns FROM quorate.fill_rows WHERE event_seq > %s ORDER BY event_seq
"""


def main() -> int:
    parser = argparse.ArgumentParser(description="Measure oms report export.")
    parser.add_argument("--fills", type=int, default=500_000, help="the size of the bulk copy")
    parser.add_argument("--rate", type=int, default=5_000, help="fills per second for the lag")
    parser.add_argument("--seconds", type=int, default=10, help="the duration of that load")
    parser.add_argument("--json", action="store_true")
    arguments = parser.parse_args()
    if postgres.programs() is None:
        print(f"skipped: {postgres.MISSING}", file=sys.stderr)
        return 0
    with postgres.running_server() as server:
        rate, lags_s, usage = follow(server.dsn("postgres"), arguments.rate, arguments.seconds)
        host = HostSpeed()
        fifth, whole = (bulk(server, fills) for fills in (arguments.fills // 5, arguments.fills))
        host.sample()
    targets = {
        "fills per CPU s": whole["fills per CPU s"] >= FILLS_PER_CPU_S_MIN / host.slowness,
        "constant memory": whole["peak MiB"] <= MEMORY_GROWTH_MAX * fifth["peak MiB"],
        "lag": max(lags_s) < LAG_S_MAX and rate >= RATE_SHARE_MIN * arguments.rate,
    }
    figures = {
        **whole,
        "peak MiB for a fifth of the fills": fifth["peak MiB"],
        "live fills/s": round(rate),
        "lag, s": quantiles(lags_s, 2) | usage,
        "host_slowness": host.slowness,
        "missed": [name for name, is_met in targets.items() if not is_met],
    }
    show(figures, as_json=arguments.json)
    return 0 if all(targets.values()) else 1


def bulk(server: postgres.Server, fills: int) -> dict[str, float]:
    progress(f"building and copying {fills:,} fills")
    dsn, peak_bytes, own = server.dsn("postgres"), 0, psutil.Process()
    # The vacuuming of an earlier measurement's rows must not count for this one.
    postgres.query(dsn, "DROP SCHEMA IF EXISTS quorate CASCADE")
    with tempfile.TemporaryDirectory() as folder:
        report_workload.build(Path(folder) / FILE, fills, rare_trades=1)
        postgres.query(dsn, "CHECKPOINT")
        server_s, exporter_s = -server.cpu_s(), -sum(own.cpu_times()[2:4])
        # The child's ru_maxrss would include this process's memory, so its size is sampled.
        with psutil.Popen([*_EXPORT, dsn, "--store", folder], stdout=sys.stderr) as exporter:
            while exporter.poll() is None:
                peak_bytes = max(peak_bytes, exporter.memory_info().rss)
                time.sleep(POLL_S / 5)
        postgres.query(dsn, "CHECKPOINT")
        server_s += server.cpu_s()
        exporter_s += sum(own.cpu_times()[2:4])
    totals = "SELECT count(*), pg_total_relation_size('quorate.fill_rows') FROM quorate.fill_rows"
    [(count, size)] = postgres.query(dsn, totals)
    if count != fills - fills % 50:  # The workload has 50 fills in each entry.
        raise RuntimeError(f"PostgreSQL has {count:,} of {fills:,} fills")
    return {
        "fills": count,
        "exporter, CPU s": round(exporter_s, 2),
        "server, CPU s": round(server_s, 2),
        "fills per CPU s": round(count / (exporter_s + server_s)),
        "bytes per fill": round(size / count),
        "peak MiB": peak_bytes >> 20,
    }


def follow(dsn: str, rate: int, seconds: int) -> tuple[float, list[float], dict[str, float]]:
    """Return the achieved rate, each fill's lag and the host's usage. Every order has one fill."""
    progress(f"following {rate:,} fills/s")
    config = replay_config(symbol=SYMBOL)
    user, firms = config.users[0], [account.firm for account in config.accounts]
    flow = orders_flow(rate, seconds, firms)
    with contextlib.ExitStack() as stack:
        venue = stack.enter_context(
            LocalVenue.temporary(config, election_timeout_ms=ELECTION_TIMEOUT_MS)
        )
        venue.settings_of(HISTORY).touch()
        venue.start()
        command = [*_EXPORT, dsn, "--follow", "--data", str(venue.folder.path)]
        exporter = stack.enter_context(subprocess.Popen(command, stderr=subprocess.PIPE))
        stack.callback(exporter.terminate)
        if not any(b'"following"' in line for line in exporter.stderr or ()):
            raise RuntimeError("the exporter has exited")
        stream = SessionStream(venue.gateway_addresses[0], user.name, user.password, flow)
        stream.log_in()
        stack.callback(stream.close)
        pool = stack.enter_context(ThreadPoolExecutor())
        lags_s = pool.submit(_lags_s, dsn, rate * seconds // 2 * 2, seconds + PATIENCE_S)
        host, began_s = HostUsage(), time.monotonic()
        runner.run_once([stream], speed=1.0)
        achieved, usage = rate * seconds / (time.monotonic() - began_s), host.figures()
        return achieved, lags_s.result(), usage


def _lags_s(dsn: str, count: int, limit_s: float) -> list[float]:
    lags_s, last_seq, until_s = list[float](), 0, time.monotonic() + limit_s
    with psycopg.connect(dsn, autocommit=True, prepare_threshold=None) as connection:
        while len(lags_s) < count:
            if time.monotonic() > until_s:
                raise TimeoutError(f"PostgreSQL has {len(lags_s):,} of {count:,} fills")
            if rows := connection.execute(_NEW_FILLS, (last_seq,)).fetchall():
                now_ns, last_seq = time.time_ns(), rows[-1][0]
                lags_s += [(now_ns - time_ns) / 1e9 for _, time_ns in rows]
            time.sleep(POLL_S)
    return lags_s


if __name__ == "__main__":
    sys.exit(main())
