"""The floor under an order's latency: the venue, in turn with the same way in C and nothing in it.

Called by `bench_wire.py --floor`; floor.c has the way. Both are measured by the same client, on one
connection: first lone orders, three to five milliseconds apart, then orders at a fixed rate. Each
latency counts from when the order was due. On a machine with neighbours trust p1 and p10, and what
pairs of one round agree on.

With a recording, the load is that of recorded_load.py. Only the venue has the feed reader.
"""

import contextlib
import os
import subprocess
import time
from collections.abc import Callable, Iterator
from functools import partial
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Final, NamedTuple

import numpy as np
import zmq

from oms.admin.samples import replay_config
from oms.bounds import ELECTION_TIMEOUT_MS
from oms.datadir.ports import free_ports
from oms.local.venue import LocalVenue
from perf.bench_fix import SYMBOL
from perf.bench_rest import processor_s
from perf.builds_in_turn import Run, compare
from perf.figures import early, progress, quantiles
from perf.pair_load import connected, logged_in
from perf.recorded_load import CONNECTIONS, Request, drive, feed_reader, read_requests
from perf.timed_client import Schedule

LONE: Final = 1_000  # orders, one at a time
WARM_UP: Final = 500  # orders of each kind that are not counted
SUBSCRIBES_S: Final = 1.0  # The floor cannot recover events from before its gateway subscribed.
LONE_GAP_NS: Final = 3_000_000, 5_000_000  # The previous order is usually complete by then.
_CONFIG: Final = replay_config(symbol=SYMBOL.decode(), session_count=CONNECTIONS)


class Measured(NamedTuple):
    """The address of a system's gateway, and the IDs of all its processes."""

    address: tuple[str, int]
    pids: list[int]

    def used_s(self) -> float:
        return sum(map(processor_s, self.pids))


@contextlib.contextmanager
def venue(*, has_reader: bool) -> Iterator[Measured]:
    """Three nodes and an OUCH gateway, as `oms up` configures them."""
    with (
        LocalVenue.temporary(
            _CONFIG, is_test=False, election_timeout_ms=ELECTION_TIMEOUT_MS
        ) as made,
        feed_reader(made.folder.path) if has_reader else contextlib.nullcontext(),
    ):
        pids = [pid for pid in made.pids().values() if pid is not None]
        yield Measured(made.gateway_addresses[0], pids)


@contextlib.contextmanager
def floor() -> Iterator[Measured]:
    """floor.c's processes. Raises: OSError, CalledProcessError where there is no C compiler."""
    (library,) = (Path(zmq.__file__).parents[1] / "pyzmq.libs").glob("libzmq*")
    client, first, second = free_ports(3)
    (leader,) = free_ports(1, besides=(client, first, second), in_a_row=2)
    public, secret = zmq.curve_keypair()
    keys = {"FLOOR_PUBLIC": public.decode(), "FLOOR_SECRET": secret.decode()}
    with TemporaryDirectory(prefix="quorate-floor-") as folder, contextlib.ExitStack() as ends:
        program = f"{folder}/floor"
        source = Path(__file__).with_suffix(".c")
        paths = [str(library), f"-Wl,-rpath,{library.parent}"]
        subprocess.run(["cc", "-std=gnu23", "-O2", "-o", program, str(source), *paths], check=True)
        pids = []
        for words in (
            ("follower", first, f"{folder}/log1"),
            ("follower", second, f"{folder}/log2"),
            ("leader", leader, f"{folder}/log3", first, second),
            ("gateway", client, leader),
        ):
            process = subprocess.Popen(
                [program, *map(str, words)], env={**os.environ, **keys}, stdin=subprocess.DEVNULL
            )
            ends.callback(process.wait)
            ends.callback(process.kill)
            pids.append(process.pid)
        time.sleep(SUBSCRIBES_S)
        yield Measured(("127.0.0.1", client), pids)


def measure(measured: Measured, rate: int, seconds: int) -> Run:
    """One round of one of the two."""
    with logged_in([measured.address], _CONFIG.users[:1]) as load:
        load.by_schedule(_lone_schedule(WARM_UP))
        lone_us, _ = load.by_schedule(_lone_schedule(LONE))
        load.at_rate(rate, WARM_UP / rate)
        before_s = measured.used_s()
        took_us, host = load.at_rate(rate, seconds)
        used_s = measured.used_s() - before_s
    return {
        **{f"lone_{name}_us": value for name, value in early(lone_us).items()},
        **{f"{name}_us": value for name, value in early(took_us).items()},
        "p99_us": quantiles(took_us)["p99"],
        "processor_us_per_order": round(used_s * 1e6 / (rate * seconds), 1),
        **host,
    }


def _lone_schedule(count: int) -> Schedule:
    gaps_ns = np.random.default_rng(count).integers(*LONE_GAP_NS, size=count)
    return Schedule(np.zeros(count, np.int64), np.cumsum(gaps_ns))


def measure_recorded(measured: Measured, requests: list[Request], rate: int) -> Run:
    """One round with recorded flow. The first WARM_UP requests are not counted."""
    lines = [connected(measured.address, user) for user in _CONFIG.users]
    drive(lines, requests[:WARM_UP], rate)
    before_s = measured.used_s()
    took_us, host = drive(lines, requests[WARM_UP:], rate)
    used_s = measured.used_s() - before_s
    for line in lines:
        line.socket.close()
    return {
        **{f"{name}_us": value for name, value in early(took_us).items()},
        "p99_us": quantiles(took_us)["p99"],
        "processor_us_per_request": round(used_s * 1e6 / (len(requests) - WARM_UP), 1),
        **host,
    }


def in_turn(rate: int, seconds: int, rounds: int, recording: Path | None) -> dict[str, object]:
    """Measure both in each round, alternating which goes first."""
    firms = [account.firm for account in _CONFIG.accounts]
    requests = read_requests(recording, WARM_UP + rate * seconds, firms) if recording else []
    systems: dict[str, Callable[[], contextlib.AbstractContextManager[Measured]]] = {
        "floor": floor,
        "venue": partial(venue, has_reader=bool(requests)),
    }
    pairs: list[tuple[Run, Run]] = []
    for number in range(rounds):
        runs: dict[str, Run] = {}
        for name in sorted(systems, reverse=number % 2 == 0):
            with systems[name]() as measured:
                if requests:
                    runs[name] = measure_recorded(measured, requests, rate)
                else:
                    runs[name] = measure(measured, rate, seconds)
        progress(f"round {number + 1}/{rounds}: {runs}")
        pairs.append((runs["venue"], runs["floor"]))
    return compare(pairs, "venue", "floor")
