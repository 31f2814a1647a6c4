"""How much work one entry may do beyond its own commands.

Called by everything that works on many orders. Plain numbers, counted down.
"""

import msgspec

from oms.bounds import SCAN_SLOTS_MAX, WORK_STEPS_MAX


class Budget(msgspec.Struct):
    """What is left of one entry's work."""

    slots: int = SCAN_SLOTS_MAX
    list_slots: int = SCAN_SLOTS_MAX  # Lists of open orders examine these slots.
    cancels: int = WORK_STEPS_MAX
    elected: int = WORK_STEPS_MAX
    pegs: int = WORK_STEPS_MAX  # pegs examined
    fills: int = WORK_STEPS_MAX  # steps of uncrosses: trades, canceled orders, instruments begun
    turns: int = WORK_STEPS_MAX  # instruments whose phase a command for all of them changes

    def take_slot(self, *, is_for_list: bool) -> bool:
        """Count the examination of a slot. Returns False if this entry may examine no more."""
        if not (self.list_slots if is_for_list else self.slots):
            return False
        if is_for_list:
            self.list_slots -= 1
        else:
            self.slots -= 1
        return True
