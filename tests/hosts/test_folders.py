"""Folders for several machines, tried on one: each process with its own, an operator with a key."""

import contextlib
import json
import os
import re
import shutil
import subprocess
import sys
import time
from collections.abc import Iterator
from pathlib import Path

import pytest
from typer.testing import CliRunner

from oms.cli.main import app
from oms.client.blocking import Client
from oms.config import SettingsError
from oms.datadir.cluster_file import PORTS_OF_NODE
from oms.datadir.ports import bind_error, free_ports
from oms.local.companions.log_source import VenueLog
from oms.local.venue import LocalVenue

pytestmark = [pytest.mark.integration, pytest.mark.timeout(240)]
CONFIG = Path(__file__).resolve().parents[2] / "config/dev.toml"
END_S = 60.0


def oms(*words: str | int | Path, code: int = 0) -> str:
    """The output of a command that ends with this exit code."""
    done = CliRunner().invoke(app, [str(word) for word in words], catch_exceptions=False)
    assert done.exit_code == code, done.output
    return done.output


@contextlib.contextmanager
def running(commands: dict[str, list[str]]) -> Iterator[dict[str, subprocess.Popen[bytes]]]:
    """Processes as they are started by hand, ended by SIGTERM."""
    with contextlib.ExitStack() as ends:
        started: dict[str, subprocess.Popen[bytes]] = {}
        for name, words in commands.items():
            started[name] = subprocess.Popen([sys.executable, "-m", "oms.cli.main", *words])
            ends.callback(started[name].wait, END_S)
            ends.callback(started[name].terminate)
        yield started


def test_machines_that_are_set_up_one_after_the_other_become_a_venue(tmp_path: Path) -> None:
    """Each node runs before the next one is formatted: the first has met nobody, and decides
    nothing.
    """
    site = tmp_path / "site"
    ports = dict(zip(("n1", "n2", "n3"), free_ports(3, in_a_row=PORTS_OF_NODE), strict=True))
    nodes = [f"--node={name}=127.0.0.1:{port}" for name, port in ports.items()]
    oms("cluster", "init", CONFIG, *nodes, "--out", site)
    venue = ["--cluster", site / "operator"]
    with contextlib.ExitStack() as ends:
        for count, name in enumerate(ports, 1):
            oms("node", "format", "--data", site / name)
            ends.enter_context(running({name: ["node", "run", "--data", str(site / name)]}))
            until_answered(site / "operator", count)
        wait = ["--exit-when-healthy", "--timeout", "150"]
        assert oms("cluster", "health", *venue, *wait) == "healthy\n"


def until_answered(operator: Path, count: int) -> None:
    """Wait until so many nodes show their status."""
    end_s = time.monotonic() + END_S
    with contextlib.closing(LocalVenue.open(operator)) as venue:
        while sum(status is not None for status in venue.statuses().values()) < count:
            assert time.monotonic() < end_s
            time.sleep(0.1)


def check_backup(machine: Path, free: Path) -> None:
    """One machine's copy has the whole venue, which starts on this one."""
    copy, data = free / "copy", free / "restored"
    assert "n2 up to log index" in oms("backup", copy, "--data", machine)
    with pytest.raises(SettingsError, match="each node's files are on its own host"):
        oms("backup", copy, "--data", machine.parent / "operator")
    try:
        oms("up", "--from", copy, "--data", data)
        found = json.loads(oms("status", "--data", data, "--json"))
        assert [node["id"] for node in found["nodes"]] == ["n1", "n2", "n3"]
        assert [gateway["id"] for gateway in found["gateways"]] == ["g1"]
        assert "24.00" in oms("admin", "show", "orders", "NORA", "--data", data)
    finally:
        oms("down", "--data", data)


def test_three_folders_trade_and_their_operator_sees_it(tmp_path: Path) -> None:
    """A machine's folder is enough to run it, the admin key is enough to look after all of them.
    One host is given as a name, another one as an IPv6 address.
    """
    site = tmp_path / "site"
    *first, door = free_ports(4, in_a_row=PORTS_OF_NODE)
    ports = dict(zip(("n1", "n2", "n3"), first, strict=True))
    hosts = {"n1": "127.0.0.1", "n2": "localhost", "n3": "127.0.0.1"}
    if bind_error("::1", ports["n3"]) is None:  # a machine may have no IPv6
        hosts["n3"] = "[::1]"
    nodes = [f"--node={name}={hosts[name]}:{port}" for name, port in ports.items()]
    oms("cluster", "init", CONFIG, *nodes, f"--gateway=g1=127.0.0.1:{door}", "--out", site)
    for name in ports:
        oms("node", "format", "--data", site / name)
    for verb, folder in (("up", "n1"), ("up", "operator"), ("down", "operator")):
        with pytest.raises(SettingsError, match=r"several hosts|operator's directory"):
            oms(verb, "--data", site / folder)
    commands = {name: ["node", "run", "--data", str(site / name)] for name in ports}
    commands["g1"] = ["gateway", "run", "--data", str(site / "n1")]  # on the machine of n1
    venue = ["--cluster", site / "operator"]
    wait = ["--exit-when-healthy", "--timeout", "150"]
    with running(commands) as processes:
        assert oms("cluster", "health", *venue, *wait) == "healthy\n"
        with Client.connect([("127.0.0.1", door)], "NORA", "NORTHWIND") as client:
            client.enter("ALDER", "BUY", 100, "24.00").outcome(timeout=60)
        found = json.loads(oms("status", *venue, "--json"))
        assert [node["applied_index"] > 0 for node in found["nodes"]] == [True] * 3
        assert found["gateways"][0]["answers"]
        assert "24.00" in oms("admin", "show", "orders", "NORA", *venue)
        check_backup(site / "n2", tmp_path)
        oms("admin", "participant", "add", "WEST WIND", *venue)
        shutil.copytree(site / "operator", tmp_path / "another")
        oms("admin", "account", "add", "WW1", "--participant", "WEST WIND", *venue)
        for folder in (site / "operator", tmp_path / "another"):
            assert "WEST WIND" in oms("admin", "show", "directory", "--cluster", folder)
        leader = next(node["id"] for node in found["nodes"] if node["accepting"])
        other = next(name for name in ports if name != leader)
        assert f"{other} is now the leader" in oms("cluster", "transfer", other, *venue)
        assert "log index" in oms("snapshot", "create", *venue)
        said = oms("gateway", "add", "--at", f"127.0.0.1:{door + 1}", *venue)
        assert "sessions for NORA, SVEN, ROOT\n# f1 (FIX" in said
        # Reports ask the nodes; what is in their archives by now comes as a file, and they go on.
        assert oms("report", "orders", *venue).count(",ALDER,") == 1
        asked = "oms report rebuild --file LOG --store "
        with (
            contextlib.closing(VenueLog(site / "operator")) as nodes,
            pytest.raises(SettingsError, match=asked) as told,
        ):
            next(nodes._from_files(1, None))
        log, rebuild = tmp_path / "LOG", re.search(r"`oms (report rebuild [^`]+)`", str(told.value))
        oms("log", "export", "--raw", "--out", log, "--data", site / "n2")
        oms(*rebuild[1].replace("LOG", str(log)).split())
        assert oms("report", "orders", *venue).count(",ALDER,") == 1
        (tmp_path / "week.toml").write_text('[day]\n"00:00" = "CONTINUOUS"\n"24:00" = "END"\n')
        assert "CONTINUOUS" in oms("admin", "timetable", "set", tmp_path / "week.toml", *venue)
        assert oms("down", "--data", site / "operator") == "stopped timetable\n"
        processes[leader].terminate()
        processes[leader].wait(END_S)
        said = oms("cluster", "health", *venue, code=4)
        assert f"{leader}: does not respond" in said
        assert f"check that the host of {leader}" in said
        assert "entries" in oms("log", "inspect", "--data", site / leader)


def test_a_replaced_node_that_comes_back_says_who_has_its_place(tmp_path: Path) -> None:
    """It decides nothing, and ends by itself; the others go on."""
    site = tmp_path / "site"
    *first, door = free_ports(4, in_a_row=PORTS_OF_NODE)
    nodes = [f"--node=n{at}=127.0.0.1:{port}" for at, port in enumerate(first, 1)]
    oms("cluster", "init", CONFIG, *nodes, "--out", site)
    venue = ["--cluster", site / "operator"]
    wait = ["--exit-when-healthy", "--timeout", "150"]
    for name in ("n1", "n2", "n3"):
        oms("node", "format", "--data", site / name)
    commands = {name: ["node", "run", "--data", str(site / name)] for name in ("n1", "n2", "n3")}
    with running({name: commands[name] for name in ("n1", "n2")}):
        with running({"n3": commands["n3"]}):
            assert oms("cluster", "health", *venue, *wait) == "healthy\n"
        said = oms("cluster", "replace", "n3", "n4", "--at", f"127.0.0.1:{door}", *venue)
        assert "n4 replaces n3" in said
        shutil.copy(site / "n1/keys/cluster.key", site / "n4/keys/cluster.key")
        oms("node", "format", "--data", site / "n4")
        with running({"n4": ["node", "run", "--data", str(site / "n4")]}):
            assert oms("cluster", "health", *venue, *wait) == "healthy\n"
            words = [sys.executable, "-m", "oms.cli.main", *commands["n3"]]
            back = subprocess.run(words, capture_output=True, text=True, timeout=END_S, check=False)
            assert back.returncode == os.EX_CONFIG
            assert "n4 replaced this node while it was down" in back.stderr
            assert oms("cluster", "health", *venue, *wait) == "healthy\n"
