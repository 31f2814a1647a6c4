"""A process whose own name means 127.0.1.1 listens where its peers reach it, or does not start."""

import io
import os
import socket

import pytest

from oms.config import SettingsError
from oms.datadir.processes import Program
from oms.runtime.process_log import Log
from oms.service.exit_codes import exit_code
from oms.service.listening import find_own_addresses
from oms.venue.replication.raft_sockets import listen
from oms.wire.transport import names, own_addresses

ADDRESSES = {"here": "127.0.1.1", "localhost": "127.0.0.1", "a": "192.0.2.1", "b": "198.51.100.1"}
ROUTES = {"192.0.2.1": "192.0.2.7", "198.51.100.1": "198.51.100.7"}


@pytest.fixture(autouse=True)
def network(monkeypatch):
    def resolve(host):
        if host not in ADDRESSES:
            raise socket.gaierror(socket.EAI_AGAIN, "no answer")
        return ADDRESSES[host]

    monkeypatch.setattr(names, "resolve", resolve)
    monkeypatch.setattr(own_addresses, "_source_for", ROUTES.__getitem__)
    monkeypatch.setenv(own_addresses.VARIABLE, "")


def start(folder, hosts, name="n1", listen=None):
    """Return the log of a process's start. The first host is that of n1."""
    nodes = (f'[[nodes]]\nnode_id = "n{at}"\nhost = "{one}"\n' for at, one in enumerate(hosts, 1))
    (folder / "cluster.toml").write_text("".join(nodes))
    (folder / "history.toml").write_text(f'metrics = "{hosts[0]}:7100"')
    (folder / "timetable.metrics").write_text(f"{hosts[0]}:7101\n")
    own = f'[[nodes]]\nnode_id = "n1"\nraft = "{listen or hosts[0]}:7001"'
    (folder / "n1.toml").write_text(own)
    log = io.StringIO()
    find_own_addresses(folder, Program(name, "", folder / f"{name}.toml"), Log(name, log))
    return log.getvalue()


@pytest.mark.parametrize("name", ["n1", "history", "timetable"])
@pytest.mark.parametrize(
    ("hosts", "further"),
    [
        ("here a b", ["192.0.2.7", "198.51.100.7"]),
        ("here lost a", ["192.0.2.7"]),
        ("here localhost", []),
        ("localhost a", []),
        ("a b", []),
    ],
)
def test_further_addresses_are_those_of_the_routes_to_the_peers(tmp_path, hosts, further, name):
    log = start(tmp_path, hosts.split(), name)
    assert own_addresses.besides(hosts.split()[0]) == further
    assert all(one in log for one in further)
    assert ("loopback_only" in log) == (hosts == "here localhost")


def test_a_node_that_finds_no_peer_is_started_again(tmp_path):
    with pytest.raises(SettingsError, match="other hosts reach here") as raised:
        start(tmp_path, ["here", "lost"])
    assert exit_code(raised.value) == os.EX_TEMPFAIL
    assert "no_own_address" in start(tmp_path, ["here", "lost"], "history")
    assert not start(tmp_path, ["here", "lost"], listen="10.0.0.1")


@pytest.mark.skipif(os.uname().sysname != "Linux", reason="only Linux has all of 127.0.0.0/8")
def test_a_listener_keeps_the_loopback_address(monkeypatch):
    monkeypatch.setenv(own_addresses.VARIABLE, "here=127.0.0.1 other=127.0.0.3")
    first, second = listen(("here", 0))
    with first, second:
        assert [one.getsockname()[0] for one in (first, second)] == ["127.0.1.1", "127.0.0.1"]
