"""Clients that trade by OUCH and FIX and write down what they receive, on a machine of theirs.

`python -m tests.hosts.traders VENUE.toml FOLDER HOST...` trades at the gateways of all HOSTs, each
client at one of them, until the file FOLDER/stop is there. Then FOLDER has the histories, for
`oms check`, and what was seen in `seen.json`. With the file FOLDER/abandon they do not wait for
outstanding responses. Used by test_machines.py.
"""

import asyncio
import contextlib
import functools
import json
import ssl
import sys
import time
from pathlib import Path

import uvloop

from oms.check.chaos import fix_trader
from oms.check.chaos.clients import Clients
from oms.check.chaos.trader import Gateways
from oms.check.history import SUFFIX, Clock, Recorder
from oms.client.outside import give_up_early
from oms.config import VenueConfig, load
from oms.testvenue.robots.tally import Tally

RATE = 150.0  # orders a second, of everybody
SETTLE_S = 60.0
OUCH_PORT = 9000
FIX_PORT = 9001


class Waits(Tally):
    """The longest time that an order waited for its acceptance since the last look."""

    longest_ns = 0

    def acknowledge(self, elapsed_ns: int) -> None:
        """One more."""
        super().acknowledge(elapsed_ns)
        self.longest_ns = max(self.longest_ns, elapsed_ns)


async def write(crowd: Clients, tally: Waits, folder: Path, stop: asyncio.Event) -> None:
    """Orders so far, the longest wait, and since when the oldest one waits, ten times a second; the
    file `begin` begins anew, the file `stop` ends it.
    """
    while not stop.is_set():
        if (folder / "stop").exists():
            stop.set()
        if (folder / "begin").exists():
            (folder / "begin").unlink()
            tally.longest_ns = 0
        waiting = [
            at_ns
            for one in (*crowd.robots, *crowd.others["fix"])
            for at_ns in one._sent_ns.values()
        ]
        now = {
            "accepted": tally.acknowledged,
            "wait_ms": tally.longest_ns // 1_000_000,
            "waits_since_ns": min(waiting, default=time.perf_counter_ns()),
        }
        (folder / "now.new").write_text(json.dumps(now))
        (folder / "now.new").rename(folder / "now.json")
        await asyncio.sleep(0.1)


@functools.cache
def trust() -> ssl.SSLContext | None:
    """Trust the authority in the operator's directory. A venue of 0.39.0 has none."""
    file = Path("site/operator/ca.pem")
    return ssl.create_default_context(cafile=file) if file.exists() else None


async def dial(door: tuple[str, int]) -> tuple[asyncio.StreamReader, asyncio.StreamWriter]:
    """As a FIX engine with a second gateway should: when the other machine confirms nothing for a
    while, the connection ends.
    """
    reader, writer = await asyncio.open_connection(*door, ssl=trust())
    connection = writer.get_extra_info("socket")
    if connection is None:  # uvloop: it has ended already
        raise ConnectionResetError
    give_up_early(connection, has_others=True)
    return reader, writer


async def trade(config: VenueConfig, folder: Path, hosts: list[str]) -> None:
    """Until the file is there."""
    tally = Waits()
    crowd = Clients(config, seed=1, rate=RATE, on_accepted=lambda _: None, tally=tally)
    stop, clock = asyncio.Event(), Clock()
    with contextlib.ExitStack() as histories:
        recorders = {
            robot.name: histories.enter_context(
                Recorder(folder / (robot.name + SUFFIX), robot.name, clock)
            )
            for robot in crowd.robots
        }
        await crowd.connect([(host, OUCH_PORT) for host in hosts], recorders, tls=trust() or False)
        by_fix = Gateways([(host, FIX_PORT) for host in hosts])
        crowd.connect_others("fix", by_fix, folder, clock)
        reading = asyncio.create_task(crowd.read())
        trading = asyncio.create_task(crowd.trade(stop))
        writing = asyncio.create_task(write(crowd, tally, folder, stop))
        await asyncio.wait([reading, trading, writing], return_when=asyncio.FIRST_COMPLETED)
        stop.set()
        await asyncio.gather(trading, writing)
        await crowd.settle(0 if (folder / "abandon").exists() else SETTLE_S)
        unsettled = crowd.in_flight
        await crowd.close()
        await reading
    seen = {
        "acknowledged": crowd.tally.acknowledged,
        "by_fix": crowd.figures()["fix"]["acknowledged"],
        "unsettled": unsettled,
    }
    (folder / "seen.new").write_text(json.dumps(seen))
    (folder / "seen.new").rename(folder / "seen.json")


if __name__ == "__main__":
    file, place, *doors = sys.argv[1:]
    fix_trader.dial = dial
    with asyncio.Runner(loop_factory=uvloop.new_event_loop) as runner:
        runner.run(trade(load(Path(file), VenueConfig), Path(place), doors))
