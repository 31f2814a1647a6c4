"""Puts an idle gateway on standby, so that sending it events does not delay others' orders.

On standby, the leader holds back the gateway's events and sends them in batches. `Standby` decides
when the leader may do so, and when the gateway is current again. Its I/O is in the wires and the
clock. README.md explains the protocol.
"""

from collections.abc import Callable
from enum import Enum, auto
from typing import Final

import msgspec

from oms.messages.link import HoldEvents, Interests, LastEvent, ReleaseEvents
from oms.venue.link.asker import Question, Wires
from oms.venue.link.events import Clock, VenueEvents

# A gateway goes on standby only after this long without a call of `wake`.
PERIOD_NS: Final = 1_000_000_000
# A gateway requests standby only if a period had at least this many events. With fewer, standby
# would save nothing.
BUSY_EVENTS: Final = 200
LEADER_SILENT_NS: Final = 250_000_000
# A gateway that leaves standby waits at most this long for its held events. It then serves clients
# as in any other outage.
CATCH_UP_NS: Final = 2_000_000_000
# A gateway whose clients follow more IDs than this does not request standby, because the IDs might
# not fit into the request.
INTERESTS_MAX: Final = 8_192

_decode_last_event: Final = msgspec.msgpack.Decoder(LastEvent).decode


class _State(Enum):
    LIVE = auto()
    REQUESTED = auto()  # The gateway has sent HoldEvents, and is still subscribed.
    STANDBY = auto()
    CATCHING_UP = auto()


class Standby:
    """Decides when the leader may hold back an idle gateway's events, and when it must stop.

    `interests` returns the events that the clients must receive at once, or None for every event.
    """

    def __init__(
        self,
        events: VenueEvents,
        wires: Wires,
        clock: Clock,
        gateway_id: int,
        interests: Callable[[], Interests | None],
    ) -> None:
        self._events = events
        self._wires = wires
        self._clock = clock
        self._gateway_id = gateway_id
        self._interests = interests
        self._state = _State.LIVE
        self._was_used = True
        self._period_end_ns = self._period_seq = 0
        # The following fields describe the latest request that the leader hold events back.
        self._holder_id = ""
        self._held_for: Interests | None = None
        self._question: Question | None = None
        # The gateway moves to its next `_State` once the event with this number has been delivered.
        self._awaited_seq: int | None = None
        self._give_up_ns = 0
        self._waiting: list[Callable[[], object]] = []

    @property
    def is_active(self) -> bool:
        return self._state is _State.STANDBY

    def wake(self) -> bool:
        """Leave standby for a client, and return whether the gateway is already up to date."""
        self._was_used = True
        if self._state is _State.LIVE:
            return True
        if self._state is _State.REQUESTED:
            self._ask(ReleaseEvents(self._gateway_id))
            self._state = _State.LIVE
            return True
        if self._state is _State.STANDBY:
            self._ask(ReleaseEvents(self._gateway_id))
            self._state = _State.CATCHING_UP
            self._give_up_ns = self._clock.monotonic_ns() + CATCH_UP_NS
            self._events.on_delivered = self._finish_if_current
        return False

    def when_current(self, call: Callable[[], object]) -> None:
        """Call back when the gateway has caught up. Use this after `wake` has returned False."""
        self._waiting.append(call)

    def leader_changed(self) -> None:
        """Leave standby after a change of leader, and wait for the new leader's last event.

        A new leader has applied every event that an earlier leader can have held back.
        """
        if self.wake():
            return
        self._subscribe()
        leader = self._events.leader
        if leader.leader_id is not None:
            self._awaited_seq = leader.event_seqs[leader.leader_id]
            self._finish_if_current()

    def tick(self, now_ns: int) -> None:
        if self._state is _State.STANDBY:
            if not self._is_holder_healthy(now_ns):
                self.wake()
                self._subscribe()
        elif self._state is _State.REQUESTED:
            # Unsubscribing discards unread frames, so the gateway first waits for all events from
            # before the leader began to hold them back.
            if self._has_awaited_events():
                self._state = _State.STANDBY
                self._events.are_held = True
                self._wires.unsubscribe(self._holder_id)
        elif self._state is _State.CATCHING_UP:
            self._subscribe()
            if now_ns >= self._give_up_ns:
                self._finish()
        if now_ns >= self._period_end_ns:
            self._end_period()
            self._period_end_ns, self._period_seq = now_ns + PERIOD_NS, self._events.event_seq
            self._was_used = False

    def _is_holder_healthy(self, now_ns: int) -> bool:
        """Return whether the leader that holds events back is alive, and no event is missing.

        The leader publishes held events before each status, so a status that is ahead shows a loss.
        """
        events = self._events
        is_heard = now_ns - events.leader_heard_ns < LEADER_SILENT_NS
        return is_heard and events.leader.event_seqs[self._holder_id] <= events.event_seq

    def _end_period(self) -> None:
        if self._state is not _State.LIVE:
            # Leave standby if the request was rejected or lost, or if a client has left since the
            # request.
            if self._state is _State.REQUESTED or self._interests() != self._held_for:
                self.wake()
            return
        leader_id = self._events.leader.leader_id
        is_busy = self._events.event_seq - self._period_seq >= BUSY_EVENTS
        if self._was_used or not is_busy or leader_id is None:
            return
        interests = self._interests()
        if interests is not None and interests.count <= INTERESTS_MAX:
            self._state, self._holder_id, self._held_for = _State.REQUESTED, leader_id, interests
            self._ask(HoldEvents(self._gateway_id, interests))

    def _ask(self, request: HoldEvents | ReleaseEvents) -> None:
        asker = self._events.asker
        if self._question is not None:
            asker.cancel(self._question)
        self._awaited_seq = None
        self._question = asker.ask_once(self._holder_id, request, self._use_response)

    def _use_response(self, body: bytes) -> bool:
        self._question = None
        self._awaited_seq = max(self._awaited_seq or 0, _decode_last_event(body).event_seq)
        self._finish_if_current()
        return True

    def _has_awaited_events(self) -> bool:
        return self._awaited_seq is not None and self._events.has_delivered(self._awaited_seq)

    def _finish_if_current(self) -> None:
        if self._state is _State.CATCHING_UP and self._has_awaited_events():
            self._finish()

    def _finish(self) -> None:
        self._state = _State.LIVE
        self._events.on_delivered = None
        self._subscribe()
        waiting, self._waiting = self._waiting, []
        for call in waiting:
            call()

    def _subscribe(self) -> None:
        """Subscribe to the leader's live events again, if the gateway has unsubscribed.

        `wake` leaves this step for later, because new events would overtake the held ones.
        """
        if self._events.are_held:
            self._events.are_held = False
            self._wires.subscribe(self._holder_id)
