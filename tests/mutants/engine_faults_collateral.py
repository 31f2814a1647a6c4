"""The faults of the group `engine` that concern the collateral of short sales."""

from typing import Final

from tests.mutants.planting import Change

# fmt: off
COLLATERAL: Final = [
    Change(
        "only the proceeds", "a short position reserves no cash of its own", "ledger.pxd",
        "2 * proceeds", "proceeds", "cdef wide needed = 2 * proceeds + offered * sale_price",
    ),
    Change(
        "plain fill keeps collateral", "the fast path skips a resting order's collateral",
        "fills.pxd", "position.has_collateral", "0", "if UNLIKELY(position.has_collateral):",
    ),
    Change(
        "offered shares leave", "shares that cover an open sale can be withdrawn", "collateral.pxd",
        "shortfall.needed > shortfall.had", "0", "return shortfall.needed > shortfall.had",
    ),
]
