"""A gateway's connection limit follows the venue and the open files, and no refusal is silent."""

import asyncio
import io
import json
from types import SimpleNamespace

import pytest

from oms import bounds
from oms.config import CapacityConfig
from oms.gateways import connection_limit
from oms.gateways.connection_limit import ConnectionLimit
from oms.gateways.grpc import connections
from oms.gateways.grpc import server as grpc_server
from oms.gateways.http import protocol
from oms.runtime.process_log import Log
from oms.venue.metrics.sheet import Sheet
from tests.support.certificates import certificate_in, make_certificate
from tests.unit.gateways import served_api
from tests.unit.gateways.grpc import served_grpc
from tests.unit.gateways.test_tls_handshakes import wait_closed

BROWSER_CONNECTIONS = 7


def make_limit(monkeypatch, step, files=65_536):
    monkeypatch.setattr(connection_limit, "open_files_max", lambda: files)
    clock, text = SimpleNamespace(monotonic_ns=lambda: 0), io.StringIO()
    limit = ConnectionLimit(step, clock, Log("g1", text))
    return limit, clock, lambda: [json.loads(line) for line in text.getvalue().splitlines()]


def venue_of(users, sessions):
    return SimpleNamespace(users=range(users), sessions=range(sessions))


def metrics_of(server):
    sheet = Sheet()
    server.describe(sheet)
    return sheet.text().splitlines()


def test_every_user_and_session_of_a_growing_venue_can_connect(monkeypatch):
    http, _, lines = make_limit(monkeypatch, protocol.CONNECTIONS_MAX)
    tcp, _, _ = make_limit(monkeypatch, bounds.CONNECTIONS_MAX)
    default = CapacityConfig().users_max, CapacityConfig().sessions_max
    for users, sessions in (default, (10, 4_097), (2_000, 2_000), (5_461, 16_384)):
        for limit in (http, tcp):
            limit.use_directory(venue_of(users, sessions))
        assert http.connections_max >= BROWSER_CONNECTIONS * users
        assert min(tcp.connections_max, grpc_server.CONNECTIONS_MAX) >= sessions
    assert lines() == []


def test_too_few_open_files_lower_the_limit_with_one_warning(monkeypatch):
    limit, _, lines = make_limit(monkeypatch, 8_192, files=1_024)
    for users in (1, 2):
        limit.use_directory(venue_of(users, users))
    [line] = lines()
    assert (line["event"], line["limit"]) == ("connection_limit_lowered", 768)
    assert "8448 open files" in line["hint"]
    assert "quorate_gateway_connections_max 768" in metrics_of(limit)


def test_few_lines_account_for_all_refusals(monkeypatch):
    limit, clock, lines = make_limit(monkeypatch, 1)
    for port in range(500):
        limit.note_refusal(("127.0.0.1", port))
    for now_s, counts in ((9, [1]), (10, [1, 499]), (60, [1, 499])):
        clock.monotonic_ns = lambda now_s=now_s: now_s * 10**9
        limit.tick()
        assert [line["count"] for line in lines()] == counts


@pytest.mark.parametrize("has_tls", [False, True])
def test_the_http_gateway_counts_its_refusals(monkeypatch, tmp_path, has_tls):
    monkeypatch.setattr(protocol, "CONNECTIONS_MAX", 2)
    make_certificate(tmp_path / "venue.pem")

    async def scenario(api):
        clients = [await asyncio.open_connection("127.0.0.1", api.server.port) for _ in range(5)]
        for refused in clients[2:]:
            await wait_closed(refused)
        assert "quorate_gateway_connections_refused_total 3" in metrics_of(api.server)
        assert api.log.getvalue().count("connection_refused") == 1
        for reader, writer in clients[:2]:
            assert not reader.at_eof()
            writer.close()

    served_api.play(scenario, tls=certificate_in(tmp_path / "venue.pem") if has_tls else None)


def test_the_grpc_gateway_warns_at_its_limit(monkeypatch):
    monkeypatch.setattr(grpc_server, "CONNECTIONS_MAX", 3)
    monkeypatch.setattr(connections, "PERIOD_S", 0.01)

    async def scenario(api):
        clients = [await asyncio.open_connection("127.0.0.1", api.server.port) for _ in range(4)]
        await wait_closed(clients.pop())
        async with asyncio.timeout(30):
            while "quorate_gateway_connections 3" not in metrics_of(api.server):  # noqa: ASYNC110
                await asyncio.sleep(0.01)
        assert "connection_limit_reached" in api.log.getvalue()
        for _, writer in clients:
            writer.close()

    served_grpc.play(scenario)
