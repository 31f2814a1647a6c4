"""Compares what clients received with the events that the log produces.

Called by the judge. The reference engine replays the log, and each session's stream is compared
byte by byte during the replay, so memory is needed only for received messages. Its order is
compared with real time, too: a request sent after an answer cannot precede the answer's event.
"""

from collections import Counter
from collections.abc import Callable, Iterable, Mapping
from itertools import pairwise
from typing import Final

import msgspec

from oms.bounds import BATCH_HEADER_BYTES, COMMAND_BYTES, EVENT_BYTES, SYMBOL_BYTES_MAX
from oms.check.as_sent import is_linked
from oms.check.evidence import Day, Evidence, recorded
from oms.check.fix_evidence import FixStories
from oms.check.fix_witness import RESTARTS, FixWitness
from oms.check.http_evidence import HttpStories
from oms.check.http_witness import HttpWitness
from oms.check.link_rules import LinkRules, contradiction
from oms.check.older_gateways import as_sent_by_0_28
from oms.check.real_time import RealTime
from oms.check.verdict import Kind, Verdict
from oms.messages import records
from oms.messages.enums import CommandKind, EventKind, Protocol
from oms.messages.event_records import pick
from oms.messages.reasons import CancelReason
from oms.reference.engine import Engine
from oms.wire import ouch_messages as m
from oms.wire.outbound import SOUP_HEADER_BYTES, encode_packet

IsSkipped = Callable[[int, bytes], bool]  # log index, batch

_EVENT: Final = pick("kind", "reason", "session_id", "out_seq", "client_seq", "user_ref_num")
_COMMAND: Final = records.pick(CommandKind.NEW_ORDER, "kind", "session_id", "user_ref_num")

_NAME: Final = int(CommandKind.ORDER_NAME)  # belongs to the command after it
_MEMBER: Final = int(CommandKind.LINK_MEMBER)  # likewise
_ENTERING: Final = frozenset(
    (int(CommandKind.NEW_ORDER), int(CommandKind.REPLACE_ORDER), _MEMBER, int(CommandKind.NEW_LINK))
)
_OUTCOMES: Final = frozenset(
    (int(EventKind.ORDER_ACCEPTED), int(EventKind.ORDER_REPLACED), int(EventKind.ORDER_REJECTED))
)
_ACCEPTED: Final = int(EventKind.ORDER_ACCEPTED)
_CANCELED: Final = int(EventKind.ORDER_CANCELED)
_BY_USER: Final = int(CancelReason.USER)
_SYSTEM: Final = int(EventKind.SYSTEM_EVENT)
_DAY_START: Final = ord("S")
_CHANGES: Final = (int(EventKind.DIRECTORY_CHANGED), int(EventKind.DAY_STARTED))


class _Stream(msgspec.Struct):
    """One session's stream of one day, and how far the replay agrees with it."""

    user: "_User"
    day: Day
    outcomes: set[int] = set()  # UserRefNums with an outcome in the log
    count: int = 0  # number of messages in the replay
    agreed: int = 0  # so many were compared, or not received, without a difference
    beyond: list[bytes] = []  # the replay's messages from the first difference on


class _User(msgspec.Struct):
    """A user that is in the histories and in the log."""

    evidence: Evidence
    commands: set[int] = set()  # UserRefNums of orders and replaces in the log
    days: dict[bytes, _Stream] = {}


class Witness:
    """The comparison during one pass over a log."""

    def __init__(
        self, evidence: Mapping[str, Evidence], fix: FixStories, http: HttpStories, verdict: Verdict
    ) -> None:
        self._evidence = evidence
        self._verdict = verdict
        self._engine = Engine(has_digest=False, has_public=False)
        self._users: dict[int, _User] = {}  # by session_id
        self._known: dict[str, int] = {}  # session_id by user
        self._streams: dict[int, _Stream] = {}  # the current day's, by session_id
        self._symbols: dict[int, bytes] = {}
        self._date = b""
        self._midnight_ns = 0
        self._real_time = RealTime(verdict)
        self._links = LinkRules(verdict)
        self._fix = FixWitness(fix, verdict, self._real_time)
        self._http = HttpWitness(http, verdict, self._real_time)

    def hear(self, entries: Iterable[tuple[int, bytes]], is_skipped: IsSkipped) -> None:
        """Replay the log, without the entries that operators had left out."""
        engine, verdict = self._engine, self._verdict
        for log_index, batch in entries:
            verdict.entries += 1
            if is_skipped(log_index, batch):
                engine.skip_to(log_index)
                continue
            kinds = batch[BATCH_HEADER_BYTES::COMMAND_BYTES]
            verdict.commands += len(kinds) - kinds.count(_NAME) - kinds.count(_MEMBER)
            made = engine.apply(log_index, batch)
            self._read_commands(batch)
            if made:
                self._read_events(engine.events())

    def conclude(self) -> None:
        self._check_money_and_shares()
        self._fix.conclude()
        self._http.conclude()
        for name, evidence in sorted(self._evidence.items()):
            session_id = self._known.get(name)
            if session_id is None:
                text = f"{name}: the log has no such user"
                self._verdict.note(Kind.CONTRADICTED, text)
                continue
            user = self._users[session_id]
            outcomes: set[int] = set()  # of this day and the one behind: at midnight it is either
            for date, day in reversed(evidence.in_order()):
                stream = user.days.get(date) or _Stream(user, day)
                outcomes |= stream.outcomes
                conclude_stream(stream, self._verdict)
                self._conclude_orders(user, day, outcomes)
                outcomes = stream.outcomes

    def _read_commands(self, batch: bytes) -> None:
        users = self._users
        if (len(batch) - BATCH_HEADER_BYTES) % COMMAND_BYTES:
            return
        commands = memoryview(batch)[BATCH_HEADER_BYTES:]
        for kind, session_id, user_ref_num in _COMMAND.iter_unpack(commands):
            if kind in _ENTERING and session_id in users:
                users[session_id].commands.add(user_ref_num)

    def _learn_names(self) -> tuple[bytes, int]:
        """Read the present names and numbers; returns the trading date and its midnight."""
        directory = self._engine.directory()
        self._symbols = {
            view.instrument_id: view.symbol.encode("latin-1").ljust(SYMBOL_BYTES_MAX)
            for view in directory.instruments
        }
        for session_id, evidence in recorded(directory, Protocol.OUCH, self._evidence, self._known):
            self._users[session_id] = _User(evidence)
        self._fix.learn_names(directory)
        self._http.learn_names(directory)
        return b"%08d" % directory.trading_date, directory.midnight_ns

    def _read_events(self, events: bytes) -> None:
        """Compare the events of one entry. The calls follow the log's order."""
        date, midnight_ns = self._date, self._midnight_ns
        kinds = events[::EVENT_BYTES]
        if _CHANGES[0] in kinds or _CHANGES[1] in kinds:
            date, midnight_ns = self._learn_names()
        users, streams, by_fix = self._users, self._streams, self._fix.sessions
        offset = -EVENT_BYTES
        for kind, reason, session_id, out_seq, client_seq, urn in _EVENT.iter_unpack(events):
            offset += EVENT_BYTES
            if not out_seq or session_id not in users:
                if out_seq and session_id in by_fix:
                    self._fix.take(events, offset, session_id, out_seq)
                elif kind in RESTARTS:
                    self._fix.take_restart(events, offset)
                continue
            if kind == _SYSTEM and reason == _DAY_START:
                self._date, self._midnight_ns = date, midnight_ns
                streams.pop(session_id, None)
            stream = streams.get(session_id)
            if stream is None:
                stream = self._begin_stream(session_id)
            packet = encode_packet(events, offset, self._symbols, self._midnight_ns)
            self._compare(stream, packet[SOUP_HEADER_BYTES:], out_seq)
            if kind in _OUTCOMES:
                self._note_outcome(stream, kind, urn, out_seq)
                if kind == _ACCEPTED:
                    self._check_link(stream, urn, events, offset)
            elif kind == _CANCELED and reason == _BY_USER and client_seq:
                sent_ns = stream.day.first_cancel(urn)
                self._real_time.note_sent(sent_ns, "cancel of", urn, stream.user.evidence.user)
            if out_seq <= len(stream.day.times):
                told_ns = stream.day.times[out_seq - 1]
                self._real_time.note_told(told_ns, stream.user.evidence.user, out_seq)
        self._date, self._midnight_ns = date, midnight_ns
        self._http.hear(events)
        self._links.hear(events)

    def _begin_stream(self, session_id: int) -> _Stream:
        user = self._users[session_id]
        stream = _Stream(user, user.evidence.day_of(self._date))
        self._streams[session_id] = user.days[self._date] = stream
        return stream

    @staticmethod
    def _compare(stream: _Stream, message: bytes, out_seq: int) -> None:
        stream.count = out_seq
        if stream.beyond:
            stream.beyond.append(message)
            return
        messages = stream.day.messages
        if out_seq <= len(messages):
            told = messages[out_seq - 1]
            if told is not None and told != message and told != as_sent_by_0_28(message):
                stream.beyond.append(message)
                return
        stream.agreed = out_seq

    def _note_outcome(self, stream: _Stream, kind: int, urn: int, out_seq: int) -> None:
        evidence = stream.user.evidence
        stream.outcomes.add(urn)
        sent = stream.day.sent_as(urn)
        if sent is not None:
            self._real_time.note_sent(sent.first_ns, "order", urn, evidence.user)
        elif kind == _ACCEPTED and evidence.is_complete and out_seq > evidence.base:
            text = f"{evidence.user}: order {urn} is in the log, but no client sent it"
            self._verdict.note(Kind.INVENTED, text)

    def _check_link(self, stream: _Stream, urn: int, events: bytes, offset: int) -> None:
        evidence = stream.user.evidence
        sent = [is_linked(one) for one in stream.day.sent_under(urn, m.EnterOrder.TYPE)]
        if evidence.is_complete and (text := contradiction(sent, events, offset)):
            self._verdict.note(Kind.CONTRADICTED, f"{evidence.user}: order {urn} {text}")

    def _check_money_and_shares(self) -> None:
        totals = self._engine.totals()
        if totals.shares_issued != totals.shares_total:
            text = f"shares: issued {totals.shares_issued}, held {totals.shares_total}"
            self._verdict.note(Kind.UNBALANCED, text)
        for x in totals.currencies:
            for what, one, other in (
                ("issued", x.cash_issued, x.cash_total),
                ("held for orders", x.hold_total, x.hold_of_orders),
            ):
                if one != other:
                    text = f"currency {x.currency_id}: {what} {one}, but the total is {other}"
                    self._verdict.note(Kind.UNBALANCED, text)

    def _conclude_orders(self, user: _User, day: Day, outcomes: set[int]) -> None:
        name, verdict = user.evidence.user, self._verdict
        for urn in sorted((day.accepted & day.sent.keys()) - user.commands):
            text = f"{name}: order {urn} was accepted, but the log has no such command"
            verdict.note(Kind.LOST, text)
        passed: set[int] = set()
        for written in day.connections:
            passed.update(written.passed())
        for urn in sorted(passed - outcomes - day.stale):
            text = f"{name}: order {urn} has no response, but a later order has one"
            verdict.note(Kind.LOST, text)
        waiting = day.sent.keys() - day.accepted - day.rejected
        verdict.unanswered += len(waiting)
        verdict.unknown_resolved += len(waiting & outcomes)


def conclude_stream(stream: _Stream, verdict: Verdict) -> None:
    told, user = stream.day, stream.user.evidence.user
    verdict.unread += max(0, stream.count - len(told.messages))
    if not stream.beyond and stream.count >= len(told.messages):
        return
    expected = stream.beyond
    ours = [message for message in told.messages[stream.agreed :] if message is not None]
    before = Counter(message for message in told.messages[: stream.agreed] if message is not None)
    counts, made = Counter(ours), Counter(expected)
    first = stream.agreed + 1
    for message, count in counts.items():
        happened = made[message]
        if not happened and not before[message]:
            text = (
                f"{user}: received but not in the log, starting at message {first}: "
                f"{_as_text(message)}"
            )
            verdict.note(Kind.LOST, text, count)
        elif count > happened:
            text = f"{user}: received {count + before[message]} times: {_as_text(message)}"
            verdict.note(Kind.DUPLICATED, text, count - happened)
    last = max((place for place, message in enumerate(expected) if counts[message]), default=-1)
    skipped = [message for message in expected[: last + 1] if not counts[message]]
    if skipped:
        text = f"{user}: in the log but not received: {_as_text(skipped[0])}"
        verdict.note(Kind.LOST, text, len(skipped))
    places = {message: place for place, message in reversed(list(enumerate(expected)))}
    order = [places[message] for message in dict.fromkeys(ours) if message in places]
    descents = sum(after < place for place, after in pairwise(order))
    if descents:
        text = f"{user}: received in a different order than in the log, starting at message {first}"
        verdict.note(Kind.REORDERED, text, descents)


def _as_text(message: bytes) -> str:
    return f"{message[:1].decode('latin-1')} {message[1:].hex()}"
