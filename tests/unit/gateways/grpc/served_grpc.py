"""A gateway's gRPC side on loopback, with a venue in the same process, and a client for it.

Used by the tests of gRPC. Real rules and sockets; the venue takes a step each millisecond.
"""

import asyncio
import contextlib
import io
from collections import deque
from collections.abc import AsyncIterator, Awaitable, Callable, Iterable

import grpc
import grpc.aio
import uvloop
from google.protobuf.message import Message
from google.rpc.error_details_pb2 import ErrorInfo
from google.rpc.status_pb2 import Status

from oms.gateways.certificate import Certificate
from oms.gateways.grpc.refusals import DETAILS
from oms.gateways.grpc.server import GrpcServer
from oms.grpc import quorate_pb2 as pb
from oms.grpc.quorate_pb2_grpc import QuorateStub
from oms.messages.commands import Login
from oms.runtime.process_log import Log
from tests.unit.gateways.served_api import RATES, ApiVenue, _step, make_service, open_http


class Refused(Exception):
    """A call's status is not OK."""

    def __init__(self, error: grpc.aio.AioRpcError) -> None:
        super().__init__(f"{error.code().name}: {error.details()}")
        self.status = error.code().name
        self.trailer = dict(iter(error.trailing_metadata()))
        self.details = Status.FromString(self.trailer.get(DETAILS, b""))

    @property
    def reason(self) -> str:
        """Of its ErrorInfo."""
        return self.detail(ErrorInfo).reason

    def detail(self, kind: type[Message]) -> Message:
        """One of its details; empty: it has none of that kind."""
        found = kind()
        for one in self.details.details:
            if one.Is(kind.DESCRIPTOR):
                one.Unpack(found)
        return found


class ServedGrpc:
    """The server, the venue behind it, and calls to it."""

    def __init__(self, venue: ApiVenue, server: GrpcServer, log: io.StringIO) -> None:
        self.venue, self.server, self.log = venue, server, log
        self.address = f"127.0.0.1:{server.port}"
        self.channel = grpc.aio.insecure_channel(self.address)
        self.stub = QuorateStub(self.channel)
        self.metadata: dict[str, str] = {}
        self.trailer: dict[str, str | bytes] = {}

    async def call(
        self, method: str, request: Message, *, within_s: float = 10, **metadata: str
    ) -> Message:
        """One call. Raises: Refused."""
        sent = self.metadata | {name.replace("_", "-"): of for name, of in metadata.items()}
        call = getattr(self.stub, method)(request, timeout=within_s, metadata=tuple(sent.items()))
        try:
            answer = await call
        except grpc.aio.AioRpcError as error:
            raise Refused(error) from None
        self.trailer = dict(iter(await call.trailing_metadata()))
        return answer

    def watch(self, wanted: Iterable[pb.Subscribe]) -> AsyncIterator[pb.WatchMessage]:
        """The messages for these subscriptions; the client sends nothing more."""
        return self.stub.Watch(iter(wanted), metadata=tuple(self.metadata.items()))

    def trade(self, *requests: pb.TradeRequest, after: int | None = None) -> "Trading":
        """A stream that has asked for a login, and then for these."""
        login = pb.TradeLogin(after=None if after is None else str(after))
        stream = self.stub.Trade(metadata=tuple(self.metadata.items()))
        return Trading(stream, [pb.TradeRequest(login=login), *requests])

    def new_day(self):
        """End the trading day, and start the next one."""
        date = self.venue.engine.directory().trading_date
        self.venue.apply([Login(1, 4712, 1)])  # The administrator's numbers start again.
        self.venue.new_day()
        assert self.venue.engine.directory().trading_date > date

    async def log_in(self, user: str = "U1", password: str = "P1") -> None:
        """From now on calls are that user's."""
        self.metadata = {}
        token = await self.call("CreateToken", pb.TokenRequest(user=user, password=password))
        self.metadata = {"authorization": f"Bearer {token.token}"}


class Trading:
    """A client's end of `Trade`."""

    def __init__(self, stream: grpc.aio.StreamStreamCall, requests: list[pb.TradeRequest]) -> None:
        self.stream = stream
        self._requests = requests
        self.seq = -1
        self.refused: list[pb.Refused] = []
        self._events: deque[pb.OrderEvent] = deque()

    async def send(self, *requests: pb.TradeRequest) -> None:
        """More of them, behind those that it began with."""
        for request in (*self._requests, *requests):
            await self.stream.write(request)
        self._requests = []

    async def ended(self) -> str:
        """Why, behind all that came before."""
        with contextlib.suppress(grpc.aio.AioRpcError):
            while await asyncio.wait_for(self.stream.read(), 10) is not grpc.aio.EOF:
                pass
        return f"{(await self.stream.code()).name}: {await self.stream.details()}"

    async def until(self, wanted: str) -> list[pb.OrderEvent]:
        """What happens up to an event of that kind; numbers must have no gap."""
        await self.send()
        found: list[pb.OrderEvent] = []
        while not found or found[-1].event != wanted:
            if self._events:
                found.append(self._events.popleft())
                continue
            message = await asyncio.wait_for(self.stream.read(), 10)
            assert isinstance(message, pb.TradeMessage), (message, found)
            if message.HasField("logged_in"):
                self.seq = int(message.logged_in.seq)
            if message.HasField("refused"):
                self.refused.append(message.refused)
            for event in message.events:
                self.seq += 1
                assert int(event.seq) == self.seq
            self._events += message.events
        return found


def order(name: str, **changes: object) -> pb.OrderEntry:
    """A resting buy of 10 OAK."""
    said = {
        "client_order_id": name, "account": "A1", "symbol": "OAK", "side": "BUY",
        "price": "99.00", "order_qty": "10",
    }  # fmt: skip
    return pb.OrderEntry(**said | changes)


Scenario = Callable[[ServedGrpc], Awaitable[None]]


def play(
    scenario: Scenario,
    *,
    rates: dict[str, int] = RATES,
    tls: Certificate | None = None,
    tables=None,
) -> None:
    """Run a scenario on uvloop."""

    async def run() -> None:
        venue = ApiVenue()
        venue.tables = tables or venue.tables
        venue.start()
        open_http(venue)
        venue.run()
        venue.statuses()
        log = io.StringIO()
        service = make_service(venue, log, rates)
        server = GrpcServer(service, Log("r1", log), venue.link, tls=tls)
        venue.link.open(server)
        await server.listen("127.0.0.1", 0)
        stepping = asyncio.ensure_future(_step(venue))
        served = ServedGrpc(venue, server, log)
        try:
            await scenario(served)
            assert "fault" not in log.getvalue(), log.getvalue()
        finally:
            await served.channel.close()
            await server.close()
            stepping.cancel()
            with contextlib.suppress(asyncio.CancelledError):
                await stepping  # or what has stopped the venue

    uvloop.run(run())
