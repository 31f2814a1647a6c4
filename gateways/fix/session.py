"""A client's FIX connection: takes bytes and events, returns actions.

Called by `gateways/tcp/connection.py`, which does what the actions say. Pure: no socket, no clock.
Every message that takes a number of ours, heartbeats and rejects among them, is an event in the
session's stream in the log, and its number is the message's: so a ResendRequest is a replay, at any
gateway and after any crash. The log also has the client's next number. Promises: no number is sent
twice with different messages; whatever a client sends, others are not affected.

    state        first Logon    later messages
    WAIT_LOGON   credentials    close
    CHECKING     close          held                 password, then Login in the log
    LIVE         with 141=Y:    by number            handled by `conversation.py`
                 CHECKING
    LEAVING      ignored        ignored              until our Logout is sent, or confirmed
"""

from enum import IntEnum, unique
from typing import Final

from oms import bounds
from oms.gateways.fix.awaited_logout import AwaitedLogout
from oms.gateways.fix.conversation import Conversation, Now
from oms.gateways.fix.first_logon import logon_problem
from oms.gateways.fix.inbound import Inbound
from oms.gateways.fix.logon import Shared, Terms, password_of, terms_of
from oms.gateways.fix.opening import OLD_NUMBERS, Ending, OpeningWatch
from oms.gateways.fix.outbound import Outbound
from oms.gateways.fix.proposal import Proposal, asks_to_begin_anew, refuse_version
from oms.gateways.fix.pulse import Due, Pulse
from oms.gateways.fix.texts import CURRENT, wording_at
from oms.gateways.fix.translate import Fields, Translator
from oms.gateways.fix.versions import SUPPORTED
from oms.gateways.hooks import NO_HOOKS, Hooks
from oms.gateways.session_stream import BrokenStream, SessionStream
from oms.gateways.tcp import actions as tcp
from oms.gateways.tcp.actions import Action, CheckPassword, Close, ResumeReading, StartLogin
from oms.gateways.tcp.held import Held
from oms.messages.enums import LogoutOption, Opening
from oms.messages.link import Orders
from oms.messages.views import OrderView
from oms.venue.link.directory import NOBODY, DirectoryIndex
from oms.venue.link.window import Farewell, LoggedIn
from oms.wire.errors import ProtocolError
from oms.wire.fix import Field, Framer, parse
from oms.wire.fix_values import NS

MESSAGE_BYTES_MAX: Final = 8192
LOGON_BEFORE_NS: Final = 10_000_000_000  # from connecting to a complete Logon
DECIDE_BEFORE_NS: Final = 15_000_000_000  # from the Logon to its answer
LEAVE_WITHIN_NS: Final = 2_000_000_000  # from our Logout to the end
# At its daily reset, an engine sends a Logout, discards what arrives, and disconnects. Our Logout
# waits for that, so that it confirms no such report. Engines wait two seconds for the answer.
LINGER_NS: Final = 500_000_000
NEW_DAY: Final = "a new trading day has started"


@unique
class State(IntEnum):
    """The states of a connection, as above."""

    WAIT_LOGON = 0
    CHECKING = 1
    LIVE = 2
    LEAVING = 3
    CLOSED = 4


class Session(tcp.Session):
    """See the module's header; `tcp.Session` describes the calls."""

    def __init__(
        self, directory: DirectoryIndex, now_ns: int, *, comp_id: bytes, shared: Shared
    ) -> None:
        self.state = State.WAIT_LOGON
        self.session_id = 0
        self.user = ""
        self._comp_id = comp_id
        self._shared = shared
        self._directory = directory
        self._framer = Framer(MESSAGE_BYTES_MAX)
        self._credentials = NOBODY
        self._logon: Fields = {}
        self._held = Held()
        self._since_ns = now_ns
        self._now = Now(now_ns, 0, 0)
        self._pulse = Pulse(0, now_ns)
        self._terms = Terms()
        self._hooks = NO_HOOKS
        self._linked_orders: list[OrderView] = []  # They are from a list that is arriving.
        self._awaited: AwaitedLogout | None = None
        self._return_by_ns = 0  # After the daily logout, cancel on disconnect waits until then.
        self._opening = OpeningWatch(0, has_first_gap=False, now_ns=now_ns)
        self._logout_options = LogoutOption(0)
        self._last_words: list[Action] = []  # They end with our Logout, and wait for LINGER_NS.
        self.conversation: Conversation | None = None  # from the login on

    @property
    def is_closed(self) -> bool:
        return self.state is State.CLOSED

    @property
    def _is_stream_over(self) -> bool:
        return self._return_by_ns > 0 and self._awaited is None

    @property
    def _is_scripted(self) -> bool:
        """Such a client expects exact numbers, and is not asked to confirm its reports."""
        return self._terms.begins_anew and not self._terms.repeats_reports

    def _set_time(self, now_ns: int, not_after_ns: int) -> None:
        clock_ns = not_after_ns - bounds.COMMAND_TTL_NS - self._shared.log_ahead_ns()
        self._now = Now(now_ns, clock_ns, not_after_ns)
        if self.conversation is not None:
            self.conversation.now = self._now

    # ---- from the client

    def receive(self, data: bytes, now_ns: int, not_after_ns: int) -> list[Action]:
        actions: list[Action] = []
        self._pulse.hear(now_ns)
        self._set_time(now_ns, not_after_ns)

        def take_plain(data: bytes, at: int) -> int:
            if self.conversation is None or self.state is not State.LIVE:
                return at
            return self.conversation.take_plain(data, at, actions)

        try:
            for message in self._framer.receive(data, take_plain):
                self._take_message(message, actions)
                if self.state is State.CLOSED:
                    break
        except ProtocolError as error:
            self._leave(actions, str(error))
        if self.state is State.WAIT_LOGON and self._framer.garbled:
            self._close(actions, "the received data is not a valid FIX message", is_fault=True)
        if self.conversation is not None:
            self.conversation.note_handled()
        return actions

    def _take_message(self, message: bytes, actions: list[Action]) -> None:
        conversation = self.conversation
        if conversation is not None and self._is_stream_over:
            self._take_after_day(conversation.outbound, message, actions)
            return
        if self.state is State.CHECKING or (conversation is not None and conversation.is_waiting):
            self._held.add(message, actions)
            return
        if conversation is not None and self._awaited is not None:
            self._awaited.take(parse(message) or [], actions)
            self._follow(conversation, actions)
            return
        if conversation is not None and not conversation.listens:
            return
        fields = parse(message)
        if fields is None or fields[2][0] != b"35":
            self._framer.garbled += 1
        elif conversation is None:
            self._log_on(fields, actions)
        elif not self._opening.is_watching or self._watch_opening(conversation, fields, actions):
            logon = conversation.receive(fields, actions)
            if self._opening.is_tentative and conversation.inbound.expected > 1:
                self._accept_opening(conversation, actions)
            if logon is not None:
                self._logon = logon
                self._start_login(self._now.now_ns, actions)
            self._follow(conversation, actions)

    def _watch_opening(
        self, conversation: Conversation, fields: list[Field], actions: list[Action]
    ) -> bool:
        """Return whether the connection stays open."""
        ending = self._opening.take(dict(fields), conversation.outbound.receipts)
        if ending is None:
            conversation.release(actions)
        else:
            self._end_opening(ending, actions)
        return ending is None

    def _accept_opening(self, conversation: Conversation, actions: list[Action]) -> None:
        """The client has begun to fill the gap. A Heartbeat puts its number into the log."""
        self._opening.is_tentative = False
        self._logout_options |= LogoutOption.HAS_BEGUN
        if not conversation.is_leaving:
            conversation.beat(actions)

    def _end_opening(self, ending: Ending, actions: list[Action]) -> None:
        self._opening.is_tentative = False
        self._logout_options |= ending.options
        self._close(actions, ending.reason, is_fault=ending.reason == OLD_NUMBERS)

    def _leave(self, actions: list[Action], reason: str) -> None:
        """The client has sent something unreadable: log out, or close."""
        is_open = self.state in {State.LIVE, State.LEAVING} and not self._return_by_ns
        if is_open and self.conversation is not None:
            self.conversation.leave(actions, reason)
            self._follow(self.conversation, actions)
        else:
            self._close(actions, reason, is_fault=True)

    def _follow(self, conversation: Conversation, actions: list[Action]) -> None:
        """End the connection when its conversation ends."""
        if conversation.is_leaving and self.state is State.LIVE:
            self.state = State.LEAVING
            self._since_ns = self._now.now_ns
        if conversation.is_over and not self._last_words:
            self._close(actions, "logged out")

    def _finish(self, conversation: Conversation, actions: list[Action]) -> None:
        """`actions` end with our Logout."""
        is_confirming = conversation.has_client_left and conversation.needs_confirmations
        is_needed = conversation.outbound.receipts.has_unconfirmed_reports and not self._is_scripted
        if is_confirming and is_needed:
            self._last_words = [one for one in actions if isinstance(one, bytes)]
        if self._last_words and not self.is_closed:
            actions.clear()
        else:
            self._close(actions, "logged out")

    # ---- the logon's way through password and log

    def _log_on(self, fields: list[Field], actions: list[Action]) -> None:
        """Check the first message. Before the login, any mistake closes the connection."""
        logon = dict(fields)
        dictionary = self._shared.dictionaries.get(logon[b"8"])
        if dictionary is None or logon.get(b"35") != b"A":
            if refusal := refuse_version(logon, self._now.log_ns):
                actions.append(refusal)
            self._close(actions, f"the first message must be a {SUPPORTED} Logon")
            return
        credentials = self._shared.senders.credentials(logon, self._directory)
        terms = terms_of(credentials.session_id, self._directory)
        if problem := logon_problem(fields, dictionary, terms, self._comp_id, self._now.log_ns):
            self._close(actions, problem)
            return
        self._logon = logon
        self.user = self._shared.senders.user(logon, self._directory)
        self._credentials = credentials
        self.state = State.CHECKING
        self._since_ns = self._now.now_ns
        if self._shared.senders.needs_password(logon, self._directory):
            actions.append(CheckPassword(password_of(logon), credentials))
        else:
            actions += self.password_checked(is_right=True, now_ns=self._now.now_ns)

    def login_delayed(self, now_ns: int) -> None:
        self._since_ns = now_ns

    def password_checked(self, *, is_right: bool, now_ns: int) -> list[Action]:
        actions: list[Action] = []
        if self.state is not State.CHECKING:
            return actions
        is_let_in = is_right and self._credentials != NOBODY
        credentials = self._shared.senders.credentials(self._logon, self._directory)
        if not is_let_in and credentials != self._credentials:
            self._credentials = credentials  # the user was added, or changed, a moment ago
            actions.append(CheckPassword(password_of(self._logon), credentials))
        elif not is_let_in:
            self._close(actions, self._shared.senders.why_refused(self._logon, self._directory))
        elif self._shared.is_in_use(self._credentials.session_id, now_ns):
            self._close(actions, "the session is in use by another active connection")
        else:
            self.session_id = self._credentials.session_id
            self._terms = terms_of(self.session_id, self._directory)
            self._start_login(now_ns, actions)
        return actions

    @property
    def _proposal(self) -> Proposal:
        return Proposal.of(
            self._logon, self._terms.version, always_begins_anew=self._terms.begins_anew
        )

    def _start_login(self, now_ns: int, actions: list[Action]) -> None:
        """Send the login to the log. If the Logon will be refused, it does not reset numbers."""
        proposal = self._proposal
        options = proposal.login_options(is_valid=not proposal.wrong_terms(CURRENT.logon))
        self._since_ns = now_ns
        self.state = State.CHECKING
        actions.append(StartLogin(self.session_id, proposal.number, options))

    def logged_in(self, login: LoggedIn, now_ns: int, not_after_ns: int) -> list[Action]:
        """The log has the login: answer the Logon, under the number that the log gave the login."""
        actions: list[Action] = []
        if self.state is not State.CHECKING:
            return actions
        self._set_time(now_ns, not_after_ns)
        outbound = Outbound(
            login, self._directory, session_id=self.session_id,
            head=(self._logon[b"8"], self._comp_id, self._logon[b"49"]),
            time_digits=self._terms.time_digits, unnamed=self._shared.unnamed,
            security_ids=self._shared.listing.reported(self._logon[b"8"]),
        )  # fmt: skip
        outbound.pending.hooks = self._hooks
        proposal = self._proposal
        expected = login.client_msg_seq + 1
        texts = wording_at(login.timestamp_ns, self._directory.views).logon
        self.conversation = None  # It belongs to the login before a reset.
        has_first_gap = expected == 1 < proposal.number and not proposal.always_begins_anew
        self._opening = OpeningWatch(login.opening, has_first_gap=has_first_gap, now_ns=now_ns)
        if proposal.is_unanswered(texts, login.opening):
            too_low = texts.number_too_low.format(expected=expected, number=proposal.number)
            reason = f"Logon rejected: {proposal.wrong_terms(texts) or too_low}"
            self._end_opening(Ending(reason, LogoutOption.UNUSED), actions)
            return actions
        msg_type, body = proposal.answer(
            texts, expected=expected, next_number=outbound.logon_number, opening=login.opening
        )
        actions.append(outbound.answer(msg_type, body, self._now.log_ns))
        if msg_type == b"5":
            self._close(actions, f"Logon rejected: {dict(body)[b'58'].decode()}")
            return actions
        self._pulse = Pulse(proposal.heartbeat_s, now_ns)
        self.conversation = self._converse(login, outbound, proposal, actions)
        self.state = State.LIVE
        self._shared.logged_on[self.session_id] = self
        self._receive_held(actions)
        return actions

    def _converse(
        self, login: LoggedIn, outbound: Outbound, proposal: Proposal, actions: list[Action]
    ) -> Conversation:
        """Begin the conversation. What is missing on either side is requested or sent again."""
        expected, wanted = login.client_msg_seq + 1, proposal.next_expected
        is_ahead = proposal.number > expected
        conversation = Conversation(
            self._logon,
            dictionary=self._shared.dictionaries[self._logon[b"8"]],
            translator=Translator(
                session_id=self.session_id,
                conn_epoch=login.conn_epoch,
                default_account_id=self._credentials.default_account_id,
                names=self._directory,
                day_began_ns=self._day_began_ns(login),
                unnamed=self._shared.unnamed,
                listing=self._shared.listing,
                label=self._shared.dictionaries[self._logon[b"8"]].label,
            ),
            inbound=Inbound(expected, proposal.number) if is_ahead else Inbound(expected + 1),
            outbound=outbound,
            terms=self._terms,
            asked_for=expected,
            now=self._now,
            paths=self._shared.paths,
        )
        if self._opening.holds_reports(self._now.now_ns):
            conversation.held_replays = []
        elif is_ahead and not wanted:
            conversation.ask_for_missing(actions)
        if 0 < wanted < outbound.logon_number:
            outbound.send_again(wanted, outbound.logon_number - 1)
            conversation.fetch_events(actions)
        return conversation

    def _day_began_ns(self, login: LoggedIn) -> int:
        """A request that was first sent before this time of the client's clock is too late."""
        if login.day_began_s:
            return login.day_began_s * NS - self._shared.log_ahead_ns()
        # Numbers may have restarted since midnight; a day may begin the evening before.
        return min(login.midnight_ns, login.began_ns or login.midnight_ns)

    def _receive_held(self, actions: list[Action]) -> None:
        actions.append(ResumeReading())  # Reading pauses again if the messages are held again.
        for message in self._held.take():
            self._take_message(message, actions)
            if self.state is State.CLOSED:
                return

    def _resume(self, conversation: Conversation, actions: list[Action]) -> None:
        """Continue with the client's messages, if one of them has waited for the venue."""
        if conversation.is_waiting and self.state is State.LIVE and conversation.resume(actions):
            self._follow(conversation, actions)
            self._receive_held(actions)

    # ---- from the venue

    def deliver_run(self, data: bytes, start: int, end: int) -> tuple[list[bytes], int]:
        if self.conversation is None or self.state is State.CLOSED or self._last_words:
            return [], start
        return self.conversation.outbound.deliver_run(data, start, end, self._now.log_ns)

    def deliver(self, data: bytes, offset: int, out_seq: int) -> list[Action]:
        conversation = self.conversation
        if conversation is None or self.is_closed or self._last_words:
            return []
        actions: list[Action] = []
        try:
            actions += conversation.outbound.deliver(data, offset, out_seq, self._now.log_ns)
        except BrokenStream as error:
            self._close(actions, str(error), is_fault=True)
        if conversation.outbound.must_fetch:
            conversation.fetch_events(actions)
        if conversation.is_over:
            self._finish(conversation, actions)
        self._resume(conversation, actions)
        return actions

    def current_stream(self) -> SessionStream | None:
        return None if self.conversation is None else self.conversation.outbound.stream

    def replayed(self, records: bytes) -> list[Action]:
        conversation = self.conversation
        if conversation is None or self.is_closed or self._is_stream_over or self._last_words:
            return []
        actions: list[Action] = []
        try:
            actions += conversation.outbound.replayed(records, self._now.log_ns)
        except BrokenStream as error:
            self._close(actions, str(error), is_fault=True)
            return actions
        conversation.fetch_events(actions)
        is_complete = conversation.outbound.stream.is_live
        if is_complete and self.state is State.LIVE and self._terms.repeats_reports:
            self._ask_for_confirmation(conversation, self._now.now_ns, actions)
        if conversation.is_over:
            self._finish(conversation, actions)
        self._resume(conversation, actions)
        return actions

    def take_listed(self, orders: list[OrderView]) -> None:
        self._linked_orders += [order for order in orders if order.link_id]

    def orders_listed(self, found: Orders) -> list[Action]:
        actions: list[Action] = []
        orders, self._linked_orders = self._linked_orders + found.orders, []
        if self.conversation is not None and self.state is State.LIVE:
            self.conversation.orders_listed(orders, actions)
            self._resume(self.conversation, actions)
        return actions

    def voided(self, reason: str) -> list[Action]:
        actions: list[Action] = []
        self._close(actions, reason)
        return actions

    def use_directory(self, directory: DirectoryIndex) -> None:
        self._directory = directory
        if self.conversation is not None:
            self.conversation.use_names(directory)

    def use_hooks(self, hooks: Hooks) -> None:
        self._hooks = hooks

    def begin_logout(self, now_ns: int) -> list[Action]:
        actions: list[Action] = []
        if self.state is State.LIVE and self.conversation is not None:
            self._set_time(now_ns, self._now.not_after_ns + now_ns - self._now.now_ns)
            self._awaited = AwaitedLogout(self.conversation, actions)
            self._follow(self.conversation, actions)
        return actions

    def sent(self, now_ns: int) -> None:
        self._pulse.speak(now_ns)

    def reading_paused(self, *, is_paused: bool, now_ns: int) -> None:
        self._pulse.pause(now_ns, is_paused=is_paused)

    def is_heard(self, now_ns: int) -> bool:
        return self.state is not State.CLOSED and self._pulse.is_heard(now_ns)

    def tick(self, now_ns: int) -> list[Action]:
        actions: list[Action] = []
        waited_ns = now_ns - self._since_ns
        if self.state is State.WAIT_LOGON and waited_ns >= LOGON_BEFORE_NS:
            self._close(actions, "timed out waiting for a Logon", is_fault=True)
        elif self.state is State.CHECKING and waited_ns >= DECIDE_BEFORE_NS:
            self._close(actions, "timed out waiting for the venue to commit the login")
        elif self.state is State.LEAVING and self._last_words and waited_ns >= LINGER_NS:
            actions, self._last_words = self._last_words, []
            self._close(actions, "logged out")
        elif self.state is State.LEAVING and waited_ns >= LEAVE_WITHIN_NS:
            self._set_time(now_ns, self._now.not_after_ns + now_ns - self._now.now_ns)
            self._close(actions, "logged out")
        elif self.state is State.LIVE and self.conversation is not None:
            self._tick_live(self.conversation, now_ns, actions)
        return actions

    def _tick_live(self, conversation: Conversation, now_ns: int, actions: list[Action]) -> None:
        self._set_time(now_ns, self._now.not_after_ns + now_ns - self._now.now_ns)
        if conversation.outbound.trading_date != self._directory.trading_date:
            self._end_day(conversation, now_ns, actions)
            return
        if self._opening.holds_reports(now_ns):
            return
        conversation.release(actions)
        if conversation.is_waiting and now_ns - conversation.waiting_since_ns >= DECIDE_BEFORE_NS:
            self._close(actions, "timed out waiting for the venue to list the session's orders")
            return
        due = self._pulse.due(now_ns)
        if due is Due.END:
            self._close(actions, "heartbeat timeout: no data received from the client")
        elif due is Due.TEST_REQUEST:
            conversation.beat(actions, b"TEST")
        elif due is Due.HEARTBEAT:
            conversation.beat(actions)
        elif conversation.needs_confirmations:
            self._ask_for_confirmation(conversation, now_ns, actions)
        conversation.tick(actions)

    def _ask_for_confirmation(
        self, conversation: Conversation, now_ns: int, actions: list[Action]
    ) -> None:
        outbound, receipts = conversation.outbound, conversation.outbound.receipts
        if outbound.is_resending or self._is_scripted:
            return
        is_rare = not self._terms.repeats_reports
        if (outbound.has_sent_carried and not is_rare) or (
            receipts.has_unconfirmed_reports
            and self._pulse.take_confirmation_turn(now_ns, is_rare=is_rare)
        ):
            conversation.beat(actions, receipts.begin_test(outbound.sent_up_to))
        elif receipts.is_logging_urgent:
            conversation.beat(actions)

    def _end_day(self, conversation: Conversation, now_ns: int, actions: list[Action]) -> None:
        """Send the daily Logout, and wait for a response that confirms reports or has a number."""
        outbound = conversation.outbound
        self._return_by_ns = now_ns + self._pulse.patience_ns
        if Opening.CONTINUES in self._opening.flags:
            self._awaited = AwaitedLogout(
                conversation, actions, "the trading day is over: log on again"
            )
            self._follow(conversation, actions)
            self._shared.forget(self.session_id, self)
            return
        actions.append(outbound.end_day(self._now.log_ns))
        is_awaited = conversation.needs_confirmations and outbound.receipts.has_unconfirmed_reports
        if is_awaited and not outbound.is_resending:
            self.state, self._since_ns = State.LEAVING, now_ns
            self._shared.forget(self.session_id, self)
        else:
            self._close(actions, NEW_DAY)

    def _take_after_day(self, outbound: Outbound, message: bytes, actions: list[Action]) -> None:
        """A Logout confirms the day's messages, unless a ResendRequest has come first."""
        msg_type = dict(parse(message) or ()).get(b"35")
        if msg_type == b"5":
            outbound.receipts.confirm(outbound.sent_up_to)
        if msg_type in {b"2", b"5"}:
            self._close(actions, NEW_DAY)

    def _close(self, actions: list[Action], reason: str, *, is_fault: bool = False) -> None:
        if self.state is not State.CLOSED:
            self.state = State.CLOSED
            self._shared.forget(self.session_id, self)
            if self._opening.is_tentative and not asks_to_begin_anew(self._logon):
                reason = f"{reason}; if this repeats, {OLD_NUMBERS}"
            actions.append(Close(reason, is_fault, self._farewell()))

    def _farewell(self) -> Farewell:
        conversation, options = self.conversation, self._logout_options
        is_tentative = self._opening.is_tentative
        if conversation is None or (
            is_tentative and not conversation.outbound.receipts.has_new_reports
        ):
            return Farewell(options=int(options | LogoutOption.UNUSED))
        outbound = conversation.outbound
        is_unread = outbound.is_resending or is_tentative or self._last_words
        if conversation.has_client_left and conversation.is_over and not is_unread:
            outbound.receipts.confirm(outbound.logout_number)
        marks, is_incomplete = outbound.receipts.final(
            outbound.sent_up_to, repeats=self._terms.repeats_reports
        )
        options |= LogoutOption.HAS_MARKS | (LogoutOption.INCOMPLETE if is_incomplete else 0)
        return Farewell(
            msg_seq=conversation.last_handled,
            options=int(options),
            grace_ms=max(self._return_by_ns - self._now.now_ns, 0) // 1_000_000,
            marks=marks,
        )
