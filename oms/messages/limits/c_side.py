"""Generates the engine's declarations for the table of limits.

Called by oms/messages/c_side.py, which puts them into `vocabulary.pxd`. They are the masks, the
struct `Limits`, and the functions that name each of its values. A `place` is the position of a row
in `table.OF_OFFICERS`, and indexes an array of `LIMIT_VALUES` values.
"""

from collections.abc import Callable, Iterable
from typing import Final

from oms.messages.limits import table
from oms.messages.limits.row import DAY_SHIFT, Home, Limit, Tighter, Unit, mask_of
from oms.messages.reasons import RejectReason
from oms.messages.rule_versions import RULES_OLDEST

# A snapshot contains these fields as raw bytes, so their layout must never change.
_FIXED_FIELDS: Final = """\
    int64_t max_exposure
    int64_t duplicate_window_ns
    int64_t rate_window_ns
    int64_t used_ns  # The time at which the next two fields were computed.
    int64_t used_orders
    int64_t used_cancels
    uint32_t max_open_orders
    uint32_t order_rate
    uint32_t cancel_reserve
    uint32_t first  # The index of the oldest order in the account's ring of recent orders.
    uint32_t count  # The number of recent orders.
    uint16_t own  # The RISK bits of the limits that do not follow the default.
    uint8_t short_sale
    uint8_t short_collateral"""
_FIXED_BYTES: Final = 72
_PLACES: Final = {row: place for place, row in enumerate(table.OF_OFFICERS)}


def numbers() -> dict[str, int]:
    """Return the constants by name."""
    return {
        **{f"RISK_{row.flag_name}": row.bit for row in table.OF_SET_RISK},
        **{f"AT_{row.name.upper()}": place for row, place in _PLACES.items()},
        **{f"TIGHTER_{one.name}": one.value for one in Tighter},
        "AT_APPENDED": len(_PLACES) - len(table.APPENDED),
        "LIMIT_VALUES": len(_PLACES),
        "LIMITS_FIXED_BYTES": _FIXED_BYTES,
        "LIMITS_OF_ACCOUNTS": mask_of(table.OF_SET_RISK),
        "LIMITS_OF_SESSIONS": mask_of(table.OF_SESSIONS),
        "LIMITS_OF_SET_LIMITS": mask_of(table.IN_ACCOUNT),
        "LIMITS_OF_QUANTITIES": mask_of(row for row in _PLACES if row.unit is Unit.QUANTITY),
        "LIMITS_OF_SWITCHES": mask_of(row for row in _PLACES if row.unit is Unit.SWITCH),
        "DAY_SHIFT": DAY_SHIFT,
        "OFFICER_MASK_ALL": sum({row.officer_bit for row in _PLACES}),
    }


def declarations() -> list[str]:
    """Return the lines of the struct and the functions. They follow those of `RiskRecord`."""
    appended = [f"    int64_t {row.name}" for row in table.APPENDED]
    return ["cdef struct Limits:", _FIXED_FIELDS, *appended, "", *_columns(), *_copies(), *_tests()]


def _columns() -> list[str]:
    """Declare the functions that read the columns of the table."""
    later = [row for row in table.OF_SET_RISK if row.since > RULES_OLDEST]
    measured = [row for row in _PLACES if row.reason]
    for row in measured:
        if row.reason not in RejectReason.__members__:
            raise ValueError(f"the limit {row.name}: reasons.py has no reason {row.reason}")
    return [
        *_column("uint64_t bit_of_value", lambda row: row.officer_bit),
        *_column("uint64_t highest_value", lambda row: f"{row.highest}ULL"),
        *_column("uint32_t tighter_of", lambda row: f"TIGHTER_{row.tighter.name}"),
        *_function(
            "uint32_t known_limits(uint32_t version)",
            ["cdef uint32_t known = LIMITS_OF_ACCOUNTS"],
            *((f"if version < {row.since}:", f"    known -= {row.bit}") for row in later),
            ["return known"],
        ),
        *_function(
            "uint32_t place_of_reason(uint8_t reason)",
            *(
                (f"if reason == REJECT_{row.reason}:", f"    return {_PLACES[row]}")
                for row in measured
            ),
            ["return LIMIT_VALUES"],
        ),
    ]


def _copies() -> list[str]:
    """Declare the functions that copy the values of a `Limits`, and never their usage."""
    rows = table.IN_LIMITS
    return [
        *_function(
            "void copy_limits(Limits* target, uint32_t fields, const Limits* source)",
            *(
                (f"if fields & {row.bit}:", f"    target.{row.name} = source.{row.name}")
                for row in rows
            ),
        ),
        *_function(
            "void limits_from_record(Limits* limits, const RiskRecord* record)",
            (f"limits.{row.name} = record.{row.name}" for row in rows),
        ),
        *_function(
            "void limits_from_values(Limits* limits, const int64_t* values)",
            (f"limits.{row.name} = values[{_PLACES[row]}]" for row in rows),
        ),
        *_function(
            "void values_from_limits(int64_t* values, const Limits* limits)",
            (
                f"values[{place}] = " + (f"limits.{row.name}" if row.home is Home.LIMITS else "0")
                for row, place in _PLACES.items()
            ),
        ),
    ]


def _tests() -> list[str]:
    """Declare the functions that test all values except those of the rate limit."""
    rows = [row for row in table.IN_LIMITS if row not in table.OF_RATE]
    return [
        *_function(
            "bint has_limit_besides_rate(const Limits* limits)",
            *((f"if limits.{row.name}:", "    return True") for row in rows),
            ["return False"],
        ),
        *_function(
            "const void* value_out_of_range(const RiskRecord* record)",
            *((f"if {_is_out_of_range(row)}:", f"    return &record.{row.name}") for row in rows),
            ["return NULL"],
        ),
    ]


def _is_out_of_range(row: Limit) -> str:
    """A later limit is checked only if it is selected, because older logs may have any bytes."""
    test = f"<uint64_t>record.{row.name} > highest_value({_PLACES[row]})"
    return test if row.since == RULES_OLDEST else f"record.fields & {row.bit} and {test}"


def _column(head: str, cell: Callable[[Limit], int | str]) -> list[str]:
    cases = [
        (f"{'elif' if place else 'if'} place == {place}:", f"    return {cell(row)}")
        for row, place in _PLACES.items()
    ]
    return _function(f"{head}(uint32_t place)", *cases, ["return 0"])


def _function(head: str, *parts: Iterable[str]) -> list[str]:
    name, _, parameters = head.partition("(")
    body = [f"    {line}" for part in parts for line in part]
    return [f"cdef inline {name}(", f"    {parameters[:-1]}", ") noexcept nogil:", *body, ""]
