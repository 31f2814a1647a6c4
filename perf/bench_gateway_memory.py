"""The HTTP gateway's memory and longest pauses during a long day with many accounts.

    python perf/bench_gateway_memory.py [--orders 800000] [--reconnections 20000] [--build BUILD]

The orders come in eight stages, followed by reconnections of WebSockets and two changes of day.
A pause is the CPU time of one turn of the gateway's loop (turn_timer.c), which includes up to
IN_FLIGHT requests. The venue has one node and no reporting process. The benchmark requires Linux.
"""

import argparse
import asyncio
import os
import random
import re
import subprocess
import sys
import time
import uuid
from collections.abc import AsyncIterator, Awaitable, Callable, Iterator
from contextlib import asynccontextmanager, closing, contextmanager
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Final

import msgspec
import uvloop
from websockets.asyncio.client import connect

sys.path.insert(0, str(Path(__file__).resolve().parent.parent))

from oms.admin.samples import new_login
from oms.config import AccountConfig, InstrumentConfig, VenueConfig
from oms.datadir.guardian import guarded_folder
from oms.local.venue import LocalVenue
from perf.builds_in_turn import OWN, build_folder
from perf.figures import Figures, progress, show
from perf.started_venue import rules_of, run_oms

STAGES: Final = 8
IN_FLIGHT: Final = 16  # There are this many users, each with one connection and its own accounts.
BATCH: Final = 1_000  # The users connect and log in again after this many orders or reconnections.
RESTING_SHARE: Final = 0.1  # These orders stay open until the day ends.
SYMBOLS: Final = [f"S{letter}" for letter in "ABCDEFGH"]
IDLE_SHARE: Final = 0.05  # An idle gateway uses less than this share of a core.
_LENGTH: Final = re.compile(rb"content-length: (\d+)")


class Response(msgspec.Struct):
    """The fields that this benchmark reads."""

    token: str = ""
    order_id: str = ""


class Connection:
    """A light HTTP client."""

    def __init__(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        self._reader, self._writer = reader, writer
        self.token = ""

    async def call(self, request: str, body: object = None) -> Response:
        data = b"" if body is None else msgspec.json.encode(body)
        login = f"Authorization: Bearer {self.token}\r\n" if self.token else ""
        head = f"{request} HTTP/1.1\r\nHost: 127.0.0.1\r\n{login}Content-Length: {len(data)}\r\n"
        self._writer.write(head.encode() + b"\r\n" + data)
        response = await self._reader.readuntil(b"\r\n\r\n")
        text = await self._reader.readexactly(int(_LENGTH.findall(response)[0]))
        if not response.startswith(b"HTTP/1.1 20"):
            raise SystemExit(f"no figure: {request} failed with {text.decode()}")
        return msgspec.json.decode(text, type=Response)


class Trader:
    """One user, who trades for many accounts."""

    def __init__(self, config: VenueConfig, number: int, port: int) -> None:
        self._user, self._port = config.users[number], port
        self._dice = random.Random(number)
        self._first: tuple[dict[str, str], str] | None = None  # A request and its order ID.

    @asynccontextmanager
    async def _logged_in(self) -> AsyncIterator[Connection]:
        reader, writer = await asyncio.open_connection("127.0.0.1", self._port)
        with closing(writer):
            http = Connection(reader, writer)
            login = {"user": self._user.name, "password": self._user.password}
            http.token = (await http.call("POST /v1/tokens", login)).token
            yield http

    async def trade(self, count: int) -> None:
        async with self._logged_in() as http:
            await http.call(f"GET /v1/instruments/{SYMBOLS[0]}/book")  # It loads all books.
            for _ in range(count):
                order = self._order()
                accepted = await http.call("POST /v1/orders", order)
                self._first = self._first or (order, accepted.order_id)

    def _order(self) -> dict[str, str]:
        dice = self._dice
        side, resting_price = dice.choice((("BUY", "99"), ("SELL", "101")))
        return {
            "account": dice.choice(self._user.accounts),
            "symbol": dice.choice(SYMBOLS),
            "side": side,
            "order_qty": dice.choice(("10", "10", "20")),
            "price": resting_price if dice.random() < RESTING_SHARE else "100",
            "client_order_id": str(uuid.uuid4()),
        }

    async def repeat_first_order(self, count: int) -> None:
        assert self._first is not None
        order, order_id = self._first
        async with self._logged_in() as http:
            for _ in range(count):
                if (await http.call("POST /v1/orders", order)).order_id != order_id:
                    raise SystemExit("no figure: a repeated request has placed a second order")

    async def reconnect(self, count: int) -> None:
        async with self._logged_in() as http:
            headers = {"Authorization": f"Bearer {http.token}"}
        url = f"ws://127.0.0.1:{self._port}/v1/stream"
        for account in self._dice.choices(self._user.accounts, k=count):
            async with connect(url, additional_headers=headers, compression=None) as stream:
                request = {"op": "subscribe", "channel": "orders", "account": account}
                await stream.send(msgspec.json.encode(request).decode())
                if b'"subscribed"' not in await stream.recv(decode=False):
                    raise SystemExit("no figure: a subscription was rejected")


Action = Callable[[Trader, int], Awaitable[None]]


class Meter:
    """Collects the gateway's figures for each stage."""

    def __init__(self, pid: int, turns: Path) -> None:
        self.figures: dict[str, object] = {}
        self._pid, self._turns = pid, turns
        self._cpu_clock = ~pid << 3 | 2  # This is the result of clock_getcpuclockid.

    @contextmanager
    def stage(self, name: str, count: int = 1) -> Iterator[None]:
        self._turns.write_bytes(b"")
        began_s = time.clock_gettime(self._cpu_clock)
        yield
        used_s = time.clock_gettime(self._cpu_clock) - began_s
        turns = re.findall(rf"(?m)^{self._pid} \d+ (\d+)$", self._turns.read_text())
        status = Path(f"/proc/{self._pid}/status").read_text()
        self.figures[name] = {
            "memory_mib": int(re.findall(r"VmRSS:\s*(\d+)", status)[0]) >> 10,
            "file_mib": self._temporary_bytes() >> 20,
            "longest_pause_ms": round(max(map(int, turns), default=0) / 1e3, 1),
            "cpu_us_each": round(used_s / count * 1e6),
        }
        progress(f"{name}: {self.figures[name]}")

    def wait_until_idle(self) -> None:
        before_s = 0.0
        while (used_s := time.clock_gettime(self._cpu_clock)) - before_s > IDLE_SHARE:
            before_s = used_s
            time.sleep(1)

    def _temporary_bytes(self) -> int:
        files = (one.stat() for one in Path(f"/proc/{self._pid}/fd").iterdir() if one.is_file())
        return sum(one.st_size for one in files if not one.st_nlink)


def run_all(traders: list[Trader], action: Action, count: int) -> None:
    """Divide this many actions among the traders."""
    for start in range(0, count, BATCH):
        uvloop.run(_run_batch(traders, action, range(min(BATCH, count - start))))


async def _run_batch(traders: list[Trader], action: Action, batch: range) -> None:
    shares = (len(batch[number :: len(traders)]) for number in range(len(traders)))
    await asyncio.gather(*map(action, traders, shares, strict=True))


def config_of(account_count: int) -> VenueConfig:
    firms = [
        "".join(chr(ord("A") + number // 26**place % 26) for place in range(4))
        for number in range(account_count)
    ]
    shares = dict.fromkeys(SYMBOLS, 1_000_000)
    return VenueConfig(
        instruments=[InstrumentConfig(symbol, "100.00") for symbol in SYMBOLS],
        participants=["CLASS"],
        accounts=[AccountConfig(one, "CLASS", cash="1000000000", shares=shares) for one in firms],
        users=[new_login(f"U{one}", "CLASS", firms[one::IN_FLIGHT]) for one in range(IN_FLIGHT)],
    )


@contextmanager
def timed_venue(build: Path, config: VenueConfig, data: Path) -> Iterator[tuple[Meter, int]]:
    """Run a venue without rate limits, and provide its HTTP gateway's meter and port."""
    library, turns = data.with_name("turn_timer.so"), data.with_name("turns")
    source = Path(__file__).with_name("turn_timer.c")
    flags = ["-std=gnu23", "-O2", "-shared", "-fPIC"]
    subprocess.run(["cc", *flags, "-o", library, source, "-ldl"], check=True)
    with rules_of(build):
        LocalVenue.format(data, config, node_count=1, others=["http"]).close()
    for path in data.rglob("gateway.toml"):
        path.write_text(re.sub(r"(_per_second = ).*", r"\g<1>100000", path.read_text()))
    os.environ.update(LD_PRELOAD=str(library), TURN_LOG=str(turns))
    try:
        run_oms(build, data, "up", "--no-history")
        venue = LocalVenue.open(data)
        pid = venue.pids()["h1"]
        assert pid is not None
        yield Meter(pid, turns), venue.addresses_of("http")[0][1]
    finally:
        run_oms(build, data, "down", "--now")


def measure(build: Path, data: Path, *, accounts: int, orders: int, reconnections: int) -> Figures:
    config = config_of(accounts)
    with timed_venue(build, config, data) as (meter, port):
        traders = [Trader(config, number, port) for number in range(IN_FLIGHT)]
        for stage in range(1, STAGES + 1):
            with meter.stage(f"{orders // STAGES * stage} orders", orders // STAGES):
                run_all(traders, Trader.trade, orders // STAGES)
        run_all(traders, Trader.repeat_first_order, IN_FLIGHT)
        for half in (1, 2):
            with meter.stage(f"{reconnections // 2 * half} reconnections", reconnections // 2):
                run_all(traders, Trader.reconnect, reconnections // 2)
        for day in (1, 2):  # The first change expires orders, and the second one drops them.
            date = datetime.now(UTC) + timedelta(days=1 + day)
            with meter.stage(f"change of day {day}"):
                run_oms(build, data, "admin", "day", "end")
                run_oms(build, data, "admin", "day", "start", "--date", f"{date:%Y-%m-%d}")
                run_all(traders, Trader.reconnect, IN_FLIGHT)  # The gateway leaves standby.
                meter.wait_until_idle()
        return meter.figures


def main() -> int:
    parser = argparse.ArgumentParser(description="The HTTP gateway's memory and pauses in a day.")
    parser.add_argument("--orders", type=int, default=800_000)
    parser.add_argument("--accounts", type=int, default=1_000)
    parser.add_argument("--reconnections", type=int, default=20_000)
    parser.add_argument("--build", type=build_folder, default=OWN, help="a checkout with its .venv")
    parser.add_argument("--json", action="store_true")
    options = parser.parse_args()
    with guarded_folder() as folder:
        figures = measure(
            options.build,
            folder / "venue",
            accounts=options.accounts,
            orders=options.orders,
            reconnections=options.reconnections,
        )
    show(figures, as_json=options.json)
    return 0


if __name__ == "__main__":
    sys.exit(main())
