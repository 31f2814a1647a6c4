"""Reads one state for all of its subscribers, and sends it to those that do not have it.

`state_channels.py` creates one object for each subscribed channel. A book and the cluster are
polled. An account is read when an event has changed it, and is polled only for its valuation. A new
subscriber gets a state that was read after it had subscribed.
"""

import asyncio
from collections.abc import Awaitable, Callable
from operator import attrgetter
from typing import Final

import msgspec
from msgspec.structs import astuple, replace

from oms.gateways.api import describe
from oms.gateways.api.schema.contract import Position
from oms.gateways.api.schema.problems import Refusal
from oms.gateways.api.schema.stream_messages import AccountNow
from oms.gateways.api.streams.turns import Pacing, Turns
from oms.gateways.api.venue import Venue
from oms.messages.views import AccountView, PositionView

ACCOUNT_PERIOD_S: Final = 0.25
POSITIONS_PER_TURN: Final = 50  # A valuation uses a further turn for each such number of positions.
SUBSCRIBERS_PER_READ: Final = 8  # Sending a large account this often costs as much as reading it.
_WITHOUT_PROFIT: Final = attrgetter(
    *(name for name in PositionView.__struct_fields__ if name != "unrealised")
)
_encode = msgspec.json.Encoder().encode

Say = Callable[[bytes], object]
Reading = tuple[object, msgspec.Struct]  # A value, and the message to send if it has changed.


class WatchedState:
    """Changes are sent at most once in `period_s`. `read` returns None if it has found none."""

    def __init__(
        self, read: Callable[[], Awaitable[Reading | None]], period_s: float, polls: Turns
    ) -> None:
        self._read = read
        self._period_s = period_s
        self._polls = polls
        self._sent: dict[Say, object] = {}  # The last value that each subscriber has got.
        self._newcomers: dict[Say, None] = {}
        self._value: object = None
        self._is_due = self._is_resting = False
        self._has_work = asyncio.Event()
        self._loop = asyncio.get_running_loop()
        self._task = self._loop.create_task(self._run())
        self._loop.call_later(period_s, polls.add, self._poll)

    def join(self, say: Say) -> None:
        self._sent.pop(say, None)
        self._newcomers[say] = None
        self._has_work.set()
        if self._task.done():  # An internal error has ended it.
            self._task = self._loop.create_task(self._run())

    def leave(self, say: Say) -> bool:
        """Return whether any subscriber is left. If none is, the object cannot be used again."""
        self._sent.pop(say, None)
        self._newcomers.pop(say, None)
        if self._sent or self._newcomers:
            return True
        self._task.cancel()
        return False

    def _poll(self) -> None:
        if self._sent or self._newcomers:
            self._loop.call_later(self._period_s, self._polls.add, self._poll)
            self._request_read()

    def _request_read(self) -> None:
        self._is_due = True
        self._has_work.set()

    def _end_rest(self) -> None:
        self._is_resting = False
        self._has_work.set()

    async def _run(self) -> None:
        while True:
            is_for_all = self._is_due and not self._is_resting
            if not (is_for_all or self._newcomers):
                self._has_work.clear()
                await self._has_work.wait()
                continue
            newcomers = list(self._newcomers)
            # The others must also get a change that only a newcomer's reading has found.
            self._is_due = not is_for_all and bool(self._sent)
            try:
                reading = await self._read()
            except Refusal:  # No node has responded.
                self._is_due = True
                await asyncio.sleep(self._period_s)
                continue
            if reading is not None:
                self._send(reading, newcomers, is_for_all=is_for_all)

    def _send(self, reading: Reading, newcomers: list[Say], *, is_for_all: bool) -> None:
        value, message = reading
        if value == self._value:
            value = self._value  # The subscribers' values are compared by identity.
        self._value = value
        outdated = (
            [say for say, sent in self._sent.items() if sent is not value] if is_for_all else []
        )
        if outdated:
            self._is_resting = True
            self._loop.call_later(self._period_s, self._end_rest)
        for say in newcomers:
            if say in self._newcomers:
                del self._newcomers[say]
                outdated.append(say)
        text = _encode(message) if outdated else b""
        for say in outdated:
            self._sent[say] = value
            say(text)


class WatchedAccount(WatchedState):
    """The channel `account`, which `account_changes.py` notifies."""

    def __init__(self, venue: Venue, pacing: Pacing, channel: str, account_id: int) -> None:
        super().__init__(self._read_account, ACCOUNT_PERIOD_S, pacing.valuations)
        self._venue = venue
        self._pacing = pacing
        self._channel = channel
        self._account_id = account_id
        self._holdings: object = None
        self._positions: dict[tuple[object, ...], Position] = {}  # The keys are their values.
        self._described_with = venue.names
        self._max_order_qty = 0  # Each described position contains this limit.
        self._needs_valuation = False
        self._receives_fees = False
        self._fees_known_at_seq = -1  # The last administrative command before they were read.

    def note_change(self) -> None:
        if not self._is_due:
            self._pacing.changed_accounts.add(self._request_read)

    def note_possible_change(self) -> None:
        self._pacing.rechecked_accounts.add(self._request_read)

    def _poll(self) -> None:
        self._needs_valuation = True
        size = len(self._positions) * (1 + len(self._sent) // SUBSCRIBERS_PER_READ)
        self._pacing.valuations.charge(size // POSITIONS_PER_TURN)
        super()._poll()

    async def _check_for_fees(self) -> None:
        """No event names the account that receives a fee, so it is read in every period."""
        recent = self._venue.recent_directory
        command_seq, _ = recent.commands[-1]
        if not self._receives_fees and command_seq != self._fees_known_at_seq:
            schedules, self._fees_known_at_seq = (await recent.read()).fees, command_seq
            if any(one.fee_account_id == self._account_id for one in schedules):
                self._receives_fees = True  # Open orders keep a schedule that is changed later.
                self._pacing.repeater.add(ACCOUNT_PERIOD_S, self._poll_for_fees)

    def _poll_for_fees(self) -> bool:
        self.note_change()
        return bool(self._sent or self._newcomers)

    async def _read_account(self) -> Reading | None:
        venue, is_for_newcomers = self._venue, bool(self._newcomers)
        await self._check_for_fees()
        view, seq = await venue.questions.peek_at_account(self._account_id)
        holdings = _without_valuation(view)
        if holdings != self._holdings:
            await venue.wait_for_account(self._account_id, seq)  # Its events are sent first.
        elif not (self._needs_valuation or is_for_newcomers):
            return None
        found = describe.account(view, venue.names, seq, self._describe_positions(view))
        value = replace(found, seq="")
        if value != self._value or is_for_newcomers:
            await venue.wait_for_account(self._account_id, seq)
        # A reading for newcomers must not make the next one look unnecessary.
        self._holdings, self._needs_valuation = holdings, is_for_newcomers
        return value, AccountNow(self._channel, found)

    def _describe_positions(self, view: AccountView) -> list[Position]:
        """Most positions of a large account are the same as in its previous message."""
        names = self._venue.names
        is_current = names is self._described_with and view.max_order_qty == self._max_order_qty
        known = self._positions if is_current else {}
        self._described_with, self._max_order_qty = names, view.max_order_qty
        self._positions = {
            values: known.get(values) or describe.position(one, view, names)
            for values, one in zip(map(astuple, view.positions), view.positions, strict=True)
        }
        return list(self._positions.values())


def _without_valuation(view: AccountView) -> object:
    rest = replace(
        view,
        applied_index=0,
        event_seq=0,
        positions=[],
        day_limits=replace(view.day_limits, day_loss=0),
    )
    return rest, tuple(map(_WITHOUT_PROFIT, view.positions))
