"""The common part of the FIX, HTTP and gRPC clients: the orders that they enter, and counters.

Called by `clients.py`. Each protocol has its way of repeating (`fix_trader.py`, `http_trader.py`,
`grpc_trader.py`). Promises: requests count as answered only when the venue named them.
"""

import itertools
import random
import ssl
import time
from abc import ABC, abstractmethod
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import ClassVar, Final, NamedTuple

from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

from oms.check.history import Clock
from oms.config import UserConfig
from oms.testvenue.robots.market import Market
from oms.testvenue.robots.tally import Tally
from oms.wire.fix_values import write_decimal

WINDOW: Final = 16  # requests without an answer
OPEN_MAX: Final = 24  # open orders; with more, one is canceled or replaced
CANCEL_SHARE: Final = 0.5
BRACKET_SHARE: Final = 0.2  # of the new orders
LEG_TICKS_MAX: Final = 3  # between the entry and a leg
SPREAD_TICKS: Final = 4
LOTS: Final = (100, 200, 300)
_PRICE_SCALE: Final = 4
Door = tuple[str, int]  # a gateway's address for its clients
Headers = Sequence[tuple[str, str]]


class Leg(NamedTuple):
    """A leg of a bracket. It has the entry's quantity and the opposite side."""

    name: str
    price: str
    stop_price: str = ""  # empty: a limit order


class OrderRequest(NamedTuple):
    """A new order, a replace or a cancel, as it is sent and repeated."""

    name: str
    meant: str  # the order to replace or cancel; empty: a new order
    symbol: str
    is_buy: bool
    qty: int  # 0: a cancel
    price: str
    at_s: int  # since 1970
    legs: tuple[Leg, ...] = ()  # With legs, the new order is the entry of a bracket.


class Gateways(NamedTuple):
    """The gateways of one protocol, and how they identify themselves."""

    doors: Sequence[Door]
    venue_id: str = ""
    tls: ssl.SSLContext | None = None  # None: no TLS
    certificate: bytes = b""  # for clients with their own TLS

    def in_turn(self, draw: random.Random) -> Iterator[Door]:
        """The addresses in turn, without end, from a random one on."""
        return itertools.islice(itertools.cycle(self.doors), draw.randrange(len(self.doors)), None)


class Trader(ABC):
    """A client."""

    figures: ClassVar[Sequence[str]]  # names of the reported counters

    def __init__(self, user: UserConfig, market: Market, draw: random.Random, tally: Tally) -> None:
        self.name = user.name
        self.key: Ed25519PrivateKey | None = None  # signs the requests; None: a password is used
        self.repeated = 0  # requests that were sent again
        self.acknowledged = 0
        self.served_by = ""  # The address from which its session or stream last received data.
        self.stream_seq = 0  # The last event that it has read from its stream, if it has one.
        self._market, self._draw, self._tally = market, draw, tally
        self._count = 0
        self._waiting: dict[str, OrderRequest] = {}  # without an answer, by client order id
        self._sent_ns: dict[str, int] = {}  # when new orders and replaces were first sent
        self._in_doubt: set[str] = set()  # had no answer when a fault began
        self._open: dict[str, tuple[str, bool]] = {}  # symbol and side by client order id

    @property
    def in_flight(self) -> int:
        """Requests without a known outcome."""
        return len(self._waiting)

    def note_kill(self) -> int:
        """A fault begins now. Returns how many orders have no outcome."""
        self._in_doubt.update(self._sent_ns)
        return len(self._sent_ns)

    def burst(self, size: int) -> None:
        """Send up to `size` requests at once, as far as the window allows."""
        if self.is_ready:
            for _ in range(min(size, WINDOW - len(self._waiting))):
                self._send_any()

    @abstractmethod
    async def run(self, gateways: Gateways, history: Path, clock: Clock) -> None:
        """Stay connected and record everything, until the task is canceled."""

    @property
    @abstractmethod
    def is_ready(self) -> bool:
        """Whether it can send requests."""

    @abstractmethod
    def _send(self, wanted: OrderRequest) -> None:
        """Send a request for the first time."""

    def _answered(self, name: str, *, is_accepted: bool) -> None:
        """The venue has named a request. Only the first time counts."""
        if self._waiting.pop(name, None) is None:
            return
        sent_ns = self._sent_ns.pop(name, 0)
        if sent_ns and is_accepted:
            self.acknowledged += 1
            self._tally.acknowledge(time.perf_counter_ns() - sent_ns)
        if name in self._in_doubt:
            self._in_doubt.discard(name)
            self._tally.unknown_resolved += 1

    def _send_any(self) -> None:
        if len(self._open) < OPEN_MAX:
            symbol, is_buy = self._market.pick().symbol, self._draw.random() < 0.5
            self._request("", symbol, is_buy=is_buy)
            return
        meant = self._draw.choice(list(self._open))
        symbol, is_buy = self._open.pop(meant)
        self._request(meant, symbol, is_buy=is_buy, cancels=self._draw.random() < CANCEL_SHARE)

    def _request(self, meant: str, symbol: str, *, is_buy: bool, cancels: bool = False) -> None:
        self._count += 1
        name = f"{self.name}-{self._count}"
        wanted = OrderRequest(name, meant, symbol, is_buy, 0, "", int(time.time()))
        if not cancels:
            wanted = self._with_random_terms(wanted)
        self._waiting[name] = wanted
        if wanted.qty:
            self._tally.sent += 1
            self._sent_ns[name] = time.perf_counter_ns()
        self._send(wanted)

    def _with_random_terms(self, wanted: OrderRequest) -> OrderRequest:
        quoted = next(one for one in self._market.instruments if one.symbol == wanted.symbol)
        draw, away = self._draw, self._draw.randint(-1, SPREAD_TICKS)

        def price(ticks_of_profit: int = 0) -> str:
            ticks = ticks_of_profit - away
            return write_decimal(
                quoted.at(ticks if wanted.is_buy else -ticks), _PRICE_SCALE
            ).decode()

        legs: tuple[Leg, ...] = ()
        if not wanted.meant and draw.random() < BRACKET_SHARE:
            profit, loss = draw.randint(1, LEG_TICKS_MAX), draw.randint(1, LEG_TICKS_MAX)
            legs = (
                Leg(f"{wanted.name}-profit", price(profit)),
                Leg(f"{wanted.name}-loss", price(-loss - LEG_TICKS_MAX), price(-loss)),
            )
        return wanted._replace(qty=draw.choice(LOTS), price=price(), legs=legs)
