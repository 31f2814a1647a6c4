"""The table of client order ids: whose they are, and the order or refusal that they name.

Called by named commands, and by the events of each order that has one. An id is kept as 128 bits of
its hash; the text of its present id is in the order. The first id of an order is the root of those
that its replaces and cancels had. Promises: an id is known as long as a request with it may still
enter, so that it enters once; each new id removes up to two that have expired, so that no day
begins with a sweep.

From rule version 12 on, an ID that expires with its day is kept for one more trading day. It only
answers FIX sessions, a new request can reuse it, and it does not count against the capacity.
"""

from collections.abc import Iterable
from typing import NamedTuple

import msgspec
from msgspec.structs import replace

from oms.messages.enums import OrdStatus
from oms.reference.order import Order, OrderSummary

_LOOKS = 2
Key = tuple[int, int]


class Name(msgspec.Struct):
    """A client order id."""

    owner: int  # a user_id
    key: Key
    fingerprint: int  # hash of the request that had it
    root: int  # slot of the order's first id; may be its own
    trading_date: int  # the last day on which it was used, or was its order's present id
    summary: OrderSummary = OrderSummary()  # of a root whose order has ended
    enter_before_ns: int = 0  # after it that request cannot enter any more
    client_order_id: bytes = b""  # this and the next two: of a root whose order has ended, its last
    echo: bytes = b""
    last_match_id: int = 0
    asked: bytes = b""  # terms of the ended or refused order
    repeats_echo: bool = False  # answers about the order have `echo`
    expire_date: int = 0  # The root of a live order has its ExpireDate (expire_dates.py).
    meant_root: int = 0  # A rejected replace or cancel has the slot of its order's first ID.


class NewName(NamedTuple):
    """A client order id for an order. Shape: its slot in the table (0: the order keeps its id), the
    id, the text to echo (empty: unchanged).
    """

    slot: int
    client_order_id: bytes
    echo: bytes


NO_NAME = NewName(0, b"", b"")


class Now(msgspec.Struct, frozen=True):
    """The date and time by which ids expire."""

    trading_date: int
    timestamp_ns: int
    is_anew: bool = False  # FORGET_NAMES ran today


class ClientOrderIds(msgspec.Struct):
    """All client order ids, by slot."""

    names: dict[int, Name] = msgspec.field(default_factory=dict)
    free: list[int] = msgspec.field(default_factory=list)  # the last one is taken first
    highest: int = 0
    looked_at: int = 0  # the last slot that was checked for expiry
    slots: dict[tuple[int, Key], int] = msgspec.field(default_factory=dict)  # by owner and key
    held: dict[int, int] = msgspec.field(default_factory=dict)  # counted IDs by owner
    orders: dict[int, Order] = msgspec.field(default_factory=dict)  # live ones, by root
    previous_date: int = 0  # It is 0 until the day changes under rule version 12.
    counted_date: int = 0  # Only IDs of this date count against the capacity. If it is 0, all do.

    def index(self, live: Iterable[Order]) -> None:
        """Rebuild `slots`, `held` and `orders` from all live orders."""
        for slot in self.names:
            self._index_slot(slot)
        self.orders = {self.root_of(order): order for order in live if order.name_slot}

    def _index_slot(self, slot: int) -> None:
        name = self.names[slot]
        self.slots[name.owner, name.key] = slot
        self.held[name.owner] = self.held.get(name.owner, 0) + self.is_counted(slot)

    def is_counted(self, slot: int) -> bool:
        return self.counted_date in (0, self.names[slot].trading_date)

    def count_anew(self, trading_date: int) -> None:
        """Give the whole capacity to a date that no ID has yet."""
        if self.previous_date:
            self.counted_date, self.held = trading_date, dict.fromkeys(self.held, 0)

    def find(self, owner: int, key: Key, now: Now, *, or_yesterdays: bool = False) -> int:
        """The slot of a known id; 0: it is not known."""
        slot = self.slots.get((owner, key), 0)
        if slot and not self.is_known(slot, now):
            if self._is_yesterdays(slot, now):
                return slot if or_yesterdays else 0
            self._forget(slot)
            return 0
        return slot

    def end_hold(self, owner: int, key: Key, now: Now, *, fingerprint: int) -> None:
        """Let a known ID expire if only its request's deadline holds it, and this is no repeat."""
        slot = self.find(owner, key, now)
        if not slot or self._names_live_order(slot):
            return
        name = self.names[slot]
        is_repeat = name.trading_date == self.previous_date and name.fingerprint == fingerprint
        if name.trading_date != now.trading_date and not is_repeat:
            name.enter_before_ns = 0

    def _names_live_order(self, slot: int) -> bool:
        """Whether this is the first or the present ID of a live order."""
        root = self.names[slot].root
        order = self.orders.get(root)
        return order is not None and slot in (root, order.name_slot)

    def _is_yesterdays(self, slot: int, now: Now) -> bool:
        """Return whether an expired ID is kept. A rejection with a deadline never is."""
        name = self.names[slot]
        is_refusal = name.root == slot and name.summary.status == OrdStatus.REJECTED
        if now.is_anew or (is_refusal and name.enter_before_ns):
            return False
        return 0 < self.previous_date == name.trading_date

    def _free_for_reuse(self, owner: int, key: Key) -> None:
        """Give yesterday's use of an ID another key. Its order's other IDs still need the entry."""
        if slot := self.slots.pop((owner, key), 0):
            self.names[slot].key = key[0], key[1] ^ slot
            self.slots[owner, self.names[slot].key] = slot

    def make_room(self, owner: int, ids_max: int, now: Now, count: int = 1) -> bool:
        """Expire a few old ids. Returns whether the owner may add so many: at most half of all."""
        for _ in range(_LOOKS * count):
            if self.highest:
                self.looked_at = self.looked_at % self.highest + 1
                if name := self.names.get(self.looked_at):
                    self.find(name.owner, name.key, now)  # This removes an ID that is not kept.
        more, counted = count - 1, sum(self.held.values())
        return counted + more < ids_max and 2 * (self.held.get(owner, 0) + more) < ids_max

    def add(self, owner: int, key: Key, now: Now, *, fingerprint: int, enter_before_ns: int) -> int:
        """Add an id, for which there is room. Returns its slot."""
        self._free_for_reuse(owner, key)
        if self.free:
            slot = self.free.pop()
        else:
            self.highest += 1
            slot = self.highest
        self.names[slot] = Name(
            owner, key, fingerprint, slot, now.trading_date, enter_before_ns=enter_before_ns
        )
        self._index_slot(slot)
        return slot

    def is_known(self, slot: int, now: Now) -> bool:
        """Whether an id has not expired. The first and the present id of a live order are known,
        all others for the day; a first id also until its request can enter no more, and that of a
        refusal only so long.
        """
        name = self.names[slot]
        if self._names_live_order(slot):
            return True
        if now.is_anew and name.trading_date != now.trading_date:
            return False
        if name.root == slot and name.enter_before_ns:
            may_enter = now.timestamp_ns <= name.enter_before_ns
            if may_enter or name.summary.status == OrdStatus.REJECTED:
                return may_enter
        return name.trading_date == now.trading_date

    def _forget(self, slot: int) -> None:
        name = self.names[slot]
        self.held[name.owner] -= self.is_counted(slot)
        del self.names[slot], self.slots[name.owner, name.key]
        self.free.append(slot)

    def root_of(self, order: Order) -> int:
        """The slot of an order's first id; 0: it has none."""
        return self.names[order.name_slot].root if order.name_slot else 0

    def order_of(self, slot: int) -> Order | None:
        """The live order that an id names, present id or not."""
        return self.orders.get(self.names[slot].root)

    def summary(self, slot: int) -> OrderSummary:
        """The state of the order or refusal that an id names."""
        order = self.order_of(slot)
        return order.summary() if order else self.names[self.names[slot].root].summary

    def take(self, order: Order, name: NewName) -> None:
        """Give a new order its client order id."""
        order.name_slot, order.client_order_id, order.echo = name
        self.orders[name.slot] = order

    def rename(self, order: Order, name: NewName, trading_date: int) -> None:
        """Give a live order another id, or only other text to echo."""
        order.echo = name.echo or order.echo
        if name.slot:
            self._note_use(order, trading_date)
            self.names[name.slot].root = self.names[order.name_slot].root
            order.name_slot, order.client_order_id, _echo = name

    def join(self, slot: int, root: int, summary: OrderSummary) -> None:
        """Let a cancel's id name its order; `summary`: of an order without an id."""
        if root:
            self.names[slot].root = root
        else:
            self.names[slot].summary = summary

    def refuse(self, slot: int, summary: OrderSummary) -> None:
        """Let an id name a refusal."""
        self.names[slot].summary = summary

    def root_meant_by(self, slot: int) -> int:
        """Return the root of a rejected replace's or cancel's order, or 0 if it is not stored."""
        rejected = self.names[slot]
        root = rejected.meant_root
        if root not in self.names or self.names[root].root != root:
            return 0
        summary = self.summary(root)  # The slot may have been given to another ID.
        is_same = summary.order_id == rejected.summary.order_id
        return root if is_same and summary.status != OrdStatus.REJECTED else 0

    def keep_refused(self, slot: int, asked: bytes, echo: bytes) -> None:
        """Store the terms and text of a refused new order."""
        name = self.names[slot]
        name.asked, name.echo, name.repeats_echo = asked, echo, bool(echo)

    def last(self, slot: int) -> Name | None:
        """The root entry of an order that has ended; None: it is live, or there is no slot."""
        is_over = slot and self.order_of(slot) is None
        return self.names[self.names[slot].root] if is_over else None

    def end(self, order: Order, summary: OrderSummary, today: int, *, repeats_echo: bool) -> None:
        """Store the last state of an order that has ended."""
        self._note_use(order, today)
        root = self.names[order.name_slot].root
        name = self.names[root]
        name.summary, name.last_match_id = summary, order.last_match_id
        name.client_order_id, name.echo = order.client_order_id, order.echo
        name.asked, name.repeats_echo = order.present_terms(), repeats_echo and bool(order.echo)
        del self.orders[root]

    def bust(self, root: int, *, qty: int, price: int) -> Name:
        """Subtract a busted trade from the sums of an order that has ended."""
        name = self.names[root]
        traded, value = name.summary.traded - qty, name.summary.value - qty * price
        name.summary = replace(name.summary, traded=traded, value=value)
        return name

    def mark_scale(self, instrument_id: int, quantity_scale: int) -> None:
        """Record the units of an instrument's finished orders, before the instrument's change."""
        for name in self.names.values():
            if name.summary.instrument_id == instrument_id and not name.summary.scale_mark:
                name.summary = replace(name.summary, scale_mark=quantity_scale + 1)

    def has_other_units(self, slot: int, instrument_id: int) -> bool:
        """Return whether a new order of this instrument cannot be compared with the slot's order.

        The fingerprints differ even if the orders are the same, so the new order must not enter.
        """
        if not slot:
            return False
        summary = self.names[slot].summary
        return summary.scale_mark != 0 and summary.instrument_id == instrument_id

    def _note_use(self, order: Order, trading_date: int) -> None:
        for slot in (order.name_slot, self.root_of(order)):
            self.held[self.names[slot].owner] += not self.is_counted(slot)
            self.names[slot].trading_date = trading_date
