"""`oms chaos`: faults are done, histories saved and judged, and a venue that lies is found out."""

import asyncio
import json
import math
import os
import subprocess
import sys
from pathlib import Path

import pytest

from oms.check.chaos import fault_control
from oms.check.chaos import run as chaos_run
from oms.check.chaos.arena import GATEWAYS, NODE_MODULE, OTHER_GATEWAYS, arena
from oms.check.chaos.clients import FIX_TRADERS, GRPC_TRADERS, HTTP_TRADERS, chaos_config
from oms.check.chaos.disk.fuse import why_not
from oms.check.chaos.forgetful_disk import ForgetfulDisk
from oms.check.chaos.run import Plan, Run
from oms.check.history import HISTORIES, FrameKind, find_histories, read_history
from oms.check.log_source import LOG_FILE
from oms.cli import chaos as chaos_command
from oms.wire.soupbin import parse_login_accepted
from tests.support import troubles
from tests.support.leftovers import processes_of, wait_for_nothing
from tests.support.oms_command import oms_here
from tests.support.production import on_template, open_with_bands

pytestmark = [pytest.mark.integration, pytest.mark.timeout(240)]

ROOT = Path(__file__).resolve().parents[2]
SEED = 3
GATEWAYS_SEED = 476  # by this seed the gateway that dies alone is the one for HTTP
PATIENCE_S = 3.0  # with nodes and orders that do not come back


def oms(folder, *arguments):
    """The command, with its temporary files below `folder`."""
    return subprocess.run(
        [sys.executable, "-m", "oms.cli.main", *arguments],
        env=dict(os.environ, PYTHONPATH=str(ROOT), TMPDIR=str(folder)),
        cwd=folder,
        capture_output=True,
        text=True,
        check=False,
    )


KILLS = {
    "kill-leader": 1,
    "kill-all": 3,
    "die-appended": 1,
    "die-voted": 2,
    "die-in-rotation": 1,
    "flip-journal": 1,
    "wipe-disk": 5,
}
CUTS = ("cut-power-all", "cut-power-appended")  # each twice a round
OTHERS = ("silence-leader", "clock-ahead", "login-twice", "wrong-folder")
ON_DISKS = ("io-error", "full-disks")


@pytest.mark.timeout(400)  # it takes three minutes where others want the cores, too
def test_faults_are_done_and_the_saved_histories_can_be_judged_again(tmp_path):
    """As a user does it: one command, 12 kills, 4 power cuts and more, its page and its evidence,
    and that for another command.
    """
    has_power = why_not() is None
    names = [*KILLS, *OTHERS, *((*CUTS, *ON_DISKS) if has_power else ())]
    only = [word for name in names for word in ("--only", name)]
    options = ["--rounds", "1", "--seed", str(SEED), "--save", "kept", "--report", "page.html"]
    done = oms(tmp_path, "chaos", *only, *options, "--json")
    assert done.returncode == 0, done.stderr
    report = json.loads(done.stdout)
    assert report["lost"] == report["duplicated"] == report["reordered"] == 0
    assert report["faults"] == {name: 2 if name in CUTS else 1 for name in names}
    assert report["kills"] >= sum(KILLS.values()) >= 12
    assert report["power_cuts"] == (4 if has_power else 0)
    assert report["failover_ms"]["max"] > 0
    assert report["subscriber"]["booked"] == report["subscriber"]["fills"] > 0
    assert report["subscriber"]["kills"] >= 3
    assert min(report["reads"].values()) > 0
    assert ("NO POWER CUTS" in done.stderr) is not has_power
    kept = tmp_path / "kept"
    assert sorted(item.name for item in kept.iterdir()) == [HISTORIES, LOG_FILE, "run.json"]
    assert "Nothing lost" in (tmp_path / "page.html").read_text()
    assert sorted(item.name for item in tmp_path.iterdir()) == ["kept", "page.html"], "left"
    again = oms(tmp_path, "check", str(kept), "--json")
    assert again.returncode == 0, again.stderr
    verdict = json.loads(again.stdout)
    assert verdict["histories"] == 13 + len(GRPC_TRADERS), (
        "robots, clients by FIX, HTTP and gRPC, and who logged in as a robot"
    )
    assert verdict["incomplete"] == 0
    assert verdict["acknowledged"] >= report["acknowledged"]


@pytest.mark.timeout(400)
def test_what_an_operator_does_while_clients_trade_is_judged(tmp_path):
    """Every key is changed, a backup is taken, and capacities are raised."""
    names = ["change-keys", "backup", "kill-after-raise"]
    only = [word for name in names for word in ("--only", name)]
    done = oms(tmp_path, "chaos", *only, "--rounds", "1", "--json")
    assert done.returncode == 0, done.stderr
    report = json.loads(done.stdout)
    assert report["lost"] == report["duplicated"] == report["reordered"] == 0
    assert report["faults"] == dict.fromkeys(names, 1)


def test_clients_leave_isolated_gateways(tmp_path):
    done = oms(tmp_path, "chaos", "--only", "isolate-gateways", "--rounds", "2", "--json")
    assert done.returncode == 0, done.stderr
    assert json.loads(done.stdout)["faults"] == {"isolate-gateways": 2}
    assert ": 0 clients" not in done.stderr


def test_clients_go_on_at_another_gateway_and_on_the_next_day(tmp_path):
    """A gateway for HTTP dies, then all with the leader: undecided orders are repeated. The next
    leader dies at midnight, another node sleeps through the midnight after.
    """
    names = ["kill-gateway", "kill-leader-gateways", "kill-at-midnight", "miss-midnight"]
    only = [word for name in names for word in ("--only", name)]
    done = oms(tmp_path, "chaos", *only, "--rounds", "1", "--seed", str(GATEWAYS_SEED), "--json")
    assert done.returncode == 0, done.stderr
    report = json.loads(done.stdout)
    assert report["lost"] == report["duplicated"] == report["reordered"] == 0
    assert report["faults"] == dict.fromkeys(names, 1)
    gateways = GATEWAYS + len(OTHER_GATEWAYS)
    assert report["kills"] == 1 + (1 + gateways) + 1 + 1
    assert " h1, " in done.stderr, "the seed has it killed alone"
    assert report["fix"]["logons"] >= len(FIX_TRADERS) * 2
    assert report["fix"]["acknowledged"] > report["fix"]["repeated"]
    assert report["http"]["streams"] >= len(HTTP_TRADERS) * 2
    assert report["http"]["acknowledged"] > report["http"]["repeated"]
    if GRPC_TRADERS:
        assert report["grpc"]["streams"] >= len(GRPC_TRADERS) * 2
        assert report["grpc"]["acknowledged"] > report["grpc"]["repeated"]
    others = (report[name]["repeated"] for name in ("fix", "http", "grpc") if name in report)
    assert sum(others) > 0, "whoever had no answer asks again"
    days: set[bytes] = set()
    for history in find_histories([tmp_path / f"chaos-{GATEWAYS_SEED}" / HISTORIES]):
        logins = [f.body for f in read_history(history).frames() if f.kind == FrameKind.LOGIN]
        days.update(
            parse_login_accepted(body).session for body in logins if body.startswith(b"A")
        )  # others were refused while no node led
    assert len(days) == 3, "each client has traded on three days"


@pytest.mark.parametrize("moment", ["starting", "kill-leader"])
def test_a_killed_run_leaves_nothing_running(tmp_path, moment):
    """SIGKILL of the command alone: nodes, gateways, networks, mounts and files go, too."""
    temporary = tmp_path / "temporary"
    temporary.mkdir()
    run = subprocess.Popen(
        [sys.executable, "-m", "oms.cli.main", "chaos", "--only", "kill-leader"],
        env=dict(os.environ, PYTHONPATH=str(ROOT), TMPDIR=str(temporary)),
        cwd=tmp_path,
        stderr=subprocess.PIPE,
        text=True,
    )
    assert run.stderr is not None
    while moment not in run.stderr.readline():
        assert run.poll() is None
    assert processes_of(temporary)
    run.kill()
    run.communicate(timeout=60)
    wait_for_nothing(temporary)


def test_a_venue_that_does_not_sync_is_found_out(tmp_path, monkeypatch):
    """The test of the command: nodes whose `fdatasync` does nothing, and the unluckiest cut."""
    reason = why_not()
    if reason is not None:
        pytest.skip(reason)
    monkeypatch.setattr(ForgetfulDisk, "cut", lambda disk, _seed: disk.forget())
    monkeypatch.setattr(fault_control, "PATIENCE_S", PATIENCE_S)
    monkeypatch.setattr(chaos_run, "SETTLE_S", PATIENCE_S)
    monkeypatch.setenv(troubles.UNSYNCED, "1")
    outcome = run_in(tmp_path, ["cut-power-all"], troubles.MODULE)
    assert outcome.verdict.lost > 0, outcome
    assert outcome.broken()


@pytest.mark.parametrize("is_planted", [False, True])
def test_a_frozen_subscriber_is_found_out(tmp_path, is_planted):
    reason = why_not()
    if reason is not None:
        pytest.skip(reason)
    module = "tests.support.frozen_feed_node" if is_planted else NODE_MODULE
    outcome = run_in(tmp_path, ["full-follower"], module)
    assert ["silently behind" in one for one in outcome.broken()] == [True] * is_planted
    assert outcome.reads.updates


@pytest.mark.slow
@pytest.mark.timeout(900)
def test_a_production_venue_loses_nothing(tmp_path):
    config = on_template(chaos_config(SEED), order_rate=30)
    names = ["kill-leader", "kill-all", "kill-gateways", "kill-at-midnight", "isolate-leader"]
    names += ["pause-gateway", "flap-clients", "stall-clients", "login-twice"]
    with arena(tmp_path / "venue", config) as running:
        open_with_bands(running.venue.administrator, config)
        run = Run(running, config, Plan(math.inf, SEED, 200, names, tmp_path, rounds=2), print)
        outcome = asyncio.run(run.run(asyncio.Event()))
    run.judge(outcome)
    print(outcome.report())
    assert (outcome.broken(), outcome.proves_nothing()) == ([], []), outcome.verdict


def run_in(folder, names, node_module):
    """A short run without the command."""
    config = chaos_config(SEED)
    plan = Plan(math.inf, SEED, 200, names, folder, rounds=1)
    with arena(folder / "venue", config, node_module=node_module) as running:
        run = Run(running, config, plan, print)

        async def whole_run():
            return await run.run(asyncio.Event())

        outcome = asyncio.run(whole_run())
    run.judge(outcome)
    return outcome


@pytest.mark.parametrize(
    ("arguments", "why"),
    [
        (["--only", "earthquake"], "there is no fault named earthquake"),
        (["--nodes", "4"], "--nodes must be 3 or 5, not 4"),
        (["--only", "wipe-disks"], "five nodes are required for wipe-disks"),
        (["--save", "."], "File exists"),
        (["--report", "nowhere/page.html"], "its directory does not exist"),
    ],
)
def test_what_cannot_be_done_is_said_before_anything_starts(tmp_path, monkeypatch, arguments, why):
    """Four lines, and nothing is overwritten."""
    monkeypatch.chdir(tmp_path)
    done = oms_here("chaos", *arguments, environment={})
    assert done.returncode == 1
    assert why in done.stderr
    assert list(tmp_path.iterdir()) == []


def test_a_file_that_appears_during_the_run_is_not_overwritten_by_the_page(tmp_path):
    """A second run with the same `--report` may finish first."""
    report, folder = tmp_path / "page.html", tmp_path / "kept"
    folder.mkdir()
    report.write_text("of another run")
    chaos_command._write_page(report, "of this run", folder)
    assert report.read_text() == "of another run"
    assert (folder / chaos_command.SPARE_PAGE).read_text() == "of this run"
