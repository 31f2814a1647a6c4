"""What must be true whatever happened: the contract, checked from the clients' side.

While it runs, `Agreement` holds. When all is over: the oracle replays the history; every tape of
every client is what the replay sends to this session on that day, byte for byte from the first
message on; every order has one outcome, and an order that its client had an answer to is in the log
exactly once; money and shares are conserved; every linearizable read includes what anybody had
received before it was asked, and is what the oracle answers at that index. A link is entered whole
or not at all, and its legs never fill more than its quantity. Each node's archive is complete and
contains the oracle's events (archives.py).
"""

from collections import defaultdict
from collections.abc import Iterable, Mapping, Sequence
from typing import Final

import msgspec

from oms.bounds import EVENT_BYTES
from oms.check.link_rules import LinkRules
from oms.check.verdict import Verdict
from oms.client import orders as o
from oms.messages import link
from oms.messages.enums import EventKind, Protocol
from oms.messages.event_records import unpack_event
from oms.messages.history import ouch_session
from oms.reference.engine import Engine
from oms.testvenue.robots.auditor import is_conserved
from oms.venue.link.directory import DirectoryIndex
from oms.wire.outbound import SOUP_HEADER_BYTES, encode_packet
from tests.simulation.agreement import Agreement
from tests.simulation.archives import Archives
from tests.simulation.gateway_reads import GatewayRead
from tests.simulation.node_clients import Answer, Read
from tests.simulation.parties import NodeProcess
from tests.simulation.traders import Tape, TraderProcess, Visitor
from tests.simulation.world import World

_VOID: Final = frozenset({o.OrderState.IGNORED, o.OrderState.REJECTED})
_UNDECIDED: Final = frozenset({o.OrderState.PENDING, o.OrderState.UNKNOWN})


class _Stream:
    """What a session was sent on one day, by the replay; index 0 is the message numbered 1."""

    def __init__(self, midnight_ns: int) -> None:
        self.records: list[tuple[bytes, int]] = []  # an entry's events, and where in them
        self.log_indexes: list[int] = []
        self.messages: list[bytes] = []  # once they are `encode`d
        self.entered: set[int] = set()  # UserRefNums
        self._midnight_ns = midnight_ns

    def encode(self, symbols: dict[int, bytes]) -> None:
        """As a client reads them."""
        packets = [
            encode_packet(events, offset, symbols, self._midnight_ns)
            for events, offset in self.records
        ]
        self.messages = [packet[SOUP_HEADER_BYTES:] for packet in packets]


_Days = dict[bytes, _Stream]  # by SoupBinTCP session, the oldest first


class Judge(Agreement):
    """See the module's header."""

    def __init__(self, world: World, nodes: Mapping[str, NodeProcess]) -> None:
        super().__init__(world, nodes)
        self.archives = Archives(world, nodes)
        self._events: defaultdict[int, bytearray] = defaultdict(bytearray)  # by trading date
        self._trading_date = 0

    def close(
        self,
        traders: Sequence[TraderProcess],
        visitors: Sequence[Visitor],
        reads: Sequence[Read] = (),
        gateway_reads: Sequence[GatewayRead] = (),
    ) -> None:
        """Replay the log, and compare."""
        at_index: defaultdict[int, list[Read | GatewayRead]] = defaultdict(list)
        for read in (*reads, *gateway_reads):
            at_index[read.answer.applied_index].append(read)
        engine, sessions = self._replay(at_index)
        directory = DirectoryIndex(engine.directory())
        totals = engine.totals()
        if not is_conserved(totals):
            self._world.fault(f"not conserved: {totals}")
        days: dict[str, _Days] = {}
        everybody: list[TraderProcess | Visitor] = [*traders, *visitors]
        for trader in everybody:
            session_id = directory.credentials(trader.user, Protocol.OUCH).session_id
            days[trader.user] = sessions[session_id]
            for stream in sessions[session_id].values():
                stream.encode(directory.symbols)
            if isinstance(trader, TraderProcess):
                self._compare_entries(trader, sessions[session_id])
                self._compare_links(trader)
            last = trader.tapes[-1] if isinstance(trader, TraderProcess) else None
            for tape in trader.tapes:
                self._compare(tape, sessions[session_id], is_last=tape is last)
        self._compare_times(reads, days)
        self.archives.close(self._events)

    def _replay(
        self, reads: dict[int, list[Read | GatewayRead]]
    ) -> tuple[Engine, dict[int, _Days]]:
        """The oracle's state at the end, and what it sends to each session."""
        engine, verdict = Engine(), Verdict()
        links = LinkRules(verdict)
        sessions: defaultdict[int, _Days] = defaultdict(dict)
        for log_index in range(1, max(self.history, default=0) + 1):
            if log_index not in self.history:
                self._world.fault(f"nobody was handed entry {log_index}")
                continue
            entry = self.history[log_index]
            if not entry:
                engine.skip_to(log_index)
            elif engine.apply(log_index, entry):
                self._tell(log_index, engine, sessions)
                self._add_to_day(engine)
                links.hear(engine.events())
            if self.digests.get(log_index, engine.digest()) != engine.digest():
                self._world.fault(f"the oracle has another state at {log_index}")
                break
            for read in reads.get(log_index, ()):
                self._compare_read(read, engine, log_index)
        for text in verdict.examples:
            self._world.fault(text)
        self._world.seen["link"] += verdict.links
        return engine, sessions

    def _compare_read(self, read: Read | GatewayRead, engine: Engine, log_index: int) -> None:
        """The engine is at the log index of the response."""
        expected, event_seq = _answer(engine, read.request), engine.event_seq
        if expected is not None:
            position = {"applied_index": log_index, "event_seq": event_seq}
            expected = msgspec.structs.replace(expected, **position)
        if expected != read.answer:
            self._world.fault(f"{read[0]} answered {read.answer!r}, not {expected!r}")
        if isinstance(read, GatewayRead):
            self._world.seen["read through a gateway"] += 1
            if not read.least_seq <= read.claimed_seq == event_seq:
                self._world.fault(
                    f"{read.gateway} returned the state at event {event_seq} as that at event "
                    f"{read.claimed_seq}, after it had event {read.least_seq}"
                )

    def _add_to_day(self, engine: Engine) -> None:
        """Add an entry's events to their day. Events before the first day belong to that day."""
        events = engine.events()
        if EventKind.DAY_STARTED in events[::EVENT_BYTES]:
            self._trading_date = engine.directory().trading_date
            self._events[self._trading_date] += self._events.pop(0, b"")
        self._events[self._trading_date] += events

    def _tell(self, log_index: int, engine: Engine, sessions: dict[int, _Days]) -> None:
        """Add what each session is sent of an entry to its stream of the day."""
        events = engine.events()
        for offset in range(0, len(events), EVENT_BYTES):
            event = unpack_event(events[offset : offset + EVENT_BYTES])
            if not event.out_seq:
                continue
            days = sessions[event.session_id]
            if event.out_seq == 1:  # the first message ever, or that of a new day
                directory = engine.directory()
                days[ouch_session(directory.trading_date, 0)] = _Stream(directory.midnight_ns)
            stream = days[next(reversed(days))]
            stream.records.append((events, offset))
            stream.log_indexes.append(log_index)
            if event.kind in {EventKind.ORDER_ACCEPTED, EventKind.ORDER_REPLACED}:
                number = event.user_ref_num
                if number in stream.entered:
                    self._world.fault(f"session {event.session_id}: order {number} entered twice")
                stream.entered.add(number)

    def _compare(self, tape: Tape, days: _Days, *, is_last: bool) -> None:
        connection = tape.connection
        for text in connection.faults:
            self._world.fault(f"{tape.user}: {text}")
        stream = days.get(connection.session)
        messages = [] if stream is None else stream.messages
        expected = messages[connection.first_seq - 1 :]
        for number, message in enumerate(connection.tape):
            if number >= len(expected) or message != expected[number]:
                self._world.fault(
                    f"{tape.user}: message {connection.first_seq + number} is not the log's"
                )
                return
        if is_last and connection.session != next(reversed(days), b""):
            self._world.fault(f"{tape.user}: is not in the day {next(reversed(days), b'')!r}")
        if is_last and len(connection.tape) < len(expected):
            self._world.fault(
                f"{tape.user}: told {len(connection.tape)} of {len(expected)} messages"
            )
        if is_last:
            for request in tape.session.unacknowledged:
                self._world.fault(f"{tape.user}: no outcome of request {request.number}")

    def _compare_entries(self, trader: TraderProcess, days: _Days) -> None:
        """What a client holds for certain is so. What was under way when the day ended may have
        been entered on the next one.
        """
        dates = list(days)
        for tape in trader.tapes:
            date = tape.connection.session
            if date not in days:
                continue
            following = dates[dates.index(date) + 1 :][:1]
            entered = days[date].entered
            later = entered.union(*(days[name].entered for name in following))
            # A number that came to nothing in one life of a client is free for the next one.
            held = {
                order.urn
                for other in trader.tapes
                for order in other.orders
                if other.connection.session == date and order.state not in _VOID
            }
            for order in tape.orders:
                if order.state is o.OrderState.PENDING and tape is trader.tapes[-1]:
                    self._world.fault(f"{trader.user}: no outcome of {order!r}")
                if order.state in _VOID:
                    if order.urn in entered and order.urn not in held:
                        self._world.fault(f"{trader.user}: {order!r} is in the log")
                elif order.state not in _UNDECIDED and order.urn not in later:
                    self._world.fault(f"{trader.user}: {order!r} is not in the log")

    def _compare_links(self, trader: TraderProcess) -> None:
        """The orders of a link that have an outcome must be all void, or all linked."""
        for tape in trader.tapes:
            for orders in tape.links:
                decided = [order for order in orders if order.state not in _UNDECIDED]
                are_void = {order.state in _VOID for order in decided}
                link_ids = {order.link.link_id if order.link else 0 for order in decided}
                if len(are_void) > 1 or (are_void == {False} and 0 in link_ids):
                    self._world.fault(f"{trader.user}: only a part of {orders!r} was linked")

    def _compare_times(self, reads: Sequence[Read], days: dict[str, _Days]) -> None:
        """A linearizable read sees all that any client knew, and no less than an earlier read."""
        floors = [0]  # the highest index that the first so many reads saw
        for read in reads:
            floors.append(max(floors[-1], read.answer.applied_index))
        for read in reads:
            known = max([floors[read.reads], *_known(read.tapes, days)])
            if read.answer.applied_index < known:
                self._world.fault(
                    f"{read.node} answered a linearizable read from index "
                    f"{read.answer.applied_index}, and index {known} was known before"
                )


def _known(tapes: Iterable[tuple[Tape, int]], days: dict[str, _Days]) -> list[int]:
    """Log index of the last message on each tape."""
    found: list[int] = []
    for tape, count in tapes:
        stream = days[tape.user].get(tape.connection.session)
        number = tape.connection.first_seq - 1 + count
        if stream is not None and 0 < number <= len(stream.log_indexes):
            found.append(stream.log_indexes[number - 1])
    return found


def _answer(engine: Engine, request: link.Read) -> Answer | None:
    match request:
        case link.GetTotals():
            return engine.totals()
        case link.GetBook(instrument_id, depth):
            return engine.book(instrument_id, depth)
        case link.GetAccount(account_id):
            return engine.account(account_id)
        case link.GetOpenOrders(session_id):
            return link.Orders(0, engine.session_orders(session_id))
        case _:
            return None
