"""No single link, name or host of the manual's layout stops trading, on a network with delay.

After each loss, an order must be accepted before the operator does anything, and every earlier
order must still be open. The documented repair must then lead back to `healthy`.
"""

import itertools
import re
import shutil
import time

import pytest

from oms.client import Client
from oms.client.errors import ClientError
from perf.delay_line import delayed
from tests.hosts.machines import trusting
from tests.hosts.test_machines import machines  # noqa: F401  # the fixture
from tests.hosts.test_operator_year import healthy
from tests.hosts.test_repairs import PAGE, deploy, pipe

pytestmark = [pytest.mark.integration, pytest.mark.slow, pytest.mark.timeout(3600)]
ROUND_TRIP_MS = 20
CONNECTIONS_END_S = 10  # A silent connection is replaced after at most seven seconds.


class Trader:
    """A client with both gateway hosts, and its own count of the accepted orders."""

    def __init__(self, venue):
        self._venue = venue
        self._accepted = 0

    def trade(self, situation, hosts=None):
        venue, clients = self._venue, []
        addresses = [(host.address, 9000) for host in hosts or (venue.gateways, venue.nodes[0])]
        tls = trusting(venue.gateways, *venue.nodes)

        def log_in():
            try:
                clients.append(Client.connect(addresses, "NORA", "NORTHWIND", tls=tls))
            except ClientError as error:
                print(f"{situation}: {error}")
            return bool(clients)

        began_s = time.monotonic()
        venue.until(log_in, f"a login with {situation}")
        with clients[0] as client:
            client.enter("ALDER", "BUY", 1, "24.00").outcome(timeout=120)
            client.settle()
            self._accepted += 1
            assert len(client.open_orders()) == self._accepted, situation
        print(f"{situation}: an order was accepted after {time.monotonic() - began_s:.1f} s")


def test_each_link_name_and_host_is_lost_in_turn(machines):  # noqa: F811
    venue, names = machines
    with delayed(ROUND_TRIP_MS):
        deploy(venue)
        trader = Trader(venue)
        cut_each_link(venue, trader)
        silence_each_name(venue, names, trader)
        lose_each_host(venue, trader)


def lead_from(venue, host):
    """A loss matters most if it hits the leader."""
    if host in venue.nodes:
        venue.operator.type(f"oms cluster transfer n{venue.nodes.index(host) + 1}")


def cut_each_link(venue, trader):
    for one, other in itertools.combinations(venue.by_name.values(), 2):
        lead_from(venue, one)
        with one.cut_from(other):
            trader.trade(f"no link between {one.name} and {other.name}")
        healthy(venue)


def silence_each_name(venue, names, trader):
    """The host loses its connections while its name is silent, and is then needed for an order."""
    for host in (*venue.nodes, venue.gateways):
        names.silent_names = {host.name.encode()}
        host.part()
        time.sleep(CONNECTIONS_END_S)
        host.join()
        other = next(node for node in reversed(venue.nodes) if node is not host)
        other.part()
        trader.trade(f"no address for {host.name}", [venue.gateways])
        other.join()
        names.silent_names = set()
        healthy(venue)


def lose_each_host(venue, trader):
    for number, host in enumerate(venue.nodes, start=1):
        lead_from(venue, host)
        destroy(host, trader)
        script = pipe(venue, f"cluster replace n{number} n{number + 3}")
        for command in re.findall(r"(?m)^#   (.+)", script.partition(f"run on {host.name}")[2]):
            host.type(command)
        healthy(venue)
    destroy(venue.gateways, trader)
    venue.follow("Replace a gateway host", PAGE)
    destroy(venue.operator, trader)
    venue.follow("Replace the operator host", PAGE)
    trader.trade("only new hosts")


def destroy(host, trader):
    """The host loses its power and its disk, and returns after an order has been accepted."""
    host.lose_power()
    trader.trade(f"{host.name} lost")
    for pattern in ("srv/site", "etc/systemd/system/**/quorate*"):
        for path in sorted(host.root.glob(pattern), reverse=True):
            if path.is_dir():
                shutil.rmtree(path)
            else:
                path.unlink()
    if not host.is_operator:
        host.replace_disk()
    host.has_power()
