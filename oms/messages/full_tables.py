"""Names the engine's tables for people, and states what to do when one is full. Pure.

Rejections, the health check and `oms admin capacity` share these texts. FIX sends `rejection_text`
in Text (58), and must resend it unchanged, so new wording needs a new rule version.
"""

from typing import Final

from oms.messages.capacities import CAPACITIES
from oms.messages.enums import Table
from oms.messages.event_records import Figures
from oms.messages.link import Usage
from oms.messages.reasons import RejectReason
from oms.messages.views import TableUsage

# A table is reported as filling up from this usage on, as in the alert TableFillsUp.
WARNING_PERCENT: Final = 80
# From this usage on, a table counts as the cause of a recent rejection. The value is below 100
# because entries leave most tables again, and the usage of client order IDs is an estimate.
NEARLY_FULL_PERCENT: Final = 90
NEEDED_BY_ORDERS: Final = (
    Table.ORDERS,
    Table.POSITIONS,
    Table.DUPLICATES,
    Table.STOPS,
    Table.TRAILING_STOPS,
    Table.PEGS,
    Table.SHOWN_PEGS,
    Table.CLIENT_ORDER_IDS,
)
CONTENTS: Final[dict[Table, str]] = {
    Table.ORDERS: "open orders",
    Table.INSTRUMENTS: "instruments",
    Table.PARTICIPANTS: "participants",
    Table.ACCOUNTS: "accounts",
    Table.USERS: "users",
    Table.SESSIONS: "sessions",
    Table.POSITIONS: "positions",
    Table.DUPLICATES: "recent orders per account",
    Table.STOPS: "stop orders per instrument",
    Table.TRAILING_STOPS: "trailing stop orders per instrument",
    Table.PEGS: "pegged orders",
    Table.SHOWN_PEGS: "displayed pegged orders per instrument",
    Table.CLIENT_ORDER_IDS: "client order IDs",
    Table.PAYMENT_KEYS: "payment keys",
    Table.TRADES: "bustable trades",
    Table.CURRENCIES: "currencies",
}
_NAMING_REASONS: Final = (RejectReason.CAPACITY, RejectReason.RATE_LIMIT)


def name_of(table: Table) -> str:
    """Return the table's name in metrics and JSON, which is also the argument of `set_capacity`."""
    return table.name.lower()


def raising_command(table: Table) -> str:
    return f"`oms admin capacity --{name_of(table).replace('_', '-')} NUMBER`"


def full_table(reason: int, figures: Figures | None) -> Table | None:
    """Return the full table that caused an order's rejection, or None.

    Rejections identify the table only from rule version 11 on.
    """
    if figures is None or reason not in _NAMING_REASONS or figures.needed not in CONTENTS:
        return None
    return Table(figures.needed)


def rejection_text(table: Table, capacity: int) -> str:
    """Describe the rejection of an order because the table is full."""
    share = ", and half of that for one user" if table is Table.CLIENT_ORDER_IDS else ""
    remedy = f"ask the operator to run {raising_command(table)}"
    if CAPACITIES[table].is_freed:
        remedy = f"try again later, or {remedy}"
    return f"the table of {CONTENTS[table]} is full (maximum {capacity:,}{share}); {remedy}"


def percent_used(usage: TableUsage) -> int:
    """Return a table's usage in percent, rounded down so that only a full table has 100."""
    return usage.used * 100 // usage.capacity if usage.capacity else 0


def is_filling_up(usage: TableUsage) -> bool:
    """Return whether a table's usage has reached WARNING_PERCENT.

    The ring of trades never counts, because it is normally full and rejects nothing.
    """
    return usage.table != Table.TRADES and percent_used(usage) >= WARNING_PERCENT


def rejects_orders(usage: TableUsage, recent: Usage) -> bool:
    """Whether the table is full enough to be the cause of a recent rejection.

    The table for the duplicate check rejects with RATE_LIMIT, and the others with CAPACITY.
    """
    is_recent = recent.is_rate_limiting if usage.table == Table.DUPLICATES else recent.is_rejecting
    if not is_recent or usage.table not in NEEDED_BY_ORDERS:
        return False
    is_freed = CAPACITIES[Table(usage.table)].is_freed
    return percent_used(usage) >= (NEARLY_FULL_PERCENT if is_freed else 100)
