"""Connections in a TLS handshake count against the connection limit, and time out."""

import asyncio
import contextlib
import socket
import ssl
from collections.abc import Callable
from pathlib import Path

import pytest

from oms import bounds
from oms.gateways.grpc import server as grpc_server
from oms.gateways.http import protocol
from oms.gateways.tcp import acceptor
from oms.messages.enums import CredentialKind
from tests.support.certificates import certificate_in, make_certificate
from tests.support.tls_streams import disconnect
from tests.unit.gateways import served_api, served_venue
from tests.unit.gateways.credentials import U1, set_password
from tests.unit.gateways.lines import OUCH, OuchLine
from tests.unit.grpc import served_grpc

LIMIT = 3
Streams = tuple[asyncio.StreamReader, asyncio.StreamWriter]


@pytest.fixture
def file(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """A certificate, for gateways with a small connection limit."""
    monkeypatch.setattr(bounds, "CONNECTIONS_MAX", LIMIT)
    monkeypatch.setattr(protocol, "CONNECTIONS_MAX", LIMIT)
    monkeypatch.setattr(grpc_server, "CONNECTIONS_MAX", LIMIT)
    make_certificate(tmp_path / "venue.pem")
    return tmp_path / "venue.pem"


def set_grpc_option(monkeypatch: pytest.MonkeyPatch, name: str, value: int) -> None:
    options = dict(grpc_server._OPTIONS)
    assert name in options
    monkeypatch.setattr(grpc_server, "_OPTIONS", tuple((options | {name: value}).items()))


def play(gateway: str, scenario: Callable, file: Path) -> None:
    """Run a scenario with the port of a gateway that uses TLS."""
    if gateway == "tcp":
        served_venue.play(lambda it: scenario(it.listener.port), OUCH, certificate_in(file))
    elif gateway == "http":
        served_api.play(lambda it: scenario(it.server.port), tls=certificate_in(file))
    else:
        served_grpc.play(lambda it: scenario(it.server.port), tls=certificate_in(file))


async def connect(port: int, file: Path) -> Streams:
    client = ssl.create_default_context(cafile=file)
    client.set_alpn_protocols(["h2", "http/1.1"])
    return await asyncio.open_connection("127.0.0.1", port, ssl=client)


async def wait_closed(streams: Streams) -> None:
    with contextlib.suppress(ConnectionResetError):
        assert await asyncio.wait_for(streams[0].read(), 30) == b""
    streams[1].close()


async def wait_for_room(port: int, file: Path) -> None:
    async with asyncio.timeout(30):
        while True:
            with contextlib.suppress(OSError):
                await disconnect((await connect(port, file))[1])
                return
            await asyncio.sleep(0.01)


@pytest.mark.parametrize("gateway", ["tcp", "http", "grpc"])
def test_handshakes_count_against_the_limit(gateway: str, file: Path) -> None:
    async def scenario(port: int) -> None:
        _, established = await connect(port, file)
        silent = [await asyncio.open_connection("127.0.0.1", port) for _ in range(LIMIT - 1)]
        with pytest.raises((ConnectionError, ssl.SSLError)):
            await connect(port, file)
        assert not any(reader.at_eof() for reader, _ in silent)
        silent.pop()[1].close()
        await wait_for_room(port, file)
        await disconnect(established)
        for _, writer in silent:
            await disconnect(writer)

    play(gateway, scenario, file)


@pytest.mark.parametrize("gateway", ["tcp", "http", "grpc"])
def test_a_handshake_times_out_and_frees_its_place(
    gateway: str, file: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(acceptor, "HANDSHAKE_WITHIN_S", 0.3)
    set_grpc_option(monkeypatch, "grpc.server_handshake_timeout_ms", 300)

    async def scenario(port: int) -> None:
        for silent in [await asyncio.open_connection("127.0.0.1", port) for _ in range(LIMIT)]:
            await wait_closed(silent)
        await wait_for_room(port, file)

    play(gateway, scenario, file)


def test_a_password_that_changes_during_the_handshake_applies(file: Path) -> None:
    async def scenario(served: served_venue.ServedVenue) -> None:
        reader, writer = await asyncio.open_connection("127.0.0.1", served.listener.port)
        await served.until(lambda: served.listener.acceptor.handshake_count == 1)
        set_password(served.venue, U1, 0, CredentialKind.OUCH_PASSWORD, b"new")
        await writer.start_tls(ssl.create_default_context(cafile=file), server_hostname="localhost")
        line = OuchLine(reader, writer)
        served.lines.append(line)
        line.login(password="new")
        await served.until(lambda: bool(line.heard))
        assert line.is_let_in
        (connection,) = served.listener.connections
        accepted = connection._transport.get_extra_info("socket")
        assert accepted.getsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY), "orders would wait"
        await disconnect(writer)
        await served.until(lambda: not served.listener.connections)

    served_venue.play(scenario, OUCH, certificate_in(file))
