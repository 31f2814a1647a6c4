"""An asyncio event loop that runs in a market's time.

Called by `market.py`. When all coroutines wait, the market's time moves on. Programs with
`oms.client.AsyncClient` run unchanged, with every sleep and time-out of asyncio. All connections
lead to the market, whatever their address. Threads are refused, because they run in the machine's
time.
"""

import asyncio
import selectors
from collections.abc import Callable
from typing import Final, NoReturn

from oms.errors import CommandRejected
from oms.lab.venue import Venue
from oms.lab.wire import Wire

PATIENCE_NS: Final = 3_600_000_000_000  # moved at once when no coroutine sleeps
_NS: Final = 1_000_000_000


class _Transport(asyncio.Transport):
    """The client's end of a connection, with asyncio's interface."""

    def __init__(self, loop: "MarketLoop", wire: Wire, protocol: asyncio.Protocol) -> None:
        super().__init__({"socket": self, "peername": "lab"})
        self.wire = wire
        self._loop = loop
        self._protocol = protocol
        self._is_closing = False

    def setsockopt(self, *_wanted: object) -> None:
        """Ignored: there is no socket."""

    def write(self, data: bytes | bytearray | memoryview) -> None:
        try:
            self.wire.send(bytes(data))
        except OSError:  # the next `read` shows it
            return

    def read(self) -> None:
        data = self.wire.receive()
        if data:
            self._protocol.data_received(data)
        else:
            self.close()

    def is_closing(self) -> bool:
        return self._is_closing

    def close(self) -> None:
        if not self._is_closing:
            self._is_closing = True
            self._loop.ends.remove(self)
            self.wire.close()
            self._loop.call_soon(self._protocol.connection_lost, None)

    abort = close


class _TimePassingSelector(selectors.SelectSelector):
    loop: "MarketLoop"

    def select(  # type: ignore[explicit-any]  # the library's class has it
        self, timeout: float | None = None
    ) -> list[tuple[selectors.SelectorKey, int]]:
        self.loop.let_pass(timeout)
        return []


class MarketLoop(asyncio.SelectorEventLoop):
    """See the module's header."""

    def __init__(self, venue: Venue, connect: Callable[[], Wire]) -> None:
        self.ends: list[_Transport] = []
        self._venue = venue
        self._connect = connect
        waiting = _TimePassingSelector()
        waiting.loop = self
        super().__init__(waiting)

    def time(self) -> float:
        """The market's time in seconds."""
        return self._venue.monotonic_ns / _NS

    @property
    def has_news(self) -> bool:
        return any(end.wire.has_news for end in self.ends)

    def let_pass(self, timeout_s: float | None) -> None:
        """Move the market's time; None: until a connection has something to read."""
        if not self.has_news:
            ns = PATIENCE_NS if timeout_s is None else int(timeout_s * _NS) + (timeout_s > 0)
            self._venue.wait(ns, self)
        for end in self.ends:
            if end.wire.has_news:
                self.call_soon(end.read)

    async def create_connection(  # type: ignore[override]  # of all its forms this one is offered
        self,
        protocol_factory: Callable[[], asyncio.Protocol],
        host: str | None = None,
        port: int | None = None,
        ssl: object = None,
    ) -> tuple[asyncio.Transport, asyncio.Protocol]:
        del host, port, ssl
        protocol = protocol_factory()
        transport = _Transport(self, self._connect(), protocol)
        self.ends.append(transport)
        protocol.connection_made(transport)
        return transport, protocol

    def run_in_executor(self, *_work: object) -> NoReturn:
        """Always raises CommandRejected."""
        raise CommandRejected(
            what="a program in an in-process market cannot use threads",
            why="a thread would run in real time, but the market runs in simulated time",
            do=(
                "call the function directly, or test against real processes with the `venue` "
                "fixture"
            ),
            read="docs/lab.md, Simulated time",
        )
