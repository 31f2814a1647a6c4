"""A gateway's own session, through which it asks for many users at once.

Called by gateways whose clients have no numbered session. Promises: every request is decided once
and its `decided` is called; when the log ends the session, it logs in again by itself and sends the
undecided requests again, in the old order. That a request enters once, however often it is sent, is
up to its client order id; that it does not enter late, to its `enter_before_ns`.
"""

from collections.abc import Callable
from typing import Final, NamedTuple

import msgspec

from oms.bounds import SESSION_IN_FLIGHT_MAX
from oms.messages.commands import Act, Named, NewLink
from oms.messages.enums import EventKind, StatusFlag
from oms.messages.event_records import pick
from oms.messages.reasons import RejectReason
from oms.runtime.process_log import Log, trace_of
from oms.venue.link.commands import VenueLink
from oms.venue.link.events import Clock
from oms.venue.link.window import LoggedIn
from oms.venue.plane.link import Window

# A session that is taken away again and again has two owners: they must not fight at full speed.
LOGIN_AGAIN_NS: Final = 200_000_000
_ANSWERED: Final = pick("reason", "client_seq", "conn_epoch", "order_id", "price", "qty")
_FLAGS: Final = pick("flags")
_REPEATED: Final = int(StatusFlag.REPEATED)
_CLIENT_SEQ: Final = pick("reason", "client_seq")
_REFUSED: Final = frozenset(
    (EventKind.ORDER_REJECTED, EventKind.CANCEL_REJECTED, EventKind.ORDER_STATUS)
)
_NOT_ENTITLED: Final = int(RejectReason.NOT_ENTITLED)


class Answer(NamedTuple):
    """What became of a request. Shape: why it was refused (a RejectReason or NameReject; 0: it was
    not), the order's first order_id or the link's ID, event_seq of the answer's first event. For an
    act, `order_id` is the number of applied commands, and `is_repeat` marks an earlier outcome.
    """

    reason: int
    order_id: int
    event_seq: int
    is_repeat: bool = False


Request = Named | NewLink | Act
Decided = Callable[[Answer], None]


class NoRoom(Exception):
    """As many requests are undecided as one session may have."""


class AskingSession:
    """See the module's header. Whoever reads the venue's events hands on those of kind ANSWERED."""

    def __init__(self, link: VenueLink, session_id: int, clock: Clock, log: Log) -> None:
        self.session_id = session_id
        self._link = link
        self._clock = clock
        self._log = log
        self._window: Window | None = None
        self._client_seq = 0
        self._undecided: dict[int, tuple[Request, Decided]] = {}  # by client_seq, in their order
        self._waiting: list[tuple[Request, Decided]] = []  # for a login
        self._login_ns = 0  # when to log in; 0: that is done, or under way
        self._is_over = False

    def open(self) -> None:
        """Log in."""
        self._login_ns = 0
        self._link.login(self.session_id, self)

    @property
    def undecided(self) -> int:
        """How many requests are on their way."""
        return len(self._undecided) + len(self._waiting)

    def ask(self, request: Request, decided: Decided) -> None:
        """Push a request that names its user; `decided` is called once. Raises: NoRoom."""
        if self.undecided >= SESSION_IN_FLIGHT_MAX:
            raise NoRoom
        if self._window is None:
            self._waiting.append((request, decided))
        else:
            self._submit(self._window, [(request, decided)])

    def _submit(self, window: Window, requests: list[tuple[Request, Decided]]) -> None:
        not_after_ns = self._link.not_after_ns()
        commands: list[Request] = []
        for request, decided in requests:
            self._client_seq += 1
            command = msgspec.structs.replace(
                request,
                session_id=window.session_id,
                conn_epoch=window.conn_epoch,
                client_seq=self._client_seq,
                not_after_ns=not_after_ns,
            )
            self._undecided[self._client_seq] = command, decided
            commands.append(command)
        self._link.submit(window, list(commands))

    def answered(self, data: bytes, offset: int) -> None:
        """The ANSWERED event at `offset` is of this session."""
        reason, client_seq, _, order_id, event_seq, _ = _ANSWERED.unpack_from(data, offset)
        is_repeat = bool(_FLAGS.unpack_from(data, offset)[0] & _REPEATED)
        self._decide(client_seq, Answer(reason, order_id, event_seq, is_repeat))

    def _decide(self, client_seq: int, answer: Answer) -> None:
        _, decided = self._undecided.pop(client_seq, (None, None))
        if decided is None:
            return
        try:
            decided(answer)
        except Exception as error:  # noqa: BLE001 - the edge of one request
            # Whoever asked finds out when his time is over, and nobody else notices.
            self._log.error("answer_fault", session_id=self.session_id, trace=trace_of(error))

    # ---- the link's listener

    def logged_in(self, window: Window, login: LoggedIn) -> None:
        """Go on: what came before the session's end in the log was decided, all else never was."""
        self._window = window
        self._client_seq = 0
        again = [*self._undecided.values(), *self._waiting]
        self._undecided.clear()
        self._waiting.clear()
        self._log.info("asking", session_id=self.session_id, conn_epoch=login.conn_epoch)
        if again:
            self._submit(window, again)

    def deliver(self, data: bytes, offset: int, out_seq: int) -> None:
        """An event of the session's own stream: a request for somebody for whom it may not ask."""
        del out_seq
        if data[offset] in _REFUSED:
            reason, client_seq = _CLIENT_SEQ.unpack_from(data, offset)
            self._decide(client_seq, Answer(reason or _NOT_ENTITLED, 0, 0))

    def voided(self, reason: str) -> None:
        """The log has ended the login: once more."""
        self._window = None
        if not self._is_over:
            self._log.warning("asking_ended", session_id=self.session_id, reason=reason)
            self._login_ns = self._clock.monotonic_ns() + LOGIN_AGAIN_NS

    def window_full(self, *, is_full: bool) -> None:
        """`ask` has a bound of its own."""

    def tick(self) -> None:
        """Log in again when it is time."""
        if self._login_ns and self._clock.monotonic_ns() >= self._login_ns:
            self.open()

    def close(self) -> None:
        """The gateway stops: what is on its way is still seen through, then logged out."""
        self._is_over = True
        if self._window is not None:
            self._link.leave(self._window)
            self._window = None
