"""Commands on their way: each session's window, what to push next, and what to push again.

Called by `commands.py`. Pure; `now_ns` is monotonic, `not_after_ns` log time. Promises: a command
stays in its window until its committed outcome has come; windows are resent in client_seq order to
a new leader, from the number in a GAP or COMMAND_EXPIRED (once for each), and when nothing of any
session was decided for RESEND_AFTER_NS. While others are decided it takes LONE_RESEND_NS: the pipe
is first in, first out, so a command that waits in it is not lost. Bounds: SESSION_IN_FLIGHT_MAX
pushed and undecided per session, less when many are busy, so that a full pipe is worked off well
within COMMAND_TTL_NS; what a session reads beyond waits here, and its socket is not read.
"""

from collections import deque
from typing import Final, Protocol

import msgspec

from oms.bounds import (
    GATEWAY_IN_FLIGHT_MAX,
    RESEND_AFTER_NS,
    SESSION_IN_FLIGHT_MAX,
    SESSION_IN_FLIGHT_MIN,
)
from oms.messages.commands import Command, Login, Logout
from oms.messages.delivery import Marks
from oms.messages.enums import LogoutOption
from oms.venue.plane.link import CourierBase, Window

LONE_RESEND_NS: Final = 4 * RESEND_AFTER_NS
LOGOUT_TRIES_MAX: Final = 20  # a logout that is void has no event: then it is let go
_replace = msgspec.structs.replace


class LoggedIn(msgspec.Struct, frozen=True, gc=False):
    """A login as it is in the log, and its trading day."""

    conn_epoch: int
    out_seq: int
    timestamp_ns: int
    trading_date: int
    midnight_ns: int
    client_msg_seq: int = 0  # the client's last number that the log had before this login
    began_ns: int = 0  # since when the stream has its numbers; 0: since the day began
    marks: Marks | None = None  # Only FIX sessions have them, from rule version 12 on.
    opening: int = 0  # These are flags of `Opening`.
    day_began_s: int = 0  # It is 0 if unknown.


class Farewell(msgspec.Struct, frozen=True, gc=False, kw_only=True):
    """What the log keeps of a connection that has ended. `Logout` explains the fields."""

    msg_seq: int = 0
    options: int = 0
    grace_ms: int = 0
    marks: Marks = msgspec.field(default_factory=Marks)

    def logout(self, window: Window) -> Logout:
        login = window.session_id, window.conn_epoch
        return Logout(*login, self.msg_seq, self.options, self.grace_ms, *self.marks)


UNUSED_LOGIN: Final = Farewell(options=int(LogoutOption.UNUSED))


class Listener(Protocol):
    """One connection, as the link to the venue sees it."""

    def logged_in(self, window: Window, login: LoggedIn) -> None:
        """The log has the login; commands go through `window` from now on."""

    def deliver(self, data: bytes, offset: int, out_seq: int) -> None:
        """The event record at `offset` is number `out_seq` of the session's stream."""

    def voided(self, reason: str) -> None:
        """The log has ended the login. Nothing follows."""

    def window_full(self, *, is_full: bool) -> None:
        """Stop reading the client's socket, or go on."""


class Courier(CourierBase):
    """All windows and pending logins of one gateway, and the queue to the leader."""

    def __init__(self) -> None:
        self.windows: dict[int, Window] = {}
        self.outbox: deque[Command] = deque()
        self.share = SESSION_IN_FLIGHT_MAX  # what one session may have in flight now
        self._progress_ns = 0  # when anything was decided last
        self.is_led = False  # somebody takes commands; else windows fill and wait
        self.is_stalled = False  # At the last tick, a resend was likely to become due soon.
        self._logins: dict[int, tuple[Login, int]] = {}  # nonce -> login, when pushed last

    # ---- sessions

    def start_login(self, login: Login, now_ns: int) -> None:
        """Push a login until `end_login`."""
        self._logins[login.nonce] = (login, now_ns)
        self._queue(login)

    def end_login(self, nonce: int) -> bool:
        """The log has the login (or it is given up). False: it was not pending here."""
        return self._logins.pop(nonce, None) is not None

    def open(self, window: Window) -> None:
        """A login of ours stands in the log; an older one of that session is void."""
        self.windows[window.session_id] = window

    def void(self, session_id: int) -> Window | None:
        """The log has ended this session's login: nothing more will be decided in it."""
        return self.windows.pop(session_id, None)

    def leave(self, window: Window, now_ns: int) -> None:
        """The connection is gone. What it has sent is still seen through, then logged out."""
        window.listener = None
        window.is_full = False
        self._log_out_when_done(window, now_ns)

    def _log_out_when_done(self, window: Window, now_ns: int) -> None:
        if not window.in_flight and not window.waiting:
            window.logout_ns = now_ns
            window.logout_count += 1
            self._queue((window.farewell or Farewell()).logout(window))

    # ---- commands

    def _send_waiting(self, window: Window, not_after_ns: int) -> None:
        room = max(self.share - len(window.in_flight), 0)
        for _ in range(min(room, len(window.waiting))):
            command = _replace(window.waiting.popleft(), not_after_ns=not_after_ns)
            window.in_flight.append(command)
            if self.is_led:
                self.outbox.append(command)

    def resend_from(self, window: Window, expected: int, now_ns: int, not_after_ns: int) -> bool:
        """The engine waits for the command `expected`, and refuses each later one with a GAP: the
        first of these GAPs has the commands sent again. True: it did.
        """
        if expected == window.episode:
            return False
        window.episode = expected
        self._resend(window, expected, now_ns, not_after_ns)
        return True

    def _resend(self, window: Window, expected: int, now_ns: int, not_after_ns: int) -> None:
        window.progress_ns = now_ns
        if not self.is_led:
            return
        skip = expected - window.acknowledged - 1
        for index, command in enumerate(window.in_flight):
            if index >= skip:
                fresh = _replace(command, not_after_ns=not_after_ns)
                window.in_flight[index] = fresh
                self.outbox.append(fresh)

    # ---- leader and time

    def led_by(self, *, somebody: bool, now_ns: int, not_after_ns: int) -> None:
        """Another leader (or nobody): what is undecided goes to it, in order."""
        self.outbox.clear()
        self.is_led = somebody
        if not somebody:
            return
        for window in self.windows.values():
            window.episode = 0
            self._resend(window, window.acknowledged + 1, now_ns, not_after_ns)
            if window.listener is None:
                self._log_out_when_done(window, now_ns)
        for login, _ in list(self._logins.values()):
            self._push_login_again(login, now_ns, not_after_ns)

    def _push_login_again(self, login: Login, now_ns: int, not_after_ns: int) -> None:
        """With a new limit: the copy before may have outlived its own."""
        self.start_login(_replace(login, not_after_ns=not_after_ns), now_ns)

    def tick(self, now_ns: int, not_after_ns: int, round_trip_ns: int = 0) -> int:
        """Resend what has had no progress for too long; returns how many sessions that was.

        A command needs `round_trip_ns` to the leader, and the leader may need as long to commit it.
        """
        busy = sum(1 for window in self.windows.values() if window.in_flight)
        self.share = min(
            SESSION_IN_FLIGHT_MAX, max(SESSION_IN_FLIGHT_MIN, GATEWAY_IN_FLIGHT_MAX // max(busy, 1))
        )
        if not self.is_led:
            return 0
        late = now_ns - RESEND_AFTER_NS - 2 * round_trip_ns
        lone = late if self._progress_ns <= late else now_ns - LONE_RESEND_NS
        count = 0
        stalled = now_ns - RESEND_AFTER_NS // 2
        self.is_stalled = bool(self._logins)
        for window in self.windows.values():
            self.is_stalled |= window.listener is None
            if window.in_flight:
                self.is_stalled |= window.progress_ns <= stalled
                if window.progress_ns <= lone:
                    window.episode = 0
                    self._resend(window, window.acknowledged + 1, now_ns, not_after_ns)
                    count += 1
            elif window.listener is None and window.logout_ns <= late:
                self._log_out_when_done(window, now_ns)
        for window in [w for w in self.windows.values() if w.logout_count > LOGOUT_TRIES_MAX]:
            self.windows.pop(window.session_id)
        for login, pushed_ns in list(self._logins.values()):
            if pushed_ns <= late:
                self._push_login_again(login, now_ns, not_after_ns)
        return count

    def _queue(self, command: Command) -> None:
        if self.is_led:
            self.outbox.append(command)
