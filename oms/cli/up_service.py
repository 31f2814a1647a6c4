"""Starts and stops a venue's processes: through systemd where it runs the venue, otherwise here.

Called by the verbs that start or stop something. Where systemd runs a venue, none of its processes
is started in another way: it would be gone after a boot, run as another user, and leave files that
the service cannot open. A stopped process stays so until it is started, or the machine is. Only
root may control the services, so a command checks its user before it changes anything.
Files that root's verbs write into a service's folder are given to the service's user.
"""

import contextlib
import os
import shlex
import subprocess
import time
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path
from typing import Final

from oms.cli.cluster import script
from oms.config import SettingsError
from oms.config.timeouts import start_timeout_s
from oms.datadir.folder import is_of_several, is_operators
from oms.datadir.last_words import LINES_WITH_STACKS, Ending, ending
from oms.datadir.processes import COMPANIONS, HISTORY, TIMETABLE
from oms.errors import CommandRejected, VenueUnavailable
from oms.local.venue import LocalVenue
from oms.local.venue_state import POLL_S
from oms.runtime.atomic_files import sync_folder
from oms.runtime.output_files import check_replaceable, replaced_file
from oms.service import installed
from oms.service.units import (
    OPERATORS_COMPANIONS,
    TARGET,
    TARGET_FILE,
    USER,
    is_generated,
    target,
    unit_of,
)

_ENDED: Final = frozenset({"inactive", "failed"})
_END_S: Final = 2.0  # for systemd to notice the end of a process
_LOOK: Final = "run `systemctl status 'quorate*'` to see the last log lines of each process"
_READ: Final = "docs/operating.md, Run as a systemd service"


def require_root(data: Path, what: str, command: str = "", then: str = "") -> None:
    """Reject a user who can signal a service's processes, but cannot control their units.

    `command` is what root should run instead. The default is the present command, and `then`
    continues the hint.

    Raises: SettingsError, with `what` as its first line.
    """
    if os.geteuid() == 0 or not installed.is_service(data) or _may_control_units(data):
        return
    # sudo has its own search path, and removes OMS_DATA from the environment.
    again = f"repeat the command as `sudo {script.oms('...')} --data {shlex.quote(str(data))}`"
    raise CommandRejected(
        what=what,
        why=f"systemd runs the processes of {data}, and only root may start or stop them",
        do=f"run `sudo {command}`{then}" if command else again,
        read=_READ,
    )


def _may_control_units(data: Path) -> bool:
    """Whether a rule of polkit permits this user's jobs. Starting an active unit does nothing."""
    units = map(unit_of, OPERATORS_COMPANIONS) if is_operators(data) else [TARGET]
    active = [unit for unit, state in _states(list(units)).items() if state == "active"]
    # The mode keeps a target from starting those of its services that have been stopped.
    return bool(active) and not _systemctl("start", "--job-mode=ignore-dependencies", active[0])


def require_started(venue: LocalVenue, name: str, what: str) -> None:
    """Raises: SettingsError if the process's unit is stopped, and this user cannot start it."""
    if installed.is_service(venue.folder.path) and _has_ended(unit := _unit_name(venue, name)):
        require_root(
            venue.folder.path, what, f"systemctl start {unit}", ", and repeat this command"
        )


def systemctl_restart(venue: LocalVenue, names: Sequence[str]) -> str:
    """Return the command that restarts the units of these processes."""
    return f"systemctl restart {' '.join(_unit_name(venue, name) for name in names)}"


def start(venue: LocalVenue, names: Sequence[str] = ()) -> None:
    """Start these processes, or all; return when orders are accepted. Raises: SettingsError."""
    if installed.is_service(venue.folder.path):
        _start_units(venue, names)
    elif names:
        with venue.locked():
            for name in names:
                venue.start_node(name)
    else:
        venue.start()


def stop(venue: LocalVenue, names: Sequence[str] = (), *, is_killed: bool = False) -> list[str]:
    """End the named processes, or all; returns those that ran. Raises: SettingsError."""
    data = venue.folder.path
    if not installed.is_service(data):
        return venue.stop(names=names, is_killed=is_killed)
    everybody = wanted_units(venue)
    everybody += [] if venue.folder.is_operators else [TARGET, _unit_name(venue, HISTORY)]
    units = [_unit_name(venue, name) for name in names] or everybody
    if not venue.folder.may_ask:  # A unit of that name belongs to the operator's directory.
        units = [unit for unit in units if unit != unit_of(HISTORY)]
    running = [unit for unit, state in _states(units).items() if state not in _ENDED]
    if running and is_killed:  # systemd restarts a killed process, but not one that exits cleanly.
        require_root(data, "nothing was stopped", f"systemctl stop {' '.join(running)}")
    with services_files(data):
        ended = venue.stop(names=names, is_killed=is_killed)
    _keep_down(units)
    return ended


def restart(venue: LocalVenue, name: str) -> None:
    """Restart a process. The caller has passed `require_root`. Raises: SettingsError."""
    data, unit = venue.folder.path, _unit_name(venue, name)
    if not installed.is_service(data) or _has_ended(unit):
        stop(venue, [name])
        start(venue, [name])
        return
    pid = venue.pids()[name]
    own(data)
    _systemctl("daemon-reload")
    # systemd completes this one job even if the present command is interrupted.
    refusal = _systemctl("restart", unit)
    if refusal and pid is not None and venue.pids()[name] == pid:
        raise _refused(f"could not restart {unit}", refusal, _LOOK)
    _wait_until_ready(venue, [unit])


def has_idle_timetable(venue: LocalVenue) -> bool:
    """Whether systemd runs the timetable's process although the venue has no schedule.

    That process is not among `venue.names`, but it keeps its release and keys like any other.
    """
    if (
        TIMETABLE in venue.names
        or not venue.folder.may_ask
        or not installed.is_service(venue.folder.path)
    ):
        return False
    return "active" in _states([unit_of(TIMETABLE)]).values()


def restart_idle_timetable() -> None:
    """Return when the new process has reported to systemd. Raises: SettingsError."""
    unit = unit_of(TIMETABLE)
    if refusal := _systemctl("restart", unit):
        raise _refused(f"could not restart {unit}", refusal, _LOOK)


def update_units(venue: LocalVenue) -> None:
    """Make systemd start the directory's present processes at boot. Raises: SettingsError."""
    if not installed.is_service(venue.folder.path):
        return
    try:
        _write_target(venue)
        refusal = _systemctl("daemon-reload")
    except OSError as error:
        refusal = f"{error.filename}: {error.strerror}"
    if refusal:
        do = "run `oms install-systemd` and `systemctl daemon-reload` as root"
        raise _refused(f"{TARGET} still lists the former processes", refusal, do)


def starts_with_machine(data: Path) -> bool:
    unit = unit_of(TIMETABLE) if is_operators(data) else TARGET
    return (
        installed.is_service(data) and _run_command("systemctl", "is-enabled", unit).returncode == 0
    )


def own(data: Path) -> None:
    """Give files that root has written into a service's folder to the service's user."""
    if os.geteuid() == 0 and installed.is_service(data):
        user = data.owner() if is_operators(data) else USER
        # Nodes may run, and remove files meanwhile.
        _run_command("chown", "--recursive", "--silent", "--from=root", f"{user}:", str(data))


def wanted_units(venue: LocalVenue) -> list[str]:
    """Units that start with the machine; the timetable's where the administrator's key is."""
    names: list[str] = []
    if not venue.folder.is_operators:
        names += [node.node_id for node in venue.nodes]
        names += [gateway.name for gateway in venue.folder.venue.gateways]
    if venue.folder.may_ask:  # On any other host, `history` is the child of a gateway.
        others = [name for name in COMPANIONS if name != TIMETABLE]
        names += [TIMETABLE, *(name for name in others if venue.settings_of(name).exists())]
    return [_unit_name(venue, name) for name in names]


def endings(venue: LocalVenue) -> Mapping[str, Ending]:
    """Why processes ended, by name: from the journal of a service, else from their log files."""
    if venue.folder.is_operators or not installed.is_service(venue.folder.path):
        return {} if venue.folder.is_operators else venue.endings()
    ended = [name for name, pid in venue.pids().items() if pid is None]
    found = {name: ending(_last_lines(_unit_name(venue, name))) for name in ended}
    return {name: one for name, one in found.items() if one is not None}


def check_unit_path(path: Path) -> None:
    """Raises: OSError if the path has a file that Quorate has not written, or a masked unit."""
    check_replaceable(path, _is_own_unit)


def write_unit(path: Path, text: str) -> None:
    """Write one of systemd's files, or replace its earlier version. Raises: OSError."""
    with replaced_file(path, _is_own_unit) as file:
        os.fchmod(file.fileno(), 0o644)
        file.write(text.encode())
    sync_folder(path.parent)


# ---- systemd


def _is_own_unit(path: Path) -> bool:
    return is_generated(path.read_text("utf-8", "replace"))


def _last_lines(unit: str) -> list[str]:
    """Of the process itself; none without the right to read the journal."""
    count = f"--lines={LINES_WITH_STACKS}"
    asked = "journalctl", "--quiet", "--output=cat", count, f"_SYSTEMD_UNIT={unit}"
    return _run_command(*asked).stdout.splitlines()


def _unit_name(venue: LocalVenue, name: str) -> str:
    if name in COMPANIONS:
        return unit_of(name)
    is_gateway = name in {gateway.name for gateway in venue.folder.venue.gateways}
    return unit_of(name, "gateway" if is_gateway else "node")


def _start_units(venue: LocalVenue, names: Sequence[str]) -> None:
    data, pids = venue.folder.path, venue.pids()
    units = [_unit_name(venue, name) for name in names or venue.names if pids.get(name) is None]
    is_whole_start = not names and not any(pids.values())
    if is_whole_start:
        units = [TARGET, *wanted_units(venue)]
    try:
        _write_target(venue)
        refusal = ""
    except OSError as error:
        refusal = f"{error.filename}: {error.strerror}"
    own(data)
    if is_whole_start and not refusal and has_idle_timetable(venue):
        # The keys or the nodes may have changed while the other processes were stopped.
        refusal = _systemctl("stop", unit_of(TIMETABLE))
    if units and not refusal:
        _systemctl("daemon-reload")
        _systemctl("reset-failed", *units)  # so that only failures from now on count
        refusal = _systemctl("start", "--no-block", *units)
    if units and refusal:
        raise _refused(
            f"could not start {', '.join(units)}",
            f"systemd runs the venue in {data}; {refusal}",
            _LOOK if os.geteuid() == 0 else f"run `sudo {_command_for_root(venue, units)}`",
        )
    _wait_until_ready(venue, units)


def _command_for_root(venue: LocalVenue, units: Sequence[str]) -> str:
    if is_of_several(venue.folder.path):
        return f"systemctl start {' '.join(units)}"
    return script.oms(f"up --data {shlex.quote(str(venue.folder.path))}")


def _write_target(venue: LocalVenue) -> None:
    """Have added processes start with the machine, too. Raises: OSError."""
    if venue.folder.is_operators:
        return
    path, text = installed.ROOT / TARGET_FILE, target(wanted_units(venue))
    if not path.exists() or path.read_text("utf-8") != text:
        write_unit(path, text)


def _wait_until_ready(venue: LocalVenue, units: Sequence[str]) -> None:
    deadline = time.monotonic() + start_timeout_s(venue.folder.election_timeout_ms)
    while True:
        states = _states(units)
        late = [unit for unit in units if states[unit] != "active"]
        # One machine of several only waits for its own processes: it has no key to ask the others.
        is_alone = venue.folder.is_operators or not venue.folder.may_ask
        accepts = is_alone or venue.leader(0) is not None
        if accepts and not late:
            return
        are_lost = accepts and all(states[unit] == "failed" for unit in late)
        if are_lost or time.monotonic() > deadline:
            what = f"could not start {', '.join(late)}" if late else "no leader was elected in time"
            ended = endings(venue)
            why = [f"{unit} is {states[unit]}" for unit in late] or ["no node accepts commands"]
            why += [f"{name}: {one.why}" for name, one in ended.items()]
            do = next((one.do for one in ended.values() if one.do), _LOOK)
            raise _refused(what, "; ".join(why), do)
        time.sleep(POLL_S)


def _keep_down(units: Sequence[str]) -> None:
    """Stop the units of ended processes: systemd restarts killed ones. Raises: SettingsError."""
    refusal = _systemctl("stop", *units)
    deadline = time.monotonic() + _END_S
    while refusal:
        states = _states(units)
        running = [unit for unit in units if states[unit] not in _ENDED]
        if not running:
            return
        if time.monotonic() > deadline:
            what = f"systemd is still running {', '.join(running)}, or will restart it"
            do = f"run as root: `systemctl stop {' '.join(running)}`"
            raise _refused(what, refusal, do)
        time.sleep(POLL_S)


def _has_ended(unit: str) -> bool:
    return _states([unit])[unit] in _ENDED


def _states(units: Sequence[str]) -> dict[str, str]:
    """The units' states in systemd's words; unknown if it does not answer."""
    said = _run_command("systemctl", "is-active", *units).stdout.split()
    known = len(said) == len(units)
    return dict(zip(units, said, strict=True)) if known else dict.fromkeys(units, "unknown")


def _systemctl(*arguments: str) -> str:
    done = _run_command("systemctl", "--no-ask-password", *arguments)
    return " ".join(done.stderr.split()) or "systemctl failed" if done.returncode else ""


def _run_command(*command: str) -> "subprocess.CompletedProcess[str]":
    return subprocess.run(  # noqa: S603  # ours
        command, capture_output=True, text=True, check=False
    )


def _refused(what: str, why: str, do: str) -> SettingsError:
    return VenueUnavailable(what=what, why=why, do=do, read=_READ)


@contextlib.contextmanager
def services_files(data: Path) -> Iterator[None]:
    """At the end, also after an error, give files that were written to the service's user."""
    try:
        yield
    finally:
        own(data)
