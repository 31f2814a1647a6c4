"""Makes ITCH packets and books of trading days, which can be read from any number on.

Called by the publisher's link with the venue's events, and by its readers; gateways of the API keep
the books alone. Promises: every publisher has the same packets under the same numbers, because they
are made of whole entries of the log, from the day's first one on. Packets are kept in a file
without a name; that of the day before stays for readers that have not finished it.

A message's number is its session, followed by nine digits for its place. The session is `yyyymmdd`
and two digits: the version of the content, or the history number of a restored venue.
"""

from array import array
from bisect import bisect_right
from collections.abc import Callable
from typing import Final

from oms.bounds import EVENT_BYTES
from oms.gateways.itch.packet_file import PacketFile
from oms.messages.enums import EventKind
from oms.messages.event_records import pick, place_of, whole_end
from oms.runtime.process_log import Log
from oms.wire.itch_book import ItchBook, ItchBooks
from oms.wire.itch_stream import ItchStream

PIECE_BYTES: Final = 1 << 18  # read at a time, or all packets of an entry if they are more
DAYS_KEPT: Final = 2
VERSION: Final = 1  # of the stream's content: a reader cannot continue in another version
PLACES: Final = 10**9  # in a session
TIME_AT: Final = place_of("timestamp_ns") // 8  # in words of 8 bytes
_STARTED: Final = pick("trading_date", "midnight_ns")
_SEQ: Final = pick("event_seq")


class Day:
    """The packets of a day, from place 1 on."""

    def __init__(
        self, stream: ItchStream, books: ItchBooks, *, midnight_ns: int, file: PacketFile | None
    ) -> None:
        self.midnight_ns = midnight_ns
        self.books = books
        self._stream = stream
        self._unshown = b""  # packets that cannot be read yet
        self._file = file
        # For each piece, which has whole entries, and for the next one:
        self._firsts = array("Q", [1])  # the place of its first packet
        self._starts = array("Q", [0])  # where it begins in the file

    @property
    def next_place(self) -> int:
        return self._firsts[-1]

    @property
    def is_over(self) -> bool:
        return self._stream.is_over

    def take(self, events: bytes, *, is_whole: bool = True) -> None:
        self._unshown += self._stream.take(events, is_whole=is_whole)

    def show(self) -> None:
        """Make new packets readable."""
        packets, self._unshown = self._unshown, b""
        if self._file is not None:
            self._file.append(packets)
        if packets:
            self._firsts.append(self._stream.next_number)
            self._starts.append(self._starts[-1] + len(packets))
            if self._file is None:  # No piece can be read, so only the next place is needed.
                del self._firsts[0], self._starts[0]
            self.books.take(packets)

    def read(self, place: int, size: int = PIECE_BYTES) -> tuple[bytes, int]:
        """Packets from that place to the end of an entry, if there are any, and the next place."""
        if place >= self.next_place:
            return b"", place
        assert self._file is not None, "this day has only its books"
        piece = bisect_right(self._firsts, place) - 1
        start = self._starts[piece]
        last = max(piece + 1, bisect_right(self._starts, start + size) - 1)
        packets, at = self._file.read(start=start, end=self._starts[last]), 0
        for _ in range(place - self._firsts[piece]):
            at += 2 + int.from_bytes(packets[at : at + 2], "big")
        return packets[at:], self._firsts[last]


class Days:
    """The last days by session, the newest last. Without `has_file` they only have books."""

    def __init__(
        self,
        symbol_of: Callable[[int], bytes],
        *,
        has_file: bool = True,
        book_type: type[ItchBook] = ItchBook,
        log: Log | None = None,
    ) -> None:
        self.days: dict[int, Day] = {}
        self._coming: dict[int, Day] = {}  # they still take over orders, and cannot be read yet
        self.heard_seq = 0  # of the last event
        self.history = 0  # It must be set before the first event.
        self._symbol_of = symbol_of
        self._book_type = book_type
        self._has_file = has_file
        self._log = log
        self._begun = b""  # events of an entry that may go on
        self._prepared: list[bytes] = []  # The streams already have these earlier parts of it.

    @property
    def newest(self) -> int:
        """The session of the present day; 0: none is known."""
        return max(self.days, default=0)

    def hear(self, events: bytes, whole_seq: int) -> bool:
        """Take the next events, which may end within an entry. An entry ends where the time
        changes, and at `whole_seq`, which a node has sent. False: none has ended.
        """
        self._begun += events
        if not self._begun:
            return False
        (self.heard_seq,) = _SEQ.unpack_from(self._begun, len(self._begun) - EVENT_BYTES)
        is_whole = self.heard_seq == whole_seq
        end = len(self._begun) if is_whole else entry_start(self._begun, -1)
        whole, self._begun = self._begun[:end], self._begun[end:]
        if whole:
            self.take(whole)
        return bool(whole)

    def prepare(self) -> None:
        """Translate the unfinished entry's events, so that little work is left for its end.

        Packets and books show none of them until then. The last event stays, to end the entry.
        """
        if not self._begun or EventKind.DAY_STARTED in self._begun[::EVENT_BYTES]:
            return
        end = whole_end(self._begun, len(self._begun) - EVENT_BYTES)
        part, self._begun = self._begun[:end], self._begun[end:]
        self._prepared.append(part)
        for day in (*self.days.values(), *self._coming.values()):
            day.take(part, is_whole=False)

    def take(self, events: bytes) -> None:
        prepared, self._prepared = self._prepared, []
        for day in (*self.days.values(), *self._coming.values()):
            day.take(events)
        kinds, started = events[::EVENT_BYTES], -1
        while (started := kinds.find(EventKind.DAY_STARTED, started + 1)) >= 0:
            date, midnight_ns = _STARTED.unpack_from(events, started * EVENT_BYTES)
            session = date * 100 + (self.history or VERSION)
            stream = ItchStream(self._symbol_of, midnight_ns, True)
            books = ItchBooks(self._book_type, session * PLACES + 1)
            file = PacketFile(self._log) if self._has_file else None
            self._coming[session] = Day(stream, books, midnight_ns=midnight_ns, file=file)
            start = entry_start(events, started)
            self._coming[session].take(events[start:] if start else b"".join((*prepared, events)))
        while self._coming and (not self.days or self.days[self.newest].is_over):
            session = min(self._coming)
            self.days[session] = self._coming.pop(session)
        for day in self.days.values():
            day.show()
        while len(self.days) > DAYS_KEPT:
            del self.days[min(self.days)]


def entry_start(events: bytes, place: int) -> int:
    """The offset of the entry with the event at this place: all its events have the same time."""
    times = memoryview(events).cast("Q")[TIME_AT :: EVENT_BYTES // 8].tolist()
    return times.index(times[place]) * EVENT_BYTES
