"""`oms up --robots`: runs simulated traders on a sample venue, in the foreground until Ctrl-C.

The work is done in `oms/local/companions/robots.py`. This file finds the traders' passwords, and
prints.
"""

import asyncio
import contextlib
from pathlib import Path
from typing import Final

import msgspec
import uvloop

from oms.admin.samples import MAKERS, SAMPLE_RATE, SAMPLE_SEED, TAKERS, demo_config
from oms.client.errors import ClientError
from oms.config import RobotsConfig, SettingsError, UserConfig, read_utf8
from oms.datadir import reserved_cores
from oms.datadir.saved_passwords import LOGINS_FILE, NEW_PASSWORDS_FILE
from oms.errors import InvalidConfiguration
from oms.local.companions.robots import WATCH_S, run_robots
from oms.local.venue import LocalVenue, VenueError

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
    trading = asyncio.create_task(run_robots(config, venue, lambda: None))
    while not trading.done():
        await asyncio.wait([trading], timeout=WATCH_S)
        if not any(venue.pids().values()):
            print("the venue has stopped")
            trading.cancel()
            break
    with contextlib.suppress(asyncio.CancelledError):
        await trading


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
