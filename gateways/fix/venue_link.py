"""The link of a FIX gateway: its replays have records with all that their messages need.

Called like any link. A report may need more than its event: the event that it is a copy of, or how
many reports belong to an answer. That is fetched before the records are handed on, so that a
session makes each message of one record. Bounds: the newest TOTALS_MAX totals are remembered.
"""

from collections.abc import Callable
from typing import Final

import msgspec

from oms.gateways.fix.pieces import Piece, Totals
from oms.messages.link import Records, ReplayEvents
from oms.venue.link.asker import Question
from oms.venue.link.commands import Gateway, VenueLink
from oms.venue.link.steps import Job

TOTALS_MAX: Final = 256

Use = Callable[[bytes], None]


class FixLink(VenueLink):
    """See the module's header."""

    replays_copies = True

    def open(self, gateway: Gateway) -> None:
        self._totals: Totals = {}
        self._behind: dict[Question, Question] = {}  # by replay: the question that it waits for
        self._jobs: dict[Question, Job] = {}  # The key is the replay.
        self._events_decoder = msgspec.msgpack.Decoder(Records)
        super().open(gateway)

    def replay_session(
        self,
        session_id: int,
        from_out_seq: int,
        trading_date: int,
        use: Use,
        *,
        began_ns: int = 0,
        is_long: bool = False,
    ) -> Question:
        def take(records: bytes) -> None:
            piece = Piece(records, self._totals, self.events.events_base + 1)
            self._begin(replay, self._complete(session_id, replay, piece, use))

        replay = super().replay_session(
            session_id, from_out_seq, trading_date, take, began_ns=began_ns, is_long=is_long
        )
        return replay

    def cancel(self, question: Question) -> None:
        if (job := self._jobs.pop(question, None)) is not None:
            self.steps.remove(job)
        super().cancel(self._behind.pop(question, question))

    def _begin(self, replay: Question, job: Job) -> None:
        self._jobs[replay] = job
        self.steps.add(job)

    def _complete(
        self, session_id: int, replay: Question, piece: Piece, use: Use, events: bytes = b""
    ) -> Job:
        """Add the fetched events to a piece. Then pass it on, or fetch what it still lacks."""

        def take(body: bytes) -> bool:
            fetched = self._events_decoder.decode(body).data
            if not fetched:
                return False  # The events are still to come.
            del self._behind[replay]
            self._begin(replay, self._complete(session_id, replay, piece, use, fetched))
            return True

        try:
            if events:
                yield from piece.add_in_parts(events)
            if piece.lack is None:
                yield from self._pass_on(piece, use)
            else:
                wanted_seq = piece.lack.wanted_seq
                self._behind[replay] = self._fetch_events(wanted_seq, take)
        except Exception as error:  # noqa: BLE001 - the edge of one session
            self.end_alone(session_id, error)
        self._jobs.pop(replay, None)

    def _fetch_events(self, first_seq: int, take: Callable[[bytes], bool]) -> Question:
        """The leader serves the newest events, which no follower is known to have yet."""
        request, events = ReplayEvents(first_seq), self.events
        if first_seq > events.event_seq:
            return events.asker.ask(request, take, self._clock.monotonic_ns())
        return self.read(request, take, first_seq)

    def _pass_on(self, piece: Piece, use: Use) -> Job:
        parts = []
        for part in piece.whole_in_parts():
            parts.append(part)
            yield
        while len(self._totals) > TOTALS_MAX:
            del self._totals[next(iter(self._totals))]
        use(b"".join(parts))
