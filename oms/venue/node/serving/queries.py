"""What can be read of this replica, request by request. No sockets here.

Called by requests. Promises: answers say the index they were read at, are of bounded size, and show
salts and hashes only to those who check passwords.
"""

from collections.abc import Callable
from dataclasses import dataclass, field
from typing import Final, Protocol, TypeVar

import msgspec

from oms.bounds import EVENT_BYTES, REPLAY_BYTES_MAX
from oms.messages import link, views
from oms.messages.directory_parts import Also, RowSelection, session_in
from oms.messages.event_records import is_leading, whole_end
from oms.runtime import affinity
from oms.venue.node.engine import Engine
from oms.venue.node.events import stored_files
from oms.venue.node.events.copied_events import with_copied_events
from oms.venue.node.events.damaged_days import DamagedDays
from oms.venue.node.events.event_file import EventFile, archived, archived_file
from oms.venue.node.events.event_index import EventIndex, TooOldError
from oms.venue.node.events.event_log import EventLog
from oms.venue.node.events.previous_day import StillIndexingError
from oms.venue.node.monitors.usage_watch import UsageWatch
from oms.venue.node.rejections import CannotAnswer as CannotAnswer  # noqa: PLC0414 - for callers
from oms.venue.node.rejections import EventsDamaged
from oms.venue.node.serving.logins import Logins
from oms.venue.node.symbols import Symbols
from oms.venue.node.topics.feed_frames import to_frames
from oms.venue.replication.packed_file import is_packed
from oms.wire.transport import topics
from oms.wire.transport.keys import READERS, Role
from oms.wire.transport.topics import Executions

RECORDS_MAX: Final = REPLAY_BYTES_MAX // EVENT_BYTES
ENTRIES_AT_ONCE: Final = 8  # of the log, each of up to 128 KiB
SHORT_REPLAY_BYTES: Final = 48 << 10  # These are at most about 300 entries, or 0.4 ms.
FRAMES_MAX: Final = 512  # in one answer: encoding them takes a few milliseconds of the loop
TOPIC_EVENTS_MAX: Final = RECORDS_MAX // 8  # in one answer, each with up to 5 records that lead it
DEPTH_MAX: Final = 1_000
FETCHING: Final = "this node is still fetching its event log; use another node or try again later"
INDEXING: Final = "this node is still loading the previous day; use another node or try again later"
_FOR_READERS: Final = {
    Role.FEED: (
        link.GetStatus,
        link.GetDirectory,
        link.ReplayTopic,
        link.GetBook,
        link.GetTotals,
        link.GetDigest,
    ),
    Role.LOGIN: (link.GetStatus,),  # topics: login_requests.py
}
_SEES_HASHES: Final = frozenset({Role.GATEWAY, Role.ADMIN})

_V = TypeVar("_V")


class LogReader(Protocol):
    """The log, as far as it is committed."""

    @property
    def first_index(self) -> int: ...

    def read(self, from_index: int, count: int) -> list[tuple[int, int, bytes]]:
        """Index, term and batch; without the log's own entries."""


@dataclass(kw_only=True, eq=False)
class Queries:
    """Reads of engine, event log and log."""

    log: LogReader | None = None  # it is made later than this

    engine: Engine
    event_log: EventLog
    index: EventIndex
    symbols: Symbols
    status: Callable[[], link.Status]
    digest_at: Callable[[int], int | None]
    is_left_out: Callable[[int, bytes], bool]
    on_damage: Callable[[EventsDamaged], None] = lambda _damage: None
    damaged_days: DamagedDays = field(default_factory=DamagedDays)

    def __post_init__(self) -> None:
        self.logins = Logins(self.engine, self.index)
        self.usage = UsageWatch(self.engine)
        self._history = ""
        self._history_read_at = -1  # The index's `reader_changes`, which a restore increases.

    @property
    def applied_index(self) -> int:
        """The log index at which answers are read."""
        return self.engine.applied_index

    @property
    def event_seq(self) -> int:
        return self.event_log.event_seq

    def answer(self, request: link.Request, role: Role) -> msgspec.Struct:
        """Answer one request other than Submit. Raises: CannotAnswer."""
        if role in READERS and not isinstance(request, _FOR_READERS[role]):
            raise CannotAnswer(f"role {role} may not send {type(request).__name__}")
        match request:
            case link.GetStatus():
                return msgspec.structs.replace(self.status(), pinned_cpu=affinity.pinned_cpu())
            case link.GetDirectory():
                return self._stamped(self._directory(request, role))
            case link.ReplayEvents(from_event_seq):
                return self._replay_events(from_event_seq)
            case link.ReplaySession():
                return self._replay_session(request)
            case link.ReplayTopic(as_records=True, with_history=True):
                raise CannotAnswer("with_history cannot be combined with as_records")
            case link.ReplayTopic(topic, from_topic_seq, as_records, with_history):
                if as_records:
                    return self._topic_records(topic, from_topic_seq)
                found = self.replay_topic(topic, from_topic_seq, FRAMES_MAX)
                return self.add_history(found) if with_history else found
            case link.GetAccount(account_id, instrument_ids=instrument_ids):
                account = self.engine.account(account_id, instrument_ids)
                return self._stamped(_require(account, f"account {account_id}"))
            case link.GetOpenOrders():
                return self._stamped(self._open_orders(request))
            case link.GetBook(instrument_id, depth):
                book = self.engine.book(instrument_id, max(0, min(depth, DEPTH_MAX)))
                return self._stamped(_require(book, f"instrument {instrument_id}"))
            case link.GetTotals(issued_of=issued_of):
                totals = self.engine.totals() if issued_of is None else self._issued(issued_of)
                return self._stamped(totals)
            case link.GetUsage():
                return self._stamped(self.usage.read())
            case link.GetDigest(log_index):
                return self._digest(log_index)
            case link.ReplayLog(from_index, is_short):
                return self.replay_log(from_index, is_short=is_short)
            case link.ListStored() | link.ReadStored():
                return self.stored(request)
            case link.FollowTopic():
                raise CannotAnswer(
                    "FollowTopic requires a user's feed key; with this key, subscribe to the "
                    "feed socket"
                )
            case link.FollowAccount():
                raise CannotAnswer("FollowAccount requires a user's feed key")
            case (
                link.Submit()
                | link.SubmitOrder()
                | link.CreateSnapshot()
                | link.TransferLeadership()
                | link.ReplaceNode()
                | link.AcceptClock()
                | link.MeasureSync()
                | link.GetResources()
                | link.RehearseCapacity()
                | link.AnnounceGateway()
                | link.GetGateways()
                | link.HoldEvents()
                | link.ReleaseEvents()
            ):
                raise CannotAnswer(f"{type(request).__name__} is not a query")

    def _stamped(self, state: msgspec.Struct) -> msgspec.Struct:
        """Add the position in the log, by which a gateway decides whether the state is current."""
        return msgspec.structs.replace(
            state, applied_index=self.applied_index, event_seq=self.event_seq
        )

    def stored(self, request: link.ListStored | link.ReadStored) -> msgspec.Struct:
        """List or read the files with the node's history. Raises: CannotAnswer."""
        try:
            return stored_files.answer(self.event_log.folder, request)
        except (OSError, ValueError) as error:
            raise CannotAnswer(str(error)) from error

    def _digest(self, log_index: int) -> link.DigestAt:
        if log_index == self.applied_index:
            digest: int | None = self.engine.digest()
        else:
            digest = self.digest_at(log_index)
        if digest is None:
            raise CannotAnswer(f"the digest at log index {log_index} is not available")
        return link.DigestAt(log_index, f"{digest:016x}")

    def _directory(self, asked: link.GetDirectory, role: Role) -> views.Directory:
        wanted = asked.wanted
        if wanted is None and asked.changed_after_seq is not None:
            self.index.catch_up()
            wanted = self.index.directory_changes.between(
                after_seq=asked.changed_after_seq, last_seq=self.engine.event_seq
            )
        if wanted is None:
            directory = self.engine.directory()
        elif wanted.verifiers and role not in _SEES_HASHES:
            raise CannotAnswer(f"role {role} may not search for credentials")
        elif wanted.also & Also.HOLDERS and role in READERS:
            raise CannotAnswer(f"role {role} may not search for the holders of an instrument")
        else:
            directory = self.engine.directory_part(wanted)
        if role in _SEES_HASHES:
            return directory
        users = [
            msgspec.structs.replace(user, salt=b"", key_hash=b"", credentials=[])
            for user in directory.users
        ]
        return msgspec.structs.replace(directory, users=users)

    def _issued(self, instrument_ids: tuple[int, ...]) -> views.Totals:
        cash, shares = self.engine.issued(instrument_ids)
        return views.Totals(
            cash_issued=cash.get(1, 0), cash_total=0, shares_issued=shares, shares_total={},
            hold_total=0, hold_of_orders=0,
        )  # fmt: skip

    def _replay_events(self, from_event_seq: int) -> link.Records:
        if from_event_seq < 1:
            raise CannotAnswer("event_seq starts at 1")
        day_starts = (1, self.event_log.base + 1)
        while from_event_seq not in day_starts and is_leading(self._read(from_event_seq - 1, 1)):
            from_event_seq -= 1  # an event is sent with all records that lead it
        data = self._read(from_event_seq, RECORDS_MAX)
        data = data[: whole_end(data, len(data))]
        if not data and from_event_seq <= self.event_log.base:
            raise CannotAnswer(
                f"event {from_event_seq} belongs to a day that this node does not store"
            )
        if not data and from_event_seq < self.event_log.first_present:
            raise CannotAnswer(FETCHING)
        end = from_event_seq + len(data) // EVENT_BYTES
        return self._records(data, is_end=end > self.event_log.event_seq)

    def _read(self, from_event_seq: int, count: int) -> bytes:
        """Records of one day; none where they are not kept here, or not here yet."""
        if from_event_seq > self.event_log.base:
            return self.event_log.read(from_event_seq, count)
        with archived_file(self.event_log.folder, from_event_seq) as file:
            if file is None:
                return b""
            path = file.path
            assert path is not None, "an archived file is opened by its path"
            # A compressed file has its own checksums, so its intact pieces are still served.
            if path.parent in self.damaged_days and not is_packed(path):
                raise EventsDamaged(f"in the day {path.parent.name} of the archive")
            indexed = self._previous_file() if file.event_seq == self.event_log.base else None
            file.checksums = None if indexed is None else indexed.checksums
            try:
                return file.read_checked(from_event_seq, count)
            except OSError as error:
                file.note_damage()
                raise EventsDamaged(f"at event {from_event_seq} in the archive") from error
            finally:
                if indexed is not None and file.damaged_version is not None:
                    indexed.damaged_version = file.damaged_version
                elif file.damaged_version and path != next(archived(self.event_log.folder), None):
                    self.damaged_days.note(path, file.base + 1)

    def _previous_file(self) -> EventFile | None:
        """Raises: CannotAnswer, until the previous day's file is known to be intact."""
        try:
            self.index.previous.get()
        except StillIndexingError:
            raise CannotAnswer(INDEXING) from None
        return self.index.previous.file

    def _records(self, data: bytes, *, is_end: bool, day_seq: int = 0) -> link.Records:
        return link.Records(data, self.applied_index, self.event_log.event_seq, is_end, day_seq)

    def replay_log(self, from_index: int, *, is_short: bool = False) -> link.Entries:
        assert self.log is not None, "nobody asks before the loop runs"
        found: list[link.Entry] = []
        size, at, applied_index = 0, max(from_index, self.log.first_index), self.applied_index
        bytes_max = SHORT_REPLAY_BYTES if is_short else REPLAY_BYTES_MAX
        while at <= applied_index and size < bytes_max:
            count = min(ENTRIES_AT_ONCE, applied_index + 1 - at)
            for log_index, _, batch in self.log.read(at, count):
                data = b"" if self.is_left_out(log_index, batch) else batch
                found.append(link.Entry(log_index, data))
                size += len(data)
            at += count
        return link.Entries(
            found,
            self.log.first_index,
            at - 1,
            is_end=at > applied_index,
            is_from_leader=self.status().role == "leader",
        )

    def _open_orders(self, asked: link.GetOpenOrders) -> link.Orders:
        session = None
        if asked.with_session:
            part = self.engine.directory_part(RowSelection(session_ids=(asked.session_id,)))
            session = session_in(part, asked.session_id)
        orders = self.engine.session_orders(asked.session_id)
        ahead = self.engine.quantities_ahead(asked.session_id) if asked.with_ahead else None
        return link.Orders(self.applied_index, orders, session, ahead)

    def _replay_session(self, asked: link.ReplaySession) -> link.Records:
        if asked.from_out_seq < 1:
            raise CannotAnswer("out_seq starts at 1")
        if self.event_log.missing:
            raise CannotAnswer(FETCHING)
        self.index.catch_up()
        try:
            if asked.trading_date and self.index.trading_date != asked.trading_date:
                return self._previous_stream(asked)
            return self._current_stream(asked)
        except StillIndexingError:
            return self._records(b"", is_end=False)

    def _previous_stream(self, asked: link.ReplaySession) -> link.Records:
        wanted = asked.session_id, asked.from_out_seq, asked.trading_date
        found = None if asked.began_ns else self.index.previous_session(*wanted)
        if found is None:
            raise CannotAnswer(
                f"this node does not have the session messages of {asked.trading_date}"
            )
        data, is_end, midnight_ns, last_out_seq = found
        records = self._records(data, is_end=is_end, day_seq=self.index.day_seq)
        return msgspec.structs.replace(records, midnight_ns=midnight_ns, last_out_seq=last_out_seq)

    def _current_stream(self, asked: link.ReplaySession) -> link.Records:
        if asked.began_ns and self.index.began_ns(asked.session_id) != asked.began_ns:
            raise CannotAnswer(f"this node's session stream did not begin at {asked.began_ns}")
        if carried := self.index.carried(asked.session_id, asked.from_out_seq):
            data, missing = carried
            return msgspec.structs.replace(self._records(data, is_end=False), expired_seq=missing)
        data, is_end = self.index.session(asked.session_id, asked.from_out_seq, RECORDS_MAX)
        if asked.with_copies:
            data, is_whole = with_copied_events(data, self.event_log.read)
            is_end = is_end and is_whole
        return self._records(data, is_end=is_end)

    def replay_topic(self, topic: str, from_topic_seq: int, count: int) -> link.Frames:
        """At most `count` frames, whoever may have them. They begin later where those that are
        asked for are not kept. Raises: CannotAnswer.
        """
        data, first, last = self._kept_topic(topic, from_topic_seq, count)
        if first > from_topic_seq and self.index.previous.is_being_fetched:
            raise CannotAnswer(INDEXING)
        found = to_frames(data, self.symbols)
        is_end = first + len(found) > last
        if first > from_topic_seq and not self.index.lag:  # A lag remains only on a full disk.
            return link.FramesAfterGap(found, last, is_end, first)
        return link.Frames(found, last, is_end)

    def add_history(self, found: link.Frames) -> link.FramesWithHistory:
        """Add the history to which the sequence numbers of a `replay_topic` result belong."""
        if self._history_read_at != self.index.reader_changes:
            part = self.engine.directory_part(RowSelection())
            if not part.cluster_id:
                raise CannotAnswer("this node has not read its log yet; use another node")
            self._history = f"{part.cluster_id ^ part.restored_ns:016x}"
            self._history_read_at = self.index.reader_changes
        return link.FramesWithHistory(
            frames=found.frames,
            topic_seq=found.topic_seq,
            is_end=found.is_end,
            first_seq=found.first_seq if isinstance(found, link.FramesAfterGap) else 0,
            history=self._history,
        )

    def _topic_records(self, topic: str, from_topic_seq: int) -> link.Records:
        """A topic's records as the engine wrote them. Raises: CannotAnswer."""
        data, first, last = self._kept_topic(topic, from_topic_seq, TOPIC_EVENTS_MAX)
        is_end = first + TOPIC_EVENTS_MAX > last
        records = self._records(data, is_end=is_end, day_seq=self.index.day_seq)
        if first > from_topic_seq and not self.index.lag:
            return msgspec.structs.replace(records, expired_seq=first - 1)
        return records

    def _kept_topic(self, topic: str, from_topic_seq: int, count: int) -> tuple[bytes, int, int]:
        """Records from that number on, or from the first that is kept; its number, and the topic's
        last. Raises: CannotAnswer.
        """
        if from_topic_seq < 1:
            raise CannotAnswer("topic_seq starts at 1")
        if self.event_log.missing:
            raise CannotAnswer(FETCHING)
        self.index.catch_up()
        try:
            data, last = self._find_topic(topic, from_topic_seq, count)
        except TooOldError as error:
            return self._kept_topic(topic, error.first, count)
        except StillIndexingError:
            raise CannotAnswer(INDEXING) from None
        except (LookupError, ValueError) as error:
            raise CannotAnswer(str(error)) from error
        return data, from_topic_seq, last

    def _find_topic(self, topic: str, from_topic_seq: int, count: int) -> tuple[bytes, int]:
        """Records to send, and the topic's last number. Raises: LookupError, ValueError."""
        asked = topics.parse(topic.encode())
        if isinstance(asked, Executions):
            found, owner = self.index.accounts, asked.account_id
            last = self.symbols.last_number(account_id=owner)
        else:
            found, owner = self.index.instruments, self.symbols.instrument_id(asked.symbol)
            if not owner:
                raise LookupError(f"there is no instrument {asked.symbol!r}")
            last = self.symbols.last_number(instrument_id=owner)
        if from_topic_seq > last:
            return b"", last
        data = found.read(owner, from_topic_seq, count)
        if not data:
            raise TooOldError(from_topic_seq, last + 1)
        return data, last


def _require(view: _V | None, what: str) -> _V:
    if view is None:
        raise CannotAnswer(f"there is no {what}")
    return view
