"""What a thousand subscribers cost the orders of their gateway, in each protocol.

    python perf/bench_crowd.py [--users N] [--rounds N] [--seconds S] [--only CASE ...]
    python perf/bench_crowd.py --beside BUILD

The users watch one instrument and their own orders, and together send 50 orders a second through
the same gateway. Each round measures both sides of every ratio, and a figure is the median of the
rounds. With --beside, the program instead compares a single subscriber in two checkouts.
"""

import argparse
import asyncio
import contextlib
import gc
import itertools
import resource
import sys
import time
from collections import defaultdict
from collections.abc import AsyncIterator
from functools import cache
from pathlib import Path
from statistics import median
from typing import Final

import uvloop

sys.path.append(str(Path(__file__).resolve().parent.parent))

from oms.admin.instruments import UNSIGNED
from oms.admin.session import AdminSession
from oms.gateways.api.streams.watched_state import ACCOUNT_PERIOD_S
from oms.messages.admin_commands import AdminCommand, DepositCash, Transfer
from perf.crowd import broadcast
from perf.crowd.audiences import AUDIENCES, QUIET_ACCOUNTS, Audience
from perf.crowd.clients import Client, WebSocket, await_text
from perf.crowd.orders import order_entry, repeat_request, trade
from perf.crowd.venue import CrowdVenue, crowd_venue
from perf.figures import progress, quantiles, show
from perf.host_usage import HostUsage

TARGETS: Final = {"order_to_none": 5, "cpu_to_broadcast": 0.45, "cpu_to_a_tenth": 3}
CASES: Final = (*AUDIENCES, "accounts")
JOINING_AT_ONCE: Final = 50
TRADERS_MIN: Final = 10  # So many share the orders, which keeps each below its rate limit.
BROADCASTS: Final = 40
SETTLE_S: Final = 0.5
_GATEWAYS: Final = {"http": "h1", "grpc": "r1"}
Row = dict[str, float]


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--users", type=int, default=1_000)
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--seconds", type=float, default=3, help="of each measurement")
    parser.add_argument("--only", nargs="+", choices=CASES, default=CASES)
    parser.add_argument("--beside", type=Path, metavar="BUILD", help="another built checkout")
    options = parser.parse_args()
    if options.users < TRADERS_MIN or options.seconds < 1:
        parser.error(f"--users must be at least {TRADERS_MIN}, and --seconds at least 1")
    _, files_max = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (files_max, files_max))
    gc.disable()  # A collection in this process would count as the venue's latency.
    rows = compare_builds(options) if options.beside else measure_crowds(options)
    figures = {
        case: {name: round(median(row[name] for row in found), 2) for name in found[0]}
        for case, found in rows.items()
    }
    show(figures, as_json=False)
    return int(
        any(row.get(name, 0) > TARGETS[name] for row in figures.values() for name in TARGETS)
    )


def measure_crowds(options: argparse.Namespace) -> dict[str, list[Row]]:
    rows = defaultdict(list)
    with (
        crowd_venue(options.users) as venue,
        asyncio.Runner(loop_factory=uvloop.new_event_loop) as runner,
    ):
        seeds = itertools.count()  # Repeated orders would pile up on one side of the book.
        for _ in range(options.rounds):
            for case in options.only:
                row = runner.run(measure_case(venue, case, options.seconds, next(seeds)))
                progress(f"{case} " + " ".join(f"{name} {row[name]:.2f}" for name in row))
                rows[case].append(row)
    return rows


def compare_builds(options: argparse.Namespace) -> dict[str, list[Row]]:
    rows = defaultdict(list)
    cases = [case for case in options.only if case not in {"accounts", "console"}]
    with (
        crowd_venue(TRADERS_MIN) as this,
        crowd_venue(TRADERS_MIN, build=options.beside.resolve()) as other,
        asyncio.Runner(loop_factory=uvloop.new_event_loop) as runner,
    ):
        for seed in range(options.rounds):
            for case in cases:
                venues = dict([("this", this), ("beside", other)][:: 1 if seed % 2 else -1])
                found = runner.run(measure_together(venues, case, options.seconds, seed))
                for name, row in found.items():
                    rows[f"{case}.{name}"].append(row)
    return rows


async def measure_together(
    venues: dict[str, CrowdVenue], case: str, seconds: float, seed: int
) -> dict[str, Row]:
    """The venues get the same orders shortly after each other, so the host's noise meets both."""
    tasks = {}
    for name, venue in venues.items():
        tasks[name] = asyncio.create_task(measure(venue, AUDIENCES[case], 1, seconds, seed))
        await asyncio.sleep(0.05)
    return {name: await task for name, task in tasks.items()}


async def measure_case(venue: CrowdVenue, case: str, seconds: float, seed: int) -> Row:
    count = len(venue.traders)
    if case == "accounts":
        few, many = [await measure_accounts(venue, one, seconds) for one in (count // 10, count)]
        return many | {"cpu_to_a_tenth": many["cores"] / few["cores"]}
    # The crowd comes first, so that the gateway has loaded all accounts for both sides.
    row = await measure(venue, AUDIENCES[case], count, seconds, seed)
    alone = await measure(venue, AUDIENCES[case], 0, seconds / 2, seed)
    row["none_p50_ms"] = alone["order_p50_ms"]
    row["order_to_none"] = row["order_p50_ms"] / row["none_p50_ms"]
    if case == "websocket":
        row["broadcast_us"] = await broadcast_us(count)
        row["cpu_to_broadcast"] = row["message_us"] / row["broadcast_us"]
    return row


async def measure(
    venue: CrowdVenue, audience: Audience, count: int, seconds: float, seed: int
) -> Row:
    """Trade while `count` users watch."""
    pid = venue.local.pids()[_GATEWAYS[audience.protocol]]
    async with (
        order_entry(venue, audience.protocol) as enter,
        joined(venue, audience, count) as clients,
    ):
        host, began_s, cpu_before_s = HostUsage(), time.monotonic(), cpu_s(pid)
        async with asyncio.TaskGroup() as group:
            for request, period_s in audience.periods_s.items():
                line, per_s = " ".join(request), count / period_s
                group.create_task(repeat_request(venue, line, per_s=per_s, seconds=seconds))
            delays = {"order": await trade(enter, venue.traders, seconds, seed)}
        row = {"cores": (cpu_s(pid) - cpu_before_s) / (time.monotonic() - began_s)}
        row |= host.figures()
        await asyncio.sleep(0.2)  # The last messages are on their way.
        used_s, took_s = cpu_s(pid) - cpu_before_s, time.monotonic() - began_s
        messages = [message for client in clients for message in client.take()]
    if count:
        row |= {
            "messages_per_s": len(messages) / took_s,
            "message_us": used_s / len(messages) * 1e6,
        }
        delays |= {"market": [], "own": []}
    event_time = cache(audience.event_time)
    for arrived_s, message in messages:
        if found := event_time(message):
            delays[found[0]].append(arrived_s - found[1])
    for name, values in delays.items():
        if not values:
            raise SystemExit(f"no figure: the subscribers received no {name} events")
        picked = quantiles(values, digits=6)
        row |= {f"{name}_{one}_ms": picked[one] * 1e3 for one in ("p50", "p99")}
    return row


async def measure_accounts(venue: CrowdVenue, count: int, seconds: float) -> Row:
    """Measure quiet `account` channels, and then payments to the account that has joined last."""
    pid = venue.local.pids()[_GATEWAYS["http"]]
    session = AdminSession(venue.local.requests())
    payments: dict[str, AdminCommand] = {
        "deposit_ms": DepositCash(*UNSIGNED, account_id=count, amount=1),
        "transfer_ms": Transfer(
            *UNSIGNED,
            from_account_id=2 if count == 1 else 1,
            to_account_id=count,
            instrument_id=0,
            amount=1,
        ),
    }
    async with joined(venue, QUIET_ACCOUNTS, count) as clients:
        before_s = cpu_s(pid)
        await asyncio.sleep(seconds)
        row = {"cores": (cpu_s(pid) - before_s) / seconds}
        for name, command in payments.items():
            clients[-1].take()
            event = await asyncio.to_thread(session.execute, command)
            arrived_s = await await_text(clients[-1], b"balances")
            row[name] = arrived_s * 1e3 - event.timestamp_ns / 1e6
            await asyncio.sleep(ACCOUNT_PERIOD_S)
    return row


@contextlib.asynccontextmanager
async def joined(venue: CrowdVenue, audience: Audience, count: int) -> AsyncIterator[list[Client]]:
    clients, address = list[Client](), venue.address(audience.protocol)
    try:
        for first in range(0, count, JOINING_AT_ONCE):
            traders = venue.traders[first : min(first + JOINING_AT_ONCE, count)]
            for some in await asyncio.gather(*(audience.join(address, one) for one in traders)):
                clients += some
        await asyncio.sleep(0.1 if count == 1 else SETTLE_S)
        for client in clients:
            client.take()
        yield clients
    finally:
        for client in clients:
            client.close()
        await asyncio.sleep(count / 2_000)  # The gateway closes its ends.


async def broadcast_us(count: int) -> float:
    """Return the yardstick's CPU time for each message that one client receives."""
    pipe = asyncio.subprocess.PIPE
    server = await asyncio.create_subprocess_exec(
        sys.executable, "-m", broadcast.__name__, stdin=pipe, stdout=pipe
    )
    assert server.stdout is not None
    with contextlib.ExitStack() as stack:
        stack.callback(server.kill)
        address = "127.0.0.1", int(await server.stdout.readline())
        sockets = [await WebSocket.open(address, "/") for _ in range(count)]
        before_s = cpu_s(server.pid)
        for _ in range(BROADCASTS):
            sockets[0].send([0])
            for socket in sockets:
                await await_text(socket, b"x")
        used_s = cpu_s(server.pid) - before_s
    await server.wait()
    return used_s / count / BROADCASTS * 1e6


def cpu_s(pid: int | None) -> float:
    assert pid is not None, "the process is running"
    return time.clock_gettime(~pid << 3 | 2)  # This is the ID of the process's CPU clock.


if __name__ == "__main__":
    sys.exit(main())
