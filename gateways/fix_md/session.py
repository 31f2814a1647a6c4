"""A client's connection to the FIX market data gateway: takes bytes and time, returns actions.

Called by `server.py`. Pure but for the market that it reads. The client is authenticated as for
order entry, but no login reaches the log, so it disturbs no other connection of the same user.
Promises: messages are generated only in `publish`, which the server calls while the client keeps
up; a call generates a limited amount; no more than INBOX_BYTES_MAX and one read wait here.
"""

from collections import deque
from collections.abc import Callable, Iterator
from typing import Final

from oms import bounds
from oms.config.fix import FixSettings
from oms.gateways.fix.dictionary import load
from oms.gateways.fix.first_logon import logon_problem
from oms.gateways.fix.listing import Listing
from oms.gateways.fix.logon import password_of, terms_of
from oms.gateways.fix.proposal import refuse_version
from oms.gateways.fix.pulse import Due, Pulse
from oms.gateways.fix.senders import Senders
from oms.gateways.fix.session import LOGON_BEFORE_NS, MESSAGE_BYTES_MAX
from oms.gateways.fix.versions import SUPPORTED, VERSIONS
from oms.gateways.fix_md.bodies import Body
from oms.gateways.fix_md.conversation import Conversation
from oms.gateways.fix_md.feeds import FellBehind
from oms.gateways.fix_md.market import Market
from oms.gateways.fix_md.request_fields import Fields
from oms.gateways.fix_md.requests import Requests
from oms.gateways.tcp import actions as tcp
from oms.gateways.tcp.actions import Action, CheckPassword, Close, PauseReading, ResumeReading
from oms.venue.link.directory import NOBODY, DirectoryIndex
from oms.venue.link.window import LoggedIn
from oms.wire.errors import ProtocolError
from oms.wire.fix import Framer, parse

INBOX_BYTES_MAX: Final = 1 << 16  # With more unhandled messages, the socket is not read.
TURN_BYTES: Final = 1 << 15  # `publish` returns after this many bytes,
TURN_STEPS: Final = 256  # or after this many messages, requests and feeds.
CHECK_BEFORE_NS: Final = 15_000_000_000  # from the Logon to the result of the password check
_TIME_DIGITS: Final = 3  # unless the session has its own setting
TOO_SLOW: Final = "the client is reading too slowly, so it would miss trades"


class Shared:
    """What all connections of a gateway share. `settings` is the venue's `fix.toml`."""

    def __init__(self, settings: FixSettings, comp_id: str, market: Market) -> None:
        self.comp_id = comp_id.encode()
        self.market = market
        self.log_ahead_ns: Callable[[], int] = lambda: 0  # The log's time minus the leader's clock.
        self.has_update_time = settings.last_update_time
        self.listing = Listing(settings)
        self.senders = Senders(settings, for_market_data=True)
        self.dictionaries = {
            begin_string: load(version.name.lower(), settings.fields, market_data=True)
            for begin_string, version in VERSIONS.items()
        }


class Session(tcp.Session):
    """See the module's header; `tcp.Session` describes the calls."""

    def __init__(self, directory: DirectoryIndex, now_ns: int, *, shared: Shared) -> None:
        self.session_id = 0
        self.user = ""
        self._shared = shared
        self._directory = directory
        self._framer = Framer(MESSAGE_BYTES_MAX)
        self._is_closed = False
        self._since_ns = now_ns
        self._wall_offset_ns = 0  # from monotonic time to the venue's time
        self._logon: Fields = {}
        self._credentials = NOBODY
        self._pulse = Pulse(0, now_ns)
        self._conversation: Conversation | None = None  # after the password check
        self._inbox: deque[tuple[bytes, int]] = deque()  # with the venue's time of arrival
        self._inbox_bytes = 0
        self._is_paused = False
        self._response: Iterator[Body] | None = None  # the rest of a response or an update

    @property
    def is_closed(self) -> bool:
        return self._is_closed

    @property
    def has_work(self) -> bool:
        """Whether `publish` has anything to do."""
        if self._is_closed or self._conversation is None:
            return False
        is_due = self._conversation.requests.subscriptions.has_due
        return is_due or self._response is not None or bool(self._inbox)

    def receive(self, data: bytes, now_ns: int, not_after_ns: int) -> list[Action]:
        actions: list[Action] = []
        if self._is_closed:
            return actions
        wall_ns = not_after_ns - bounds.COMMAND_TTL_NS - self._shared.log_ahead_ns()
        self._wall_offset_ns = wall_ns - now_ns
        self._pulse.hear(now_ns)
        try:
            for message in self._framer.receive(data):
                if self._logon:
                    self._inbox.append((message, wall_ns))
                    self._inbox_bytes += len(message)
                elif not self._is_closed:
                    self._log_on(message, now_ns, actions)
        except ProtocolError as error:
            self._end(actions, str(error), is_fault=True)
        if not self._logon and self._framer.garbled:
            self._close(actions, "the received data is not a valid FIX message", is_fault=True)
        self._update_reading(actions)
        return actions

    def _update_reading(self, actions: list[Action]) -> None:
        is_full = self._inbox_bytes > INBOX_BYTES_MAX
        if is_full != self._is_paused and not self._is_closed:
            self._is_paused = is_full
            actions.append(PauseReading() if is_full else ResumeReading())

    # ---- the Logon

    def _log_on(self, message: bytes, now_ns: int, actions: list[Action]) -> None:
        shared, wall_ns = self._shared, now_ns + self._wall_offset_ns
        fields = parse(message)
        if fields is None or fields[2][0] != b"35":
            self._framer.garbled += 1
            return
        logon = dict(fields)
        dictionary = shared.dictionaries.get(logon[b"8"])
        if dictionary is None or logon[b"35"] != b"A":
            if refusal := refuse_version(logon, wall_ns):
                actions.append(refusal)
            self._close(actions, f"the first message must be a {SUPPORTED} Logon")
            return
        credentials = shared.senders.credentials(logon, self._directory)
        terms = terms_of(credentials.session_id, self._directory)
        if problem := logon_problem(fields, dictionary, terms, shared.comp_id, wall_ns):
            self._close(actions, problem)
            return
        self._logon, self._credentials, self._since_ns = logon, credentials, now_ns
        self.user = shared.senders.user(logon, self._directory)
        if shared.senders.needs_password(logon, self._directory):
            actions.append(CheckPassword(password_of(logon), credentials))
        else:
            actions += self.password_checked(is_right=True, now_ns=now_ns)

    def login_delayed(self, now_ns: int) -> None:
        self._since_ns = now_ns

    def password_checked(self, *, is_right: bool, now_ns: int) -> list[Action]:
        actions: list[Action] = []
        if self._is_closed:
            return actions
        credentials = self._shared.senders.credentials(self._logon, self._directory)
        if is_right and self._credentials != NOBODY:
            self._begin(now_ns, actions)
        elif credentials != self._credentials:  # The user was added or changed a moment ago.
            self._credentials = credentials
            actions.append(CheckPassword(password_of(self._logon), credentials))
        else:
            self._close(actions, self._shared.senders.why_refused(self._logon, self._directory))
        return actions

    def _begin(self, now_ns: int, actions: list[Action]) -> None:
        shared = self._shared
        terms = terms_of(self._credentials.session_id, self._directory)
        terms = terms._replace(time_digits=terms.time_digits or _TIME_DIGITS)
        dictionary = shared.dictionaries[self._logon[b"8"]]
        requests = Requests(
            dictionary, shared.listing, shared.market, terms.time_digits,
            has_update_time=shared.has_update_time,
        )  # fmt: skip
        wall_ns = now_ns + self._wall_offset_ns
        conversation = Conversation(self._logon, dictionary, terms, requests, wall_ns)
        conversation.log_ahead_ns = self._shared.log_ahead_ns
        actions.append(conversation.write(conversation.answer_logon(self._logon)))
        if conversation.logout_reason is not None:
            self._close(actions, f"Logon rejected: {conversation.logout_reason}")
            return
        self.session_id = self._credentials.session_id
        self._conversation = conversation
        self._pulse = Pulse(conversation.heartbeat_s, now_ns)

    # ---- to the client

    def mark(self, symbols: list[str]) -> None:
        """These instruments may have changed."""
        if self._conversation is not None:
            self._conversation.requests.subscriptions.mark(symbols)

    def use_directory(self, directory: DirectoryIndex) -> None:
        self._directory = directory
        self.mark([""])

    def publish(self, now_ns: int, is_time_up: Callable[[], bool] = bool) -> list[Action]:
        """Continue with the responses to the client's messages, and then with the updates."""
        actions: list[Action] = []
        conversation, written = self._conversation, 0
        if conversation is None:
            return actions
        conversation.wall_ns = now_ns + self._wall_offset_ns
        heartbeat_s = conversation.heartbeat_s
        for _ in range(TURN_STEPS):
            if written >= TURN_BYTES or not self.has_work:
                break
            if (body := self._next_body(conversation)) is not None:
                actions.append(message := conversation.write(body))
                written += len(message)
            if conversation.logout_reason is not None:
                self._close(actions, conversation.logout_reason or "logged out")
            if is_time_up():
                break
        if conversation.heartbeat_s != heartbeat_s:  # A Logon has reset the session.
            self._pulse = Pulse(conversation.heartbeat_s, now_ns)
        self._update_reading(actions)
        return actions

    def _next_body(self, conversation: Conversation) -> Body | None:
        if self._response is None:
            self._response = self._next_response(conversation)
        try:
            body = next(self._response, None)
        except FellBehind:
            return conversation.logout(TOO_SLOW)
        if body is None:
            self._response = None
        return body

    def _next_response(self, conversation: Conversation) -> Iterator[Body]:
        if not self._inbox:
            return conversation.requests.subscriptions.next_update(conversation.log_ns)
        message, received_ns = self._inbox.popleft()
        self._inbox_bytes -= len(message)
        fields = parse(message)
        if fields is None or fields[2][0] != b"35":  # FIX ignores a garbled message.
            return iter(())
        return conversation.receive(fields, received_ns)

    def tick(self, now_ns: int) -> list[Action]:
        actions: list[Action] = []
        waited_ns = now_ns - self._since_ns
        if self._is_closed:
            return actions
        if self._conversation is not None:
            self._tick_live(self._conversation, now_ns, actions)
        elif not self._logon and waited_ns >= LOGON_BEFORE_NS:
            self._close(actions, "timed out waiting for a Logon", is_fault=True)
        elif waited_ns >= CHECK_BEFORE_NS:
            self._close(actions, "timed out waiting for the password check")
        return actions

    def _tick_live(self, conversation: Conversation, now_ns: int, actions: list[Action]) -> None:
        conversation.wall_ns = now_ns + self._wall_offset_ns
        due = self._pulse.due(now_ns)
        if due is Due.END:
            self._close(actions, "heartbeat timeout: no data received from the client")
        elif due is Due.TEST_REQUEST:
            actions.append(conversation.write((b"1", [(b"112", b"TEST")])))
        elif due is Due.HEARTBEAT:
            actions.append(conversation.write((b"0", [])))
        elif (request := conversation.repeated_resend_request()) is not None:
            actions.append(conversation.write(request))

    def sent(self, now_ns: int) -> None:
        self._pulse.speak(now_ns)

    def reading_paused(self, *, is_paused: bool, now_ns: int) -> None:
        """Only a client that does not read causes a pause, so its silence still counts."""

    # ---- the end

    def voided(self, reason: str) -> list[Action]:
        actions: list[Action] = []
        self._end(actions, reason)
        return actions

    def _end(self, actions: list[Action], reason: str, *, is_fault: bool = False) -> None:
        """Close the connection, after a Logout if the client is logged on."""
        if self._conversation is not None and not self._is_closed:
            actions.append(self._conversation.write(self._conversation.logout(reason)))
        self._close(actions, reason, is_fault=is_fault)

    def _close(self, actions: list[Action], reason: str, *, is_fault: bool = False) -> None:
        if not self._is_closed:
            self._is_closed = True
            actions.append(Close(reason, is_fault))

    # ---- The session has no login in the log, so the connection never makes these calls.

    def logged_in(self, login: LoggedIn, now_ns: int, not_after_ns: int) -> list[Action]:
        del login, now_ns, not_after_ns
        raise AssertionError("a market data session does not log in")

    def replayed(self, records: bytes) -> list[Action]:
        del records
        raise AssertionError("a market data session requests no replay")

    def deliver(self, data: bytes, offset: int, out_seq: int) -> list[Action]:
        del data, offset, out_seq
        raise AssertionError("a market data session has no stream")
