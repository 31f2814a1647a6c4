"""The administrator's session: logged commands, each with exactly one effect.

Called by `oms admin`. A command keeps its (conn_epoch, client_seq) through every retry, over
time-outs and a change of leader, so it is applied once or not at all; a repeat that was applied
before is answered from the session's stream. When the outcome cannot be learned in time the answer
is "unknown" with the way to ask again, never a guess. This machine's clock decides nothing: a
command expires by the log's time, which comes with every event.
"""

import contextlib
import time
from collections.abc import Callable, Iterator, Sequence
from random import SystemRandom
from typing import Final, Protocol, TypeVar, runtime_checkable

import msgspec

from oms.admin.follower_reads import FollowerReads
from oms.admin.genesis import ADMIN_SESSION_ID
from oms.admin.invalid import InvalidField
from oms.admin.refused_commands import (
    CAPACITY_PAGE,
    explain,
    full_table_of,
    payer,
    queues_cancel,
    raising_hint,
    unfit,
)
from oms.admin.rehearsal import rehearse
from oms.admin.requests import Asks, NoAnswer, NotTheLeader, RequestRefused
from oms.bounds import COMMAND_TTL_NS, REPLIES_HWM
from oms.errors import CommandRejected, OutcomeUnknown
from oms.messages import link, views
from oms.messages.admin_commands import AdminCommand, SetCapacity
from oms.messages.commands import Login
from oms.messages.directory_parts import SETTINGS, RowSelection
from oms.messages.enums import EventKind
from oms.messages.event_records import Event, unpack_event, unpack_stream
from oms.messages.large_reads import is_large
from oms.messages.reasons import RejectReason
from oms.messages.records import field_at

TIMEOUT_S: Final = 20.0
ATTEMPT_S: Final = 0.5  # for the first attempt; doubled for each next one
ATTEMPT_MAX_S: Final = 4.0
STATUS_S: Final = 0.5
PAUSE_OF_ATTEMPT: Final = 0.1  # each attempt may add an entry to the log: not too many of them
PIPELINE_MAX: Final = REPLIES_HWM // 2  # A node drops the replies that it cannot queue.
ADMIN_GATEWAY_ID: Final = 0  # not a gateway's: without a lease the session is never logged out
_READ: Final = "docs/administration.md, Admin commands"

_T = TypeVar("_T", bound=msgspec.Struct)
_Result = TypeVar("_Result")


class AdminRejected(CommandRejected):
    """The venue rejected an administrative command, which had no effect.

    Attributes:
        reason: The venue's `RejectReason`. It is NONE if the command did not reach the engine.
    """

    reason = RejectReason.NONE  # the venue's code, if it came


class AdminUnavailable(OutcomeUnknown):
    """No node answered in time: the command's outcome is unknown."""


@runtime_checkable
class Pipelines(Protocol):
    """A connection that can have several requests in flight."""

    def ask_each(
        self, node_id: str, requests: Sequence[link.Request], answer: type[_T], timeout_s: float
    ) -> Iterator[_T]:
        """Send all requests to one node, and then yield the answers in order."""


def leading(asks: Asks, first: str | None = None) -> link.Status | None:
    """The status of the node that accepts commands, if any; `first` is asked first."""
    for node_id in sorted(asks.node_ids, key=lambda one: one != first):
        try:
            status = asks.ask(node_id, link.GetStatus(), link.Status, STATUS_S)
        except (NoAnswer, RequestRefused):
            continue
        if status.accepting:
            return status
    return None


class AdminSession:
    """Log in once, then `execute` any number of commands."""

    def __init__(
        self,
        asks: Asks,
        *,
        timeout_s: float = TIMEOUT_S,
        monotonic_ns: Callable[[], int] = time.monotonic_ns,
        sleep: Callable[[float], None] = time.sleep,
    ) -> None:
        self._asks = asks
        self._followers = FollowerReads(asks, monotonic_ns)
        self._timeout_s = timeout_s
        self._monotonic_ns = monotonic_ns
        self._sleep = sleep
        self._leader: str | None = None
        self._session_id = ADMIN_SESSION_ID
        self._epoch = 0
        self._client_seq = 0
        self._log_ahead_ns = 0  # the log's time minus the monotonic clock, found at the login
        self._refusal = ""  # the last one, for the error when time is up

    def login(self) -> None:
        """Open a new epoch; an older administrator's connection is void. Raises: as `execute`."""
        nonce = SystemRandom().getrandbits(62) + 1
        request = link.Submit(
            Login(session_id=self._session_id, nonce=nonce, gateway_id=ADMIN_GATEWAY_ID)
        )
        for attempt_s in self._attempt_limits_s():
            event = self._submit(request, attempt_s)
            if event is not None and event.kind == EventKind.SESSION_LOGGED_IN:
                self._epoch = event.conn_epoch
                self._client_seq = 0
                return
        raise self._unavailable("log in as administrator", "nothing was changed")

    def execute(self, command: AdminCommand) -> Event:
        """Send a command until its outcome is known. Raises: AdminRejected, AdminUnavailable."""
        if name := unfit(command):
            raise AdminRejected(
                what=f"cannot send the command {type(command).__name__}",
                why=f"{name.replace('_', ' ')}: the number is out of range",
                do="correct the command; nothing was sent to the venue",
                read=_READ,
            )
        if isinstance(command, SetCapacity):
            self._rehearse(command)
        if self._epoch == 0:
            self.login()
        self._client_seq += 1
        for attempt_s in self._attempt_limits_s():
            event = self._submit(self._signed_submit(command, self._client_seq), attempt_s)
            outcome = self._outcome_if_void() if event is None else self._outcome(event)
            if outcome is not None:
                return self._raise_if_refused(command, outcome)
        raise self._unavailable(
            f"determine the outcome of {type(command).__name__}",
            "the command may have been applied, so check with `oms admin show` before you"
            " repeat it",
        )

    def execute_independent(self, commands: Sequence[AdminCommand]) -> None:
        """Apply each command once, with several in flight. Raises: as `execute`.

        The commands must be independent, because those after a rejected one may be applied.
        """
        try:
            for start in range(0, len(commands), PIPELINE_MAX):
                window = commands[start : start + PIPELINE_MAX]
                # An unconfirmed command gets the same number again, so it cannot be applied twice.
                for command in window[self._pipeline(window) :]:
                    self.execute(command)
        except (AdminRejected, AdminUnavailable):
            self._epoch = 0  # Later numbers may be in use, so the next command needs a new login.
            raise

    def execute_when_free(self, command: AdminCommand) -> Event:
        """Like `execute`, but wait while the queue of mass cancels is full."""
        if queues_cancel(command):
            for _ in self._attempt_limits_s():
                try:
                    return self.execute(command)
                except AdminRejected as rejection:
                    if rejection.reason is not RejectReason.CAPACITY:
                        raise
        return self.execute(command)

    def read(self, request: link.Request, answer: type[_T]) -> _T:
        """Read the leader's state or a later one. Raises: AdminRejected, AdminUnavailable."""
        for attempt_s in self._attempt_limits_s():
            try:
                found = self._read_once(request, answer, attempt_s)
            except RequestRefused as error:
                raise AdminRejected(
                    what=f"the venue rejected the query {type(request).__name__}",
                    why=str(error),
                    do="check the names and numbers with `oms admin show directory`",
                    read=_READ,
                ) from error
            if found is not None:
                return found
        raise self._unavailable(
            f"complete the query {type(request).__name__}", "nothing was changed"
        )

    def directory(
        self, wanted: RowSelection | None, *, linearizable: bool = False
    ) -> views.Directory:
        """Read at least the wanted rows, or with None the whole directory. Raises: as `read`."""
        request = link.GetDirectory(linearizable=linearizable, wanted=wanted)
        return self.read(request, views.Directory)

    def with_directory(
        self,
        wanted: RowSelection | None,
        use: Callable[[views.Directory], _Result],
        *,
        linearizable: bool = False,
    ) -> _Result:
        """Call `use` with the wanted rows, and after an InvalidField with the whole directory."""
        directory = self.directory(wanted, linearizable=linearizable)
        try:
            return use(directory)
        except InvalidField:
            if directory.counts is None:
                raise
        return use(self.directory(None, linearizable=linearizable))

    def log_time_ns(self) -> int:
        """The log's time now, estimated from the last event. Raises: as `execute`."""
        if self._epoch == 0:
            self.login()
        return self._monotonic_ns() + self._log_ahead_ns

    # ---- inside

    def _rehearse(self, command: SetCapacity) -> None:
        if obstacles := rehearse(self._asks.ask, self._asks.node_ids, command):
            raise AdminRejected(
                what="no capacity was raised",
                why="; ".join(obstacles),
                do="start any stopped node; if a node lacks memory, give it more or choose a"
                " smaller size; nothing was sent to the log",
                read=CAPACITY_PAGE,
            )

    def _signed_submit(self, command: AdminCommand, client_seq: int) -> link.Submit:
        signed = msgspec.structs.replace(
            command,
            session_id=self._session_id,
            conn_epoch=self._epoch,
            client_seq=client_seq,
            not_after_ns=self.log_time_ns() + COMMAND_TTL_NS,
        )
        return link.Submit(signed)

    def _pipeline(self, commands: Sequence[AdminCommand]) -> int:
        """Send the commands once, and return how many of the first are confirmed as applied."""
        if not (self._epoch and self._leader and isinstance(self._asks, Pipelines)):
            return 0
        before = self._client_seq
        requests = [self._signed_submit(one, seq) for seq, one in enumerate(commands, before + 1)]
        with contextlib.suppress(NoAnswer, NotTheLeader, RequestRefused):
            for outcome in self._asks.ask_each(self._leader, requests, link.Outcome, ATTEMPT_MAX_S):
                if unpack_event(outcome.record).kind != EventKind.ADMIN_APPLIED:
                    break
                self._client_seq += 1
        return self._client_seq - before

    def _attempt_limits_s(self) -> Iterator[float]:
        deadline = self._monotonic_ns() + round(self._timeout_s * 1e9)
        attempt_s = ATTEMPT_S
        while self._monotonic_ns() < deadline:
            yield attempt_s
            self._sleep(attempt_s * PAUSE_OF_ATTEMPT)
            attempt_s = min(2 * attempt_s, ATTEMPT_MAX_S)

    def _read_once(self, request: link.Request, answer: type[_T], timeout_s: float) -> _T | None:
        """Like `_ask_leader`, but a follower serves a large read if one is available."""
        if not is_large(request) or len(self._asks.node_ids) == 1:
            try:
                return self._ask_leader(request, answer, timeout_s)
            except RequestRefused:
                # The leader's event log can be damaged while a follower's is intact.
                if not isinstance(request, link.ReplayEvents):
                    raise
        for_follower = request
        if isinstance(request, link.Read) and request.linearizable:
            confirmation = link.GetDirectory(request.min_index, linearizable=True, wanted=SETTINGS)
            confirmed = self._ask_leader(confirmation, views.Directory, timeout_s)
            if confirmed is None:
                return None
            for_follower = msgspec.structs.replace(
                request, min_index=confirmed.applied_index, linearizable=False
            )
        leader = self._ask_leader(link.GetStatus(), link.Status, timeout_s)
        if leader is None:
            return None
        if not leader.accepting and (successor := leading(self._asks)) is not None:
            leader, self._leader = successor, successor.node_id
        found = self._followers.read(for_follower, answer, leader)
        return self._ask_leader(request, answer, timeout_s) if found is None else found

    def _ask_leader(self, request: link.Request, answer: type[_T], timeout_s: float) -> _T | None:
        """Send a request to the leader; None: there is none now. Raises: RequestRefused."""
        if self._leader is None:
            status = leading(self._asks)
            if status is None:
                return None
            self._leader = status.node_id
        try:
            return self._asks.ask(self._leader, request, answer, timeout_s)
        except NoAnswer:
            self._leader = None
        except NotTheLeader as error:
            self._leader = error.leader_id if error.leader_id in self._asks.node_ids else None
        return None

    def _submit(self, request: link.Submit, attempt_s: float) -> Event | None:
        """Send the command to the leader once; None: no event came back."""
        try:
            outcome = self._ask_leader(request, link.Outcome, attempt_s)
        except RequestRefused as error:
            # Too late, too full, or a void epoch: the same command may be sent again.
            self._refusal = str(error)
            return None
        if outcome is None:
            return None
        event = unpack_event(outcome.record)
        self._log_ahead_ns = event.timestamp_ns - self._monotonic_ns()
        return event

    def _outcome(self, event: Event) -> Event | None:
        """The command's outcome: `event` itself, or the one found in the session's stream."""
        number = (event.session_id, event.conn_epoch, event.client_seq)
        if number != (self._session_id, self._epoch, self._client_seq):
            return None
        match event.kind:
            case EventKind.ADMIN_APPLIED | EventKind.ADMIN_REJECTED:
                return event
            case EventKind.ALREADY_APPLIED if self._leader is not None:
                try:
                    return self._find_outcome_in_stream(self._leader, 0)
                except (NoAnswer, NotTheLeader, RequestRefused):
                    return None  # the next attempt gets the same answer
            case EventKind.COMMAND_EXPIRED:  # it had no effect: send it again
                self._refusal = "the command expired before it reached the log"
        return None

    def _outcome_if_void(self) -> Event | None:
        """Look for the outcome when the session's epoch is void, which may be why no answer came.

        An epoch that is void stays so (a login begins a new one). So the session's stream has the
        command's outcome by now, or it never will.
        """
        node_id = self._leader
        if node_id is None:
            return None
        try:
            request = link.GetDirectory(wanted=RowSelection(session_ids=(self._session_id,)))
            directory = self._asks.ask(node_id, request, views.Directory, ATTEMPT_MAX_S)
            session = next(s for s in directory.sessions if s.session_id == self._session_id)
            is_superseded = session.conn_epoch > self._epoch
            if session.conn_epoch < self._epoch or (not is_superseded and session.is_logged_in):
                return None
            found = self._find_outcome_in_stream(node_id, directory.applied_index)
        except (NoAnswer, NotTheLeader, RequestRefused):
            return None
        if found is None and is_superseded:
            raise AdminRejected(
                what="another administrator logged in, and this command is not among today's"
                " applied commands",
                why="the venue has one administrator session, and a new login ends the previous"
                " one",
                do="check the state with `oms admin show`, and repeat the command if it is still"
                " needed",
                read=_READ,
            )
        if found is None:  # logged out, as happens after a change of leader
            self.login()
            self._client_seq = 1
        return found

    def _find_outcome_in_stream(self, node_id: str, min_index: int) -> Event | None:
        from_out_seq = 1
        while True:
            request = link.ReplaySession(self._session_id, from_out_seq)
            records = self._asks.ask(node_id, request, link.Records, ATTEMPT_MAX_S)
            if records.applied_index < min_index:
                raise NoAnswer(f"{node_id} reported a lower applied index than before")
            events = unpack_stream(records.data)
            for event in events:
                if (event.conn_epoch, event.client_seq) == (self._epoch, self._client_seq) and (
                    event.kind in {EventKind.ADMIN_APPLIED, EventKind.ADMIN_REJECTED}
                ):
                    return event
            if records.is_end or not events:
                return None
            from_out_seq = events[-1].out_seq + 1

    def _raise_if_refused(self, command: AdminCommand, event: Event) -> Event:
        if event.kind == EventKind.ADMIN_APPLIED:
            return event
        reason = RejectReason(event.reason)
        table = full_table_of(command, reason)
        refused = AdminRejected(
            what=f"the venue rejected the command {type(command).__name__}",
            why=self._explain(command, reason, field_at(event.qty, event.bad_field)),
            do=f"{raising_hint(table)}; the command had no effect"
            if table
            else "correct the command and run it again; it had no effect",
            read=CAPACITY_PAGE if table else _READ,
        )
        refused.reason = reason
        raise refused

    def _explain(self, command: AdminCommand, reason: RejectReason, field: str) -> str:
        """Put the refusal into words with the venue's present state; without one only the code."""
        directory = account = None
        if self._leader is not None:
            with contextlib.suppress(NoAnswer, NotTheLeader, RequestRefused):
                node_id = self._leader
                directory = self._read_once(link.GetDirectory(), views.Directory, ATTEMPT_MAX_S)
                if directory is not None and reason is RejectReason.AMOUNT_UNAVAILABLE:
                    request = link.GetAccount(payer(command))
                    account = self._asks.ask(node_id, request, views.AccountView, ATTEMPT_MAX_S)
        return explain(command, reason, directory, account, field)

    def _unavailable(self, what: str, state: str) -> AdminUnavailable:
        return AdminUnavailable(
            what=f"cannot {what}",
            why=f"{self._refusal or 'no leader responded'} (tried for {self._timeout_s:.0f} s);"
            f" {state}",
            do="run `oms cluster health` to find the cause",
            read=_READ,
        )
