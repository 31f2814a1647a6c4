"""Fetches the past events that a session requests, and passes them to the session in small parts.

`connection.py` has one replayer for each client. A session treats each part as a node's complete
response, and requests the next sequence number. That request is served from the rest of the
response, so the parts cost no round trips. Nothing is fetched or passed on while the client does
not read.
"""

from collections.abc import Callable
from functools import partial
from typing import Final

from msgspec.structs import replace

from oms.gateways.session_stream import end_of_part
from oms.gateways.tcp.actions import Action, Replay, ReplayPreviousDay, Session
from oms.messages.link import Records, ReplaySession
from oms.venue.link.asker import Question
from oms.venue.link.commands import VenueLink
from oms.venue.link.events import Clock
from oms.venue.link.steps import STEP_NS, Job

# A replay is passed to the session in parts. Some messages cost far more than others, so the number
# of records in a part adapts to the measured time, within these limits.
PART_RECORDS_MIN: Final = 4
PART_RECORDS_MAX: Final = 64

Wanted = Replay | ReplayPreviousDay
Take = Callable[[bytes], list[Action]]


class Replayer:
    """Fetches past events for one session, and passes them to it in small parts.

    `run` calls the session and carries out the resulting actions. `run` raises no exception.
    """

    def __init__(
        self,
        session: Session,
        link: VenueLink,
        clock: Clock,
        run: Callable[[Callable[[], list[Action]]], None],
    ) -> None:
        self._session = session
        self._link = link
        self._clock = clock
        self._run = run
        # This is the replay request that waits to be started, if any.
        self._wanted: Wanted | None = None
        self._question: Question | None = None
        self._job: Job | None = None
        self._is_paused = False

    def request(self, wanted: Wanted) -> None:
        self._wanted = wanted
        if self._job is None:
            self._start()

    def pause(self) -> None:
        self._is_paused = True
        if self._job is not None:
            self._link.steps.remove(self._job)

    def resume(self) -> None:
        self._is_paused = False
        if self._job is None:
            self._start()
        else:
            self._link.steps.add(self._job)

    def cancel(self) -> None:
        if self._question is not None:
            self._link.cancel(self._question)
        if self._job is not None:
            self._link.steps.remove(self._job)
        self._wanted = self._question = self._job = None

    def _start(self) -> None:
        wanted = self._wanted
        if wanted is None or self._is_paused:
            return
        self._wanted = None
        stream = self._session.current_stream()
        if isinstance(wanted, ReplayPreviousDay):
            request = ReplaySession(wanted.session_id, wanted.from_out_seq, wanted.trading_date)
            use = partial(self._use_previous_day, wanted)
            self._question = self._link.events.replay_previous_day(request, use)
        elif stream is not None and (backlog := stream.take_backlog()):
            self._use(wanted, backlog)
        else:
            self._question = self._link.replay_session(
                wanted.session_id,
                wanted.from_out_seq,
                wanted.trading_date,
                partial(self._use, wanted),
                began_ns=wanted.began_ns,
                is_long=stream is not None and stream.is_replay_long,
            )

    def _use(self, wanted: Replay, records: bytes) -> None:
        self._question = None
        if not records or self._session.current_stream() is None:
            self._run(partial(self._session.replayed, records))
        else:
            self._begin(self._pass_on(wanted, records, self._session.replayed))

    def _use_previous_day(self, wanted: ReplayPreviousDay, piece: Records | None) -> None:
        self._question = None
        take = self._session.previous_day_replayed
        if piece is None or not piece.data:
            self._run(partial(take, piece))
        else:
            job = self._pass_on(wanted, piece.data, lambda part: take(replace(piece, data=part)))
            self._begin(job)

    def _begin(self, job: Job) -> None:
        self._job = job
        if not self._is_paused:
            self._link.steps.add(job)

    def _pass_on(self, wanted: Wanted, records: bytes, take: Take) -> Job:
        """Pass `records` to `take` in parts, and yield after each part.

        Stop early unless the session requests the sequence number that follows the last part.
        """
        start, count = 0, PART_RECORDS_MIN
        while True:
            began_ns = self._clock.monotonic_ns()
            end, last_out_seq = end_of_part(records, start, count)
            self._run(partial(take, records[start:end]))
            following = replace(wanted, from_out_seq=max(wanted.from_out_seq, last_out_seq + 1))
            if end == len(records) or self._wanted != following:
                break
            if self._clock.monotonic_ns() - began_ns < STEP_NS // 2:
                count = min(2 * count, PART_RECORDS_MAX)
            else:
                count = max(count // 2, PART_RECORDS_MIN)
            start, self._wanted = end, None
            yield
        self._job = None
        self._start()
