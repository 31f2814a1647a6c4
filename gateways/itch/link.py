"""The publisher's link to the venue: makes market data of all events, and hands it to readers.

Called by the gateway's process, its connections and `zmq_feed.py`. It sends no commands.
"""

from collections.abc import Callable
from typing import ClassVar, Final

from oms.gateways.itch.days import PIECE_BYTES, Days
from oms.messages.link import Interests, ReplaySession
from oms.venue.link.asker import Question
from oms.venue.link.commands import Gateway, VenueLink
from oms.venue.link.directory import DirectoryIndex
from oms.venue.link.steps import Job

PART_BYTES: Final = 16 << 10  # A session counts these packets in a fraction of a step.


class PublisherLink(VenueLink):
    """See the module's header."""

    keeps_packets: ClassVar[bool] = True  # Without the packets, a day has only its books.

    def open(self, gateway: Gateway) -> None:
        """See VenueLink. Clients can connect once the present day is complete."""
        self.market = Days(self._symbol_of, has_file=self.keeps_packets, log=self._log)
        self.on_news: Callable[[], None] = lambda: None
        self.on_tick: Callable[[], None] = lambda: None
        self.has_clients: Callable[[], bool] = lambda: True
        self._readers: dict[Question, Callable[[bytes], None]] = {}
        self._late_readers: dict[Question, Job] = {}  # Their packets already exist.
        self._is_known = False
        self.events.reads_whole_day = True
        super().open(gateway)

    def directory_changed(self, directory: DirectoryIndex) -> None:
        if self._is_known:
            super().directory_changed(directory)

    def _interests(self) -> Interests | None:
        return None if self.has_clients() else Interests()

    def _tell_blocked(self, *, is_blocked: bool) -> None:
        """Clients send no commands, so their sockets are read even while the leader takes none."""

    def take_events(self, data: bytes) -> None:
        """Take the next events; none, if only the end of an entry may have become known."""
        if self.events.directory is not None:
            self.market.history = self.events.directory.views.history
        if not self.market.hear(data, self.events.whole_seq):
            return
        is_whole = self.market.heard_seq == self.events.whole_seq
        if is_whole and not self._is_known and self.events.directory is not None:
            self._is_known = True
            self.directory_changed(self.events.directory)
        for question in list(self._readers):
            self._answer_reader(question)
        self.on_news()

    def _symbol_of(self, instrument_id: int) -> bytes:
        assert self.events.directory is not None, "it is there before any event"
        return self.events.directory.symbols[instrument_id]

    def tick(self) -> None:
        super().tick()
        self.take_events(b"")
        self.on_tick()

    def replay_session(
        self,
        session_id: int,
        from_out_seq: int,
        trading_date: int,
        use: Callable[[bytes], None],
        *,
        began_ns: int = 0,
        is_long: bool = False,
    ) -> Question:
        """Packets of a day from that place on, once there are any; `trading_date`: its session."""
        del is_long
        request = ReplaySession(session_id, from_out_seq, trading_date, began_ns)
        question = Question(request, lambda *_: True, is_for_followers=False, min_seq=0)
        if self._has_packets(request):
            self._late_readers[question] = job = self._catch_up(question, request, use)
            self.steps.add(job)
        else:
            self._readers[question] = use
        return question

    def cancel(self, question: Question) -> None:
        self._readers.pop(question, None)
        if (job := self._late_readers.pop(question, None)) is not None:
            self.steps.remove(job)

    def _catch_up(
        self, question: Question, request: ReplaySession, use: Callable[[bytes], None]
    ) -> Job:
        del self._late_readers[question]
        use(self._packets(request, PART_BYTES))
        yield

    def _answer_reader(self, question: Question) -> None:
        request = question.request
        assert isinstance(request, ReplaySession), "there is no other"
        if question in self._readers and self._has_packets(request):
            self._readers.pop(question)(self._packets(request, PIECE_BYTES))

    def _has_packets(self, request: ReplaySession) -> bool:
        """Whether the request can be served now, if only with the end of its day."""
        day = self.market.days.get(request.trading_date)
        return day is None or day.is_over or day.next_place > request.from_out_seq

    def _packets(self, request: ReplaySession, size: int) -> bytes:
        day = self.market.days.get(request.trading_date)
        return b"" if day is None else day.read(request.from_out_seq, size)[0]
