"""Connects a FIX drop copy or a WebSocket for each member, and counts what they receive.

`counting` serves the readers that the compiled client does not. A forked process reads their
sockets, and fails unless each has received exactly one message for each of its order events.
"""

import contextlib
import json
import multiprocessing
import select
import socket
import time
import urllib.request
from collections.abc import Iterator, Mapping, Sequence
from typing import Final

from oms.check.chaos.fix_session import BEGIN_STRING, VENUE
from oms.config import UserConfig
from oms.wire.fix import Field, encode
from oms.wire.fix_values import write_time
from perf.bench_fix import ANSWER_S
from perf.bench_http import token_of
from perf.builds_in_turn import NoFigure

REPORT: Final = b"\x01150="
ORDER_EVENT: Final = b'"type":"event"'


class DropCopy:
    """A FIX 4.4 drop copy without heartbeats. It never requests the messages that it has missed."""

    connection: socket.socket

    def __init__(self, address: tuple[str, int], user: UserConfig) -> None:
        self.name = f"{user.name}COPY"
        self._address, self._user, self._number = address, user, 0
        self._logon_number = b""

    @contextlib.contextmanager
    def logged_on(self) -> Iterator[socket.socket]:
        with socket.create_connection(self._address, ANSWER_S) as self.connection:
            user = [(b"553", self._user.name.encode()), (b"554", self._user.password.encode())]
            self._send(b"A", [(b"98", b"0"), (b"108", b"0"), *user])
            logon = _read_until(self.connection, b"\x0135=A\x01")
            self._logon_number = logon.partition(b"\x0134=")[2].partition(b"\x01")[0]
            yield self.connection
            self._send(b"5", [])
            if REPORT in _read_until(self.connection, b"\x0135=5\x01"):
                raise NoFigure("a drop copy has received too many reports")

    def request_resend(self) -> None:
        """Request everything since the Logon."""
        self._send(b"2", [(b"7", self._logon_number), (b"16", b"0")])

    def _send(self, msg_type: bytes, body: list[Field]) -> None:
        self._number += 1
        header = [(b"35", msg_type), (b"34", b"%d" % self._number), (b"49", self.name.encode())]
        header += [(b"52", write_time(time.time_ns())), (b"56", VENUE)]
        self.connection.sendall(encode(BEGIN_STRING, header + body))


@contextlib.contextmanager
def logged_on(copies: Sequence[DropCopy]) -> Iterator[list[socket.socket]]:
    with contextlib.ExitStack() as stack:
        yield [stack.enter_context(copy.logged_on()) for copy in copies]


def query_orders(address: tuple[str, int], user: UserConfig) -> None:
    url = f"http://{address[0]}:{address[1]}/v1/orders?open=true"
    headers = {"Authorization": f"Bearer {token_of(address, user)}"}
    urllib.request.urlopen(urllib.request.Request(url, headers=headers), None, ANSWER_S).close()


def order_stream(address: tuple[str, int], user: UserConfig) -> socket.socket:
    """Return a WebSocket that has subscribed to the user's channel `orders`."""
    lines = [
        "GET /v1/stream HTTP/1.1",
        f"Host: {address[0]}:{address[1]}",
        "Upgrade: websocket",
        "Connection: Upgrade",
        "Sec-WebSocket-Version: 13",
        f"Sec-WebSocket-Key: {'A' * 22}==",
        f"Authorization: Bearer {token_of(address, user)}",
    ]
    stream = socket.create_connection(address, ANSWER_S)
    stream.sendall("\r\n".join([*lines, "", ""]).encode())
    _read_until(stream, b"\r\n\r\n")
    text = json.dumps({"op": "subscribe", "channel": "orders", "account": user.accounts[0]})
    stream.sendall(bytes((0x81, 0x80 | len(text), 0, 0, 0, 0)) + text.encode())  # The mask is 0.
    _read_until(stream, b"subscribed")
    return stream


@contextlib.contextmanager
def counting(expected: Mapping[socket.socket, int], marker: bytes) -> Iterator[None]:
    """Read during the block, and afterward until each socket has had its number of markers."""
    fork = multiprocessing.get_context("fork")
    process = fork.Process(target=_count, args=(dict(expected), marker), daemon=True)
    process.start()
    yield
    process.join()
    if process.exitcode:
        raise NoFigure("a reader has not received exactly its messages")


def _count(left: dict[socket.socket, int], marker: bytes) -> None:
    tails = dict.fromkeys(left, b"")
    while any(left.values()):
        ready = select.select(list(left), (), (), ANSWER_S)[0]
        if not ready:
            raise TimeoutError(f"{sum(left.values())} messages are missing")
        for reader in ready:
            data = tails[reader] + _receive(reader)
            left[reader] -= data.count(marker)
            if left[reader] < 0:
                raise ValueError("a reader has received too many messages")
            tails[reader] = data[1 - len(marker) :]


def _read_until(reader: socket.socket, marker: bytes) -> bytes:
    data = b""
    while marker not in data:
        data += _receive(reader)
    return data


def _receive(reader: socket.socket) -> bytes:
    if data := reader.recv(1 << 20):
        return data
    raise ConnectionError("the gateway closed a reader's connection")
