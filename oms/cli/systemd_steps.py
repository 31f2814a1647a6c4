"""Runs the steps of `oms install-systemd --now`, and checks that the services have started."""

import os
import shlex
import subprocess
from collections.abc import Sequence
from pathlib import Path
from typing import Final

import typer

from oms.datadir.processes import TIMETABLE
from oms.errors import CommandRejected
from oms.runtime.children import child_environment, module_command
from oms.service.units import unit_of

_BOOTED: Final = Path("/run/systemd/system")  # See sd_booted(3).
_READ: Final = "docs/operating.md, Run as a systemd service"


def check_possible(*, is_for_this_host: bool) -> None:
    if not is_for_this_host:
        raise typer.BadParameter("it cannot be used with --print or --root", param_hint="--now")
    if os.geteuid() != 0 or not _BOOTED.is_dir():
        raise CommandRejected(
            what="no service was installed",
            why="--now requires root, and a host that was booted with systemd",
            do="run the command as root on such a host, or omit --now",
            read=_READ,
        )


def run(steps: Sequence[str], units: Sequence[str]) -> None:
    """Stop at the first step that fails. Raises: SettingsError."""
    for step in steps:
        print(f"running {step}", flush=True)
        done = _execute(step)
        if done.returncode:
            raise _failed(f"`{step}` exited with code {done.returncode}: {done.stderr.strip()}")
    # Starting a target succeeds even if its services fail.
    for unit in units:
        state = _execute(f"systemctl is-active {unit}").stdout.strip()
        has_no_schedule = unit == unit_of(TIMETABLE) and state == "inactive"
        if state != "active" and not has_no_schedule:
            raise _failed(f"the state of {unit} is {state or 'unknown'}")
    print("the services are running")


def _execute(step: str) -> subprocess.CompletedProcess[str]:
    program, *arguments = shlex.split(step)
    command = module_command("oms.cli.main") if program == "oms" else [program]
    try:
        return subprocess.run(  # noqa: S603  # The steps are Quorate's own.
            [*command, *arguments],
            env=child_environment(),
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
            check=False,
        )
    except OSError as error:
        raise _failed(f"cannot run {program}: {error.strerror}") from error


def _failed(why: str) -> CommandRejected:
    return CommandRejected(
        what="the units were written, but not every service is running",
        why=why,
        do="read the cause with `journalctl -u 'quorate*'`, correct it, and repeat the command",
        read=_READ,
    )
