"""Asks a venue's gateways for a fault on demand, by their sockets in the venue's folder."""

import socket
from typing import Final

import msgspec

from oms.errors import CommandRejected, InvalidArgument, QuorateError
from oms.faults import FAULTS, Reply, Wish
from oms.local.folder import DataFolder
from oms.system import short_socket_path

_WITHIN_S: Final = 10.0
_READ: Final = "docs/fault-injection.md, Inject a fault"


def provoke(folder: DataFolder, wish: Wish, at: str = "") -> str:
    """Order a fault; returns what will happen and where. `at`: a gateway. Raises: QuorateError."""
    if not folder.reset.exists():
        why = "the venue is not a test venue, or it runs on other hosts"
        do = "create a venue on this host with `test_venue = true` in its configuration"
        raise refused(wish, why, do)
    gateways, fault = folder.venue.gateways, FAULTS.get(wish.fault)
    if not at and fault is not None:
        gateways = [one for one in gateways if one.protocol in fault.protocols]
    names = [one.name for one in gateways if at in {"", one.name}]
    if not names:
        why = f"the venue has no gateway {at or 'that supports this fault'}"
        raise refused(wish, why, "`oms status` lists the gateways", InvalidArgument)
    asked = msgspec.structs.replace(wish, is_question=True)
    answers = [(name, _ask_gateway(folder, name, asked)) for name in names]
    able = [name for name, reply in answers if not reply.why_not]
    found = [name for name, reply in answers if reply.is_here] or able
    if wish.fault == "none":
        found = able
    elif len(found) > 1:
        do = f"select a gateway with --at {found[0]}, or with at={found[0]!r} in Python"
        raise refused(wish, f"the gateway is ambiguous: {' or '.join(found)}", do, InvalidArgument)
    if found:
        answers = [(name, _ask_gateway(folder, name, wish)) for name in found]
    name, reply = answers[0]
    if reply.why_not:
        do = "check the arguments, and check with `oms status` that the gateway is running"
        raise refused(wish, reply.why_not, do)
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
        return Reply(why_not=f"gateway {gateway} does not respond, or cannot inject faults")


def refused(
    wish: Wish, why: str, do: str, kind: type[QuorateError] = CommandRejected
) -> QuorateError:
    return kind(what=f"the fault {wish.fault} was not injected", why=why, do=do, read=_READ)
