"""Raises the capacities of the venue's tables, and reports how full the tables are.

The compiled engine rebuilds its state to raise a capacity, which it can only do between entries.
Commands later in the same entry therefore still have the old capacities.
"""

from collections import Counter
from typing import Final

from msgspec.structs import asdict, replace

from oms.bounds import USAGE_SAMPLE
from oms.messages import records, views
from oms.messages.capacities import ceiling_of, key_of
from oms.messages.enums import LaterKind, Table
from oms.messages.reasons import RejectReason
from oms.messages.rule_versions import RULES_GROWTH
from oms.reference.admin import payment_keys
from oms.reference.admin.identity import capacities
from oms.reference.checks import risk
from oms.reference.image import digest
from oms.reference.state.state import Answer, Venue

_TABLES: Final = (Table.CLIENT_ORDER_IDS, *(t for t in Table if t is not Table.CLIENT_ORDER_IDS))
_FIELDS: Final = records.pick(LaterKind.SET_CAPACITY, *map(key_of, _TABLES))


def set_capacity(venue: Venue, record: bytes) -> Answer:
    """Raise the table capacities in a SET_CAPACITY command.

    The command is rejected if it would lower a capacity or exceed the maximum for a table.
    """
    version, values = venue.numbers.rule_version, _FIELDS.unpack(record)
    asked = {table: size for table, size in zip(_TABLES, values, strict=True) if size}
    if version < RULES_GROWTH or not asked:
        asked = {Table.CLIENT_ORDER_IDS: values[0]}
    least = sizes(venue) | {"trades_max": venue.next_trades_max or venue.trades_max} | venue.raised
    wrong = {
        key_of(table): not least[key_of(table)] <= size <= ceiling_of(table, version)
        for table, size in asked.items()
    }
    if venue.refuses(**wrong):
        return RejectReason.BAD_VALUE, values[0]
    for table, size in asked.items():
        if table is Table.CLIENT_ORDER_IDS:
            venue.capacities = replace(capacities(venue), client_order_ids_max=size)
        elif table is Table.TRADES:
            venue.next_trades_max = size if size > venue.trades_max else 0
        else:
            venue.raised[key_of(table)] = size
    return RejectReason.NONE, values[0]


def end_entry(venue: Venue) -> None:
    if venue.raised:
        venue.currencies_max = venue.raised.pop("currencies_max", venue.currencies_max)
        venue.capacities = replace(capacities(venue), **venue.raised)
        venue.raised = {}


def sizes(venue: Venue) -> dict[str, int]:
    """Return the present capacities by configuration key, or nothing before genesis."""
    if venue.capacities is None:
        return {}
    others = {"trades_max": venue.trades_max, "currencies_max": venue.currencies_max}
    return asdict(venue.capacities) | others


def usage(venue: Venue) -> list[views.TableUsage]:
    """Return the usage of each table that the venue's rule version has."""
    if venue.capacities is None:
        return []
    used, size = _used(venue), sizes(venue)
    return [
        views.TableUsage(
            table, used[table], size[key_of(table)],
            venue.next_trades_max if table is Table.TRADES else 0,
        )
        for table in Table
        if table is not Table.PAYMENT_KEYS or payment_keys.are_lasting(venue)
    ]  # fmt: skip


def _used(venue: Venue) -> dict[Table, int]:
    stops = [risk.stop_places(venue, one.instrument_id) for one in venue.instruments]
    shown = [sum(not peg.is_hidden for peg in pegs.orders.values()) for pegs in venue.pegs]
    now = venue.numbers.last_timestamp
    recent = [
        sum(now - one.at_ns < limits.duplicate_window_ns for one in limits.recent)
        for limits in venue.account_limits[1:]
    ]
    first_trade, last_trade = digest.trade_range(venue)
    return {
        Table.ORDERS: len(venue.live),
        Table.INSTRUMENTS: len(venue.instruments),
        Table.PARTICIPANTS: len(venue.participants),
        Table.ACCOUNTS: len(venue.accounts),
        Table.USERS: len(venue.users),
        Table.SESSIONS: len(venue.sessions),
        Table.POSITIONS: len(venue.positions),
        Table.DUPLICATES: max(recent, default=0),
        Table.STOPS: max((count for count, _ in stops), default=0),
        Table.TRAILING_STOPS: max((count for _, count in stops), default=0),
        Table.PEGS: sum(len(pegs.orders) for pegs in venue.pegs),
        Table.SHOWN_PEGS: max(shown, default=0),
        Table.CLIENT_ORDER_IDS: _used_ids(venue),
        Table.PAYMENT_KEYS: payment_keys.recent_count(venue),
        Table.TRADES: last_trade + 1 - first_trade,
        Table.CURRENCIES: len(venue.currencies),
    }


def _used_ids(venue: Venue) -> int:
    """Estimate from a sample how much of the table of client order IDs is in use.

    Only IDs that have not expired count, because expired ones are removed gradually. The result is
    at least twice the count of the largest owner, and at most the table's capacity.
    """
    ids, now = venue.client_order_ids, venue.now()
    stride = ids.highest // USAGE_SAMPLE + 1
    sample = [slot for slot in range(1, ids.highest + 1, stride) if slot in ids.names]
    counted = filter(ids.is_counted, sample)
    by_owner = Counter(ids.names[slot].owner for slot in counted if ids.is_known(slot, now))
    used = stride * max(by_owner.total(), 2 * max(by_owner.values(), default=0))
    return min(used, capacities(venue).client_order_ids_max)
