"""`oms demo` unattended: leaders die under load, nothing is lost, nothing is left behind."""

import json
import os
import re
import signal
import subprocess
import sys
import time
from pathlib import Path

import pytest

from oms.cli.admin.administrator import typed
from oms.datadir.processes import CONTROL
from oms.local import administering
from oms.local.venue import LocalVenue
from oms.testvenue.controls import SOCKET
from tests.support.controlled import Caller, until
from tests.support.demo import demo as running_demo
from tests.support.leftovers import processes_of, wait_for_nothing

pytestmark = [pytest.mark.integration, pytest.mark.timeout(120)]

ROOT = Path(__file__).resolve().parents[2]


def start_demo(folder, *arguments):
    """`oms demo`, with its temporary files below `folder`."""
    return subprocess.Popen(
        [sys.executable, "-m", "oms.cli.main", "demo", *arguments],
        env=dict(os.environ, PYTHONPATH=str(ROOT), TMPDIR=str(folder)),
        stdout=subprocess.PIPE,
        stderr=subprocess.PIPE,
        text=True,
    )


def test_leaders_killed_under_load_lose_and_duplicate_nothing(tmp_path):
    """The product's promise, as a user can check it himself; his folder may have a long name."""
    folder = tmp_path / ("long" * 25)
    folder.mkdir()
    run = start_demo(
        folder, "--seconds", "15", "--kill-leader-every", "6", "--rate", "500", "--json"
    )
    output, words = run.communicate(timeout=100)
    assert run.returncode == 0, words + output
    report = json.loads(output)
    assert report["leader_kills"] == len(report["in_flight_at_kill"]) == 2
    assert min(report["in_flight_at_kill"]) > 0
    assert report["lost"] == report["duplicated"] == report["undelivered"] == 0
    assert report["unresolved"] == report["live_mismatched"] == report["streams_differ"] == 0
    assert report["unknown_resolved"] > 0
    assert report["acknowledged"] > 2_000
    assert report["facts_compared"] > report["acknowledged"]
    assert report["digests_equal"]
    assert report["conserved"]
    assert len({node["digest"] for node in report["nodes"]}) == 1
    assert 0 < report["failover_ms"]["p50"] <= report["failover_ms"]["max"]
    assert not list(folder.iterdir())
    assert not processes_of(tmp_path)


@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGTERM])
@pytest.mark.parametrize("moment", ["while it starts", "while it runs"])
def test_signal_leaves_no_process_and_no_file(tmp_path, number, moment):
    """Ctrl-C at any time: the machine is as it was."""
    run = start_demo(tmp_path, "--seconds", "60")
    assert run.stderr is not None
    wanted = "starting" if moment == "while it starts" else "orders 0"
    deadline = time.monotonic() + 60
    while wanted not in run.stderr.readline():
        assert time.monotonic() < deadline
    run.send_signal(number)
    run.communicate(timeout=60)
    assert run.returncode == (130 if moment == "while it starts" else 0)
    assert not list(tmp_path.iterdir())
    assert not processes_of(tmp_path)


@pytest.mark.parametrize("moment", ["starting", "orders 0"])
def test_a_killed_demo_leaves_no_process_and_no_file(tmp_path, moment):
    """SIGKILL of the command alone: the guardian does what the command cannot."""
    run = start_demo(tmp_path, "--seconds", "60")
    assert run.stderr is not None
    while moment not in run.stderr.readline():
        assert run.poll() is None
    run.kill()
    run.communicate(timeout=60)  # returns when nobody has its output open any more
    wait_for_nothing(tmp_path)


def test_the_demo_is_its_own_control_process(tmp_path, monkeypatch):
    """It offers the controls that leave its audit intact."""
    monkeypatch.setenv("TMPDIR", str(tmp_path))
    with running_demo("--rate", "20") as (_, running):
        (data,) = tmp_path.glob("quorate-*/venue")
        venue = LocalVenue.open(data)
        administering.turn_on(venue.folder, "h1")
        typed(data, "grant", "GUEST", "venue", "admin")
        password = re.search(r"(?m)^password (\S+)", typed(data, "user", "password", "GUEST"))[1]
        root = Caller(venue.addresses_of("http")[0]).log_in("GUEST", password)
        until((data / "run" / SOCKET).exists)
        assert root.get("/v1/demo").body["lost"] == "0"
        assert root.get("/v1/demo/kill") == (200, None)
        assert len(root.get("/v1/test/processes").body["processes"]) == len(venue.names)
        fault = {"user": "GUEST", "fault": "late", "gateway": "g1"}
        assert root.post("/v1/test/provoke", fault).status == 200
        assert root.post("/v1/test/reset").problem == (422, "NOT_OFFERED")
        for path in ("/v1/test/kill", "/v1/test/restart"):
            assert root.post(path, {"process": "n1"}).problem == (422, "NOT_OFFERED")
        assert root.post("/v1/demo/kill").status == 200
        assert until(lambda: root.get("/v1/demo/kill").body)["killed"] in venue.names
        assert not venue.log_file(CONTROL).exists()
        running.terminate()
        assert running.wait(60) == 0, running.stdout.read() + running.stderr.read()
