"""A venue in memory: the engine, its log, its clock, and the queue of timed calls.

Called by `market.py` and by the market's connections (`wire.py`). It replaces leader, log and
followers: a command is in the log at once, and its events go to the session immediately. It uses
neither the machine's clock nor chance, so equal calls make equal logs.
"""

import heapq
from collections.abc import Callable, Iterable, Iterator, Sequence, Sized
from contextlib import contextmanager, suppress
from typing import Final, NoReturn, Protocol

from oms._core.engine import Clock, Engine, Tape
from oms.admin.genesis import build_genesis
from oms.admin.new_names import check_configured_names
from oms.bounds import BATCH_COMMANDS_MAX, BATCH_HEADER_BYTES, COMMAND_BYTES
from oms.config import VenueConfig
from oms.errors import CommandRejected
from oms.lab.broker import Broker
from oms.lab.directory_patch import EVENTS_PER_INSTRUMENT, patched_after
from oms.lab.events import Events
from oms.lab.moments import KeptMoments
from oms.messages import link
from oms.messages.admin_commands import AdminCommand
from oms.messages.commands import Command, Login, Logout, NewOrder
from oms.messages.enums import EventKind
from oms.messages.event_records import pick
from oms.messages.packing import pack_batch
from oms.messages.passwords import KEY_BYTES, SALT_BYTES
from oms.messages.records import BATCH_HEADER
from oms.runtime.memory_limit import ReportingMemory, report_lack_of_memory
from oms.venue.history.log_files import numbered
from oms.venue.link.directory import DirectoryIndex
from oms.venue.link.window import Farewell, LoggedIn
from oms.venue.node.events.event_index import EventIndex
from oms.venue.node.serving.queries import Queries
from oms.venue.node.symbols import Symbols
from oms.wire.event_runs import event_runs

PLAYED_OWN: Final = 1  # events that stop the compiled loop (oms/_core/engine.pyi)
PLAYED_BEST: Final = 2
PLAYED_EACH: Final = 4
NODE_ID: Final = "lab"
GATEWAY_ID: Final = 1
GLANCE_NS: Final = 1_000  # passes during a check without waiting
GLANCES: Final = 64  # so many checks in a row; then each takes longer, so that polling loops end
GLANCE_GROWTH_MAX: Final = 13  # doublings, to 8 ms
START_NS: Final = 1_767_605_400_000_000_000  # start of every market: a Monday, 9:30 UTC
CLUSTER_ID: Final = 1
QUIET_NS_MAX: Final = 21_600_000_000_000  # a wait without any event in the market ends then
_LOGGED_IN: Final = int(EventKind.SESSION_LOGGED_IN)
_LOGGED_OUT: Final = int(EventKind.SESSION_LOGGED_OUT)
_LOGIN: Final = pick("timestamp_ns", "client_seq", "conn_epoch", "order_id", "qty", "began_ns")


class Member:
    """A connection that is logged in to a session, or wants to be. Ignores what it is sent."""

    def logged_in(self, login: LoggedIn) -> None:
        """Called when the login is in the log.

        :meta private:
        """

    def voided(self, reason: str) -> None:
        """Called when the login has ended.

        :meta private:
        """

    def deliver(self, data: bytes, start: int, end: int) -> None:
        """Called with the events of the session, which are the records from `start` to `end`.

        :meta private:
        """

    def use_directory(self, directory: DirectoryIndex) -> None:
        """Called when names, users or sessions have changed.

        :meta private:
        """


class Reader(Protocol):
    """A connection or feed that is waiting."""

    @property
    def has_news(self) -> bool:
        """Whether it has something to read."""


def open_venue(config: VenueConfig, now_ns: int = START_NS) -> "Venue":
    """A new venue. Passwords are not checked: a hash takes 16 ms. Raises: SettingsError."""
    without = (bytes(SALT_BYTES), bytes(KEY_BYTES))
    entries = build_genesis(config, CLUSTER_ID, now_ns, hashed=lambda _password: without)
    check_configured_names(config)
    with suppress(MemoryError):  # A failure collects unused markets, which hold their engines.
        return _venue_after(entries, now_ns)
    return _venue_after(entries, now_ns)


def _venue_after(entries: Iterable[bytes], now_ns: int) -> "Venue":
    venue = Venue(now_ns)
    venue.play(enumerate(entries, 1))
    return venue


def _refuse_without_log() -> NoReturn:
    raise CommandRejected(
        what="this operation needs the log of the day",
        why="the day's strategy was created with log=False",
        do="use only the methods of the strategy, or create it with log=True",
        read="docs/backtesting.md",
    )


class Venue(Clock):
    """The matching engine with its log, a simulated clock, and a queue of timed calls.

    If the memory runs out while the venue changes, its log, its events and its connections may
    disagree with the engine. It then abandons the engine, which refuses further use.
    """

    def __init__(self, now_ns: int, events: Events | None = None) -> None:
        self.engine = Engine(is_embedded=True)
        self.log = bytearray()  # in the format of a log file (oms/venue/history/log_files.py)
        self.before: bytes | memoryview = b""  # what the log had before, of a venue as it was
        self.tape: Tape | None = None  # a recording that is played here
        self.strategy_host: Member | None = None  # the login of the tape's seat (seat.py)
        self.has_log = True
        self.events = events or Events()
        self.moments = KeptMoments()
        self.now_ns = now_ns
        self._began_ns = now_ns - 1  # clients take a time of 0 for "never"
        self.directory: DirectoryIndex
        self._directory_seq = 0  # The directory was last updated after this event.
        self.broker: Broker | None = None  # of a recorded day
        self._symbols = Symbols(self.engine)
        self.queries = Queries(
            engine=self.engine,
            event_log=self.events,
            index=EventIndex(self.events),
            symbols=self._symbols,
            status=self._status,
            digest_at=lambda _index: None,
            is_left_out=lambda _index, _batch: False,
        )
        self._due: list[tuple[int, int, Callable[[], None]]] = []
        self._number = 0
        self._glances = 0
        self._is_happening = False
        self.before_wait: Callable[[], None] | None = None  # watches a program
        self.unwatched_until_ns = 0  # Before this time, `before_wait` need not see every wait.
        self.before_events: Callable[[bytes], None] | None = None  # It sees them before clients.
        self.after_events: Callable[[], None] | None = None  # It wakes the standing rules.
        self._waiting: list[Command] = []
        self._is_busy = False
        self._logins: dict[int, Member] = {}  # by number, until the login is in the log
        self._members: dict[int, tuple[Member, int]] = {}  # by session, with the login's epoch

    def play(self, entries: Iterable[tuple[int, bytes]]) -> None:
        with ReportingMemory(self.engine.abandon):
            for log_index, entry in entries:
                self._append_entry(entry, log_index)
            self.go_on()

    def go_on(self, before: bytes | memoryview = b"") -> None:
        """Continue from the engine's state. `before`: the log that led to it."""
        self.before = before
        self.events.event_seq = self.engine.event_seq
        self.now_ns = max(self.now_ns, self.engine.last_timestamp_ns)
        self.directory = self._read_directory()
        if before:
            self._began_ns = self.now_ns - 1

    def use_broker(self, broker: Broker) -> None:
        self.broker = broker
        self.directory = self._read_directory()

    def _read_directory(self, patched: DirectoryIndex | None = None) -> DirectoryIndex:
        directory = patched or DirectoryIndex(self.engine.directory())
        self._directory_seq = self.events.event_seq
        if self.broker is not None:
            self.broker.use_limits(self.engine.account(self.broker.account_id))
        return directory

    def fork(self) -> "Venue":
        """A copy that continues from here, without connections."""
        fork = Venue(self.now_ns, self.events.copy())
        fork.engine.restore(self.engine.snapshot(), is_short_lived=True)
        fork.log += self.log
        fork.before, fork.has_log = self.before, self.has_log
        fork.moments = self.moments.copy()
        fork.tape = self.tape.copy() if self.tape else None
        fork.directory, fork._directory_seq = self.directory, self._directory_seq
        if self.broker is not None:
            fork.broker = self.broker.copy()
        fork._number = self._number
        return fork

    def lag(self, back_ns: int) -> None:
        """Set the clock back, so that a participant sees the present state that much later.

        Nothing of the recording may have been played after the new time. `monotonic_ns`, which is
        the participants' clock, does not change. A negative lag sets the clock forward.
        """
        self.now_ns -= back_ns
        self._began_ns -= back_ns

    def stop_logging(self) -> None:
        """Keep neither entries nor events from now on. Only a seat can continue the day."""
        self.has_log = False
        self.events = Events(_refuse_without_log, self.events.event_seq)

    def check_log(self) -> None:
        self.engine.require_state()
        if not self.has_log:
            _refuse_without_log()

    def others(self) -> tuple[Sized, Sized]:
        """The timed calls and the connections, which the compiled loop cannot serve."""
        return self._due, self._members

    @property
    def monotonic_ns(self) -> int:
        return self.now_ns - self._began_ns

    def at(self, when_ns: int, call: Callable[[], None]) -> None:
        """Call `call` at that time; at once if it is due and no other call is queued for now."""
        is_first = not self._due or self._due[0][0] > self.now_ns
        if when_ns <= self.now_ns and is_first:
            call()
        else:
            heapq.heappush(self._due, (when_ns, self.next_number(), call))

    def next_number(self) -> int:
        self._number += 1
        return self._number

    def wait(
        self, duration_ns: int, reader: Reader | None = None, *, stop_on: int = PLAYED_OWN
    ) -> None:
        """Let time pass and run due calls, for `duration_ns` or until `reader` has something to
        read. `stop_on`: events of a recording that end the wait, too.
        """
        if self.before_wait is not None and not self._is_happening:
            self.before_wait()
        if duration_ns > 0:
            self._glances = 0
        elif self._is_happening:  # it checks during one of its own timed calls
            return
        else:
            self._glances += 1
            growth = min(max(0, self._glances - GLANCES), GLANCE_GROWTH_MAX)
            duration_ns = GLANCE_NS << growth
        until_ns = self.now_ns + duration_ns
        try:
            while self._do_next(until_ns, stop_on):
                if reader is not None and reader.has_news:
                    return
        except Exception as error:
            report_lack_of_memory(error, self.engine.abandon)
            raise
        self.now_ns = max(self.now_ns, until_ns)
        is_quiet = self.now_ns - self.engine.last_timestamp_ns > QUIET_NS_MAX
        if reader is not None and is_quiet and (self.tape is None or self.tape.is_over):
            raise CommandRejected(
                what="the program is waiting for an event that will not arrive",
                why="the market has had no activity for six hours of simulated time",
                do="pass a timeout to the wait, or add simulated traders with Market(robots=100)",
                read="docs/lab.md, Simulated time",
            )

    def alone_ns(self) -> int:
        """How long a connection may skip its ticks, which must be the only timed call."""
        if len(self._due) != 1 or self._is_happening:
            return 0
        if self.before_wait is not None:
            return self.unwatched_until_ns - self.now_ns
        return self.engine.last_timestamp_ns + QUIET_NS_MAX - self.now_ns

    @contextmanager
    def without_ticks(self, period_ns: int) -> Iterator[None]:
        """Suspend the only timed call, and resume it after a whole number of its periods."""
        when_ns, _, tick = self._due.pop()
        try:
            yield
        finally:
            when_ns -= min(0, (when_ns - self.now_ns) // period_ns) * period_ns
            heapq.heappush(self._due, (when_ns, self.next_number(), tick))

    def run(self, until_ns: int, is_enough: Callable[[], bool]) -> bool:
        """Let time pass until `is_enough` is true, or `until_ns`. Returns whether it is true."""
        try:
            while not is_enough():
                if not self._do_next(until_ns, PLAYED_EACH):
                    self.now_ns = max(self.now_ns, until_ns)
                    return is_enough()
        except Exception as error:
            report_lack_of_memory(error, self.engine.abandon)
            raise
        return True

    def _do_next(self, until_ns: int, stop_on: int) -> bool:
        """Do the next thing that is due by then. Returns False when there is none."""
        expires_ns = self.engine.next_due_ns
        when_ns = self._due[0][0] if self._due else until_ns + 1
        seat = self.tape.seat if self.tape is not None else None
        if seat is not None and seat.next_ns < when_ns:
            when_ns = seat.next_ns
        else:
            seat = None
        if self.tape is not None:
            if not self._members:  # expiries are part of the recording
                expires_ns = 0
            last_ns = min(when_ns, until_ns, expires_ns or until_ns)
            if self.tape.next_ns <= last_ns:
                is_stopped = self._play(self.tape, last_ns, stop_on | PLAYED_OWN)
                return is_stopped or when_ns <= until_ns or 0 < expires_ns <= until_ns
        if 0 < expires_ns <= min(when_ns, until_ns):
            self.now_ns = max(self.now_ns, expires_ns)
            self._apply_as_entry([])
        elif when_ns <= until_ns and seat is not None:
            self.check_log()
            self.now_ns = max(self.now_ns, when_ns)
            self._apply_with_follow_up(seat.take_command())
        elif when_ns <= until_ns:
            self.now_ns = max(self.now_ns, when_ns)
            before, self._is_happening = self._is_happening, True
            try:
                heapq.heappop(self._due)[2]()
            finally:
                self._is_happening = before
        else:
            return False
        return True

    def entries(self, first: int = 1) -> Iterator[tuple[int, bytes]]:
        """The log's entries with their indexes, from `first` on."""
        self.check_log()
        log_index = 0
        for data in (self.before, self.log):
            at = 0
            while at < len(data):
                head = BATCH_HEADER.unpack_from(data, at)
                end = at + BATCH_HEADER_BYTES + head[2] * COMMAND_BYTES
                log_index = head[5] or log_index + 1
                if log_index >= first:
                    yield log_index, numbered(0, bytes(data[at:end]))
                at = end

    def _play(self, tape: Tape, until_ns: int, stop_on: int) -> bool:
        """Play the recording up to then. Returns whether an event of `stop_on` came first."""
        found, end = 0, tape.end
        while not found and tape.next_ns <= until_ns:
            tape.end = min(end, tape.at + self.moments.every_bytes // 4)
            try:
                found = self.engine.play(tape, until_ns, stop_on, self.log, self.events.open())
            finally:
                tape.end = end
            self.keep_moment()
        self.events.event_seq = self.engine.event_seq
        self.now_ns = max(self.now_ns, self.engine.last_timestamp_ns)
        if found & PLAYED_OWN:
            self._deliver_events(bytes(self.events.open()[tape.last_events :]))
        return found != 0

    def keep_moment(self) -> None:
        """Take a snapshot for `why` if one is due. The log must end with the last applied entry."""
        if len(self.log) >= self.moments.due_bytes:
            self.moments.keep(self.engine, len(self.before) + len(self.log))
            self.moments.due_bytes = len(self.log) + self.moments.every_bytes

    def submit(self, commands: Sequence[Command]) -> None:
        """Append commands to the log, and those that their events cause."""
        self._waiting += commands if self.broker is None else map(self.broker.to_engine, commands)
        if self._is_busy:
            return
        self._is_busy = True
        try:
            while self._waiting:
                batch = self._waiting[:BATCH_COMMANDS_MAX]
                del self._waiting[:BATCH_COMMANDS_MAX]
                self._apply_as_entry(batch)
        except Exception as error:
            report_lack_of_memory(error, self.engine.abandon)
            raise
        finally:
            self._is_busy = False

    def administer(self, command: Login | AdminCommand | NewOrder) -> bytes:
        before, updated_seq = self.events.event_seq, self._directory_seq
        if self.tape is not None and isinstance(command, Login):
            self.tape.take_over(command.session_id)
        self.submit([command])
        with ReportingMemory(self.engine.abandon):
            events = self.events.read(before + 1, self.events.event_seq - before)
            earlier, worth_scanning = None, EVENTS_PER_INSTRUMENT * len(self.directory.symbols)
            if self.tape is None and before - updated_seq <= worth_scanning:
                earlier = self.events.read(updated_seq + 1, before - updated_seq)
            self.directory = self._read_directory(
                patched_after(command, self.directory, self.engine, events=events, earlier=earlier)
            )
            for member, _ in list(self._members.values()):
                member.use_directory(self.directory)
        return self.events.read(before + 1, self.events.event_seq - before)

    def _apply_as_entry(self, commands: list[Command]) -> None:
        self.check_log()
        time_ns = max(self.now_ns, self.engine.last_timestamp_ns + 1)
        self._apply_with_follow_up(pack_batch(time_ns, commands))

    def _apply_with_follow_up(self, entry: bytes) -> None:
        engine = self.engine
        self._append_entry(entry, engine.applied_index + 1)
        while engine.is_work_pending:
            entry = pack_batch(engine.last_timestamp_ns + 1, [])
            self._append_entry(entry, engine.applied_index + 1)

    def _append_entry(self, entry: bytes, log_index: int) -> None:
        self.log += numbered(log_index, entry)
        self.engine.apply(log_index, entry)
        events = self.engine.events()
        self.events.append(events)
        if self.tape is not None:
            self.tape.notice_entry(self.engine)
        self.keep_moment()
        if self.before_events is not None:
            self.before_events(events)
        self._deliver_events(events)
        if self.after_events is not None:
            self.after_events()

    def _deliver_events(self, events: bytes) -> None:
        for kind, session_id, start, end, _, conn_epoch in event_runs(events, 0):
            if kind == _LOGGED_IN:
                self._complete_login(session_id, events, start)
                continue
            member, epoch = self._members.get(session_id, (None, 0))
            if member is None:
                continue
            if kind == _LOGGED_OUT and conn_epoch == epoch:
                del self._members[session_id]
                member.voided("the venue logged the session out")
            else:
                member.deliver(events, start, end)

    def log_in(self, session_id: int, member: Member) -> None:
        """Append a login to the log; `member` is called when it is done."""
        self.check_log()
        number = self.next_number()
        self._logins[number] = member
        if self.tape is not None:
            self.tape.take_over(session_id)
        self.submit([Login(session_id, number, GATEWAY_ID)])

    def leave(self, session_id: int, member: Member, farewell: Farewell | None = None) -> None:
        """Log out, because the connection is closed."""
        found, conn_epoch = self._members.get(session_id, (None, 0))
        if found is member:
            del self._members[session_id]
            last = farewell or Farewell()
            self.submit(
                [Logout(session_id, conn_epoch, options=last.options, grace_ms=last.grace_ms)]
            )

    def _complete_login(self, session_id: int, events: bytes, offset: int) -> None:
        timestamp_ns, number, conn_epoch, out_seq, msg_seq, began_ns = _LOGIN.unpack_from(
            events, offset
        )
        before, _ = self._members.pop(session_id, (None, 0))
        if before is not None:
            before.voided("taken over by another login")
        member = self._logins.pop(number, None)
        if member is not None:
            self._members[session_id] = (member, conn_epoch)
            day = self.directory
            member.logged_in(
                LoggedIn(
                    conn_epoch, out_seq, timestamp_ns, day.trading_date, day.midnight_ns, msg_seq,
                    began_ns,
                )
            )  # fmt: skip

    def _status(self) -> link.Status:
        index, seq = self.engine.applied_index, self.events.event_seq
        return link.Status(
            node_id=NODE_ID, role="leader", term=1, leader_id=NODE_ID, accepting=True,
            commit_index=index, applied_index=index, event_seq=seq,
            digest=f"{self.engine.digest():016x}", timestamp_ns=self.now_ns,
            trading_date=self.directory.trading_date, durability="", journal_bytes=0, pid=0,
            cluster_id=self.directory.cluster_id,
        )  # fmt: skip
