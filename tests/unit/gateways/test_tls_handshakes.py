"""A TLS handshake counts against the connection limit and times out, and a close reaches TCP."""

import asyncio
import contextlib
import socket
import ssl
import sys
from collections.abc import Callable
from pathlib import Path

import pytest
import uvloop

from oms import bounds
from oms.gateways.grpc import server as grpc_server
from oms.gateways.http import protocol
from oms.gateways.tcp import acceptor, tls_transport
from oms.messages.enums import CredentialKind
from tests.support.certificates import certificate_in, make_certificate
from tests.support.tls_streams import disconnect
from tests.unit.gateways import served_api, served_venue
from tests.unit.gateways.credentials import U1, set_password
from tests.unit.gateways.grpc import served_grpc
from tests.unit.gateways.lines import OUCH, OuchLine

LIMIT = 3
needs_tcp_info = pytest.mark.skipif(sys.platform != "linux", reason="it requires Linux")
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


def connect_blocking(port, file):
    plain = socket.create_connection(("127.0.0.1", port), timeout=15)  # The loop waits for 30 s.
    return ssl.create_default_context(cafile=file).wrap_socket(
        plain, server_hostname="127.0.0.1", suppress_ragged_eofs=False
    )


def read_without_answering_the_alert(client):
    """Return everything before close_notify, once the TCP stream has ended too."""
    received = b"".join(iter(lambda: client.recv(1 << 16), b""))
    with socket.fromfd(client.fileno(), socket.AF_INET, socket.SOCK_STREAM) as plain:
        plain.settimeout(client.gettimeout())
        assert plain.recv(1) == b""
    return received


@needs_tcp_info
def test_a_client_that_ignores_close_notify_sees_the_connection_end(file):
    def be_rejected(port):
        with connect_blocking(port, file) as client:
            client.sendall(b"\x00\x01?")  # SoupBinTCP has no such packet.
            read_without_answering_the_alert(client)

    play("tcp", lambda port: asyncio.to_thread(be_rejected, port), file)


@needs_tcp_info
def test_a_late_reader_receives_all_output_of_a_closed_connection(file, monkeypatch):
    monkeypatch.setattr(tls_transport, "CHECK_EVERY_S", 0.001)
    pieces = [bytes([number]) * (1 << 20) for number in range(16)]  # No socket holds that much.

    class Server(asyncio.Protocol):
        def connection_made(self, transport):
            wrapped = tls_transport.TlsTransport(transport)
            for piece in pieces:
                wrapped.write(piece)
            wrapped.close()

    async def scenario():
        context = certificate_in(file).context
        server = await asyncio.get_running_loop().create_server(Server, "127.0.0.1", 0, ssl=context)
        port = server.sockets[0].getsockname()[1]
        async with server:
            with await asyncio.to_thread(connect_blocking, port, file) as client:
                await asyncio.sleep(0.2)
                return await asyncio.to_thread(read_without_answering_the_alert, client)

    assert uvloop.run(scenario()) == b"".join(pieces)
