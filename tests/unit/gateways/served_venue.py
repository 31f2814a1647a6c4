"""A gateway's TCP side on loopback, with a venue in the same process, and clients of any protocol.

Used by the session scenarios and by the tests of the TCP side. Time is the venue's: a turn of
`until` is a millisecond.
"""

import asyncio
import io
from collections.abc import Awaitable, Callable

import uvloop

from oms.gateways.certificate import Certificate
from oms.gateways.tcp.listener import TcpListener
from oms.runtime.process_log import Log
from tests.support.link_venue import LinkVenue
from tests.unit.gateways.lines import LetIn, Line, Spoken


class ServedVenue:
    """The listener, the venue behind it, and who is connected."""

    def __init__(
        self, protocol: Spoken, venue: LinkVenue, listener: TcpListener, log: io.StringIO
    ) -> None:
        self.venue, self.listener, self.log = venue, listener, log
        self.lines: list[Line] = []
        self._protocol = protocol

    async def connect(self) -> Line:
        """A client that has sent nothing yet."""
        assert self.listener.port
        ends = await asyncio.open_connection("127.0.0.1", self.listener.port)
        line = self._protocol.line(*ends)
        self.lines.append(line)
        return line

    async def until(self, what: Callable[[], bool]) -> None:
        """Step the venue and read the sockets until something is so."""
        for _ in range(2_000):
            self.venue.step()
            self.venue.clock.now_ns += 1_000_000
            self.venue.link.tick()
            self.venue.statuses()
            for line in self.lines:
                await self._read(line)
            if what():
                return
            await asyncio.sleep(0.001)
        raise AssertionError(self.log.getvalue())

    async def _read(self, line: Line) -> None:
        if line.is_over:
            return
        try:
            line.take(await asyncio.wait_for(line.reader.read(1 << 16), 0.001))
        except TimeoutError:
            return

    async def logged_in(self, *, user: str = "u1", sequence: int = 1) -> Line:
        """A client that is let in."""
        line = await self.connect()
        line.login(user=user, password=user.replace("u", "p"), sequence=sequence)
        await self.until(lambda: bool(line.heard))
        assert isinstance(line.heard[0], LetIn), line.heard
        return line


Scenario = Callable[[ServedVenue], Awaitable[None]]


def play(scenario: Scenario, protocol: Spoken, tls: Certificate | None = None) -> None:
    """Run a scenario on uvloop."""

    async def run() -> None:
        venue = LinkVenue()
        venue.start()
        assert venue.link.events.directory is not None
        log = io.StringIO()
        listener = TcpListener(
            protocol.make_session,
            link=venue.link,
            directory=venue.link.events.directory,
            clock=venue.clock,
            log=Log("g1", log),
            tls=tls,
        )
        venue.link.open(listener)
        await listener.listen("127.0.0.1", 0)
        served = ServedVenue(protocol, venue, listener, log)
        try:
            await scenario(served)
        finally:
            for line in served.lines:
                line.writer.close()
            await listener.close()

    uvloop.run(run())
