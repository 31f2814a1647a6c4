"""The channels that send the latest state of a book, an account or the cluster.

Called by `stream.py`, and by the route of the cluster. Each message has the whole state, so a
client needs no earlier one. One question to a node serves all subscribers of a channel.
"""

import asyncio
from collections.abc import Awaitable, Callable
from typing import Final

import msgspec
from msgspec.structs import replace

from oms.gateways.api import contract as c
from oms.gateways.api import describe, markets
from oms.gateways.api import stream_messages as m
from oms.gateways.api.channels import MarketContent
from oms.gateways.api.names import Asker
from oms.gateways.api.problems import Refusal
from oms.gateways.api.text import write_time
from oms.gateways.api.venue import Venue
from oms.messages.enums import Phase
from oms.messages.link import log_time_ns
from oms.messages.words import NS_PER_MS
from oms.runtime.release import installed_version

LEVELS: Final = 20  # of each side of a book
_AUCTIONS: Final = (Phase.OPENING_AUCTION, Phase.VOLATILITY_AUCTION, Phase.CLOSING_AUCTION)
_VERSION: Final = installed_version()
_encode = msgspec.json.Encoder().encode

Say = Callable[[bytes], object]
Look = Callable[[Venue, str], Awaitable[tuple[object, msgspec.Struct]]]


def cluster(venue: Venue) -> c.Cluster:
    venue.watch_nodes()
    leader, now_ns = venue.leader, venue.requests.log_ns()
    directory = venue.names.directory
    return c.Cluster(
        venue_id=venue.venue_id,
        leader=leader.leader_id,
        term=leader.term,
        nodes={name: str(seq) for name, seq in leader.event_seqs.items()},
        trading_date=str(venue.trading_date),
        time=write_time(now_ns),
        version=_VERSION,
        history=directory.history,
        restored_at=write_time(directory.restored_ns) if directory.history else None,
        members=[
            c.Member(
                name=name,
                role=one.role,
                seq=str(one.event_seq),
                log_index=str(one.applied_index),
                digest=one.digest,
                room=one.room,
                silent_ms=max(0, now_ns - log_time_ns(one)) // NS_PER_MS,
            )
            for name, one in sorted(leader.statuses.items())
        ],
        changes=[
            c.LeaderChange(write_time(time_ns), name, term)
            for time_ns, name, term in leader.changes
        ],
        gateways=venue.logged_in.gateways(),
    )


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


async def _see_account(venue: Venue, name: str) -> tuple[object, msgspec.Struct]:
    found = await venue.account(venue.names.account_id(name), 0)
    return replace(found, seq=""), m.AccountNow(f"account:{name}", found)


async def _see_cluster(venue: Venue, _: str) -> tuple[object, msgspec.Struct]:
    found = cluster(venue)
    return found, m.ClusterNow("cluster", found)


# For each kind: the seconds between two looks, and the function that looks. It returns a value and
# a message, which is sent when the value has changed.
KINDS: Final[dict[str, tuple[float, Look]]] = {
    "depth": (0.1, _see_depth),
    "account": (0.25, _see_account),
    "cluster": (0.25, _see_cluster),
}


class StateChannels:
    """See the module's header."""

    def __init__(self, venue: Venue) -> None:
        self._venue = venue
        self._watchers: dict[str, dict[Say, None]] = {}  # by channel name
        self._book_ids: dict[str, int] = {}  # The instrument of each `depth` channel.
        self._tasks: dict[str, asyncio.Task[None]] = {}

    def watch(self, name: str, asker: Asker, say: Say) -> None:
        """Call `say` with the state soon, and whenever it has changed. Raises: Refusal."""
        kind, _, what = name.partition(":")
        if kind == "depth":
            self._book_ids[name] = self._venue.instrument(what).instrument_id
            self._venue.watched_books.add(self._book_ids[name])
        elif kind == "account":
            self._venue.account_id(asker, what)
        watchers = self._watchers.setdefault(name, {})
        watchers[say] = None
        task = self._tasks.pop(name, None)
        if task is not None:
            task.cancel()  # start again, so that the new subscriber gets the state, too
        self._tasks[name] = asyncio.ensure_future(self._send_changes(*KINDS[kind], what, watchers))

    def leave(self, name: str, say: Say) -> None:
        watchers = self._watchers.get(name, {})
        watchers.pop(say, None)
        if not watchers and name in self._tasks:
            self._tasks.pop(name).cancel()
            self._venue.watched_books.discard(self._book_ids.pop(name, 0))

    async def _send_changes(
        self, period_s: float, look: Look, what: str, watchers: dict[Say, None]
    ) -> None:
        last: object = None
        while True:
            try:
                now, message = await look(self._venue, what)
                if now != last and isinstance(message, m.AccountNow):
                    # The events that changed the account are sent first.
                    await self._venue.wait_for_seq(int(message.account.seq))
            except Refusal:  # no node answers: the next one will
                await asyncio.sleep(period_s)
                continue
            if now != last:
                last, text = now, _encode(message)
                for say in list(watchers):
                    say(text)
            await asyncio.sleep(period_s)
