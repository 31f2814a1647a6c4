"""TCP relays that hold the data passing through them, or reset connections, on command.

Called by `networks.py`, which puts them before gateways and nodes. One thread runs all relays, in
the network of the thread that made it. A command has taken effect when its call returns. Held data
fill the buffers back to the sender, and arrive when the relay is mended.
"""

import asyncio
import contextlib
import socket
import ssl
import struct
import threading
from collections.abc import Callable
from enum import IntEnum, unique
from typing import Final, TypeVar

from oms.local.venue import LocalVenue
from oms.runtime.addresses import split_address

ANSWER_S: Final = 20.0
READ_BYTES_MAX: Final = 1 << 16
_RESET: Final = struct.pack("ii", 1, 0)  # SO_LINGER: close means RST

_T = TypeVar("_T")


@unique
class Way(IntEnum):
    """A direction: UP from the connecting side, DOWN back to it."""

    UP = 0
    DOWN = 1


async def dial(
    address: tuple[str, int], tls: ssl.SSLContext | None = None
) -> tuple[asyncio.StreamReader, asyncio.StreamWriter]:
    """Connect to a relay or gateway. Raises: OSError."""
    return await asyncio.open_connection(*address, ssl=tls)


class _Connection:
    """Both ends of a relayed connection, and the data that a stall has kept back."""

    def __init__(self, near: asyncio.StreamWriter) -> None:
        self.ends = [near]
        self.kept: dict[Way, bytearray] = {}  # The keys are the stalled directions.
        self.is_delivered = asyncio.Event()

    def sink(self, way: Way) -> asyncio.StreamWriter:
        near, far = self.ends
        return far if way is Way.UP else near

    def stall(self, way: Way) -> None:
        self.kept.setdefault(way, bytearray())
        self.is_delivered.clear()

    def deliver(self) -> None:
        for way, data in self.kept.items():
            if data and not self.sink(way).is_closing():
                self.sink(way).write(data)
        self.kept.clear()
        self.is_delivered.set()


class Relay:
    """The relay of one link. `address` is for the connecting side."""

    def __init__(self, hub: "Relays", target: str) -> None:
        self._hub = hub
        self._target = split_address(target)
        self._is_open = asyncio.Event(), asyncio.Event()  # by way
        self._connections: list[_Connection] = []
        self.address = ""
        self._open()

    @property
    def connection_count(self) -> int:
        return len(self._connections)

    def hold(self, way: Way) -> None:
        self._hub.do(self._is_open[way].clear)

    def stall(self, way: Way) -> None:
        """Delay the data of the open connections until `mend`, even if their sender leaves.

        New connections work.
        """
        self._hub.do(lambda: self._stall_all(way))

    def mend(self) -> None:
        self._hub.do(self._open)

    def drop(self) -> None:
        """Reset every connection, losing its data. New ones are accepted."""
        self._hub.do(self._reset_all)

    # ---- in the relays' thread

    def _open(self) -> None:
        for one in self._is_open:
            one.set()
        for connection in self._connections:
            connection.deliver()

    def _stall_all(self, way: Way) -> None:
        for connection in self._connections:
            connection.stall(way)

    def _reset_all(self) -> None:
        for connection in self._connections:
            _reset(connection.ends)

    async def listen(self) -> asyncio.Server:
        server = await asyncio.start_server(self._relay, "127.0.0.1", 0)
        host, port = server.sockets[0].getsockname()
        self.address = f"{host}:{port}"
        return server

    async def _relay(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        """Relay one connection. When one end is reset or unreachable, so is the other."""
        connection = _Connection(writer)
        ends = connection.ends
        self._connections.append(connection)
        try:
            far_reader, far_writer = await asyncio.open_connection(*self._target)
            ends.append(far_writer)
            await asyncio.gather(
                self._pass(connection, Way.UP, reader), self._pass(connection, Way.DOWN, far_reader)
            )
        except OSError:
            if not connection.kept:
                _reset(ends)
                return
            with contextlib.suppress(asyncio.CancelledError):
                await connection.is_delivered.wait()
        except asyncio.CancelledError:  # The thread ends.
            _reset(ends)
        finally:
            self._connections.remove(connection)
            for one in ends:
                one.close()

    async def _pass(self, connection: _Connection, way: Way, source: asyncio.StreamReader) -> None:
        """Copy data until the source ends, then end the sink. Raises: OSError."""
        to = connection.sink(way)
        while data := await source.read(READ_BYTES_MAX):
            await self._is_open[way].wait()
            if way in connection.kept:
                connection.kept[way] += data
                continue
            to.write(data)
            await to.drain()
        if way in connection.kept:
            await connection.is_delivered.wait()
        await self._is_open[way].wait()
        if to.can_write_eof():
            to.write_eof()


def _reset(ends: list[asyncio.StreamWriter]) -> None:
    for one in ends:
        own: socket.socket = one.get_extra_info("socket")
        with contextlib.suppress(OSError):  # it is closed
            own.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, _RESET)
        one.transport.abort()


class Relays:
    """The thread of all relays."""

    def __init__(self) -> None:
        self._runner = asyncio.Runner()
        self._loop = self._runner.get_loop()
        self._is_over = asyncio.Event()
        self._relays: list[Relay] = []
        self._servers: list[asyncio.Server] = []
        self._thread = threading.Thread(target=self._run, name="relays")
        self._thread.start()

    def close(self) -> None:
        self.do(self._is_over.set)
        self._thread.join()

    def _run(self) -> None:
        with self._runner:
            self._runner.run(self._is_over.wait())
            for server in self._servers:
                server.close()

    def link(self, target: str) -> Relay:
        relay = Relay(self, target)
        listening = asyncio.run_coroutine_threadsafe(relay.listen(), self._loop)
        self._servers.append(listening.result(ANSWER_S))
        self._relays.append(relay)
        return relay

    def mend(self) -> None:
        for relay in self._relays:
            relay.mend()

    def do(self, order: Callable[[], _T]) -> _T:
        """Call `order` in the thread. Raises: its errors."""

        async def run() -> _T:
            return order()

        return asyncio.run_coroutine_threadsafe(run(), self._loop).result(ANSWER_S)


class Doors:
    """The relays between clients and gateways."""

    def __init__(self, venue: LocalVenue, relays: Relays) -> None:
        gateways = venue.folder.venue.gateways
        self._doors = [(item.protocol, relays.link(item.listen)) for item in gateways]
        self.door_of = {  # The relay in front of each gateway, by the gateway's name.
            item.name: relay for item, (_, relay) in zip(gateways, self._doors, strict=True)
        }

    def doors(self, protocol: str = "binary") -> list[tuple[str, int]]:
        split = [split_address(relay.address) for of, relay in self._doors if of == protocol]
        return [(host, int(port)) for host, port in split]

    def one_of_each(self, choice: int) -> list[Relay]:
        """The relay of one gateway for each protocol."""
        by_protocol: dict[str, list[Relay]] = {}
        for protocol, relay in self._doors:
            by_protocol.setdefault(protocol, []).append(relay)
        return [relays[choice % len(relays)] for relays in by_protocol.values()]

    def flap(self) -> None:
        for _, relay in self._doors:
            relay.drop()
