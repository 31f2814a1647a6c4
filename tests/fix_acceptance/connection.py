"""The script player's TCP connection to a FIX acceptor on this host."""

import re
import select
import socket
import time
from typing import Final

from tests.fix_acceptance.comparison import Mismatch
from tests.fix_acceptance.messages import is_plain_heartbeat

RESPONSE_TIMEOUT_S: Final = 5.0
SEND_TIMEOUT_S: Final = 10.0
MESSAGE_START: Final = re.compile(rb"8=[^\x01]*\x019=(\d+)\x01")
MESSAGE_END: Final = re.compile(rb"\x0110=\d{3}\x01$")
MESSAGE_START_BYTES_MAX: Final = 64
CHECKSUM_BYTES: Final = len(b"10=000\x01")


class Connection:
    """Sends bytes and receives complete messages. Every failure raises Mismatch."""

    def __init__(self, port: int) -> None:
        self.heartbeat_s = 30.0  # HeartBtInt of the last Logon that was sent
        self.test_request_ids: dict[bytes, bytes] = {}  # the script's ID: the acceptor's ID
        self._socket = socket.create_connection(("127.0.0.1", port), timeout=RESPONSE_TIMEOUT_S)
        self._socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self._socket.settimeout(SEND_TIMEOUT_S)
        self._buffer = b""

    def close(self) -> None:
        self._socket.close()

    def send(self, message: bytes) -> None:
        try:
            self._socket.sendall(message)
        except OSError as error:
            raise Mismatch(f"cannot send, connection was dropped ({error})", message) from None

    def receive(self, timeout_s: float) -> bytes:
        deadline_s = time.monotonic() + timeout_s
        while (message := self._take_message()) is None:
            data = self._read(deadline_s)
            if data is None:
                raise Mismatch(f"nothing received in {timeout_s:.0f} s", self._buffer)
            if not data:
                raise Mismatch("disconnected, message expected", self._buffer)
            self._buffer += data
        return message

    def expect_disconnect(self, timeout_s: float) -> None:
        """Wait until the acceptor closes the connection. Only Heartbeats may arrive first."""
        deadline_s = time.monotonic() + timeout_s
        while True:
            while self._buffer:
                message = self.receive(timeout_s=1)
                if not is_plain_heartbeat(message):
                    raise Mismatch("disconnect expected, message received", message)
            data = self._read(deadline_s)
            if data is None:
                raise Mismatch(
                    f"disconnect expected, connection still open after {timeout_s:.0f} s"
                )
            if not data:
                return
            self._buffer += data

    def _take_message(self) -> bytes | None:
        """Remove the first message from the buffer, or return None if it is incomplete."""
        start = MESSAGE_START.match(self._buffer)
        if start is None:
            is_too_long = len(self._buffer) > MESSAGE_START_BYTES_MAX
            if is_too_long or not b"8=FIX".startswith(self._buffer[:5]):
                raise Mismatch("the received bytes are not FIX", self._buffer[:200])
            return None
        end = start.end() + int(start[1]) + CHECKSUM_BYTES
        if len(self._buffer) < end:
            return None
        message, self._buffer = self._buffer[:end], self._buffer[end:]
        if MESSAGE_END.search(message) is None:
            raise Mismatch("CheckSum is not at the position that BodyLength specifies", message)
        return message

    def _read(self, deadline_s: float) -> bytes | None:
        """Read once. Return no bytes at the end of the stream, and None after the deadline."""
        left_s = max(0.0, deadline_s - time.monotonic())
        is_readable, _, _ = select.select([self._socket], [], [], left_s)
        if not is_readable:
            return None
        try:
            return self._socket.recv(1 << 16)
        except ConnectionResetError, BrokenPipeError:
            return b""
