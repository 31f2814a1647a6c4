"""A FIX client for tests: a raw socket that writes given messages, and keeps those it receives."""

import asyncio
import functools
from datetime import UTC, datetime, timedelta
from typing import ClassVar
from weakref import WeakKeyDictionary

from oms.gateways.fix.logon import Shared
from oms.gateways.fix.session import Session
from oms.gateways.fix.versions import VERSIONS, version_fields
from oms.wire.fix import Field, Framer, encode, parse
from tests.support.foreign_dictionary import foreign_dictionary, without_mifid
from tests.support.link_venue import NOW_NS
from tests.unit.gateways.lines import DayOver, Heard, LetIn, Line, Refused, Report, Spoken

VENUE = b"QUORATE"
DICTIONARIES = Shared().dictionaries


class FixLine(Line):
    """Speaks FIX 4.4, or the version in `begin_string`; its messages are numbered from
    `next_number` on. Received messages are checked by our dictionary, and by another engine's if it
    is installed.
    """

    begin_string = b"FIX.4.4"

    def __init__(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        super().__init__(reader, writer)
        self.messages: list[dict[bytes, bytes]] = []
        self.fields: list[list[Field]] = []  # of the same messages
        self.next_number = 1
        self.user = b""
        self._framer = Framer(1 << 16)

    def send(self, msg_type: bytes, *fields: Field, number: int = 0, after_s: float = 0) -> None:
        """A message with the next number, or with one of its own."""
        time = datetime.fromtimestamp(NOW_NS // 10**9, tz=UTC) + timedelta(seconds=after_s)
        head = [
            (b"35", msg_type),
            (b"34", b"%d" % (number or self.next_number)),
            (b"49", self.user),
            (b"52", time.strftime("%Y%m%d-%H:%M:%S").encode()),
            (b"56", VENUE),
        ]
        if not number:
            self.next_number += 1
        self.writer.write(encode(self.begin_string, [*head, *fields]))

    def login(
        self,
        *,
        user: str = "u1",
        password: str = "p1",
        sequence: int = 1,
        heartbeat_s: int = 0,
        more: tuple[Field, ...] = (),
    ) -> None:
        """Without heartbeats another client may take over: nobody knows that this one is gone."""
        del sequence  # FIX has 789 for it
        self.user = user.encode()
        terms = ((b"98", b"0"), (b"108", b"%d" % heartbeat_s), (b"554", password.encode()))
        self.send(b"A", *terms, *version_fields(VERSIONS[self.begin_string]), *more)

    def enter(self, number: int, *, qty: int = 10, is_repeat: bool = False, **fields: str) -> None:
        order = {
            "11": f"order-{number}",
            "55": "OAK",
            "54": "1",
            "38": str(qty),
            "40": "2",
            "44": "99.00",
            "60": "20260921-12:00:00",
            **{k[1:]: v for k, v in fields.items()},
        }
        if order["40"] in {"1", "3", "5", "K"} and "_44" not in fields:
            del order["44"]
        repeat = [(b"97", b"Y")] if is_repeat else []
        self.send(b"D", *repeat, *((tag.encode(), value.encode()) for tag, value in order.items()))

    def take(self, data: bytes) -> None:
        for whole in self._framer.receive(data):
            fields = parse(whole)
            assert fields is not None
            message = dict(fields)
            dictionary = DICTIONARIES[self.begin_string]
            assert dictionary.check(message[b"35"], fields) is None, whole
            foreign = foreign_dictionary(self.begin_string)
            assert foreign is None or foreign.faults(without_mifid(fields)) == [], whole
            self.messages.append(message)
            self.fields.append(fields)
            self.heard.append(self._heard(message))

    def _heard(self, message: dict[bytes, bytes]) -> Heard:
        number = int(message[b"34"])
        if message[b"35"] == b"A":
            return LetIn(number + 1)
        if message[b"35"] == b"5":
            return DayOver() if self.is_let_in else Refused()
        order = message.get(b"11", b"-0").rpartition(b"-")[2]
        return Report(number, int(order) if order.isdigit() else 0)

    def cancel(self, number: int, *, name: str = "") -> None:
        """All that is open of an order."""
        self.send(
            b"F", (b"11", name.encode() or b"cancel-%d" % number), (b"41", b"order-%d" % number),
            (b"55", b"OAK"), (b"54", b"1"), (b"60", b"20260921-12:00:00"),
        )  # fmt: skip

    def replace(self, number: int, by: int, *, qty: int, price: str = "99.00") -> None:
        """`qty` is the total."""
        self.send(
            b"G", (b"11", b"order-%d" % by), (b"41", b"order-%d" % number), (b"55", b"OAK"),
            (b"54", b"1"), (b"38", b"%d" % qty), (b"40", b"2"), (b"44", price.encode()),
            (b"60", b"20260921-12:00:00"),
        )  # fmt: skip

    def of_type(self, msg_type: bytes) -> list[dict[bytes, bytes]]:
        """The messages of one kind."""
        return [message for message in self.messages if message[b"35"] == msg_type]


class SteadyFixLine(FixLine):
    """One of a user's lines: each goes on with the numbers of the one before, and asks by 789."""

    _numbers: ClassVar[WeakKeyDictionary[asyncio.AbstractEventLoop, dict[bytes, int]]] = (
        WeakKeyDictionary()
    )

    def send(self, msg_type: bytes, *fields: Field, number: int = 0, after_s: float = 0) -> None:
        numbers = self._numbers.setdefault(asyncio.get_running_loop(), {})
        self.next_number = numbers.get(self.user, 1)
        super().send(msg_type, *fields, number=number, after_s=after_s)
        numbers[self.user] = self.next_number

    def login(self, *, user: str = "u1", password: str = "p1", sequence: int = 1) -> None:
        asked = ((b"789", b"%d" % sequence),) if sequence else ()
        super().login(user=user, password=password, more=asked)

    def _heard(self, message: dict[bytes, bytes]) -> Heard:
        heard = super()._heard(message)
        if isinstance(heard, LetIn):  # it has a number of its own among the reports
            self.heard.append(heard)
            return Report(heard.next_report - 1, 0)
        if isinstance(heard, DayOver):
            self._numbers[asyncio.get_running_loop()][self.user] = 1
        return heard


_make_session = functools.partial(Session, comp_id=VENUE, shared=Shared())
FIX = Spoken("fix", _make_session, FixLine)
STEADY_FIX = Spoken("fix", _make_session, SteadyFixLine)
