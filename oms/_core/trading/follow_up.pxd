"""Continues the work that a command has queued, and tests whether contingent work is pending."""

from oms._core.state.state cimport State
from oms._core.trading.auction cimport settle_calls
from oms._core.trading.links cimport settle_links
from oms._core.trading.mass_cancel cimport work_on


cdef inline bint has_followers(const State* state) noexcept nogil:
    """Whether links, stop orders, dormant orders, pegs or daily limits have to be checked."""
    return (
        state.triggers.touched_count | state.triggers.waiting_count | state.pegs.due_count
        | state.links.first_changed | state.day_usage.limited | state.close_only.is_possible
    ) != 0


cdef inline void go_on(State* state) noexcept nogil:
    """Settle linked orders, and continue queued auction uncrosses and mass cancels.

    The work stops when the current log entry's budget of steps is used up.
    """
    settle_links(state)
    settle_calls(state)
    work_on(state)
