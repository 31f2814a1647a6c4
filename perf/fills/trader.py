"""One user who trades one instrument for many accounts, and can read all of them."""

import socket
import struct
import sys
import time
from pathlib import Path
from subprocess import check_output

from oms.config import VenueConfig
from oms.local import LocalVenue, venue_config


class Trader:
    """A blocking OUCH session with as little work of its own as possible."""

    def __init__(self, address: tuple[str, int]) -> None:
        self._address, self._number = address, 0
        self._connect()

    def log_in(self) -> None:
        """Replace the connection, which sends no heartbeats and may have timed out."""
        self._responses.close()
        self._socket.close()
        self._connect()

    def _connect(self) -> None:
        self._socket = socket.create_connection(self._address)
        self._socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self._responses = self._socket.makefile("rb")
        self._socket.sendall(f"\0\x2fL{'USER':6}{'WORD':10}{'':10}{0:20}".encode())
        self._next(b"A")

    def enter(self, side: bytes, qty: int, firm: str) -> tuple[int, int]:
        """Return the times of the order and of its acknowledgment."""
        self._number += 1
        packet = struct.pack(
            ">H2sIcI8sQ19sHBB4s", 54, b"UO", self._number, side, qty, b"OAK     ", 10_000,
            b"0YPNN".ljust(19), 6, 5, 2, firm.ljust(4).encode(),
        )  # fmt: skip
        sent_ns = time.monotonic_ns()
        self._socket.sendall(packet)
        self._next(b"SA")
        return sent_ns, time.monotonic_ns()

    def match_id(self) -> int:
        return int.from_bytes(self._next(b"SE")[27:35])

    def _next(self, kind: bytes) -> bytes:
        while True:
            packet = self._responses.read(int.from_bytes(self._responses.read(2)))
            if packet.startswith(kind):
                return packet
            if not packet or packet.startswith(b"SJ"):
                raise RuntimeError(f"the order was not accepted: {packet!r}")


def trader_config(firms: list[str]) -> VenueConfig:
    funds = {"participant": "P", "cash": "1000000", "all_shares": 100_000}
    config = {
        "participants": ["P"],
        "instruments": [{"symbol": "OAK", "reference_price": "1.00"}],
        "accounts": [{"firm": firm, **funds} for firm in firms],
        "users": [{"name": "USER", "participant": "P", "password": "WORD", "accounts": firms}],
    }
    return venue_config(config)


def make_feed_key(venue: LocalVenue, parent: Path) -> Path:
    key, oms = parent / "key", Path(sys.executable).with_name("oms")
    check_output([oms, "admin", "feed-key", "USER", "--out", key, "--data", venue.folder.path])
    return key
