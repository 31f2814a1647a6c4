"""A gateway's HTTP side on loopback, with a venue in the same process, and a client for it.

Used by the tests of the API. Real rules and sockets; the venue takes a step each millisecond.
"""

import asyncio
import contextlib
import io
import itertools
import json
from collections.abc import Awaitable, Callable
from typing import NamedTuple

import numpy as np
import uvloop
import websockets.asyncio.client as ws

from oms.admin.genesis import ADMIN_USER_ID
from oms.admin.operation import ApiSecrets
from oms.gateways.api.service import ApiService
from oms.gateways.api.stored.past_days import NO_TABLES
from oms.gateways.api.venue_facts import NO_SIMULATION, HostFiles, Simulation
from oms.gateways.certificate import Certificate
from oms.gateways.http.admin.performing import HostFacts
from oms.gateways.http.hooks import NO_HTTP_HOOKS, HttpHooks
from oms.gateways.http.server import HttpServer
from oms.messages.admin_commands import OpenSession, SetPhase
from oms.messages.commands import Login
from oms.messages.enums import Phase, Protocol, SessionOption
from oms.messages.event_dtype import EVENT_DTYPE
from oms.messages.link import GetOpenOrders, GetTotals, GetUsage, Orders, Request, Usage
from oms.runtime.process_log import Log
from tests.support.link_venue import LinkVenue

GATEWAY = "h1"
RATES = {"orders": 1_000, "cancels": 1_000, "reads": 1_000}


class ApiVenue(LinkVenue):
    """Its nodes answer what gateways of the API ask besides."""

    tables = NO_TABLES  # The reporting database of the gateways that start from now on.
    weight_per_minute = None  # The gateway reads it when it starts.
    reset_ns = 0  # The log's time of the last reset.
    seal_keys = ()  # The gateway may administer while it has one.

    def allow_administration(self) -> None:
        self.seal_keys = (b"k" * 32,)

    def forget_past(self) -> None:
        """As nodes do after two days: they tell no gateway of what has happened."""
        past = np.frombuffer(self.events, EVENT_DTYPE).copy()
        past["topic_seq"] = 0
        self.events = past.tobytes()

    def _answer(self, node_id: str, request: Request) -> list[bytes]:
        if isinstance(request, GetOpenOrders) and node_id not in self.refusing:
            orders = self.engine.session_orders(request.session_id)
            return [b"1", self.state(Orders(0, orders))]
        if isinstance(request, GetTotals):
            return [b"1", self.state(self.engine.totals())]
        if isinstance(request, GetUsage):
            return [b"1", self.state(Usage(0, self.engine.usage()))]
        return super()._answer(node_id, request)


class HttpAnswer(NamedTuple):
    """An answer."""

    status: int
    headers: dict[str, str]
    body: dict


class ServedApi:
    """The server, the venue behind it, and requests to it."""

    def __init__(self, venue: ApiVenue, server: HttpServer, log: io.StringIO) -> None:
        self.venue, self.server, self.log = venue, server, log
        self.token = ""

    async def raw(self, data: bytes) -> bytes:
        """Send bytes on a connection of their own; all that comes back until it closes."""
        reader, writer = await asyncio.open_connection("127.0.0.1", self.server.port)
        writer.write(data)
        try:
            return await asyncio.wait_for(reader.read(), 10)
        finally:
            writer.close()

    async def call(
        self, method: str, path: str, body: object = None, headers: dict[str, str] | None = None
    ) -> HttpAnswer:
        """One request."""
        data = (
            b"" if body is None else body if isinstance(body, bytes) else json.dumps(body).encode()
        )
        sent = {"host": f"127.0.0.1:{self.server.port}", "connection": "close"}
        sent["content-length"] = str(len(data))
        if self.token:
            sent["authorization"] = f"Bearer {self.token}"
        sent |= headers or {}
        lines = "".join(f"{name}: {value}\r\n" for name, value in sent.items())
        answer = await self.raw(f"{method} {path} HTTP/1.1\r\n{lines}\r\n".encode() + data)
        head, _, text = answer.partition(b"\r\n\r\n")
        first, *rest = head.decode("latin-1").split("\r\n")
        fields = (line.split(": ", 1) for line in rest)
        found = {name.lower(): value for name, value in fields}
        is_json = "json" in found.get("content-type", "")
        return HttpAnswer(
            int(first.split()[1]), found, json.loads(text) if is_json else {"text": text.decode()}
        )

    async def log_in(self, user: str = "U1", password: str = "P1") -> None:
        """From now on requests are that user's."""
        self.token = ""
        said = await self.call("POST", "/v1/tokens", {"user": user, "password": password})
        assert said.status == 200, said
        self.token = said.body["token"]

    async def restart(self, *, is_past_kept: bool = True) -> None:
        """The gateway, on another port; nodes tell it what happened before, if they keep it."""
        await self.server.close()
        if not is_past_kept:
            self.venue.forget_past()
        self.server = await serve(self.venue, self.log)

    def pass_time(self, ns: int) -> None:
        """The nodes' clocks go on at once, and the gateway hears of the log's time."""
        self.venue.clock.now_ns += ns
        self.venue.statuses()

    def new_day(self) -> None:
        """The trading day ends, and the next one begins."""
        self.venue.apply([Login(1, 4712, 1)])  # the administrator's numbers begin again
        self.venue.new_day()

    def stream(self) -> ws.connect:
        """A WebSocket."""
        headers = {"Authorization": f"Bearer {self.token}"}
        url = f"ws://127.0.0.1:{self.server.port}/v1/stream"
        return ws.connect(url, additional_headers=headers)


def order(name: str, **changes: object) -> dict[str, object]:
    """A resting buy of 10 OAK."""
    return {
        "client_order_id": name, "account": "A1", "symbol": "OAK", "side": "BUY",
        "price": "99.00", "order_qty": "10",
    } | changes  # fmt: skip


def secret_of(user_id: int, key_id: str) -> str:
    """Of an API key."""
    return f"{user_id} {key_id}"


Scenario = Callable[[ServedApi], Awaitable[None]]


def open_http(venue: LinkVenue) -> None:
    """Sessions for both users, and the gateway's own."""
    venue.apply([Login(1, 4711, 1)])
    signed = ((1, 1, number, 1 << 62) for number in itertools.count(1))
    first = len(venue.engine.directory().sessions) + 1
    options = int(SessionOption.ASKS_FOR_OTHERS)
    venue.apply(
        [
            SetPhase(*next(signed), 0, Phase.CONTINUOUS),
            OpenSession(*next(signed), first, 2, 1, Protocol.HTTP),
            OpenSession(*next(signed), first + 1, 3, 2, Protocol.HTTP),
            OpenSession(
                *next(signed), first + 2, ADMIN_USER_ID, 0, Protocol.HTTP, options,
                name=GATEWAY.encode(),
            ),
        ]
    )  # fmt: skip


def make_service(
    venue: LinkVenue,
    log: io.StringIO,
    rates: dict[str, int] = RATES,
    simulation: Simulation = NO_SIMULATION,
) -> ApiService:
    """What all gateways of the API have."""
    assert venue.link.events.directory is not None
    return ApiService(
        link=venue.link,
        directory=venue.link.events.directory,
        clock=venue.clock,
        log=Log("h1", log),
        cores=(),
        gateway=GATEWAY,
        secret=b"s" * 40,
        rates=rates,
        weight_per_minute=getattr(venue, "weight_per_minute", None),
        tables=getattr(venue, "tables", NO_TABLES),
        files=HostFiles(reset_ns=lambda: getattr(venue, "reset_ns", 0)),
        simulation=simulation,
    )


async def serve(
    venue: LinkVenue, log: io.StringIO, *, rates: dict[str, int] = RATES,
    tls: Certificate | None = None, hooks: HttpHooks = NO_HTTP_HOOKS,
) -> HttpServer:  # fmt: skip
    """A gateway that listens."""
    service = make_service(venue, log, rates, hooks.simulation())
    identity = service.shared.logins.identity
    identity.seal_keys = identity.recent_seal_keys = lambda: getattr(venue, "seal_keys", ())
    server = HttpServer(
        service,
        Log("h1", log),
        tls=tls,
        hooks=hooks,
        secret_of=lambda _, user_id, key_id: secret_of(user_id, key_id),
        host=HostFacts(api_secrets=lambda: ApiSecrets(b"1", secret_of)),
    )
    venue.link.open(server)
    await server.listen("127.0.0.1", 0)
    return server


def play(
    scenario: Scenario, *, rates: dict[str, int] = RATES, tls: Certificate | None = None,
    hooks: HttpHooks = NO_HTTP_HOOKS,
) -> None:  # fmt: skip
    """Run a scenario on uvloop."""

    async def run() -> None:
        venue = ApiVenue()
        venue.start()
        open_http(venue)
        venue.run()
        venue.statuses()
        log = io.StringIO()
        server = await serve(venue, log, rates=rates, tls=tls, hooks=hooks)
        stepping = asyncio.ensure_future(_step(venue))
        served = ServedApi(venue, server, log)
        try:
            await scenario(served)
            assert "fault" not in log.getvalue(), log.getvalue()
        finally:
            await served.server.close()
            stepping.cancel()
            with contextlib.suppress(asyncio.CancelledError):
                await stepping  # or what has stopped the venue

    uvloop.run(run())


async def _step(venue: LinkVenue) -> None:
    while True:
        venue.step()
        venue.clock.now_ns += 1_000_000
        venue.link.tick()
        venue.statuses()
        await asyncio.sleep(0.001)
