"""Asks a venue's gateways for a fault on demand, by their sockets in the venue's folder."""

import socket
from dataclasses import dataclass
from typing import Final

import msgspec

from oms.errors import CommandRejected, InvalidArgument, QuorateError
from oms.faults import FAULTS, PROTOCOL_NAMES, Reply, Wish
from oms.local.folder import DataFolder
from oms.system import short_socket_path

_WITHIN_S: Final = 10.0
_READ: Final = "docs/fault-injection.md, Inject a fault"


@dataclass(eq=False)
class NotInjected(Exception):
    """Why no fault was injected. `field` is the argument concerned, and `do` is a remedy."""

    field: str
    why: str
    do: str = "check the arguments, and check with `oms status` that the gateway is running"
    kind: type[QuorateError] = CommandRejected
    is_temporary: bool = False


def provoke(folder: DataFolder, wish: Wish, at: str = "") -> str:
    """Order a fault; returns what will happen and where. `at`: a gateway. Raises: QuorateError."""
    if not folder.reset.exists():
        why = "the venue is not a test venue, or it runs on other hosts"
        do = "create a venue on this host with `test_venue = true` in its configuration"
        raise refused(wish, why, do)
    try:
        gateway, effect = inject(folder, wish, at)
    except NotInjected as error:
        raise refused(wish, error.why, error.do, error.kind) from None
    return f"{wish.user.upper()} at {gateway}: {effect}"


def inject(folder: DataFolder, wish: Wish, at: str, carrier: str = "") -> tuple[str, str]:
    """Order a fault, and return the gateway and the effect. Raises: NotInjected.

    `carrier` is a gateway at which the same user is waiting for the response to this very request.
    """
    found = _choose_gateways(folder, wish, at)
    if carrier in found and wish.fault != "none" and FAULTS[wish.fault].when != "order":
        why = (
            f"the fault {wish.fault} would affect the response to this request; choose a user other"
            " than the caller, or another gateway"
        )
        raise NotInjected("user", why)
    replies = [_ask_gateway(folder, name, wish) for name in found]
    if replies[0].why_not:
        raise _not_injected(replies[0])
    return found[0], replies[0].does


def cancel_all(folder: DataFolder) -> None:
    """Cancel the pending faults of all users. A gateway that is not running has none."""
    for gateway in folder.venue.gateways:
        _ask_gateway(folder, gateway.name, Wish("", "none", is_for_all=True))


def _choose_gateways(folder: DataFolder, wish: Wish, at: str) -> list[str]:
    """The one gateway for a fault, or all gateways for "none". Raises: NotInjected."""
    gateways, fault = folder.venue.gateways, FAULTS.get(wish.fault)
    if not at and fault is not None:
        gateways = [one for one in gateways if one.protocol in fault.protocols]
    names = [one.name for one in gateways if at in {"", one.name}]
    if not names:
        why = f"the venue has no gateway {at or 'that supports this fault'}"
        do = "`oms status` lists the gateways"
        raise NotInjected("gateway" if at else "fault", why, do, InvalidArgument)
    asked = msgspec.structs.replace(wish, is_question=True)
    replies = {name: _ask_gateway(folder, name, asked) for name in names}
    able = [name for name, reply in replies.items() if not reply.why_not]
    if not able:
        raise _not_injected(min(replies.values(), key=lambda reply: reply.field == "gateway"))
    if wish.fault == "none":
        return able
    found = [name for name, reply in replies.items() if reply.is_here] or able
    if len(found) > 1:
        do = f"select a gateway with --at {found[0]}, or with at={found[0]!r} in Python"
        why = f"the gateway is ambiguous: {' or '.join(found)}"
        raise NotInjected("gateway", why, do, InvalidArgument)
    return found


def _not_injected(reply: Reply) -> NotInjected:
    return NotInjected(reply.field, reply.why_not, is_temporary=reply.is_temporary)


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
        why_not = f"gateway {gateway} does not respond, or cannot inject faults"
        protocol = next(one.protocol for one in folder.venue.gateways if one.name == gateway)
        return Reply(why_not=why_not, field="gateway", is_temporary=protocol in PROTOCOL_NAMES)


def refused(
    wish: Wish, why: str, do: str, kind: type[QuorateError] = CommandRejected
) -> QuorateError:
    return kind(what=f"the fault {wish.fault} was not injected", why=why, do=do, read=_READ)
