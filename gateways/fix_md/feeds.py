"""The feeds of a subscription: one instrument's book and trades, its status, or the security list.

Called by `subscriptions.py`. Pure but for the market that it reads. A feed remembers what its
client has received, and computes the next message only when the client can receive it. Promises: no
message is queued; a late client receives the net change of each level, and every trade.
"""

from collections.abc import Callable, Iterator
from typing import Final, NamedTuple, Protocol

from oms.gateways.fix_md.bodies import BID, OFFER, TRADE, Bodies, Body
from oms.gateways.fix_md.market import Instrument, Levels, Market
from oms.gateways.fix_md.tape import Trade
from oms.gateways.itch.days import PLACES
from oms.wire.fix import Field

TRADES_PER_REFRESH: Final = 200
TRADES_BEHIND_MAX: Final = 500_000  # A book keeps at least twice as many.
_LEVEL_BYTES: Final = 24


class FellBehind(Exception):
    """The gateway may no longer have all the trades that a client has not yet received."""


class Feed(Protocol):
    """A source of messages for one request."""

    symbol: str  # The feed depends on this instrument; if it is empty, on the directory.

    def first(self, wall_ns: int) -> Iterator[Body]:
        """The response to the request."""

    def update(self, wall_ns: int) -> Iterator[Body]:
        """The next messages, or none if the client is up to date. Raises: FellBehind."""


class BookTerms(NamedTuple):
    """What a MarketDataRequest specifies for all its instruments."""

    request_id: bytes
    entry_types: frozenset[bytes]
    depth: int  # 0 is the full book.
    is_incremental: bool


class BookFeed:
    """The levels and trades of one instrument."""

    def __init__(self, market: Market, bodies: Bodies, symbol: str, terms: BookTerms) -> None:
        self.symbol = symbol
        self._market = market
        self._bodies = bodies
        self._terms = terms
        self._levels = Levels()  # as the client has them
        self._last_trade: Trade | None = None  # in the client's last snapshot
        self._number = 0  # The client has the trades up to this ITCH message.

    def first(self, wall_ns: int) -> Iterator[Body]:
        self._number = self._market.number
        self._levels, self._last_trade = self._wanted_levels(), self._wanted_last_trade(wall_ns)
        instrument = self._market.instruments[self.symbol]
        yield self._bodies.snapshot(
            self._terms.request_id, instrument, self._levels, self._last_trade, wall_ns
        )

    def update(self, wall_ns: int) -> Iterator[Body]:
        levels = self._wanted_levels()
        if not self._terms.is_incremental:
            if (levels, self._wanted_last_trade(wall_ns)) != (self._levels, self._last_trade):
                yield from self.first(wall_ns)
            return
        trades = self._next_trades(wall_ns) if TRADE in self._terms.entry_types else []
        if len(trades) == TRADES_PER_REFRESH:  # The levels follow the last of the trades.
            levels = self._levels
        if trades or levels != self._levels:
            before, self._levels = self._levels, levels
            instrument = self._market.instruments[self.symbol]
            yield self._bodies.refresh(
                self._terms.request_id, instrument, trades, before=before, after=levels
            )

    def _wanted_levels(self) -> Levels:
        levels, entry_types = self._market.levels(self.symbol), self._terms.entry_types
        end = self._terms.depth * _LEVEL_BYTES or None
        return Levels(
            levels.bids[:end] if BID in entry_types else b"",
            levels.offers[:end] if OFFER in entry_types else b"",
        )

    def _wanted_last_trade(self, wall_ns: int) -> Trade | None:
        if TRADE not in self._terms.entry_types:
            return None
        tape = self._market.tape(self._market.number // PLACES, self.symbol)
        return None if tape is None else tape.last(wall_ns)

    def _next_trades(self, wall_ns: int) -> list[Trade]:
        """Continue from the client's position, with the rest of the previous day first."""
        trades: list[Trade] = []
        day = self._number // PLACES
        if day and not self._market.has_day(day):
            raise FellBehind
        while True:
            if (tape := self._market.tape(day, self.symbol)) is not None:
                if tape.count_after(self._number) > TRADES_BEHIND_MAX:
                    raise FellBehind
                trades += tape.after(self._number, TRADES_PER_REFRESH - len(trades), wall_ns)
            if len(trades) == TRADES_PER_REFRESH:
                self._number = trades[-1].number
                return trades
            day = self._market.day_after(day)
            if not day:
                self._number = self._market.number
                return trades


class StatusFeed:
    """The trading phase of one instrument."""

    def __init__(self, market: Market, bodies: Bodies, symbol: str, request_id: bytes) -> None:
        self.symbol = symbol
        self._market = market
        self._bodies = bodies
        self._request_id = request_id
        self._phase = market.phase(symbol)

    def first(self, wall_ns: int) -> Iterator[Body]:
        del wall_ns
        yield self._status(is_update=False)

    def update(self, wall_ns: int) -> Iterator[Body]:
        del wall_ns
        if self._market.phase(self.symbol) != self._phase:
            yield self._status(is_update=True)

    def _status(self, *, is_update: bool) -> Body:
        self._phase = self._market.phase(self.symbol)
        instrument = self._market.instruments[self.symbol]
        return self._bodies.status(self._request_id, instrument, self._phase, is_update=is_update)


class ListFeed:
    """The instruments for which `is_wanted` is true."""

    symbol = ""

    def __init__(
        self, market: Market, bodies: Bodies, request_id: bytes, *,
        is_wanted: Callable[[Instrument], bool], response_ids: Iterator[int],
    ) -> None:  # fmt: skip
        self._market = market
        self._bodies = bodies
        self._request_id = request_id
        self._is_wanted = is_wanted
        self._response_ids = response_ids
        self._entries: list[list[Field]] | None = None  # as the client has them

    def first(self, wall_ns: int) -> Iterator[Body]:
        return self.update(wall_ns)

    def update(self, wall_ns: int) -> Iterator[Body]:
        del wall_ns
        wanted = filter(self._is_wanted, self._market.instruments.values())
        entries = [self._bodies.list_entry(instrument) for instrument in wanted]
        if entries != self._entries:
            self._entries = entries
            response_id = b"%d" % next(self._response_ids)
            yield from self._bodies.security_list(self._request_id, response_id, entries)
