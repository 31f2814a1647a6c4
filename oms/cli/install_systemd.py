"""`oms install-systemd`: writes systemd's files, and prints the commands that have it read them."""

import contextlib
import os
import shlex
import shutil
import sys
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Annotated, Final

import typer

from oms.cli import pin, service_python, systemd_steps, up_metrics
from oms.cli.linux_only import require_linux
from oms.cli.options import Folder
from oms.cli.texts import say
from oms.cli.up_service import check_unit_path, wanted_units, write_unit
from oms.config import plain_path
from oms.datadir import listening
from oms.datadir.processes import HISTORY, TIMETABLE
from oms.errors import InvalidConfiguration, StorageError
from oms.local.venue import LocalVenue
from oms.service.installed import is_service
from oms.service.units import (
    EXPORT,
    EXPORT_PASSWORDS,
    OPERATORS_COMPANIONS,
    TARGET,
    USER,
    Place,
    export_files,
    files,
    operators_files,
    unit_of,
    unusable_part,
)
from oms.venue.metrics.companion import TARGETS_FILE, address_file

_TEMPORARY: Final = ("/tmp", "/var/tmp")  # noqa: S108  # each service has its own
_HIDDEN: Final = ("/home", "/root", "/run/user", *_TEMPORARY)  # from services
_READ: Final = "docs/operating.md, Run as a systemd service"
_SHARED_MEMORY: Final = "/dev/shm"  # noqa: S108  # RemoveIPC= deletes a service's files there.

ExportTo = Annotated[
    str | None,
    typer.Option(
        metavar="DSN",
        help="Write only the unit that exports to this PostgreSQL database. The password belongs"
        f" in {EXPORT_PASSWORDS}.",
    ),
]
ExportMetrics = Annotated[
    str | None,
    typer.Option(
        metavar="HOST:PORT",
        help="The metrics address of the export (default: a free port on 127.0.0.1).",
    ),
]
Metrics = Annotated[
    str | None,
    typer.Option(
        metavar="HOST:PORT",
        help="With an operator's directory: the metrics address of timetable, at which Prometheus"
        " reaches this host. history uses the next port. The addresses are saved (default: free"
        " ports on 127.0.0.1).",
    ),
]
Now = Annotated[
    bool,
    typer.Option(
        "--now", help="Run the remaining steps, which start the services. This requires root."
    ),
]

app = typer.Typer()


@app.command("install-systemd")
def install_systemd(
    data: Folder,
    *,
    root: Annotated[Path, typer.Option(help="Write the files below this root directory.")] = Path(
        "/"
    ),
    is_printed: Annotated[
        bool, typer.Option("--print", help="Print the files instead of writing them.")
    ] = False,
    now: Now = False,
    metrics: Metrics = None,
    export_to: ExportTo = None,
    export_metrics: ExportMetrics = None,
    pins: pin.Pin = None,
) -> None:
    """Write systemd units that run the venue as a service.

    The command prints the remaining steps, or runs them with --now. With an operator's directory,
    it writes units for the trading schedule (timetable) and the reporting process (history).
    """
    require_linux("install-systemd", "systemd")
    if now:
        systemd_steps.check_possible(is_for_this_host=not is_printed and root == Path("/"))
    data = plain_path(data)
    venue, place = LocalVenue.open(data), Place(sys.executable, str(data))
    is_operators = venue.folder.is_operators
    if pins is not None and (is_printed or root != Path("/") or export_to is not None):
        raise typer.BadParameter(
            "it applies to the nodes of this host, and cannot be used with --print, --root or"
            " --export-to",
            param_hint="--pin" if pins else "--no-pin",
        )
    if metrics is not None and (is_printed or export_to is not None or not is_operators):
        raise typer.BadParameter(
            "it requires an operator's directory, and cannot be used with --print or --export-to",
            param_hint="--metrics",
        )
    addresses = _metrics_addresses(metrics)
    reservation = None if pins is None else pin.choose(venue.folder, pins=pins)
    if not is_printed and root == Path("/"):  # else the files are for another machine
        check_places(data, is_operators=is_operators)
        if export_to is not None and not is_operators:
            _require_service(data)
    else:
        _check_characters(data)
    if options := _export_options(export_to, metrics=export_metrics):
        made = export_files(place, _owner_of(data) if is_operators else None, options)
    elif is_operators:
        made = operators_files(place, _owner_of(data))
    else:
        made = files(place, wanted_units(venue))
    if is_printed:
        for name, text in made.items():
            print(f"# ---- /{name}\n{text}")
        return
    for name in made:
        with _explaining_errors(root / name):
            check_unit_path(root / name)
    # Processes that were started by hand would keep systemd's from using the folder.
    is_in_the_way = venue.is_running and not is_service(data)
    if is_operators and not options:
        venue.settings_of(HISTORY).touch(mode=0o600)
        shutil.chown(venue.settings_of(HISTORY), data.owner())
    _write_files(root, made)
    if options:
        steps = ["systemctl daemon-reload", f"systemctl enable {EXPORT}"]
        steps += [f"systemctl restart {EXPORT}"]
    else:
        steps = _venue_steps(data, root, is_operators=is_operators, is_in_the_way=is_in_the_way)
    steps += _save_metrics(venue, addresses)
    if pins is not None:
        if not is_in_the_way and pin.needs_restart(venue, reservation):
            steps.append(pin.restart_command(data))
        pin.save(venue.folder, reservation)
    if now:
        systemd_steps.run(steps, [EXPORT] if options else wanted_units(venue))
    else:
        print("now run these commands as root:", *steps, sep="\n  ")


def _write_files(root: Path, made: dict[str, str]) -> None:
    for name, text in made.items():
        with _explaining_errors(root / name):
            (root / name).parent.mkdir(parents=True, exist_ok=True)
            write_unit(root / name, text)
        print(f"wrote {root / name}")
    for unit, python in service_python.units_of_other_environments(root).items():
        say(f"{unit} still runs {python}; renew that unit before you delete its environment")


def _venue_steps(data: Path, root: Path, *, is_operators: bool, is_in_the_way: bool) -> list[str]:
    steps = [f"oms down --data {shlex.quote(str(data))}"] if is_in_the_way else []
    if not is_operators:
        users = root / "etc/passwd"
        has_user = users.exists() and f"\n{USER}:" in f"\n{users.read_text('utf-8', 'replace')}"
        steps += [] if has_user else ["systemd-sysusers"]
        steps += [f"chown -R {USER}: {shlex.quote(str(data))}"]
    started = map(unit_of, OPERATORS_COMPANIONS) if is_operators else [TARGET]
    steps += ["systemctl daemon-reload", f"systemctl enable --now {' '.join(started)}"]
    return steps


def _metrics_addresses(first: str | None) -> dict[str, str]:
    """Return the metrics address of each process of an operator's directory, if one is given."""
    if first is None:
        return {}
    try:
        host, port = listening.split(first)
        addresses = {
            name: listening.shown(host, port + at) for at, name in enumerate(OPERATORS_COMPANIONS)
        }
        for address in addresses.values():
            listening.split(address)
    except ValueError as error:
        raise typer.BadParameter(str(error), param_hint="--metrics") from error
    if host in listening.EVERYWHERE:
        raise typer.BadParameter(
            f"Prometheus cannot connect to {host}; use this host's name or address",
            param_hint="--metrics",
        )
    return addresses


def _save_metrics(venue: LocalVenue, addresses: dict[str, str]) -> list[str]:
    """Save the addresses for the directory's owner, and return the steps that apply them."""
    if not addresses:
        return []
    data = venue.folder.path
    owner, targets = data.stat(), data / TARGETS_FILE
    up_metrics.keep(venue, addresses)
    for file in (data / "lock", targets, venue.settings_of(HISTORY), address_file(data, TIMETABLE)):
        os.chown(file, owner.st_uid, -1, follow_symlinks=False)
    print(f"wrote {targets}, which lists the metrics addresses for Prometheus")
    return [f"systemctl restart {' '.join(map(unit_of, addresses))}"]


def _require_service(data: Path) -> None:
    if not is_service(data):
        raise InvalidConfiguration(
            what="cannot install the export as a service",
            why=f"the venue in {data} is not a service, so the user {USER} cannot read its files",
            do="run `oms install-systemd` without --export-to, and the commands that it prints",
            read=_READ,
        )


def _export_options(dsn: str | None, *, metrics: str | None) -> list[str]:
    """The exporter's options, or none if its unit is not wanted. Raises: SettingsError."""
    if dsn is None:
        if metrics is not None:
            raise typer.BadParameter("it requires --export-to", param_hint="--export-metrics")
        return []
    from oms.cli.report.postgres import require_driver

    require_driver()
    from oms.venue.history.postgres.connection import SECRETS, parse_dsn

    if parse_dsn(dsn).keys() & SECRETS:
        raise InvalidConfiguration(
            what="the connection string of a systemd unit must not contain a password",
            why="every user of this host can read the unit",
            do=f"put the password in {EXPORT_PASSWORDS}",
            read="docs/postgresql.md, Run the export as a service",
        )
    if metrics is None:
        return [f"--to={dsn}"]
    try:
        listening.split(metrics)
    except ValueError as error:
        raise typer.BadParameter(str(error), param_hint="--export-metrics") from error
    return [f"--to={dsn}", f"--metrics={metrics}"]


@contextlib.contextmanager
def _explaining_errors(path: Path) -> Iterator[None]:
    try:
        yield
    except OSError as error:
        do = (
            "run the command as root, print the files with --print, or write them elsewhere with"
            " --root"
        )
        if isinstance(error, FileExistsError):
            do = "move that file away; if the unit is masked, run `systemctl unmask` for it"
        why = error.strerror or str(error)
        raise StorageError(what=f"cannot write {path}", why=why, do=do, read=_READ) from error


def check_places(data: Path, *, is_operators: bool = False) -> None:
    """Raises: SettingsError unless services can use the venue's folder and this program."""
    _check_characters(data)
    hidden = _TEMPORARY if is_operators else _HIDDEN
    for folder in (data, data.resolve()):
        _check_visible(
            folder,
            "the data directory",
            "create the venue elsewhere, for example in /var/lib/quorate",
            hidden,
        )
    user = _owner_of(data) if is_operators else USER
    service_python.check_usable(user, (*hidden, _SHARED_MEMORY))


def _check_characters(data: Path) -> None:
    """Raises: SettingsError if systemd would misread one of the paths in the units."""
    for what, path, is_program in (
        ("the data directory", str(data), False),
        ("the program", sys.executable, True),
    ):
        if part := unusable_part(path, is_program=is_program):
            raise InvalidConfiguration(
                what=f"a systemd service cannot use {what} in {path!r}",
                why=f"its path contains {part!r}, which is not allowed in a unit file",
                do=f"choose a path without {part!r}",
                read=_READ,
            )


def _owner_of(data: Path) -> str:
    try:
        return data.owner()
    except KeyError:
        raise InvalidConfiguration(
            what=f"a systemd service cannot run as the owner of {data}",
            why=f"this host has no user with the ID {data.stat().st_uid}",
            do="give the directory to a user of this host with `chown -R`",
            read=_READ,
        ) from None


def _check_visible(path: Path, what: str, do: str, hidden: Sequence[str]) -> None:
    """Raises: SettingsError for a path in a home or temporary folder, which services cannot see."""
    above = [place for place in hidden if path.is_relative_to(place)]
    if above:
        why = f"it is below {above[0]}, which is hidden from services"
    elif path.is_relative_to(_SHARED_MEMORY):
        why = f"it is below {_SHARED_MEMORY}, where systemd deletes a service's files when it stops"
    else:
        return
    raise InvalidConfiguration(
        what=f"a systemd service cannot use {what} in {path}", why=why, do=do, read=_READ
    )
