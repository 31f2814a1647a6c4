"""Measures how long another user's REST order waits while a large account's day changes.

    python perf/bench_day_change.py [--orders 200000] [--rounds 3] [--build BUILD] [--json]

The account has `--orders` open orders, and the HTTP gateway follows it. The day ends, and the next
one starts at once. In some cases, the account's owner keeps sending requests, or has a WebSocket.
A figure is the longest wait of all rounds. The exit code is 1 if it exceeds the target.
"""

import argparse
import asyncio
import re
import sys
import time
from collections.abc import Awaitable, Callable
from contextlib import closing, suppress
from pathlib import Path
from typing import Final

import msgspec
import uvloop
from websockets.asyncio.client import connect
from websockets.exceptions import ConnectionClosed

sys.path.insert(0, str(Path(__file__).resolve().parent.parent))

from oms.admin.samples import new_login
from oms.client import Client, Terms
from oms.config import AccountConfig, InstrumentConfig, VenueConfig
from oms.local.venue import LocalVenue
from perf.builds_in_turn import OWN, build_folder
from perf.figures import progress, show
from perf.started_venue import started_venue

TARGET_MS: Final = 250
ORDERS_APART_S: Final = 0.025  # The default rate limit allows this.
SETTLE_S: Final = 6.0  # The gateway applies the deferred events in this time.
OWNER, OTHER = (new_login(firm, "FIRMS", [firm]) for firm in ("BIG", "OTHR"))
CONFIG: Final = VenueConfig(
    instruments=[InstrumentConfig("ALDER", "100.00")],
    participants=["FIRMS"],
    accounts=[AccountConfig(one.name, "FIRMS", cash="1000000000") for one in (OWNER, OTHER)],
    users=[OWNER, OTHER],
)
ORDER: Final = {
    "symbol": "ALDER",
    "side": "BUY",
    "price": "1.00",
    "order_qty": "1",
    "time_in_force": "IOC",
}
_LENGTH: Final = re.compile(rb"content-length: (\d+)")
_TOKEN: Final = re.compile(rb'"token":"([^"]+)"')


class Rest:
    """One user's connection. Rejections count as responses, because the market closes."""

    def __init__(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        self._reader, self.writer = reader, writer
        self.token = ""

    async def call(self, request: str, body: object = None) -> bytes:
        data = b"" if body is None else msgspec.json.encode(body)
        login = f"Authorization: Bearer {self.token}\r\n" if self.token else ""
        head = f"{request} HTTP/1.1\r\nHost: 127.0.0.1\r\n{login}Content-Length: {len(data)}\r\n"
        self.writer.write(head.encode() + b"\r\n" + data)
        response = await self._reader.readuntil(b"\r\n\r\n")
        text = await self._reader.readexactly(int(_LENGTH.findall(response)[0]))
        if response.startswith(b"HTTP/1.1 5"):
            raise SystemExit(f"no figure: {request} failed with {text.decode()}")
        return text

    async def log_in(self, name: str, password: str) -> None:
        response = await self.call("POST /v1/tokens", {"user": name, "password": password})
        self.token = _TOKEN.findall(response)[0].decode()

    async def keep_ordering(self, waits_s: list[float]) -> None:
        while True:
            began_s = time.perf_counter()
            await self.call("POST /v1/orders", ORDER)
            waits_s.append(time.perf_counter() - began_s)
            await asyncio.sleep(ORDERS_APART_S)


async def _stay_idle(_owner: Rest, _port: int) -> None:
    pass


async def _keep_ordering(owner: Rest, _port: int) -> None:
    await owner.keep_ordering([])


async def _subscribe(owner: Rest, port: int) -> None:
    headers = {"Authorization": f"Bearer {owner.token}"}
    async with connect(f"ws://127.0.0.1:{port}/v1/stream", additional_headers=headers) as stream:
        await stream.send('{"op": "subscribe", "channel": "orders", "account": "BIG"}')
        with suppress(ConnectionClosed):  # This client may be too slow.
            async for _ in stream:
                await asyncio.sleep(0)


type Activity = Callable[[Rest, int], Awaitable[None]]
_OVERNIGHT: Final = Terms(lives_s=30 * 86_400)
CASES: Final[dict[str, tuple[Terms, Activity]]] = {  # The orders' terms, and the owner's work.
    "idle_owner_ms": (Terms(), _stay_idle),
    "overnight_orders_ms": (_OVERNIGHT, _stay_idle),
    "ordering_owner_ms": (Terms(), _keep_ordering),
    "subscribed_owner_ms": (Terms(), _subscribe),
}


def _change_day(venue: LocalVenue) -> None:
    venue.administrator.end_day()
    venue.administrator.start_day()
    venue.administrator.set_phase("all", "CONTINUOUS")


async def longest_wait_s(venue: LocalVenue, activity: Activity) -> float:
    host, port = venue.addresses_of("http")[0]
    owner, other = [Rest(*await asyncio.open_connection(host, port)) for _ in range(2)]
    with closing(owner.writer), closing(other.writer):
        for rest, user in ((owner, OWNER), (other, OTHER)):
            await rest.log_in(user.name, user.password or "")
            await rest.call("POST /v1/orders", ORDER)  # The gateway loads the account.
        waits_s: list[float] = []
        async with asyncio.TaskGroup() as group:
            tasks = [
                group.create_task(other.keep_ordering(waits_s)),
                asyncio.ensure_future(activity(owner, port)),
            ]
            await asyncio.sleep(1)
            await asyncio.to_thread(_change_day, venue)
            await asyncio.sleep(SETTLE_S)
            for task in tasks:
                task.cancel()
        return max(waits_s)


def measure(build: Path, case: str, order_count: int) -> float:
    terms, activity = CASES[case]
    with started_venue(build, CONFIG) as venue:
        venue.administrator.set_phase("all", "CONTINUOUS")
        with Client.connect(venue.gateway_addresses, OWNER.name, OWNER.password or "") as client:
            for number in range(order_count):
                client.enter("ALDER", "BUY", 1, f"{10 + number % 50}.00", terms=terms)
            client.settle(timeout=120)
            if len(client.open_orders()) != order_count:
                raise SystemExit("no figure: the venue has rejected orders")
        wait_ms = round(1e3 * uvloop.run(longest_wait_s(venue, activity)), 1)
    progress(f"{case}: {wait_ms}")
    return wait_ms


def main() -> int:
    parser = argparse.ArgumentParser(description="A REST order's wait during a change of day.")
    parser.add_argument("--orders", type=int, default=200_000)
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--build", type=build_folder, default=OWN, help="a checkout with its .venv")
    parser.add_argument("--json", action="store_true")
    options = parser.parse_args()
    figures = {
        case: max(measure(options.build, case, options.orders) for _ in range(options.rounds))
        for case in CASES
    }
    show(figures, as_json=options.json)
    return int(max(figures.values()) > TARGET_MS)


if __name__ == "__main__":
    sys.exit(main())
