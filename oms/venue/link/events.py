"""Every event of the venue, once and in order, and which node leads.

Called by `commands.py`; a process that sends no commands needs this half alone. Promises: events
are handed on in event_seq order, holes and lost tails filled by a replay before anything later; a
name that an event needs is in the directory before the event is handed on. IO is in the wires it is
handed, time in the clock.
"""

from collections import deque
from collections.abc import Callable
from functools import partial
from typing import Final, Protocol

import msgspec

from oms.messages.directory_parts import session_in
from oms.messages.enums import EventKind
from oms.messages.event_records import pick
from oms.messages.link import GetDirectory, GetStatus, Records, ReplayEvents, ReplaySession, Status
from oms.messages.views import Directory
from oms.runtime.process_log import Log
from oms.venue.link.asker import Asker, Question, Wires
from oms.venue.link.directory import DirectoryIndex
from oms.venue.link.event_order import EventOrder
from oms.venue.link.followers import Followers
from oms.venue.link.freshness import Freshness
from oms.venue.link.history_watch import HistoryWatch
from oms.venue.link.leader_view import LeaderView
from oms.venue.link.log_clock import LogClock
from oms.venue.link.starting_point import StartingPoint
from oms.venue.plane.link import EventsBase
from oms.wire import frames

_DAY: Final = pick("event_seq", "timestamp_ns", "trading_date", "midnight_ns")
_DAY_STARTED: Final = int(EventKind.DAY_STARTED)
REJECTIONS_MAX: Final = 100  # Every other node is asked between two of them.


class EventsDeletedError(Exception):
    """The reader can never catch up, so its process must start again."""


class Clock(Protocol):
    """The two times a gateway needs."""

    def monotonic_ns(self) -> int:
        """For time-outs."""

    def wall_ns(self) -> int:
        """Comparable with the log's time."""


class Reader(Protocol):
    """Gets the venue's events and changes from `VenueEvents`."""

    def take_events(self, data: bytes) -> None:
        """The next event records, one or more; the last `directory_changed` covers all of them."""

    def directory_changed(self, directory: DirectoryIndex) -> None:
        """Names, users or sessions changed; the first call means: the venue is known."""

    def leader_changed(self) -> None:
        """Another node takes commands, or none does."""


class VenueEvents(EventsBase):
    """See the module's header."""

    def __init__(
        self,
        reader: Reader,
        *,
        wires: Wires,
        node_ids: list[str],
        cluster_id: int,
        clock: Clock,
        log: Log,
    ) -> None:
        self.directory: DirectoryIndex | None = None
        self.trading_date = 0
        self.midnight_ns = 0
        self.events_base = 0  # some node tells of events behind this one alone
        self.reads_whole_day = False  # or only what comes from now on
        self.whole_seq = 0  # the last event, as far as is known, and of its entry
        self.known_ns = 0  # what the venue had decided by then (monotonic) is known here, names too
        self.are_held = False  # The leader holds events back, so followers can be ahead.
        self.leader_heard_ns = 0  # The monotonic time of the leader's latest status.
        self.has_other_history = False  # Once it is set, statuses and events are ignored.
        self.on_delivered: Callable[[], None] | None = None
        self.on_status: Callable[[str, bytes], None] = lambda _node_id, _topic: None
        self.leader_round_trip_ns: Callable[[], int] = lambda: 0
        self.leader = LeaderView()
        self.freshness = Freshness()
        self._followers = Followers(self.leader)
        self.asker = Asker(
            wires,
            node_ids,
            first_choice=lambda: self.leader.leader_id,
            event_seqs=self.leader.event_seqs,
            followers=self._followers,
        )
        self._heard_ns: dict[str, int] = {}  # The monotonic time of each node's latest status.
        self._reader = reader
        self._cluster_id = cluster_id
        self._clock = clock
        self._log = log
        self._log_clock = LogClock()
        self._history_watch = HistoryWatch()
        self._starting_point = StartingPoint(self.leader, node_ids)
        self._order: EventOrder | None = None
        self._inbox: deque[bytes] = deque()
        self._replay: Question | None = None
        self._tail_questions: list[Question] = []
        self._directory_question: Question | None = None
        self._directory_seq = -1  # the directory has seen events up to this one
        self._needed_seq = 0  # hand nothing on before the directory has seen this event
        self._stuck_seq = 0
        self._leader_said: tuple[int, int] | None = None  # when, and its event_seq; until known
        self._status_decoder = msgspec.msgpack.Decoder(Status)
        self._records_decoder = msgspec.msgpack.Decoder(Records)
        self._directory_decoder = msgspec.msgpack.Decoder(Directory)

    @property
    def event_seq(self) -> int:
        """The last event that was handed on, or that came before those."""
        return 0 if self._order is None else self._order.next_seq - 1

    def has_delivered(self, event_seq: int) -> bool:
        """Whether the reader has all events up to this one, and the directory that follows them."""
        is_handed_on = self.event_seq >= event_seq and not self._inbox
        return is_handed_on and self._needed_seq <= self._directory_seq

    def has_directory_at(self, event_seq: int) -> bool:
        """Whether the reader has the directory's changes up to an event that it has received."""
        return not self._directory_seq < self._needed_seq <= event_seq

    def has_been_current(self) -> bool:
        """Whether the reader has caught up with a leader since it started.

        Until then, it may have started at a node that was replaying its log.
        """
        if not self.known_ns:
            self._update_known_ns()
        return self.known_ns > 0

    def log_ns(self) -> int:
        """The log's current time, which is the same at every gateway."""
        return self._log_clock.now_ns(self._clock.monotonic_ns())

    def log_ahead_ns(self) -> int:
        """The log's time minus the leader's clock, with which clients' clocks are compared."""
        return self._log_clock.ahead_ns

    def settings_of(self, session_id: int) -> int:
        """SessionSetting: what the log keeps of a session for its gateway."""
        session = self.directory and session_in(self.directory.views, session_id)
        return session.settings if session else 0

    def replay_previous_day(
        self, request: ReplaySession, use: Callable[[Records | None], None]
    ) -> Question:
        """Fetch a piece of a stream whose day has ended. `use` gets None if no node serves it."""

        def use_answer(body: bytes) -> bool:
            piece = self._records_decoder.decode(body)
            if not piece.day_seq:  # The node has not yet ended that day, or is still indexing it.
                return False
            use(piece)
            return True

        now_ns, min_seq = self._clock.monotonic_ns(), self.events_base + 1
        return self.asker.ask(
            request,
            use_answer,
            now_ns,
            is_for_followers=True,
            min_seq=min_seq,
            on_unavailable=partial(use, None),
        )

    # ---- from the nodes

    def _on_other(self, node_id: str, topic: bytes, frame: bytes) -> None:
        """Handle a published frame that does not contain events."""
        status = None
        try:
            header, body = frames.unpack(frame)
            if header.kind == frames.FrameKind.STATUS:
                status = self._status_decoder.decode(body)
        except (ValueError, msgspec.DecodeError) as error:
            self._on_unreadable(node_id, str(error))
            return
        if status is not None:
            self._on_status(status, topic)

    def _on_unreadable(self, node_id: str, reason: str) -> None:
        self._log.error("publication_unreadable", node_id=node_id, reason=reason)

    def on_reply(self, message: list[bytes]) -> None:
        """A message of a node's ROUTER."""
        try:
            self.asker.answered(message, self._clock.monotonic_ns())
        except msgspec.DecodeError as error:
            self._log.error("answer_unreadable", reason=str(error))

    def _on_status(self, status: Status, topic: bytes) -> None:
        if status.cluster_id != self._cluster_id:
            if status.cluster_id:
                self._log.error("status_of_another_cluster", node_id=status.node_id)
            return
        if self.has_other_history:
            return
        if contradiction := self._history_watch.contradiction(status):
            self._stop_following(status.node_id, contradiction)
            return
        self.events_base = max(self.events_base, status.events_base)
        self.whole_seq = max(self.whole_seq, status.event_seq)
        is_new_leader = self.leader.observe(status)
        self._followers.observe(status)
        is_leader = status.node_id == self.leader.leader_id and status.term == self.leader.term
        now_ns = self._clock.monotonic_ns()
        self._heard_ns[status.node_id] = now_ns
        self._hear_time(status, now_ns, is_leader=is_leader)
        if is_leader:
            self.leader_heard_ns = now_ns
            self._leader_said = self._leader_said or (now_ns, status.event_seq)
        if is_new_leader:
            leader_id = self.leader.leader_id
            self._log.info("leader", leader_id=leader_id, term=self.leader.term)
            self._reader.leader_changed()
        if self._order is None:
            start = self._starting_point.choose(now_ns)
            if start is None:
                return
            before = start.events_base if self.reads_whole_day else start.event_seq
            self._order = EventOrder(before + 1)
            self._order.announce(start.event_seq)
            self._ask_for_directory(start.event_seq)
        self._order.announce(status.event_seq)
        if is_leader:
            # What the old leader did not live to publish; a lost tail waits for `tick`.
            if is_new_leader and self._order.is_missing():
                self._ask_for_missing()
            self._update_known_ns()
        self.on_status(status.node_id, topic)

    def _stop_following(self, node_id: str, reason: str) -> None:
        """Send no command to another history, and mix none of its events with the earlier ones."""
        self._log.error("other_history", peer=node_id, reason=reason)
        self.has_other_history = True
        for question in (self._replay, self._directory_question):
            if question is not None:
                self.asker.cancel(question)
        self._order = self._replay = self._directory_question = None
        self.leader.leader_id = None
        self._reader.leader_changed()

    def _hear_time(self, status: Status, now_ns: int, *, is_leader: bool) -> None:
        """A leader whose clock differs from the other nodes' is about to hand over."""
        is_leader &= status.has_venue_time
        clock = self._log_clock
        clock.hear(status.timestamp_ns, now_ns, is_leader=is_leader, ahead_ns=status.log_ahead_ns)
        if is_leader:
            self.log_offset_ns = clock.now_ns(now_ns) - now_ns

    def silences_ns(self) -> dict[str, int | None]:
        """The time since each node's last status, which is None if no status has arrived."""
        now_ns = self._clock.monotonic_ns()
        heard = {node_id: now_ns - heard_ns for node_id, heard_ns in self._heard_ns.items()}
        return {**dict.fromkeys(self.asker.node_ids), **heard}

    def fetch_lost_tail(self, leader_id: str) -> None:
        """Call this after the leader's status, which follows all the events that it counts."""
        if not self.are_held and self.leader.event_seqs[leader_id] > self.event_seq:
            self._ask_for_missing()

    def ask_followers_for_tail(self) -> None:
        """Fetch what the followers have applied, without waiting for their next statuses."""
        if self.are_held:
            return
        for question in self._tail_questions:
            self.asker.cancel(question)
        use = partial(self._use_follower_status, self.event_seq)
        self._tail_questions = [
            self.asker.ask_once(node_id, GetStatus(), use)
            for node_id in self.asker.node_ids
            if node_id != self.leader.leader_id
        ]

    def _use_follower_status(self, asked_seq: int, body: bytes) -> bool:
        """The role is ignored, because a later status may have overtaken this response."""
        status = self._status_decoder.decode(body)
        is_ahead = status.cluster_id == self._cluster_id and status.event_seq > self.event_seq
        if self._order is not None and is_ahead and self.event_seq == asked_seq:
            event_seqs = self.leader.event_seqs
            event_seqs[status.node_id] = max(event_seqs.get(status.node_id, 0), status.event_seq)
            self._order.announce(status.event_seq)
            self._ask_for_missing()
        return True

    def _ask_for_missing(self) -> None:
        """Ask for the events that are missing, once at a time."""
        if self._replay is None and self._order is not None:
            first_seq = self._order.next_seq
            self._log.info("events_missing", from_event_seq=first_seq)
            self._replay = self.asker.ask(
                ReplayEvents(first_seq),
                self._use_events,
                self._clock.monotonic_ns(),
                min_seq=first_seq,
            )

    def _use_events(self, body: bytes) -> bool:
        data = self._records_decoder.decode(body).data
        if self._order is None or (not data and self._order.is_missing()):
            return False
        self._replay = None
        before = self._order.next_seq
        if data:
            first_seq = _DAY.unpack_from(data)[0]
            self._queue_events(self._order.offer(first_seq, data))
        # What was asked for may have come by itself in the meantime: then the rest will, too.
        is_needed = self._order.next_seq > before
        if self._order.has_hole() or (is_needed and self._order.is_missing()):
            self._ask_for_missing()
        return True

    # ---- events, in order

    def _on_change(self, data: bytes, offset: int) -> None:
        event_seq, _, date, midnight_ns = _DAY.unpack_from(data, offset)
        if data[offset] == _DAY_STARTED:
            self.trading_date = date
            self.midnight_ns = midnight_ns
        if event_seq > self._directory_seq:
            self._ask_for_directory(event_seq)

    def _update_known_ns(self) -> None:
        """Once all is here that the leader had when it was heard, `known_ns` is that time."""
        if self._leader_said is None or self._order is None:
            return
        heard_ns, event_seq = self._leader_said
        if self.has_delivered(event_seq):
            self.known_ns = heard_ns
            self._leader_said = None

    # ---- directory

    def _ask_for_directory(self, event_seq: int) -> None:
        """Hand nothing on before the directory has seen this event."""
        self._needed_seq = event_seq
        if self._directory_question is None:
            self._request_directory(None if self.directory is None else self._directory_seq)

    def _request_directory(self, changed_after_seq: int | None) -> None:
        is_whole = changed_after_seq is None
        self._directory_question = self.asker.ask(
            GetDirectory(changed_after_seq=changed_after_seq),
            self._use_directory,
            self._clock.monotonic_ns(),
            is_for_followers=is_whole,
            min_seq=self._needed_seq if is_whole else 0,
        )

    def _use_directory(self, body: bytes) -> bool:
        directory = self._directory_decoder.decode(body)
        if directory.cluster_id != self._cluster_id:
            return False
        event_seq = self.freshness.accept(directory, min_index=0, min_seq=self._needed_seq)
        if event_seq is None:
            return False
        if self.directory is None:
            self.trading_date = directory.trading_date
            self.midnight_ns = directory.midnight_ns
        elif directory.applied_index < self.directory.applied_index:
            return False  # The node's rows could be older than those that are already here.
        if self.directory is None or directory.counts is None:
            index = DirectoryIndex(directory)
        elif patched := self.directory.patched(directory):
            index = patched
        else:
            self._log.warning("directory_reloaded", applied_index=directory.applied_index)
            self._request_directory(None)
            return True
        self._directory_question = None
        self.directory = index
        self._directory_seq = event_seq
        self._reader.directory_changed(index)
        self._hand_on_queue()
        return True

    # ---- time

    def tick(self) -> None:
        """Ask again, and for events that should have come. Raises: EventsDeletedError."""
        self._check_events_are_stored()
        self.asker.tick(self._clock.monotonic_ns())
        self._update_known_ns()
        order = self._order
        if order is None and (why := self._starting_point.due_warning(self._clock.monotonic_ns())):
            self._log.warning("no_voting_node", reason=why)
        if order is not None and not self.are_held:
            if order.is_missing() and order.next_seq == self._stuck_seq:
                self._ask_for_missing()
            self._stuck_seq = order.next_seq

    def _check_events_are_stored(self) -> None:
        """Give up if the leader keeps rejecting a past day's events, and no node sends them."""
        if self._replay is None:
            return
        if self.leader.leader_id is None or self.event_seq >= self.events_base:
            self._replay.rejections = 0
        elif self._replay.rejections >= REJECTIONS_MAX:
            raise EventsDeletedError(
                f"the gateway needs event {self.event_seq + 1}, but no reachable node stores its"
                " trading day any more; start the gateway again"
            )
