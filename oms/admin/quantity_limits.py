"""Converts an account's quantity limits to the shares of each instrument. Pure.

A limit counts an instrument's smallest unit, as it was before all splits.
"""

from collections import defaultdict
from collections.abc import Iterable
from fractions import Fraction
from typing import Final

from oms.admin.halt_notes import symbols_of
from oms.messages.decimals import quantity_text
from oms.messages.views import InstrumentView

UNBOUND: Final = 1 << 40  # The default position limit, which stands for no limit in whole shares.
_UNREACHABLE_SHARES: Final = 10**9


def shares_per_unit(instrument: InstrumentView) -> Fraction:
    return Fraction(instrument.new_shares, instrument.old_shares * 10**instrument.quantity_scale)


def allowed_text(limit: int, instrument: InstrumentView) -> str:
    return quantity_text(instrument.in_shares(limit), instrument.quantity_scale)


def is_unbound(limit: int, instrument: InstrumentView | None) -> bool:
    """Whether a limit is too large to be shown. With many decimal places, even UNBOUND is not."""
    return limit >= UNBOUND and (
        instrument is None
        or instrument.in_shares(limit) >= _UNREACHABLE_SHARES * 10**instrument.quantity_scale
    )


def unusual_groups(instruments: Iterable[InstrumentView]) -> dict[str, InstrumentView]:
    """Group the instruments whose limits are not in shares: one of each group, by its symbols."""
    groups = defaultdict[tuple[int, Fraction], list[InstrumentView]](list)
    for one in instruments:
        if not one.is_delisted and (one.quantity_scale or one.new_shares != one.old_shares):
            groups[one.quantity_scale, shares_per_unit(one)].append(one)
    return {symbols_of(group): group[0] for group in groups.values()}
