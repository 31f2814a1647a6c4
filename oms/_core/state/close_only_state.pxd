"""Working data for the rule on close-only positions (checks/close_only.pxd).

All of it is derived, so it is in neither the digest nor a snapshot.
"""

from oms._core.layout.types cimport *

# What one account offers in the part of a book that a search has visited.
cdef struct Offered:
    uint64_t search  # The sums are valid only for the search with this number.
    int64_t qty
    int64_t unbound  # The part to which the rule does not apply.

cdef struct CloseOnly:
    Offered* offered  # By account id.
    uint64_t search
    uint64_t events_seen  # The number of this entry's events that were examined for fills.
    size_t accounts
    uint32_t is_possible  # A position may be close-only. It is 0 before rule version 10.


cdef inline void close_only_open(CloseOnly* data, uint32_t accounts_max) noexcept nogil:
    data.accounts = <size_t>accounts_max + 1
    data.offered = <Offered*>take_pages(data.accounts * sizeof(Offered))


cdef inline void close_only_close(CloseOnly* data) noexcept nogil:
    release_pages(data.offered, data.accounts * sizeof(Offered))
