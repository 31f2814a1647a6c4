"""A client that trades by HTTP while the venue is broken, and follows its orders by WebSocket.

Called by `clients.py`. Requests under way have a connection each. A request without a certain
answer is sent again, unchanged, to the next gateway, where the stream continues after the last
number received. Some orders have a deadline instead, and are sent once and then looked up.
Promises: a request counts as answered only with the venue's outcome.
"""

import asyncio
import contextlib
import json
import random
import time
from collections.abc import Iterator
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Final

import msgspec
from websockets.asyncio.client import connect
from websockets.exceptions import WebSocketException

from oms.check.chaos.http_requests import Answer, AnswerReader, bearer, sign, write_request
from oms.check.chaos.relay import dial
from oms.check.chaos.trader import Door, Gateways, Headers, OrderRequest, Trader
from oms.check.history import Clock
from oms.check.http_recorder import HttpRecorder, RecordedHttpConnection
from oms.config import UserConfig
from oms.testvenue.robots.market import Market
from oms.testvenue.robots.tally import Tally

CONNECTIONS: Final = 4
AGAIN_S: Final = 0.1  # between two attempts
ANSWER_S: Final = 8.0  # the gateway gives up after six
SILENT_S: Final = 3.0  # without a message, which a stream sends every second
DEADLINE_SHARE: Final = 0.5  # of the new orders without legs
DEADLINE_S: Final = 5.0
TOKENS: Final = "/v1/tokens"
ORDERS: Final = "/v1/orders"
LINKS: Final = "/v1/links"
NAMED: Final = "/v1/orders/by-client-order-id?client_order_id="
_REFUSED: Final = 400
# Errors with which the outcome is unknown, or the request never left the gateway.
_UNDECIDED: Final = frozenset({
    "UNAVAILABLE", "OUTCOME_UNKNOWN", "INTERNAL", "UNKNOWN_CREDENTIALS", "CLOCK_SKEW",
    "TOO_MANY_REQUESTS",
})  # fmt: skip
_LIVE: Final = frozenset(("NEW", "PARTIALLY_FILLED"))


class _Order(msgspec.Struct):
    client_order_id: str | None
    symbol: str
    side: str
    ord_status: str


class _Link(msgspec.Struct):
    entry: _Order
    legs: list[_Order]


class _Problem(msgspec.Struct):
    code: str
    is_final: bool | None = None


class _Token(msgspec.Struct):
    token: str


class StreamMessage(msgspec.Struct):
    """The needed fields of a stream's message."""

    type: str
    seq: str = ""
    code: str = ""
    order: _Order | None = None


class Line:
    """One connection after another, with one request at a time."""

    def __init__(self, gateways: Gateways, turns: Iterator[Door], recorder: HttpRecorder) -> None:
        self.gateways = gateways
        self._turns = turns
        self._recorder = recorder
        self._writer: asyncio.StreamWriter | None = None
        self._reader: asyncio.StreamReader
        self._record: RecordedHttpConnection
        self._answers: AnswerReader

    async def ask(self, method: str, target: str, body: bytes, headers: Headers) -> Answer:
        """Send a request; returns the answer. Raises: OSError; the next gateway is tried then."""
        await self.connect()
        assert self._writer is not None
        try:
            if self._writer.is_closing():  # it ended after the last answer
                raise ConnectionResetError("the gateway closed")
            async with asyncio.timeout(ANSWER_S):
                self._record.asked(method, target, body)
                self._writer.write(write_request(method, target, body, headers))
                while True:
                    data = await self._reader.read(1 << 16)
                    if not data:
                        raise ConnectionResetError("the gateway closed")
                    for answer in self._answers.receive(data):
                        self._record.answered(answer.status, answer.body)
                        return answer
        except OSError as error:
            self.leave(str(error) or "no answer")
            raise

    async def connect(self) -> None:
        """Connect if needed. Raises: OSError; the next call tries the next gateway."""
        if self._writer is not None:
            return
        door = next(self._turns)
        async with asyncio.timeout(ANSWER_S):
            self._reader, self._writer = await dial(door, self.gateways.tls)
        self._record = self._recorder.connected(f"{door[0]}:{door[1]}")
        self._answers = AnswerReader()

    def leave(self, why: str) -> None:
        """Continue with the next gateway."""
        if self._writer is not None:
            self._record.lost(why)
            self._writer.transport.abort()
            self._writer = None


class HttpTrader(Trader):
    """A client with one user, which signs if it has a key, or else uses its password."""

    figures = "acknowledged", "streams", "repeated", "ruled_out"

    def __init__(self, user: UserConfig, market: Market, draw: random.Random, tally: Tally) -> None:
        super().__init__(user, market, draw, tally)
        self.streams = 0  # subscriptions that succeeded
        self.ruled_out = 0  # The unanswered orders that the log has proved to be absent.
        self._password = user.password
        self._account = user.accounts[0]
        self._queue: asyncio.Queue[OrderRequest] = asyncio.Queue()
        self._token = ""
        self._signing_in = asyncio.Lock()

    @property
    def is_ready(self) -> bool:
        return bool(self._token)

    async def run(self, gateways: Gateways, history: Path, clock: Clock) -> None:
        with HttpRecorder(history, self.name, clock) as recorder:
            await self._trade(gateways, recorder)

    async def _trade(self, gateways: Gateways, recorder: HttpRecorder) -> None:
        async with asyncio.TaskGroup() as group:
            for _ in range(CONNECTIONS):
                group.create_task(self._ask_all(self._open_line(gateways, recorder)))
            group.create_task(self._follow_orders(gateways, recorder))

    def _open_line(self, gateways: Gateways, recorder: HttpRecorder) -> Line:
        return Line(gateways, gateways.in_turn(self._draw), recorder)

    async def _ask_all(self, line: Line) -> None:
        """Send the queued requests one after another, each until it has an outcome."""
        try:
            await self._sign_in(line)
            while True:
                wanted = await self._queue.get()
                await self._decide(line, wanted)
        finally:
            line.leave("the client left")

    async def _sign_in(self, line: Line) -> None:
        async with self._signing_in:
            while not self._token:
                with contextlib.suppress(OSError):
                    answer = await line.ask("POST", TOKENS, *self._proof(line.gateways.venue_id))
                    if answer.status < _REFUSED:
                        self._token = msgspec.json.decode(answer.body, type=_Token).token
                        return
                    line.leave("no token")
                await asyncio.sleep(AGAIN_S)

    def _proof(self, venue_id: str) -> tuple[bytes, list[tuple[str, str]]]:
        """The body and the headers of a request for a token."""
        if self.key is None:
            return json.dumps({"user": self.name, "password": self._password}).encode(), []
        now_ms = time.time_ns() // 1_000_000
        return b"{}", sign(self.key, self.name, venue_id, ("POST", TOKENS, b"{}"), now_ms)

    def _send(self, wanted: OrderRequest) -> None:
        self._queue.put_nowait(wanted)

    async def _decide(self, line: Line, wanted: OrderRequest) -> None:
        """Send a request, and repeat it or look it up until its outcome is known."""
        request = following = _request_of(wanted)
        if request[1] == ORDERS and self._draw.random() < DEADLINE_SHARE:
            deadline = datetime.now(UTC) + timedelta(seconds=DEADLINE_S)
            query = f"deadline={deadline:%Y-%m-%dT%H:%M:%S.%fZ}"
            request = "POST", f"{ORDERS}?{query}", request[2]
            following = "GET", f"{NAMED}{wanted.name}&{query}", b""
        is_repeat = False
        while True:
            with contextlib.suppress(OSError):
                await self._sign_in(line)
                await line.connect()
                self.repeated += is_repeat
                sent = following if is_repeat else request
                is_repeat = True
                answer = await line.ask(*sent, [bearer(self._token)])
                if self._is_decided(wanted, answer):
                    return
                line.leave("undecided")
            await asyncio.sleep(AGAIN_S)

    def _is_decided(self, wanted: OrderRequest, answer: Answer) -> bool:
        is_accepted = answer.status < _REFUSED
        if is_accepted and wanted.legs:
            link = msgspec.json.decode(answer.body, type=_Link)
            for order in (link.entry, *link.legs):
                self._note_order(order)
        elif is_accepted:
            self._note_order(msgspec.json.decode(answer.body, type=_Order))
        else:
            problem = msgspec.json.decode(answer.body, type=_Problem)
            if problem.code == "UNKNOWN_CREDENTIALS":
                self._token = ""
            if problem.code in _UNDECIDED or problem.is_final is False:
                return False
            self.ruled_out += bool(problem.is_final)
        self._answered(wanted.name, is_accepted=is_accepted)
        return True

    def _note_order(self, order: _Order) -> None:
        name = order.client_order_id or ""
        if order.ord_status in _LIVE:
            self._open[name] = order.symbol, order.side == "BUY"
        else:
            self._open.pop(name, None)

    async def _follow_orders(self, gateways: Gateways, recorder: HttpRecorder) -> None:
        for door in gateways.in_turn(self._draw):
            if self._token:
                with contextlib.suppress(OSError, WebSocketException):
                    await self._listen(door, gateways, recorder)
            await asyncio.sleep(AGAIN_S)

    def _subscription(self) -> dict[str, str]:
        wanted = {"op": "subscribe", "channel": "orders", "account": self._account}
        return wanted | {"after": str(self.stream_seq)}

    async def _listen(self, door: Door, gateways: Gateways, recorder: HttpRecorder) -> None:
        """Follow the stream until the connection ends. Raises: OSError, WebSocketException."""
        tls = gateways.tls
        url = f"{'ws' if tls is None else 'wss'}://{door[0]}:{door[1]}/v1/stream"
        async with connect(
            url, ssl=tls, proxy=None, additional_headers=[bearer(self._token)],
            open_timeout=SILENT_S, close_timeout=AGAIN_S,
        ) as stream:  # fmt: skip
            record = recorder.connected(f"{door[0]}:{door[1]}")
            text = json.dumps(self._subscription())
            record.said(text.encode())
            why = "the client left"
            try:
                await stream.send(text)
                while not why.startswith("refused"):
                    async with asyncio.timeout(SILENT_S):
                        heard = await stream.recv(decode=False)
                    record.heard(heard)
                    self.served_by = f"{door[0]}:{door[1]}"
                    why = self._hear(msgspec.json.decode(heard, type=StreamMessage)) or why
            except (OSError, WebSocketException) as error:
                why = str(error) or "silent"
                raise
            finally:
                record.lost(why)

    def _hear(self, message: StreamMessage) -> str:
        """Process a message of the stream. Returns why the stream cannot be used, or ""."""
        if message.type == "subscribed":
            self.streams += 1
        elif message.type == "event" and message.order is not None:
            self.stream_seq = int(message.seq)
            if message.order.ord_status not in _LIVE:
                self._open.pop(message.order.client_order_id or "", None)
        elif message.type == "error":
            if message.code == "UNKNOWN_CREDENTIALS":
                self._token = ""
            return f"refused: {message.code}"
        return ""


def _request_of(wanted: OrderRequest) -> tuple[str, str, bytes]:
    """Method, target and body of a request; repeats are equal."""
    if not wanted.qty:
        return "DELETE", NAMED + wanted.meant, b""
    terms = {
        "client_order_id": wanted.name, "order_qty": str(wanted.qty), "price": wanted.price,
    }  # fmt: skip
    if wanted.meant:
        return "PATCH", NAMED + wanted.meant, json.dumps(terms).encode()
    side, other_side = ("BUY", "SELL") if wanted.is_buy else ("SELL", "BUY")
    entry = terms | {"symbol": wanted.symbol, "side": side}
    if not wanted.legs:
        return "POST", ORDERS, json.dumps(entry).encode()
    legs = [
        entry
        | {"client_order_id": leg.name, "side": other_side, "price": leg.price}
        | ({"ord_type": "STOP_LIMIT", "stop_price": leg.stop_price} if leg.stop_price else {})
        for leg in wanted.legs
    ]
    return "POST", LINKS, json.dumps({"entry": entry, "legs": legs}).encode()
