"""The process whose robots trade on a permanent venue.

The venue starts it if its configuration has `robots`. `oms up --robots` calls `run_robots` in its
own process instead. At a signal the robots cancel their orders and end.
"""

import asyncio
import signal
import ssl
import sys
import time
from collections.abc import Callable
from functools import partial
from pathlib import Path
from typing import Final

import msgspec
import uvloop

from oms.admin.requests import NodeRequests
from oms.admin.session import AdminSession
from oms.config import RobotsConfig, load
from oms.datadir import control_on_demand, paper_mark
from oms.datadir.folder import settings_in_force
from oms.datadir.processes import ROBOTS
from oms.datadir.saved_passwords import passwords_after_restore
from oms.local.testvenue.path_server import PathServer
from oms.local.venue import LocalVenue
from oms.messages.link import GetAccount, GetDirectory
from oms.messages.views import AccountView, Directory
from oms.testvenue.price_paths import state_file as path_state
from oms.testvenue.robots.crowd import Crowd
from oms.testvenue.robots.directory_watch import watch_directory
from oms.testvenue.robots.paper_crowd import PaperCrowd
from oms.venue.metrics.companion import Companion, become
from oms.venue.metrics.counted_log import CountedLog
from oms.venue.timetable import paper_days

MAKER_SHARE: Final = 0.9  # more than in the demo, so that there is always a counterparty
SETTLE_S: Final = 5.0
WATCH_S: Final = 0.25
DROP_S: Final = 60.0


def always(settings: Path, say: CountedLog) -> None:
    seen = Companion(settings.parent, ROBOTS, say)
    uvloop.run(run_robots(read_settings(settings), LocalVenue.open(settings.parent), seen.turned))


def read_settings(settings: Path) -> RobotsConfig:
    """In a restored venue, the settings file has the passwords from before the restore."""
    config, passwords = load(settings, RobotsConfig), passwords_after_restore(settings.parent)
    users = [
        msgspec.structs.replace(user, password=passwords.get(user.name.upper(), user.password))
        for user in config.users
    ]
    return msgspec.structs.replace(config, users=users)


def _trust_gateways(venue: LocalVenue) -> ssl.SSLContext | bool:
    """A TLS context for this host's gateways, for any host name; False: they use no TLS."""
    gateways = [one.name for one in venue.folder.venue.gateways if one.protocol == "binary"]
    files = {settings_in_force(venue.folder, name).tls_certificate for name in gateways}
    if files == {""}:
        return False
    context = ssl.create_default_context()
    context.check_hostname = False
    context.verify_flags |= ssl.VERIFY_X509_PARTIAL_CHAIN
    for file in files - {""}:
        context.load_verify_locations(file)
    return context


async def run_robots(config: RobotsConfig, venue: LocalVenue, turned: Callable[[], None]) -> None:
    stop = asyncio.Event()
    for number in (signal.SIGINT, signal.SIGTERM):
        asyncio.get_running_loop().add_signal_handler(number, stop.set)
    kind = PaperCrowd if paper_mark.read(venue.folder.path) else Crowd
    crowd = kind(config, seed=config.seed, rate=config.robots, on_accepted=lambda _: None)
    crowd.maker_share = MAKER_SHARE
    if isinstance(crowd, PaperCrowd):
        await _pause_between_days(crowd, venue)
    await crowd.connect(venue.gateway_addresses, tls=_trust_gateways(venue))
    session = AdminSession(venue.requests())
    directory = session.read(GetDirectory(), Directory)
    moved = path_state.load(venue.folder.path).moved
    if isinstance(crowd, PaperCrowd):
        crowd.begin(directory, moved, lambda number: session.read(GetAccount(number), AccountView))
    else:
        crowd.go_on(directory.instruments, moved)
    scripting = asyncio.create_task(_serve_paths(crowd, venue))
    watching = asyncio.create_task(watch_directory(crowd, NodeRequests(venue.nodes, venue.keys)))
    reading = asyncio.create_task(crowd.read())
    trading = asyncio.create_task(_open_and_trade(crowd, stop))
    dropping = asyncio.create_task(_drop_facts(crowd, turned))
    try:
        await asyncio.wait(
            [reading, trading, scripting, watching], return_when=asyncio.FIRST_COMPLETED
        )
        for task in (reading, scripting, watching):
            if task.done():
                task.result()
        await trading
        scripting.cancel()
        watching.cancel()
        crowd.withdraw()
        await crowd.settle(SETTLE_S)
    finally:
        for task in (trading, dropping, scripting, watching):
            task.cancel()
        await crowd.close()
        await asyncio.gather(
            reading, trading, dropping, scripting, watching, return_exceptions=True
        )


async def _serve_paths(crowd: Crowd, venue: LocalVenue) -> None:
    """Run until the task is canceled. Only a test venue offers price paths."""
    if control_on_demand.is_offered(venue.folder.path):
        await PathServer(crowd, venue).serve()
    await asyncio.Event().wait()


async def _pause_between_days(crowd: Crowd, venue: LocalVenue) -> None:
    """Wait for today's trading day, and make the robots pause before each later one.

    After a stop or a sleep of the host, their trades would otherwise fill yesterday's day orders,
    and change yesterday's closing price. The takers also wait for the makers' new quotes.
    """
    change = paper_days.DayChange(partial(paper_days.is_followed, venue.folder.path))
    session = AdminSession(venue.requests())

    def is_overdue() -> bool:
        return change.is_pending(time.time_ns(), crowd.trading_date)

    for robot in crowd.robots:
        robot.is_paused = lambda: is_overdue() or crowd.is_opening()
    while True:
        crowd.trading_date = session.read(GetDirectory(linearizable=True), Directory).trading_date
        if not is_overdue():
            return
        await asyncio.sleep(WATCH_S)


async def _open_and_trade(crowd: Crowd, stop: asyncio.Event) -> None:
    await crowd.open_completely(stop)
    async with asyncio.TaskGroup() as group:
        reopening = group.create_task(crowd.open_each_day(stop))
        await crowd.trade(stop)
        reopening.cancel()


async def _drop_facts(crowd: Crowd, turned: Callable[[], None]) -> None:
    """Forget the robots' records again and again: only the demo's audit needs them."""
    while True:
        turned()
        await asyncio.sleep(DROP_S)
        crowd.drop_facts()


if __name__ == "__main__":
    sys.exit(become(ROBOTS, always))
