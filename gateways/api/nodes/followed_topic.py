"""Follows a numbered topic: past events from a node, then new ones, each once and in order.

`reader.py` passes in new events, and `channels.py` past ones. No event is missing but those that no
node keeps. HELD_MAX new events are held during a load. If there are more, a node is queried again.
The new events of an account that no task uses are held too, and a `Backlog` applies them in steps.
"""

import asyncio
from collections import OrderedDict, deque
from collections.abc import Callable
from contextvars import ContextVar
from typing import Final

from oms.bounds import EVENT_BYTES
from oms.gateways.api.steps import Steps, offsets_in_steps
from oms.messages.event_records import lead_of, pick
from oms.messages.link import Records

HELD_MAX: Final = 8_192
# All accounts together defer this many events. Beyond that, an account defers one event for each of
# its open orders, because the end of a day or a mass cancel produces these all at once.
BACKLOG_MAX: Final = 1 << 17
_EVENTS_AT_ONCE: Final = 4
_TOPIC_SEQ: Final = pick("topic_seq")
_USED: Final[ContextVar[set[FollowedTopic] | None]] = ContextVar("used", default=None)

Take = Callable[[bytes, int], object]
# Each item is an event after its leading records, or a callback of `after_held`.
Held = deque[bytes | Callable[[], object]]


def _raise(error: Exception) -> None:
    raise error


class FollowedTopic:
    """See the module's header. `take` gets each event, with the records that lead it before it."""

    def __init__(self, take: Take) -> None:
        self.next_seq = 1  # the number of the next event
        self.is_live = False  # no past event is missing
        self.fail: Callable[[Exception], object] = _raise  # called if `take` fails at a new event
        self.has_listeners: Callable[[], bool] = lambda: False
        self.backlog: Backlog | None = None  # It may be set only while no event is held.
        self.count_open_orders: Callable[[], int] = lambda: 0
        self.tap: Take | None = None  # The tap gets each event at once, even during a load.
        self._take = take
        self._held: Held = deque()
        self._counted = 0  # The backlog counts this many of the held events.
        self._grace = 0  # While a task waits for the held events, this many more are deferred.
        self._is_cut = False  # held events were dropped, because there were too many
        self._users: OrderedDict[asyncio.Task[object], None] = OrderedDict()

    def take_new(self, data: bytes, offset: int, topic_seq: int) -> None:
        if self.tap is not None:
            self.tap(data, offset)
        is_deferred = self._may_defer(1)
        if self.is_live and not (is_deferred or self._held):
            if topic_seq >= self.next_seq:
                self.next_seq = topic_seq + 1
                self._take(data, offset)
            return
        if not self.is_live and len(self._held) >= HELD_MAX:
            self._held.clear()
            self._is_cut = True
        self._hold(data[offset - lead_of(data, offset) * EVENT_BYTES : offset + EVENT_BYTES])
        if self.is_live and not is_deferred:  # The number of held events must not grow.
            self.apply_held(1)

    @property
    def is_current(self) -> bool:
        """Whether every event that the gateway has received is applied."""
        return not self._held

    def after_held(self, callback: Callable[[], object]) -> None:
        """Run a callback of a live topic between the events so far and the next one."""
        if self._held or self._may_defer(1):
            self._hold(callback)
        else:
            callback()

    def queue_for(self, count: int) -> Held | None:
        """Return the held events, if the caller may append so many. It must then call `recount`."""
        is_queued = self.is_live and self.tap is None and self._held
        return self._held if is_queued and self._may_defer(count) else None

    def _may_defer(self, count: int) -> bool:
        if self.backlog is None:
            return False
        if self._users and self._is_in_use():
            return bool(self._held) and count <= self._grace
        if self.backlog.event_count + count <= BACKLOG_MAX:
            return True
        return len(self._held) + count <= self.count_open_orders()

    def _hold(self, item: bytes | Callable[[], object]) -> None:
        if self.backlog is not None and not self._held:
            self.backlog.add(self)
        self._held.append(item)
        self.recount()

    def recount(self) -> None:
        """Count the change in the number of held events against the limits."""
        if self.backlog is not None:
            added, self._counted = len(self._held) - self._counted, len(self._held)
            self.backlog.event_count += added
            if added > 0:
                self._grace -= added

    async def learn(self, past: Records) -> None:
        """Apply past events from `next_seq` on. Unless `is_live` is then set, more are needed.

        The node must have had all events that this gateway had when it sent the query.
        """
        async for offsets in offsets_in_steps(past.data):
            for offset in offsets:
                (topic_seq,) = _TOPIC_SEQ.unpack_from(past.data, offset)
                if topic_seq >= self.next_seq:
                    self.next_seq = topic_seq + 1
                    self._take(past.data, offset)
        if past.is_end and not self._is_cut:
            self.is_live = True
            await self._catch_up()
            # A topic that has been quiet for days keeps its number, although no event is left.
            self.next_seq = max(self.next_seq, past.expired_seq + 1)
        elif past.is_end:
            self._is_cut = False

    async def use(self) -> None:
        """Apply the held events, and defer none until the current task ends or calls `release`."""
        if not self._is_in_use() and self._held:
            self._grace = self.count_open_orders()
        self._users[_current_task()] = None
        if (used := _USED.get()) is not None:
            used.add(self)
        if self._held:
            await self._catch_up()

    def release(self) -> None:
        self._users.pop(_current_task(), None)

    def _is_in_use(self) -> bool:
        """Remove ended tasks up to the first running one, and move that one to the end."""
        while self._users:
            task, _ = self._users.popitem(last=False)
            if not task.done():
                self._users[task] = None
                return True
        return False

    async def _catch_up(self) -> None:
        steps = Steps()
        while self.apply_held(_EVENTS_AT_ONCE):
            if steps.is_over():
                await steps.pause()

    def apply_held(self, count: int) -> bool:
        """Apply up to `count` held events. Return whether any remain."""
        held = self._held
        try:
            for _ in range(min(count, len(held))):
                data = held.popleft()
                if not isinstance(data, bytes):
                    data()
                    continue
                offset = len(data) - EVENT_BYTES
                (topic_seq,) = _TOPIC_SEQ.unpack_from(data, offset)
                if topic_seq >= self.next_seq:
                    self.next_seq = topic_seq + 1
                    self._take(data, offset)
        except Exception as error:  # noqa: BLE001 - A fault ends only this topic.
            held.clear()
            self.fail(error)
        self.recount()
        return bool(held)


class UsedTopics:
    """The topics that a long-lived task uses from now on. Until `release`, they defer no events."""

    def __init__(self) -> None:
        self._topics: set[FollowedTopic] = set()
        _USED.set(self._topics)

    def release(self) -> None:
        while self._topics:
            self._topics.pop().release()


class Backlog:
    """The topics with deferred events. They take turns, so a quiet one waits for no burst."""

    def __init__(self) -> None:
        self.event_count = 0
        self._loop = asyncio.get_running_loop()
        self._topics: OrderedDict[FollowedTopic, None] = OrderedDict()
        self._work: asyncio.Handle | asyncio.Task[None] | None = None

    def add(self, topic: FollowedTopic) -> None:
        self._topics[topic] = None
        if self._work is None:
            self._work = self._loop.call_soon(self._begin)

    def _begin(self) -> None:
        """A few events need only one step, and a task would double their cost."""
        steps = Steps()
        self._step(steps)
        self._work = self._loop.create_task(self._continue(steps)) if self._topics else None

    async def _continue(self, steps: Steps) -> None:
        while self._topics:
            await steps.pause()
            self._step(steps)
        self._work = None

    def _step(self, steps: Steps) -> None:
        while self._topics:
            topic, _ = self._topics.popitem(last=False)
            if topic.apply_held(_EVENTS_AT_ONCE):
                self._topics[topic] = None
            if steps.is_over():
                return


def _current_task() -> asyncio.Task[object]:
    task = asyncio.current_task()
    assert task is not None
    return task
