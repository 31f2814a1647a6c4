"""A client that trades by FIX while the venue is broken.

Called by `clients.py`. When its connection ends it logs on at the next gateway, with each kind of
`Recovery` in turn. Unanswered requests are sent again with the same ClOrdID: the same message
(43=Y), or a new one (97=Y). Promises: a request counts as answered only when a report names it.
"""

import asyncio
import contextlib
import random
import time
from pathlib import Path
from typing import Final

from oms.check.chaos.fix_session import BrokenSession, FixSession, Message, Recovery
from oms.check.chaos.relay import dial
from oms.check.chaos.trader import Door, Gateways, Leg, OrderRequest, Trader
from oms.check.fix_recorder import FixRecorder, RecordedFixConnection
from oms.check.history import Clock
from oms.config import UserConfig
from oms.testvenue.robots.market import Market
from oms.testvenue.robots.tally import Tally

HEARTBEAT_S: Final = 2
TICK_S: Final = 0.2
AGAIN_S: Final = 0.1  # between two attempts to log on
_LIVE: Final = frozenset((b"0", b"1"))  # FIX 39
_ACCEPTED: Final = frozenset((b"0", b"5"))  # FIX 150
# Texts of the venue's Logout when the numbers are from a day that has ended.
_ANOTHER_DAY: Final = (
    b"the trading day is over", b"NextExpectedMsgSeqNum (789) too high", b"MsgSeqNum too high",
)  # fmt: skip


class FixTrader(Trader):
    """A client with one FIX session."""

    figures = "acknowledged", "logons", "repeated"

    def __init__(self, user: UserConfig, market: Market, draw: random.Random, tally: Tally) -> None:
        super().__init__(user, market, draw, tally)
        self.logons = 0  # with an answer
        self._session = FixSession(user.name, user.password, heartbeat_s=HEARTBEAT_S)
        self._recoveries = draw.sample(list(Recovery), len(Recovery))
        self._writer: asyncio.StreamWriter | None = None
        self._record: RecordedFixConnection | None = None

    @property
    def is_ready(self) -> bool:
        return self._session.is_logged_on and self._writer is not None

    async def run(self, gateways: Gateways, history: Path, clock: Clock) -> None:
        with FixRecorder(history, self.name, clock) as recorder:
            for door in gateways.in_turn(self._draw):
                with contextlib.suppress(OSError):
                    await self._be_connected(door, recorder)
                await asyncio.sleep(AGAIN_S)

    async def _be_connected(self, door: Door, recorder: FixRecorder) -> None:
        reader, writer = await dial(door)
        record = recorder.connected(f"{door[0]}:{door[1]}")
        self._writer, self._record = writer, record
        ticking = asyncio.create_task(self._keep_alive(writer))
        why = "the client left"
        try:
            self._session.sends_again = self._draw.random() < 0.5  # half of the clients
            self._session.recovery = self._recoveries[self.logons % len(self._recoveries)]
            self._write(self._session.log_on(time.time_ns()))
            why = await self._receive(reader, record, door)
        except (OSError, BrokenSession) as error:
            why = str(error)
        finally:
            self._writer = None
            ticking.cancel()
            record.lost(why)
            writer.close()

    async def _receive(
        self, reader: asyncio.StreamReader, record: RecordedFixConnection, door: Door
    ) -> str:
        while data := await reader.read(1 << 16):
            record.read(data)
            self.served_by = f"{door[0]}:{door[1]}"
            news, answers = self._session.receive(data, time.time_ns())
            self._write(answers)
            if self._session.has_old_numbers:
                self._start_day()
                return "the venue's sequence numbers have restarted"
            for message in news:
                if message[b"35"] == b"5":
                    return self._logged_out(message)
                self._take_message(message)
        return "the gateway closed"

    async def _keep_alive(self, writer: asyncio.StreamWriter) -> None:
        while not self._session.is_silent(time.time_ns()):
            self._write(self._session.tick(time.time_ns()))
            await asyncio.sleep(TICK_S)
        writer.transport.abort()  # the reader sees the end

    def _write(self, data: bytes) -> None:
        writer, record = self._writer, self._record
        if data and writer is not None and record is not None and not writer.is_closing():
            record.wrote(data)
            writer.write(data)

    def _logged_out(self, message: Message) -> str:
        """Begin new numbers if their day is over. Returns the reason."""
        text = message.get(b"58", b"")
        if text.startswith(_ANOTHER_DAY):
            self._start_day()
        return text.decode("latin-1")

    def _start_day(self) -> None:
        self._session.begin_anew()
        self._open.clear()

    def _take_message(self, message: Message) -> None:
        if message[b"35"] == b"A":
            self.logons += 1
            for wanted in list(self._waiting.values()):
                self.repeated += 1
                self._send(wanted, (b"97", b"Y"))
            return
        name = message.get(b"11", b"").decode("latin-1")
        self._answered(name, is_accepted=message.get(b"150") in _ACCEPTED)
        if message[b"35"] != b"8":
            return
        self._open.pop(message.get(b"41", b"").decode("latin-1"), None)
        if message[b"39"] in _LIVE:
            self._open[name] = message[b"55"].decode("latin-1"), message[b"54"] == b"1"
        else:
            self._open.pop(name, None)

    def _send(self, wanted: OrderRequest, *first: tuple[bytes, bytes]) -> None:
        if wanted.legs:
            self._write(self._session.send(b"E", [*first, *_list_of(wanted)], time.time_ns()))
            return
        sent_at = time.strftime("%Y%m%d-%H:%M:%S", time.gmtime(wanted.at_s))
        body = [
            *first, (b"11", wanted.name.encode()), (b"55", wanted.symbol.encode()),
            (b"54", b"1" if wanted.is_buy else b"2"), (b"60", sent_at.encode()),
        ]  # fmt: skip
        if wanted.meant:
            body.append((b"41", wanted.meant.encode()))
        if wanted.qty:
            qty, price = b"%d" % wanted.qty, wanted.price.encode()
            body += [(b"38", qty), (b"40", b"2"), (b"44", price)]
        msg_type = b"D" if not wanted.meant else b"G" if wanted.qty else b"F"
        self._write(self._session.send(msg_type, body, time.time_ns()))


def _list_of(bracket: OrderRequest) -> list[tuple[bytes, bytes]]:
    """The body of a NewOrderList whose first order triggers the others."""
    orders = [Leg(bracket.name, bracket.price), *bracket.legs]
    count = b"%d" % len(orders)
    body = [
        (b"66", bracket.name.encode()), (b"394", b"3"), (b"1385", b"2"), (b"68", count),
        (b"73", count),
    ]  # fmt: skip
    for number, order in enumerate(orders, 1):
        is_buy = bracket.is_buy == (number == 1)
        body += [
            (b"11", order.name.encode()), (b"67", b"%d" % number), (b"55", bracket.symbol.encode()),
            (b"54", b"1" if is_buy else b"2"), (b"38", b"%d" % bracket.qty),
            (b"40", b"4" if order.stop_price else b"2"), (b"44", order.price.encode()),
        ]  # fmt: skip
        if order.stop_price:
            body.append((b"99", order.stop_price.encode()))
    return body
