"""Finds out which default limits a venue has set, and whom they reach. Pure."""

from collections import defaultdict
from collections.abc import Mapping, Sequence
from typing import Final

from oms.admin.fields import I64_MAX
from oms.config import AccountConfig, AccountLimitsConfig
from oms.messages import views
from oms.messages.decimals import to_money
from oms.messages.limits import table

# These are the size and position limits, in the order of `Directory.default_limits`.
SIZES: Final = {row.name: row.bit for row in table.IN_ACCOUNT}
ALL_SIZES: Final = sum(SIZES.values())
UNSET_SIZES: Final = dict(zip(SIZES, (I64_MAX, I64_MAX, I64_MAX, 0), strict=True))


def configured_sizes(
    defaults: AccountLimitsConfig, account: AccountConfig | None = None
) -> dict[str, int]:
    """Return an account's size and position limits, or else the defaults. Raises: ValueError."""
    sizes = {}
    for name in SIZES:
        own = None if account is None else getattr(account, name)
        what = "risk.accounts" if account is None or own is None else f"account {account.firm}"
        value = getattr(defaults, name) if own is None else own
        sizes[name] = to_money(value, f"{what}, {name}") if isinstance(value, str) else value
    return sizes


def default_sizes(directory: views.Directory) -> dict[str, int]:
    """Return the default size and position limits, without those that allow any amount."""
    present = zip(SIZES, directory.default_limits, strict=False)
    return {name: value for name, value in present if value != I64_MAX}


def reach_notes(option: str, whom: str, follows: Mapping[str, Sequence[bool]]) -> list[str]:
    """Report how many accounts or sessions follow each changed default, and how others can."""
    by_count = defaultdict[tuple[int, int], list[str]](list)
    for name, answers in follows.items():
        by_count[sum(answers), len(answers)].append(name)
    notes = [
        f"the default of {', '.join(names)} applies to {count} of {total} {whom}"
        for (count, total), names in by_count.items()
    ]
    if missed := [name for name, answers in follows.items() if not all(answers)]:
        notes.append(
            f"the other {whom} keep their own limits; to make one follow the defaults, use"
            f" `oms admin set-risk {option} NAME --follow {','.join(missed)}`"
        )
    return notes
