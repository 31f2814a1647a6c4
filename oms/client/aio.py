"""The asyncio client: one OUCH session, kept connected.

Called by robots, tests and users. `session.py` decides; this file carries the bytes, keeps the time
and wakes the coroutines that wait. One event loop, no thread.

    client = await AsyncClient.connect([("127.0.0.1", 9001)], "GUEST", "SECRET")
    order = client.enter("ALDER", "BUY", 100, "25.10")
    await order.outcome(timeout=2)
"""

import asyncio
import ssl
from collections.abc import AsyncIterator, Sequence
from typing import Final, Self, cast

from oms.client import orders as o
from oms.client.accounts import Account
from oms.client.addresses import Address
from oms.client.async_order import AsyncLink, AsyncOrder
from oms.client.errors import ClientError, ConnectionLost, LoginRejected, SessionClosed, no_login
from oms.client.orders import AnyEvent
from oms.client.outside import DIAL_S, Trust, give_up_early, read_trust, require_protection
from oms.client.recording import ConnectionRecorder, RecordedConnection
from oms.client.requesting import CLIENT_SILENT_S, NS, TICK_S, Requesting
from oms.client.session import CLOSED, SessionState
from oms.wire.errors import ProtocolError

__all__ = ["CLIENT_SILENT_S", "AsyncClient", "AsyncOrder"]

# A TLS socket stays open until the gateway has answered the `close_notify` alert.
_CLOSE_WITHIN_S: Final = 5.0


class _Wire(asyncio.Protocol):
    """One TCP connection. `done` gets the reason for its end."""

    def __init__(self, client: "AsyncClient", gateway: str) -> None:
        self._client = client
        self._gateway = gateway
        self._record: RecordedConnection | None = None
        self.transport: asyncio.Transport | None = None
        self.done: asyncio.Future[str | LoginRejected] = asyncio.get_running_loop().create_future()
        self.gone: asyncio.Future[None] = asyncio.get_running_loop().create_future()

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        self.transport = cast("asyncio.Transport", transport)  # uvloop's is no subclass
        recorder = self._client.recorder
        self._record = None if recorder is None else recorder.connected(self._gateway)

    def write(self, data: bytes) -> None:
        """Write to the connection. What is lost with it is sent again on the next one."""
        if self.transport is not None and not self.transport.is_closing():
            if self._record is not None:
                self._record.wrote(data)
            self.transport.write(data)

    def data_received(self, data: bytes) -> None:
        if not self.done.done():
            if self._record is not None:
                self._record.read(data)
            self._client.data_received(self, data)

    def connection_lost(self, exc: Exception | None) -> None:
        self.gone.set_result(None)
        self.end(str(exc) if exc else "the venue closed the connection")

    def end(self, reason: str | LoginRejected) -> None:
        if not self.done.done():
            self.done.set_result(reason)
            if self._record is not None:
                self._record.lost(str(reason))
        if self.transport is not None:
            self.transport.close()


class AsyncClient(Requesting[AsyncOrder, AsyncLink]):
    """An OUCH client for asyncio.

    Create it with ``await AsyncClient.connect(...)``, and use it as an asynchronous context manager
    or call `close`. A background task receives events, tracks the state of the orders, reconnects
    automatically, and resends unacknowledged requests without duplicating them.

    The methods that send a request (`enter`, `bracket`, `link`, `replace`, `amend`, `cancel` and
    `cancel_all`) return immediately and are not awaited.
    """

    def __init__(
        self, addresses: Address | Sequence[Address], user: str, password: str, *, from_seq: int,
        reconnect: bool, silent_s: float = CLIENT_SILENT_S,
    ) -> None:  # fmt: skip
        super().__init__(
            addresses, user, password, AsyncOrder, AsyncLink, from_seq=from_seq,
            reconnect=reconnect, silent_s=silent_s,
        )  # fmt: skip
        self.recorder: ConnectionRecorder | None = None
        self._tls: ssl.SSLContext | None = None
        self._wire: _Wire | None = None
        self._reader: asyncio.Future[None] | None = None
        self._queries: dict[int, asyncio.Future[int]] = {}
        self._progress = asyncio.Event()  # It is set when data has arrived or the client closes.
        self._loop = asyncio.get_running_loop()  # its clock is the client's
        self._first_live: asyncio.Future[None] = self._loop.create_future()
        self._task: asyncio.Task[None] | None = None

    @classmethod
    async def connect(
        cls, addresses: Address | Sequence[Address], user: str, password: str, *, from_seq: int = 1,
        reconnect: bool = True, timeout_s: float = 15.0, silent_s: float = CLIENT_SILENT_S,
        recorder: ConnectionRecorder | None = None, tls: Trust = None, strict_prices: bool = True,
    ) -> Self:  # fmt: skip
        """Connect to an OUCH gateway, log in, and replay the session's messages.

        Args:
            addresses: One gateway address or a list of them, each as "host:port" or (host, port).
                The client fails over between the addresses.
            user: The user name, up to 6 characters.
            password: The password, up to 10 characters.
            from_seq: The sequence number of the first message to receive. The default, 1, replays
                the trading day. With 0, only new messages are received. With any value,
                `open_orders` includes the orders of earlier clients.
            reconnect: Whether to reconnect after a lost connection and on a new trading day.
            timeout_s: How long to keep trying to log in, in seconds.
            silent_s: The number of seconds without data after which a connection counts as lost. A
                gateway sends a heartbeat every second.
            recorder: An object that receives a copy of all bytes sent and received, such as
                `oms.check.history.Recorder`.
            tls: The path of a PEM file with the certificates to trust, an `ssl.SSLContext`, or True
                to trust the system's certificates. The default is no TLS, which only loopback
                addresses allow. False allows any address without TLS, for a private network.
            strict_prices: Whether a plain int as a price raises ValueError. False declares that
                all of the program's integer prices count price units.

        Returns:
            The client, logged in.

        Raises:
            LoginRejected: The venue rejected the user name, password or sequence number.
            ConnectionLost: No login succeeded within `timeout_s`, or no certificate is trusted.
            ValueError: An address, the user name or the password has an invalid format, or an
                address requires `tls`.
            OSError: The PEM file cannot be read.
        """
        client = cls(
            addresses, user, password, from_seq=from_seq, reconnect=reconnect, silent_s=silent_s
        )
        client.recorder, client.session.drafts.scales.strict_prices = recorder, strict_prices
        require_protection(client._addresses, tls)
        client._tls = read_trust(tls)
        client._task = asyncio.create_task(client._stay_connected())
        client._task.add_done_callback(client._fail_with_task)
        try:
            await asyncio.wait_for(asyncio.shield(client._first_live), timeout_s)
        except TimeoutError:
            await client.close()
            raise no_login(timeout_s, client._addresses, client._why_lost) from None
        except BaseException:
            await client.close()
            raise
        return client

    async def settle(self) -> None:
        """Wait until all earlier requests are processed and their events have been received.

        Call this method before you inspect an order that another client may have traded with.

        Raises:
            ClientError: The client is closed or cannot reconnect.
        """
        await self.query_account()

    async def query_account(self) -> int:
        """Wait as `settle` does, and return the next order number.

        Returns:
            The UserRefNum that the venue expects for the session's next order.

        Raises:
            ClientError: The client is closed or cannot reconnect.
        """
        self._be_ready()
        number = self.session.query()
        answer: asyncio.Future[int] = asyncio.get_running_loop().create_future()
        self._queries[number] = answer
        self._flush()
        return await answer

    async def account(self, firm: str = "") -> Account:
        """Wait as `settle` does, and return the cash and positions of an account.

        Args:
            firm: The account, up to 4 characters. The default is the session's default account.

        Returns:
            The `Account`, which includes the effects of all earlier requests.

        Raises:
            AccountUnavailable: The user may not read the account, or a relay drops the
                gateway's Debug packets.
            ClientError: The client is closed or cannot reconnect.
        """
        self._be_ready()
        request = self.session.request_account(firm)
        self._flush()
        while (account := request.result()) is None:
            if self.session.state is SessionState.CLOSED:
                raise self._failure or SessionClosed(self.session.why_closed)
            self._progress.clear()
            await self._progress.wait()
        return account

    async def events(self) -> AsyncIterator[AnyEvent]:
        """Iterate over the unread events of the session, in order, until the client is closed.

        Yields:
            Each `Event`, exactly once.

        Raises:
            EventsOverrun: Unread events were dropped. The next call continues with the oldest
                remaining event.
            ClientError: The client has lost its connection and cannot reconnect.
        """
        while True:
            while self._events:
                yield self._next_event()
            if self._failure is not None:
                raise self._failure
            if self.session.state is SessionState.CLOSED:
                return
            self._reader = asyncio.get_running_loop().create_future()
            await self._reader

    async def close(self) -> None:
        """Log out and close the connection.

        Orders that have no response yet become UNKNOWN. Open orders stay in the book, unless the
        session uses cancel-on-disconnect. The method waits for up to five seconds until the
        connection is closed. If more than 1,000 cancels have no response yet, the method first
        waits for them.

        Raises:
            ConnectionLost: Those cancels got no response in time. The client is closed anyway.
        """
        wait_s = self.session.unacknowledged.seconds_before_close()
        try:
            if wait_s:
                await asyncio.wait_for(self.settle(), wait_s)
        except TimeoutError:
            raise ConnectionLost(f"no response to the cancels within {wait_s:.0f} s") from None
        finally:
            await self._log_out()

    async def _log_out(self) -> None:
        self.session.close()
        self._flush()
        if self._wire is not None:
            self._wire.end("closed")
            await asyncio.wait({self._wire.gone}, timeout=_CLOSE_WITHIN_S)
        if self._task is not None:
            self._task.cancel()
            await asyncio.gather(self._task, return_exceptions=True)
        self._wake_all_waiters()

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *_error: object) -> None:
        await self.close()

    def data_received(self, wire: _Wire, data: bytes) -> None:
        """Process bytes from the connection.

        :meta private:
        """
        try:
            events = self.session.receive(data, self._now_ns())
        except ProtocolError as error:
            wire.end(f"protocol error: {error}")
            return
        except LoginRejected as error:
            wire.end(error)
            return
        self._dispatch(events)
        self._flush()
        if self.session.state in (SessionState.DOWN, SessionState.CLOSED):
            wire.end(self.session.why_down)

    def _now_ns(self) -> int:
        return int(self._loop.time() * NS)

    def _read_arrived(self) -> None:
        """The event loop has passed on all that arrived before the program last awaited."""

    def _flush(self) -> None:
        data = self.session.take(self._now_ns())
        if data and self._wire is not None:
            self._wire.write(data)

    def _dispatch(self, events: list[AnyEvent]) -> None:
        for event in events:
            match event:
                case o.QueryAnswered(number=number, next_user_ref_num=next_urn):
                    answer = self._queries.pop(number, None)
                    if answer is not None and not answer.done():
                        answer.set_result(next_urn)
                case o.LoggedIn():
                    is_taken_over = self.session.queries.is_taken_over
                    self._retrying.went_live(self._now_ns(), is_taken_over=is_taken_over)
                    if not self._first_live.done():
                        self._first_live.set_result(None)
                case o.EventOfOrder(order=order):
                    if isinstance(order, AsyncOrder):
                        order.wake()
                    if isinstance(event, o.Replaced) and isinstance(event.original, AsyncOrder):
                        event.original.wake()
                case _:
                    pass
        self._keep(events)
        self._progress.set()
        if events and self._reader is not None and not self._reader.done():
            self._reader.set_result(None)

    async def _stay_connected(self) -> None:
        index = 0
        while True:
            reason = await self._run_one_connection(self._addresses[index % len(self._addresses)])
            self._why_lost = str(reason)
            self._dispatch(self.session.disconnected(self._why_lost))
            if self.session.state is SessionState.CLOSED:
                self._fail(None)
                return
            if isinstance(reason, LoginRejected):
                self._fail(reason)
                return
            delay_ns = self._lost(self._why_lost, self._now_ns())
            if self._failure is not None:
                return
            await asyncio.sleep(delay_ns / NS)
            index += 1

    def _fail_with_task(self, task: asyncio.Task[None]) -> None:
        error = None if task.cancelled() else task.exception()
        if error is not None:
            failure = ClientError(f"internal error in the client: {error!r}")
            failure.__cause__ = error
            self._fail(failure, str(failure))

    async def _run_one_connection(self, address: tuple[str, int]) -> str | LoginRejected:
        loop = asyncio.get_running_loop()
        try:
            gateway = f"{address[0]}:{address[1]}"
            dial = loop.create_connection(lambda: _Wire(self, gateway), *address, ssl=self._tls)
            transport, wire = await asyncio.wait_for(dial, DIAL_S)
            connection = transport.get_extra_info("socket")
            if connection is None:  # it was reset: uvloop shows it so, asyncio raises OSError
                return f"{gateway} closed the connection immediately"
            give_up_early(connection, has_others=len(self._addresses) > 1)
        except (OSError, TimeoutError) as error:
            return self._not_connected(address, error)
        self._wire = wire
        self.session.connected(self._now_ns())
        self._flush()
        try:
            while not wire.done.done():
                await asyncio.wait({wire.done}, timeout=TICK_S)
                now_ns = self._now_ns()
                if self.session.connection.is_silent(now_ns):
                    wire.end("the gateway sent no heartbeat in time")
                self.session.tick(now_ns)
                self._flush()
            return wire.done.result()
        finally:
            self._wire = None
            wire.end("closed")

    def _fail(self, failure: ClientError | None, why: str = CLOSED) -> None:
        super()._fail(failure, why)
        self._wake_all_waiters()

    def _wake_all_waiters(self) -> None:
        for order in self.session.abandoned:
            if isinstance(order, AsyncOrder):
                order.wake()
        failure = self._failure or SessionClosed(self.session.why_closed)
        futures: list[asyncio.Future[None] | asyncio.Future[int]] = [self._first_live]
        futures.extend(self._queries.values())
        for future in futures:
            if not future.done():
                future.set_exception(failure)
                future.exception()  # marked as seen, because some callers never await it
        self._queries.clear()
        self._progress.set()
        if self._reader is not None and not self._reader.done():
            self._reader.set_result(None)
