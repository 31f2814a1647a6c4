"""Names the protections that other instruments or accounts have, and a new one lacks. Pure.

Each compared account costs a request, so a large venue is represented by its oldest and newest
accounts. The notes never change what an operation does.
"""

from collections.abc import Collection, Iterable, Sequence
from typing import Final

from oms.admin.default_limits import configured_sizes, default_sizes
from oms.admin.operation import Read
from oms.config import AccountLimitsConfig
from oms.messages import link, views
from oms.messages.directory_parts import counts_of
from oms.messages.limits import table
from oms.messages.limits.row import Unit

SAMPLE_SIZE: Final = 8
# An account gets these values if neither its command nor the venue's defaults have the limit.
_PLAIN_SIZES: Final = configured_sizes(AccountLimitsConfig())
# The rate limit counts as one limit. The default short position limit of 0 makes a ban needless.
_LIMITS: Final = tuple(
    row for row in table.IN_LIMITS if row not in table.OF_RATE[1:] and row.unit is not Unit.BAN
)
_DAY_LIMITS: Final = tuple(row.name for row in table.IN_DAY if not row.is_boolean)


def instrument_notes(
    symbol: str, others: Iterable[views.InstrumentView], *, has_collar: bool
) -> tuple[str, ...]:
    listed, missing = [one for one in others if not one.is_delisted], []
    if not has_collar and any(one.price_collar_bps or one.price_collar_ticks for one in listed):
        missing.append("a price collar, set with `oms admin instrument set`")
    if any(one.has_bands for one in listed):
        missing.append("price bands, set with `oms admin bands`")
    return _notes(symbol, "instruments", missing)


def compared_accounts(directory: views.Directory) -> list[Read]:
    """Return the requests whose responses `account_notes` needs."""
    ids = range(1, counts_of(directory).accounts + 1)
    return [
        Read(link.GetAccount(one, directory.applied_index, instrument_ids=()), views.AccountView)
        for one in sorted({*ids[:SAMPLE_SIZE], *ids[-SAMPLE_SIZE:]})
    ]


def account_notes(
    subject: str,
    directory: views.Directory,
    others: Sequence[views.AccountView],
    *,
    given: Collection[str],
) -> tuple[str, ...]:
    """`given` has the names of the fields that the operator has specified for the new account."""
    missing = []
    if limits := _missing_limits(directory, others, given):
        missing.append(f"{', '.join(limits)}, set with `oms admin set-risk`")
    if any(one.self_trade for one in others):
        missing.append("self-trade prevention, set with `oms admin self-trade`")
    if any(one.fee_schedule for one in others):
        missing.append("fees, set with `oms admin fees give`")
    return _notes(subject, "accounts", missing)


def _missing_limits(
    directory: views.Directory, others: Sequence[views.AccountView], given: Collection[str]
) -> list[str]:
    sizes = [
        f"a lower {name}"
        for name, plain in _PLAIN_SIZES.items()
        if name not in given and default_sizes(directory).get(name, plain) == plain
        if any(getattr(one, name) < plain for one in others)
    ]
    limits = [
        row.key
        for row in _LIMITS
        if row.name not in given and not getattr(directory.account_defaults, row.name)
        if any(getattr(one.limits, row.name) for one in others)
    ]
    daily = [
        name
        for name in _DAY_LIMITS
        if not getattr(directory.day_limit_defaults, name)
        if any(getattr(one.day_limits, name) for one in others)
    ]
    return [name.replace("_", "-") for name in (*sizes, *limits, *daily)]


def _notes(subject: str, others: str, missing: Sequence[str]) -> tuple[str, ...]:
    return (f"{subject} lacks what other {others} have: {'; '.join(missing)}",) if missing else ()
