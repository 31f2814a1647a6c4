#!/usr/bin/env python3
"""The longest entry of commands that concern every instrument or session: phases, a day's turn.

    python perf/worst_day.py [--instruments 8192] [--sessions 1024] [--rounds 5]

Of a venue as large as it may be by default. Each session has sent as many commands as the venue
remembers outcomes of (OUTCOME_WINDOW), so a new day has the most to forget. Every step is timed
until nothing is pending any more; printed are the longest of each command, in thread CPU time, best
of the rounds. Exit code 1 when one takes more than 5 ms on the reference host (yardsticks.py).
"""

import argparse
import sys
import time
from pathlib import Path
from typing import Final

import numpy as np

sys.path.insert(0, str(Path(__file__).resolve().parent.parent))

from oms._core import Engine
from oms.admin.genesis import RULE_VERSION
from oms.bounds import BATCH_COMMANDS_MAX, OUTCOME_WINDOW
from oms.messages import admin_commands as ac
from oms.messages import commands as c
from oms.messages.enums import CommandKind, Entitlement, EventKind, Phase, Protocol
from oms.messages.event_records import unpack_events
from oms.messages.packing import pack_batch
from perf.figures import show_host
from perf.live_venue import FREE, MIDDLE, NEVER, ORDERS, START_NS, TICK, entries_of
from perf.yardsticks import HostSpeed

BAR_MS: Final = 5.0
DATE: Final = 20240102
ADMIN: Final = 1  # the first session, too


def opening(instruments: int, sessions: int) -> list[c.Command]:
    """One account for all; every session with a user of its own, logged in."""
    users = range(1, sessions + 1)
    made: list[c.Command] = [
        ac.AddInstrument(
            *FREE, n, b"S%d" % n, 1, TICK, MIDDLE * TICK, 10_000, 500, Phase.CONTINUOUS
        )
        for n in range(1, instruments + 1)
    ]
    made += [ac.AddParticipant(*FREE, 1, b"P"), ac.AddAccount(*FREE, 1, 1, b"A", 1, 1, 1, 1)]
    made += [ac.AddUser(*FREE, n, 1, b"U%d" % n, b"", b"") for n in users]
    made += [ac.OpenSession(*FREE, n, n, 1, Protocol.OUCH) for n in users]
    made += [ac.Grant(*FREE, ADMIN, 0, Entitlement.ADMIN), ac.StartDay(*FREE, DATE, START_NS)]
    genesis = c.Genesis(
        1, RULE_VERSION, len(made), 1024, instruments, 1, 1, sessions, sessions, instruments
    )
    return [genesis, *made, *(c.Login(n, n, 1) for n in users)]


def busy_day(sessions: int) -> list[bytes]:
    """Every session asks OUTCOME_WINDOW times for an order that there is not."""
    commands = np.zeros(sessions * OUTCOME_WINDOW, ORDERS)
    commands["kind"] = CommandKind.CANCEL_ORDER
    commands["session_id"] = np.tile(np.arange(1, sessions + 1), OUTCOME_WINDOW)
    commands["client_seq"] = np.repeat(np.arange(1, OUTCOME_WINDOW + 1), sessions)
    commands["epoch"], commands["not_after"] = 1, NEVER
    return entries_of(commands, BATCH_COMMANDS_MAX)


def one_round(instruments: int, sessions: int) -> dict[str, float]:
    """What -> its longest step in milliseconds. Raises: RuntimeError when one is refused."""
    engine = Engine()
    every = opening(instruments, sessions)
    batches = [every[n : n + BATCH_COMMANDS_MAX] for n in range(0, len(every), BATCH_COMMANDS_MAX)]
    for entry in [pack_batch(START_NS, batch) for batch in batches] + busy_day(sessions):
        engine.apply(engine.applied_index + 1, entry)
    sign = [(ADMIN, 1, OUTCOME_WINDOW + n, NEVER) for n in range(1, 5)]
    ways: dict[str, ac.AdminCommand] = {
        "a call for all": ac.SetPhase(*sign[0], 0, Phase.CLOSING_AUCTION),
        "trading for all": ac.SetPhase(*sign[1], 0, Phase.CONTINUOUS),
        "the day's end": ac.EndDay(*sign[2]),
        "a new day": ac.StartDay(*sign[3], DATE + 1, START_NS),
    }
    longest: dict[str, float] = {}
    for name, command in ways.items():
        entry = pack_batch(START_NS, [command])
        steps_ns: list[int] = []
        while not steps_ns or engine.is_work_pending:
            started = time.thread_time_ns()
            engine.apply(engine.applied_index + 1, entry)
            steps_ns.append(time.thread_time_ns() - started)
            if any(e.kind == EventKind.ADMIN_REJECTED for e in unpack_events(engine.events())):
                raise RuntimeError(f"{name} was refused")
            entry = pack_batch(0, [])
        longest[name] = max(steps_ns) / 1e6
    return longest


def main() -> int:
    """Measure, print, judge."""
    parser = argparse.ArgumentParser(description=(__doc__ or "").splitlines()[0])
    parser.add_argument("--instruments", type=int, default=8192)
    parser.add_argument("--sessions", type=int, default=1024)
    parser.add_argument("--rounds", type=int, default=5)
    asked = parser.parse_args()
    host = HostSpeed()
    rounds = [one_round(asked.instruments, asked.sessions) for _ in range(asked.rounds)]
    host.sample()
    best = {name: min(made[name] for made in rounds) for name in rounds[0]}
    print(f"{asked.instruments:,} instruments, {asked.sessions:,} sessions; longest entry of")
    for name, longest_ms in best.items():
        print(f"{name:>16} {longest_ms:7.2f} ms")
    show_host(host.slowness)
    return int(max(best.values()) > BAR_MS * host.slowness)


if __name__ == "__main__":
    sys.exit(main())
