"""The compiled base classes of oms/link, gateways/tcp and the OUCH gateway.

A subclass sets the fields in its constructor. A field whose type belongs to those packages is
declared in the subclass. `Action` and `Listener` are imported only for the type checker.
"""

from collections import deque
from collections.abc import Callable, Iterable, Sequence
from typing import Final, Generic, ParamSpec, TypeAlias, TypeVar, final

from oms.gateways.tcp.actions import Action
from oms.link.window import Farewell, Listener
from oms.messages.commands import Act, Command, OrderCommand
from oms.plane.clocks import Clocks

_P = ParamSpec("_P")
_Item = TypeVar("_Item")
_OnMessage: TypeAlias = Callable[[list[bytes]], None]

MESSAGES_PER_TURN: Final[int]
BYTES_PER_TURN: Final[int]

# ---- link_sockets.pxi

@final
class Guarded(Generic[_P]):
    """Calls a function with positional arguments, and passes any exception to `on_error`."""

    def __init__(
        self, call: Callable[_P, object], on_error: Callable[[Exception], None]
    ) -> None: ...
    def __call__(self, *args: _P.args, **kwargs: _P.kwargs) -> None: ...

class ReadableBase:
    _is_closed: bool
    def look(self) -> None:
        """Schedule a read if a message is waiting. Call this after a send, and periodically."""

    def _drain(self) -> None: ...

class TimerBase:
    def pushed(self, frame: bytes, now_ns: int) -> None:
        """Time the last command of this push if it is an order and no other is being timed."""

    def before(self, take: _OnMessage) -> _OnMessage:
        """Return a function that shows a message to the timer and then passes it to `take`."""

class WiresBase:
    def push(self, node_id: str, frame: bytes) -> bool:
        """Send to a node's PULL socket. Return False if that would block."""

# ---- link_events.pxi

class EventOrderBase:
    next_seq: int
    def offer(self, first_seq: int, data: bytes) -> list[bytes]:
        """Take published or replayed records. Return the runs that are now next in order."""

    def _unseen_part(self, first_seq: int, data: bytes) -> bytes:
        """Return the records from `next_seq` on, and advance `next_seq` past them."""

class EventsBase:
    log_time_ns: int
    log_offset_ns: int
    whole_seq: int
    def on_publication(self, node_id: str, message: list[bytes]) -> None:
        """Handle a message from a node's PUB socket."""

    def _queue_events(self, ready: list[bytes]) -> None: ...
    def _hand_on_queue(self) -> None:
        """Pass events to the reader until one needs a newer directory."""

# ---- link_window.pxi

@final
class Window:
    """The undecided commands of one login of one session."""

    session_id: int
    conn_epoch: int
    nonce: int
    listener: Listener | None  # None after a disconnect; a Logout follows the last outcome.
    progress_ns: int
    acknowledged: int  # The client_seq up to which outcomes are known.
    in_flight: deque[OrderCommand]
    waiting: deque[OrderCommand]  # These follow the commands in flight.
    is_full: bool
    logout_ns: int  # When the Logout was last pushed.
    logout_count: int
    farewell: Farewell | None  # The further fields of the Logout.
    episode: int  # The client_seq from which the engine last requested a resend.
    def __init__(
        self,
        session_id: int,
        conn_epoch: int,
        nonce: int,
        listener: Listener | None,
        progress_ns: int,
    ) -> None: ...

class CourierBase:
    def submit(self, window: Window, commands: Sequence[OrderCommand], now_ns: int) -> None:
        """Add a session's next commands."""

    def acknowledge(self, window: Window, client_seq: int, now_ns: int, not_after_ns: int) -> bool:
        """Remove the commands up to `client_seq`. Return False if that one was never sent."""

    def take(self, count: int) -> list[Command]:
        """Remove and return at most `count` commands to push."""

# ---- link_output.pxi

@final
class OutputQueue:
    """The connections that have output to write."""

    def __init__(
        self, call_soon: Callable[[Callable[[], None]], object], clocks: Clocks
    ) -> None: ...
    def flush(self) -> None: ...

# ---- link_commands.pxi

class RunListener:
    """A listener that can take many events at a time."""

    def deliver_run(self, data: bytes, start: int, end: int) -> int:
        """Take the session's events from these records, which may include other sessions'.

        Return the offset of the first record that was not taken. The rest is delivered one by one.
        """

class VenueLinkBase:
    is_blocked: bool
    _pushed_ns: int
    def not_after_ns(self) -> int:
        """The log time until which a command that is pushed now may be executed."""

    def submit(self, window: Window, commands: Sequence[OrderCommand | Act]) -> None:
        """Push commands after the session's earlier ones.

        They are pushed at once if nothing was pushed for PUSH_AT_ONCE_AFTER_NS, and otherwise at
        the end of the event loop's turn.
        """

    def flush(self) -> None:
        """Push all waiting commands, in frames of at most PUSH_COMMANDS_MAX."""

    def take_events(self, data: bytes) -> None:
        """Acknowledge decided commands, deliver each session's events, and write the output."""

    def _flush_soon(self) -> None: ...

# ---- link_connection.pxi

class ConnectionBase(RunListener):
    def get_buffer(self, sizehint: int) -> bytearray:
        """Return the read buffer that all connections share."""

    def buffer_updated(self, nbytes: int) -> None:
        """Pass the bytes that were read to the session, and carry out its actions."""

    def write(self, now_ns: int) -> None:
        """Write the queued output. A client that does not read is disconnected."""

    def _carry_out(self, actions: Iterable[object]) -> None: ...
    def _submit(self, commands: Sequence[OrderCommand | Act]) -> None:
        """Submit the commands and clear the list."""

    def _send(self, packet: bytes) -> None: ...

# ---- link_ouch.pxi

class StreamBase:
    client_seq: int
    next_out_seq: int

@final
class PathCounts:
    """The requests of one gateway's clients, by path. The keys are `compiled` and `general`."""

    @property
    def orders(self) -> dict[str, int]:
        """The numbers of new orders."""

    @property
    def changes(self) -> dict[str, int]:
        """The numbers of replaces and cancels."""

    def add(self, commands: list[_Item], *, is_compiled: bool) -> None:
        """Count the orders, replaces and cancels in a list. Other items are ignored."""

class TranslatorBase:
    def command(
        self, packet: bytes, client_seq: int, not_after_ns: int
    ) -> OrderCommand | tuple[object, ...]:
        """Return the command or the part of a link in an unsequenced packet.

        Raises: ProtocolError.
        """

class OuchSessionBase:
    """gateways/tcp/actions.py describes the methods that a connection calls."""

    def receive(self, data: bytes, now_ns: int, not_after_ns: int) -> list[Action]: ...
    def deliver_run(self, data: bytes, start: int, end: int) -> tuple[list[bytes], int]: ...
    def sent(self, now_ns: int) -> None: ...
    def submit(self, frame: bytes, actions: list[Action], not_after_ns: int) -> None:
        """Translate an unsequenced packet, and add its command to `actions`."""
