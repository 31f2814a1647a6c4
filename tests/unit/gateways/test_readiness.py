"""The API port, the metrics port and gRPC's health service agree on a gateway's readiness."""

import asyncio
import io

from grpc_health.v1.health_pb2 import HealthCheckRequest, HealthCheckResponse
from grpc_health.v1.health_pb2_grpc import HealthStub

from oms.gateways.numbers import GatewayNumbers
from oms.gateways.order_timer import OrderTimer
from oms.runtime.process_log import Log
from oms.venue.metrics import server as metrics_server
from tests.support.link_venue import NODES
from tests.unit.gateways import served_api
from tests.unit.gateways.grpc import served_grpc

PROBES = (
    b"GET /readyz HTTP/1.0\r\n\r\n",
    b"OPTIONS /readyz HTTP/1.0\r\n\r\n",
    b"HEAD /readyz HTTP/1.0\r\n\r\n",
    b"GET /readyz?verbose HTTP/1.1\r\nHost: 10.1.2.3:8080\r\nConnection: close\r\n\r\n",
)


def states(served):
    """Put the venue into each state, check the metrics port, and yield the expected status."""
    venue = served.venue
    log = Log("h1", io.StringIO())
    numbers = GatewayNumbers(venue.link, log, OrderTimer(), lambda: served.server)

    def expect(status):
        venue.statuses()
        for probe in PROBES:
            assert metrics_server._answer(probe, numbers).startswith(b"HTTP/1.1 %d " % status)
        return status

    yield expect(200)
    venue.down.update(NODES)  # No node is left to report the leader's loss.
    venue.clock.now_ns += 3_100_000_000
    yield expect(503)
    venue.down.clear()
    yield expect(200)
    leader, venue.leader = venue.leader, None
    venue.term += 1
    yield expect(503)
    venue.leader = leader
    yield expect(200)
    numbers.is_stopping = True
    expect(503)


def test_every_usual_probe_reads_the_api_port():
    async def scenario(api):
        for status in states(api):
            for probe in PROBES:
                assert (await api.raw(probe)).startswith(b"HTTP/1.1 %d " % status), probe
        for path in ("/v1/cluster", "/readyz/../v1/cluster"):
            assert (await api.call("GET", path, headers={"host": "10.1.2.3"})).status == 403

    served_api.play(scenario)


def test_a_gateway_without_a_session_is_not_ready(monkeypatch):
    async def scenario(api):
        monkeypatch.setattr(served_api, "GATEWAY", "h9")
        await api.restart()
        response = await api.call("GET", "/readyz")
        assert response.status == 503
        assert "no session for this gateway" in response.body["text"]

    served_api.play(scenario)


def test_grpcs_health_service_follows_the_same_states():
    async def scenario(served):
        health = HealthStub(served.channel)
        for status in states(served):
            wanted = (
                HealthCheckResponse.SERVING if status == 200 else HealthCheckResponse.NOT_SERVING
            )
            for service in ("", "quorate.v1.Quorate"):
                request = HealthCheckRequest(service=service)
                async with asyncio.timeout(30):
                    while (await health.Check(request)).status != wanted:  # noqa: ASYNC110
                        await asyncio.sleep(0.02)

    served_grpc.play(scenario)
