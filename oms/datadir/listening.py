"""Checks and changes the addresses on which gateways listen (`oms up --listen`).

Called by `oms up`. An address is HOST:PORT; people read and write an IPv6 host in brackets. The
gateway's own settings decide, `venue.toml` repeats them. Promises: an address that cannot be used
on this machine is refused before a file is changed.
"""

import errno
from collections.abc import Iterable, Mapping
from typing import Final

import msgspec

from oms.config import SettingsError, is_name
from oms.datadir.cluster_file import place
from oms.datadir.folder import VENUE_FILE, DataFolder, load_gateway, to_toml
from oms.datadir.ports import bind_error
from oms.errors import InvalidArgument
from oms.runtime.addresses import is_loopback, split_address
from oms.runtime.atomic_files import write_whole

PORT_MAX: Final = 65_535
EVERYWHERE: Final = {"0.0.0.0": "127.0.0.1", "::": "::1"}  # noqa: S104  # and where we reach it
_READ: Final = "docs/security.md, Clients on other hosts"

shown = place  # people read an address as it is in settings


def split(listen: str) -> tuple[str, int]:
    host, port = split_address(listen)
    if not port.isascii() or not port.isdigit() or not 0 < int(port) <= PORT_MAX:
        raise ValueError(f"{listen!r} has no port between 1 and {PORT_MAX}")
    if not host or (":" in host and is_name(host)):
        raise ValueError(f"{listen!r} has no host before its port")
    return host, int(port)


def reached_at(host: str) -> str:
    """The host at which a program on this machine reaches a gateway that listens on `host`."""
    return EVERYWHERE.get(host, host)


def is_for_others(host: str) -> bool:
    return not is_loopback(host)


def places(wanted: Mapping[str, str]) -> dict[str, str]:
    """The addresses of new gateways as settings have them, by protocol. Raises: SettingsError."""
    kept: dict[str, str] = {}
    for protocol, listen in wanted.items():
        kept[protocol] = _checked(listen, others=kept.values())
    return kept


def move(folder: DataFolder, wanted: Mapping[str, str]) -> list[str]:
    """Change the address of the first gateway of each named protocol, from its next start on.
    Returns the names of the gateways that change. Raises: SettingsError, and then none does.
    """
    gateways, moved = list(folder.venue.gateways), []
    for protocol, listen in wanted.items():
        at = next((at for at, one in enumerate(gateways) if one.protocol == protocol), None)
        if at is None:
            why = f"the venue has no {protocol} gateway"
            do = f"add one with `oms gateway add --protocol {protocol}`"
            raise _refused(listen, why, do=do)
        gateway = gateways.pop(at)
        kept = _checked(listen, own=gateway.listen, others=[one.listen for one in gateways])
        if kept != gateway.listen:
            moved.append(gateway.name)
        gateways.insert(at, msgspec.structs.replace(gateway, listen=kept))
    for gateway in gateways:
        if gateway.name in moved:
            settings = load_gateway(folder, gateway.name)
            changed = msgspec.structs.replace(settings, listen=gateway.listen)
            write_whole(folder.gateway_settings(gateway.name), to_toml(changed))
    if moved:
        folder.venue = msgspec.structs.replace(folder.venue, gateways=gateways)
        write_whole(folder.path / VENUE_FILE, to_toml(folder.venue))
    return moved


def _checked(listen: str, *, own: str = "", others: Iterable[str]) -> str:
    """The address as the gateway reads it. Raises: SettingsError unless it is free or the gateway's
    present one (`own`), and in no other gateway's settings (`others`).
    """
    try:
        host, port = split(listen)
    except ValueError as error:
        raise _refused(listen, str(error)) from error
    trouble = bind_error(host, port)
    is_our_own = own.endswith(f":{port}")
    if trouble is not None and not (is_our_own and trouble.errno == errno.EADDRINUSE):
        raise _refused(listen, trouble.strerror or str(trouble)) from trouble
    for other in others:
        its_host, its_port = split(other)
        if its_port == port and (its_host == host or {host, its_host} & EVERYWHERE.keys()):
            raise _refused(listen, f"another gateway of this venue uses {shown(its_host, port)}")
    return f"{host}:{port}"  # a gateway takes what follows the last colon for the port


def _refused(listen: str, why: str, *, do: str = "") -> SettingsError:
    return InvalidArgument(
        what=f"the gateway cannot listen on {listen}",
        why=why,
        do=do
        or "specify an address of this host and a free port, such as 0.0.0.0:9000 or [::]:9000",
        read=_READ,
    )
