"""Stores the limits that a risk officer has set for an account, from rule version 10 on.

Where an account inherits a default limit, the tighter of the default and the officer's value
applies. The officer's value is kept until an administrator sets that limit of that account, or
returns it to the default. A limit that is set for the account itself needs no second value, because
no default changes it.

A mask in this module has the RiskField bits, and the DayLimit bits from DAY_SHIFT on.
"""

from typing import Final

from oms.messages.limits import table
from oms.messages.limits.row import DAY_SHIFT, Home, Limit
from oms.reference.state.state import Venue

SIZES: Final = tuple(row.name for row in table.IN_ACCOUNT)


def _stored_name(row: Limit) -> str:
    """Return the key in `Limits.officer`. A daily limit has the name of its `DayLimits` field."""
    if row.home is Home.DAY:
        return row.name.replace("_day_", "_")
    return "rate_for_orders" if row.name == "cancel_reserve" else row.name


_ROWS: Final = {_stored_name(row): row for row in table.OF_OFFICERS}


def defaults_for(venue: Venue, account_id: int) -> dict[str, int]:
    """Return an account's default limits by name, or a risk officer's value where it is tighter."""
    values = _present(venue, 0)
    for name, value in venue.account_limits[account_id].officer.items():
        values[name] = _ROWS[name].tighter.of(values[name], value)
    return values


def remember(venue: Venue, account_id: int, mask: int) -> None:
    """Store the account's present values of the limits in `mask` as set by a risk officer."""
    for name, value in _present(venue, account_id).items():
        if _ROWS[name].officer_bit & mask:
            venue.account_limits[account_id].officer[name] = value


def forget(venue: Venue, account_id: int, mask: int) -> None:
    for name, row in _ROWS.items():
        if row.officer_bit & mask:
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
    return sum({_ROWS[name].officer_bit for name in venue.account_limits[account_id].officer})


def digest_words(officer: dict[str, int]) -> list[int]:
    return [
        word
        for place, name in enumerate(_ROWS)
        if name in officer
        for word in (place, officer[name])
    ]


def _deviating(venue: Venue, account_id: int) -> int:
    """Return the mask of an account's limits that are inherited but differ from the defaults."""
    present, defaults = _present(venue, account_id), _present(venue, 0)
    bits = {row.officer_bit for name, row in _ROWS.items() if present[name] != defaults[name]}
    return sum(bits) & ~own_mask(venue, account_id)


def _present(venue: Venue, account_id: int) -> dict[str, int]:
    account, limits = venue.account(account_id), venue.account_limits[account_id]
    sizes = [getattr(account, name) for name in SIZES] if account else venue.default_limits
    values = dict(zip(SIZES, sizes, strict=True))
    values["rate_for_orders"] = limits.order_rate - limits.cancel_reserve
    for name, row in _ROWS.items():
        if name not in values:
            values[name] = getattr(limits.day if row.home is Home.DAY else limits, name)
    return values
