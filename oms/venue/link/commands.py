"""The link between a gateway and the venue: commands to the leader, and each session's events back.

Called by every gateway's server; knows no protocol. Promises: commands of all sessions go to the
leader at once after a pause, and otherwise in one push per turn of the loop; each session gets all
its events in order (`events.py`). IO is in the wires it is handed, time in the clock.
"""

from collections.abc import Callable
from typing import Final, Protocol, TypeVar

import msgspec

from oms import bounds
from oms.bounds import EVENT_BYTES
from oms.messages.commands import Login, OrderCommand
from oms.messages.delivery import marks_at
from oms.messages.enums import EventKind, LoginFlag
from oms.messages.event_records import pick
from oms.messages.link import (
    Interests,
    Push,
    Read,
    Records,
    ReplayEvents,
    ReplaySession,
    ReplayTopic,
)
from oms.runtime.process_log import Log, trace_of
from oms.venue.link.asker import Question, Wires
from oms.venue.link.cutoff import Cutoff
from oms.venue.link.directory import DirectoryIndex
from oms.venue.link.events import Clock, VenueEvents
from oms.venue.link.freshness import State
from oms.venue.link.pace import TICK_NS, Pace
from oms.venue.link.standby import Standby
from oms.venue.link.steps import Steps
from oms.venue.link.window import UNUSED_LOGIN, Courier, Listener, LoggedIn
from oms.venue.plane.clocks import Clocks
from oms.venue.plane.link import OutputQueue, VenueLinkBase, Window

BACKLOG_COMMANDS: Final = 3
# A node without the previous day's file returns stand-ins for carried messages. They are used only
# after so many such responses in a row, because another node may have the file.
STAND_INS_MIN: Final = 20
UNREADY_AFTER_S: Final = 3  # A working leader sends many statuses in this time.

_NUMBERS: Final = pick("reason", "flags", "qty", "began_ns", "day_began_s")  # of SESSION_LOGGED_IN
# client_seq is a login's nonce
_FIELDS: Final = pick("timestamp_ns", "client_seq", "conn_epoch", "order_id", "price")

Replay = ReplayEvents | ReplaySession | ReplayTopic
_S = TypeVar("_S", bound=State)


class Gateway(Protocol):
    """The gateway that uses this link: called when something concerns all of its sessions."""

    def directory_changed(self, directory: DirectoryIndex) -> None:
        """Names, users or sessions changed; the first call means: open."""

    def blocked(self, *, is_blocked: bool) -> None:
        """While the leader takes no commands, the gateway reads no socket."""


class VenueLink(VenueLinkBase):
    """See the module's header."""

    replays_copies = False  # Only FIX has drop copies.

    def __init__(
        self,
        *,
        wires: Wires,
        node_ids: list[str],
        gateway_id: int,
        cluster_id: int,
        clock: Clock,
        call_soon: Callable[[Callable[[], None]], object],
        log: Log,
    ) -> None:
        self.events = VenueEvents(
            self, wires=wires, node_ids=node_ids, cluster_id=cluster_id, clock=clock, log=log
        )
        self.standby = Standby(self.events, wires, clock, gateway_id, self._interests)
        self.pace = Pace(self.events, wires, clock, gateway_id, self._has_commands)
        self.cutoff = Cutoff(log, clock.monotonic_ns())
        self._reader_interests: Callable[[], Interests] | None = Interests
        self._clocks = Clocks(clock.monotonic_ns, clock.wall_ns)
        self.output = OutputQueue(call_soon, self._clocks)
        self.steps = Steps(
            call_soon=call_soon, monotonic_ns=clock.monotonic_ns, flush=self.output.flush
        )
        self.is_blocked = False
        self._wires = wires
        self._gateway_id = gateway_id
        self._clock = clock
        self._call_soon = call_soon
        self._log = log
        self._gateway: Gateway | None = None
        self._read: Callable[[bytes], None] | None = None
        self._watch: Callable[[bytes], None] | None = None
        self._courier = Courier()
        self._lead = b""  # the last records handed on, if they belong to the next one
        self._logins: dict[int, Listener] = {}
        self._last_nonce = gateway_id  # random, so that no two gateways ever choose one nonce
        self._pushed_ns = 0
        self._heartbeat_ns = 0  # The value of `_pushed_ns` after the last heartbeat.
        self._is_flush_due = False
        self._unsent: bytes | None = None
        self._records_decoder = msgspec.msgpack.Decoder(Records)
        self._encoder = msgspec.msgpack.Encoder()

    def open(self, gateway: Gateway) -> None:
        """From now on `gateway` is called when the directory or the leader changes."""
        self._gateway = gateway

    def read_events(
        self, read: Callable[[bytes], None], interests: Callable[[], Interests] | None = None
    ) -> None:
        """`read` gets every event from now on, in order, before the event's session does. Records
        that lead an event may be at the end of the data before it.

        `interests` returns the accounts and instruments whose events `read` needs without delay.
        Without it, the gateway never stands by.
        """
        self._reader_interests = interests
        watch = self._watch
        if watch is None:
            self._read = read
            return

        def watch_and_read(data: bytes) -> None:
            watch(self._lead + data)
            read(data)

        self._read = watch_and_read

    def watch_events(self, watch: Callable[[bytes], None]) -> None:
        """`watch` gets every new or replayed event first, together with the records that lead it.
        Call this before `read_events`.
        """
        self._watch = watch
        self.read_events(lambda _data: None, Interests)

    def _interests(self) -> Interests | None:
        if self._reader_interests is None or self._logins:
            return None
        session_ids = tuple(self._courier.windows)
        return msgspec.structs.replace(self._reader_interests(), session_ids=session_ids)

    # ---- what a gateway asks for

    def login(
        self, session_id: int, listener: Listener, *, msg_seq: int = 0, options: int = 0
    ) -> int:
        """Push a login; `listener.logged_in` follows. Returns the nonce for `abandon`.

        `msg_seq` is the client's own number of the message; `options` are of LoginOption.
        """
        self.standby.wake()
        self._last_nonce = nonce = (self._last_nonce + 1) & ((1 << 64) - 1)
        self._logins[nonce] = listener
        login = Login(session_id, nonce, self._gateway_id, self.not_after_ns(), msg_seq, options)
        self._courier.start_login(login, self._clock.monotonic_ns())
        self._flush_soon()
        return nonce

    def submit_in_batches(self, window: Window, commands: list[OrderCommand]) -> None:
        """Like `submit`, for a gateway that needs a turn of the loop for each command.

        Behind BACKLOG_COMMANDS undecided ones, commands wait for the next events or the next tick.
        """
        if len(window.in_flight) < BACKLOG_COMMANDS:
            self.submit(window, commands)
        else:
            self._courier.submit(window, commands, self._clock.monotonic_ns())

    def abandon(self, nonce: int) -> None:
        """The connection went away before its login was decided: it is not pushed again. Should
        a copy reach the log, it is logged out.
        """
        self._courier.end_login(nonce)
        self._logins.pop(nonce, None)

    def leave(self, window: Window) -> None:
        """The connection is gone: log the session out when its commands are decided."""
        if self._courier.windows.get(window.session_id) is window:
            self._courier.leave(window, self._clock.monotonic_ns())
            self._flush_soon()

    def replay_session(
        self,
        session_id: int,
        from_out_seq: int,
        trading_date: int,
        use: Callable[[bytes], None],
        *,
        began_ns: int = 0,
        is_long: bool = False,
    ) -> Question:
        """Fetch a piece of a day's stream of a session: a record or more, from this number on.

        `began_ns` is from the session's login, because a stream can restart within a day. A
        follower serves a replay that `is_long`. If it lags, it returns fewer records, but never
        different ones.
        """
        stand_ins = 0

        def use_answer(body: bytes) -> bool:
            nonlocal stand_ins
            records = self._records_decoder.decode(body)
            stand_ins = stand_ins + 1 if records.expired_seq else 0
            if len(records.data) < EVENT_BYTES or 0 < stand_ins < STAND_INS_MIN:
                return False
            try:
                if self._watch is not None:
                    self._watch(records.data)
                use(records.data)
            except Exception as error:  # noqa: BLE001 - the edge of one session
                self.end_alone(session_id, error)
            return True

        request = ReplaySession(
            session_id, from_out_seq, trading_date, began_ns, with_copies=self.replays_copies
        )
        if is_long:
            return self.read(request, use_answer, self.events.events_base + 1)
        return self.events.asker.ask(request, use_answer, self._clock.monotonic_ns())

    def read(self, request: Replay, use: Callable[[bytes], bool], min_seq: int) -> Question:
        """Ask a follower, or a node that has the event `min_seq`, until `use` returns True.

        The event only guides the choice of the node, so `use` must check what it receives.
        """
        asker, now_ns = self.events.asker, self._clock.monotonic_ns()
        return asker.ask(request, use, now_ns, is_for_followers=True, min_seq=min_seq)

    def read_state(
        self, request: Read, answer: type[_S], use: Callable[[_S, int], bool], min_seq: int
    ) -> Question:
        """Read a state that includes `min_seq`, and every state that was read before this call.

        `use` gets the state and its last event, and returns False to have it read again.
        """
        freshness = self.events.freshness
        # Later responses do not raise these limits. Otherwise, small reads at the leader could
        # overtake a large read at a follower in every attempt.
        min_index, min_seq = freshness.log_index, max(min_seq, freshness.event_seq)

        def use_if_recent(body: bytes) -> bool:
            state = msgspec.msgpack.decode(body, type=answer)
            event_seq = freshness.accept(state, min_index=min_index, min_seq=min_seq)
            return event_seq is not None and use(state, event_seq)

        if request.min_index < min_index:  # A follower that is just behind then waits.
            request = msgspec.structs.replace(request, min_index=min_index)
        asker, now_ns = self.events.asker, self._clock.monotonic_ns()
        return asker.ask(request, use_if_recent, now_ns, is_for_followers=True, min_seq=min_seq)

    def cancel(self, question: Question) -> None:
        """The connection that asked is gone."""
        self.events.asker.cancel(question)

    # ---- to the leader

    def why_not_ready(self) -> str:
        """Return why a command would have to wait, or an empty string."""
        if self.cutoff.reason:
            return self.cutoff.reason
        if self.events.leader.leader_id is None:
            return "the cluster has no leader"
        if not self.events.has_been_current():
            return "the gateway is catching up with the log"
        if self.is_blocked:
            return "the leader is not accepting commands"
        if self._clock.monotonic_ns() - self.events.leader_heard_ns > UNREADY_AFTER_S * 10**9:
            return f"the leader has sent no status for more than {UNREADY_AFTER_S} seconds"
        return ""

    def _tell_blocked(self, *, is_blocked: bool) -> None:
        if is_blocked != self.is_blocked:
            self.is_blocked = is_blocked
            self.pace.alert()
            if self._gateway is not None:
                self._gateway.blocked(is_blocked=is_blocked)

    # ---- from the nodes

    def directory_changed(self, directory: DirectoryIndex) -> None:
        """Names, users or sessions changed."""
        if self._gateway is not None:
            self._gateway.directory_changed(directory)

    def leader_changed(self) -> None:
        """What is undecided goes to the new leader, in order."""
        self.pace.alert()
        self.standby.leader_changed()
        self._unsent = None
        self._courier.led_by(
            somebody=self.events.leader.leader_id is not None,
            now_ns=self._clock.monotonic_ns(),
            not_after_ns=self.not_after_ns(),
        )
        self._flush_soon()

    def _on_unknown_outcome(self, window: Window, client_seq: int) -> None:
        self._log.error(
            "outcome_of_unknown_command", session_id=window.session_id, client_seq=client_seq
        )
        self._void_login(window, "the venue returned an outcome for an unknown command")

    def _on_logged_in(self, data: bytes, offset: int, session_id: int) -> None:
        _, nonce, conn_epoch, _, gateway_id = _FIELDS.unpack_from(data, offset)
        now_ns = self._clock.monotonic_ns()
        window = self._courier.windows.get(session_id)
        if window is not None:
            if window.nonce == nonce and window.conn_epoch == conn_epoch:
                return  # a resent copy of the same login: nothing changed
            if window.listener is not None and window.listener is self._logins.get(nonce):
                self._courier.void(session_id)  # it has logged in once more
            else:
                self._void_login(window, "taken over by another login")
        is_pending = self._courier.end_login(nonce)
        if not is_pending and gateway_id != self._gateway_id:
            return
        listener = self._logins.pop(nonce, None)
        window = Window(session_id, conn_epoch, nonce, listener, now_ns)
        self._courier.open(window)
        if listener is None:  # nobody waits for it any more
            window.farewell = UNUSED_LOGIN
            self._courier.leave(window, now_ns)
            return
        listener.logged_in(window, self._read_login(data, offset))

    def _on_logon_rejected(self, data: bytes, offset: int, session_id: int) -> None:
        """The listener gets a window that is not open, because the session has no new login."""
        nonce = _FIELDS.unpack_from(data, offset)[1]
        self._courier.end_login(nonce)
        if (listener := self._logins.pop(nonce, None)) is not None:
            window = Window(session_id, 0, nonce, listener, self._clock.monotonic_ns())
            listener.logged_in(window, self._read_login(data, offset))

    def _read_login(self, data: bytes, offset: int) -> LoggedIn:
        timestamp_ns, _, conn_epoch, out_seq, _ = _FIELDS.unpack_from(data, offset)
        day = self.events
        opening, flags, client_msg_seq, began_ns, day_began_s = _NUMBERS.unpack_from(data, offset)
        return LoggedIn(
            conn_epoch=conn_epoch,
            out_seq=out_seq,
            timestamp_ns=timestamp_ns,
            trading_date=day.trading_date,
            midnight_ns=day.midnight_ns,
            client_msg_seq=client_msg_seq,
            began_ns=began_ns,
            marks=marks_at(data, offset) if flags & LoginFlag.HAS_MARKS else None,
            opening=opening,
            day_began_s=day_began_s,
        )

    def end_alone(self, session_id: int, error: Exception) -> None:
        """The gateway failed on a session's events: log this session out, the others go on."""
        self._log.error("session_fault", session_id=session_id, trace=trace_of(error))
        window = self._courier.windows.get(session_id)
        if window is not None and window.listener is not None:
            listener = window.listener
            self.leave(window)
            listener.voided("internal gateway error")

    def _void_login(self, window: Window, reason: str) -> None:
        self._courier.void(window.session_id)
        if window.listener is not None:
            window.listener.voided(reason)

    def _on_resend_request(self, window: Window, data: bytes, offset: int, kind: int) -> None:
        expected = _FIELDS.unpack_from(data, offset)[3]
        now_ns = self._clock.monotonic_ns()
        if self._courier.resend_from(window, expected, now_ns, self.not_after_ns()):
            self._log.info(
                "commands_resent",
                session_id=window.session_id,
                from_client_seq=expected,
                cause=EventKind(kind).name,
            )

    # ---- time

    def tick(self) -> None:
        """Lease, resends, retries; as often as `pace` decides."""
        now_ns = self._clock.monotonic_ns()
        self.flush()
        if not self.is_blocked:  # else the first copies still wait here: others would pile up
            round_trip_ns = self.events.leader_round_trip_ns() if self._courier.is_stalled else 0
            resent = self._courier.tick(now_ns, self.not_after_ns(), round_trip_ns)
            if resent:
                self._log.info("windows_resent", sessions=resent, cause="no progress")
        if self.is_blocked or self._courier.is_stalled:
            self.pace.alert()
        self.standby.tick(now_ns)
        self.events.tick()
        self.cutoff.tick(
            now_ns,
            leader_heard_ns=self.events.leader_heard_ns,
            has_other_history=self.events.has_other_history,
        )
        if (
            not self._courier.outbox
            and self._unsent is None
            and self.events.leader.leader_id is not None
            and now_ns - self._pushed_ns >= bounds.GATEWAY_HEARTBEAT_NS - TICK_NS
        ):
            self._unsent = self._encoder.encode(Push(self._gateway_id, []))
            self.flush()
            self._heartbeat_ns = self._pushed_ns
        else:
            self.flush()

    def _has_commands(self) -> bool:
        return self._pushed_ns != self._heartbeat_ns
