"""The order flows that bench_flows.py measures, and the figures that each must reach.

In every flow, 18% of the new orders are plain limit orders that trade with each other. The others
are rejected, or rest until they are canceled. A limit is a ratio of CPU time per order to that of
the plain flow of the same protocol.
"""

from collections.abc import Mapping
from enum import Enum, auto
from typing import Final, NamedTuple

from oms.wire.fix import Field


class Kind(Enum):
    """The kinds of new orders."""

    TRADING = auto()
    PLAIN = auto()
    POST_ONLY = auto()
    GTC = auto()
    STOP = auto()
    ICEBERG = auto()
    FURTHER_TAGS = auto()
    PARTIES = auto()
    REJECTED = auto()


class Flow(NamedTuple):
    """A flow, with the limits for its gateway and for the whole venue."""

    protocol: str  # "fix" or "ouch"
    percents: Mapping[Kind, int]  # They add up to 100 with TRADING_PERCENT.
    gateway_ratio_max: float | None = None
    venue_ratio_max: float | None = None
    varying_fields: tuple[Field, ...] = ()  # Every message has them, with its number for "%d".
    has_quickfix_layout: bool = False  # Its messages resemble those in tests/fix_peers/recorded.


TRADING_PERCENT: Final = 18
HISTORY_RATIO_MAX: Final = 2.3


def _only(kind: Kind) -> dict[Kind, int]:
    return {kind: 100 - TRADING_PERCENT}


_PLAIN: Final = _only(Kind.PLAIN)
_MIXED: Final = {Kind.PLAIN: 45, Kind.POST_ONLY: 20, Kind.GTC: 8, Kind.STOP: 5, Kind.REJECTED: 4}
# OUCH has no GTC orders, so plain orders take their place.
_OUCH_MIXED: Final = {Kind.PLAIN: 53, Kind.POST_ONLY: 20, Kind.STOP: 5, Kind.REJECTED: 4}
_VARYING_PARTY: Final = ((b"453", b"1"), (b"448", b"CLIENT%d"), (b"447", b"D"), (b"452", b"3"))

FLOWS: Final = {
    "fix-plain": Flow("fix", _PLAIN),
    "fix-mixed": Flow("fix", _MIXED, gateway_ratio_max=3.5, venue_ratio_max=1.6),
    "fix-quickfix": Flow(
        "fix", _MIXED, gateway_ratio_max=3.5, venue_ratio_max=1.6, has_quickfix_layout=True
    ),
    "fix-post-only": Flow("fix", _only(Kind.POST_ONLY), gateway_ratio_max=2.0),
    "fix-gtc": Flow("fix", _only(Kind.GTC), gateway_ratio_max=2.0),
    "fix-stop": Flow("fix", _only(Kind.STOP), gateway_ratio_max=2.0),
    "fix-iceberg": Flow("fix", _only(Kind.ICEBERG), gateway_ratio_max=2.0),
    "fix-tags": Flow("fix", _only(Kind.FURTHER_TAGS), gateway_ratio_max=2.0),
    "fix-parties": Flow("fix", _only(Kind.PARTIES), gateway_ratio_max=3.5),
    "fix-varying-text": Flow("fix", _PLAIN, varying_fields=((b"58", b"request %d"),)),
    "fix-varying-id": Flow("fix", _PLAIN, varying_fields=((b"526", b"PARENT-%d"),)),
    "fix-varying-party": Flow("fix", _PLAIN, varying_fields=_VARYING_PARTY),
    "ouch-plain": Flow("ouch", _PLAIN),
    "ouch-mixed": Flow("ouch", _OUCH_MIXED, venue_ratio_max=1.6),
    "ouch-post-only": Flow("ouch", _only(Kind.POST_ONLY)),
}


def plain_of(name: str) -> str:
    """Return the name of the flow with which this one is compared."""
    return f"{FLOWS[name].protocol}-plain"
