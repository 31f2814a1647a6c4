"""Each kind of process goes through a full disk, a kill, a restart and the return of space.

Every response must be complete, marked or rejected. The clients' own record of their trades decides
what is complete. On several hosts, every process has a read-only root. The node and one gateway
start as in examples/compose.yaml, and the others as under systemd.
"""

import contextlib
import json
import shutil
import socket
import struct
import subprocess
import sys
import time
from datetime import date
from functools import partial

import grpc
import pytest

from oms.client.blocking import Client
from oms.config import VenueConfig, load
from oms.datadir.cluster_file import PORTS_OF_NODE
from oms.datadir.ports import free_ports
from oms.datadir.processes import COMPANIONS
from oms.grpc import quorate_pb2 as q
from oms.grpc.quorate_pb2_grpc import QuorateStub
from oms.local.venue import LocalVenue
from oms.wire.fix_values import write_time
from tests.hosts.loopback_site import PATIENCE_S, Site, oms, until
from tests.life.clients import PASSWORD, RestClient, write_config
from tests.support.fix_books import book_request, fields_of
from tests.support.fix_client import FixClient
from tests.support.http_client import fetch, url_of
from tests.support.oms_command import oms_here
from tests.support.small_disk import small_disk

pytestmark = [pytest.mark.integration, pytest.mark.timeout(600)]
OFFERED = 10_000  # All trades are against one order of this size.
# These are the places for temporary files. The volumes are other mounts, and stay writable.
READ_ONLY_ROOT = """
for place in /tmp /var/tmp /dev/shm; do
  mount --rbind $place $place
  mount -o remount,bind,ro $place
done
mount -o remount,bind,ro /
cd /
unset TMPDIR TEMP TMP
exec "$@"
"""


class SmallHosts(Site):
    """The node has a volume, and the gateways share another one with the process `history`."""

    def __init__(self, root):
        super().__init__(root, ["g1", "f1", "h1", "r1", "i1", "m1"], node_count=1)
        taken = {port + at for port in self.ports.values() for at in range(PORTS_OF_NODE)}
        self.metrics_port = free_ports(1, besides=taken)[0]
        places = [
            f"--{self.kind(name)}={name}={host}:{self.ports[name]}"
            for name, host in self.hosts.items()
        ]
        oms("cluster", "init", write_config(root / "venue.toml"), *places, "--out", root / "site")
        for name in self.nodes:
            (root / f"site/{name}/{name}.settings.toml").write_text("election_timeout_ms = 2000")

    def kind(self, name):
        return "node" if name in self.nodes else "gateway"

    def directory(self, name):
        return super().directory(name) / "data"

    def start(self, *names):
        for name in names:
            command = ["setpriv", "--pdeathsig=KILL", "unshare", "--mount"]
            command += ["sh", "-ec", READ_ONLY_ROOT, "-", sys.executable, "-m"]
            if name in {"n1", "g1"}:
                issued = self.root / "site" / name
                command += ["oms.cli.main", self.kind(name), "run", "--from", issued]
            else:
                command += ["oms.service.main"]
            command += [name, "--data", self.directory(name)]
            command += [f"--metrics={self.metrics_port}"] if name == "n1" else []
            with (self.root / f"{name}.log").open("ab") as log:
                self.processes[name] = subprocess.Popen(command, stderr=log)
        until(self.are_gateways_listening, "the gateways")

    def are_gateways_listening(self):
        self.assert_running()
        try:
            for name in self.gateways:
                socket.create_connection(self.address(name)).close()
        except ConnectionRefusedError:
            return False
        return True

    def assert_running(self):
        for name, process in self.processes.items():
            assert process.poll() is None, (self.root / f"{name}.log").read_text()

    def health(self):
        done = oms_here("cluster", "health", "--cluster", str(self.operator), environment={})
        return done.stdout + done.stderr


class Clients:
    """ANNA buys from BERT through each gateway for orders, and reads the result from all others."""

    def __init__(self, site):
        self.site = site
        self.bought = []  # Each order has another quantity.
        self.rest = RestClient(site.address("h1"), "ANNA")
        self.date = date.fromisoformat(self.rest.get("/v1/clock")["trading_date"])
        login = {"user": "ANNA", "password": PASSWORD}
        token = self.rest.send("POST", "/v1/tokens", login)["token"]
        self.headers = {"authorization": f"Bearer {token}"}
        RestClient(site.address("h1"), "BERT").send("POST", "/v1/orders", order("SELL", OFFERED))

    def trade(self):
        for buy in (self.buy_by_rest, self.buy_by_grpc, self.buy_by_ouch, self.buy_by_fix):
            quantity = len(self.bought) + 1
            buy(quantity)
            self.bought.append(quantity)

    def buy_by_rest(self, quantity):
        assert self.rest.send("POST", "/v1/orders", order("BUY", quantity))["cum_qty"] == str(
            quantity
        )

    def buy_by_grpc(self, quantity):
        found = self.call("EnterOrder", q.OrderEntry(**order("BUY", quantity)))
        assert found.cum_qty == str(quantity)

    def buy_by_ouch(self, quantity):
        with Client.connect([self.site.address("g1")], "ANNA", PASSWORD) as client:
            client.enter("ALDER", "BUY", quantity, "900").outcome(timeout=PATIENCE_S)

    def buy_by_fix(self, quantity):
        with self.fix("f1") as client:
            fields = fix_fields(f"11=F{quantity}|55=ALDER|54=1|38={quantity}|40=2|44=900")
            client.send(b"D", *fields, (b"60", write_time(time.time_ns())))
            until(lambda: client.next().get(b"32") == b"%d" % quantity, "the fill")

    def call(self, method, request):
        with grpc.insecure_channel(f"127.0.0.1:{self.site.ports['r1']}") as channel:
            return getattr(QuorateStub(channel), method)(request, metadata=[*self.headers.items()])

    @contextlib.contextmanager
    def fix(self, gateway):
        with contextlib.closing(FixClient(self.site.address(gateway), "ANNA", PASSWORD)) as client:
            assert client.log_on((b"141", b"Y"))[b"35"] == b"A"
            yield client

    def check_live_data(self):
        """These responses need no disk, so they must become complete in every phase."""
        left = str(OFFERED - sum(self.bought))
        until(lambda: self.fills_by_rest() == self.bought, "the fills by REST")
        until(lambda: self.fills_by_grpc() == self.bought, "the fills by gRPC")
        until(lambda: self.offer_by_fix() == left, "the book by FIX")
        assert self.fills_by_itch() == self.bought
        ((price, quantity),) = self.rest.get("/binance/api/v3/depth", symbol="ALDER")["asks"]
        assert (float(price), float(quantity)) == (900, float(left))
        self.site.assert_running()

    def fills_by_rest(self):
        return sorted(int(one["last_qty"]) for one in self.rest.get("/v1/executions")["executions"])

    def fills_by_grpc(self):
        found = self.call("ListExecutions", q.ExecutionsWanted())
        return sorted(int(one.last_qty) for one in found.executions)

    def offer_by_fix(self):
        with self.fix("m1") as client:
            client.send(b"V", *fix_fields(book_request("book", "ALDER", kind=0, types="1")))
            return client.next()[b"271"].decode()

    def fills_by_itch(self):
        """Read the day from its first message, and return the shares of each Order Executed."""
        login = f"L{'ANNA':6}{PASSWORD:10}{1:30}".encode()
        found = []
        with (
            socket.create_connection(self.site.address("i1"), PATIENCE_S) as connection,
            connection.makefile("rb") as stream,
        ):
            connection.sendall(struct.pack(">H", len(login)) + login)
            while len(found) < len(self.bought):
                packet = stream.read(*struct.unpack(">H", stream.read(2)))
                if packet.startswith(b"SE"):
                    found.append(int.from_bytes(packet[20:24]))
        return found

    def is_report_complete(self):
        """A report that lacks a fill must be rejected."""
        reply = fetch(url_of(self.site.address("h1"), "/v1/reports/fills"), headers=self.headers)
        report = reply.json()
        if reply.status != 200:
            assert report["code"] in {"NOT_YET", "UNAVAILABLE"}, report
            return False
        assert report["missing_days"] == []
        assert [float(row["quantity"]) for row in report["rows"]] == self.bought
        return True


def order(side, quantity):
    terms = {"symbol": "ALDER", "side": side, "price": "900", "order_qty": str(quantity)}
    return terms | {"client_order_id": f"O{quantity}"}


def fix_fields(text):
    return [(tag.encode(), value.encode()) for tag, value in fields_of(text)]


@pytest.fixture
def site(tmp_path):
    with contextlib.ExitStack() as stack:
        site = SmallHosts(tmp_path)
        site.disks = [
            stack.enter_context(small_disk(site.directory(name).parent, mib=128))
            for name in (*site.nodes, "g1")
        ]
        stack.callback(site.close)
        shutil.copytree(tmp_path / "site/g1", site.directory("g1"))
        site.on_host("g1", "gateway", "format", *site.gateways)
        site.start(*site.hosts)
        site.wait_until_healthy()
        yield site


def test_every_response_is_complete_marked_or_rejected(site):
    clients = Clients(site)
    clients.trade()
    clients.check_live_data()
    until(clients.is_report_complete, "the first report")

    for disk in site.disks:
        disk.fill()
    clients.trade()  # The node uses the space that it has allocated in advance.
    clients.check_live_data()
    clients.is_report_complete()  # The database can have unused space of its own.

    site.stop(*site.hosts, is_killed=True)
    host = LocalVenue.open(site.directory("h1"))
    until(lambda: host.pids()["history"] is None, "the exit of history")
    for disk in site.disks:
        disk.fill()  # The exits have freed the temporary files.
    site.start(*site.hosts)
    for name, process in site.processes.items():
        assert LocalVenue.open(site.directory(name)).pids()[name] == process.pid
    clients.check_live_data()
    clients.trade()
    clients.check_live_data()
    assert not clients.is_report_complete()
    until(lambda: "`history` cannot" in site.health(), "the health check to name history")

    for disk in site.disks:
        disk.free()
    clients.trade()
    clients.check_live_data()
    until(clients.is_report_complete, "the last report")
    site.wait_until_healthy()


@pytest.fixture
def venue_disk(tmp_path):
    with small_disk(tmp_path / "disk", mib=128) as disk:
        yield disk
        LocalVenue.open(disk.path / "data").stop(is_killed=True)


def test_oms_up_starts_the_companions_on_a_full_disk(tmp_path, venue_disk):
    """The processes' logs are on the full disk too."""
    data, config = venue_disk.path / "data", write_config(tmp_path / "venue.toml")
    rule = "[[counterparty]]\nuser = 'ANNA'\nthen = 'cancel'"
    config.write_text(f"test_venue = true\nrobots = 5\n{config.read_text()}\n{rule}")
    venue = LocalVenue.format(
        data, load(config, VenueConfig), node_count=1, election_timeout_ms=2000
    )
    (data / "timetable.toml").write_text('[day]\n"00:00" = "CONTINUOUS"\n"24:00" = "END"\n')

    def start_and_check():
        oms("up", "--data", data)
        with Client.connect([venue.folder.venue.gateways[0].listen], "ANNA", PASSWORD) as client:
            sent = client.enter("ALDER", "BUY", 1, "850")
            until(lambda: client.sleep(0.1) or sent.state.name == "CANCELED", "the standing rule")
        for target in json.loads((data / "metrics.json").read_text()):
            until(partial(is_alive, *target["targets"]), target)
        return venue.pids()

    with contextlib.closing(venue):
        assert start_and_check().keys() == {"n1", "g1", *COMPANIONS}
        venue_disk.fill()
        for name in venue.names:
            assert venue.kill(name)
        venue_disk.fill()
        pids = start_and_check()
        venue_disk.free()
        oms("cluster", "health", "--exit-when-healthy", "--timeout", PATIENCE_S, "--data", data)
        assert venue.pids() == pids


def is_alive(metrics_address):
    try:
        return fetch(f"http://{metrics_address}/livez").status == 200
    except ConnectionRefusedError:
        return False
