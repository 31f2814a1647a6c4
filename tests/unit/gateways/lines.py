"""One client's connection in the words that all protocols share: a test written with them is played
over each of them.

Used by the session scenarios and by the tests of the TCP side. Another protocol is another `Line`.
"""

import abc
import asyncio
from dataclasses import dataclass

from oms.gateways.binary.session import Session
from oms.gateways.tcp.listener import MakeSession
from oms.wire import ouch, soupbin
from oms.wire import ouch_messages as m


@dataclass(frozen=True)
class LetIn:
    """The login is accepted; the next report has this number."""

    next_report: int


@dataclass(frozen=True)
class Refused:
    """The login is refused, for good."""


@dataclass(frozen=True)
class Report:
    """An event of the session's stream. `order`: the client's own number; 0: of no order."""

    number: int
    order: int


@dataclass(frozen=True)
class DayOver:
    """These numbers are at their end."""


Heard = LetIn | Refused | Report | DayOver


class Line(abc.ABC):
    """A raw socket, with requests in the words of a protocol."""

    def __init__(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        self.reader, self.writer = reader, writer
        self.heard: list[Heard] = []

    @abc.abstractmethod
    def login(self, *, user: str = "u1", password: str = "p1", sequence: int = 1) -> None:
        """Ask for the reports from `sequence` on; 0: for what comes next."""

    @abc.abstractmethod
    def enter(self, number: int, *, qty: int = 10) -> None:
        """Send an order that will rest, under this number of the client's own."""

    @abc.abstractmethod
    def take(self, data: bytes) -> None:
        """Add what was read to `heard`."""

    def drop(self) -> None:
        """Lose the connection, without a logout."""
        self.writer.transport.abort()

    @property
    def reports(self) -> list[Report]:
        """What has come of the stream."""
        return [heard for heard in self.heard if isinstance(heard, Report)]

    @property
    def orders(self) -> list[int]:
        """Whose reports have come, in their order."""
        return [report.order for report in self.reports if report.order]

    @property
    def is_let_in(self) -> bool:
        """The login was accepted."""
        return any(isinstance(heard, LetIn) for heard in self.heard)

    def is_whole(self) -> bool:
        """No number is missing between the first and the last that have come."""
        numbers = {report.number for report in self.reports}
        return numbers == set(range(min(numbers), max(numbers) + 1))

    @property
    def is_over(self) -> bool:
        """The other side has closed."""
        return self.reader.at_eof()


class OuchLine(Line):
    """OUCH over SoupBinTCP, whose reports are numbered by counting."""

    def __init__(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        super().__init__(reader, writer)
        self.frames: list[bytes] = []
        self._splitter = soupbin.FrameSplitter()
        self._next_report = 0

    def login(self, *, user: str = "u1", password: str = "p1", sequence: int = 1) -> None:
        request = soupbin.LoginRequest(user.encode(), password.encode(), b"", sequence)
        self.writer.write(soupbin.login_request(request))

    def enter(self, number: int, *, qty: int = 10) -> None:
        order = m.EnterOrder(number, ord("B"), qty, b"OAK", 990_000)
        self.writer.write(soupbin.unsequenced(ouch.encode(order)))

    def take(self, data: bytes) -> None:
        for frame in self._splitter.feed(data):
            self.frames.append(frame)
            if frame[0] == soupbin.LOGIN_ACCEPTED:
                self._next_report = soupbin.parse_login_accepted(frame).sequence
                self.heard.append(LetIn(self._next_report))
            elif frame[0] == soupbin.LOGIN_REJECTED:
                self.heard.append(Refused())
            elif frame[0] == soupbin.END_OF_SESSION:
                self.heard.append(DayOver())
            elif frame[0] == soupbin.SEQUENCED:
                message = ouch.decode_outbound(frame, 1)
                self.heard.append(Report(self._next_report, getattr(message, "user_ref_num", 0)))
                self._next_report += 1


@dataclass(frozen=True)
class Spoken:
    """A protocol: the gateway's side and a client's."""

    name: str
    make_session: MakeSession
    line: type[Line]


OUCH = Spoken("ouch", Session, OuchLine)
