"""The kinds of gateways. A new protocol is a row here and in `programs.py` (docs/extending.md)."""

import re
from collections.abc import Mapping, Sequence
from typing import Final, NamedTuple

from oms.messages.enums import Protocol


class GatewayKind(NamedTuple):
    """The gateways of one protocol."""

    letter: str  # with a number it is a gateway's name
    spoken: str  # the protocol, as shown to people
    log_on: str  # how clients log on, for people; {venue}: the gateway's CompID, {address}: where
    # it is, {web} and {plain}: what precedes the address, with TLS and without
    protocol: Protocol  # of its clients' sessions in the log
    is_in_new_venues: bool  # whether `oms up` makes one
    extra: str = ""  # the extra of this package that it needs
    needs: Mapping[str, tuple[int, ...]] = {}  # the extra's packages with their lowest versions
    ports: int = 1  # how many consecutive ports it listens on
    late_imports: tuple[str, ...] = ()  # Large modules that the program imports in its `main`.
    takes_orders: bool = True  # It must match the attribute of the same name in the program.


KINDS: Final = {  # by the name that `venue.toml` and `oms gateway add` have for it
    "binary": GatewayKind(
        letter="g",
        spoken="SoupBinTCP, OUCH 5.0",
        log_on="use a user name and its password",
        protocol=Protocol.OUCH,
        is_in_new_venues=True,
    ),
    "fix": GatewayKind(
        letter="f",
        spoken="FIX 4.2, 4.4 and 5.0 SP2",
        log_on="set SenderCompID to a user name, TargetCompID to {venue}, and Password (554)",
        protocol=Protocol.FIX,
        is_in_new_venues=True,
    ),
    "http": GatewayKind(
        letter="h",
        spoken="HTTP and WebSocket",
        log_on=(
            "open {web}://{address}/, or"
            """ curl {web}://{address}/v1/tokens -d '{{"user": "USER", "password": "PASSWORD"}}'"""
        ),
        protocol=Protocol.HTTP,
        is_in_new_venues=True,
    ),
    "grpc": GatewayKind(
        letter="r",
        spoken="gRPC",
        log_on=(
            """grpcurl {plain}-d '{{"user": "USER", "password": "PASSWORD"}}' {address}"""
            " quorate.v1.Quorate/CreateToken"
        ),
        protocol=Protocol.HTTP,  # a user has one session for HTTP and gRPC together
        is_in_new_venues=True,
        extra="grpc",
        needs={
            "grpcio": (1, 86, 1),
            "grpcio-health-checking": (1, 86, 1),
            "grpcio-reflection": (1, 86, 1),
            "googleapis-common-protos": (1, 76, 1),
            "protobuf": (7, 37, 1),
        },
        late_imports=("oms.gateways.grpc.server",),
    ),
    "itch": GatewayKind(
        letter="i",
        spoken="SoupBinTCP, ITCH 5.0",
        log_on="use a user name and its password",
        protocol=Protocol.OUCH,
        is_in_new_venues=False,
        ports=2,  # ZeroMQ has the second port.
        takes_orders=False,
    ),
    "fix-md": GatewayKind(
        letter="m",
        spoken="FIX market data",
        log_on=(
            "set SenderCompID to a user name, TargetCompID to {venue}, Password (554),"
            " and ResetOnLogon=Y"
        ),
        protocol=Protocol.FIX,
        is_in_new_venues=False,
        takes_orders=False,
    ),
}


def new_venues_others() -> list[str]:
    """Protocols of a new venue besides `binary`, as far as their libraries are installed."""
    return [
        name
        for name, kind in KINDS.items()
        if kind.is_in_new_venues and name != "binary" and is_installed(kind)
    ]


def is_installed(kind: GatewayKind) -> bool:
    return all(_has_package(name, least) for name, least in kind.needs.items())


def _has_package(name: str, least: tuple[int, ...]) -> bool:
    from importlib import metadata  # noqa: PLC0415 - few verbs ask, and it takes its time

    try:
        numbers = re.findall(r"[0-9]+", metadata.version(name))
    except metadata.PackageNotFoundError:
        return False
    return tuple(map(int, numbers)) >= least


class Gateway(NamedTuple):
    """Shape: its kind (a name in KINDS), and its own name."""

    kind: str
    name: str

    @property
    def protocol(self) -> Protocol:
        return KINDS[self.kind].protocol


def named(kinds: Sequence[str]) -> list[Gateway]:
    """Gateways of these kinds, each named by its kind's letter and a number."""
    return [
        Gateway(kind, f"{KINDS[kind].letter}{kinds[: at + 1].count(kind)}")
        for at, kind in enumerate(kinds)
    ]
