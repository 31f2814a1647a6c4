"""Publishes executions and market data: numbered frames, for subscribed topics only.

Called by egress with every applied run of events while this node leads, and by the loop when a
subscription arrives. Promises: a frame is built only if somebody subscribed to its
topic; a turn of the loop publishes a bounded number of frames, so that whatever one order leads to,
the log goes on; a newcomer hears the topic's last number at once, everybody hears it every second,
both behind what is still to be published.
"""

from collections import deque
from typing import Final

import zmq

from oms.bounds import FEED_FRAMES_PER_TURN, FEED_UNSENT_BYTES_MAX
from oms.runtime.process_log import Log
from oms.venue.node.events.event_index import EventIndex
from oms.venue.node.symbols import Symbols
from oms.venue.node.topics.feed_frames import to_frame
from oms.venue.node.topics.subscriptions import Subscriptions, parse
from oms.venue.plane.node import FeedBase
from oms.venue.plane.zmq_socket import ZmqSocket
from oms.wire import frames
from oms.wire.frames import FrameKind
from oms.wire.transport import topics
from oms.wire.transport.keys import connection_of
from oms.wire.transport.sockets import NOW, Socket
from oms.wire.transport.topics import Executions, MarketData

HEARTBEATS_PER_TURN: Final = 32  # topics; the rest follow in the next turns
SUBSCRIPTIONS_PER_TURN: Final = 128  # read; each newcomer is greeted
_SUBSCRIBED: Final = b"\1"
_UNSUBSCRIBED: Final = b"\0"


class Feed(FeedBase):
    """The `feed` socket: its subscriptions, and the frames for them."""

    def __init__(self, socket: Socket, index: EventIndex, symbols: Symbols, log: Log) -> None:
        self.socket = socket
        self._index = index
        self._symbols = symbols
        self._log = log
        self._subscriptions = Subscriptions(symbols, log)
        self._topic_of = self._subscriptions.topic_of
        self._publisher = ZmqSocket(socket)
        self._general_frame = to_frame
        self._newcomers: deque[bytes] = deque()
        self._due: deque[bytes] = deque()
        self._runs: deque[bytes] = deque()  # not published to the end yet, the oldest first
        self._offset = 0  # The first run is published up to here.
        self._unsent_bytes = 0
        self._is_dropping = False  # logged once, until everything is published
        self.is_leading = False
        self.has_readers = False
        self.sent_count = 0

    # ---- subscriptions

    def on_readable(self) -> None:
        """Read a bounded number of subscriptions and their ends."""
        for _ in range(SUBSCRIPTIONS_PER_TURN):
            try:
                message = self.socket.recv(NOW, copy=False)
            except zmq.Again:
                return
            self._take(message.bytes, connection_of(message))

    def _take(self, message: bytes, connection: str | None) -> None:
        """Begin (1) or end (0) a subscription; the library passes on any other message, too."""
        kind, topic = message[:1], message[1:]
        if kind == _SUBSCRIBED and connection is not None:
            self._subscriptions.begin(topic, connection)
            self._newcomers.append(topic)
        elif kind == _UNSUBSCRIBED:
            self._subscriptions.end(topic, connection)
        self.has_readers = bool(self._subscriptions)

    # ---- events

    def publish(self, data: bytes) -> None:
        """Take in a run of event records; `go_on` publishes the subscribed ones among them."""
        if not self._subscriptions:
            return
        if self._runs and self._unsent_bytes + len(data) > FEED_UNSENT_BYTES_MAX:
            if not self._is_dropping:
                self._log.warning("feed_overrun", bound_bytes=FEED_UNSENT_BYTES_MAX)
            self._is_dropping = True
            return
        self._runs.append(data)
        self._unsent_bytes += len(data)

    def go_on(self) -> bool:
        """Publish as many frames as one turn of the loop may. Return whether any was sent."""
        runs, left = self._runs, FEED_FRAMES_PER_TURN
        while runs and left > 0:
            self._offset, left = self.send_run(runs[0], self._offset, left)
            if self._offset == len(runs[0]):
                self._unsent_bytes -= len(runs.popleft())
                self._offset = 0
        self._is_dropping &= bool(runs)
        return left < FEED_FRAMES_PER_TURN

    def drop(self) -> None:
        """Forget what is not published: this node leads no more, so readers fetch it elsewhere."""
        self._runs.clear()
        self._unsent_bytes = self._offset = 0

    @property
    def is_behind(self) -> bool:
        """Whether there is more to publish: then the loop must not sleep."""
        return bool(self._runs)

    # ---- heartbeats

    def start_heartbeats(self) -> None:
        """Make a heartbeat due for every subscribed topic: once a second, and for a new leader."""
        if self._due or not self._subscriptions:
            return
        self._due.extend(self._subscriptions.whole_topics())
        if self._subscriptions.has_prefixes:
            self._index.catch_up()
            known = [topics.executions(number) for number in self._index.accounts.known()]
            known += [
                topics.market_data(self._symbols.symbol(number))
                for number in self._index.instruments.known()
            ]
            self._due.extend(self._subscriptions.by_prefix(known))

    @property
    def has_heartbeats(self) -> bool:
        """Whether heartbeats are due: then the loop must not sleep."""
        return bool(self._due or self._newcomers)

    def send_heartbeats(self, *, term: int, timestamp_ns: int) -> None:
        """Send the last numbers of a bounded number of topics."""
        if not self.is_leading:
            self._due.clear()
            self._newcomers.clear()
            return
        if self.is_behind or not (self._due or self._newcomers):
            return  # a number that is not published yet would look lost
        self._index.catch_up()
        for _ in range(HEARTBEATS_PER_TURN):
            if self._newcomers:
                topic = self._newcomers.popleft()
            elif self._due:
                topic = self._due.popleft()
            else:
                return
            last = self._last_number(topic)
            if last is not None:
                self.send(topic, frames.pack(FrameKind.HEARTBEAT, term, last, timestamp_ns, b""))

    def _last_number(self, topic: bytes) -> int | None:
        match parse(topic):
            case Executions(account_id):
                return self._symbols.last_number(account_id=account_id)
            case MarketData(symbol):
                instrument_id = self._symbols.instrument_id(symbol)
                if not instrument_id:
                    return None
                return self._symbols.last_number(instrument_id=instrument_id)
            case None:
                return None
