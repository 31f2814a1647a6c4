"""The PUB topics: what they are called and how a name is read back.

Called by the node's egress, the gateways' venue link and the client's feed reader. Pure. A topic
ends in `|`, so that no topic is a prefix of another (ZeroMQ filters by prefix). On the wire a
publication is two ZeroMQ frames: the topic, then header and body (`oms/wire/frames.py`).

    status|            every node, on `pub` and `feed`
    sparse|            every node, on `pub`: every fifth status, and each one after a change
    engine|            the leader, on `pub`: raw event records
    held.<gateway_id>| the leader, on `pub`: the same, in batches, for one gateway on standby
    exec.<account_id>| the leader, on `feed`
    md.<symbol>|       the leader, on `feed`

A publisher (gateways/itch) has `itch|` and `<kind>.<symbol>|`, with a kind of BOOK_KINDS.
"""

from dataclasses import dataclass
from typing import Final

from oms.messages.account_readers import may_read as may_read  # noqa: PLC0414 - It is re-exported.

STATUS: Final = b"status|"
SPARSE_STATUS: Final = b"sparse|"
ENGINE: Final = b"engine|"
TOPIC_BYTES_MAX: Final = 32
FOLLOWED_TOPICS_MAX: Final = 64  # of one reader with a login's key; more are refused
ITCH: Final = "itch|"
BOOK_KINDS: Final = ("best", "depth", "trades", "statistics")
_EXECUTIONS: Final = b"exec."
_MARKET_DATA: Final = b"md."


@dataclass(frozen=True, slots=True)
class Executions:
    """The topic of one account's executions."""

    account_id: int


@dataclass(frozen=True, slots=True)
class MarketData:
    """The topic of one instrument's market data."""

    symbol: str


def held(gateway_id: int) -> bytes:
    return b"held.%d|" % gateway_id


def executions(account_id: int) -> bytes:
    return b"exec.%d|" % account_id


def market_data(symbol: str) -> bytes:
    return _MARKET_DATA + symbol.encode("ascii") + b"|"


def parse(topic: bytes) -> Executions | MarketData:
    if len(topic) <= TOPIC_BYTES_MAX and topic.endswith(b"|"):
        if topic.startswith(_EXECUTIONS):
            digits = topic[len(_EXECUTIONS) : -1]
            if digits.isdigit() and not digits.startswith(b"0"):
                return Executions(int(digits))
        if topic.startswith(_MARKET_DATA):
            symbol = topic[len(_MARKET_DATA) : -1]
            if symbol.isascii() and symbol and b"|" not in symbol:
                return MarketData(symbol.decode("ascii"))
    raise ValueError(f"not a numbered topic: {topic[:TOPIC_BYTES_MAX]!r}")


def parse_book(topic: str) -> tuple[str, str]:
    kind, _, symbol = topic.removesuffix("|").partition(".")
    if kind in BOOK_KINDS and symbol and topic.endswith("|"):
        return kind, symbol
    raise ValueError(f"not a publisher's topic: {topic[:TOPIC_BYTES_MAX]!r}")
