"""The data with which trading/day_basis.pxd measures daily losses from the previous close.

The start of a day visits no position. It gives each instrument a new `Mark`, which is a numbered
closing price. The cost basis of a position that has an older mark is its quantity times the new
mark's price. Only the resulting cost is part of the replicated state.
"""

from oms._core.layout.types cimport *

cdef struct DayBasis:
    # The last match ID before the account last switched `day_loss_from_close` on or off.
    uint64_t switched_at
    # The account had no daily limit when the trades up to this match ID were made.
    uint64_t counted_from
    # The value of `DayBasisTable.changes` when `is_active` last changed. It is not part of the
    # replicated state.
    uint64_t change
    uint8_t is_from_close
    # Whether the daily loss is now measured from the previous close. The flag is never set for
    # account 0, which has the defaults.
    uint8_t is_active

cdef struct Mark:
    uint64_t number
    int64_t price

# A position's quantity and its cost basis for the daily loss, as of the last counted fill.
cdef struct DayPosition:
    int64_t qty
    int64_t cost
    # `cost` is valid only while the instrument's `Mark`, its closing price, has this number.
    uint64_t mark

cdef struct DayBasisTable:
    DayBasis* accounts  # By account ID. Account 0 has the default setting.
    Mark* marks  # By instrument id.
    # By position slot. An entry is valid only if its account measures its loss from the close.
    DayPosition* positions
    uint64_t changes  # The number of SET_DAY_LIMITS commands that have been applied.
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
