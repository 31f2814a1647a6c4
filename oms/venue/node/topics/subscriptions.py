"""Subscriptions of the feed: which topics have readers, and so which events are published.

Called by feed.py. The library alone decides who gets a frame; what is kept here only saves making
frames for nobody, so it must never hold less than the library does. Each connection is known by its
number, and a subscription counts once for it however often it is sent. Promises: a message that is
no subscription changes nothing, nor does the end of one that never was.
"""

from collections.abc import Callable, Iterable, Iterator
from typing import Final

from oms.bounds import FEED_SUBSCRIPTIONS_MAX
from oms.runtime.process_log import Log
from oms.venue.node.symbols import Symbols
from oms.wire.transport import topics
from oms.wire.transport.topics import Executions, MarketData

_EVERYTHING: Final = b""  # the prefix of all topics


class _Listeners:
    """Of one topic or prefix."""

    __slots__ = ("connections", "left")

    def __init__(self) -> None:
        self.connections: set[str] = set()
        self.left = 0  # of these, connections that have ended; the library does not say which


class _SubscribedTopics(dict[int, bytes | None]):
    """Maps an account's ID, or an instrument's negated ID, to its topic if that is subscribed."""

    def __init__(self, symbols: Symbols, is_subscribed: Callable[[bytes], bool]) -> None:
        self._symbols = symbols
        self._is_subscribed = is_subscribed

    def __missing__(self, owner: int) -> bytes | None:
        if owner < 0:
            topic = topics.market_data(self._symbols.symbol(-owner))
        else:
            topic = topics.executions(owner)
        found = self[owner] = topic if self._is_subscribed(topic) else None
        return found


class Subscriptions:
    """Every subscription that the library has reported and that has not ended."""

    def __init__(self, symbols: Symbols, log: Log) -> None:
        self._log = log
        self._listeners: dict[bytes, _Listeners] = {}
        self._prefixes: list[bytes] = []  # those that are no whole topic, b"md." for example
        self.topic_of = _SubscribedTopics(symbols, self.has)
        self._is_overrun = False

    def __bool__(self) -> bool:
        return bool(self._listeners)

    def has(self, topic: bytes) -> bool:
        return topic in self._listeners or any(topic.startswith(known) for known in self._prefixes)

    def whole_topics(self) -> Iterator[bytes]:
        """The topics that were subscribed to by their whole name."""
        return (topic for topic in self._listeners if topic.endswith(b"|"))

    def by_prefix(self, known: Iterable[bytes]) -> Iterator[bytes]:
        """Those of the topics `known` that are listened to by their beginning alone."""
        return (topic for topic in known if topic not in self._listeners and self.has(topic))

    @property
    def has_prefixes(self) -> bool:
        """Whether somebody listens to all topics that begin in some way."""
        return bool(self._prefixes)

    # ---- changes

    def begin(self, topic: bytes, connection: str) -> None:
        """Add a connection's subscription, new or repeated."""
        if self._is_overrun:
            return
        listeners = self._listeners.get(topic)
        if listeners is None:
            if len(self._listeners) >= FEED_SUBSCRIPTIONS_MAX:
                self._overrun()
                return
            listeners = self._listeners[topic] = _Listeners()
            self._forget_unheard(topic)
        listeners.connections.add(connection)

    def end(self, topic: bytes, connection: str | None) -> None:
        """Remove a connection's subscription, or (None) that of one that has gone."""
        listeners = self._listeners.get(topic)
        if listeners is None or self._is_overrun:
            return
        if connection is None:
            listeners.left += 1
        else:
            listeners.connections.discard(connection)
        if len(listeners.connections) <= listeners.left:
            del self._listeners[topic]
            self._forget_unheard(topic)

    def _overrun(self) -> None:
        """Publish every event from now on, and let the library sort them: there are too many."""
        self._log.warning("feed_subscriptions_overrun", bound=FEED_SUBSCRIPTIONS_MAX)
        self._is_overrun = True
        self._listeners = {_EVERYTHING: _Listeners()}
        self._forget_unheard(_EVERYTHING)

    def _forget_unheard(self, topic: bytes) -> None:
        if not topic.endswith(b"|"):
            self._prefixes = [known for known in self._listeners if not known.endswith(b"|")]
        self.topic_of.clear()


def parse(topic: bytes) -> Executions | MarketData | None:
    """What a subscription names; None: a prefix, or `status|`, which has no numbers of its own."""
    try:
        return topics.parse(topic)
    except ValueError:
        return None
