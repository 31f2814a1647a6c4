"""Numbered channels: the orders of an account, the market of an instrument, with past messages.

Called by `channel_table.py`. A node sends the events so far when a channel is made; later ones come
from the gateway's event stream. Promises: a subscriber gets every message after its last number
once, in order, at any gateway. A message is encoded once for all subscribers.
"""

from collections import deque
from collections.abc import Awaitable, Callable
from contextlib import suppress
from dataclasses import dataclass
from functools import partial
from typing import Final, Protocol

import msgspec

from oms.bounds import EVENT_BYTES
from oms.gateways.api import describe
from oms.gateways.api.following.account_history import AccountHistory
from oms.gateways.api.names import Names
from oms.gateways.api.nodes.followed_topic import FollowedTopic
from oms.gateways.api.orders.cutoffs import NO_CUTOFF, Cutoff
from oms.gateways.api.orders.old_orders import OldOrders
from oms.gateways.api.orders.order_states import OrderStates
from oms.gateways.api.schema.problems import Refusal
from oms.gateways.api.steps import Steps
from oms.gateways.api.storage.record_log import RecordLog
from oms.gateways.api.stored.account_facts import AccountFacts
from oms.messages.enums import EventKind
from oms.messages.event_records import Event, pick
from oms.messages.link import Records

RECENT_MAX: Final = 4_096  # newest messages that are kept; older ones are made of a node's events
TRADES_MAX: Final = 1_000  # of an instrument, the newest
RESENT_AT_ONCE: Final = 64  # A write after each step would make a replay much slower.
RESUME_RETRIES: Final = 30  # A resuming stream repeats a query that has timed out this often.
_TRADE: Final = int(EventKind.TRADE)
_TRADE_BUST: Final = int(EventKind.TRADE_BUST)
_AUCTION_STATE: Final = int(EventKind.AUCTION_STATE)
_PHASE_CHANGED: Final = int(EventKind.PHASE_CHANGED)
_EVENT_SEQ: Final = pick("event_seq")
_MATCH_ID: Final = pick("match_id")
_TOPIC_SEQ: Final = pick("topic_seq")
_POSITION: Final = pick("event_seq", "topic_seq", "timestamp_ns")
_encode = msgspec.json.Encoder().encode

AskPast = Callable[[str, int], Awaitable[Records]]  # a topic, and from which number on
GetNames = Callable[[], Names]


class Listener(Protocol):
    """A subscriber."""

    def say(self, text: bytes, /) -> object:
        """Send the next message."""

    async def wait_for_room(self) -> None:
        """Return when there is room for more of the past."""

    def fail(self) -> None:
        """The gateway failed at an event: nothing more follows."""


class Content(Protocol):
    """What a channel's events come to, and their messages."""

    def hear(self, data: bytes, offset: int, *, is_sent: bool) -> msgspec.Struct | None:
        """Apply the next event. Returns its message if it is to be sent (`is_sent`)."""


class AccountContent:
    """An account's orders. `day_seq` returns the first event of the trading day."""

    def __init__(
        self, account_id: int, day_seq: Callable[[], int], channel: str, names: GetNames
    ) -> None:
        self.states = OrderStates(account_id)
        self.history = AccountHistory(day_seq, partial(_quantity_scale, names))
        self.facts = AccountFacts(self.states)
        self._channel = channel
        self._names = names

    def hear(self, data: bytes, offset: int, *, is_sent: bool) -> msgspec.Struct | None:
        happened = self.history.apply(self.states, data, offset)
        if not is_sent:
            return None
        return describe.order_event(happened, self._channel, self._names(), data, offset)

    def for_replay(self) -> ReplayedAccount:
        return ReplayedAccount(OrderStates(self.states.account_id), self._channel, self._names)

    def start_day(self, before_seq: int) -> None:
        """Drop what ended before this event, which is the first of the previous trading day."""
        self.states.forget(before_seq)
        self.history.follow_day()
        first, states = self.history.first_event, self.states
        if first and first.event_seq < before_seq:  # A restarted gateway marks its lists too.
            states.unseen = states.unseen.including(first.event_seq, first.timestamp_ns)


@dataclass(slots=True, eq=False)
class ReplayedAccount:
    """As much of an account as the messages of its past events need."""

    states: OrderStates
    _channel: str
    _names: GetNames

    def hear(self, data: bytes, offset: int, *, is_sent: bool) -> msgspec.Struct | None:
        happened = self.states.apply_to_order(data, offset)
        if not is_sent:
            return None
        return describe.order_event(happened, self._channel, self._names(), data, offset)


def _quantity_scale(names: GetNames, event: Event) -> int:
    return names().instruments[event.instrument_id].quantity_scale_at(event.timestamp_ns)


class MarketContent:
    """An instrument's last trades, and its public events."""

    def __init__(self, channel: str, names: GetNames) -> None:
        self.trades: deque[bytes] = deque(maxlen=TRADES_MAX)  # records
        self.auction_state: bytes | None = None  # The latest record of the current phase.
        self._channel = channel
        self._names = names

    def hear(self, data: bytes, offset: int, *, is_sent: bool) -> msgspec.Struct | None:
        if data[offset] == _TRADE:
            self.trades.append(data[offset : offset + EVENT_BYTES])
        elif data[offset] == _TRADE_BUST:
            (busted,) = _MATCH_ID.unpack_from(data, offset)
            there = [one for one in self.trades if _MATCH_ID.unpack(one) != (busted,)]
            self.trades = deque(there, maxlen=TRADES_MAX)
        elif data[offset] == _AUCTION_STATE:
            self.auction_state = data[offset : offset + EVENT_BYTES]
        elif data[offset] == _PHASE_CHANGED:
            self.auction_state = None
        if not is_sent:
            return None
        return describe.market_event(data, offset, self._channel, self._names())

    def trades_since(self, event_seq: int) -> list[bytes]:
        return [one for one in self.trades if _EVENT_SEQ.unpack(one)[0] >= event_seq]


class Channel:
    """See the module's header. `name`: the channel for clients; `topic`: the same at the nodes."""

    def __init__(self, name: str, topic: str, make: Callable[[], Content], ask: AskPast) -> None:
        self.name = name
        self.content = make()
        self.followed = FollowedTopic(self._apply_and_send)
        self._topic = topic
        self._make = make
        self._ask = ask
        self._listeners: dict[Listener, int] = {}  # with the next number to send
        self.followed.has_listeners = lambda: bool(self._listeners)
        self._recent = RecordLog(tuple[int, bytes], RECENT_MAX)
        self._has_recent = False  # This saves a call for each event without a subscriber.
        # Without subscribers, messages are made only while the last one could resume from them.
        self._messages_left = 0
        self._cutoff: Cutoff | None = None  # It is None until the first event.
        self._first_day_seq = 0  # The first node had all events from this one on, unless it is 0.
        self.is_over = False  # ended by a fault of the gateway

    @property
    def seq(self) -> int:
        """The number of the last event."""
        return self.followed.next_seq - 1

    def _apply_and_send(self, data: bytes, offset: int) -> None:
        if self._cutoff is None:
            event_seq, topic_seq, time_ns = _POSITION.unpack_from(data, offset)
            self._cutoff = NO_CUTOFF if topic_seq == 1 else Cutoff(event_seq - 1, time_ns - 1)
        message = self.content.hear(data, offset, is_sent=self._messages_left > 0)
        if message is None:
            if self._has_recent:
                self._has_recent = False
                self._recent.clear()
            return
        self._has_recent = True
        self._messages_left = RECENT_MAX if self._listeners else self._messages_left - 1
        (number,) = _TOPIC_SEQ.unpack_from(data, offset)
        text = _encode(message)
        self._recent.append((number, text))
        for listener, wanted in self._listeners.items():
            if number >= wanted:
                listener.say(text)

    async def load(self) -> None:
        """Apply the past events. After a Refusal, another call continues with the next event."""
        while not self.followed.is_live:
            records = await self._ask(self._topic, self.followed.next_seq)
            expired_seq = _expired_seq(records)
            if expired_seq > self.seq > 0:  # A new day has removed the next events.
                self.content, self._cutoff = self._make(), None
                self.followed.next_seq = expired_seq + 1
            if self._cutoff is None:
                self._first_day_seq = records.day_seq
            await self.followed.learn(records)

    def cutoff(self, now: Cutoff) -> Cutoff:
        """Return the end of the events that the nodes no longer had, which is at most `now`."""
        event_seq, time_ns = self._cutoff or (now if self.seq else NO_CUTOFF)
        if self._first_day_seq:
            event_seq = min(event_seq, self._first_day_seq - 1)
        return Cutoff(event_seq, time_ns)

    async def past(self, from_seq: int) -> Records:
        return await self._ask(self._topic, from_seq)

    async def listen(self, listener: Listener, after: int, begin: Callable[[], object]) -> None:
        """Send `listener` every message after number `after`, and from then on new ones. `begin` is
        called before the first one. Raises: Refusal, and then nothing was sent.
        """
        self._messages_left = RECENT_MAX
        if after > self.seq:
            raise Refusal("NOT_FOUND", f"after {after} is beyond {self.name}'s last seq {self.seq}")
        if after == self.seq or self._reaches_back_to(after + 1):
            begin()
            after, begin = await self._join(listener, after), lambda: None
            if listener in self._listeners:
                return
        first = await self._next_piece(1)
        content: Content
        if isinstance(self.content, AccountContent):
            content = self.content.for_replay()
            (await self._old_orders(self.content.states, first, after)).add_to(content.states)
        else:
            content = self._make()
        resent = _Past(content, listener, after, begin)
        past = FollowedTopic(resent.send_again)
        await _learn_kept(past, first, after)
        while True:
            resent.flush()
            await listener.wait_for_room()
            resent.after = await self._join(listener, max(past.next_seq - 1, resent.after))
            if listener in self._listeners:
                return
            await self._read_more(past, after)

    async def _old_orders(self, present: OrderStates, first: Records, after: int) -> OldOrders:
        """Raises: Refusal, if an event after that number would show a wrong order."""
        first_seq, _ = first_event(first)
        orders = await present.table.select(lambda order: order.first_seq < first_seq)
        old = OldOrders(orders, self.seq)
        followed = FollowedTopic(old.hear)
        while old.needs_events:
            await self._read_more(followed, after)
        if after < old.lost_seq:
            raise _not_kept(after)
        return old

    async def _read_more(self, followed: FollowedTopic, after: int) -> None:
        await _learn_kept(followed, await self._next_piece(followed.next_seq), after)

    async def _next_piece(self, from_seq: int) -> Records:
        """Outlast a failover, because a rejected subscriber would start at the first event."""
        for _ in range(RESUME_RETRIES if from_seq > 1 else 0):
            with suppress(Refusal):
                return await self.past(from_seq)
        return await self.past(from_seq)

    def _reaches_back_to(self, number: int) -> bool:
        return bool(self._recent) and self._recent[0][0] <= number

    async def _join(self, listener: Listener, after: int) -> int:
        """Send the kept messages after a number, and return the number of the last one.

        The listener is then added, unless its next message is no longer kept.
        """
        steps = Steps()
        self._messages_left = RECENT_MAX
        while after < self.seq and not self.is_over:
            if not self._reaches_back_to(after + 1):
                return after
            count = len(self._recent)
            for number, text in self._recent.between(max(0, count - (self.seq - after)), count):
                if number > after:
                    listener.say(text)
                    after = number
                    if steps.is_over():
                        break
            if after < self.seq:
                await steps.pause()
                self._messages_left = RECENT_MAX
        self._listeners[listener] = after + 1
        if self.is_over:
            listener.fail()
        return after

    def fail(self) -> None:
        """The gateway failed at an event: end all subscribers, which return to a new channel."""
        self.is_over = True
        for listener in list(self._listeners):
            listener.fail()

    def leave(self, listener: Listener) -> None:
        self._listeners.pop(listener, None)


class _Past:
    """Makes older messages again from past events, and sends them to one subscriber."""

    def __init__(
        self, content: Content, listener: Listener, after: int, begin: Callable[[], object]
    ) -> None:
        self._content = content
        self._listener = listener
        self.after = after
        self._begin = begin
        self._is_first = True
        self._unsent: list[bytes] = []

    def send_again(self, data: bytes, offset: int) -> None:
        (number,) = _TOPIC_SEQ.unpack_from(data, offset)
        if self._is_first:
            if number > self.after + 1:
                raise _not_kept(self.after)
            self._is_first = False
            self._begin()
        message = self._content.hear(data, offset, is_sent=number > self.after)
        if message is not None:
            self._unsent.append(_encode(message))
            if len(self._unsent) == RESENT_AT_ONCE:
                self.flush()

    def flush(self) -> None:
        for text in self._unsent:
            self._listener.say(text)
        self._unsent.clear()


async def _learn_kept(followed: FollowedTopic, records: Records, after: int) -> None:
    if not records.data:
        raise _not_kept(after)
    await followed.learn(records)


def first_event(records: Records) -> tuple[int, int]:
    """Return the `event_seq` and `topic_seq` of the first event, or zeros if there is none."""
    for event_seq, topic_seq, _ in _POSITION.iter_unpack(records.data):
        if topic_seq:
            return event_seq, topic_seq
    return 0, 0


def _expired_seq(records: Records) -> int:
    """Return the number before the first event. A node whose index is behind does not report it."""
    _, topic_seq = first_event(records)
    return max(records.expired_seq, topic_seq - 1)


def _not_kept(after: int) -> Refusal:
    return Refusal("NOT_FOUND", f"the events after seq {after} are no longer available")
