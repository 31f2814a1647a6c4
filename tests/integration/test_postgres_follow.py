"""`oms report export --follow` beside a running venue, while each of the processes fails."""

import contextlib
import os
import shlex
import subprocess
import time

import psycopg
import pytest

from oms.admin.samples import replay_config
from oms.client import Client, price_units
from oms.datadir.ports import free_ports
from oms.datadir.processes import HISTORY
from oms.local.venue import LocalVenue
from tests.hosts.loopback_site import _EXITS_WITH_TEST
from tests.support import postgres, prometheus
from tests.support.exported import assert_equals_reports, export, oms
from tests.support.postgres import PASSWORD, query

pytestmark = [
    pytest.mark.integration,
    pytest.mark.timeout(400),
    pytest.mark.skipif(postgres.programs() is None, reason=postgres.MISSING),
]
CONFIG = replay_config(symbol="ALDER")
ACCOUNTS = BUYER, SELLER = [account.firm for account in CONFIG.accounts[:2]]
SCALED_INSTRUMENT = (
    "instrument add OAK --reference-price 10 --phase HALTED", "instrument scales OAK 2",
    f"shares {SELLER} OAK 7", "phase OAK CONTINUOUS",
)  # fmt: skip
WAITING = "SELECT 1 FROM pg_stat_activity WHERE wait_event_type = 'Lock' AND query LIKE 'UPDATE%'"


class Exporter:
    """Runs the command of the systemd unit."""

    def __init__(self, server, venue, log):
        self.log, self.address = log, f"127.0.0.1:{free_ports(1)[0]}"
        unit = oms(
            "install-systemd", "--print", *place(venue), "--export-metrics", self.address,
            "--export-to", server.dsn("postgres", "postgres"),
        ).stdout  # fmt: skip
        self.command = _EXITS_WITH_TEST + shlex.split(unit.split("ExecStart=")[1].splitlines()[0])
        self.start()

    def start(self):
        environment = os.environ | {"PGPASSWORD": PASSWORD}
        with self.log.open("a") as log:
            self.process = subprocess.Popen(self.command, stderr=log, env=environment)

    def close(self):
        self.process.kill()
        self.process.wait()

    def until(self, is_done):
        until_s = time.monotonic() + 90
        while not is_done():
            assert self.process.poll() is None, self.log.read_text()
            assert time.monotonic() < until_s, self.log.read_text()
            time.sleep(0.3)

    def until_logged(self, text):
        self.until(lambda: text in self.log.read_text())

    def readiness(self):
        return prometheus.get(self.address, "/readyz")[0]


def place(venue):
    return "--data", venue.folder.path


def admin(venue, words):
    oms("admin", *words.split(), *place(venue))


def trade(venue, quantity, symbol="ALDER", price="10.00"):
    user = CONFIG.users[0]
    with Client.connect(venue.gateway_addresses, user.name, user.password) as client:
        client.enter(symbol, "BUY", quantity, price, firm=BUYER).outcome(timeout=60)
        client.enter(symbol, "SELL", quantity, price, firm=SELLER).wait(timeout=60)


@contextlib.contextmanager
def before_the_commit(dsn, exporter, venue, quantity):
    """Hold the exporter after it has sent a trade's rows, and before it stores the position."""
    with contextlib.closing(psycopg.connect(dsn)) as holder:
        holder.execute("LOCK quorate.fill_rows IN SHARE MODE")
        trade(venue, quantity)
        exporter.until(lambda: query(dsn, WAITING.replace("UPDATE", "COPY")))
        with contextlib.closing(psycopg.connect(dsn)) as second_holder:
            second_holder.execute("LOCK quorate.progress IN SHARE MODE")
            holder.rollback()
            exporter.until(lambda: query(dsn, WAITING))
            yield


def test_the_rows_equal_the_reports_after_each_failure(tmp_path):
    with postgres.running_server() as server:
        dsn = server.dsn("postgres")
        with (
            LocalVenue.temporary(CONFIG) as venue,
            contextlib.closing(Exporter(server, venue, tmp_path / "log")) as exporter,
        ):
            follow_through_failures(server, venue, exporter, tmp_path / "backup")
        restored = tmp_path / "restored"
        oms("up", "--from", tmp_path / "backup", "--data", restored, "--keep-credentials")
        with LocalVenue.open(restored) as venue:
            admin(venue, "reopen")
            trade(venue, 9)
            assert "--after-restore" in export(dsn, *place(venue), code=1)
            assert "--after-restore" in export(dsn, *place(venue), "--follow", code=1)
            assert "lost 2 fills" in export(dsn, *place(venue), "--after-restore")
            assert_equals_reports(dsn, ACCOUNTS, *place(venue))
        assert query(dsn, "SELECT quantity FROM quorate.lost_fills") == [(8,), (8,)]


def follow_through_failures(server, venue, exporter, backup):
    dsn = server.dsn("postgres")

    def check(trades):
        exporter.until(lambda: query(dsn, "SELECT count(*) FROM quorate.fills") == [(2 * trades,)])
        assert_equals_reports(dsn, ACCOUNTS, *place(venue))

    exporter.until_logged("cannot read the reporting database")
    assert exporter.readiness() == 503
    venue.settings_of(HISTORY).touch()
    venue.start()
    exporter.until(lambda: exporter.readiness() == 200)
    for quantity in (1, 2):
        with before_the_commit(dsn, exporter, venue, quantity):
            exporter.close()
        exporter.start()
        check(quantity)
    with before_the_commit(dsn, exporter, venue, 3):
        server.crash()
    trade(venue, 4)
    server.start()
    check(4)

    venue.kill(venue.leader())
    trade(venue, 5)
    for words in ("bust 2", "phase ALDER HALTED", "split ALDER 1:3", "phase ALDER CONTINUOUS"):
        admin(venue, words)
    oms("report", "rebuild", *place(venue))
    trade(venue, 6)
    check(6)
    for words in SCALED_INSTRUMENT:
        admin(venue, words)
    trade(venue, "7", "OAK", price_units("10.00", 2))
    check(7)

    oms("backup", backup, *place(venue))
    venue.kill(HISTORY)
    trade(venue, 8)
    exporter.until(lambda: exporter.readiness() == 503)
    metrics = prometheus.values(prometheus.get(exporter.address, "/metrics")[1])
    assert metrics["quorate_export_lag_seconds"] >= 5
    oms("report", "check", *place(venue))
    check(8)
    exporter.process.terminate()
    assert exporter.process.wait(60) == 0
    assert PASSWORD not in exporter.log.read_text()
