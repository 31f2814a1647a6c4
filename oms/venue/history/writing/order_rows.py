"""Keeps one table row per order, from its entry to its end, replaces included.

Called by `projector.py` for each event of an order. Pure. `messages/order.py` has an order's state;
its row also has all that was ever filled and canceled, busted trades included. Live orders are kept
in memory, ended ones only in the table.
"""

import sqlite3
from collections import defaultdict
from collections.abc import Iterable, Iterator
from itertools import batched, starmap
from operator import itemgetter
from typing import Final, Self

import msgspec

from oms.messages import words
from oms.messages.event_records import Event, echo_of
from oms.messages.order import (
    CANCELED,
    EXECUTED,
    REFUSALS,
    REPLACED,
    RESTATED,
    Orders,
    OrderState,
    StoredOrder,
    change,
    read_event,
)
from oms.messages.sent_quantity import sent_quantity_e4
from oms.venue.history.gaps import GAP, UNKNOWN
from oms.venue.history.parties import capacity_name, parties_in
from oms.venue.history.splits import Quantities, Ratio
from oms.venue.history.standings import TIMES, factors_of, rest_of, standing_of
from oms.venue.history.store import Row, Rows, Statement, once_into, sum_of_row

Scales = tuple[int, int]  # digits behind the point, of prices and of quantities
# first_seq, event_seq, place, order_id, what, reason, price, quantity, open, is_asked_for and
# explanation.
EventRow = tuple[int, int, int, int, str, str, int, int, int, int, str]
StoredRow = tuple[
    int, int, int, int, int, int, int, int, str, int, int | None, int, int, int, int, int, int,
    int | None, int, int, int, int,
]  # fmt: skip

KINDS_MAX: Final = 100_000  # kept in memory
NOT_STORED: Final = -1  # This is no checksum.
# These are the columns that a replace can change, but a fill or a cancel usually does not.
terms_in: Final = itemgetter(1, 6, 7, 8, 10, 14, 17, 20, 21)
_BY_USER: Final = "USER"
_MOST: Final = (1 << 63) - 1


def e4(amount: int, factor: int) -> int:
    """Convert to units of 0.0001; beyond a column's range to the largest number that fits."""
    found = amount * factor
    return found if -_MOST <= found <= _MOST else _MOST if found > 0 else -_MOST


class OrderRow(msgspec.Struct, gc=False):
    """One order, with the columns that its state does not have. Amounts are in units of 0.0001."""

    order: OrderState
    scales: Scales
    factors: tuple[int, int]  # of a price and a quantity, see factors_of
    day: int
    filled: int = 0
    canceled: int = 0
    busted: int = 0
    value: int = 0
    fee: int = 0
    fee_account_id: int = 0
    queued_as: int = 0  # its number in market data
    entered_seq: int | None = None  # first event of the log entry that replaced it last
    place: int = 0  # how many events precede its first one in the same log entry
    last_place: int = 0  # likewise, of its last event
    # Its acceptance and final cancel, while they can be derived from the columns.
    entry: EventRow | None = None
    end: EventRow | None = None
    capacity: str = ""
    parties: str = ""
    # These are its values at the last call of `record_former_ids`.
    known_session_id: int = 0
    known_parties: str = ""
    known_order_id: int = 0
    known_client_order_id: str = ""
    # `past_states.py` keeps these two about the stored row.
    stored_sum: int = NOT_STORED
    stored_terms: int = 0

    def __post_init__(self) -> None:
        self.known_session_id, self.known_parties = self.order.session_id, self.parties
        self.known_order_id = self.order.order_id
        self.known_client_order_id = self.order.client_order_id

    def record_former_ids(self, event_seq: int, rows: Rows) -> None:
        """Keep the IDs, session and parties of the order's earlier events, if they have changed."""
        first_seq = self.order.first_seq
        former = self.known_order_id, self.known_client_order_id
        present = self.order.order_id, self.order.client_order_id
        if present != former:
            self.known_order_id, self.known_client_order_id = present
            rows[FORMER_IDS].append((first_seq, event_seq, *former))
        sender = self.known_session_id, self.known_parties
        if sender != (self.order.session_id, self.parties):
            self.known_session_id, self.known_parties = self.order.session_id, self.parties
            rows[FORMER_PARTIES].append((first_seq, event_seq, *sender))

    def columns(self, kinds: "Kinds", events: list[Row]) -> Row:
        """Its row. Events that cannot be derived from it any more are appended to `events`."""
        order, (price_factor, quantity) = self.order, self.factors
        price, leaves = e4(order.limit, price_factor), order.leaves * quantity
        ordered = self.filled + self.canceled + leaves
        entry, end = self.derived_entry(price, ordered), self.derived_end(price)
        if self.entry is not None and self.entry != entry:
            events.append(self.entry)
            self.entry = None
        if self.end is not None and self.end != end:
            events.append(self.end)
            self.end = None
        rest = rest_of(
            StoredOrder(*self.scales, order), order.order_id, order.session_id, order.user_ref_num,
            order.account_id, order.instrument_id, order.first_seq, order.event_seq, price,
            self.filled, self.canceled, leaves, self.value, self.fee, order.created_ns,
            order.updated_ns, order.entered_ns,
        )  # fmt: skip
        kind = kinds.of_order(
            order, rest, (self.capacity, self.parties), has_entry=self.entry is not None,
            has_end=self.end is not None,
        )  # fmt: skip
        return (
            order.first_seq, order.order_id, self.place, self.day, order.account_id,
            order.instrument_id, order.session_id, order.user_ref_num, order.client_order_id, kind,
            price or None,
            self.filled, self.canceled, leaves, self.busted, self.value, self.fee,
            self.entered_seq, order.event_seq, self.last_place, self.fee_account_id,
            0 if self.queued_as == order.order_id else self.queued_as,
        )  # fmt: skip

    def split(self, ratio: Ratio) -> None:
        """Convert the quantities that are no longer open to the new shares of a split."""
        before = Quantities(self.filled, self.canceled, self.busted)
        self.filled, self.canceled, self.busted = before.after(ratio, self.factors[1])

    def derived_entry(self, price: int, ordered: int) -> EventRow:
        """The acceptance that the view `order_events` derives from the columns."""
        seq, number = self.order.first_seq, self.order.order_id
        return (seq, seq, self.place, number, "ACCEPTED", "", price, ordered, ordered, 1, "")

    def derived_end(self, price: int) -> EventRow:
        """The final cancel that the view derives from the columns."""
        order = self.order
        return (
            order.first_seq, order.event_seq, self.last_place, order.order_id, "CANCELED",
            order.reason, price, self.canceled, 0, int(order.reason == _BY_USER), "",
        )  # fmt: skip


ORDER: Final = once_into("order_rows", 22)
ENTRY: Final = once_into("entries", 3)
EVENT: Final = once_into("event_rows", 11)
FILL: Final = once_into("fill_rows", 21)
FORMER_IDS: Final = once_into("former_id_rows", 4)
FORMER_PARTIES: Final = once_into("former_party_rows", 4)
_KIND: Final = once_into("kinds", 11)
_PARTIES: Final = once_into("party_rows", 3)
LOAD: Final = f"""
SELECT k.has_entry, k.has_end, coalesce(p.capacity, ''), coalesce(p.parties, ''), k.standing,
  {TIMES}, o.*
FROM order_rows AS o JOIN kinds AS k USING (kind) LEFT JOIN party_rows AS p USING (kind)
"""  # noqa: S608 - no value is in it
# The plus sign keeps SQLite from scanning the index of all orders' IDs.
_OPEN: Final = "SELECT first_seq FROM order_rows WHERE open_e4 > 0 ORDER BY +order_id"
_LOAD_SOME: Final = f"""{LOAD}
WHERE o.first_seq IN (SELECT value FROM json_each(?)) ORDER BY +o.order_id
"""  # noqa: S608 - no value is in it
_LOADED_AT_ONCE: Final = 1_000


def load(
    has_entry: int, has_end: int, capacity: str, parties: str, rest: bytes, created_ns: int,
    updated_ns: int, entered_ns: int, *stored: *StoredRow,
) -> OrderRow:  # fmt: skip
    """Restore an order from a row of LOAD."""
    (
        first_seq, order_id, place, day, account_id, instrument_id, session_id, user_ref_num, name,
        _, limit, filled, canceled, leaves, busted, value, fee, entered_seq, last_seq, last_place,
        payee, public_id,
    ) = stored  # fmt: skip
    price = limit or 0
    price_scale, quantity_scale, order = standing_of(
        rest, name, order_id, session_id, user_ref_num, account_id, instrument_id, first_seq,
        last_seq, price, filled, canceled, leaves, value, fee, created_ns, updated_ns, entered_ns,
    )  # fmt: skip
    scales = price_scale, quantity_scale
    row = OrderRow(
        order, scales, factors_of(scales), day, filled, canceled, busted, value, fee, payee,
        public_id or order_id, entered_seq, place, last_place, None, None, capacity, parties,
    )  # fmt: skip
    row.stored_sum, row.stored_terms = sum_of_row(*stored), hash(terms_in(stored))
    row.entry = row.derived_entry(price, filled + canceled + leaves) if has_entry else None
    row.end = row.derived_end(price) if has_end else None
    return row


def stored_orders(db: sqlite3.Connection, first_seqs: Iterable[int]) -> Iterator[OrderRow]:
    """Load these orders by ascending ID."""
    keys = msgspec.json.encode(list(first_seqs)).decode()
    return starmap(load, db.execute(_LOAD_SOME, (keys,)))


def open_orders(db: sqlite3.Connection) -> Iterator[OrderRow]:
    """Load the open orders by ascending ID. A sort of all their rows would need much memory."""
    for some in batched(db.execute(_OPEN), _LOADED_AT_ONCE, strict=False):
        yield from stored_orders(db, (first_seq for (first_seq,) in some))


class Kinds:
    """Numbers for sets of columns that many rows share; the first one follows `last`."""

    def __init__(self, last: int) -> None:
        self._last = last
        self._rows: Rows = defaultdict(list)
        self._numbers: dict[tuple[object, ...], int] = {}
        self.of_plain_orders: dict[object, int] = {}  # The same numbers, by the fast path's keys.

    @classmethod
    def after(cls, db: sqlite3.Connection) -> Self:
        """Continue the numbers of the stored kinds."""
        return cls(db.execute("SELECT coalesce(max(kind), 0) FROM kinds").fetchone()[0])

    def take_statements(self) -> list[Statement]:
        """Return the statements that write the kinds which are new since the previous call."""
        statements = list(self._rows.items())
        self._rows.clear()
        return statements

    def of_order(
        self, order: OrderState, rest: bytes, parties: tuple[str, str], *, has_entry: bool,
        has_end: bool,
    ) -> int:  # fmt: skip
        """`rest` is its encoded state, and `parties` has its capacity and its parties. The flags
        are set if the entry and the end follow from the row.
        """
        key = rest, parties, has_entry, has_end
        if known := self._numbers.get(key):
            return known
        kind = self._add_kind(
            key, words.SIDES[order.side], words.ORD_TYPES[order.ord_type],
            words.TIMES_IN_FORCE[order.time_in_force],
            UNKNOWN if order.reason == GAP else words.STATUSES[order.status], order.reason,
            "", 0, int(has_entry), int(has_end), rest,
        )  # fmt: skip
        self._rows[_PARTIES].append((kind, *parties))
        return kind

    def of_fill(self, side: int, liquidity: int, *, is_asked_for: bool) -> int:
        key = side, liquidity, is_asked_for
        return self._numbers.get(key) or self._add_kind(
            key, words.SIDES[side], "", "", "", "", words.LIQUIDITIES[liquidity],
            int(is_asked_for), 0, 0, b"",
        )  # fmt: skip

    def _add_kind(self, key: tuple[object, ...], *columns: int | str | bytes) -> int:
        if len(self._numbers) >= KINDS_MAX:  # later ones are written once more
            self._numbers.clear()
            self.of_plain_orders.clear()
        self._last += 1
        self._numbers[key] = self._last
        self._rows[_KIND].append((self._last, *columns))
        return self._last


class OrderRows:
    """The live orders."""

    def __init__(self, live: Iterable[OrderRow] = ()) -> None:
        self._orders = Orders({})
        self._rows: dict[int, OrderRow] = {}  # by first_seq
        for row in sorted(live, key=lambda row: row.order.order_id):
            self.add(row)

    def add(self, row: OrderRow) -> None:
        """Add the orders by ascending ID, so that a session's number means its latest order."""
        self._rows[row.order.first_seq] = row
        self._orders.add(row.order)

    def __iter__(self) -> Iterator[OrderRow]:
        return iter(self._rows.values())

    def dictionaries(self) -> tuple[object, object, object]:
        """For the fast path: the states by order_id and by the session's number, and the rows."""
        return self._orders.by_id, self._orders.by_ref, self._rows

    def live(self, first_seq: int) -> OrderRow | None:
        """Find a live order by its first event, as its other numbers may have changed."""
        return self._rows.get(first_seq)

    def apply(
        self, data: bytes, offset: int, scales: Scales, day: int
    ) -> tuple[Event, OrderRow | None]:
        """Apply the next event of an order. Returns it and the order's row; None: it has no row."""
        event, order, has_ended, _ = self._orders.apply(data, offset)
        row = self._rows.get(order.first_seq)
        if row is None:
            if order.first_seq != event.event_seq or not event.ord_type:
                return event, None  # a refused request, or a mass cancel that was refused
            row = OrderRow(
                order, scales, factors_of(scales), day, capacity=capacity_name(event.capacity),
                parties=parties_in(echo_of(data, offset)),
            )  # fmt: skip
            if event.kind in REFUSALS:
                row.canceled = e4(order.order_qty, row.factors[1]) or sent_quantity_e4(data, offset)
                return event, row
            self._rows[order.first_seq] = row
        kind = event.kind
        if kind == EXECUTED:
            row.filled += event.qty * row.factors[1]
            row.value += event.qty * event.price  # the decimals of both add up to those of money
            row.fee += event.fee
        elif kind == CANCELED:
            row.canceled += event.qty * row.factors[1]
        elif kind == RESTATED:
            row.queued_as = event.public_id or event.order_id
        elif kind == REPLACED:
            row.parties = parties_in(echo_of(data, offset))
            # Forget the former order_id at once, because a bust finds its order through the fill.
            self._orders.start_day()
        if has_ended:
            del self._rows[order.first_seq], self._orders.by_id[order.order_id]
        return event, row


def bust(row: OrderRow, data: bytes, offset: int) -> None:
    """Apply a busted trade to its order, which may have ended."""
    event, name = read_event(data, offset)
    change(row.order, event, name, data, offset)
    row.busted += event.qty * row.factors[1]
