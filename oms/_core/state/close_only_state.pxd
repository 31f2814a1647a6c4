"""Working data for the rule on close-only positions (checks/close_only.pxd).

All of this data is derived, so it is in neither the digest nor a snapshot.
"""

from oms._core.layout.types cimport *

# The quantity of one account's resting orders that the current scan of a book has visited.
cdef struct Offered:
    # `qty` and `unbound` are valid only while this number equals `CloseOnly.search`, the number of
    # the current scan of a book.
    uint64_t search
    int64_t qty
    int64_t unbound  # The part of `qty` to which the close-only rule does not apply.

cdef struct CloseOnly:
    Offered* offered  # By account id.
    uint64_t search
    uint64_t events_seen  # How many events of the current log entry have been examined for fills.
    size_t accounts
    # Nonzero if any position may be close-only. It is always 0 before rule version 10.
    uint32_t is_possible


cdef inline void close_only_open(CloseOnly* data, uint32_t accounts_max) noexcept nogil:
    data.accounts = <size_t>accounts_max + 1
    data.offered = <Offered*>take_pages(data.accounts * sizeof(Offered))


cdef inline void close_only_close(CloseOnly* data) noexcept nogil:
    release_pages(data.offered, data.accounts * sizeof(Offered))
