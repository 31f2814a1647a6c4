"""Runs robots that trade on a permanent venue: as one of its processes, or until Ctrl-C.

The venue starts it if its configuration has `robots`: `python -m oms.local.companions.robots --settings
DIR/robots.toml`; `oms up --robots` does, too. At a signal the robots cancel their orders and end.
"""

import asyncio
import contextlib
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
from oms.admin.samples import MAKERS, SAMPLE_RATE, TAKERS, demo_config
from oms.admin.session import AdminSession
from oms.cli.up import SAMPLE_SEED
from oms.client.errors import ClientError
from oms.config import RobotsConfig, SettingsError, UserConfig, load, read_utf8
from oms.datadir import control_on_demand, paper_mark, reserved_cores
from oms.datadir.folder import settings_in_force
from oms.datadir.processes import ROBOTS
from oms.datadir.saved_passwords import LOGINS_FILE, NEW_PASSWORDS_FILE, passwords_after_restore
from oms.errors import InvalidConfiguration
from oms.local.testvenue.path_server import PathServer
from oms.local.venue import LocalVenue, VenueError
from oms.messages.link import GetAccount, GetDirectory
from oms.messages.views import AccountView, Directory
from oms.metrics.companion import Companion, become
from oms.metrics.counted_log import CountedLog
from oms.testvenue.price_paths import state_file as path_state
from oms.testvenue.robots.crowd import Crowd
from oms.testvenue.robots.directory_watch import watch_directory
from oms.testvenue.robots.paper_crowd import PaperCrowd
from oms.timetable import paper_days

MAKER_SHARE: Final = 0.9  # more than in the demo, so that there is always a counterparty
SETTLE_S: Final = 5.0
WATCH_S: Final = 0.25
DROP_S: Final = 60.0
_READ: Final = "docs/operating.md, Start a venue"


def trade(data: Path) -> None:
    """Trade until Ctrl-C or `oms down`. Raises: SettingsError."""
    reserved_cores.move_to_shared_cpus(data)
    sample = demo_config(SAMPLE_SEED)
    is_restored = (data / NEW_PASSWORDS_FILE).exists()
    users = with_passwords(
        sample.users, data / (NEW_PASSWORDS_FILE if is_restored else LOGINS_FILE)
    )
    known = RobotsConfig(SAMPLE_RATE, SAMPLE_SEED, sample.instruments, users)
    print("simulated traders are trading; Ctrl-C stops them and leaves the venue running")
    try:
        uvloop.run(_trade_while_up(known, LocalVenue.open(data)))
    except* ClientError as group:
        raise VenueError(
            what="the simulated traders stopped because of an error",
            why=str(group.exceptions[0]),
            do="check the venue with `oms status`, then run the command again",
            read=_READ,
        ) from group
    print("the simulated traders have stopped")


async def _trade_while_up(config: RobotsConfig, venue: LocalVenue) -> None:
    """The robots reconnect without limit, so that they outlast the restart of any process."""
    trading = asyncio.create_task(_trade(config, venue, lambda: None))
    while not trading.done():
        await asyncio.wait([trading], timeout=WATCH_S)
        if not any(venue.pids().values()):
            print("the venue has stopped")
            trading.cancel()
            break
    with contextlib.suppress(asyncio.CancelledError):
        await trading


def always(settings: Path, say: CountedLog) -> None:
    seen = Companion(settings.parent, ROBOTS, say)
    uvloop.run(_trade(read_settings(settings), LocalVenue.open(settings.parent), seen.turned))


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


async def _trade(config: RobotsConfig, venue: LocalVenue, turned: Callable[[], None]) -> None:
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


def with_passwords(users: list[UserConfig], logins: Path) -> list[UserConfig]:
    try:
        rows = [line.split() for line in read_utf8(logins).splitlines()[1:]]
    except (OSError, ValueError) as error:
        raise _no_sample(f"{logins} cannot be read") from error
    passwords = {row[0]: row[1] for row in rows if len(row) > 1}
    if not passwords.keys() >= {*MAKERS, *TAKERS}:
        raise _no_sample(f"{logins} does not list the simulated traders")
    return [
        msgspec.structs.replace(user, password=passwords.get(user.name, user.password))
        for user in users
    ]


def _no_sample(why: str) -> SettingsError:
    return InvalidConfiguration(
        what="cannot start simulated traders on this venue",
        why=f"{why}, and --robots works only with a sample venue and its generated passwords",
        do=(
            "create a sample venue with `oms up --robots --data NEW`, or set `robots` in the "
            "configuration of a new venue"
        ),
        read=_READ,
    )


if __name__ == "__main__":
    sys.exit(become(ROBOTS, always))
