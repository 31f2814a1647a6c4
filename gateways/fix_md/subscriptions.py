"""The subscriptions of one connection, and which of their feeds may have news.

Called by the session and by `requests.py`. Pure. Promises: a busy instrument does not delay another
one; the work for a change does not depend on the number of feeds that it leaves unchanged.
"""

from collections.abc import Iterable, Iterator, Sequence
from typing import Final

from oms.bounds import INSTRUMENTS_MAX
from oms.gateways.fix_md.bodies import Body
from oms.gateways.fix_md.feeds import Feed

FEEDS_MAX: Final = 2 * INSTRUMENTS_MAX  # A connection can follow every book and every status.
LIST_FEEDS_MAX: Final = 8  # Each of these feeds keeps a copy of the security list.
Key = tuple[bytes, bytes]  # the MsgType (35) and the ID of the request


class Subscriptions:
    """See the module's header."""

    def __init__(self) -> None:
        self._by_key: dict[Key, Sequence[Feed]] = {}
        self._by_symbol: dict[str, dict[Feed, None]] = {}
        self._due: dict[Feed, None] = {}
        self.feed_count = 0

    def __contains__(self, key: Key) -> bool:
        return key in self._by_key

    @property
    def list_count(self) -> int:
        return len(self._by_symbol.get("", ()))

    @property
    def has_due(self) -> bool:
        return bool(self._due)

    def add(self, key: Key, feeds: Sequence[Feed]) -> None:
        self._by_key[key] = feeds
        self.feed_count += len(feeds)
        for feed in feeds:
            self._by_symbol.setdefault(feed.symbol, {})[feed] = None

    def remove(self, key: Key) -> None:
        for feed in self._by_key.pop(key):
            self.feed_count -= 1
            del self._by_symbol[feed.symbol][feed]
            self._due.pop(feed, None)

    def mark(self, symbols: Iterable[str]) -> None:
        """These instruments may have changed. The empty symbol stands for the directory."""
        for symbol in symbols:
            self._due.update(self._by_symbol.get(symbol, {}))

    def next_update(self, wall_ns: int) -> Iterator[Body]:
        """The next messages of the feed that has waited longest. Raises: FellBehind."""
        feed = next(iter(self._due))
        del self._due[feed]
        for body in feed.update(wall_ns):
            self._due[feed] = None  # It may have more, and is due again after the others.
            yield body
