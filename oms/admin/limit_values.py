"""Converts the limits of oms/messages/limits/table.py from the form in which users write them.

Called by the operations and by the genesis, whose fields and keys have the same names and units.
Pure.
"""

from collections.abc import Callable, Iterable
from typing import Final

from msgspec import Meta

from oms.admin.fields import I64_MAX, U32_MAX, described
from oms.messages.limits import table
from oms.messages.limits.row import Home, Limit, Unit
from oms.messages.words import NS_PER_MS

_FLAGS: Final = {"day_loss_from_close": "--day-loss-from-close/--day-loss-from-cost"}


def limit_field(key: str) -> Meta:
    """Return the annotation of the field with which an operation sets a limit."""
    row = table.BY_KEY[key]
    text, option = table.help_of(row), key.replace("_", "-")
    if row.is_boolean:
        return described(text, flags=(_FLAGS.get(key, f"--{option}/--no-{option}"),))
    if row.unit is Unit.MONEY:
        return described(text, is_decimal=True)
    # The plan checks the ranges of durations and of the rate limit, and explains them in words.
    most = U32_MAX if row in table.OF_RATE else row.highest
    if row.unit is Unit.DURATION:
        most = I64_MAX // NS_PER_MS
    # An operation may set a size to 0, which blocks an existing account.
    return described(text, ge=0 if row.home is Home.ACCOUNT else row.least, le=most)


def stored_values(
    written: object, rows: Iterable[Limit], read_money: Callable[[str, str], int]
) -> dict[Limit, int]:
    """Return the values that an operation or a configuration has for these rows, except None.

    `read_money` receives a decimal string and its key, and returns the amount in units.
    """
    values = {}
    for row in rows:
        value: int | str | None = getattr(written, row.key)
        if isinstance(value, str):
            values[row] = read_money(value, row.key)
        elif value is not None:
            values[row] = int(not value) if row.unit is Unit.BAN else value * 10**row.digits
    return values


def by_name(values: dict[Limit, int]) -> dict[str, int]:
    """Return the values as the fields of a command."""
    return {row.name: value for row, value in values.items()}
