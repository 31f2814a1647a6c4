"""A FIX counterparty in a test's own thread: a socket, numbers, and what was heard."""

import socket
import ssl
import time
from collections import deque

from oms.wire.fix import Field, Framer, encode, parse
from oms.wire.fix_values import write_time

Message = dict[bytes, bytes]


class FixClient:
    """One session at a time; `number` is the next MsgSeqNum of its messages. Without a password the
    caller gives the fields that prove who it is.
    """

    def __init__(
        self, address: tuple[str, int], user: str, password: str = "", version: str = "FIX.4.4"
    ) -> None:
        self.number = 1
        self.tls: ssl.SSLContext | None = None
        self.heard: list[bytes] = []  # every message, byte for byte
        self._version = version.encode()
        self._address, self._user, self._password = address, user.encode(), password.encode()
        self._socket = socket.socket()
        self._framer = Framer(1 << 16)
        self._ready: deque[Message] = deque()

    def log_on(self, *fields: Field, within_s: float = 20) -> Message:
        """Connect, again and again while the gateway is not there; its answer."""
        number, until = self.number, time.monotonic() + within_s
        proof = [(b"554", self._password)] if self._password else []
        proof += [(b"1137", b"9")] if self._version == b"FIXT.1.1" else []
        while True:
            self.close()
            self._framer, self.number = Framer(1 << 16), number
            self._ready.clear()
            try:
                self._socket = socket.create_connection(self._address, timeout=10)
                if self.tls:
                    self._socket = self.tls.wrap_socket(self._socket, server_hostname="localhost")
                self.send(b"A", (b"98", b"0"), (b"108", b"30"), *proof, *fields)
                return self.next()
            except OSError:
                if time.monotonic() > until:
                    raise
                time.sleep(0.1)

    def send(self, msg_type: bytes, *fields: Field) -> None:
        """A message with the next number."""
        head = [
            (b"35", msg_type), (b"34", b"%d" % self.number), (b"49", self._user),
            (b"52", write_time(time.time_ns())), (b"56", b"QUORATE"),
        ]  # fmt: skip
        self.number += 1
        self._socket.sendall(encode(self._version, [*head, *fields]))

    def next(self) -> Message:
        """Skip Heartbeats and requests to confirm. Raises: OSError for a lost or silent line."""
        while not self._ready:
            data = self._socket.recv(1 << 16)
            if not data:
                raise ConnectionResetError("the gateway closed the connection")
            for whole in self._framer.receive(data):
                self.heard.append(whole)
                message = dict(parse(whole) or [])
                is_timed = message[b"35"] == b"0" or message.get(b"112", b"").startswith(b"CONFIRM")
                if not is_timed:
                    self._ready.append(message)
        return self._ready.popleft()

    def next_without_gap_fills(self) -> Message:
        """The venue can send a gap fill at any time, such as after a day's first Logon."""
        while (message := self.next()).get(b"123") == b"Y":
            pass
        return message

    def close(self) -> None:
        """Without a word."""
        self._socket.close()
