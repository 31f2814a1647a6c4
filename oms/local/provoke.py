"""Asks a venue's gateways for a fault on demand, by their sockets in the venue's folder."""

import socket
from typing import Final

import msgspec

from oms.config import SettingsError
from oms.faults import FAULTS, Reply, Wish
from oms.local.folder import DataFolder
from oms.system import short_socket_path

_WITHIN_S: Final = 10.0
_READ: Final = "docs/testing.md, Faults on demand"


def provoke(folder: DataFolder, wish: Wish, at: str = "") -> str:
    """Order a fault; returns what will happen and where. `at`: a gateway. Raises: SettingsError."""
    if not folder.reset.exists():
        why = "the venue was not made for tests, or is on other machines"
        do = "write `test_venue = true` into the configuration of a new venue, and ask that one"
        raise refused(wish, why, do)
    gateways, fault = folder.venue.gateways, FAULTS.get(wish.fault)
    if not at and fault is not None:
        gateways = [one for one in gateways if one.protocol in fault.protocols]
    names = [one.name for one in gateways if at in {"", one.name}]
    asked = msgspec.structs.replace(wish, is_question=True)
    answers = [(name, _ask_gateway(folder, name, asked)) for name in names]
    able = [name for name, reply in answers if not reply.why_not]
    found = [name for name, reply in answers if reply.is_here] or able
    if wish.fault == "none":
        found = able
    elif len(found) > 1:
        do = f"name one of them: at={found[0]!r}, or --at {found[0]}"
        raise refused(wish, f"it could be meant for {' or '.join(found)}", do)
    if found:
        answers = [(name, _ask_gateway(folder, name, wish)) for name in found]
    name, reply = answers[0] if answers else (at, Reply(why_not=f"there is no gateway {at}"))
    if reply.why_not:
        raise refused(wish, reply.why_not, "`oms status` shows the gateways, and what runs")
    return f"{wish.user.upper()} at {name}: {reply.does}"


def _ask_gateway(folder: DataFolder, gateway: str, wish: Wish) -> Reply:
    try:
        with (
            short_socket_path(folder.run / f"{gateway}.sock") as name,
            socket.socket(socket.AF_UNIX) as connection,
        ):
            connection.settimeout(_WITHIN_S)
            connection.connect(name)
            connection.sendall(msgspec.json.encode(wish) + b"\n")
            return msgspec.json.decode(connection.makefile("rb").readline(), type=Reply)
    except (OSError, msgspec.DecodeError):
        return Reply(why_not=f"{gateway} does not answer, or has no faults on demand")


def refused(wish: Wish, why: str, do: str) -> SettingsError:
    return SettingsError(what=f"{wish.fault} was not provoked", why=why, do=do, read=_READ)
