"""The faults of the group `engine`: sums for drop copies, their lists, and complete reports."""

from typing import Final

from tests.mutants.planting import Change

# fmt: off
COPIES: Final = [
    Change(
        "bust stays in the sums", "the copy of a bust has the earlier traded quantity",
        "order_sums.pxd", "sums.traded -= min(event.qty, sums.traded)", "pass",
    ),
    Change(
        "drop copy cannot list", "a drop copy's request for all accounts is rejected",
        "order_lists.pxd", "state.numbers.rule_version < RULES_COPY_LISTS", "1",
        "if state.numbers.rule_version < RULES_COPY_LISTS or not (",
    ),
    Change(
        "copies are never complete", "a drop copy with complete reports gets no fees",
        "copies.pxd", "event.iso = is_complete(state, id)", "pass",
    ),
]
# fmt: on
