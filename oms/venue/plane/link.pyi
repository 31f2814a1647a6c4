"""The compiled base classes of oms/venue/link, gateways/tcp and the OUCH gateway.

A subclass sets the fields in its constructor. A field whose type belongs to those packages is
declared in the subclass. `Listener` and `Farewell` are imported only for the type checker.
"""

from collections import deque
from collections.abc import Callable, Iterable, Sequence
from typing import Final, Generic, ParamSpec, TypeAlias, TypeVar, final

from oms.messages.commands import Act, Command, OrderCommand
from oms.venue.link.window import Farewell, Listener
from oms.venue.plane.clocks import Clocks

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
        """Schedule a read if a message waits on the ZeroMQ socket.

        Call this after a send, and periodically.
        """

    def _drain(self) -> None: ...

class TimerBase:
    def pushed(self, frame: bytes, now_ns: int) -> None:
        """Begin to measure the latency of the last command in a frame that was sent to the leader.

        Only an order is timed, and only if no other order is being timed.
        """

    def before(self, take: _OnMessage) -> _OnMessage:
        """Wrap the handler `take`, so that the latency timer sees each message first."""

class WiresBase:
    def push(self, node_id: str, frame: bytes) -> bool:
        """Send to a node's PULL socket. Return False if that would block."""

# ---- link_events.pxi

class EventOrderBase:
    next_seq: int
    def offer(self, first_seq: int, data: bytes) -> list[bytes]:
        """Accept published or replayed event records, which can arrive in any order.

        Return the batches of records that now continue the event sequence without a gap.
        """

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
        """Pass queued events to the reader, until one needs newer reference data from a node."""

# ---- link_window.pxi

@final
class Window:
    """The commands of one login of one session whose outcome is not known yet."""

    session_id: int
    conn_epoch: int
    nonce: int
    # The listener is None after the client has disconnected. A Logout is then sent after the last
    # command's outcome has arrived.
    listener: Listener | None
    progress_ns: int
    acknowledged: int  # The outcomes of all commands up to this `client_seq` are known.
    in_flight: deque[OrderCommand]
    # These commands have not been sent yet, and follow those in `in_flight`.
    waiting: deque[OrderCommand]
    is_full: bool
    logout_ns: int  # This is when the Logout was last sent to the leader.
    logout_count: int
    farewell: Farewell | None  # These are the additional fields for the session's Logout command.
    episode: int  # This is the `client_seq` from which the engine last requested a resend.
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
        """Queue a session's next commands for the leader. Any that exceed its window must wait."""

    def acknowledge(self, window: Window, client_seq: int, now_ns: int, not_after_ns: int) -> bool:
        """Remove the commands up to `client_seq` from the window, because their outcome is known.

        Return False if that command was never sent.
        """

    def take(self, count: int) -> list[Command]:
        """Remove and return at most `count` of the commands that are queued for the leader."""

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
    """A session's listener that can take many consecutive events in one call."""

    def deliver_run(self, data: bytes, start: int, end: int) -> int:
        """Take the session's events from these records, which may include other sessions'.

        Return the offset of the first record that was not taken. The rest is delivered one by one.
        """

class VenueLinkBase:
    is_blocked: bool
    _pushed_ns: int
    def not_after_ns(self) -> int:
        """Return the deadline, in the log's time, for executing a command that is sent now."""

    def submit(self, window: Window, commands: Sequence[OrderCommand | Act]) -> None:
        """Send commands to the leader, after the session's earlier ones.

        They are sent at once if nothing was sent for PUSH_AT_ONCE_AFTER_NS, and otherwise at the
        end of the event loop's iteration.
        """

    def flush(self) -> None:
        """Send all queued commands to the leader, in frames of at most PUSH_COMMANDS_MAX."""

    def take_events(self, data: bytes) -> None:
        """Acknowledge the commands that these events decide, and send the events to clients."""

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
        """Pass the commands on for sending to the leader, and clear the list."""

    def _send(self, packet: bytes) -> None: ...

# ---- link_ouch.pxi

class StreamBase:
    client_seq: int
    next_out_seq: int

@final
class PathCounts:
    """Counts a gateway's client requests by whether compiled code or Python translated them.

    The keys of the counts are `compiled` and `general`.
    """

    @property
    def orders(self) -> dict[str, int]:
        """The number of new orders that took the compiled path, and the general Python path."""

    @property
    def changes(self) -> dict[str, int]:
        """The number of replaces and cancels that took the compiled path, and the general path."""

    def add(self, commands: list[_Item], *, is_compiled: bool) -> None:
        """Count the orders, replaces and cancels in a list. Other items are ignored."""

class TranslatorBase:
    def command(
        self, packet: bytes, client_seq: int, not_after_ns: int
    ) -> OrderCommand | tuple[object, ...]:
        """Translate an OUCH request from a SoupBinTCP unsequenced packet into a command.

        The result is a tuple if the request is one order of a group of linked orders.

        Raises: ProtocolError.
        """

class OuchSessionBase:
    """The compiled base of an OUCH session. gateways/tcp/actions.py describes its methods.

    The items of the lists are that file's actions.
    """

    def receive(self, data: bytes, now_ns: int, not_after_ns: int) -> list[_Item]: ...
    def deliver_run(self, data: bytes, start: int, end: int) -> tuple[list[bytes], int]: ...
    def sent(self, now_ns: int) -> None: ...
    def submit(self, frame: bytes, actions: list[_Item], not_after_ns: int) -> None:
        """Translate an unsequenced packet, and add its command to `actions`."""
