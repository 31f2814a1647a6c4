"""How much work one entry may do beyond its own commands.

Called by everything that works on many orders. Plain numbers, counted down.
"""

import msgspec

from oms.bounds import SCAN_SLOTS_MAX, WORK_STEPS_MAX


class Allowance(msgspec.Struct):
    """The slots that tasks may still examine, and the orders that they may cancel or report."""

    slots: int = SCAN_SLOTS_MAX
    orders: int = WORK_STEPS_MAX


class Budget(msgspec.Struct):
    """What is left of one entry's work."""

    for_cancels: Allowance = msgspec.field(default_factory=Allowance)
    for_lists: Allowance = msgspec.field(default_factory=Allowance)
    elected: int = WORK_STEPS_MAX
    pegs: int = WORK_STEPS_MAX  # pegs examined
    fills: int = WORK_STEPS_MAX  # steps of uncrosses: trades, canceled orders, instruments begun
    turns: int = WORK_STEPS_MAX  # instruments whose phase a command for all of them changes
