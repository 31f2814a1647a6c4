"""Sends users' requests through the log, and returns the outcome of each.

Called by `order_commands.py` and `order_queries.py`. Requests use the gateway's own session; each
has its user, and a time after which it cannot take effect. Promises: the outcome is returned when
all events of the request are known here; without one, the client learns from when on the outcome
can be known.
"""

import asyncio
from collections.abc import Callable
from typing import Final, NamedTuple

from msgspec.structs import replace

from oms.bounds import EVENT_BYTES
from oms.gateways.api.names import Asker
from oms.gateways.api.nodes.deadlines import Deadlines
from oms.gateways.api.nodes.order_counts import OrderCounts
from oms.gateways.api.nodes.reader import LEADS, EventReader, FindOrder
from oms.gateways.api.schema.problems import Refusal
from oms.gateways.api.schema.text import write_time
from oms.messages import commands as c
from oms.messages import words
from oms.messages.enums import EventKind, NameOption, Policy, StatusFlag
from oms.messages.event_records import figures_of, pick
from oms.messages.order import REFUSALS
from oms.messages.reasons import RejectReason, earlier
from oms.messages.refusals import Refusal as Measured
from oms.messages.refusals import Subject, refusal_of
from oms.messages.words import NS_PER_MS
from oms.runtime.process_log import Log
from oms.venue.link.asking import Answer, AskingSession, NoRoom
from oms.venue.link.commands import VenueLink
from oms.venue.link.events import Clock

OUTCOME_GRACE_S: Final = 1.0  # after a request's time is over, its outcome may still arrive
SURVEY_WITHIN_MS: Final = 5_000
SURVEYS_MAX: Final = 2  # The engine works on one list at a time.
SURVEY_RETRIES: Final = 100
_SURVEY_AGAIN_S: Final = 0.05
MASS_CANCEL_WITHIN_S: Final = 30.0  # a million orders take some seconds
_REPEATED: Final = int(StatusFlag.REPEATED)
_ANSWERS_REPEAT: Final = int(NameOption.ANSWERS_REPEAT)
_ANSWERS: Final = REFUSALS | {int(EventKind.ORDER_STATUS)}
_ANSWERED: Final = pick("reason", "session_id")
_REASON: Final = pick("reason")
_STATUS: Final = pick("flags", "session_id", "account_id")
_MASS: Final = pick("session_id", "user_ref_num", "qty")
_NO_CAUSE: Final[tuple[bytes, int | None]] = b"", None

Learn = Callable[[bytes, int], object]
Request = c.NewOrder | c.ReplaceOrder | c.CancelOrder | c.MassCancel | c.OrderStatusQuery


class Outcome(NamedTuple):
    """A request's outcome. Shape: the reason of a refusal (empty: none), order_id and account_id of
    its order (0: none, or unknown), whether the same request had come before; for a mass cancel,
    the number of canceled orders, once it is done.
    """

    reason: str
    order_id: int
    account_id: int
    is_repeat: bool
    canceled: "asyncio.Future[int] | None" = None
    refusal: bytes = b""  # the refusal's event with the record of its figures before it, if any
    later_orders: int | None = None  # How many orders of a link follow the rejected one, if known.
    exact_reason: int = 0  # The venue's own code, which can be more specific than `reason`.

    def exact_refusal(self) -> Measured | None:
        """Describe a refusal without its figures, if its code does not already name the cause."""
        if self.exact_reason == earlier(self.exact_reason):
            return None
        return refusal_of(self.exact_reason, None, (0, 0), subject=Subject.UNKNOWN)


class Requests:
    """See the module's header."""

    def __init__(self, link: VenueLink, reader: EventReader, clock: Clock, log: Log) -> None:
        self.counts = OrderCounts()
        self._link = link
        self._reader = reader
        self._clock = clock
        self._log = log
        self._loop = asyncio.get_running_loop()
        self._deadlines: Deadlines[Outcome] = Deadlines(self._loop)
        self._asking: AskingSession | None = None
        self._cause = _NO_CAUSE  # It belongs to the answer that is being read.
        self._status = (0, 0, 0)  # event_seq, flags and account_id of the last one
        self._mass_cancel = (0, (0, 0))  # event_seq; session_id and user_ref_num of the last one
        self._mass_cancels: dict[tuple[int, int], asyncio.Future[int]] = {}
        # By account_id, with the session that asks: answers to other sessions are ignored.
        self._surveys: dict[int, tuple[int, Learn, asyncio.Future[None]]] = {}
        self._survey_places = asyncio.Semaphore(SURVEYS_MAX)
        reader.handlers = {
            int(EventKind.ANSWERED): self._on_answered,
            int(EventKind.ORDER_STATUS): self._on_status,
            int(EventKind.MASS_CANCEL_ACCEPTED): self._on_mass_cancel,
            int(EventKind.MASS_CANCEL_DONE): self._on_mass_cancel_done,
        }

    def use_session(self, session_id: int) -> None:
        """Open the gateway's own session; 0: the directory has none yet."""
        if self._asking is None and session_id:
            self._asking = AskingSession(self._link, session_id, self._clock, self._log)
            self._asking.open()

    def tick(self) -> None:
        if self._asking is not None:
            self._asking.tick()

    def close(self) -> None:
        if self._asking is not None:
            self._asking.close()

    def has_any_in_flight(self) -> bool:
        return self._asking is not None and self._asking.undecided > 0

    def log_ns(self) -> int:
        """The log's current time, which is the same at every gateway."""
        return self._link.events.log_ns()

    def clock_ns(self) -> int:
        """The leader's clock. It equals the log's time, unless the log is ahead."""
        return self.log_ns() - self._link.events.log_ahead_ns()

    def in_log_time(self, clock_ns: int) -> int:
        """Convert a time of the leader's clock, with which clients sign, to the log's time."""
        return clock_ns + self._link.events.log_ahead_ns()

    async def has_log_passed(self, asker: Asker, time_ns: int) -> bool:
        """Whether a committed entry is stamped after this time. Raises: Refusal.

        The engine's rejection of a query with this deadline is the proof.
        """
        if self.log_ns() <= time_ns:
            return False
        found = await self._query(asker.session_id, c.OrderStatusQuery(0, 0, 0, 0), time_ns)
        return found.reason == "TOO_LATE"

    async def _query(self, session_id: int, query: c.OrderStatusQuery, deadline_ns: int) -> Outcome:
        named = c.Named(
            0, 0, 0, 0, query, b"", _ANSWERS_REPEAT, asker_session_id=session_id,
            enter_before_ns=deadline_ns,
        )  # fmt: skip
        return await self._ask(named, SURVEY_WITHIN_MS)

    async def submit(
        self,
        asker: Asker,
        request: Request,
        *,
        client_order_id: str = "",
        meant: c.Meant | None = None,
        echo: bytes = b"",
        within_ms: int,
    ) -> Outcome:
        """Send a request that takes effect within that time or never, and return its outcome. The
        log repeats `echo` before each event of its order. Raises: Refusal.
        """
        deadline_ns = self._deadline_ns(within_ms)
        # A query ignores the client's deadline, so that a late repeat still gets the first outcome.
        if asker.deadline_ns < deadline_ns and not isinstance(request, c.OrderStatusQuery):
            deadline_ns = asker.deadline_ns
        named = c.Named(
            0, 0, 0, 0, request, client_order_id.encode(), _ANSWERS_REPEAT,
            asker_session_id=asker.session_id, enter_before_ns=deadline_ns, meant=meant, echo=echo,
        )  # fmt: skip
        return await self._ask(named, within_ms)

    async def submit_link(self, asker: Asker, link: c.NewLink, within_ms: int) -> Outcome:
        """Like `submit`, for linked orders. The outcome's `order_id` is the link's ID."""
        named = replace(
            link, options=_ANSWERS_REPEAT, asker_session_id=asker.session_id,
            enter_before_ns=min(self._deadline_ns(within_ms), asker.deadline_ns),
        )  # fmt: skip
        return await self._ask(named, within_ms)

    def _deadline_ns(self, within_ms: int) -> int:
        return self.log_ns() + within_ms * NS_PER_MS

    def push(self, request: c.Named | c.NewLink | c.Act, take: Callable[[Answer], None]) -> None:
        """Send a request, whose answer `take` receives. Raises: Refusal, if nothing was sent."""
        asking = self._asking
        if asking is None or self._link.events.leader.leader_id is None:
            raise Refusal("UNAVAILABLE", "there is no leader; nothing was sent", retry_after_s=1)
        try:
            asking.ask(request, take)
        except NoRoom:
            text = "too many requests are pending; nothing was sent"
            raise Refusal("UNAVAILABLE", text, retry_after_s=1) from None
        self.counts.note(request)

    async def _ask(self, named: c.Named | c.NewLink, within_ms: int) -> Outcome:
        outcome: asyncio.Future[Outcome | None] = self._loop.create_future()

        def take(answer: Answer) -> None:
            if not outcome.done():
                outcome.set_result(self._outcome(answer))

        self.push(named, take)
        self._deadlines.add(outcome, within_ms / 1000 + OUTCOME_GRACE_S)
        try:
            found = await outcome
        finally:
            self._deadlines.remove(outcome)
        if found is None:
            certain_at = write_time(named.enter_before_ns)
            text = f"the request was not acknowledged in time; it expires at {certain_at}"
            raise Refusal("OUTCOME_UNKNOWN", text, certain_at=certain_at)
        return found

    def _outcome(self, answer: Answer) -> Outcome:
        reason = words.REFUSALS[answer.reason] if answer.reason else ""
        event_seq, flags, account_id = self._status
        if not event_seq >= answer.event_seq > 0:
            flags = account_id = 0
        is_repeat, canceled = bool(flags & _REPEATED), self._await_canceled(answer)
        return Outcome(
            reason, answer.order_id, account_id, is_repeat, canceled, *self._cause, answer.reason
        )

    def _await_canceled(self, answer: Answer) -> "asyncio.Future[int] | None":
        event_seq, number = self._mass_cancel
        if not event_seq >= answer.event_seq > 0:
            return None
        self._mass_cancels[number] = canceled = self._loop.create_future()
        return canceled

    async def cancel_all(self, asker: Asker, request: c.MassCancel, within_ms: int) -> int:
        outcome = await self.submit(asker, request, within_ms=within_ms)
        if outcome.reason or outcome.canceled is None:
            raise Refusal(outcome.reason, "the venue rejected the mass cancel")
        try:
            return await asyncio.wait_for(outcome.canceled, MASS_CANCEL_WITHIN_S)
        except TimeoutError:
            raise Refusal("OUTCOME_UNKNOWN", "the mass cancel is still in progress") from None

    async def learn_orders(
        self, session_id: int, account_id: int, learn: Learn, find_order: FindOrder
    ) -> None:
        """List an account's open orders through the log, in that session. Raises: Refusal.

        The engine has few places for one session's lists, so most of them wait here.
        """
        async with self._survey_places:
            for _ in range(SURVEY_RETRIES):
                try:
                    return await self._survey(session_id, account_id, learn, find_order)
                except Refusal as refusal:
                    if refusal.code != "CAPACITY":
                        raise
                await asyncio.sleep(_SURVEY_AGAIN_S)
        text = "the venue is busy with other order lists and mass cancels; nothing was sent"
        raise Refusal("UNAVAILABLE", text, retry_after_s=1)

    async def _survey(
        self, session_id: int, account_id: int, learn: Learn, find_order: FindOrder
    ) -> None:
        done: asyncio.Future[None] = self._loop.create_future()
        progress = asyncio.Event()

        def learn_next(data: bytes, offset: int) -> None:
            progress.set()
            learn(data, offset)

        self._surveys[account_id] = session_id, learn_next, done
        self._reader.surveyed[account_id] = find_order
        try:
            query = c.OrderStatusQuery(0, 0, 0, 0, int(Policy.WHOLE_ACCOUNT), account_id)
            found = await self._query(session_id, query, self._deadline_ns(SURVEY_WITHIN_MS))
            if found.reason == "TOO_LATE":  # Only this query is late, not the client's request.
                text = "the account's orders could not be loaded in time; nothing was sent"
                raise Refusal("UNAVAILABLE", text, retry_after_s=1)
            if found.reason:
                raise Refusal(found.reason, "the venue rejected the query for the account's orders")
            while not done.done():  # The time limit applies to a pause, and not to the whole list.
                progress.clear()
                await asyncio.wait([done], timeout=MASS_CANCEL_WITHIN_S)
                if not (done.done() or progress.is_set()):
                    raise Refusal("UNAVAILABLE", "timed out while loading the account's orders")
            done.result()
        finally:
            del self._surveys[account_id], self._reader.surveyed[account_id]

    def _on_answered(self, data: bytes, offset: int) -> None:
        reason, session_id = _ANSWERED.unpack_from(data, offset)
        if self._asking is not None and session_id == self._asking.session_id:
            self._cause = _cause_before(data, offset) if reason else _NO_CAUSE
            self._asking.answered(data, offset)
            self._cause = _NO_CAUSE

    def _on_status(self, data: bytes, offset: int) -> None:
        flags, session_id, account_id = _STATUS.unpack_from(data, offset)
        self._status = self._reader.event_seq, flags, account_id
        survey = self._surveys.get(account_id)
        if survey is None or survey[0] != session_id:
            return
        _, learn, done = survey
        if done.done():
            return
        if flags & StatusFlag.LAST:
            done.set_result(None)
            return
        try:
            learn(data, offset)
        except Exception as error:  # noqa: BLE001 - the edge of one account: its requests fail
            done.set_exception(error)

    def _on_mass_cancel(self, data: bytes, offset: int) -> None:
        session_id, user_ref_num, _ = _MASS.unpack_from(data, offset)
        self._mass_cancel = self._reader.event_seq, (session_id, user_ref_num)

    def _on_mass_cancel_done(self, data: bytes, offset: int) -> None:
        session_id, user_ref_num, count = _MASS.unpack_from(data, offset)
        done = self._mass_cancels.pop((session_id, user_ref_num), None)
        if done is not None and not done.done():
            done.set_result(count)


def _cause_before(data: bytes, offset: int) -> tuple[bytes, int | None]:
    """Find the cause of the refusal that the ANSWERED event at `offset` reports.

    Returns `refusal` and `later_orders` of `Outcome`. Each order of a link has an answer of its
    own, and all but one of them have the reason LINK_REFUSED.
    """
    later_orders = 0
    for at in range(offset - EVENT_BYTES, 0, -EVENT_BYTES):
        if data[at] in LEADS:
            continue
        if data[at] not in _ANSWERS:
            break
        if _REASON.unpack_from(data, at)[0] != RejectReason.LINK_REFUSED:
            is_measured = data[at] in REFUSALS and figures_of(data, at) is not None
            refusal = bytes(data[at - EVENT_BYTES : at + EVENT_BYTES]) if is_measured else b""
            return refusal, later_orders
        later_orders += 1
    return _NO_CAUSE
