"""What FIX costs beside OUCH: rate, latency and processor time, both gateways on one venue.

    python perf/bench_fix.py [--rounds 5] [--json]

Both gateways stand before the same three nodes and take the same orders from the same client code:
four sessions, buyer and seller in turn at one price, so that every second order trades. The two
take turns, a few seconds each, and what is reported is the median of the rounds. `report_us` is
open loop, 1,000 orders a second, from when an order was due to its acceptance; `slow_us` is that at
200 a second, `lone_us` of one order at a time; `orders_per_s` is with WINDOW orders outstanding;
`gateway_us` is processor time of the gateway for an order then. The bars are 10,000 orders a second
by FIX, and a p50 at most 1 ms above OUCH's; exit code 1 when one is missed.

The bars and the rate of `report_us` are those of the reference host (yardsticks.py). A slower host
gets the same share of its capacity as load, because the latency would otherwise be that of a queue.
"""

import argparse
import random
import re
import select
import socket
import ssl
import statistics
import sys
import time
from abc import ABC, abstractmethod
from collections.abc import Sequence
from functools import partial
from pathlib import Path
from typing import Final

from oms.bounds import ELECTION_TIMEOUT_MS

sys.path.insert(0, str(Path(__file__).resolve().parent.parent))

import msgspec

from oms.admin.samples import replay_config
from oms.check.chaos.fix_session import VENUE, FixSession
from oms.config import UserConfig
from oms.config.fix import FixConfig
from oms.local.venue import LocalVenue, VenueError
from oms.wire import ouch, soupbin
from oms.wire import ouch_messages as m
from oms.wire.fix import encode
from oms.wire.fix_values import write_time
from perf.bench_rest import processor_s
from perf.figures import Figures, early, progress, quantiles, show
from perf.host_usage import HOST_CPU, HostUsage
from perf.yardsticks import SHORT_SAMPLE, HostSpeed

SYMBOL: Final = b"AAPL"
PRICE: Final = 5_850_000
QTY: Final = 100
SESSIONS: Final = 4
WINDOW: Final = 1_000
RATE: Final = 1_000
RATE_S: Final = 4
SLOW_RATE: Final = 200
LONE_ORDERS: Final = 500  # of a round, one at a time
PAUSE_S: Final = 0.000_5, 0.002  # before each of them
FULL_ORDERS: Final = 20_000  # of a round at full speed
WARM_UP_ORDERS: Final = 4_000
ORDERS_PER_S_MIN: Final = 10_000
APART_US_MAX: Final = 1_000
ANSWER_S: Final = 20.0
_TRAILER: Final = b"\x0110="
_CHECKSUM_BYTES: Final = 4  # with the end
NS: Final = 1_000_000_000


class Line(ABC):
    """One session: its orders as bytes, made before they are timed, and how answers are read."""

    def __init__(self, address: tuple[str, int], tls: ssl.SSLContext | None = None) -> None:
        self.socket = socket.create_connection(address, ANSWER_S)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        if tls is not None:
            self.socket = tls.wrap_socket(self.socket, server_hostname=address[0])

    @abstractmethod
    def order(self, number: int, *, is_buy: bool) -> bytes:
        """The message that enters it."""

    @abstractmethod
    def accepted(self, data: bytes) -> list[int]:
        """The numbers of the orders that are accepted in these bytes."""

    @abstractmethod
    def keep(self) -> None:
        """Send a heartbeat, while the other side has its turn."""


class OuchLine(Line):
    """OUCH over SoupBinTCP."""

    def __init__(
        self, address: tuple[str, int], user: UserConfig, tls: ssl.SSLContext | None = None
    ) -> None:
        super().__init__(address, tls)
        self._splitter = soupbin.FrameSplitter()
        request = soupbin.LoginRequest(user.name.encode(), user.password.encode(), b"", 0)
        self.socket.sendall(soupbin.login_request(request))
        if self.socket.recv(1 << 16)[2:3] != b"A":
            raise ConnectionError("the login was refused")

    def order(self, number: int, *, is_buy: bool) -> bytes:
        """Enter Order."""
        side = m.SIDE_BUY if is_buy else m.SIDE_SELL
        return soupbin.unsequenced(ouch.encode(m.EnterOrder(number, side, QTY, SYMBOL, PRICE)))

    def accepted(self, data: bytes) -> list[int]:
        """Order Accepted."""
        frames = self._splitter.feed(data)
        return [int.from_bytes(frame[10:14], "big") for frame in frames if frame[:2] == b"SA"]

    def keep(self) -> None:
        """A heartbeat."""
        self.socket.sendall(soupbin.CLIENT_HEARTBEAT_PACKET)


class FixLine(Line):
    """FIX 4.4."""

    _ACCEPTED: Final = re.compile(rb"\x0111=(\d+)\x0117=\d+\x01150=0\x01")

    def __init__(
        self, address: tuple[str, int], user: UserConfig, tls: ssl.SSLContext | None = None
    ) -> None:
        super().__init__(address, tls)
        self._user = user.name.encode()
        self._held = b""
        session = FixSession(user.name, user.password, heartbeat_s=0)
        self.socket.sendall(session.log_on(time.time_ns()))
        session.receive(self.socket.recv(1 << 16), time.time_ns())
        if not session.is_logged_on:
            raise ConnectionError("the Logon was refused")
        self._next_number = session.next_number

    def order(self, number: int, *, is_buy: bool) -> bytes:
        """NewOrderSingle; they have to be sent in the order in which they were made."""
        now = write_time(time.time_ns())
        fields = [
            (b"35", b"D"), (b"34", b"%d" % self._next_number), (b"49", self._user), (b"52", now),
            (b"56", VENUE), (b"11", b"%d" % number), (b"55", SYMBOL),
            (b"54", b"1" if is_buy else b"2"), (b"38", b"%d" % QTY), (b"40", b"2"),
            (b"44", b"%d" % (PRICE // 10_000)), (b"60", now),
        ]  # fmt: skip
        self._next_number += 1
        return encode(b"FIX.4.4", fields)

    def accepted(self, data: bytes) -> list[int]:
        """ExecutionReports with 150=0."""
        data = self._held + data
        at = data.rfind(_TRAILER, 0, len(data) - _CHECKSUM_BYTES)
        end = at + len(_TRAILER) + _CHECKSUM_BYTES if at >= 0 else 0
        self._held = data[end:]
        return [int(number) for number in self._ACCEPTED.findall(data, 0, end)]

    def keep(self) -> None:
        """Nothing: the Logon asked for no heartbeats."""


class Side:
    """One gateway with its clients, each with up to `window` orders outstanding."""

    def __init__(self, lines: Sequence[Line], pid: int, window: int = WINDOW) -> None:
        self.lines = lines
        self.pid = pid
        self._window = window
        self.others: Sequence[Line] = ()  # they wait meanwhile
        self.report_us: list[dict[str, float]] = []
        self.slow_us: list[dict[str, float]] = []
        self.lone_us: list[dict[str, float]] = []
        self.orders_per_s: list[float] = []
        self.gateway_us: list[float] = []
        self._count = 0
        self._kept_ns = 0

    def at_rate(self, rate: int) -> None:
        """A round, open loop."""
        host = HostUsage()
        found = quantiles(self.drive(rate * RATE_S, rate))
        self.report_us.append(found | {"rate": rate} | host.figures())

    def slowly(self) -> None:
        """A round in which nearly every order is alone."""
        host = HostUsage()
        self.lone_us.append(early(self.one_by_one(LONE_ORDERS)) | host.figures())
        host.restart()
        self.slow_us.append(early(self.drive(SLOW_RATE * RATE_S, SLOW_RATE)) | host.figures())

    def one_by_one(self, count: int) -> list[float]:
        """Microseconds from sending to acceptance; each waits for the answer to the last one."""
        draw, took_us = random.Random(self._count), []
        for _ in range(count):
            time.sleep(draw.uniform(*PAUSE_S))
            took_us += self.drive(1, 0)
        return took_us

    def at_full_speed(self, orders: int = FULL_ORDERS) -> None:
        """A round with the window full."""
        before_s, began_s = processor_s(self.pid), time.perf_counter()
        self.drive(orders, 0)
        self.orders_per_s.append(orders / (time.perf_counter() - began_s))
        self.gateway_us.append((processor_s(self.pid) - before_s) / orders * 1e6)

    def drive(self, count: int, rate: int) -> list[float]:
        """Microseconds from when each order was due to its acceptance. Rate 0: as the window has
        room.
        """
        first, places = self._count + 1, len(self.lines)
        self._count += count
        orders = [
            self.lines[n % places].order(n, is_buy=n // places % 2 == 0)
            for n in range(first, first + count)
        ]
        by_socket = {line.socket: line for line in self.lines}
        due_ns: list[int] = []
        took_us: list[float] = []
        began_ns = answered_ns = time.perf_counter_ns()
        while len(took_us) < count:
            now_ns = time.perf_counter_ns()
            if now_ns - self._kept_ns > NS:
                self._kept_ns = now_ns
                for line in self.others:
                    line.keep()
            ready = (now_ns - began_ns) * rate // NS + 1 if rate else len(took_us) + self._window
            ready = min(count, ready)
            if ready > len(due_ns):
                self._send(orders, first, len(due_ns), ready)
                due_ns += [
                    began_ns + n * NS // rate if rate else now_ns for n in range(len(due_ns), ready)
                ]
            next_ns = began_ns + ready * NS // rate if rate and ready < count else now_ns + NS
            wait_s = max(0, next_ns - time.perf_counter_ns()) / NS
            for one in select.select(list(by_socket), (), (), wait_s)[0]:
                data = one.recv(1 << 18)
                if not data:
                    raise ConnectionError("the gateway has closed")
                answered_ns = time.perf_counter_ns()
                took_us += [
                    (answered_ns - due_ns[number - first]) / 1_000
                    for number in by_socket[one].accepted(data)
                ]
            if now_ns - answered_ns > ANSWER_S * NS:
                raise ConnectionError("orders have no answer")
        return took_us

    def _send(self, orders: Sequence[bytes], first: int, begin: int, end: int) -> None:
        places = len(self.lines)
        for place, line in enumerate(self.lines):
            start = begin + (place - first - begin) % places
            data = b"".join(orders[start:end:places])
            if data:
                line.socket.sendall(data)


def measure(rounds: int) -> Figures:
    """One venue, both gateways in turn. Raises: VenueError, OSError."""
    config = replay_config(symbol=SYMBOL.decode(), session_count=SESSIONS)
    config = msgspec.structs.replace(config, fix=FixConfig(wire_log=False))  # as in production
    progress("starting a venue")
    with LocalVenue.temporary(
        config, others=("fix",), election_timeout_ms=ELECTION_TIMEOUT_MS
    ) as venue:
        pids = venue.pids()
        sides: dict[str, Side] = {}
        for name, protocol, make in (("ouch", "binary", OuchLine), ("fix", "fix", FixLine)):
            [address] = venue.addresses_of(protocol)
            gateway = next(g for g in venue.folder.venue.gateways if g.protocol == protocol)
            lines = [make(address, user) for user in config.users]
            sides[name] = Side(lines, pids[gateway.name] or 0)
        slowness = take_turns(sides["ouch"], sides["fix"], rounds)
        venue.wait_equal()
    ouch_us, fix_us = (
        statistics.median(one["p50"] for one in side.report_us) for side in sides.values()
    )
    figures: dict[str, object] = {name: figures_of(side) for name, side in sides.items()}
    return figures | {
        "fix_above_ouch_us": round(fix_us - ouch_us),
        "host_slowness": slowness,
        "is_good": fix_us - ouch_us <= APART_US_MAX * slowness
        and statistics.median(sides["fix"].orders_per_s) >= ORDERS_PER_S_MIN / slowness,
    }


def take_turns(one: Side, other: Side, rounds: int, yardstick: Side | None = None) -> float:
    """Run all rounds, close the connections, and return the host's slowness. Raises: OSError."""
    sides, host = (one, other), HostSpeed()
    one.others, other.others = other.lines, one.lines
    for side in sides:
        side.at_full_speed(WARM_UP_ORDERS)
        side.orders_per_s.clear()
        side.gateway_us.clear()
    progress("the warm-up is complete")
    for number in range(1, rounds + 1):
        rate = round(RATE / host.slowness)
        if yardstick:
            yardstick.lone_us.append(early(yardstick.one_by_one(LONE_ORDERS)))
        for work in (Side.slowly, partial(Side.at_rate, rate=rate), Side.at_full_speed):
            for side in sides:
                work(side)
            host.sample(SHORT_SAMPLE)
        progress(f"round {number} of {rounds} is complete")
    for side in sides:
        for line in side.lines:
            line.socket.close()
    return host.slowness


def figures_of(side: Side) -> dict[str, object]:
    """Medians of the rounds."""
    return {
        "orders_per_s": round(statistics.median(side.orders_per_s)),
        "gateway_us": round(statistics.median(side.gateway_us), 1),
        "report_us": medians(side.report_us, "rate", "p50", "p90", "p99", HOST_CPU),
        "slow_us": medians(side.slow_us, "p1", "p10", "p50", HOST_CPU),
        "lone_us": medians(side.lone_us, "p1", "p10", "p50", HOST_CPU),
    }


def medians(rounds: Sequence[dict[str, float]], *names: str) -> dict[str, int]:
    """Of each figure over all rounds."""
    return {name: round(statistics.median(one[name] for one in rounds)) for name in names}


def main() -> int:
    """Command line."""
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0] if __doc__ else "")
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--json", action="store_true")
    options = parser.parse_args()
    try:
        figures = measure(options.rounds)
    except (VenueError, OSError) as error:
        print(f"no figure: {error}", file=sys.stderr)
        return 1
    show(figures, as_json=options.json)
    return 0 if figures["is_good"] else 1


if __name__ == "__main__":
    sys.exit(main())
