"""The data with which trading/day_basis.pxd measures daily losses from the previous close.

A new day visits no position. It gives each instrument a new mark, and a position that has an older
mark is worth its quantity at the mark's price. Only the resulting cost is part of the state.
"""

from oms._core.layout.types cimport *

cdef struct DayBasis:
    uint64_t switched_at  # The last match ID before `is_active` changed.
    uint64_t counted_from  # Trades up to this match ID were made without any daily limit.
    uint64_t change  # The table's `changes` at that moment. It is not part of the state.
    uint8_t is_from_close
    uint8_t is_active  # The measurement has begun. The defaults are never measured.

cdef struct Mark:
    uint64_t number
    int64_t price

# A position as of the last fill that was counted.
cdef struct DayPosition:
    int64_t qty
    int64_t cost
    uint64_t mark  # The cost is valid while the instrument's mark has this number.

cdef struct DayBasisTable:
    DayBasis* accounts  # By account id. Account 0 has the default.
    Mark* marks  # By instrument id.
    DayPosition* positions  # By slot. Only those of active accounts are valid.
    uint64_t changes  # The number of SET_DAY_LIMITS commands.
    size_t accounts_bytes
    size_t marks_bytes
    size_t positions_bytes


cdef inline void day_basis_open(
    DayBasisTable* table, size_t accounts_max, size_t instruments_max, size_t slots
) noexcept nogil:
    table.accounts_bytes = (accounts_max + 1) * sizeof(DayBasis)
    table.marks_bytes = (instruments_max + 1) * sizeof(Mark)
    table.positions_bytes = slots * sizeof(DayPosition)
    table.accounts = <DayBasis*>take_pages(table.accounts_bytes)
    table.marks = <Mark*>take_pages(table.marks_bytes)
    table.positions = <DayPosition*>take_pages(table.positions_bytes)


cdef inline void day_basis_close(DayBasisTable* table) noexcept nogil:
    release_pages(table.accounts, table.accounts_bytes)
    release_pages(table.marks, table.marks_bytes)
    release_pages(table.positions, table.positions_bytes)
