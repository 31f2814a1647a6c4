"""Stores the limits that a risk officer has set for an account, from rule version 10 on.

Where an account inherits a default limit, the tighter of the default and the officer's value
applies. The officer's value is kept until an administrator sets that limit of that account, or
returns it to the default. A limit that is set for the account itself needs no second value, because
no default changes it.

A mask in this module has the RiskField bits, and the DayLimit bits from DAY_SHIFT on.
"""

from collections.abc import Callable
from typing import Final

from oms.messages.enums import DayLimit, RiskField
from oms.reference.state import Venue

DAY_SHIFT: Final = 9
SIZES: Final = ("max_order_qty", "max_order_value", "long_limit", "short_limit")


def _lower_unless_0(one: int, other: int) -> int:
    return min(one, other) or max(one, other)


# Maps the name of each limit value to the limit's bit in a mask, and to a function that returns the
# tighter of two such values.
_VALUES: Final[dict[str, tuple[int, Callable[[int, int], int]]]] = {
    **{name: (1 << bit, min) for bit, name in enumerate(SIZES)},
    "order_rate": (int(RiskField.ORDER_RATE), _lower_unless_0),
    "rate_for_orders": (int(RiskField.ORDER_RATE), _lower_unless_0),
    "rate_window_ns": (int(RiskField.ORDER_RATE), max),
    "duplicate_window_ns": (int(RiskField.DUPLICATES), max),
    "max_open_orders": (int(RiskField.OPEN_ORDERS), _lower_unless_0),
    "max_exposure": (int(RiskField.EXPOSURE), _lower_unless_0),
    "short_sale": (int(RiskField.SHORT_SALE), max),
    "max_loss": (DayLimit.LOSS << DAY_SHIFT, _lower_unless_0),
    "max_value": (DayLimit.VALUE << DAY_SHIFT, _lower_unless_0),
    "max_fills": (DayLimit.FILLS << DAY_SHIFT, _lower_unless_0),
    "short_collateral": (int(RiskField.SHORT_COLLATERAL), max),
}


def defaults_for(venue: Venue, account_id: int) -> dict[str, int]:
    """Return an account's default limits by name, or a risk officer's value where it is tighter."""
    values = _present(venue, 0)
    for name, value in venue.account_limits[account_id].officer.items():
        _, tighter = _VALUES[name]
        values[name] = tighter(values[name], value)
    return values


def remember(venue: Venue, account_id: int, mask: int) -> None:
    """Store the account's present values of the limits in `mask` as set by a risk officer."""
    for name, value in _present(venue, account_id).items():
        if _VALUES[name][0] & mask:
            venue.account_limits[account_id].officer[name] = value


def forget(venue: Venue, account_id: int, mask: int) -> None:
    for name, (bit, _) in _VALUES.items():
        if bit & mask:
            venue.account_limits[account_id].officer.pop(name, None)


def adopt_all(venue: Venue) -> None:
    """Store the limits that risk officers set under rule version 9, on the upgrade to version 10.

    Such a limit is recognized by being marked as inherited and yet differing from the default.
    """
    for account in venue.accounts:
        remember(venue, account.account_id, _deviating(venue, account.account_id))


def own_mask(venue: Venue, account_id: int) -> int:
    limits = venue.account_limits[account_id]
    return limits.own | limits.day.own << DAY_SHIFT


def officer_mask(venue: Venue, account_id: int) -> int:
    """Return the mask of an account's limits that a risk officer has set, in any rule version."""
    if not venue.has_rules_10:
        return _deviating(venue, account_id)
    return sum({_VALUES[name][0] for name in venue.account_limits[account_id].officer})


def digest_words(officer: dict[str, int]) -> list[int]:
    return [
        word
        for place, name in enumerate(_VALUES)
        if name in officer
        for word in (place, officer[name])
    ]


def _deviating(venue: Venue, account_id: int) -> int:
    """Return the mask of an account's limits that are inherited but differ from the defaults."""
    present, defaults = _present(venue, account_id), _present(venue, 0)
    bits = {bit for name, (bit, _) in _VALUES.items() if present[name] != defaults[name]}
    return sum(bits) & ~own_mask(venue, account_id)


def _present(venue: Venue, account_id: int) -> dict[str, int]:
    account, limits = venue.account(account_id), venue.account_limits[account_id]
    sizes = [getattr(account, name) for name in SIZES] if account else venue.default_limits
    values = (
        *sizes, limits.order_rate, limits.order_rate - limits.cancel_reserve, limits.rate_window_ns,
        limits.duplicate_window_ns, limits.max_open_orders, limits.max_exposure, limits.short_sale,
        limits.day.max_loss, limits.day.max_value, limits.day.max_fills, limits.short_collateral,
    )  # fmt: skip
    return dict(zip(_VALUES, values, strict=True))
