"""The channels that send the latest state of a book, an account or the cluster.

Called by `stream.py`. Each message has the whole state, so a
client needs no earlier one. One question to a node serves all subscribers of a channel.
"""

from functools import partial
from typing import Final

import msgspec

from oms.gateways.api import describe, markets
from oms.gateways.api.cluster_status import cluster
from oms.gateways.api.following.channels import MarketContent
from oms.gateways.api.names import Asker
from oms.gateways.api.schema import stream_messages as m
from oms.gateways.api.streams.turns import Pacing
from oms.gateways.api.streams.watched_state import Say, WatchedAccount, WatchedState
from oms.gateways.api.venue import Venue
from oms.messages.enums import Phase

KINDS: Final = ("depth", "account", "cluster")
DEPTH_PERIOD_S: Final = 0.1
CLUSTER_PERIOD_S: Final = 0.25
LEVELS: Final = 20  # of each side of a book
_AUCTIONS: Final = (Phase.OPENING_AUCTION, Phase.VOLATILITY_AUCTION, Phase.CLOSING_AUCTION)


async def _see_depth(venue: Venue, symbol: str) -> tuple[object, msgspec.Struct]:
    book = await markets.shown_book(venue, symbol, LEVELS)
    sides = ([(level.price, level.qty) for level in side] for side in (book.bids, book.asks))
    bids, asks = sides
    indicative = await _indicative(venue, symbol)
    return (bids, asks, indicative), m.Depth(f"depth:{symbol}", book.seq, bids, asks, indicative)


async def _indicative(venue: Venue, symbol: str) -> m.Indicative | None:
    """The channel `market` reports only changes, which a new subscriber has missed."""
    view = venue.instrument(symbol)
    if venue.reader.phases.get(view.instrument_id, view.phase) not in _AUCTIONS:
        return None
    content = (await venue.market(symbol)).content
    assert isinstance(content, MarketContent)
    if content.auction_state is None:
        return None
    event = describe.market_event(content.auction_state, 0, "", venue.names)
    if event.price is None or event.qty is None:
        return None
    side = event.side if event.imbalance else None
    return m.Indicative(event.price, event.qty, event.imbalance, side)


async def _see_cluster(venue: Venue) -> tuple[object, msgspec.Struct]:
    found = cluster(venue)
    return found, m.ClusterNow("cluster", found)


class StateChannels:
    """The subscribed channels of one gateway."""

    def __init__(self, venue: Venue, pacing: Pacing) -> None:
        self._venue = venue
        self._pacing = pacing
        self._states: dict[str, WatchedState] = {}  # The keys are the names of the channels.
        self._book_ids: dict[str, int] = {}  # The instrument of each `depth` channel.
        self._account_ids: dict[str, int] = {}

    def watch(self, name: str, asker: Asker, say: Say) -> None:
        """Call `say` with the state soon, and whenever it has changed. Raises: Refusal."""
        kind, _, what = name.partition(":")
        if kind == "depth":
            self._book_ids[name] = self._venue.instrument(what).instrument_id
        elif kind == "account":
            self._account_ids[name] = self._venue.accounts.id_of(asker, what)
        if name not in self._states:
            self._states[name] = self._start(name)
        self._states[name].join(say)

    def _start(self, name: str) -> WatchedState:
        venue, polls = self._venue, self._pacing.polls
        kind, _, what = name.partition(":")
        if kind == "cluster":
            return WatchedState(partial(_see_cluster, venue), CLUSTER_PERIOD_S, polls)
        if kind == "depth":
            venue.watched_books.add(self._book_ids[name])
            return WatchedState(partial(_see_depth, venue, what), DEPTH_PERIOD_S, polls)
        account = WatchedAccount(venue, self._pacing, name, self._account_ids[name])
        venue.watched_accounts[self._account_ids[name]] = account
        return account

    def leave(self, name: str, say: Say) -> None:
        if not self._states[name].leave(say):
            del self._states[name]
            self._venue.watched_books.discard(self._book_ids.pop(name, 0))
            self._venue.watched_accounts.pop(self._account_ids.pop(name, 0), None)
