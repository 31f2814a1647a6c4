"""A client's verdict about an unanswered order stays true when the delayed bytes arrive.

Each case stalls a connection or suspends a gateway, lets the client reach its verdict, and then
delivers the bytes. Each order has a quantity of its own, by which it is found in a node's events.
"""

import random
import signal
from collections import Counter
from contextlib import ExitStack, closing, contextmanager

import pytest

from oms.bounds import EVENT_BYTES
from oms.check.chaos.relay import Relays, Way
from oms.messages.enums import EventKind
from oms.messages.event_records import unpack_event
from oms.messages.link import Records, ReplayEvents
from tests.support import stalled_clients as clients
from tests.support.browser import DRIVER, browser
from tests.support.seeds import seed_of_this_run
from tests.support.shared_venue import more_gateways

pytestmark = [
    pytest.mark.integration,
    pytest.mark.timeout(300),
    pytest.mark.skipif(DRIVER is None, reason="chromedriver is not installed (chromium-driver)"),
]

PROTOCOLS = {"OUCH": "binary", "FIX": "fix", "REST": "http", "gRPC": "grpc", "console": "http"}
SUSPENDED = "SUSPENDED"
HOUR_MS = 3_600_000


@pytest.fixture
def second_gateways(venue):
    with ExitStack() as stack:
        for protocol in dict.fromkeys(PROTOCOLS.values()):
            stack.enter_context(more_gateways(venue, protocol, 1))
        yield


@pytest.mark.usefixtures("second_gateways")
def test_every_verdict_agrees_with_the_log(venue, new_user, tmp_path):
    print("seed", seed := seed_of_this_run())
    draw, login = random.Random(seed), new_user()
    cases = [(client, way.name) for client in PROTOCOLS for way in Way]
    draw.shuffle(cases)
    # The last client waits for the response to its late bytes, so the log is then complete.
    cases += [(client, SUSPENDED) for client in ("OUCH", "FIX", "gRPC", "REST")]
    quantities = dict(zip(cases, draw.sample(range(1, 100), len(cases)), strict=True))
    token, verdicts = clients.token_of(venue.addresses_of("http")[0], login), {}
    first_seq = max(status.event_seq for status in venue.statuses().values()) + 1
    with closing(Relays()) as relays, browser(tmp_path) as page:
        connect = {
            "OUCH": lambda *addresses: clients.OuchTrader(*addresses, login),
            "FIX": lambda *addresses: clients.FixTrader(*addresses, login),
            "REST": lambda *addresses: clients.RestTrader(*addresses, token),
            "gRPC": lambda *addresses: clients.GrpcTrader(*addresses, token),
            # A deadline from this browser's clock would be too early or too late by an hour.
            "console": lambda address, _: clients.ConsoleTrader(
                address, token, page, draw.choice((-HOUR_MS, HOUR_MS))
            ),
        }
        for (client, fault), qty in quantities.items():
            print(client, fault, qty)
            addresses, disturbance = prepare(venue, relays, PROTOCOLS[client], fault)
            with closing(connect[client](*addresses)) as trader:
                with disturbance:
                    trader.send(qty)
                    verdicts[client, fault] = trader.is_placed()
                trader.finish()
    accepted = accepted_quantities(venue, first_seq)
    print(verdicts)
    assert {case: accepted[qty] for case, qty in quantities.items()} == verdicts
    for (client, fault), is_placed in verdicts.items():
        if fault != Way.DOWN.name:  # Only the OUCH client repeats a request that has not arrived.
            assert is_placed == (client == "OUCH"), (client, fault)


def prepare(venue, relays, protocol, fault):
    """Return the disturbed address with a working one, and the context of the disturbance."""
    working, *_, (host, port) = venue.addresses_of(protocol)
    if fault == SUSPENDED:
        *_, name = (one.name for one in venue.folder.venue.gateways if one.protocol == protocol)
        return ((host, port), working), suspended(venue, name)
    relay = relays.link(f"{host}:{port}")
    return ((host, int(relay.address.rpartition(":")[2])), working), stalled(relay, Way[fault])


@contextmanager
def stalled(relay, way):
    relay.stall(way)
    try:
        yield
    finally:
        relay.mend()


@contextmanager
def suspended(venue, name):
    venue.kill(name, signal.SIGSTOP)
    try:
        yield
    finally:
        venue.kill(name, signal.SIGCONT)


def accepted_quantities(venue, event_seq):
    venue.wait_equal(60)
    found = Counter()
    while True:
        records = venue.requests().ask(venue.nodes[0].node_id, ReplayEvents(event_seq), Records, 20)
        events = [unpack_event(records.data, at) for at in range(0, len(records.data), EVENT_BYTES)]
        found.update(one.qty for one in events if one.kind == EventKind.ORDER_ACCEPTED)
        event_seq += len(events)
        if records.is_end or not events:
            return found
