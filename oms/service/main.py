"""Runs a process of a venue as a service: `python -m oms.service.main --data DIR NAME`.

Called by the units of `oms install-systemd`. It finds out what NAME is (a node, a gateway or
one of the companions), writes the pid file that `oms status` and `oms down` read, and runs the
same command as `oms up`. Exit codes: `exit_codes.py`.
"""

import argparse
import contextlib
import os
import sys
from pathlib import Path
from typing import Final

import msgspec

from oms.config import SettingsError, load
from oms.datadir import reserved_cores
from oms.datadir.processes import COMPANIONS, Processes, Program
from oms.datadir.programs import PROGRAMS
from oms.errors import CommandRejected
from oms.runtime import first_process, hangup
from oms.runtime.children import WITHOUT_BLAS_THREADS
from oms.runtime.process_log import Log, report_failed_start
from oms.service.exit_codes import exit_code
from oms.service.listening import find_own_addresses

PREDECESSOR_WAIT_S: Final = 5.0  # The process of an earlier start may be about to exit.


class _Gateway(msgspec.Struct):
    name: str
    protocol: str = "binary"


class _Venue(msgspec.Struct):
    """The needed part of `venue.toml`; importing the whole type takes half a second."""

    gateways: list[_Gateway] = []


def program(data: Path, name: str) -> Program:
    if name in COMPANIONS and (data / "cluster.toml").exists():  # an operator's folder has no other
        return Program(name, PROGRAMS[name], data / f"{name}.toml")
    venue = load(data / "venue.toml", _Venue)
    protocols = {gateway.name: gateway.protocol for gateway in venue.gateways}
    if name in protocols:
        return Program(name, PROGRAMS[protocols[name]], data / name / "gateway.toml")
    if name in COMPANIONS:
        return Program(name, PROGRAMS[name], data / f"{name}.toml")
    return Program(name, PROGRAMS["node"], data / name / "node.toml")


def exit_if_sealed(data: Path) -> None:
    """Exit without a restart during a resize, whose next step needs every process stopped."""
    if os.path.lexists(data / "resizing.json"):
        error = CommandRejected(
            what=f"a resize of the cluster in {data} is incomplete",
            why="its processes cannot start until the resize is finished or canceled",
            do="continue with `oms cluster resize`",
            read="docs/changing-nodes.md, Change the number of nodes",
        )
        sys.stderr.write(f"{error}\n")
        sys.exit(os.EX_CONFIG)


def _claim_or_exit(processes: Processes, name: str) -> None:
    """Ensure that no running process loses its pid file, without which `oms down` cannot stop it.

    A companion is replaced, because `oms admin timetable set` starts one before its unit is
    installed. A node or gateway has clients, so this process exits instead.
    """
    if name in COMPANIONS and processes.pid(name) is not None:
        with contextlib.suppress(PermissionError):  # It belongs to another user.
            processes.stop([name], PREDECESSOR_WAIT_S)
    if (running := processes.pid(name)) is not None:
        waiting = f"waiting up to {PREDECESSOR_WAIT_S:g} s for {name} (process {running}) to exit"
        sys.stderr.write(f"{waiting}\n")
        processes.wait_gone(name, PREDECESSOR_WAIT_S)
    pid = processes.claim(name, os.getpid())
    if pid == os.getpid():
        return
    error = CommandRejected(
        what=f"{name} is already running",
        why=f"its process ID is {pid}",
        do="stop that process before you start it again",
        read="docs/trouble.md, Startup errors",
    )
    report_failed_start(name, error)
    sys.exit(os.EX_TEMPFAIL)


def main() -> None:
    """Become the process, or end with an exit code that tells systemd whether to try again."""
    hangup.ignore_unless_in_terminal()
    first_process.continue_as_child()
    parser = argparse.ArgumentParser(prog="oms.service.main", description=__doc__)
    parser.add_argument("--data", type=Path, required=True, help="The venue's data directory.")
    others = ", ".join(COMPANIONS)
    parser.add_argument("name", help=f"The process to run: a node, a gateway, or one of {others}.")
    arguments = parser.parse_args()
    data: Path = arguments.data
    exit_if_sealed(data)
    try:
        reserved_cores.move_to_shared_cpus(data)
        wanted = program(data, arguments.name)
        command = wanted.command()
        find_own_addresses(data, wanted, Log(arguments.name, sys.stderr))
        _claim_or_exit(Processes(data / "run", data / "logs"), arguments.name)
    except SettingsError as error:
        report_failed_start(arguments.name, error)
        sys.exit(exit_code(error))
    os.environ.update(WITHOUT_BLAS_THREADS)
    os.environ["PYTHONFAULTHANDLER"] = "1"  # The watchdog's SIGABRT then logs every thread's stack.
    os.execv(command[0], command)  # noqa: S606  # our own program


if __name__ == "__main__":
    main()
