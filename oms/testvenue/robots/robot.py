"""A robot trader: a client, the record of its events, and bursts of orders.

Called by `crowd.py`; makers and takers decide what to send. Promises: every event is recorded in
the order of arrival, before the robot reacts to it; the robot sends orders without waiting for
answers, until WINDOW of them have none; at the end of a trading day it logs in to the next.
"""

import asyncio
import contextlib
import random
import time
from abc import ABC, abstractmethod
from collections.abc import Awaitable, Callable, Sequence
from dataclasses import dataclass
from functools import partial
from typing import Final

from oms.client import orders as o
from oms.client.aio import AsyncClient
from oms.client.blocking import Client
from oms.client.errors import LoginRejected, SessionClosed
from oms.client.orders import Order
from oms.client.outside import Trust
from oms.client.quantities import QuantityUnits
from oms.client.recording import ConnectionRecorder
from oms.client.session import SessionState
from oms.client.terms import NO_TERMS, Terms
from oms.config.timeouts import TEST_ELECTION_TIMEOUT_MS, start_timeout_s
from oms.messages.enums import EventKind, Side
from oms.messages.views import Directory
from oms.testvenue.robots.audit import Fact, FactLog
from oms.testvenue.robots.market import Market
from oms.testvenue.robots.tally import Tally
from oms.wire import soupbin

WINDOW: Final = 64  # orders without an answer; with so many the robot pauses
BURST_MAX: Final = 12
# The traders start with the nodes, which may read a long log first.
LOGIN_S: Final = start_timeout_s(TEST_ELECTION_TIMEOUT_MS)
AGAIN_S: Final = 0.1
_K = EventKind


@dataclass(frozen=True, slots=True)
class Surroundings:
    """What all robots of a demo share."""

    market: Market
    tally: Tally
    draw: random.Random
    on_accepted: Callable[[int], None]  # gets the venue's time, nanoseconds since midnight


class Robot(ABC):
    """A login that trades by itself."""

    def __init__(self, name: str, surroundings: Surroundings) -> None:
        self.name = name
        self.size_factor = 1  # It multiplies the usual quantities, which are in smallest units.
        self.on_resting_fill: Callable[[Order], None] | None = None
        self.market = surroundings.market
        self.draw = surroundings.draw
        self.is_paused: Callable[[], bool] = lambda: False  # A paused robot sends no bursts.
        self.new_day = asyncio.Event()  # It is set at each login to a later trading day.
        self.seen = FactLog()
        self.entered: list[int] = []  # user_ref_num of every new order sent
        self._tally = surroundings.tally
        self._on_accepted = surroundings.on_accepted
        self._client: AsyncClient | Client | None = None
        self._sent_ns: dict[int, int] = {}  # when each unanswered order was sent, by user_ref_num
        self._sent_qty: dict[int, int] = {}
        self._in_doubt: set[int] = set()  # had no answer when a leader was killed
        self._connect: Callable[[], Awaitable[AsyncClient]] | None = None
        self._is_trading = True  # False between two trading days
        self._is_leaving = False
        self._has_read_past = False  # A login first replays the earlier events of the day.

    @abstractmethod
    def act(self) -> None:
        """Send one order, replace or cancel."""

    @abstractmethod
    def settle(self, order: Order) -> None:
        """An order has changed."""

    @abstractmethod
    def forget(self) -> None:
        """A new day: all orders are gone."""

    async def connect(
        self,
        addresses: Sequence[tuple[str, int]],
        password: str,
        recorder: ConnectionRecorder | None = None,
        tls: Trust = None,
    ) -> None:
        """Log in. A `recorder` gets all bytes both ways. Raises: ClientError."""
        self._connect = partial(
            AsyncClient.connect, addresses, self.name, password, recorder=recorder, tls=tls,
            timeout_s=LOGIN_S,
        )  # fmt: skip
        self._client = await self._connect()

    def join(self, client: Client) -> None:
        """Trade with this client. The caller passes its events to `record`, and calls `burst`."""
        self._client = client

    async def read(self) -> None:
        """Record all events until the robot logs out. Raises: ClientError."""
        while True:
            try:
                client = self.client
                assert isinstance(client, AsyncClient), "`connect` made it"
                async for event in client.events():
                    self.record(event)
            except LoginRejected as error:
                _check_over(error)
            if self._is_leaving:
                return
            self._is_trading = self._has_read_past = False
            self._client = await self._come_back()

    async def _come_back(self) -> AsyncClient:
        """Log in to the next trading day, from its first message on."""
        assert self._connect is not None, "the robot was connected"
        while True:
            try:
                return await self._connect()
            except LoginRejected as error:
                _check_over(error)
            await asyncio.sleep(AGAIN_S)

    async def trade(self, rate: float, stop: asyncio.Event) -> None:
        """Send about `rate` orders a second in bursts, until `stop`."""
        while not stop.is_set():
            size = self.draw.randint(1, BURST_MAX)
            self.burst(size)
            with contextlib.suppress(TimeoutError):  # At a low rate, a pause can last for minutes.
                await asyncio.wait_for(stop.wait(), self.draw.expovariate(rate / size))

    def burst(self, size: int) -> None:
        """Send up to `size` orders at once, as far as the window allows."""
        if not self._is_trading or self.is_paused():
            return
        with contextlib.suppress(SessionClosed):  # the day is over, and `read` has not noticed yet
            for _ in range(min(size, WINDOW - self.in_flight)):
                self.act()

    def withdraw(self) -> None:
        """Cancel all open orders."""
        with contextlib.suppress(SessionClosed):
            self.client.cancel_all()

    def cancel(self, order: Order) -> None:
        """Cancel one order, unless the day is over."""
        with contextlib.suppress(SessionClosed):
            self.client.cancel(order)

    def drop_facts(self) -> None:
        """Forget the recorded facts, which would grow for ever."""
        self.seen = FactLog()
        self.entered.clear()

    async def close(self) -> None:
        """Log out."""
        self._is_leaving = True
        if isinstance(self._client, AsyncClient):
            await self._client.close()

    @property
    def client(self) -> AsyncClient | Client:
        """The connection, after `connect` or `join`."""
        assert self._client is not None, "the robot is not connected yet"
        return self._client

    @property
    def is_trading(self) -> bool:
        """Whether the robot can send orders. After a day's end, it has to log in again."""
        return self._is_trading and self.client.session.state is not SessionState.CLOSED

    @property
    def is_logged_in(self) -> bool:
        """Whether the robot's orders reach the venue now, rather than after the next login."""
        return self._is_trading and self.client.session.state is SessionState.LIVE

    @property
    def in_flight(self) -> int:
        """Orders without a known outcome."""
        return len(self._sent_ns)

    def account_id(self, directory: Directory) -> int:
        """Return the robot's account. The directory must have the robot's user and sessions."""
        user = next(user for user in directory.users if user.name.strip("\0 ") == self.name)
        sessions = (session for session in directory.sessions if session.user_id == user.user_id)
        return next(sessions).default_account_id

    def note_kill(self) -> int:
        """A leader is killed now. Returns how many orders have no outcome."""
        self._in_doubt.update(self._sent_ns)
        return len(self._sent_ns)

    def believed_live(self) -> dict[int, int]:
        """Open quantities by user_ref_num, as the client knows them."""
        return {
            order.urn: order.leaves_qty
            for order in self.client.session.orders.open_orders()
            if order.state == o.OrderState.LIVE
        }

    def enter(
        self,
        symbol: str,
        side: Side,
        qty: int,
        price: int | None,
        tif: str,
        *,
        terms: Terms = NO_TERMS,
    ) -> Order:
        """Send a new order and note the time."""
        order = self.client.enter(symbol, side, QuantityUnits(qty), price, tif=tif, terms=terms)
        self.entered.append(order.urn)
        self._sent_qty[order.urn] = qty
        self._note_sent(order)
        return order

    def replace(self, order: Order, qty: int, price: int) -> Order:
        """Send a replace and note the time. Nothing is sent if `order` has already ended."""
        replacement = self.client.replace(order, QuantityUnits(qty), price)
        if replacement.state is not o.OrderState.IGNORED:
            self._note_sent(replacement)
        return replacement

    def _note_sent(self, order: Order) -> None:
        self._tally.sent += 1
        self._sent_ns[order.urn] = time.perf_counter_ns()

    def record(self, event: o.AnyEvent) -> None:
        """Record an event."""
        match event:
            case o.Accepted(order=order):
                qty = self._sent_qty.pop(order.urn, 0)
                self._write(_K.ORDER_ACCEPTED, order, order.order_id, qty, order.price)
                self._answered(order.urn, event.timestamp_ns)
            case o.Replaced(order=order, original=original):
                self._write(_K.ORDER_REPLACED, order, order.order_id, 0, order.price, original.urn)
                self._answered(order.urn, event.timestamp_ns)
            case o.Executed(order=order):
                self._write(
                    _K.ORDER_EXECUTED, order, 0, event.last_qty, event.last_price, event.match_id
                )
                self._tally.trades += event.liquidity == "R"
                if self.on_resting_fill and self._has_read_past and event.liquidity == "A":
                    self.on_resting_fill(order)
            case o.Canceled(order=order):
                self._write(_K.ORDER_CANCELED, order, 0, event.qty, 0, ord(event.reason))
            case o.Rejected(order=order):
                self._write(_K.ORDER_REJECTED, order, 0, 0, 0, event.reason)
                self._sent_qty.pop(order.urn, None)
                self._tally.rejected += 1
                self._close(order.urn)
            case o.Ignored(order=order):
                self._tally.ignored += 1
                self._close(order.urn)
            case o.Unresolved(order=order):
                self._close(order.urn)
            case o.CancelRejected(order=order):
                self._write(_K.CANCEL_REJECTED, event.replacement or order, 0)
                if event.replacement is not None:  # The robot has given up the original's price.
                    self.cancel(order)
            case o.DayBegan():  # The client has logged in again by itself.
                self.new_day.set()
                return
            case o.LoggedIn():
                self._has_read_past = True
                if not self._is_trading:
                    self._begin_day()
                return
            case _:
                return
        self.settle(order)

    def _begin_day(self) -> None:
        """A new trading day has begun, and its past was read. Orders that have no answer by now get
        none; their numbers may be used again.
        """
        for waiting in (self._sent_ns, self._sent_qty, self._in_doubt):
            waiting.clear()
        self.forget()
        self._is_trading = True
        self.new_day.set()

    def _write(
        self, kind: _K, order: Order, order_id: int, qty: int = 0, price: int = 0, detail: int = 0
    ) -> None:
        self.seen.append(Fact(kind, order.urn, order_id, qty, price, detail))

    def _answered(self, urn: int, timestamp_ns: int) -> None:
        sent_ns = self._close(urn)
        if sent_ns:
            self._tally.acknowledge(time.perf_counter_ns() - sent_ns)
            self._on_accepted(timestamp_ns)

    def _close(self, urn: int) -> int:
        """An order has its outcome. Returns when it was sent; 0: by another client."""
        if urn in self._in_doubt:
            self._in_doubt.discard(urn)
            self._tally.unknown_resolved += 1
        return self._sent_ns.pop(urn, 0)


def _check_over(error: LoginRejected) -> None:
    """Accept the refusal of a login to a day that is over. Raises: any other refusal."""
    if error.code != soupbin.REJECT_NO_SESSION:
        raise error
