"""Refuses verbs that one machine of several cannot carry out."""

from pathlib import Path
from typing import Final

from oms.config import SettingsError
from oms.datadir.folder import is_of_several, is_operators
from oms.errors import InvalidArgument
from oms.local.venue import LocalVenue
from oms.wire.transport.published_keys import READ

_DO: Final = (
    "run `systemctl start quorate.target` or `systemctl stop quorate.target system-quorate.slice`"
    " on each host, as root; without systemd, use `oms node run`"
)


def check_up(data: Path) -> None:
    """Raises: SettingsError when the venue has several machines: one cannot start them all."""
    if is_of_several(data):
        raise _refused("nothing was started", f"{data} belongs to a venue on several hosts", _DO)


def check_down(data: Path) -> None:
    """Raises: SettingsError: an operator's folder has no process but the timetable's, if any."""
    if is_operators(data) and not LocalVenue.open(data).is_running:
        why = f"{data} is an operator's directory, and the processes run on other hosts"
        raise _refused("nothing was stopped", why, _DO)


def check_gateway_add(data: Path, at: str | None) -> None:
    """`at`: the named machine. Raises: SettingsError when it is missing, or must not be given."""
    if not is_of_several(data):
        why = (
            f"--at requires a venue on several hosts, and {data} is a venue on one host"
            if at
            else ""
        )
        do = "omit --at; to change a gateway's address, use `oms up --listen`"
    elif not is_operators(data):
        why = f"{data} belongs to one of several hosts, but the change affects all of them"
        do = "specify the operator's directory with --cluster DIR"
    else:
        why = "" if at else "--at is required for a venue on several hosts"
        do = "specify the gateway's host with --at HOST"
    if why:
        raise _refused("no gateway was added", why, do)


def _refused(what: str, why: str, do: str) -> SettingsError:
    return InvalidArgument(what=what, why=why, do=do, read=READ)
