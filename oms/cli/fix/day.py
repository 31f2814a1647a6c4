"""Makes the messages of a FIX session's day from a node's events and log.

Called by `log.py`. The events are searched once for those of the session, which are then read one
after another while they are printed, together with the log's entries. Promises: prices and
quantities have the decimals of that time.
"""

import contextlib
import heapq
import itertools
from collections.abc import Iterator, Sequence
from operator import attrgetter, ne
from typing import Final, NamedTuple

from oms.bounds import BATCH_HEADER_BYTES, COMMAND_BYTES, EVENT_BYTES
from oms.cli.fix.carried import CarriedMessages
from oms.cli.fix.messages import FixMessage, Listener, Logons, Parties, Speaker
from oms.cli.log.directory import RECORDS, Rescaled, open_log, rescalings
from oms.errors import InvalidArgument
from oms.messages import views
from oms.messages.enums import CommandKind, EventKind
from oms.messages.event_records import lead_of, place_of, unpack_event
from oms.messages.record_fields import command_fields
from oms.messages.records import BATCH_HEADER, LAYOUTS
from oms.venue.link.directory import DirectoryIndex
from oms.venue.node.events.event_file import EventFile, read_archived
from oms.venue.node.recovery.snapshot_shelf import NodeFolder

_SEQ_AT: Final = place_of("event_seq") // 8  # in words
_SESSION_AT: Final = place_of("session_id") // 4
_SESSION_OF_COMMAND_AT: Final = LAYOUTS[CommandKind.LOGIN]["session_id"][0] // 4
_TIME_AT: Final = 4  # of BATCH_HEADER's values
_LEADS_MAX: Final = 5
_DAY_STARTED: Final = int(EventKind.DAY_STARTED)
_LOGGED_IN: Final = int(EventKind.SESSION_LOGGED_IN)
_LEADING: Final = frozenset((int(CommandKind.ORDER_NAME), int(CommandKind.LINK_MEMBER)))
_LOGIN: Final = int(CommandKind.LOGIN)
_FOR_EVER_NS: Final = 1 << 62


class Numbered(NamedTuple):
    """An event of the session: its time, number, MsgSeqNum, and the nonce of the login."""

    time_ns: int
    event_seq: int
    number: int
    nonce: int


class Day:
    """A session's day. `is_all`: the file has no other day."""

    def __init__(
        self,
        folder: NodeFolder,
        file: EventFile,
        day: int,
        *,
        is_all: bool,
        session: views.SessionView,
        directory: views.Directory,
        parties: Parties,
        logons: Logons,
    ) -> None:
        self.faults: list[str] = []  # missing parts of the day, with the reason
        self.has_day = is_all
        self._folder, self._file = folder, file
        self._is_over = is_all
        self._session_id = session.session_id
        self._names = DirectoryIndex(directory)
        self._scales = dict(self._names.scales)
        self._rescaled: list[Rescaled] = rescalings(folder, file.base + 1, self.faults)
        first_seq = self._file.base + 1
        self._speaker = Speaker(session, self._names, parties, logons, self._read, first_seq)
        # Carried events can be older than the file, so their scales come from the directory.
        speaker = Speaker(session, DirectoryIndex(directory), parties, logons, self._read, 1)
        self._carried = CarriedMessages(folder.path, file, speaker, self.faults)
        self._logons = logons
        self._listener = Listener(self._names, logons)
        self._numbered: list[Numbered] = []
        self._begin_ns, self._end_ns = 0, _FOR_EVER_NS
        self._find_events(day)

    def _read(self, event_seq: int) -> bytes:
        if event_seq <= self._file.base:
            return read_archived(self._folder.path, event_seq, RECORDS)
        return self._file.read(event_seq, RECORDS)

    def _find_events(self, day: int) -> None:
        is_day = self.has_day
        nonce = missing = 0  # of the login in force; records that are not in their place
        at = self._file.base + 1
        while data := self._read(at):
            numbers = memoryview(data).cast("Q")[_SEQ_AT :: EVENT_BYTES // 8].tolist()
            missing += sum(map(ne, numbers, range(at, at + len(numbers))))
            sessions = memoryview(data).cast("I")[_SESSION_AT :: EVENT_BYTES // 4].tolist()
            days = _places_of(_DAY_STARTED, data[::EVENT_BYTES])
            for place in sorted({*days, *_places_of(self._session_id, sessions)}):
                event = unpack_event(data, place * EVENT_BYTES)
                if event.kind == _DAY_STARTED and not self._is_over:
                    is_day = event.order_id == day
                    self.has_day = self.has_day or is_day
                    if is_day:
                        self._begin_ns = event.timestamp_ns
                    continue
                if event.kind == _LOGGED_IN:
                    nonce = event.client_seq
                is_rejection = event.kind == EventKind.LOGON_REJECTED
                if is_rejection:
                    self._logons.rejected.add(event.client_seq)
                if is_day and event.out_seq:
                    own_nonce = event.client_seq if is_rejection else nonce
                    own = Numbered(event.timestamp_ns, at + place, event.out_seq, own_nonce)
                    self._numbered.append(own)
            at += len(data) // EVENT_BYTES
        if missing:
            self.faults.append(
                f"{missing:,} events have not reached this node yet; try another --node"
            )
        if self._is_over and at > self._file.base + 1:
            self._begin_ns, self._end_ns = (
                unpack_event(self._file.read(event_seq, 1)).timestamp_ns
                for event_seq in (self._file.base + 1, at - 1)
            )

    def messages(self, first: int, *, has_client: bool) -> Iterator[FixMessage]:
        """The messages from MsgSeqNum `first` on (the last with this number); 0: all."""
        begin_ns, numbered = self._begin_ns, self._numbered
        if first:
            numbered = numbered[self._place_of(first) :]
            begin_ns = numbered[0].time_ns
        both: Iterator[FixMessage | Numbered] = heapq.merge(
            self._client_messages(begin_ns), numbered, key=attrgetter("time_ns")
        )
        for one in both:  # in order: a Logon's answer needs the Logon
            if isinstance(one, Numbered):
                yield from self._venue_messages(one)
            elif has_client:
                yield one

    def _place_of(self, first: int) -> int:
        """The place of the last message with this number, since numbers may have started again."""
        numbers = [0, *(one.number for one in self._numbered)]
        found = [
            at
            for at, (before, number) in enumerate(itertools.pairwise(numbers))
            if number >= first and not first <= before <= number
        ]
        if found:
            return found[-1]
        raise InvalidArgument(
            what=f"there is no message {first}",
            why=f"the last MsgSeqNum that the venue sent on that day is {numbers[-1]}",
            do="specify a lower number with --from, or another --day",
            read="docs/logs.md, FIX messages",
        )

    def _venue_messages(self, own: Numbered) -> Iterator[FixMessage]:
        if self._rescaled:  # The log has every change, and the directory only a few.
            self._speaker.use_scales(self._scales_at(own.event_seq))
        begin = max(self._file.base + 1, own.event_seq - _LEADS_MAX)
        records = self._file.read(begin, own.event_seq - begin + 1)
        offset = len(records) - EVENT_BYTES
        if records[offset] == EventKind.CARRIED:
            return self._carried.of(own.event_seq, own.nonce)
        led = records[offset - lead_of(records, offset) * EVENT_BYTES :]
        return self._speaker.say(led, own.nonce)

    def _scales_at(self, event_seq: int) -> dict[int, tuple[int, int]]:
        """Decimals of prices and quantities; together they are those of money."""
        scales = dict(self._scales)
        for change in reversed(self._rescaled):
            if change.event_seq > event_seq:
                scales[change.instrument_id] = 4 - change.scale_before, change.scale_before
        return scales

    def _client_messages(self, begin_ns: int) -> Iterator[FixMessage]:
        """The client's messages, each once. Before `begin_ns` only Logons are read."""
        done = (0, 0)  # epoch and number of the last command
        nonce: object = None
        with open_log(self._folder, has_archive=self._is_over) as reader:
            is_whole = reader.base_index == 0
            for entry in reader.entries():
                if not entry.is_ours:
                    continue
                time_ns = BATCH_HEADER.unpack_from(entry.batch)[_TIME_AT]
                if time_ns > begin_ns and not is_whole:
                    self.faults.append("this node lacks the client's first messages; try --node")
                is_whole = True  # the log begins before the day
                if not self._begin_ns <= time_ns <= self._end_ns:
                    continue
                for records in self._commands(entry.batch):
                    if time_ns < begin_ns and records[-1][0] != _LOGIN:
                        continue
                    commands = [command_fields(record) for record in records]
                    fields = commands[-1].fields
                    if "nonce" in fields:
                        is_new, nonce = fields["nonce"] != nonce, fields["nonce"]
                    else:
                        this = int(fields.get("conn_epoch", 0)), int(fields.get("client_seq", 0))
                        is_new, done = this > done, max(this, done)
                    message = self._listener.hear(commands, time_ns) if is_new else None
                    if message is not None and time_ns >= begin_ns:
                        yield message
            if reader.damage is not None:
                self.faults.append(str(reader.damage))

    def _commands(self, batch: bytes) -> Iterator[list[bytes]]:
        """The session's commands in an entry, each after its names and its link's other orders."""
        words = memoryview(batch)[BATCH_HEADER_BYTES:].cast("I")
        sessions = words[_SESSION_OF_COMMAND_AT :: COMMAND_BYTES // 4].tolist()
        kinds = batch[BATCH_HEADER_BYTES::COMMAND_BYTES]
        starts = range(BATCH_HEADER_BYTES, len(batch), COMMAND_BYTES)
        for last in _places_of(self._session_id, sessions):
            if kinds[last] in _LEADING:
                continue
            first = last
            while first and kinds[first - 1] in _LEADING:
                first -= 1
            yield [batch[start : start + COMMAND_BYTES] for start in starts[first : last + 1]]


def _places_of(wanted: int, values: Sequence[int]) -> Iterator[int]:
    """Search with `index`, because most records belong to other sessions."""
    place = -1
    with contextlib.suppress(ValueError):
        while True:
            yield (place := values.index(wanted, place + 1))
