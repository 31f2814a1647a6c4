"""Limits of HTTP connections against clients that misbehave; and TLS."""

import asyncio
import contextlib
import io
import logging
import ssl
from pathlib import Path
from typing import get_args

import pytest
from cryptography.hazmat.primitives.serialization import (
    BestAvailableEncryption,
    Encoding,
    PrivateFormat,
)

from oms.bounds import SEND_BUFFER_BYTES_MAX
from oms.config import GatewaySettings, SettingsError
from oms.gateways.api.schema import fields
from oms.gateways.api.streams.turns import Pacing
from oms.gateways.certificate import Certificate, certificate_of
from oms.gateways.http import dialect_routes, protocol, stream
from oms.messages import enums
from oms.runtime.process_log import Log
from tests.support.certificates import make_certificate
from tests.support.tls_streams import disconnect
from tests.unit.gateways.served_api import ServedApi, order, play


def test_a_thousand_idle_connections_disturb_nobody(monkeypatch: pytest.MonkeyPatch) -> None:
    """They are closed after too long a silence."""
    monkeypatch.setattr(protocol, "REQUEST_WITHIN_S", 1.0)

    async def scenario(api: ServedApi) -> None:
        await api.log_in()
        port = api.server.port
        idle = [await asyncio.open_connection("127.0.0.1", port) for _ in range(1_000)]
        for _, writer in idle[::2]:
            writer.write(b"GET / HTTP/1.1\r\nhost:")
        assert (await api.call("POST", "/v1/orders", order("x-1"))).status == 201
        for reader, writer in idle:
            with contextlib.suppress(ConnectionResetError):
                assert await asyncio.wait_for(reader.read(), 10) == b""
            writer.close()

    play(scenario)


def test_who_does_not_read_its_stream_is_closed() -> None:
    """The reason has no number, because the gateway's numbers count the dropped messages too."""
    sent: list[dict[str, object]] = []

    async def send(message: dict[str, object]) -> None:
        sent.append(message)

    async def write() -> None:
        one = stream.Stream(None, None, Pacing(), None)
        for _ in range(SEND_BUFFER_BYTES_MAX // 1_000 + 1):
            one.say(b"x" * 1_000)
        await one.serve(asyncio.Event().wait(), stream._write(one.batches(), send))
        await stream._close(one, send)

    asyncio.run(write())
    reason = "the client is reading too slowly; reconnect, and resume where it stopped reading"
    assert sent == [{"type": "websocket.close", "code": 4008, "reason": reason}]


@pytest.mark.parametrize(
    ("error", "is_logged"), [(asyncio.CancelledError, False), (KeyError, True)]
)
def test_a_write_that_a_stop_cancels_is_not_logged_as_an_error(error, is_logged) -> None:
    record = logging.makeLogRecord({"msg": "Exception", "exc_info": (error, error(), None)})
    assert dialect_routes.is_worth_logging(record) == is_logged


def settings(**changes: object) -> GatewaySettings:
    """Of an HTTP gateway."""
    known = {"name": "h1", "cluster_id": "1", "listen": "0.0.0.0:8443", "nodes": [], "keys": ""}
    return GatewaySettings(**known | changes)


def tls_of(said: GatewaySettings) -> Certificate | None:
    """As the HTTP gateway makes it."""
    return certificate_of(said, Log("h1", io.StringIO()))


def test_beyond_loopback_there_is_tls(tmp_path: Path) -> None:
    """Without a certificate the gateway does not start, and reports what it needs."""
    with pytest.raises(SettingsError, match="without TLS"):
        tls_of(settings())
    with pytest.raises(SettingsError, match="No such file"):
        tls_of(settings(tls_certificate=str(tmp_path / "none.pem")))
    assert tls_of(settings(listen="127.0.0.1:1")) is None
    file = tmp_path / "both.pem"
    key = make_certificate(file)
    locked = tmp_path / "locked.pem"
    locked.write_bytes(
        key.private_bytes(Encoding.PEM, PrivateFormat.PKCS8, BestAvailableEncryption(b"phrase"))
    )
    with pytest.raises(SettingsError, match=r"locked\.pem: the key is protected by a passphrase"):
        tls_of(settings(tls_certificate=str(file), tls_key=str(locked)))
    tls = tls_of(settings(tls_certificate=str(file)))
    client = ssl.create_default_context(cafile=file)

    async def scenario(api: ServedApi) -> None:
        reader, writer = await asyncio.open_connection(
            "127.0.0.1", api.server.port, ssl=client, server_hostname="localhost"
        )
        writer.write(b"GET /readyz HTTP/1.1\r\nhost: localhost\r\nconnection: close\r\n\r\n")
        assert (await reader.read()).startswith(b"HTTP/1.1 200")
        await disconnect(writer)

    play(scenario, tls=tls)


@pytest.mark.parametrize(
    "name", ["Side", "OrdType", "TimeInForce", "PostOnly", "SelfTrade", "Trigger", "OrdStatus"]
)
def test_the_apis_words_are_the_venues(name: str) -> None:
    """Each list has what the log has, under the same name."""
    words, kind = get_args(getattr(fields, name)), getattr(enums, name)
    assert set(words) == {one.name for one in kind}
