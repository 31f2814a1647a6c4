"""Declares each limit and setting of an account, one row for each value.

Both engines, the operations, the configuration, the REST API, the reports and the reset of a test
venue read this table. Run `make reference` after a change (docs/extending.md, Add a risk check).
Rows are only appended, because snapshots and digests identify a value by its position.
"""

from collections.abc import Sequence
from typing import Final

from oms.bounds import ORDER_RATE_MAX
from oms.messages import rule_versions
from oms.messages.enums import DayLimit, DaySetting
from oms.messages.limits.row import I64_MAX, Home, Limit, Measure, Tighter, Unit, mask_of

# fmt: off
# These rows have fixed places in the records, the views and the snapshots.
FIXED: Final = (
    Limit(
        "max_order_qty", 1 << 0, Unit.QUANTITY, Tighter.LOWER,
        "The maximum quantity of one order.",
        default=1_000_000, home=Home.ACCOUNT, least=1,
    ),
    Limit(
        "max_order_value", 1 << 1, Unit.MONEY, Tighter.LOWER,
        "The maximum value of one order.",
        default="1000000000", home=Home.ACCOUNT,
    ),
    Limit(
        "long_limit", 1 << 2, Unit.QUANTITY, Tighter.LOWER,
        "The maximum long position in each instrument.",
        default=1 << 40, home=Home.ACCOUNT,
    ),
    Limit(
        "short_limit", 1 << 3, Unit.QUANTITY, Tighter.LOWER,
        "The maximum short position in each instrument. 0 allows no short position.",
        home=Home.ACCOUNT,
    ),
    Limit(
        "order_rate", 1 << 4, Unit.COUNT, Tighter.LOWER_UNLESS_0,
        "The rate limit, in requests per rate window.",
        most=ORDER_RATE_MAX, is_of_sessions=True, is_account_key=False,
    ),
    # For a risk officer, the engines compare and store the rate without this reserve.
    Limit(
        "cancel_reserve", 1 << 4, Unit.COUNT, Tighter.LOWER_UNLESS_0,
        "How many requests of the rate limit are reserved for cancels. The cancel of an open order"
        " is accepted even without a reserve.",
        flag="ORDER_RATE", is_of_sessions=True, is_account_key=False,
    ),
    Limit(
        "rate_window_ns", 1 << 4, Unit.DURATION, Tighter.HIGHER,
        "The length of the rate window, in milliseconds.",
        default=1_000, flag="ORDER_RATE", least=1, is_of_sessions=True, is_account_key=False,
    ),
    Limit(
        "duplicate_window_ns", 1 << 5, Unit.DURATION, Tighter.HIGHER,
        "An order that repeats another within this many milliseconds is rejected.",
        flag="DUPLICATES", is_account_key=False,
    ),
    Limit(
        "max_open_orders", 1 << 6, Unit.COUNT, Tighter.LOWER_UNLESS_0,
        "The maximum number of open orders.",
        flag="OPEN_ORDERS", is_of_sessions=True, is_account_key=False,
    ),
    Limit(
        "max_exposure", 1 << 7, Unit.MONEY, Tighter.LOWER_UNLESS_0,
        "The maximum total value of open orders, in the venue's first currency.",
        flag="EXPOSURE", is_account_key=False,
    ),
    Limit(
        "short_sale", 1 << 8, Unit.BAN, Tighter.HIGHER,
        "Whether short sales are allowed, within the account's short position limit.",
        is_account_key=False,
    ),
    Limit(
        "max_day_loss", DayLimit.LOSS.value, Unit.MONEY, Tighter.LOWER_UNLESS_0,
        "The daily limit on realized loss plus fees, in the venue's first currency.",
        since=rule_versions.RULES_LINKS, home=Home.DAY,
    ),
    Limit(
        "max_day_value", DayLimit.VALUE.value, Unit.MONEY, Tighter.LOWER_UNLESS_0,
        "The daily limit on the value of all fills, in the venue's first currency.",
        since=rule_versions.RULES_LINKS, home=Home.DAY,
    ),
    Limit(
        "max_day_fills", DayLimit.FILLS.value, Unit.COUNT, Tighter.LOWER_UNLESS_0,
        "The daily limit on the number of fills.",
        since=rule_versions.RULES_LINKS, home=Home.DAY, most=I64_MAX,
    ),
    Limit(
        "day_loss_from_close", DaySetting.LOSS_FROM_CLOSE.value, Unit.SWITCH, Tighter.NEITHER,
        "Whether the daily loss is measured from the previous close, and not from the cost of the"
        " shares.",
        since=rule_versions.RULES_GUARANTEES, default=True, home=Home.DAY,
    ),
    Limit(
        "short_collateral", 1 << 13, Unit.SWITCH, Tighter.HIGHER,
        "Whether a short sale uses buying power, and its proceeds stay reserved. It cannot change"
        " while the account has open orders.",
        since=rule_versions.RULES_SHORT_COLLATERAL, default=True,
    ),
)
# Each of these rows is appended to the records and views. Snapshots and digests contain its value
# only where that is not 0, so they do not change for a venue that does not use the limit.
APPENDED: Final[tuple[Limit, ...]] = (
    # A new limit belongs above this line (docs/extending.md).
)
# fmt: on
# SET_RISK has room for two appended limits, both in its masks of 16 bits and in its record.
_FREE_BITS: Final = (1 << 14, 1 << 15)


def check_appended(rows: Sequence[Limit]) -> None:
    """Raise ValueError for an appended row that the engines or the other readers cannot serve."""
    if tuple(row.bit for row in rows) != _FREE_BITS[: len(rows)]:
        raise ValueError("appended limits take the bits 1 << 14 and 1 << 15, in this order")
    names = [row.name for row in (*FIXED, *rows)]
    for row in rows:
        requirements = {
            "a name of its own": names.count(row.name) == 1,
            "an unreleased rule version in `since`": (
                max(one.since for one in FIXED) < row.since <= rule_versions.RULES_KNOWN
            ),
            "Tighter.LOWER_UNLESS_0 or Tighter.HIGHER, because 0 turns it off": (
                row.tighter in (Tighter.LOWER_UNLESS_0, Tighter.HIGHER)
            ),
            "a `measure`, and a `reason` unless the measure is Measure.OTHER": (
                row.measure is Measure.OTHER or bool(row.measure and row.reason)
            ),
            "Home.LIMITS, without sessions": row.home is Home.LIMITS and not row.is_of_sessions,
            "Unit.SWITCH instead of Unit.BAN": row.unit is not Unit.BAN,
            "the suffix _ns if and only if it is a duration": (
                row.name.endswith("_ns") == (row.unit is Unit.DURATION)
            ),
        }
        if missing := [text for text, is_met in requirements.items() if not is_met]:
            raise ValueError(f"the limit {row.name} requires {missing[0]}")


check_appended(APPENDED)

LIMITS: Final = (*FIXED, *APPENDED)
BY_NAME: Final = {row.name: row for row in LIMITS}
BY_KEY: Final = {row.key: row for row in LIMITS}
OF_SET_RISK: Final = tuple(row for row in LIMITS if row.home is not Home.DAY)
OF_SESSIONS: Final = tuple(row for row in LIMITS if row.is_of_sessions)
IN_ACCOUNT: Final = tuple(row for row in LIMITS if row.home is Home.ACCOUNT)
IN_LIMITS: Final = tuple(row for row in LIMITS if row.home is Home.LIMITS)
IN_DAY: Final = tuple(row for row in LIMITS if row.home is Home.DAY)
# The three values of the rate limit are validated, set and compared together.
OF_RATE: Final = tuple(row for row in LIMITS if row.bit == BY_NAME["order_rate"].bit)
# A risk officer can set these values. Their positions here are stored in digests.
OF_OFFICERS: Final = tuple(row for row in LIMITS if row.tighter is not Tighter.NEITHER)


def known_mask(rule_version: int) -> int:
    """Return the bits that SET_RISK accepts for an account under this rule version."""
    return mask_of(row for row in OF_SET_RISK if row.since <= rule_version)


def help_of(row: Limit) -> str:
    """Return the description for a user who sets the value."""
    parts = [row.description]
    if row.unit is Unit.QUANTITY:
        parts.append(
            "The limit counts shares, or the smallest unit of an instrument that has fractional"
            " quantities."
        )
    is_part_of_rate = row in OF_RATE[1:]
    if not (row.is_boolean or row.tighter is Tighter.LOWER or is_part_of_rate):
        parts.append("0 means no limit.")
    return " ".join(parts)
