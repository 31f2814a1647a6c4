"""A venue that stays: `oms up`, orders, `oms down`, `oms up`: everything is still there."""

import contextlib
import fcntl
import json
import os
import signal
import socket
import sqlite3
import subprocess
import sys
import time
from pathlib import Path

import pytest

from oms.admin.samples import GUEST, demo_config
from oms.cli import up
from oms.client.blocking import Client
from oms.client.orders import OrderState
from oms.datadir.ports import free_ports
from oms.datadir.processes import Processes
from oms.local.venue import LocalVenue, VenueError
from oms.venue.history import damage_mark
from oms.venue.history.store import tables_of
from tests.support.fix_client import FixClient
from tests.support.http_client import fetch
from tests.support.oms_command import oms_here

pytestmark = [
    pytest.mark.integration,
    pytest.mark.timeout(240),
    pytest.mark.usefixtures("venue_restored"),
]

ROOT = Path(__file__).resolve().parents[2]


def oms(*arguments, expect=0):
    """One command, and the exit code that it must have."""
    done = oms_here(*arguments, environment={})
    assert done.returncode == expect, done.stdout + done.stderr
    return done


@pytest.fixture
def data(tmp_path):
    """A folder for a venue; whatever still runs over it is ended."""
    path = tmp_path / "venue"
    yield path
    if path.exists():
        names = ["timetable", "history", "g1", "f1", "h1", "r1", "n1", "n2", "n3"]
        Processes(path / "run", path / "logs").stop(names, 5)


def status(data):
    """`oms status --json` of a venue that accepts orders."""
    found: dict[str, object] = json.loads(oms("status", "--data", str(data), "--json").stdout)
    return found


def password_of(data, user):
    """The password that `oms up` made up."""
    for line in (data / "first-logins.txt").read_text().splitlines():
        if line.startswith(user):
            return line.split()[1]
    raise LookupError(user)


def test_venue_keeps_its_state_over_down_and_up(data):
    """Orders, money and sessions are in the log, not in a process."""
    said = oms("up", "--data", str(data)).stdout
    address = LocalVenue.open(data).gateway_addresses
    [fix_address] = LocalVenue.open(data).addresses_of("fix")
    assert f"fix gateway f1 (FIX 4.2, 4.4 and 5.0 SP2) at 127.0.0.1:{fix_address[1]}" in said
    assert "log on to f1: set SenderCompID to a user name, TargetCompID to QUORATE, and" in said
    password = password_of(data, "GUEST")
    fix = FixClient(fix_address, "GUEST", password)
    assert fix.log_on()[b"35"] == b"A"
    fix.close()
    with Client.connect(address, "GUEST", password) as client:
        resting = client.enter("ALDER", "BUY", 7, "90.00")
        resting.outcome(20)
    applied = oms("admin", "deposit", "GST", "123.45", "--data", str(data)).stdout
    assert "123.45 into account GST" in applied
    before = show_account(data)
    assert "--nodes" not in said
    again = oms("up", "--nodes", "5", "--data", str(data)).stdout
    assert "already running" in again
    assert "--nodes is ignored" in again

    gateways = ", ".join(one.name for one in LocalVenue.open(data).folder.venue.gateways)
    assert gateways.startswith("g1, f1, h1")
    stopped = oms("down", "--data", str(data)).stdout
    assert f"stopped history, {gateways}, n1, n2, n3" in stopped
    assert not any(LocalVenue.open(data).pids().values())
    oms("status", "--data", str(data), expect=3)
    assert "nothing" in oms("down", "--data", str(data)).stdout

    oms("up", "--data", str(data))
    assert status(data)["accepting"] is True
    assert show_account(data) == before
    with Client.connect(address, "GUEST", password) as client:
        again = client.enter("ALDER", "BUY", 8, "90.00")
        again.outcome(20)
        assert again.urn > resting.urn
        assert again.state is OrderState.LIVE
    orders = json.loads(
        oms("admin", "show", "orders", "GUEST", "--json", "--data", str(data)).stdout
    )["orders"]
    assert [order["leaves_qty"] for order in orders] == [7, 8]
    oms("admin", "show", "totals", "--data", str(data))


def show_account(data):
    """The guest's account as the leader has it."""
    words = ("admin", "show", "account", "GST", "--linearizable", "--json")
    text = oms(*words, "--data", str(data)).stdout
    found: dict[str, int] = json.loads(text)
    assert found.pop("applied_index") > 0  # a start moves it: a new leader's own entry
    assert found.pop("event_seq") > 0
    return found


def test_admin_goes_on_without_the_leader_and_up_brings_it_back(venue):
    """`up` is what an operator types when something is missing; until then two nodes do."""
    data = venue.folder.path
    leader = venue.leader()
    before = show_account(data)["cash"]
    assert venue.kill(leader, signal.SIGKILL)
    oms("admin", "deposit", "GST", "1.5", "--data", str(data))
    assert show_account(data)["cash"] == before + 15_000
    assert venue.pids()[leader] is None
    oms("up", "--no-history", "--data", str(data))
    assert all(venue.pids().values())
    venue.wait_equal()


def test_wrong_folders_are_refused_in_four_lines(tmp_path):
    """What, why, what to do, where to read; and nothing is touched."""
    (tmp_path / "other").mkdir()
    (tmp_path / "other" / "letter.txt").write_text("dear")
    wrong = str(tmp_path / "other")
    for verb in ("up", "status", "down"):
        error = oms(verb, "--data", wrong, expect=1).stderr
        labels = [line.split(":")[0] for line in error.strip().splitlines()]
        assert labels == ["error", "detail", "hint", "see"]
    assert [path.name for path in (tmp_path / "other").iterdir()] == ["letter.txt"]


@pytest.mark.parametrize(("seconds", "refuses"), [(0, True), (4, True), (4, False)])
def test_up_succeeds_once_the_last_node_is_ready(venue, monkeypatch, seconds, refuses):
    """It starts, or refuses, at once or long after the others; the error has its own reason."""
    folder = venue.folder.path
    venue.stop(names=["n3"])
    monkeypatch.setitem(venue.enter, "n3", ["/bin/sh", "-c", f'sleep {seconds}; exec "$@"', "sh"])
    with (folder / "n3" / "lock").open("r+b") as held:
        if refuses:
            fcntl.flock(held, fcntl.LOCK_EX)
            with pytest.raises(
                VenueError, match=r"holds its lock(?s:.*)\nhint:   stop that process"
            ):
                venue.start()
            health = oms("cluster", "health", "--data", str(folder), expect=4).stderr
            assert "n3: does not respond: the data directory" in health
            assert "hint: n3: stop that process first" in health
        else:
            venue.start()
            assert None not in venue.statuses(20).values()
    monkeypatch.undo()
    venue.start()


def test_up_fails_beside_a_node_that_hangs(venue):
    """Everything runs, and one node does not answer."""
    venue.kill("n3", signal.SIGSTOP)
    try:
        assert not up._shows_running(venue)
        with pytest.raises(VenueError, match="n3"):
            venue.start(8)
    finally:
        venue.kill("n3", signal.SIGCONT)


def test_port_that_is_taken_is_reported_with_the_log(venue):
    """A start that fails names the process that failed, and shows the end of its log."""
    venue.stop(names=["g1"])
    with socket.create_server(venue.gateway_addresses[0]):
        error = oms("up", "--no-projector", "--data", str(venue.folder.path), expect=1).stderr
    assert "g1 exited" in error
    assert "last lines of" in error


def test_a_process_that_is_killed_during_a_start_is_said_to_lack_memory(venue):
    venue.kill("g1", signal.SIGKILL)
    with pytest.raises(VenueError, match=r"(?s)g1 exited.*usually for lack of memory"):
        venue._check_alive(time.monotonic() + 60, "")


def bought_at_market(data):
    """The guest takes what robots offer, as soon as they do."""
    addresses, password = LocalVenue.open(data).gateway_addresses, password_of(data, "GUEST")
    with Client.connect(addresses, "GUEST", password) as client:
        deadline = time.monotonic() + 30
        while time.monotonic() < deadline:
            order = client.enter("ALDER", "BUY", 5, None, tif="IOC")
            order.outcome(20)
            client.query_account()
            if order.cum_qty:
                return order.cum_qty
    return 0


def test_a_new_venue_has_the_candles_of_its_past_at_once(data):
    """Of yesterday, too, which come from the tables of reports."""
    oms("up", "--past", "25", "--nodes", "1", "--data", str(data))
    [(host, port)] = LocalVenue.open(data).addresses_of("http")
    url = f"http://{host}:{port}/binance/api/v3/klines?symbol=OAK&interval=5m&limit=300"
    candles = fetch(url).ok().json()
    assert len(candles) == 300
    assert all(float(volume) for _, _, _, _, _, volume, *_ in candles[:-2])
    assert "--past is ignored" in oms("up", "--past", "1", "--data", str(data)).stdout


def test_robots_trade_on_a_sample_venue_until_they_are_told_to_stop(data):
    """The author of a strategy has somebody to trade with; then the venue is as at first again."""
    with subprocess.Popen(
        [sys.executable, "-m", "oms.cli.main", "up", "--robots", "--data", str(data)],
        env=dict(os.environ, PYTHONPATH=str(ROOT), PYTHONUNBUFFERED="1"),
        stdout=subprocess.PIPE,
        text=True,
    ) as robots:
        try:
            assert robots.stdout is not None
            assert any(line.startswith("simulated traders are") for line in robots.stdout)
            bought = bought_at_market(data)
        finally:
            robots.send_signal(signal.SIGINT)
        assert robots.wait(30) == 0
    assert bought
    assert status(data)["accepting"] is True
    sessions = json.loads(oms("admin", "show", "directory", "--json", "--data", str(data)).stdout)
    assert not [item for item in sessions["sessions"] if item["live_orders"]]
    assert show_account(data)["positions"][0]["qty"] == 1_000 + bought

    assert "reset to its initial configuration" in oms("admin", "reset", "--data", str(data)).stdout
    account = show_account(data)
    assert account["cash"] == 1_000_000 * 10_000
    assert {item["qty"] for item in account["positions"]} == {1_000}


def test_robots_end_when_the_venue_is_stopped(data):
    options = "--robots", "--nodes", "1", "--no-history", "--data", str(data)
    with subprocess.Popen(
        [sys.executable, "-m", "oms.cli.main", "up", *options],
        env=dict(os.environ, PYTHONPATH=str(ROOT), PYTHONUNBUFFERED="1"),
        stdout=subprocess.PIPE,
        text=True,
    ) as robots:
        try:
            assert any(line.startswith("simulated traders are") for line in robots.stdout)
            assert bought_at_market(data)
            oms("down", "--data", str(data))
            assert robots.wait(30) == 0
        finally:
            robots.kill()
        assert robots.stdout.read() == "the venue has stopped\nthe simulated traders have stopped\n"


def test_gateway_moves_while_the_venue_runs(data):
    """`oms up --listen` again: every verb and real clients find the gateway at its new place."""
    config = str(ROOT / "config" / "venue.example.toml")
    port, fix_port = free_ports(2)
    places = ("--listen", f"127.0.0.1:{port}", "--fix-listen", f"127.0.0.1:{fix_port}")
    oms("up", "--data", str(data), "--config", config, *places)
    assert LocalVenue.open(data).gateway_addresses == [("127.0.0.1", port)]
    assert LocalVenue.open(data).addresses_of("fix") == [("127.0.0.1", fix_port)]
    places = ("--listen", f"127.0.0.2:{port}", "--fix-listen", f"127.0.0.2:{fix_port}")
    oms("up", "--data", str(data), *places)
    said = oms("status", "--data", str(data)).stdout
    assert f"at 127.0.0.2:{port}" in said
    assert f"at 127.0.0.2:{fix_port}" in said
    fix = FixClient(("127.0.0.2", fix_port), "ALICE", "CHANGE-ME1")
    assert fix.log_on()[b"35"] == b"A"
    fix.close()
    oms("down", "f1", "--data", str(data))
    assert "f1: is not running" in oms("cluster", "health", "--data", str(data), expect=4).stderr
    with Client.connect([("127.0.0.2", port)], "ALICE", "CHANGE-ME1") as client:
        client.enter("ALDER", "BUY", 1, "57.25").outcome(20)
    refused = oms("admin", "reset", "--data", str(data), expect=1).stderr
    assert "it is not a test venue" in refused


def test_a_venue_that_exists_gets_a_gateway_for_fix():
    """Its users log on by FIX then, and one command more adds one gateway more."""
    config = demo_config(1)
    password = next(user.password for user in config.users if user.name == GUEST)
    with LocalVenue.temporary(config, node_count=1) as venue:
        for name in ("f1", "f2"):
            said = oms("gateway", "add", "--data", str(venue.folder.path)).stdout
            assert f"fix gateway {name} (FIX 4.2, 4.4 and 5.0 SP2) at " in said
            assert f"log on to {name}: set SenderCompID " in said
        venue.reopen()
        for address in venue.addresses_of("fix"):
            client = FixClient(address, GUEST, password)
            assert client.log_on((b"141", b"Y"))[b"35"] == b"A"
            client.close()


def test_health_fails_on_an_altered_reporting_database_until_it_is_rebuilt(data):
    here = ("--data", str(data))
    oms("up", *here, "--nodes", "1")
    oms("report", "check", *here)
    oms("down", "history", *here)
    with contextlib.closing(sqlite3.connect(tables_of(data))) as db, db:
        db.execute("UPDATE accounts SET account = 'OTHER' WHERE account_id = 1")
    oms("up", *here)
    while not damage_mark.exists(tables_of(data)):
        time.sleep(0.05)
    assert "database is damaged" in oms("cluster", "health", *here, expect=4).stderr
    oms("report", "rebuild", *here)
    assert "database is damaged" not in oms_here("cluster", "health", *here, environment={}).stderr
    oms("report", "fills", *here)
