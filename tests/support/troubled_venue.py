"""A production venue whose nodes can be troubled (`troubles.py`), and whose links can be cut."""

import contextlib
import itertools
import shutil
import signal
import time

import msgspec

from oms.cli.cluster.health import Criteria, look
from oms.client.blocking import Client
from oms.client.errors import ClientError
from oms.config import GatewaySettings, NodeSettings, load
from oms.datadir.folder import to_toml
from oms.local.health.verdict import LAG_MAX, Verdict
from oms.local.venue import LocalVenue
from tests.support import troubles
from tests.support.node_parts import CONFIG
from tests.support.oms_command import NODE_MODULE, oms_here
from tests.support.operated_venue import wait_for
from tests.support.relay import Relays

PATIENCE_S = 40.0
GATEWAY = "g1"
GATEWAY_PORTS = ("pull", "pub", "router")
DAY_NS = 86_400_000_000_000


class TroubledVenue:
    """Made by `troubled_venue`. `links` has the relays by their two ends and the port's name."""

    def __init__(self, venue, relays):
        self.venue = venue
        self.links = {}
        self._relays = relays
        self._direct = {}  # The settings files as they were before the relays were put in.
        self._skews = {}
        self._unused_names = (f"n{number}" for number in itertools.count(6))

    @property
    def node_ids(self):
        return [node.node_id for node in self.venue.nodes]

    def leader(self):
        return self.venue.leader(PATIENCE_S)

    def followers(self):
        leader = self.leader()
        return [name for name in self.node_ids if name != leader]

    # ---- what an operator and a client do

    def health(self):
        with contextlib.closing(LocalVenue.open(self.venue.folder.path)) as venue:
            return look(venue, venue.requests(), Criteria(lag_max=LAG_MAX))

    def wait_for_health(self, condition=lambda found: found.verdict is Verdict.HEALTHY):
        deadline = time.monotonic() + PATIENCE_S
        while not condition(found := self.health()):
            assert time.monotonic() < deadline, found.reasons + found.remarks
            time.sleep(0.2)
        return found

    def oms(self, *words):
        environment = {"OMS_DATA": str(self.venue.folder.path), NODE_MODULE: troubles.MODULE}
        return oms_here(*words, environment=environment, is_merged=True)

    def client(self):
        return Client.connect(self.venue.gateway_addresses, "U1", "P1")

    def trade(self):
        """Get one order accepted, over as many connections as that takes."""

        def is_accepted():
            with contextlib.suppress(ClientError, TimeoutError), self.client() as client:
                client.enter("OAK", "BUY", 1, "99.00").outcome(timeout=5)
                return True
            return False

        wait_for(is_accepted, PATIENCE_S)

    def replace(self, name):
        """Stop the venue, and replace a node. Return the new name."""
        new = next(self._unused_names)
        self.venue.stop()
        for path, text in self._direct.items():
            path.write_text(text)
        done = self.oms("cluster", "replace", name, new)
        assert done.returncode == 0, done.stdout
        self.venue.reopen()
        self.set_clock(new, self._skews.get(name, 0))
        if self._direct:
            self.add_relays()
        return new

    # ---- troubles

    def set_clock(self, name, skew_ns):
        self._skews[name] = skew_ns
        troubles.set_skew(troubles.clock_file(self._settings(name)), skew_ns)

    def set_clocks(self, skew_ns):
        for name in self.node_ids:
            self.set_clock(name, skew_ns)

    def set_sync_delay(self, name, delay_ms):
        troubles.set_sync_delay(self._settings(name), delay_ms)

    def fill_disk(self, name):
        self._settings(name).with_name(troubles.FULL).touch()

    def copy_disk(self, name):
        """Copy a node's directory, and then let the node acknowledge more entries."""
        self.venue.stop(names=[name])
        shutil.copytree(self._settings(name).parent, self._copy_of(name))
        self.venue.start(PATIENCE_S)
        self.trade()
        self.venue.wait_equal(PATIENCE_S)

    def revert_disk(self, name):
        self.venue.kill(name)
        shutil.rmtree(self._settings(name).parent)
        self._copy_of(name).rename(self._settings(name).parent)
        self.venue.start_node(name)

    def repair_hosts(self):
        """Undo every trouble of the links, the disks and the suspended processes."""
        self._relays.mend()
        for name in self.node_ids:
            self.venue.kill(name, signal.SIGCONT)
            self.set_sync_delay(name, 0)
            self._settings(name).with_name(troubles.FULL).unlink(missing_ok=True)

    def add_relays(self):
        """Call this while the venue is stopped."""
        self.links, self._direct = {}, {}
        for name in self.node_ids:
            higher = [other for other in self.node_ids if other > name]  # The lower name dials.
            self._relay(name, self._settings(name), NodeSettings, higher, ("raft",))
        path = self.venue.folder.gateway_settings(GATEWAY)
        self._relay(GATEWAY, path, GatewaySettings, self.node_ids, GATEWAY_PORTS)

    def _relay(self, name, path, kind, targets, ports):
        self._direct[path] = path.read_text()
        settings, nodes = load(path, kind), []
        for node in settings.nodes:
            addresses = {}
            for port in ports if node.node_id in targets else ():
                relay = self._relays.link(getattr(node, port))
                self.links[name, node.node_id, port], addresses[port] = relay, relay.address
            nodes.append(msgspec.structs.replace(node, **addresses))
        path.write_text(to_toml(msgspec.structs.replace(settings, nodes=nodes)))

    def _settings(self, name):
        return self.venue.folder.node_settings(name)

    def _copy_of(self, name):
        return self.venue.folder.path.with_name(f"{name}.earlier")


@contextlib.contextmanager
def troubled_venue(folder, *, has_relays=False, config=CONFIG, **options):
    """Yield a venue that has accepted an order. `options` are those of `LocalVenue.format`."""
    with (
        Relays() as relays,
        LocalVenue.format(
            folder / "venue", msgspec.structs.replace(config, timetable="manual"), **options
        ) as venue,
    ):
        venue.node_module = troubles.MODULE
        troubled = TroubledVenue(venue, relays)
        if has_relays:
            troubled.add_relays()
        try:
            venue.start(PATIENCE_S)
            troubled.trade()
            yield troubled
        finally:
            troubled.repair_hosts()
