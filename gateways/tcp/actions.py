"""The interface between a protocol's session and its TCP connection.

`connection.py` hands a session bytes, events and time, and carries out the actions that it gets
back: bytes to send, commands to submit, and the structs below. A session is pure: it never sees a
socket or a clock.
"""

from typing import Protocol

import msgspec

from oms.gateways.hooks import Hooks
from oms.gateways.session_stream import SessionStream
from oms.messages.commands import OrderCommand
from oms.messages.link import Orders, Records
from oms.messages.views import AccountView, InstrumentView, OrderView
from oms.venue.link.directory import Credentials, DirectoryIndex
from oms.venue.link.window import Farewell, LoggedIn


class CheckPassword(msgspec.Struct, frozen=True, gc=False):
    """Check a password off the loop, then call `password_checked`."""

    password: bytes
    credentials: Credentials


class StartLogin(msgspec.Struct, frozen=True, gc=False):
    """Send a Login for this session to the log, then call `logged_in`. If the client is logged in
    already, first wait until all its commands are decided.
    """

    session_id: int
    msg_seq: int = 0  # the client's own number of its message
    options: int = 0  # LoginOption


class Replay(msgspec.Struct, frozen=True, gc=False):
    """Fetch events of the session's stream of that day from this number on, then call `replayed`.
    `began_ns`: when the stream began, from its login; 0: with the day.
    """

    session_id: int
    from_out_seq: int
    trading_date: int
    began_ns: int = 0


class ReplayPreviousDay(msgspec.Struct, frozen=True, gc=False):
    """Fetch a piece of a stream whose day has ended, then call `previous_day_replayed`."""

    session_id: int
    from_out_seq: int
    trading_date: int


class ListOrders(msgspec.Struct, frozen=True, gc=False):
    """Fetch the session's live orders from a node that has applied this login and this message of
    its stream, then call `orders_listed`.
    """

    session_id: int
    conn_epoch: int
    out_seq: int


class ReadAccount(msgspec.Struct, frozen=True, gc=False):
    """Fetch an account with the effect of all delivered events, then call `account_read`."""

    account_id: int
    unsent: Replay | None = None  # If it is set, the account's place in this stream is needed.


class ReadInstruments(msgspec.Struct, frozen=True, gc=False):
    """Fetch these instruments with their last prices, then call `instruments_read`."""

    instrument_ids: tuple[int, ...]


class PauseReading(msgspec.Struct, frozen=True, gc=False):
    """Stop reading until `ResumeReading`. Meanwhile the end of the connection is not noticed."""


class ResumeReading(msgspec.Struct, frozen=True, gc=False):
    """The login is decided: resume reading."""


class Close(msgspec.Struct, frozen=True, gc=False):
    """Send waiting bytes, close, log the reason; `is_fault`: the client broke the protocol."""

    reason: str
    is_fault: bool = False
    farewell: Farewell | None = None


Action = (
    bytes
    | OrderCommand
    | CheckPassword
    | StartLogin
    | Replay
    | ReplayPreviousDay
    | ListOrders
    | ReadAccount
    | ReadInstruments
    | PauseReading
    | ResumeReading
    | Close
)


class Session(Protocol):
    """The protocol's side of a client's connection; `now_ns` is monotonic."""

    user: str
    session_id: int

    @property
    def is_closed(self) -> bool:
        """Whether the connection is over; then all calls are without effect."""

    def receive(self, data: bytes, now_ns: int, not_after_ns: int) -> list[Action]:
        """Handle bytes from the socket. `not_after_ns`: when the commands made of them expire."""

    def login_delayed(self, now_ns: int) -> None:
        """Restart the login's timeout, because its check waits after earlier failed logins."""
        del now_ns

    def password_checked(self, *, is_right: bool, now_ns: int) -> list[Action]:
        """The answer to CheckPassword. A password is called wrong only after the directory was
        updated, because the user may have changed meanwhile.
        """

    def logged_in(self, login: LoggedIn, now_ns: int, not_after_ns: int) -> list[Action]:
        """The answer to StartLogin."""

    def replayed(self, records: bytes) -> list[Action]:
        """The answer to Replay: at least one record, from the requested number on."""

    def current_stream(self) -> SessionStream | None:
        """Return the login's stream. Without one, a response reaches `replayed` undivided."""
        return None

    def previous_day_replayed(self, piece: Records | None) -> list[Action]:
        """The answer to ReplayPreviousDay. It is None if no reachable node serves that day."""
        del piece
        return []

    def take_listed(self, orders: list[OrderView]) -> None:
        """Take the next orders of the response to ListOrders."""
        del orders

    def orders_listed(self, found: Orders) -> list[Action]:
        """Complete the response to ListOrders. `found` omits what `take_listed` has received."""
        del found
        return []

    def account_read(self, account: AccountView, out_seq: int | None) -> list[Action]:
        """The answer to ReadAccount, which most protocols never return."""
        del account, out_seq
        return []

    def instruments_read(self, instruments: list[InstrumentView]) -> list[Action]:
        """The answer to ReadInstruments, which most protocols never return."""
        del instruments
        return []

    def deliver(self, data: bytes, offset: int, out_seq: int) -> list[Action]:
        """Take the new event at `offset`, number `out_seq` of this session's stream."""

    def deliver_run(self, data: bytes, start: int, end: int) -> tuple[list[bytes], int]:
        """Take many records at once, with events of this and of other sessions. Returns the
        messages to send, and the offset of the first record that was not taken: `deliver` gets the
        rest.
        """
        del data, end
        return [], start

    def voided(self, reason: str) -> list[Action]:
        """The login or the connection has ended."""

    def use_directory(self, directory: DirectoryIndex) -> None:
        """The directory changed."""

    def announce_directory(self) -> list[Action]:
        """Return what the client receives after `use_directory`. Most protocols send nothing."""
        return []

    def use_hooks(self, hooks: Hooks) -> None:
        """Receive the gateway's hooks. Most protocols need nothing but their transport."""
        del hooks

    def begin_logout(self, now_ns: int) -> list[Action]:
        """Carry out the fault `logout`. Returns no action if that is not possible."""
        del now_ns
        return []

    def sent(self, now_ns: int) -> None:
        """Something was written to the socket."""

    def reading_paused(self, *, is_paused: bool, now_ns: int) -> None:
        """The gateway stops or resumes reading; meanwhile the client does not count as silent."""

    def tick(self, now_ns: int) -> list[Action]:
        """Heartbeats and time-outs; called ten times a second."""
