"""Plays the examples of docs/protocols/fix.md with a real session.

`python -m tests.unit.gateways.fix.fix_examples` writes them into the page, and a test compares
them. Times differ with each run: all are set to one, and length and checksum are those of what is
shown.
"""

import asyncio
import dataclasses
import functools
import re
from collections.abc import Awaitable, Callable
from pathlib import Path
from typing import Final
from unittest import mock

from oms.gateways.fix.venue_link import FixLink
from oms.messages.admin_commands import BustTrade
from oms.messages.commands import Login
from oms.wire.fix import SOH, Field, Framer, encode, parse
from tests.unit.gateways.fix.test_fix_lists import ENTRY, PROFIT, STOP, order_list, send
from tests.unit.gateways.fix.test_fix_numbers import pass_time
from tests.unit.gateways.fix.test_fix_orders import logged_on
from tests.unit.gateways.fix_line import FIX, FixLine
from tests.unit.gateways.served_venue import ServedVenue, play

PAGE: Final = Path(__file__).parents[4] / "docs" / "protocols" / "fix.md"
EXAMPLE: Final = re.compile(
    r"^(### (.+)\n\n(?:\w.*\n\n)?```text\n)((?:[<>] .*\n)*)```$", re.MULTILINE
)
_TIMES: Final = frozenset((b"52", b"60", b"122"))
_TIME: Final = b"20260921-14:13:20.000"
_ORDER: Final = ((b"55", b"OAK"), (b"54", b"1"), (b"60", _TIME))
_LIMIT: Final = ((b"40", b"2"), (b"44", b"99.50"))


class TapedLine(FixLine):
    """Keeps what both sides say, in their order."""

    def __init__(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        super().__init__(reader, writer)
        self.tape: list[str] = []
        self._heard_framer = Framer(1 << 16)
        self._write = writer.write
        writer.write = self._send  # type: ignore[method-assign]

    def _send(self, data: bytes) -> None:
        self.tape.append(f"> {shown(data)}")
        self._write(data)

    def take(self, data: bytes) -> None:
        self.tape += [f"< {shown(whole)}" for whole in self._heard_framer.receive(data)]
        super().take(data)


def shown(message: bytes) -> str:
    """A message with | between its fields, at the one time."""
    (_, begin_string), _, *fields = parse(message) or []
    body = [(tag, _TIME if tag in _TIMES else value) for tag, value in fields if tag != b"10"]
    return encode(begin_string, body).replace(SOH, b"|").decode("latin-1")


class Conversation:
    """One client's day, cut into examples."""

    def __init__(self, served: ServedVenue) -> None:
        self.examples: dict[str, str] = {}
        self.served = served
        self.line: TapedLine

    async def connect(self) -> None:
        """The client whose messages are shown."""
        line = await self.served.connect()
        assert isinstance(line, TapedLine)
        self.line = line

    async def show(self, title: str, count: int, say: Callable[[], object]) -> None:
        """Record what `say` sends, and the next `count` messages of the session."""
        had = len(self.line.messages)

        async def happen() -> None:
            say()
            await self.served.until(lambda: len(self.line.messages) >= had + count)

        await self.show_while(title, happen())

    async def show_while(self, title: str, what: Awaitable[None]) -> None:
        """Record all messages until `what` is done."""
        begin = len(self.line.tape)
        await what
        self.examples[title] = "".join(f"{text}\n" for text in self.line.tape[begin:])

    def saying(self, msg_type: bytes, *fields: Field) -> Callable[[], None]:
        """A message that is to be sent."""
        return lambda: self.line.send(msg_type, *fields)


async def _log_on(day: Conversation) -> None:
    await day.connect()
    anew = (b"141", b"Y")
    await day.show("Logon", 1, lambda: day.line.login(heartbeat_s=30, more=(anew,)))


async def _trade(day: Conversation, other: FixLine) -> None:
    order = day.saying(b"D", (b"11", b"A-1"), (b"1", b"A1"), *_ORDER, (b"38", b"100"), *_LIMIT)
    replace = (b"11", b"A-2"), (b"41", b"A-1"), *_ORDER, (b"38", b"80"), *_LIMIT
    await day.show("New order", 1, order)
    await day.show("Partial fill", 1, lambda: other.enter(1, qty=30, _54="2"))
    await _take_back(day, "Trade bust", 1)
    await day.show("Replace", 1, day.saying(b"G", *replace))
    await day.show("Order status", 1, day.saying(b"H", (b"11", b"A-2"), *_ORDER[:2]))
    question = (b"584", b"Q-1"), (b"585", b"7")
    await day.show("Mass status", 2, day.saying(b"AF", *question))
    trader = (b"453", b"1"), (b"448", b"ANN"), (b"447", b"D"), (b"452", b"12")
    terms = *_ORDER, (b"38", b"10"), *_LIMIT, *trader
    await day.show("Order with parties", 1, day.saying(b"D", (b"11", b"P-1"), *terms))
    for title, name in (("Cancel", b"A-3"), ("Rejected cancel", b"A-4")):
        await day.show(title, 1, day.saying(b"F", (b"11", name), (b"41", b"A-2"), *_ORDER))
    off_tick = (b"38", b"100"), (b"40", b"2"), (b"44", b"99.501")
    await day.show("Rejected order", 1, day.saying(b"D", (b"11", b"A-5"), *_ORDER, *off_tick))


async def _stop(day: Conversation, other: FixLine) -> None:
    stop = (b"38", b"5"), (b"40", b"3"), (b"99", b"101")
    await day.show("Stop order", 1, day.saying(b"D", (b"11", b"A-6"), *_ORDER, *stop))
    # One after the other: what is in one entry of the log together counts fewer events.
    other.enter(2, qty=10, _54="2", _44="101.00")
    await day.served.until(lambda: other.messages[-1].get(b"11") == b"order-2")
    await day.show("Triggered stop order", 2, lambda: other.enter(3, qty=1, _44="101.00"))


async def _take_back(day: Conversation, title: str, number: int) -> None:
    """The last fill, by the administrator's command of this number."""
    [*_, fill] = (message for message in day.line.messages if message.get(b"150") == b"F")
    match_id = int(fill[b"17"].partition(b"-")[0])
    venue = day.served.venue
    venue.apply([Login(1, 1, 1)])  # the same one each time
    await day.show(title, 1, lambda: venue.apply([BustTrade(1, 1, number, 1 << 62, match_id)]))


async def _rest(day: Conversation) -> None:
    resting = (b"11", b"A-7"), *_ORDER, (b"38", b"10"), *_LIMIT
    await day.show("", 1, day.saying(b"D", *resting))
    every = (b"11", b"A-8"), (b"530", b"7"), (b"60", _TIME)
    await day.show("Mass cancel", 3, day.saying(b"q", *every))
    await _take_back(day, "Bust of a filled order", 2)


async def _session(day: Conversation) -> None:
    line = day.line
    await day.show("Test request", 1, day.saying(b"1", (b"112", b"HELLO")))
    await day.show("Session-level reject", 1, day.saying(b"D", (b"11", b"A-9"), *_ORDER))
    await day.show("Unsupported message type", 1, day.saying(b"V", (b"262", b"M-1")))
    await day.show(
        "Resend request from the client", 2, day.saying(b"2", (b"7", b"1"), (b"16", b"2"))
    )
    line.next_number += 1

    def fill() -> None:
        missing = line.next_number - 2
        gap = (b"43", b"Y"), (b"122", _TIME), (b"36", b"%d" % line.next_number), (b"123", b"Y")
        line.send(b"4", *gap, number=missing)

    async def miss() -> None:
        had = len(line.messages)
        line.send(b"0")
        await day.served.until(lambda: len(line.messages) > had)
        fill()

    await day.show_while("Resend request from the venue", miss())
    await day.show_while("Silent client", pass_time(day.served, 37))
    await day.show("", 1, day.saying(b"D", (b"11", b"A-10"), *_ORDER, (b"38", b"10"), *_LIMIT))
    await day.show("End of the trading day", 2, day.served.venue.new_day)


async def _old_version(day: Conversation) -> None:
    await day.connect()
    line = day.line
    line.begin_string, line.user = b"FIX.4.2", b"u1"
    proof = (b"95", b"2"), (b"96", b"p1")
    await day.show(
        "Logon with RawData", 1, day.saying(b"A", *proof, (b"98", b"0"), (b"108", b"30"))
    )
    order = (b"21", b"1"), *_ORDER[::2], (b"38", b"10"), *_LIMIT
    await day.show("", 1, day.saying(b"D", (b"11", b"B-1"), (b"54", b"2"), *order))
    own = day.saying(b"D", (b"11", b"B-2"), (b"54", b"1"), *order)
    await day.show("Immediate fill", 3, own)
    await day.show("Logout", 1, day.saying(b"5"))


async def _fixt(day: Conversation) -> None:
    await day.connect()
    day.line.begin_string = b"FIXT.1.1"
    await day.show("Logon with FIXT.1.1", 1, functools.partial(day.line.login, heartbeat_s=30))
    await day.show("", 1, day.saying(b"D", (b"11", b"D-1"), *_ORDER, (b"38", b"10"), *_LIMIT))
    mass_cancel = day.saying(b"q", (b"11", b"D-2"), (b"530", b"7"), (b"60", _TIME))
    await day.show("Mass cancel in FIX 5.0 SP2", 2, mass_cancel)


async def _lists(day: Conversation) -> None:
    await day.connect()
    await day.show("", 1, day.line.login)
    other = await logged_on(day.served, "u2")
    bracket = order_list(ENTRY, PROFIT, STOP, list_id="L-1", prefix="C-")
    await day.show("Bracket order", 3, lambda: send(day.line, bracket))
    await day.show("Release of the legs", 3, lambda: other.enter(1, qty=100, _54="2"))
    await day.show("Linked reduction", 2, lambda: other.enter(2, qty=30, _44="101"))
    await day.show("List cancel", 2, day.saying(b"K", (b"66", b"L-1"), (b"60", _TIME)))


def examples() -> dict[str, str]:
    """By their titles."""
    found: dict[str, str] = {}

    async def scenario(served: ServedVenue) -> None:
        day = Conversation(served)
        await _log_on(day)
        other = await logged_on(served, "u2")
        await _trade(day, other)
        await _stop(day, other)
        await _rest(day)
        await _session(day)
        found.update(day.examples)

    async def in_42(served: ServedVenue) -> None:
        day = Conversation(served)
        await _old_version(day)
        found.update(day.examples)

    async def in_fixt(served: ServedVenue) -> None:
        day = Conversation(served)
        await _fixt(day)
        found.update(day.examples)

    async def with_lists(served: ServedVenue) -> None:
        day = Conversation(served)
        await _lists(day)
        found.update(day.examples)

    with mock.patch("tests.support.link_venue.VenueLink", FixLink):
        for one in (scenario, with_lists, in_42, in_fixt):
            play(one, dataclasses.replace(FIX, line=TapedLine))
    found.pop("")  # what only leads to the others
    return found


def main() -> None:
    """Bring the page up to date."""
    made = examples()
    page = EXAMPLE.sub(lambda at: f"{at[1]}{made[at[2]]}```", PAGE.read_text(encoding="utf-8"))
    PAGE.write_text(page, encoding="utf-8")


if __name__ == "__main__":
    main()
