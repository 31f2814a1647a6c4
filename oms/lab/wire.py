"""One connection in memory: the client's end, and the gateway's end with the product's session.

Called by clients in place of a socket (oms/client/outside.py), and by the venue with the session's
events. Bytes travel both connections in order, as on TCP, each with the delay `latency`.
"""

from functools import partial
from typing import Final, NamedTuple

from msgspec.structs import replace

from oms.bounds import COMMAND_TTL_NS
from oms.gateways.binary.session import Session
from oms.gateways.tcp.actions import (
    Action,
    CheckPassword,
    Close,
    ListOrders,
    ReadAccount,
    ReadInstruments,
    Replay,
    ReplayPreviousDay,
    StartLogin,
)
from oms.lab.venue import Member, Venue
from oms.messages.commands import OrderCommand
from oms.messages.directory_parts import RowSelection
from oms.messages.link import GetAccount, GetOpenOrders, Orders, Records, ReplaySession
from oms.messages.signed import Signed
from oms.messages.views import AccountView
from oms.testvenue.faults.queue import FaultConnection, FaultQueue
from oms.testvenue.faults.responses import Passed
from oms.venue.link.directory import DirectoryIndex
from oms.venue.link.window import LoggedIn
from oms.venue.node.serving.queries import CannotAnswer
from oms.wire.event_runs import numbered
from oms.wire.extensions import SCALE
from oms.wire.transport.keys import Role

TICK_NS: Final = 500_000_000  # between two heartbeat checks of the gateway's session
LATENCY_MS_MAX: Final = 10_000
_NS: Final = 1_000_000_000
_MS: Final = 1_000_000
_STEADY_NS: Final = _NS + TICK_NS  # While both sides send heartbeats, none is silent for longer.
_RESUMED_NS: Final = 2 * _NS


class Latency(NamedTuple):
    """The delay of bytes in both directions."""

    to_venue_ns: int = 0
    back_ns: int = 0


def read_latency(latency_ms: float | tuple[float, float]) -> Latency:
    both = latency_ms if isinstance(latency_ms, tuple | list) else (latency_ms, latency_ms)
    match both:
        case (int() | float() as there, int() | float() as back) if (
            0 <= there <= LATENCY_MS_MAX and 0 <= back <= LATENCY_MS_MAX
        ):
            return Latency(round(there * _MS), round(back * _MS))
    raise ValueError(
        f"latency_ms must be 0 to {LATENCY_MS_MAX:,} ms in each direction, as one number or as a "
        f"pair of numbers, not {latency_ms!r}"
    )


class Wire(FaultConnection, Member):
    """See the module's header. `faults`: faults on demand."""

    def __init__(self, venue: Venue, latency: Latency, faults: FaultQueue | None = None) -> None:
        self._venue = venue
        self._latency = latency
        self._session = Session(venue.directory, venue.now_ns)
        self._faults = faults or FaultQueue("binary")
        self._faults.use_directory(venue.directory.views)
        self._inbox: list[bytes] = []
        self._has_scales = False  # The inbox contains a quantity scale.
        self._is_over = False  # the end of the connection was sent to the client
        self._is_cut = False  # bytes under way never arrive
        self._there_ns = self._back_ns = 0  # when the last bytes under way arrive
        self._heard_ns = self._written_ns = 0  # The gateway has last received and sent bytes then.
        self._tick()

    @property
    def has_news(self) -> bool:
        """Whether there are bytes to read, or the end of the connection."""
        return bool(self._inbox) or self._is_over

    def may_have_scales(self) -> bool:
        return self._has_scales

    def has_ended(self) -> bool:
        return self._is_over

    def wait(self, wait_s: float, *, wants_room: bool) -> tuple[bool, bool]:
        """Let the market's time pass until there is something to read. Writing never blocks."""
        if not self.has_news:
            self._venue.wait(int(wait_s * _NS) + (wait_s > 0), self)  # at least 1 ns
        return self.has_news, wants_room

    def skip_heartbeats(self, wait_s: float) -> int:
        """Let whole seconds pass without heartbeats, until the gateway has something to send.

        The heartbeats repeat each second, so the rest of the wait passes exactly as it would have.
        It is long enough for one more heartbeat, from which the client counts its ticks.
        """
        venue, began_ns = self._venue, self._venue.now_ns
        wait_ns = min(int(wait_s * _NS), venue.alone_ns()) - _RESUMED_NS - self._latency.back_ns
        is_steady = began_ns - min(self._heard_ns, self._written_ns) <= _STEADY_NS
        if wait_ns < _NS or not (is_steady and self.is_quiet) or self._faults.is_active:
            return 0
        with venue.without_ticks(TICK_NS):
            venue.wait(wait_ns - wait_ns % _NS, _Interruption(self))
        skipped_ns = (venue.now_ns - began_ns) // _NS * _NS
        self._heard_ns += skipped_ns
        self._session.reading_paused(is_paused=False, now_ns=self._heard_ns)
        if self._written_ns <= began_ns:
            self._written_ns += skipped_ns
            self._session.sent(self._written_ns)
        return skipped_ns

    def send(self, data: bytes) -> int:
        if self._is_over:
            raise BrokenPipeError("the gateway closed the connection")
        self._there_ns = max(self._there_ns, self._venue.now_ns + self._latency.to_venue_ns)
        self._venue.at(self._there_ns, partial(self._reach_gateway, data))
        return len(data)

    def receive(self) -> bytes:
        data = b"".join(self._inbox)
        self._inbox.clear()
        self._has_scales = False
        return data

    def close(self) -> None:
        self._is_over = True
        self._there_ns = max(self._there_ns, self._venue.now_ns + self._latency.to_venue_ns)
        self._venue.at(self._there_ns, partial(self.voided, "the client closed the connection"))

    @property
    def is_quiet(self) -> bool:
        """Whether no bytes are under way or unread."""
        return not self.has_news and max(self._there_ns, self._back_ns) <= self._venue.now_ns

    def hold(self, *, there_ns: int = 0, back_ns: int = 0) -> None:
        """Delay everything for so long: on the way to the venue, or back."""
        self._there_ns = max(self._there_ns, self._venue.now_ns + there_ns)
        self._back_ns = max(self._back_ns, self._venue.now_ns + back_ns)

    def cut(self) -> None:
        """Break the connection; bytes under way are lost."""
        self._is_cut = self._is_over = True
        self._inbox.clear()
        self.voided("the connection was lost")

    @property
    def connected_id(self) -> int:
        return 0 if self._session.is_closed else self._session.session_id

    def do(self, passed: Passed) -> None:
        """Apply a fault on demand to bytes for the client."""
        if passed.now:
            self._send_back(passed.now)
        self.hold(back_ns=passed.wait_ms * _MS)
        if passed.then:
            self._send_back(passed.then)
        if passed.ends:
            self.voided("the connection was lost")

    def _reach_gateway(self, data: bytes) -> None:
        if self._is_cut:
            return
        now_ns = self._heard_ns = self._venue.now_ns
        self._carry_out(self._session.receive(data, now_ns, now_ns + COMMAND_TTL_NS))

    def _carry_out(self, actions: list[Action]) -> None:
        commands: list[OrderCommand] = []
        for action in actions:
            if isinstance(action, bytes):
                self._write_to_client(action)
            elif isinstance(action, Signed):
                commands.append(action)
            elif isinstance(action, CheckPassword):
                now_ns = self._venue.now_ns
                self._carry_out(self._session.password_checked(is_right=True, now_ns=now_ns))
            elif isinstance(action, StartLogin):
                self._venue.log_in(action.session_id, self)
            elif isinstance(action, Replay):
                self._replay(action)
            elif isinstance(action, ReplayPreviousDay):
                self._replay_previous_day(action)
            elif isinstance(action, ListOrders):
                self._list_orders(action)
            elif isinstance(action, ReadAccount):
                self._read_account(action)
            elif isinstance(action, ReadInstruments):
                self._read_instruments(action)
            elif isinstance(action, Close):
                self._venue.submit(commands)
                commands = []
                self._venue.leave(self._session.session_id, self, action.farewell)
                self._send_back(b"")
        if commands:
            self._faults.submit(self._session.session_id, commands)
            self._venue.submit(commands)

    def _replay(self, wanted: Replay) -> None:
        request = ReplaySession(
            wanted.session_id, wanted.from_out_seq, wanted.trading_date, wanted.began_ns
        )
        records = self._venue.queries.answer(request, Role.GATEWAY)
        assert isinstance(records, Records), "that is the answer to it"
        self._carry_out(self._session.replayed(self._as_sent(records.data)))

    def _replay_previous_day(self, wanted: ReplayPreviousDay) -> None:
        request = ReplaySession(wanted.session_id, wanted.from_out_seq, wanted.trading_date)
        try:
            records = self._venue.queries.answer(request, Role.GATEWAY)
        except CannotAnswer:
            piece = None
        else:
            assert isinstance(records, Records), "that is the answer to it"
            piece = replace(records, data=self._as_sent(records.data))
        self._carry_out(self._session.previous_day_replayed(piece))

    def _list_orders(self, wanted: ListOrders) -> None:
        request = GetOpenOrders(wanted.session_id, with_session=True)
        found = self._venue.queries.answer(request, Role.GATEWAY)
        assert isinstance(found, Orders), "that is the answer to it"
        if (broker := self._venue.broker) is not None:
            found = replace(found, orders=[broker.order_as_sent(one) for one in found.orders])
        self._carry_out(self._session.orders_listed(found))

    def _read_account(self, wanted: ReadAccount) -> None:
        account = self._venue.queries.answer(GetAccount(wanted.account_id), Role.GATEWAY)
        assert isinstance(account, AccountView), "that is the answer to it"
        # The session has already been sent every event that the engine has produced.
        out_seq = wanted.unsent.from_out_seq - 1 if wanted.unsent else None
        self._carry_out(self._session.account_read(account, out_seq))

    def _read_instruments(self, wanted: ReadInstruments) -> None:
        rows = RowSelection(instrument_ids=wanted.instrument_ids)
        found = self._venue.engine.directory_part(rows)
        self._carry_out(self._session.instruments_read(found.instruments))

    def _as_sent(self, events: bytes) -> bytes:
        return events if self._venue.broker is None else self._venue.broker.events_as_sent(events)

    def _write_to_client(self, data: bytes) -> None:
        self._written_ns = self._venue.now_ns
        self._session.sent(self._written_ns)
        while data:
            passed = self._faults.pass_on(self._session.session_id, data)
            self.do(passed)
            data = passed.rest

    def _send_back(self, data: bytes) -> None:
        """Send bytes to the client; without any, close the connection."""
        self._back_ns = max(self._back_ns, self._venue.now_ns + self._latency.back_ns)
        self._venue.at(self._back_ns, partial(self._reach_client, data))

    def _reach_client(self, data: bytes) -> None:
        if self._is_cut:
            return
        if data:
            self._inbox.append(data)
            self._has_scales = self._has_scales or SCALE in data
        else:
            self._is_over = True

    def _tick(self) -> None:
        if not self._session.is_closed:
            now_ns = self._venue.now_ns
            self._carry_out(self._session.tick(now_ns))
            self._venue.at(now_ns + TICK_NS, self._tick)

    def logged_in(self, login: LoggedIn) -> None:
        now_ns = self._venue.now_ns
        self._carry_out(self._session.logged_in(login, now_ns, now_ns + COMMAND_TTL_NS))

    def voided(self, reason: str) -> None:
        self._carry_out(self._session.voided(reason))

    def deliver(self, data: bytes, start: int, end: int) -> None:
        data = self._as_sent(data)
        packets, start = self._session.deliver_run(data, start, end)
        if packets:
            self._write_to_client(b"".join(packets))
        if start < end:
            for offset, out_seq in numbered(data, start, end, self._session.session_id):
                self._carry_out(self._session.deliver(data, offset, out_seq))

    def use_directory(self, directory: DirectoryIndex) -> None:
        self._faults.use_directory(directory.views)
        self._session.use_directory(directory)
        self._carry_out(self._session.announce_directory())


class _Interruption(NamedTuple):
    """Ends a wait as soon as the gateway sends bytes, and not only when they arrive."""

    wire: Wire

    @property
    def has_news(self) -> bool:
        return not self.wire.is_quiet
