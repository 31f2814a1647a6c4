"""Every key is changed while clients trade: nothing is lost or entered twice, and no former key
opens anything any more.
"""

import json
import re
import shlex
import shutil
import socket
import subprocess
import sys
from pathlib import Path

import pytest

from oms.admin.samples import GUEST, demo_config
from oms.cli.admin.user import api_key
from oms.cli.cluster import script
from oms.client import Client, FeedReader
from oms.config.timeouts import TEST_ELECTION_TIMEOUT_MS
from oms.datadir.cluster_file import PORTS_OF_NODE
from oms.datadir.listening import split
from oms.datadir.ports import free_ports
from oms.local.venue import LocalVenue
from oms.messages.records import RULES_KNOWN
from oms.runtime.release import installed_version
from oms.venue.plane.log import LinkError
from oms.venue.plane.log_constants import FRAME_HEAD
from oms.venue.replication.raft_session import RaftSession, new_nonce
from oms.wire.transport import keys, sockets
from tests.support.http_client import fetch, url_of
from tests.support.numbering_trader import Trader
from tests.support.oms_command import oms_here
from tests.support.operated_venue import wait_for

pytestmark = [pytest.mark.integration, pytest.mark.timeout(600)]
REFUSED_MS = 1_000  # so long a key is tried that must not open
ANSWER_MS = 20_000


def opens(node, public, pair, *, within_ms):
    """Whether the node's ROUTER lets a client with this key in."""
    context = sockets.context()
    door = sockets.dealer(context, node.router, pair=pair, server_public=public)
    try:
        return bool(door.poll(within_ms, sockets.WRITABLE))
    finally:
        door.close(0)
        context.term()


def links(venue, key):
    """Whether n3 proves to hold this cluster key to a peer that calls itself n1."""
    names = frozenset(node.node_id for node in venue.nodes)
    session = RaftSession(
        cluster_id=int(venue.folder.venue.cluster_id, 16), key=key, own_id="n1", members=names,
        dials="n3", nonce=new_nonce(),
    )  # fmt: skip
    with socket.create_connection(split(venue.nodes[2].raft)) as wire:
        wire.sendall(session.start())
        with wire.makefile("rb") as frames:
            length, _ = FRAME_HEAD.unpack(frames.read(FRAME_HEAD.size))
            answer = frames.read(length + 4 - FRAME_HEAD.size)
    try:
        session.handshake(answer)
    except LinkError:
        return False
    return True


def check_former_keys(venue, before):
    """None of them opens anything, and the new ones do. `before`: a copy of the former ones."""
    new, old, node = keys.KeyFolder(venue.keys), keys.KeyFolder(before / "keys"), venue.nodes[1]
    public = new.public("node-n2")
    for path in before.glob("keys/*.secret"):
        role = path.stem
        assert not opens(node, public, old.pair(role), within_ms=REFUSED_MS), role
        if (venue.keys / path.name).exists():
            assert opens(node, public, new.pair(role), within_ms=ANSWER_MS), role
    assert not opens(node, old.public("node-n2"), new.pair("admin"), within_ms=REFUSED_MS)


def check_orders(trader, addresses, password, user=GUEST):
    """Each that was acknowledged is there, once."""
    trader.stop()
    print(f"{trader.acknowledged} orders, the longest wait {trader.longest_s:.2f} s")
    with Client.connect(addresses, user, password) as client:
        found = [order.leaves_qty for order in client.open_orders()]
    assert found == list(range(1, trader.acknowledged + 1))


def password_of(config):
    return next(one.password for one in config.users if one.name == GUEST)


def test_every_key_is_changed_while_clients_trade(tmp_path):
    config = demo_config(1)
    with LocalVenue.format(
        tmp_path / "venue", config, gateway_count=2, election_timeout_ms=TEST_ELECTION_TIMEOUT_MS
    ) as venue:
        venue.start()
        before = tmp_path / "before"
        before.mkdir()
        shutil.copy(venue.folder.path / "cluster.toml", before)
        shutil.copytree(venue.keys, before / "keys")
        trader = Trader(venue.gateway_addresses, password_of(config), tmp_path / "trader.history")
        trader.start()
        here, feed = ["--data", venue.folder.path], tmp_path / "feed"
        said = oms("admin", "feed-key", GUEST, "--out", feed, *here)
        oms("cluster", "keys", "--make", *here)
        for path in venue.keys.glob("node-*.public"):
            shutil.copy(path, feed)
        with FeedReader(venue.nodes, feed, re.findall(r"exec[^ ]+", said), from_seq=1) as reader:
            oms("cluster", "keys", *here)
            check_orders(trader, venue.gateway_addresses, password_of(config))
            heard = [reader.next(ANSWER_MS / 1_000) for _ in range(trader.acknowledged)]
        assert [one.order_qty for one in heard] == list(range(1, trader.acknowledged + 1))
        check_former_keys(venue, before)
        assert links(venue, keys.KeyFolder(venue.keys).cluster_key())
        assert not links(venue, keys.KeyFolder(before / "keys").cluster_key())
        assert sorted(path.name for path in venue.keys.glob("*former*")) == []
        assert "former" not in (venue.folder.path / "cluster.toml").read_text()
    trader.judge(tmp_path / "venue")


def reads_with_backup_key(venue, folder, within_ms=REFUSED_MS):
    """The key's holder has learned the node's current public key."""
    public = keys.KeyFolder(venue.keys).public("node-n1")
    return opens(venue.nodes[0], public, keys.load(folder, "login"), within_ms=within_ms)


def api_key_status(venue, key_id, secret):
    """Return the HTTP status of a request to the Alpaca-compatible API with this key."""
    headers = {"APCA-API-KEY-ID": key_id, "APCA-API-SECRET-KEY": secret}
    url = url_of(venue.addresses_of("http")[0], "/alpaca/v2/account")
    return fetch(url, headers=headers).status


def test_a_stolen_secret_of_api_keys_is_useless_after_its_replacement(tmp_path):
    with LocalVenue.format(
        tmp_path / "venue",
        demo_config(1),
        node_count=1,
        others=["http"],
        election_timeout_ms=TEST_ELECTION_TIMEOUT_MS,
    ) as venue:
        venue.start()
        here = ["--data", venue.folder.path]
        former = api_key(venue.folder.path, GUEST)
        wait_for(lambda: api_key_status(venue, *former) == 200)
        stolen = (venue.keys / "api-keys.1").read_bytes()
        (venue.keys / "api-keys.txt").write_text("The operator's notes.")
        oms("admin", "backup-key", "--out", tmp_path / "key", *here)
        printed = oms("cluster", "keys", *here)
        assert not reads_with_backup_key(venue, tmp_path / "key")
        assert printed.count("revoked the backup key") == 1
        assert "every key is new" not in printed
        assert "also run `oms cluster keys --api-keys`" in printed
        assert api_key_status(venue, *former) == 200
        printed = oms("cluster", "keys", "--api-keys", *here)
        assert f"revoked the API key {former[0]} of {GUEST}\n" in printed
        names = sorted(path.name for path in venue.keys.glob("api-keys.*"))
        assert names == ["api-keys.2", "api-keys.txt"]
        assert (venue.keys / "api-keys.2").read_bytes() != stolen
        (venue.keys / "api-keys.1").write_bytes(stolen)  # Another host may still have the file.
        new = api_key(venue.folder.path, GUEST)
        wait_for(lambda: api_key_status(venue, *new) == 200)
        assert api_key_status(venue, *former) in {401, 403}

        oms("admin", "backup-key", "--out", tmp_path / "new key", *here)
        assert reads_with_backup_key(venue, tmp_path / "new key", ANSWER_MS)
        venue.kill("n1")  # No snapshot has the new key.
        venue.stop()
        assert "only a running venue can revoke" in oms("cluster", "keys", *here, code=1)


def oms(*words, code=0):
    done = oms_here(*map(str, words), environment={}, is_merged=True)
    assert done.returncode == code, done.stdout
    return done.stdout


HOSTS = {"n1": "127.0.0.1", "n2": "localhost", "n3": "127.1"}


class Machines:
    """Three on one machine, each with a folder and a name of its own; no systemd."""

    def __init__(self, site, config):
        self.site, self.operator = site, ["--cluster", site / "operator"]
        *first, door, other = free_ports(5, in_a_row=PORTS_OF_NODE)
        ports = dict(zip(HOSTS, first, strict=True))
        nodes = [f"--node={name}={host}:{ports[name]}" for name, host in HOSTS.items()]
        gateways = [f"--gateway=g1=127.0.0.1:{door}", f"--gateway=g2=localhost:{other}"]
        oms("cluster", "init", config, *nodes, *gateways, "--out", site)
        for name in ports:
            oms("node", "format", "--data", site / name)
        self.doors = [("127.0.0.1", door), ("127.0.0.1", other)]
        self._runs = {}

    def start(self, name):
        """By hand, anew if it runs."""
        self.stop(name)
        home = self.site / {"g1": "n1", "g2": "n2"}.get(name, name)
        kind = "gateway" if name.startswith("g") else "node"
        command = ["-m", "oms.cli.main", kind, "run", name, "--data", home]
        self._runs[name] = subprocess.Popen([sys.executable, *map(str, command)])

    def stop(self, name):
        if name in self._runs:
            self._runs[name].terminate()
            self._runs.pop(name).wait()

    def close(self):
        for name in list(self._runs):
            self.stop(name)

    def wait_healthy(self):
        wait = ["--exit-when-healthy", "--timeout", "150"]
        assert oms("cluster", "health", *self.operator, *wait) == "healthy\n"

    def pids(self):
        return {name: process.pid for name, process in self._runs.items()}

    def type(self, line):
        """Type a line; `ssh` and `scp` to a machine use its folder here instead."""
        if line.startswith(script.oms("")):
            oms(*shlex.split(line)[1:])
            return
        if unit := re.fullmatch(
            r"ssh -n root@\S+ systemctl restart quorate-\w+@(\w+).service", line
        ):
            self.start(unit[1])
            return
        homes = {host: str(self.site / name) for name, host in HOSTS.items()}
        there = re.fullmatch(r"ssh -n root@(\S+) (.+)", line)
        if there:
            line = there[2].replace("/var/lib/quorate", homes[there[1]])
        line = re.sub(r"root@([^:]+):/var/lib/quorate", lambda found: homes[found[1]], line)
        subprocess.run(["sh", "-ec", re.sub("^scp ", "cp ", line)], check=True)


def check_restart_and_rules(machines):
    """The printed steps restart every process, and the gateways' releases are known from afar."""
    before, operator = machines.pids(), machines.operator
    assert "add --steps" in oms("cluster", "restart", *operator, code=1)
    assert "operator's" in oms("cluster", "restart", "--data", machines.site / "n1", code=1)
    steps = oms("cluster", "restart", "--steps", *operator).splitlines()
    assert steps[-3].startswith(script.oms("cluster transfer "))
    for line in steps:
        machines.type(line)
    assert set(machines.pids().values()).isdisjoint(before.values())
    status = json.loads(oms("status", "--json", *operator))
    releases = {one["id"]: one["release"] for one in status["nodes"] + status["gateways"]}
    assert releases == dict.fromkeys(before, installed_version())
    assert f"g2: supports versions up to {RULES_KNOWN}" in oms("admin", "rules", *operator)
    machines.stop("g2")
    assert "g2: does not respond" in oms("admin", "rules", *operator)
    assert "not healthy: g2" in oms("cluster", "keys", *operator, code=1)
    machines.start("g2")
    machines.wait_healthy()


def check_gateway_with_former_key(machines, former):
    """The rotation cannot end while a healthy gateway lacks its new secret."""
    path = machines.site / "n2/keys/gateway.secret"
    new = path.read_bytes()
    shutil.copy(former, path)
    machines.start("g2")
    machines.wait_healthy()
    refusal = oms("cluster", "keys", "--end", *machines.operator, code=1)
    assert "no connection from g2 with the new key" in refusal
    path.write_bytes(new)
    machines.start("g2")
    machines.wait_healthy()


def test_the_keys_of_several_machines_are_changed_while_clients_trade(tmp_path):
    """By the operator's manual, line by line."""
    config = Path(__file__).resolve().parents[2] / "config/dev.toml"
    machines = Machines(tmp_path / "site", config)
    try:
        for name in ("n1", "n2", "n3", "g1", "g2"):
            machines.start(name)
        machines.wait_healthy()
        shutil.copytree(machines.site / "operator", tmp_path / "before")
        for name in ("n1", "n2"):
            for file in (machines.site / name / "keys").iterdir():
                shutil.copy(file, tmp_path / "before/keys")
        trader = Trader(machines.doors, "NORTHWIND", tmp_path / "trader.history", "NORA")
        trader.start()
        check_restart_and_rules(machines)
        oms("admin", "backup-key", "--out", tmp_path / "key", *machines.operator)
        for words in ([], ["--end"]):
            said = oms("cluster", "keys", *words, *machines.operator)
            assert ("# revoked the backup key" in said) == bool(words)
            for line in re.findall("^  (.+)$", said, re.MULTILINE):
                machines.type(line)
            if not words:
                assert "no response from n1, n2, n3" in oms(
                    "cluster", "keys", "--end", *machines.operator, code=1
                )
            for name in re.search("one at a time: (.+)", said)[1].split(", "):
                machines.start(name)
                machines.wait_healthy()
            if not words:
                check_gateway_with_former_key(machines, tmp_path / "before/keys/gateway.secret")
        check_orders(trader, machines.doors, "NORTHWIND", "NORA")
        with LocalVenue.open(machines.site / "operator") as venue:
            check_former_keys(venue, tmp_path / "before")
        assert not list(machines.site.glob("**/*former*"))
    finally:
        machines.close()
    trader.judge(machines.site / "n1")
