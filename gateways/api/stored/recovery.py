"""Restores from the reporting database what a gateway cannot get from the nodes after a restart.

These are the instruments' earlier scales, and the early history of orders that are older than the
nodes' events. The transports run each query through `answer`. A query for an order that the
database has yet to complete is rejected. Orders and cancels never wait for the database.
"""

import asyncio
from collections.abc import Awaitable, Callable
from functools import partial
from typing import Final
from weakref import WeakKeyDictionary

from oms.gateways.api.nodes.reader import EventReader
from oms.gateways.api.orders.order_states import OrderStates
from oms.gateways.api.schema import contract as c
from oms.gateways.api.schema.problems import Refusal
from oms.gateways.api.stored.delistings import Delistings
from oms.gateways.api.stored.past_days import PastDays
from oms.gateways.api.stored.scale_history import ScaleHistory
from oms.gateways.api.stored.set_prices import SetPrices
from oms.gateways.api.stored.split_fractions import SplitFractions
from oms.messages.corporate_actions import action_at
from oms.messages.enums import CommandKind, EventKind, LaterKind
from oms.messages.event_records import unpack_event
from oms.messages.order import StoredOrder
from oms.messages.views import Directory, InstrumentView
from oms.venue.history.queries import stored_orders
from oms.venue.history.queries.corporate_actions import Dividend
from oms.venue.history.queries.scales import read_scales

RETRY_S: Final = 0.2  # A database that is behind is read at most this often.
_SETS_LAST_PRICE: Final = frozenset((
    CommandKind.SET_SCALES, LaterKind.SET_LAST_PRICE, LaterKind.SPLIT_SHARES,
    LaterKind.PAY_DIVIDEND,
))  # fmt: skip


class _IncompleteOrder(Refusal):
    """A result would have an order whose time of entry, fee and average price are unknown."""


class Recovery:
    """The progress of one gateway's recovery."""

    def __init__(self, reader: EventReader, database: PastDays, directory: Directory) -> None:
        self.scales = ScaleHistory()
        self.action_count = 0  # The gateway has observed this many corporate actions.
        self.split_seqs: dict[int, int] = {}  # The last observed split, by instrument ID.
        # The gateway observes every dividend after this event, and keeps them by instrument ID.
        self.observes_after_seq = reader.event_seq
        self.dividends: dict[int, list[tuple[int, Dividend]]] = {}  # Each has its event_seq.
        # Only these instruments can have a dividend that the gateway has not observed.
        self.paid_before_start = {
            one.instrument_id for one in directory.instruments if one.dividend_count
        }
        # Up to this event, there are corporate actions that only the reporting database describes.
        has_actions = any(map(_has_had_actions, directory.instruments))
        self._stored_actions_seq = reader.event_seq if has_actions else 0
        self._confirmed_seq = 0  # The database is known to have this event.
        self.delistings = Delistings(reader, database, directory)
        self.split_fractions = SplitFractions(reader, database)
        self.set_prices = SetPrices(reader, database)
        self._reader = reader
        self._database = database
        self._start_seq: int | None = None  # The gateway's last event at its first query.
        # The accounts with incomplete orders, each with an event from which on it has all events.
        self._incomplete: WeakKeyDictionary[OrderStates, int] = WeakKeyDictionary()
        self._retry_at = 0.0
        self._turn = asyncio.Lock()
        reader.handlers[int(EventKind.DIRECTORY_CHANGED)] = self._note_change
        reader.handlers[int(EventKind.CORPORATE_ACTION)] = self._note_action

    def _note_action(self, data: bytes, offset: int) -> None:
        action = action_at(data, offset)
        self.action_count += 1
        if action.command == LaterKind.PAY_DIVIDEND:
            dividend = Dividend(
                action.timestamp_ns, action.per_share, action.price_before, action.price_fall
            )
            observed = self.dividends.setdefault(action.instrument_id, [])
            observed.append((self._reader.event_seq, dividend))

    def _note_change(self, data: bytes, offset: int) -> None:
        event = unpack_event(data, offset)
        if event.qty in _SETS_LAST_PRICE:  # The directory may have arrived before earlier trades.
            self._reader.last_prices.pop(event.order_id, None)
        if event.qty == CommandKind.SET_SCALES:
            self.scales.note_change(event)
        elif event.qty == LaterKind.SET_LAST_PRICE:
            self.set_prices.note(event)
        elif event.qty == LaterKind.SPLIT_SHARES:
            self.split_seqs[event.order_id] = event.event_seq
            self.action_count += 1
            self._stored_actions_seq = event.event_seq
            self.split_fractions.note_split(event.event_seq)

    async def may_lack_actions(self) -> bool:
        """Whether there can be a corporate action that the database does not describe."""
        needed_seq = self._stored_actions_seq
        if needed_seq <= self._confirmed_seq:
            return False
        if not self._database.exists:
            return not self._database.is_offered  # A query that needs it starts its writer.
        if await self._database.has_event(needed_seq):
            self._confirmed_seq = needed_seq
        return self._confirmed_seq < needed_seq

    async def answer[T](self, query: Callable[[], Awaitable[T]]) -> T:
        """Run a query that calls `require_complete`, twice if necessary. Raises: Refusal."""
        await self.before_query()
        try:
            return await query()
        except _IncompleteOrder:
            await self._database.catch_up(0, is_fresh=True)
        self._retry_at = 0.0
        await self.before_query()
        return await query()

    def require_complete(self, result: object) -> None:
        """Reject a result with an order that the database will complete. Raises: Refusal."""
        if not self._incomplete or not self._database.is_offered or self._database.is_turned_off():
            return
        for order in _orders_in(result):
            order_id = int(order.order_id)
            for states in self._incomplete:
                state = states.by_id.get(order_id) if order_id in states.incomplete else None
                if state is not None and not state.first_seq:
                    text = f"order {order_id} requires the reporting database, which is behind"
                    raise _IncompleteOrder("UNAVAILABLE", text, retry_after_s=1)

    async def before_query(self) -> None:
        """Read whatever is still missing, if the database has it by now."""
        if not (self._incomplete or self._lacks_scales):
            return
        loop = asyncio.get_running_loop()
        async with self._turn:
            if self._start_seq is None:
                start_seq = self._reader.event_seq
                await self._database.wait_briefly(start_seq)
                self._start_seq = start_seq
            if loop.time() < self._retry_at or not self._database.exists:
                return
            await self._read_scales()
            stored_seq = await self._database.last_event() if self._incomplete else 0
            for states, known_seq in list(self._incomplete.items()):
                if stored_seq >= known_seq:
                    await self._read_orders(states, known_seq)
            if self._incomplete or self._lacks_scales:
                self._retry_at = loop.time() + RETRY_S

    async def complete_orders(self, states: OrderStates) -> None:
        """Complete the old orders of an account that has just been loaded, now or later."""
        await self._read_scales()
        if await states.note_incomplete():
            await self._read_orders(states, self._reader.day_seq)

    @property
    def _lacks_scales(self) -> bool:
        if self._start_seq is None:
            return True
        return self.scales.stored.event_seq < max(self._start_seq, self.scales.changed_seq)

    async def _read_scales(self) -> None:
        if self._lacks_scales and self._database.exists:
            stored = await self._database.try_to_read(read_scales)
            if stored is not None:
                self.scales.use_stored(stored)

    async def _read_orders(self, states: OrderStates, known_seq: int) -> None:
        self._incomplete[states] = known_seq
        order_ids = list(states.incomplete)
        stored_seq, rows = await self._database.recall_with_progress(order_ids)
        former_ids = await self._read_former_ids(states, rows)
        if former_ids is None:
            return
        if (followed := self._reader.accounts.get(states.account_id)) and followed.is_live:
            await followed.use()  # A row must not include an event that is applied afterwards.
        # The database follows a node of its own choice, so it can also be ahead of the gateway.
        usable = [row.order for row in rows if row.order.event_seq <= self._reader.event_seq]
        complete_seq = stored_seq if stored_seq >= known_seq else 0
        for order in usable:
            states.recall(order, complete_seq, former_ids.get(order.first_seq))
        if complete_seq and len(usable) == len(rows):
            states.abandon(order_ids, complete_seq)
        if not states.incomplete:
            self._incomplete.pop(states, None)

    async def _read_former_ids(
        self, states: OrderStates, rows: list[StoredOrder]
    ) -> dict[int, str] | None:
        """Return the former IDs of unnamed fills by `first_seq`, or None if the read fails."""
        fills = [
            (row.order.first_seq, missed.unnamed_fill_seqs[0])
            for row in rows
            if (missed := states.incomplete.get(row.order.order_id)) and missed.unnamed_fill_seqs
        ]
        read = partial(stored_orders.former_ids, fills=fills)
        return await self._database.try_to_read(read) if fills else {}


def _orders_in(result: object) -> list[c.Order]:
    if isinstance(result, c.Link):
        return [result.entry, *result.legs] if result.entry else result.legs
    if isinstance(result, c.Orders):
        return result.orders
    return [result] if isinstance(result, c.Order) else []


def _has_had_actions(view: InstrumentView) -> bool:
    return view.new_shares != view.old_shares or view.dividend_count > 0 or view.is_delisted
