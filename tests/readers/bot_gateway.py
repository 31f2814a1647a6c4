"""The Binance and Alpaca APIs of a gateway, without sockets: requests and streams as JSON.

The readers of both APIs send signed requests and read the messages that a WebSocket would carry.
They also see orders that were entered by other protocols.
"""

import asyncio
import contextlib
import json
import selectors
from types import SimpleNamespace
from unittest import mock

import msgspec

from oms.gateways.api.auth.key_guard import KeyGuard
from oms.gateways.api.auth.limits import Limits
from oms.gateways.api.calls import HttpRequest, Shared
from oms.gateways.api.handlers.routes import ROUTES
from oms.gateways.api.schema.problems import Refusal
from oms.gateways.api.stored import past_days
from oms.gateways.api.streams.stream import Streams
from oms.gateways.dialects import connection
from oms.gateways.dialects.endpoint import ANYBODY, DialectEndpoint
from oms.venue.link.cutoff import Cutoff
from tests.readers.truth import Disagreement

RATES = dict.fromkeys(("orders", "cancels", "reads"), 1_000_000)
SECRET = "secret"
POLL_S = 0.3  # A gateway looks at the balances of a stream's account within this time.


class DatabaseBehind(Disagreement):
    """A query was rejected because the reporting database has not caught up."""


class _SkippingSelector(selectors.DefaultSelector):
    """Advances a loop's clock to its next timer, instead of waiting for that timer."""

    def __init__(self, loop):
        super().__init__()
        self._loop = loop

    def select(self, timeout=None):
        assert timeout is not None, "every task waits, and no timer is set"
        # A timer can fire early by a rounding error, and is then set again until time has passed.
        self._loop.skipped_s += timeout + 1e-8
        return []


class SkippingLoop(asyncio.SelectorEventLoop):
    """An event loop in virtual time, so that nothing waits or depends on the host's speed."""

    def __init__(self):
        self.skipped_s = 1000.0  # A monotonic clock does not begin at 0 either.
        super().__init__(_SkippingSelector(self))

    def time(self):
        return self.skipped_s

    def settle(self):
        """Let the periodic tasks take a turn, and run until every task waits."""
        self.run_until_complete(self._until_idle())  # A turn may have begun before the last line.
        self.skipped_s += POLL_S
        self.run_until_complete(self._until_idle())

    async def _until_idle(self):
        await asyncio.sleep(0)
        while self._ready:  # noqa: ASYNC110 - a loop has no signal for being idle
            await asyncio.sleep(0)

    def cancel_tasks(self):
        while tasks := asyncio.all_tasks(self):  # `wait_for` can swallow a cancellation.
            for task in tasks:
                task.cancel()
            self.run_until_complete(asyncio.wait(tasks, timeout=POLL_S))

    def close(self):
        self.cancel_tasks()
        self.run_until_complete(self.shutdown_asyncgens())
        super().close()


@contextlib.contextmanager
def without_delays():
    """A stream waits until the response to an event's request has been read, and a query waits for
    the writer of the reporting database. Neither is needed here. The database is read without
    threads, which `SkippingLoop.settle` could not wait for.
    """

    async def call(function, *arguments):
        await asyncio.sleep(0)
        return function(*arguments)

    with (
        mock.patch.object(asyncio, "to_thread", call),
        mock.patch.object(connection, "BEHIND_MS", 0),
        mock.patch.object(past_days, "FRESH_WITHIN_S", 0),
    ):
        yield


async def lacks_split(venue, symbol):
    """Whether a reporting database exists and lacks a split, so that statistics are rejected."""
    split_seq = venue.recovery.split_seqs.get(venue.instrument(symbol).instrument_id, 0)
    return venue.past_days.exists and not await venue.past_days.has_event(split_seq)


class BotGateway:
    """One API of a `rest_reader.Gateway`. `name` is the reader's name."""

    def __init__(self, name, dialect, gateway):
        self.name, self.venue = name, gateway.venue
        self._gateway, self._log = gateway, gateway.log
        logins = SimpleNamespace(key_guard=KeyGuard(gateway.link, gateway.logger))
        cutoff = Cutoff(gateway.logger, 0)
        shared = Shared(gateway.venue, logins, Limits(RATES), gateway.link, gateway.logger, cutoff)
        self._streams = Streams(shared)
        self._endpoint = DialectEndpoint(dialect, shared, ROUTES, lambda *_: SECRET, lambda _: [])

    def at(self, gateway):
        """The same API at another gateway."""
        return BotGateway(self.name, self._endpoint.dialect, gateway)

    async def ask(self, method, path, query, headers, body=None):
        """The body of the response. The venue may reject a request, unless it is a query."""
        text = b"" if body is None else json.dumps(body).encode()
        response = await self._endpoint.answer(_request(method, path, query, headers, text))
        found = json.loads(msgspec.json.encode(response.body))
        if response.status >= (300 if method == "GET" else 500):
            faults = [one for one in self._log.getvalue().splitlines() if "fault" in one]
            what = f"{method} has the status {response.status}"
            is_behind = "the requested trades yet" in str(found) or "which is behind" in str(found)
            kind = DatabaseBehind if is_behind else Disagreement
            raise kind(self.name, what, f"{path}?{query}: {found} {faults}")
        return found

    async def order_id_of(self, name):
        """The venue's ID of carol's order with this client order ID, or 0."""
        with contextlib.suppress(Refusal):
            order = await self._gateway.venue.orders.by_name(self._gateway.asker, name)
            return int(order.order_id)
        return 0

    async def connect(self, kind, path, requests):
        """Open a WebSocket of a class, and send requests on it."""
        socket = Socket(self.name)
        stream = socket.exits.enter_context(self._streams.open(ANYBODY))
        opened = kind(self._endpoint, stream, _request("GET", path, "", {}, b""))
        await opened.begin()
        for request in requests:
            await opened.obey(json.dumps(request).encode())
        socket.start(opened)
        return socket


class Socket:
    """The client's end of a WebSocket."""

    def __init__(self, name):
        self.exits = contextlib.ExitStack()
        self._name = name
        self._messages = []
        self._reading = None

    def start(self, opened):
        async def read():
            with self.exits:
                async for texts in opened.batches():
                    self._messages += map(json.loads, texts)

        self._reading = asyncio.ensure_future(read())

    def take(self):
        """The messages since the last call."""
        if self._reading.done():
            self._reading.result()
            raise Disagreement(self._name, "the stream has ended", str(self._messages))
        messages, self._messages = self._messages, []
        return messages


def _request(method, path, query, headers, body):
    return HttpRequest(
        method=method,
        target=f"/{path}?{query}",
        query=query.encode(),
        headers={name.encode(): value.encode() for name, value in headers.items()},
        body=body,
        path={"rest": path},
        peer="127.0.0.1",
    )
