"""Keeps what an account's present state does not show: today's trading, and replaced orders.

`channels.py` calls this module for each event of a followed account. Everything is
derived from the events that the nodes keep, so every gateway has the same figures.
"""

from collections.abc import Callable
from copy import copy
from fractions import Fraction
from typing import Final, NamedTuple

from oms.gateways.api.orders.cutoffs import NO_CUTOFF, Cutoff
from oms.gateways.api.orders.prevented_matches import PreventedMatches
from oms.gateways.api.storage.keyed_log import KeyedLog
from oms.gateways.api.storage.record_log import RecordLog
from oms.gateways.api.stored.balance_changes import BalanceChanges
from oms.messages import kept_terms, words
from oms.messages.enums import EventKind, Side
from oms.messages.event_records import Event, echo_of, names_at, unpack_event, unpack_prevented
from oms.messages.order import BUSTED, EXECUTED, REPLACED, Happened, Orders, OrderState
from oms.messages.reasons import CancelReason
from oms.messages.words import MONEY_DIGITS

REPLACEMENTS_MAX: Final = 10_000  # The newest ones are kept.
_RECENT_FILLS_MAX: Final = 10_000  # A node's answer is never older than so many fills.
_BUY: Final = int(Side.BUY)
_CANCELED: Final = int(EventKind.ORDER_CANCELED)
_SELF_TRADE: Final = int(CancelReason.SELF_TRADE)
_ENTRIES: Final = frozenset(
    (int(EventKind.ORDER_ACCEPTED), REPLACED, int(EventKind.ORDER_RESTATED))
)


class Turnover(NamedTuple):
    """The sums of an account's fills in one instrument.

    Quantities have four decimal places, like money, because an instrument's scales can change.
    They are fractions only after an adjustment for a split.
    """

    bought_qty: int | Fraction = 0
    bought_value: int = 0
    sold_qty: int | Fraction = 0
    sold_value: int = 0
    fees: int = 0

    def plus(self, event: Event, quantity_scale: int, sign: int = 1) -> Turnover:
        """Add an execution or a bust. With `sign` -1, take it out again."""
        qty = sign * (event.qty if event.kind == EXECUTED else -event.qty)
        value, fees = qty * event.price, self.fees + sign * event.fee
        qty *= 10 ** (MONEY_DIGITS - quantity_scale)
        bought_qty, bought_value, sold_qty, sold_value, _ = self
        if event.side == _BUY:
            return Turnover(bought_qty + qty, bought_value + value, sold_qty, sold_value, fees)
        return Turnover(bought_qty, bought_value, sold_qty + qty, sold_value + value, fees)

    @property
    def qty_change(self) -> int | Fraction:
        return self.bought_qty - self.sold_qty

    @property
    def cash_change(self) -> int:
        return self.sold_value - self.bought_value - self.fees


class Replacement(NamedTuple):
    """A replace that gave an order another note."""

    event_seq: int
    time_ns: int
    note: str  # The note after the replace.
    before: OrderState | None  # It is None if the order's earlier events are no longer kept.
    after: OrderState | None  # It is set only in that case, and has the former client order ID.


class AccountHistory:
    """The history of one account. `day_seq` returns the first event of the trading day."""

    def __init__(self, day_seq: Callable[[], int], quantity_scale: Callable[[Event], int]) -> None:
        self._quantity_scale = quantity_scale
        self._day_seq = day_seq
        self.fill_count: int | None = None  # It is unknown unless the first event has been seen.
        self.first_event: Event | None = None
        self.last_bust_seq = 0
        self.balance_changes = BalanceChanges()
        self.prevented = PreventedMatches()
        self._counted_since = 0
        self._turnovers: dict[int, Turnover] = {}  # The keys are instrument IDs.
        self.first_fill_ns = 0  # This is the time of the first fill in the sums.
        self._earlier_turnovers: dict[tuple[int, int], Turnover | None] = {}
        self._recent_fills = RecordLog(Event, _RECENT_FILLS_MAX)
        self._replacements = KeyedLog(Replacement, REPLACEMENTS_MAX)  # The keys are order IDs.

    def apply(self, orders: Orders, data: bytes, offset: int) -> Happened:
        """Apply the account's next event to its orders, and record it."""
        before, kind = None, data[offset]
        if kind == REPLACED:
            before = copy(orders.by_id.get(unpack_event(data, offset).order_id))
        happened = orders.apply(data, offset)
        event, order = happened.event, happened.order
        self.balance_changes.note(event)
        if event.topic_seq == 1:
            self.fill_count, self.first_event = 0, event
        if kind in _ENTRIES:
            self.prevented.note_entry(event)
        elif kind == _CANCELED and event.reason == _SELF_TRADE:
            self.prevented.note_cancel(event, unpack_prevented(data, offset))
        elif kind == EXECUTED:
            if self.fill_count is not None:
                self.fill_count += 1
            self._count(event)
        elif kind == BUSTED:
            self.last_bust_seq = event.event_seq
            self._count(event)
        if kind == REPLACED and _has_changed_note(order, before, echo_of(data, offset)):
            after = None if before else _with_former_id(order, data, offset)
            self._record(
                Replacement(event.event_seq, event.timestamp_ns, order.note, before, after), order
            )
        return happened

    def turnovers(self, until_seq: int, reset_ns: int = 0) -> dict[int, Turnover]:
        """Today's sums since the last reset, up to an applied event, by instrument ID."""
        self.follow_day()
        self._follow_reset(reset_ns)
        found = dict(self._turnovers)
        for event in reversed(self._recent_fills):
            if event.event_seq <= until_seq:
                break
            turnover = found[event.instrument_id]
            found[event.instrument_id] = turnover.plus(event, self._quantity_scale(event), -1)
        return found

    def turnover_until(self, instrument_id: int, time_ns: int) -> Turnover | None:
        """Return today's sums up to a past time, or None if too many fills have followed."""
        key = instrument_id, time_ns
        if key not in self._earlier_turnovers:
            self._earlier_turnovers[key] = self._without_later_fills(instrument_id, time_ns)
        return self._earlier_turnovers[key]

    def _without_later_fills(self, instrument_id: int, time_ns: int) -> Turnover | None:
        turnover = self._turnovers.get(instrument_id, Turnover())
        for event in reversed(self._recent_fills):
            if event.timestamp_ns <= time_ns:
                return turnover
            if event.instrument_id == instrument_id:
                turnover = turnover.plus(event, self._quantity_scale(event), -1)
        return None

    def replacements(self, order_id: int) -> list[Replacement]:
        """An order's replacements on this and the previous trading day, the oldest first."""
        self.follow_day()
        return self._replacements.find(order_id)

    def replacements_cutoff(self) -> Cutoff:
        last = self._replacements.boundary()
        return Cutoff(last.event_seq, last.time_ns) if last else NO_CUTOFF

    def _count(self, event: Event) -> None:
        self.follow_day()
        if event.event_seq >= self._counted_since:
            if not self._turnovers:
                self.first_fill_ns = event.timestamp_ns
                self._earlier_turnovers.clear()
            turnover = self._turnovers.get(event.instrument_id) or Turnover()
            self._turnovers[event.instrument_id] = turnover.plus(event, self._quantity_scale(event))
            self._recent_fills.append(event)

    def _record(self, replacement: Replacement, order: OrderState) -> None:
        self.follow_day()
        self._replacements.append(order.order_id, replacement)

    def _follow_reset(self, reset_ns: int) -> None:
        """Start new sums with the fills after a reset, if the sums contain earlier ones."""
        if not (reset_ns and self._recent_fills) or self._recent_fills[0].timestamp_ns > reset_ns:
            return
        later = [event for event in self._recent_fills if event.timestamp_ns > reset_ns]
        self._turnovers.clear()
        self._recent_fills.clear()
        for event in later:
            self._count(event)

    def follow_day(self) -> None:
        """Start new sums if a trading day has begun, and forget what is older than the last one.

        It must be called on every day, because it takes the day of its last call for that one.
        """
        if self._day_seq() == self._counted_since:
            return
        previous_day_seq, self._counted_since = self._counted_since, self._day_seq()
        self._turnovers.clear()
        self._recent_fills.clear()
        self._replacements.drop_until(lambda one: one.event_seq >= previous_day_seq)


def _has_changed_note(order: OrderState, before: OrderState | None, echo: bytes) -> bool:
    """Without an order's earlier events, a replace by another protocol leaves its note unknown."""
    if before is not None and before.note:
        return order.note != before.note
    return bool(order.note) and not kept_terms.is_note_unchanged(echo)


def _with_former_id(order: OrderState, data: bytes, offset: int) -> OrderState:
    """Copy an order, with the client order ID that it had before the replace at `offset`."""
    _, former = names_at(data, offset)
    found = copy(order)
    if former is not None:
        found.client_order_id = words.text(former.client_order_id)
    return found
