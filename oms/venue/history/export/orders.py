"""Turns the events of a piece into rows of orders and fills, without a Python step for each event.

An ordinary order is a limit or market order that is only accepted, replaced, executed and canceled.
Its row consists of sums over its events, and of fields of its latest ones. `general.py` gets the
events of all other orders.

A version of an order is its row from an earlier piece, or the event that accepts or replaces it. An
owner is an order's position in the piece's table, which has the live orders and then the new ones.
"""

from typing import Final

import numpy as np
import numpy.typing as npt

from oms.bounds import EVENT_BYTES
from oms.messages import kept_terms
from oms.messages.enums import (
    CommandKind,
    EventFlag,
    EventKind,
    LaterKind,
    NameRole,
    OrdStatus,
    OrdType,
    Side,
)
from oms.messages.event_dtype import numpy_layout
from oms.messages.event_records import PLACES
from oms.messages.order import BUSTED, CANCELED, EXECUTED, EXPIRED, OVER, REPLACED, RESTATED
from oms.venue.history.export.general import GeneralOrders
from oms.venue.history.export.pieces import Piece
from oms.venue.history.export.rows import (
    FILL,
    FIRST_CANCEL_REASON,
    FROM_ORDER,
    ORDER,
    Texts,
    factors,
)
from oms.venue.history.export.spill import Rows, Spill
from oms.venue.history.parties import capacity_name

Places = npt.NDArray[np.intp]
Mask = npt.NDArray[np.bool_]

# The fields of all kinds of records. IDs fit into signed numbers, which numpy can mix with others.
RECORD: Final = numpy_layout(
    {name: (at, code.replace("Q", "q")) for name, (at, code) in PLACES.items()}, EVENT_BYTES
)
_ACCEPTED: Final = int(EventKind.ORDER_ACCEPTED)
_REJECTED: Final = int(EventKind.ORDER_REJECTED)
_HAS_NAME: Final = int(EventFlag.HAS_NAME)
_NOBODY: Final = -1
# These commands can change a name in the reports.
_RENAMES: Final = (CommandKind.ADD_CURRENCY, LaterKind.SET_ISIN)


def _lookup(*codes: int) -> Mask:
    """A table that tells for each value of a byte whether it is one of the codes."""
    return np.isin(np.arange(256), codes)


_CHANGES_ROW: Final = _lookup(_ACCEPTED, REPLACED, CANCELED, EXECUTED, RESTATED, BUSTED, _REJECTED)
_IS_UNUSUAL: Final = _lookup(RESTATED, BUSTED, _REJECTED)
_IS_ORDINARY_TYPE: Final = _lookup(OrdType.LIMIT, OrdType.MARKET)
_IS_EXPIRY: Final = _lookup(*EXPIRED)
_IS_OVER: Final = _lookup(*OVER)


class _Events:
    """The events of a piece that can change an order's row, in the log's order."""

    def __init__(self, piece: Piece, day: int) -> None:
        self.records = np.frombuffer(piece.events, RECORD)
        kinds = self.records["kind"].copy()
        self.places = np.flatnonzero(_CHANGES_ROW[kinds])
        self.kinds = kinds[self.places]
        self.day_starts = np.flatnonzero(kinds == EventKind.DAY_STARTED.value)
        self.day_ends = np.flatnonzero(kinds == EventKind.DAY_ENDED.value)
        changes = np.flatnonzero(kinds == EventKind.DIRECTORY_CHANGED.value)
        renames = changes[np.isin(self.records["qty"][changes], _RENAMES)]
        self.rename_days = day + np.searchsorted(self.day_ends, renames)
        self.days = day + np.searchsorted(self.day_ends, self.places)
        self.entries = np.flatnonzero((self.kinds == _ACCEPTED) | (self.kinds == REPLACED))

    def field(self, name: str, chosen: Places) -> npt.NDArray[np.int64]:
        """A field of the chosen events."""
        return self.records[name][self.places[chosen]].astype(np.int64, copy=False)

    def of_kind(self, kind: int) -> Places:
        return np.flatnonzero(self.kinds == kind)


class Orders:
    """Follows all orders of a log, and writes the rows of fills and of ended orders to spills.

    An order that has ended is written again after a bust. Its last row is the valid one.
    """

    def __init__(self, ended: Spill, fills: Spill) -> None:
        self.live: Rows = np.empty(0, ORDER)
        self.dates = [0]  # The trading date of each day. It is 0 until the day has started.
        self.end_seqs: list[int] = []  # The last event of each day that has ended.
        self.busted_fills: dict[int, int] = {}  # The day of each bust, by its fill's event_seq.
        self.changed_day = self.renamed_day = 0  # The last day that changed an order, or a name.
        self.texts = Texts()
        self._capacities = np.array([self.texts[capacity_name(code)] for code in range(256)])
        self._ended = ended
        self._fills = fills
        self._general = GeneralOrders(self.texts)

    def apply(self, piece: Piece) -> None:
        events = _Events(piece, len(self.dates) - 1)
        self._note_dates(events)
        if not len(events.places):
            return
        self.changed_day = int(events.days[-1])
        table = _with_new_orders(self.live, events, piece, self._capacities)
        owners = _owners(self.live, events)
        fills = _fill_rows(table, events, owners)
        busts = self._busted_orders(events, fills)
        busted = np.array(sorted(set(busts.values())), np.int64)

        is_general = table["is_general"].astype(bool) | np.isin(table["first_seq"], busted)
        is_unusual = _unusual_events(table, events, owners)
        is_general[owners[is_unusual & (owners != _NOBODY)]] = True
        goes_general = np.append(is_general, values=True)[owners]  # _NOBODY selects the last item.
        _sum_up(table, events, np.flatnonzero(~goes_general), owners)

        is_moved = np.isin(table["first_seq"], busted)
        is_moved[owners[goes_general & (owners != _NOBODY)]] = True
        if goes_general.any():
            ended = np.setdiff1d(busted, table["first_seq"]).tolist()
            earlier = _joined(
                self.live.compress(is_moved[: len(self.live)]),
                *(self._ended.with_key(first_seq)[-1:].copy() for first_seq in ended),
            )
            places, days = events.places[goes_general].tolist(), events.days[goes_general].tolist()
            moved = self._general.apply(piece, earlier, zip(places, days, strict=True), busts)
            self._general.identify(fills)
            table = _joined(table.compress(~is_moved), moved)
        self._fills.add(fills)
        is_over = _IS_OVER[table["status"]]
        self._ended.add(table.compress(is_over))
        self.live = table.compress(~is_over)

    def _note_dates(self, events: _Events) -> None:
        days = len(self.dates) - 1 + np.searchsorted(events.day_ends, events.day_starts)
        self.dates += [0] * len(events.day_ends)
        self.end_seqs += events.records["event_seq"][events.day_ends].tolist()
        self.renamed_day = int(events.rename_days.max(initial=self.renamed_day))
        for day, date in zip(days, events.records["trading_date"][events.day_starts], strict=True):
            self.dates[day] = int(date)

    def _busted_orders(self, events: _Events, new_fills: Rows) -> dict[int, int]:
        """Mark the busted fills. Returns their orders' first_seq, by the place of the bust."""
        orders = {}
        for bust in events.of_kind(BUSTED):
            place = int(events.places[bust])
            event = events.records[place]
            fills = new_fills.compress(new_fills["match_id"] == event["match_id"])
            if not len(fills):
                fills = self._fills.with_key(int(event["match_id"]))
            (fill,) = fills.compress((fills["side"] == Side.BUY) == (event["side"] == Side.BUY))
            self.busted_fills[int(fill["event_seq"])] = int(events.days[bust])
            orders[place] = int(fill["first_seq"])
        return orders


def _joined(*tables: Rows) -> Rows:
    """Concatenate orders as bytes, which is much faster than field by field."""
    return np.concatenate([table.view(np.uint8) for table in tables]).view(ORDER)


def _with_new_orders(live: Rows, events: _Events, piece: Piece, capacities: Places) -> Rows:
    """Append a row for each accepted order, with the fields that a replace does not change."""
    accepted = events.of_kind(_ACCEPTED)
    table = np.zeros(len(live) + len(accepted), ORDER)
    table[: len(live)].view(np.uint8)[:] = live.view(np.uint8)
    new = table[len(live) :]
    records = events.records.take(events.places[accepted])
    for name in ("account_id", "instrument_id", "side"):
        new[name] = records[name]
    new["first_seq"], new["entered_ns"] = records["event_seq"], records["timestamp_ns"]
    new["is_named"] = records["flags"] & _HAS_NAME != 0
    new["day"], new["capacity"] = events.days[accepted], capacities[records["capacity"]]
    if len(accepted):
        instruments = sorted(piece.scales)
        scales = np.array([piece.scales[one] for one in instruments], np.uint8)
        new["price_scale"], new["quantity_scale"] = scales[
            np.searchsorted(instruments, records["instrument_id"])
        ].T
    return table


def _owners(live: Rows, events: _Events) -> Places:
    """The owner of each event. That of a rejection, or of a bust, can be _NOBODY."""
    is_first = np.append(np.ones(len(live), bool), events.kinds[events.entries] == _ACCEPTED)
    if not len(is_first):
        return np.full(len(events.places), _NOBODY)
    ids = np.append(live["order_id"], events.field("order_id", events.entries))
    by_id = np.argsort(ids, kind="stable")
    event_ids = events.records["order_id"][events.places]
    # For each event, this is the first version that has its order_id.
    versions = by_id[np.searchsorted(ids[by_id], event_ids).clip(max=len(ids) - 1)]

    roots = np.arange(len(ids))
    replaces = np.flatnonzero(~is_first)
    if len(replaces):
        same_id = versions[events.entries[replaces - len(live)]]
        roots[replaces] = np.where(same_id < replaces, same_id, _replaced(live, events, replaces))
        while not np.array_equal(further := roots[roots], roots):
            roots = further
    owners = np.where(is_first, np.cumsum(is_first) - 1, _NOBODY)[roots]
    return np.where(ids[versions] == event_ids, owners[versions], _NOBODY)


def _replaced(live: Rows, events: _Events, replaces: Places) -> Places:
    """For each replace, the latest earlier version that has the number to which it refers."""
    sessions = np.append(live["session_id"], events.field("session_id", events.entries))
    numbers = np.append(live["user_ref_num"], events.field("user_ref_num", events.entries))
    meant = events.field("orig_user_ref_num", events.entries[replaces - len(live)])
    keys = np.append(sessions << 32 | numbers, sessions[replaces] << 32 | meant)
    _, ranks = np.unique(keys, return_inverse=True)
    count = len(sessions)
    # An order of today can have the number of an older one, so the live orders go by their IDs.
    by_age = np.append(np.argsort(live["order_id"]), np.arange(len(live), count))
    ordered = np.sort(ranks[by_age] * count + np.arange(count))
    before = np.searchsorted(ordered, ranks[count:] * count + replaces) - 1
    found_ranks, ages = np.divmod(ordered[before], count)
    return np.where((before >= 0) & (found_ranks == ranks[count:]), by_age[ages], replaces)


def _fill_rows(table: Rows, events: _Events, owners: Places) -> Rows:
    executed = events.of_kind(EXECUTED)
    executed = executed[owners[executed] != _NOBODY]
    records, orders = events.records.take(events.places[executed]), owners[executed]
    fills = np.zeros(len(executed), FILL)
    for name in ("event_seq", "match_id", "fee", "account_id", "instrument_id", "side"):
        fills[name] = records[name]
    fills["time_ns"], fills["liquidity"] = records["timestamp_ns"], records["reason"]
    fills["first_seq"], fills["day"] = table["first_seq"][orders], events.days[executed]
    fills["price"] = records["price"] * factors(table["price_scale"][orders])
    fills["qty"] = records["qty"] * factors(table["quantity_scale"][orders])
    fills["value"] = records["price"] * records["qty"]
    for name in FROM_ORDER:
        fills[name] = table[name][orders]
    _identify_by_entries(fills, events, owners, executed)
    return fills


def _identify_by_entries(fills: Rows, events: _Events, owners: Places, executed: Places) -> None:
    """Give each fill the IDs of its order's latest earlier entry, if the piece has that entry."""
    if not len(events.entries):
        return
    count = len(events.places)
    keys = np.sort(owners[events.entries] * count + events.entries)
    before = np.searchsorted(keys, owners[executed] * count + executed) - 1
    entry_owners, entries = np.divmod(keys[before], count)
    found = np.flatnonzero((before >= 0) & (entry_owners == owners[executed]))
    places = events.places[entries[found]]
    for name in ("order_id", "session_id"):
        fills[name][found] = events.records[name][places]
    fills["client_order_id"][found] = _client_order_ids(events.records, places)


def _client_order_ids(records: Rows, places: Places) -> npt.NDArray[np.bytes_]:
    """The client order IDs of the entries of ordinary orders."""
    ids: npt.NDArray[np.bytes_] = records["cl_ord_id"][places].astype(ORDER["client_order_id"])
    named = np.flatnonzero(records["flags"][places] & _HAS_NAME)
    ids[named] = records["client_order_id"][_name_places(records, places[named])]
    return ids


def _unusual_events(table: Rows, events: _Events, owners: Places) -> Mask:
    """Mark the events that take an order to the general code."""
    records, places = events.records, events.places[events.entries]
    flags = records["flags"][places]
    has_name = flags & _HAS_NAME != 0
    is_unusual = ~_IS_ORDINARY_TYPE[records["ord_type"][places]]
    is_unusual |= flags & EventFlag.LIVE.value == 0
    is_unusual |= has_name != table["is_named"][owners[events.entries]]

    with_terms = np.flatnonzero(flags & EventFlag.HAS_TERMS.value)
    for term in ("stop_price", "trail", "display_qty", "link_bits"):
        is_unusual[with_terms] |= records[term][places[with_terms] - 1] != 0

    names = _name_places(records, places[has_name])
    has_own_id = records["role"][names] == NameRole.OWN.value
    is_unusual[has_name] |= ~has_own_id | (records["client_order_id"][names] == b"")

    is_echo = (records["kind"] == EventKind.ORDER_NAME.value) & (
        records["role"] == NameRole.ECHO.value
    )
    echoes = np.flatnonzero(is_echo)
    echoes = echoes[~np.strings.startswith(records["client_order_id"][echoes], kept_terms.BEGINS)]
    has_echo = np.searchsorted(echoes, names) < np.searchsorted(echoes, places[has_name])
    is_unusual[has_name] |= has_echo  # Another protocol's text can contain parties.

    marks: Mask = _IS_UNUSUAL[events.kinds]
    marks[events.entries] = is_unusual
    return marks


def _name_places(records: Rows, places: Places) -> Places:
    """The first of the records before an event has its order's client order ID."""
    first: Places = places - records["lead_count"][places]
    return first


def _sum_up(table: Rows, events: _Events, chosen: Places, owners: Places) -> None:
    """Apply the chosen events, which are all those of some ordinary orders, to the table."""
    kinds, owners = events.kinds[chosen], owners[chosen]
    unit = factors(table["quantity_scale"])

    def add(name: str, orders: Places, amounts: npt.NDArray[np.int64]) -> None:
        sums = table[name].copy()  # numpy is fast only with a contiguous array.
        np.add.at(sums, orders, amounts)
        table[name] = sums

    def latest(among: Mask) -> tuple[Places, Rows, Places]:
        """The orders that have such events, and the record and place of the last one of each."""
        last = np.full(len(table), _NOBODY)
        np.maximum.at(last, owners[among], events.places[chosen[among]])
        orders = np.flatnonzero(last != _NOBODY)
        return orders, events.records.take(last[orders]), last[orders]

    executed, orders = chosen[kinds == EXECUTED], owners[kinds == EXECUTED]
    quantities = events.field("qty", executed)
    add("filled", orders, quantities * unit[orders])
    add("value", orders, quantities * events.field("price", executed))
    add("fee", orders, events.field("fee", executed))
    canceled, orders = chosen[kinds == CANCELED], owners[kinds == CANCELED]
    add("canceled", orders, events.field("qty", canceled) * unit[orders])

    orders, records, places = latest((kinds == _ACCEPTED) | (kinds == REPLACED))
    for name in ("order_id", "session_id", "user_ref_num", "ord_type", "time_in_force"):
        table[name][orders] = records[name]
    limits = np.where(records["ord_type"] == OrdType.LIMIT.value, records["price"], 0)
    table["price"][orders] = limits * factors(table["price_scale"][orders])
    table["client_order_id"][orders] = _client_order_ids(events.records, places)

    orders, records, _ = latest(np.ones(len(chosen), bool))
    kinds, reasons = records["kind"].copy(), records["reason"].astype(np.uint16)
    is_entry = (kinds == _ACCEPTED) | (kinds == REPLACED)
    leaves = np.where(is_entry, records["qty"], records["leaves_qty"])
    is_canceled = (kinds == CANCELED) & (leaves == 0)
    statuses = {
        OrdStatus.EXPIRED: is_canceled & _IS_EXPIRY[reasons],
        OrdStatus.CANCELED: is_canceled,
        OrdStatus.FILLED: leaves == 0,
        OrdStatus.PARTIALLY_FILLED: table["filled"][orders] > 0,
    }
    table["status"][orders] = np.select([*statuses.values()], [*statuses], OrdStatus.NEW)
    table["reason"][orders] = np.where(is_canceled, reasons + FIRST_CANCEL_REASON, 0)
    table["open"][orders] = leaves * unit[orders]
    table["changed_ns"][orders] = records["timestamp_ns"]
    table["last_seq"][orders] = records["event_seq"]
