"""Checks the Python interpreter of a venue's systemd units.

`oms install-systemd` checks that a service could run the present interpreter. systemd would
otherwise report only the status 203/EXEC, at each start. `oms cluster restart` checks that the
units name the present environment, because it would otherwise restart into the old release.
"""

import os
import pwd
import shlex
import stat
import subprocess
import sys
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Final

import oms
from oms.cli.cluster import script
from oms.datadir.folder import is_operators
from oms.errors import CommandRejected, InvalidConfiguration
from oms.service.installed import ROOT, is_service
from oms.service.units import NODE_UNIT, TIMETABLE_UNIT, UNIT_FOLDER, python_of

_LIBRARY_PATH: Final = "LD_LIBRARY_PATH"
_GET_PYTHON: Final = "docs/installation.md, Get Python 3.15"
_AS_SERVICE: Final = "docs/operating.md, Run as a systemd service"


def check_usable(user: str, hidden: Sequence[str]) -> None:
    """Check that a service of `user`, which cannot see the directories `hidden`, can run Quorate.

    Raises: SettingsError.
    """
    executable, package = Path(sys.executable), Path(oms.__file__)
    if why := _obstacle(executable.parent, user, hidden) or _obstacle(package, user, hidden):
        raise InvalidConfiguration(
            what=f"a systemd service cannot use the program in {executable.parent}",
            why=why,
            do="install Quorate for all users, for example in /opt/quorate",
            read=_AS_SERVICE,
        )
    # An environment that was made with --copies still reads the standard library of its base.
    if why := _obstacle(executable, user, hidden, is_program=True) or _obstacle(
        Path(os.__file__), user, hidden
    ):
        raise InvalidConfiguration(
            what=f"a systemd service cannot run the interpreter {executable}",
            why=why,
            do="install Python for all users, for example in /opt/python3.15, and create Quorate's"
            " environment again with that interpreter",
            read=_GET_PYTHON,
        )
    if os.environ.get(_LIBRARY_PATH) and (error := _error_without_library_path()):
        raise InvalidConfiguration(
            what=f"a systemd service cannot run the interpreter {executable}",
            why=f"it starts only with this shell's {_LIBRARY_PATH}: {error}",
            do="add the directory of its libraries to /etc/ld.so.conf.d, and run `ldconfig`",
            read=_GET_PYTHON,
        )


def require_same_environment(data: Path, what: str, root: Path = ROOT) -> None:
    """Raises: SettingsError if systemd would start the venue from another Python environment."""
    if not is_service(data, root):
        return
    unit = root / (TIMETABLE_UNIT if is_operators(data) else NODE_UNIT)
    if other := _other_python(unit):
        renew = script.oms(f"install-systemd --data {shlex.quote(str(data))}")
        raise CommandRejected(
            what=what,
            why=f"the units of {data} run {other}, but this command runs {sys.executable}",
            do=f"to move the venue to this environment, run `{renew}` and `systemctl daemon-reload`"
            f" as root; otherwise use {other.with_name('oms')}",
            read="docs/upgrades.md, Move to a new Python environment",
        )


def units_of_other_environments(root: Path) -> dict[str, Path]:
    """Return the interpreter of each of Quorate's units that does not run this environment."""
    units = sorted((root / UNIT_FOLDER).glob("quorate-*.service"))
    return {unit.name: other for unit in units if (other := _other_python(unit))}


def _other_python(unit: Path) -> Path | None:
    """Compare the directories, because several environments can link to one interpreter."""
    try:
        python = python_of(unit.read_text("utf-8", "replace"))
    except OSError:  # The file is not one of Quorate's, which every user can read.
        return None
    if python is None or Path(python).parent.resolve() == Path(sys.executable).parent.resolve():
        return None
    return Path(python)


def _obstacle(path: Path, user: str, hidden: Sequence[str], *, is_program: bool = False) -> str:
    """Return why the service cannot read or run a file, or an empty string if it can."""
    steps = list(_steps_to(path))
    for step in steps:
        if str(step) in hidden:
            return f"the path {path} leads through {step}, which is hidden from services"
    for step in steps:
        if step.is_symlink():
            continue
        if step.is_dir():
            action, permission = "enter", stat.S_IXOTH
        else:
            action, permission = ("run", stat.S_IXOTH) if is_program else ("read", stat.S_IROTH)
        if not _permissions(user, step) & permission:
            return f"the user {user} has no permission to {action} {step}"
    return ""


def _steps_to(path: Path) -> Iterator[Path]:
    """Yield each directory, link and file that the kernel visits to open an existing path.

    The resolved path is not enough, because a link can lead to a further link in a home directory.
    """
    for part in (*reversed(path.parents), path):
        step = part.parent.resolve() / part.name
        yield step
        if step.is_symlink():
            yield from _steps_to(step.parent / step.readlink())


def _permissions(user: str, path: Path) -> int:
    """Return the three permission bits of a file that apply to a user. The user need not exist."""
    status = path.stat()
    try:
        entry = pwd.getpwnam(user)
    except KeyError:
        return status.st_mode & stat.S_IRWXO
    if status.st_uid == entry.pw_uid:
        return (status.st_mode & stat.S_IRWXU) >> 6
    if status.st_gid in os.getgrouplist(user, entry.pw_gid):
        return (status.st_mode & stat.S_IRWXG) >> 3
    return status.st_mode & stat.S_IRWXO


def _error_without_library_path() -> str:
    """Start the interpreter with the library path of a service, and return its error, if any."""
    try:
        variables = _run(["systemctl", "show-environment"], None).stdout.splitlines()
    except OSError:
        variables = []
    settings = (line.partition("=") for line in variables)
    environment = {name: value for name, _, value in settings if name == _LIBRARY_PATH}
    done = _run([sys.executable, "-I", "-S", "-c", ""], environment)
    return (done.stderr.strip() or f"exit code {done.returncode}") if done.returncode else ""


def _run(
    command: list[str], environment: dict[str, str] | None
) -> subprocess.CompletedProcess[str]:
    return subprocess.run(  # noqa: S603  # The commands are Quorate's own.
        command, env=environment, capture_output=True, text=True, errors="replace", check=False
    )
