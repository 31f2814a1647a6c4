"""Reads the addresses of gateways in every form in which a user may have them. Pure."""

from collections.abc import Sequence

from oms.runtime.addresses import split_address

Address = tuple[str, int] | str


def read_addresses(wanted: Address | Sequence[Address]) -> list[tuple[str, int]]:
    several: list[object] = [wanted] if _is_one(wanted) else list(wanted)
    if not several:
        msg = 'a gateway address such as "127.0.0.1:9001" is required; `oms status` lists them'
        raise ValueError(msg)
    return [_read_address(address) for address in several]


def _is_one(wanted: object) -> bool:
    """Whether it is a single address. A pair of host and port is not a list of two addresses."""
    if isinstance(wanted, str):
        return True
    match wanted:
        case [str(), str(port)]:
            return port.isdecimal()
        case [str(), int()]:
            return True
    return False


def _read_address(address: object) -> tuple[str, int]:
    host, port = "", ""
    match address:
        case str():
            host, port = split_address(address)
        case [str(host), int() | str() as said]:
            host, port = split_address(f"{host}:{said}")
    if not host or not port.isdecimal():
        msg = (
            f"{address!r} is not a valid gateway address; "
            'use the form "127.0.0.1:9001" or ("127.0.0.1", 9001)'
        )
        raise ValueError(msg)
    return host, int(port)
