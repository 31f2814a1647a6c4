"""A real Prometheus is silent about a healthy venue, and alerts on each failure that follows.

The rules are those of config/monitoring, with shorter waiting times.
"""

import contextlib
import http.server
import json
import os
import re
import signal
import threading
from collections.abc import Iterator
from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest

from oms.client import Client
from oms.client.errors import OrderRejected
from oms.local import LocalVenue
from tests.support.oms_command import oms_here
from tests.support.prometheus import Prometheus

pytestmark = [pytest.mark.integration, pytest.mark.slow, pytest.mark.timeout(300)]

PASSWORD = "WATCHED"
CONFIG = f"""
participants = ["P"]
time_zone = "UTC"
election_timeout_ms = 5000
instruments = [{{symbol = "OAK", reference_price = "10"}}]
accounts = [
  {{firm = "BUY", participant = "P", cash = "100000"}},
  {{firm = "DUP", participant = "P", cash = "100000"}},
]
users = [{{name = "ANNA", participant = "P", password = "{PASSWORD}", accounts = ["BUY", "DUP"]}}]
risk.accounts = {{duplicate_window_ms = 600000}}
capacity = {{orders_max = 20, duplicates_max = 8}}
"""
EVERY_DAY = 'weekdays = ["Mon", "Tue", "Wed", "Thu", "Fri", "Sat", "Sun"]\n'
# These alerts depend on the host that runs the test.
OF_THE_HOST = "DiskFillsUp|MemoryFillsUp|SlowSyncs"


class OtherExporter(http.server.BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        self.send_response(200)
        self.send_header("Content-Type", "text/plain; version=0.0.4")
        self.end_headers()
        self.wfile.write(b"node_load1 1\nprocess_start_time_seconds 1\n")


def oms(venue: LocalVenue, *words: str, code: int = 0) -> str:
    done = oms_here(*words, "--data", str(venue.folder.path), environment={})
    assert done.returncode == code, done.stdout + done.stderr
    return done.stdout + done.stderr


def set_schedule(venue: LocalVenue, lines: str = "") -> None:
    file = venue.folder.path.parent / "schedule.toml"
    file.write_text(f'{EVERY_DAY}[day]\n"00:00" = "CONTINUOUS"\n{lines}"24:00" = "END"\n')
    oms(venue, "admin", "timetable", "set", str(file))


def fill(venue: LocalVenue, firm: str, rejection: str) -> None:
    with Client.connect(venue.gateway_addresses, "ANNA", PASSWORD) as client:
        orders = [client.enter("OAK", "BUY", qty, "10", firm=firm) for qty in range(1, 22)]
        with pytest.raises(OrderRejected, match=rejection):
            orders[-1].outcome(timeout=60)


def firing(name: str, **labels: str) -> str:
    more = "".join(f', {label}="{value}"' for label, value in labels.items())
    return f'ALERTS{{alertname="{name}", alertstate="firing"{more}}}'


@pytest.fixture
def venue(tmp_path: Path) -> Iterator[LocalVenue]:
    (tmp_path / "venue.toml").write_text(CONFIG)
    words = "up", "--config", str(tmp_path / "venue.toml"), "--data", str(tmp_path / "venue")
    started = oms_here(*words, "--nodes", "1", environment={})
    assert started.returncode == 0, started.stderr
    made = LocalVenue.open(tmp_path / "venue")
    try:
        set_schedule(made)
        yield made
    finally:
        made.stop()


@pytest.fixture
def prometheus(venue: LocalVenue, tmp_path: Path) -> Iterator[Prometheus]:
    (tmp_path / "prometheus").mkdir()
    targets = venue.folder.path / "metrics.json"
    made = Prometheus(
        tmp_path / "prometheus", targets, lambda text: re.sub(r"for: \w+", "for: 3s", text)
    )
    with contextlib.closing(made):
        made.wait_answers(
            ["count_over_time((up == 1)[1m:1s]) > 8"], len(json.loads(targets.read_text()))
        )
        made.wait_answers([f'absent(ALERTS{{alertname!~"{OF_THE_HOST}"}})'])
        yield made


def test_failures_of_processes_and_targets(
    venue: LocalVenue, prometheus: Prometheus, tmp_path: Path
) -> None:
    oms(venue, "down", "g1")
    oms(venue, "up")
    prometheus.wait_answers([firing("ProcessRestarted", process="g1")])
    assert len(prometheus.query(firing("ProcessRestarted"))) == 1

    close = datetime.now(UTC) + timedelta(seconds=15)
    if close.date() != datetime.now(UTC).date():
        pytest.skip("the close would be on the next day")
    set_schedule(venue, f'"{close:%H:%M:%S}" = "CLOSED"\n')
    announced = f"quorate_timetable_next_change_timestamp_seconds == {int(close.timestamp())}"
    prometheus.wait_answers([announced])
    os.kill(venue.pids()["timetable"], signal.SIGKILL)
    prometheus.wait_answers([firing("ScheduleMissed"), firing("ProcessAway", process="timetable")])
    oms(venue, "up")
    prometheus.wait_answers([f"absent({firing('ScheduleMissed')})"])

    targets = tmp_path / "prometheus/quorate.json"
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), OtherExporter) as other:
        threading.Thread(target=other.serve_forever, daemon=True).start()
        target = {"targets": [f"127.0.0.1:{other.server_port}"], "labels": {"process": "n9"}}
        targets.write_text(json.dumps([target]))
        try:
            prometheus.wait_answers([firing("MetricsMissing", process="n9")])
        finally:
            other.shutdown()
    targets.write_text("[]")
    prometheus.wait_answers([firing("NoTargets")])


def test_full_tables(venue: LocalVenue, prometheus: Prometheus) -> None:
    """The table of the duplicate check rejects with RATE_LIMIT, and the others with CAPACITY."""
    fill(venue, "DUP", "recent orders per account is full")
    prometheus.wait_answers([firing("TableFull", table="duplicates")])
    assert "per account is 100% full (8 of 8)" in oms(venue, "cluster", "health", code=4)
    assert len(prometheus.query(firing("TableFull"))) == 1

    oms(venue, "admin", "capacity", "--duplicates", "100")
    fill(venue, "BUY", "open orders is full")
    prometheus.wait_answers([firing("TableFull", table="orders")])
    assert "open orders is 100% full" in oms(venue, "cluster", "health", code=4)

    oms(venue, "admin", "capacity", "--orders", "100")
    oms(venue, "cluster", "health")
    prometheus.wait_answers([f"absent({firing('TableFull')})"])
