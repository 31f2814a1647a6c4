"""Lists each table of the engine with its configuration key and its largest allowed capacity.

From rule version 11 on, SET_CAPACITY can raise any capacity. The figure `needed` of an order's
CAPACITY rejection is then the `Table` that is full, and so is that of a RATE_LIMIT rejection for
the table DUPLICATES.
"""

from typing import Final, NamedTuple

from oms import bounds
from oms.messages.enums import Table
from oms.messages.rule_versions import RULES_GROWTH
lazy from oms.messages.admin_commands import SetCapacity

_FACTOR: Final = 16  # Most tables can be raised to this multiple of their default capacity.
_CLIENT_ORDER_IDS_MAX: Final = 1_000_000


class Capacity(NamedTuple):
    """The fixed properties of one of the engine's tables. `ceiling` is its largest capacity."""

    ceiling: int
    # Whether entries leave the table again, so that a full table can recover without an operator.
    is_freed: bool
    # Whether the capacity also limits the work that one log entry can cause.
    bounds_work: bool = False


CAPACITIES: Final[dict[Table, Capacity]] = {
    Table.ORDERS: Capacity(bounds.HARD_ORDERS_MAX, is_freed=True),
    Table.INSTRUMENTS: Capacity(bounds.INSTRUMENTS_MAX * _FACTOR, is_freed=False),
    Table.PARTICIPANTS: Capacity(bounds.PARTICIPANTS_MAX * _FACTOR, is_freed=False),
    Table.ACCOUNTS: Capacity(bounds.ACCOUNTS_MAX * _FACTOR, is_freed=False),
    Table.USERS: Capacity(bounds.USERS_MAX * _FACTOR, is_freed=False),
    Table.SESSIONS: Capacity(bounds.SESSIONS_MAX * _FACTOR, is_freed=False),
    Table.POSITIONS: Capacity(bounds.HARD_POSITIONS_MAX, is_freed=False),
    Table.DUPLICATES: Capacity(bounds.DUPLICATES_MAX * _FACTOR, is_freed=True, bounds_work=True),
    Table.STOPS: Capacity(bounds.HARD_STOPS_MAX, is_freed=True, bounds_work=True),
    Table.TRAILING_STOPS: Capacity(bounds.HARD_TRAILING_STOPS_MAX, is_freed=True, bounds_work=True),
    Table.PEGS: Capacity(bounds.HARD_PEGS_MAX, is_freed=True, bounds_work=True),
    Table.SHOWN_PEGS: Capacity(bounds.HARD_SHOWN_PEGS_MAX, is_freed=True, bounds_work=True),
    Table.CLIENT_ORDER_IDS: Capacity(_CLIENT_ORDER_IDS_MAX * _FACTOR, is_freed=True),
    Table.PAYMENT_KEYS: Capacity(bounds.HARD_PAYMENT_KEYS_MAX, is_freed=True),
    Table.TRADES: Capacity(bounds.TRADES_MAX, is_freed=True),
    Table.CURRENCIES: Capacity(bounds.CURRENCIES_MAX, is_freed=False),
}


def key_of(table: Table) -> str:
    """Return the configuration key of a table's capacity, such as `orders_max`.

    The key is also the name of the field in GENESIS and SET_CAPACITY.
    """
    return f"{table.name.lower()}_max"


def raises_only_client_order_ids(command: SetCapacity) -> bool:
    """Return whether the command raises no capacity other than that of the client order IDs.

    Every rule version can apply such a command, and it needs no rebuild of the state.
    """
    others = (table for table in Table if table is not Table.CLIENT_ORDER_IDS)
    return not any(getattr(command, key_of(table)) for table in others)


def ceiling_of(table: Table, rule_version: int) -> int:
    if table is Table.POSITIONS and rule_version < RULES_GROWTH:
        return bounds.POSITIONS_MAX * _FACTOR
    return CAPACITIES[table].ceiling
