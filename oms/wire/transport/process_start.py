"""What every process does first: allow many open files, wait for its name, take a core."""

import contextlib
import resource
import time
from typing import Final

from oms.bounds import OPEN_FILES_MAX
from oms.errors import InvalidConfiguration, VenueUnavailable
from oms.runtime import affinity, system
from oms.wire.transport import names

NAME_WAIT_S: Final = 15
_NAME_AGAIN_S: Final = 0.2
_READ: Final = "docs/trouble.md, Startup errors"


def raise_open_files() -> None:
    """Raise this process' limit of open files to the highest allowed, at most OPEN_FILES_MAX.

    The usual 1,024 is for programs that call `select`: a connection is a file, and no process of a
    venue does. Some machines allow a billion, and a process that forks may close them one by one.
    """
    soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    wanted = OPEN_FILES_MAX if hard == resource.RLIM_INFINITY else min(hard, OPEN_FILES_MAX)
    if soft != resource.RLIM_INFINITY and soft < wanted:
        with contextlib.suppress(OSError, ValueError):  # a machine may allow less
            resource.setrlimit(resource.RLIMIT_NOFILE, (wanted, hard))


def open_files_max() -> int:
    soft, _ = resource.getrlimit(resource.RLIMIT_NOFILE)
    return OPEN_FILES_MAX if soft == resource.RLIM_INFINITY else soft


def wait_for_name(address: str) -> None:
    """Wait up to NAME_WAIT_S for an address of the host of `host:port`. Raises: SettingsError."""
    host, _ = names.split(address)
    until_s = time.monotonic() + NAME_WAIT_S
    while True:
        try:
            names.resolve(host)
        except OSError as error:
            if time.monotonic() >= until_s:
                raise VenueUnavailable(
                    what=f"cannot resolve the host name {host}",
                    why=f"{error.strerror or error} (retried for {NAME_WAIT_S} s)",
                    do="use an IP address instead of the name, or check the host's DNS "
                    "configuration",
                    read=_READ,
                ) from error
            time.sleep(_NAME_AGAIN_S)
        else:
            return


def pin_to_core(core: int | None) -> None:
    """Keep the calling thread on one core; None: on any. Raises: SettingsError (no such core)."""
    if core is None:
        return
    if not system.can_pin():
        raise InvalidConfiguration(
            what=f"cannot run on core {core}",
            why="this system cannot pin a process to a core",
            do="remove the setting `core`",
            read=_READ,
        )
    try:
        affinity.pin(core)
    except (OSError, ValueError, OverflowError) as error:
        cores = ", ".join(str(number) for number in sorted(system.allowed_cores()))
        raise InvalidConfiguration(
            what=f"cannot run on core {core}",
            why=f"this process may run only on these cores: {cores}",
            do="set `core` to one of these cores, or remove the setting",
            read=_READ,
        ) from error
