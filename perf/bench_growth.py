#!/usr/bin/env python3
"""Measures the pause of an entry that raises a capacity, in the engine alone.

    python perf/bench_growth.py [--rounds N] [--json]

A trader has a participant, an account, a user, three sessions and a position in each instrument.
The figures are this thread's CPU time: the median and the longest pause, and the median of a node's
sample of the usage. The exit code is 1 if the median pause with 1,000 traders exceeds 50 ms
on the reference host (yardsticks.py).
"""

import argparse
import statistics
import sys
import time
from collections.abc import Callable
from functools import partial
from pathlib import Path
from typing import Final

sys.path.insert(0, str(Path(__file__).resolve().parent.parent))

from oms._core import Engine
from oms.admin.genesis import ADMIN_SESSION_ID, build_genesis
from oms.config import AccountConfig, CapacityConfig, InstrumentConfig, UserConfig, VenueConfig
from oms.datadir.gateway_kinds import named
from oms.messages import admin_commands as ac
from oms.messages.commands import Login
from oms.messages.enums import Table
from oms.messages.packing import pack_batch
from oms.messages.passwords import KEY_BYTES, SALT_BYTES
from perf.figures import show
from perf.live_venue import NEVER, START_NS
from perf.yardsticks import HostSpeed

VENUES: Final = ((1_000, 64), (5_000, 200))  # These are the numbers of traders and instruments.
PAUSE_MS_MAX: Final = 50.0  # It applies to the first venue.


def measure(traders: int, instruments: int, rounds: int) -> dict[str, float]:
    engine = Engine()
    for entry in _genesis(traders, instruments):
        engine.apply(engine.applied_index + 1, entry)
    engine.apply(engine.applied_index + 1, pack_batch(START_NS, [Login(ADMIN_SESSION_ID, 1, 0)]))
    positions = traders * instruments
    pauses = []
    for number in range(1, rounds + 1):
        size = 2 * positions + number
        command = ac.SetCapacity(ADMIN_SESSION_ID, 1, number, NEVER, positions_max=size)
        entry = pack_batch(START_NS, [command])
        pauses.append(_cpu_ms(partial(engine.apply, engine.applied_index + 1, entry)))
        usage = next(one for one in engine.usage() if one.table == Table.POSITIONS)
        if (usage.used, usage.capacity) != (positions, size):
            raise RuntimeError(f"the capacity was not raised as planned: {usage}")
    return {
        "positions": positions,
        "pause_ms": round(statistics.median(pauses), 1),
        "longest_pause_ms": round(max(pauses), 1),
        "usage_ms": round(statistics.median(_cpu_ms(engine.usage) for _ in range(9)), 3),
    }


def _genesis(traders: int, instruments: int) -> list[bytes]:
    names = [f"{number:04X}" for number in range(traders)]
    config = VenueConfig(
        participants=names,
        instruments=[InstrumentConfig(symbol=f"S{number}") for number in range(instruments)],
        accounts=[AccountConfig(firm=one, participant=one, all_shares=100) for one in names],
        users=[
            UserConfig(name=one, participant=one, password="PW", accounts=[one]) for one in names
        ],
        capacity=CapacityConfig(
            participants_max=traders + 1,
            accounts_max=traders,
            users_max=traders + 1,
            sessions_max=traders + 1,
            positions_max=traders * instruments,
        ),
    )
    blank = bytes(SALT_BYTES), bytes(KEY_BYTES)  # Nobody logs in with a password.
    gateways = named(["fix", "http"])
    return build_genesis(config, 1, START_NS, gateways=gateways, hashed=lambda _: blank)


def _cpu_ms(work: Callable[[], object]) -> float:
    began_ns = time.thread_time_ns()
    work()
    return (time.thread_time_ns() - began_ns) / 1e6


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__.partition("\n")[0])
    parser.add_argument("--rounds", type=int, default=5, help="The number of raises (default: 5).")
    parser.add_argument("--json", action="store_true", help="Print one line of JSON.")
    arguments = parser.parse_args()
    host = HostSpeed()
    found = [measure(traders, instruments, arguments.rounds) for traders, instruments in VENUES]
    names = (f"{traders}_traders" for traders, _ in VENUES)
    host.sample()
    figures = {**dict(zip(names, found, strict=True)), "host_slowness": host.slowness}
    show(figures, as_json=arguments.json)
    return int(found[0]["pause_ms"] > PAUSE_MS_MAX * host.slowness)


if __name__ == "__main__":
    sys.exit(main())
