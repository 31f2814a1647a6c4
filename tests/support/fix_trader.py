"""The product's FIX client on a raw socket, for tests with a venue in the same process.

A `ServedVenue` reads it as it reads its lines; what it writes and hears can be recorded.
"""

import asyncio

from oms.check.chaos.fix_session import FixSession, Message
from oms.check.fix_recorder import FixRecorder
from oms.wire.fix import Field
from tests.support.link_venue import NOW_NS
from tests.unit.gateways.served_venue import ServedVenue

TIME = b"20260921-12:00:00"


class FixTrader:
    """One session over any number of connections."""

    def __init__(self, served: ServedVenue, user: str, recorder: FixRecorder | None = None) -> None:
        self.session = FixSession(user, user.replace("u", "p"), heartbeat_s=0)
        self.messages: list[Message] = []
        self.is_over = True
        self.reader: asyncio.StreamReader
        self.writer: asyncio.StreamWriter
        self._served = served
        self._recorder = recorder
        self._record = None

    async def log_on(self) -> Message:
        """On a new connection; the answer."""
        self.reader, self.writer = await asyncio.open_connection(
            "127.0.0.1", self._served.listener.port
        )
        if self._recorder is not None:
            self._record = self._recorder.connected("test")
        self.is_over = False
        if self not in self._served.lines:
            self._served.lines.append(self)
        self.write(self.session.log_on(NOW_NS))
        return await self.answer()

    def write(self, data: bytes) -> None:
        if self._record is not None and data:
            self._record.wrote(data)
        self.writer.write(data)

    def take(self, data: bytes) -> None:
        """Read what the venue has sent, and answer it."""
        self.is_over = not data
        if self._record is not None:
            self._record.read(data)
        news, answers = self.session.receive(data, NOW_NS)
        self.messages += news
        self.write(answers)

    def send(self, msg_type: bytes, *fields: Field) -> None:
        self.write(self.session.send(msg_type, fields, NOW_NS))

    async def answer(self) -> Message:
        """The next message."""
        had = len(self.messages)
        await self._served.until(lambda: len(self.messages) > had)
        return self.messages[had]

    def drop(self) -> None:
        """Hang up without a word."""
        self.is_over = True
        self.writer.close()


def order(name: bytes, side: bytes, qty: int, *, price: bytes = b"99.00") -> list[Field]:
    """The body of a limit order."""
    return [
        (b"11", name), (b"55", b"OAK"), (b"54", side), (b"38", b"%d" % qty), (b"40", b"2"),
        (b"44", price), (b"60", TIME),
    ]  # fmt: skip
