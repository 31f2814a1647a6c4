"""The link of a FIX gateway: its replays have records with all that their messages need.

Called like any link. A report may need more than its event: the event that it is a copy of, or how
many reports belong to an answer. That is fetched before the records are handed on, so that a
session makes each message of one record. Bounds: the newest TOTALS_MAX totals are remembered.
"""

from collections.abc import Callable
from typing import Final

import msgspec

from oms.gateways.fix.pieces import Piece, Totals
from oms.link.asker import Question
from oms.link.commands import Gateway, VenueLink
from oms.messages.link import Records, ReplayEvents

TOTALS_MAX: Final = 256

Use = Callable[[bytes], None]


class FixLink(VenueLink):
    """See the module's header."""

    def open(self, gateway: Gateway) -> None:
        self._totals: Totals = {}
        self._behind: dict[Question, Question] = {}  # by replay: the question that it waits for
        self._events_decoder = msgspec.msgpack.Decoder(Records)
        super().open(gateway)

    def replay_session(
        self, session_id: int, from_out_seq: int, trading_date: int, use: Use, *, began_ns: int = 0
    ) -> Question:
        def take(records: bytes) -> None:
            piece = Piece(records, self._totals, self.events.events_base + 1)
            self._hand_on(session_id, replay, piece, use)

        replay = super().replay_session(
            session_id, from_out_seq, trading_date, take, began_ns=began_ns
        )
        return replay

    def cancel(self, question: Question) -> None:
        super().cancel(self._behind.pop(question, question))

    def _hand_on(self, session_id: int, replay: Question, piece: Piece, use: Use) -> None:
        """Hand a piece on, after fetching the events that it lacks."""
        if piece.lack is None:
            whole = piece.whole()
            while len(self._totals) > TOTALS_MAX:
                del self._totals[next(iter(self._totals))]
            use(whole)
            return

        def take(body: bytes, _: int) -> bool:
            events = self._events_decoder.decode(body).data
            if not events:
                return False  # they are still to come
            del self._behind[replay]
            try:
                piece.add(events)
                self._hand_on(session_id, replay, piece, use)
            except Exception as error:  # noqa: BLE001 - the edge of one session
                self.end_alone(session_id, error)
            return True

        request = ReplayEvents(piece.lack.wanted_seq)
        self._behind[replay] = self.events.asker.ask(request, take, self._clock.monotonic_ns())
