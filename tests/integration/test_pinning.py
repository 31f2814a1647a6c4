"""`--pin` with real processes: the CPUs of every thread, as /proc reports them.

The venues have one node, so that two physical cores are enough.
"""

import json
import os
import subprocess
import sys
import tomllib
from pathlib import Path

import pytest

from oms.config import VenueConfig
from oms.datadir.cluster_file import PORTS_OF_NODE
from oms.datadir.ports import free_ports
from oms.local.site import make_site, parse
from oms.local.venue import LocalVenue
from oms.runtime.topology import parse_cpus
from tests.support.oms_command import oms_here

ALLOWED = os.sched_getaffinity(0)
EMPTY = VenueConfig([], [], [], [], timetable="manual")


def siblings(cpu):
    path = Path(f"/sys/devices/system/cpu/cpu{cpu}/topology/thread_siblings_list")
    return parse_cpus(path.read_text())


pytestmark = [
    pytest.mark.integration,
    pytest.mark.timeout(240),
    pytest.mark.skipif(siblings(min(ALLOWED)) >= ALLOWED, reason="it requires two physical cores"),
]


def oms(data, *words, exit_code=0):
    done = oms_here(*words, "--data", str(data), environment={}, is_merged=True)
    assert done.returncode == exit_code, done.stdout
    return done.stdout


def threads(data):
    """The allowed CPUs by process name, and by whether the thread is the main one."""
    found = []
    for name, pid in LocalVenue.open(data).pids().items():
        for task in Path(f"/proc/{pid}/task").iterdir():
            try:
                listed = (task / "status").read_text().partition("Cpus_allowed_list:")[2]
            except FileNotFoundError, ProcessLookupError:  # The thread has exited.
                continue
            found.append((name, task.name == str(pid), parse_cpus(listed.split()[0])))
    return found


def assert_pinned(data, names):
    """Return the CPU of the matching thread."""
    (cpu,) = tomllib.loads((data / "cores.toml").read_text())["matching"]
    found = threads(data)
    assert {name for name, _, _ in found} == names
    assert any(name == "n1" and not is_main for name, is_main, _ in found)
    for name, is_main, cpus in found:
        assert cpus == ({cpu} if name == "n1" and is_main else ALLOWED - siblings(cpu)), name
    return cpu


def test_a_venue_on_one_host(tmp_path):
    data = tmp_path / "venue"
    with LocalVenue.format(data, EMPTY, node_count=1, election_timeout_ms=2_000) as venue:
        assert "cores:" not in oms(data, "up", "--no-history")
        assert "oms cluster restart --pin" in oms(data, "up", "--pin", exit_code=1)
        assert not (data / "cores.toml").exists()

        oms(data, "cluster", "restart", "--pin")
        cpu = assert_pinned(data, {"n1", "g1"})
        assert "already running" in oms(data, "up", "--pin")
        assert "oms cluster restart --no-pin" in oms(data, "up", "--no-pin", exit_code=1)

        oms(data, "down")
        printed = oms(data, "up", "--history")
        assert f"cores: n1 on CPU {cpu}; all other threads on CPU" in printed
        assert "warning" not in printed
        oms(data, "gateway", "add", "--protocol", "fix")
        assert_pinned(data, {"n1", "g1", "f1", "history"})
        assert os.sched_getaffinity(0) == ALLOWED

        status, shared = json.loads(oms(data, "status", "--json")), sorted(ALLOWED - siblings(cpu))
        (node,) = status["nodes"]
        assert (node["pinned_cpu"], node["cpus"], node["helper_cpus"]) == (cpu, [cpu], shared)
        assert [one["cpus"] for one in status["gateways"] + status["others"]] == [shared] * 3

        os.sched_setaffinity(venue.pids()["g1"], ALLOWED)
        assert "not in effect for g1;" in oms(data, "status")
        assert "cannot move" in oms(data, "up", "--pin", exit_code=1)

        oms(data, "down", "--now")
        assert "cores:" not in oms(data, "up", "--no-pin", "--no-history")
        assert all(cpus == ALLOWED for _, _, cpus in threads(data))
        assert json.loads(oms(data, "status", "--json"))["nodes"][0]["pinned_cpu"] is None
        oms(data, "down", "--now")


def test_a_host_of_several_whose_processes_start_as_services(tmp_path):
    port, door = free_ports(2, in_a_row=PORTS_OF_NODE)
    site = tmp_path / "site"
    make_site(site, EMPTY, [parse(f"n1=127.0.0.1:{port}")], [parse(f"g1=127.0.0.1:{door}")])
    data, operator = site / "n1", site / "operator"
    oms(data, "node", "format", "--pin")
    oms(data, "gateway", "format", "g1")
    command = [sys.executable, "-m", "oms.service.main", "--data", str(data)]
    processes = [subprocess.Popen([*command, name]) for name in ("n1", "g1")]
    try:
        oms(operator, "cluster", "health", "--exit-when-healthy")
        cpu = assert_pinned(data, {"n1", "g1"})
        assert f"cores: n1 on CPU {cpu}\n" in oms(operator, "status")
        assert "until you restart them" in oms(data, "node", "format", "--no-pin")
    finally:
        for process in processes:
            process.kill()
            process.wait()
