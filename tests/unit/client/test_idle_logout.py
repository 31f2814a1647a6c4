"""A logout for silence is no failure of the gateway, so the client returns without a pause."""

import pytest

from oms.client.blocking import Client
from oms.client.connection import SERVER_SILENT_NS
from oms.client.outside import System
from tests.support.fake_server import FakeServer


class Recording(System):
    """Every host name leads to loopback, and the clock can jump."""

    def __init__(self):
        super().__init__()
        self.jump_ns, self.steps = 0, []

    def monotonic_ns(self):
        return super().monotonic_ns() + self.jump_ns

    def sleep(self, seconds):
        self.steps.append("pause")
        super().sleep(seconds)

    def connect(self, address, **options):
        self.steps.append(address[0])
        return super().connect(("127.0.0.1", address[1]), **options)


CALLS = {
    "order": lambda client: client.enter("ALDER", "BUY", 100, "25.10").outcome(timeout=30),
    "query": lambda client: client.settle(),
    "wait": lambda client: client.pump(),
}


def steps_after_logout(call, *, silent_ns):
    outside = Recording()
    with FakeServer() as server:
        addresses = [(host, server.address[1]) for host in ("first", "second")]
        with Client.connect(addresses, "user", "SECRET", outside=outside) as client:
            assert outside.steps == ["first"]
            server.drop()
            while not client._line.has_ended():
                client._line.wait(1, wants_room=False)
            outside.jump_ns = silent_ns
            call(client)
            client.settle()
    return outside.steps[1:]


@pytest.mark.parametrize("call", CALLS.values(), ids=CALLS)
def test_an_idle_client_returns_to_its_gateway_at_once(call):
    assert steps_after_logout(call, silent_ns=SERVER_SILENT_NS)[0] == "first"


def test_an_active_client_leaves_a_gateway_that_drops_it():
    steps = steps_after_logout(CALLS["query"], silent_ns=0)
    assert next(step for step in steps if step != "pause") == "second"
