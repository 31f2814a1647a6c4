"""The state of instruments' auction calls, and lists of the orders that are only for a call.

Called by the phases, the auction, and by everything that makes an order rest or leave. Cold: arrays
by instrument id and by order slot, which a plain order never touches. Promises: an instrument's
list has exactly the orders in its book with a flag of ORDER_FOR_CALL, in order of arrival.
"""

from oms._core.books.order_pool cimport ORDER_FOR_CALL, Order
from oms._core.books.timers cimport TimerHeap, timers_close, timers_open
from oms._core.layout.types cimport *

cdef enum:
    STAGE_NONE = 0
    STAGE_QUEUED = 1  # not begun
    STAGE_TRADING = 2
    STAGE_CUTTING = 3  # cancel orders that still overlap outside the band
    STAGE_CLEARING = 4  # cancel orders that were only for this call

cdef struct Call:
    int64_t price  # of the uncross; 0: nothing trades
    uint64_t volume  # traded in it so far
    int64_t said_price  # as in the last AUCTION_STATE, like the next two
    uint64_t said_volume
    int64_t said_imbalance  # below zero: a surplus of sales
    int64_t pause_ns  # how long a volatility call lasts; 0: until a SET_PHASE
    int64_t band_reference  # price of the last call; 0: none since the reference was set
    uint64_t first_match_id  # The first trade of the last auction. It is 0 before rule version 10.
    uint64_t standing  # The number of that auction's trades that have not been busted.
    uint32_t static_bps  # the bands; 0: none
    uint32_t dynamic_bps
    uint64_t touched_in  # applied_index + 1 of the last entry with it in `touched`; no state
    uint32_t first  # slot of the oldest order that is only for a call; 0: none
    uint32_t last
    uint32_t first_for[2]  # The same for only the orders for the open, and for the close; derived.
    uint32_t last_for[2]
    uint8_t stage  # of the uncross
    uint8_t next_phase  # after the uncross
    uint8_t clamp  # CLAMP_... of the uncross
    uint8_t is_extended  # the volatility call has been extended
    uint8_t delayed_phase  # The phase that an extension has delayed, or 0.
    uint8_t halt_rank  # HALT_RANK_...
    uint8_t reserved[2]

cdef struct CallLink:
    uint32_t next
    uint32_t prev

cdef struct Calls:
    Call* calls  # by instrument_id
    CallLink* links  # by order slot
    CallLink* auction_links  # likewise, for the lists that begin at `first_for`
    TimerHeap timers  # when each call ends: the "slot" is the instrument
    uint32_t* queue  # a ring: instruments whose call is being settled, the oldest at `head`
    uint32_t head
    uint32_t count
    uint32_t* touched  # books in a call that changed in this entry; no part of the state
    uint32_t touched_count
    uint32_t steps_left  # work that this entry may still do; no part of the state
    uint32_t instruments_max
    uint32_t orders_max


cdef inline void calls_open(
    Calls* calls, uint32_t instruments_max, uint32_t orders_max
) noexcept nogil:
    calls.instruments_max = instruments_max
    calls.orders_max = orders_max
    calls.calls = <Call*>take_pages((<size_t>instruments_max + 1) * sizeof(Call))
    calls.links = <CallLink*>take_pages((<size_t>orders_max + 1) * sizeof(CallLink))
    calls.auction_links = <CallLink*>take_pages((<size_t>orders_max + 1) * sizeof(CallLink))
    calls.queue = <uint32_t*>take_pages((<size_t>instruments_max + 1) * sizeof(uint32_t))
    calls.touched = <uint32_t*>take_pages((<size_t>instruments_max + 1) * sizeof(uint32_t))
    timers_open(&calls.timers, instruments_max)


cdef inline void calls_close(Calls* calls) noexcept nogil:
    release_pages(calls.calls, (<size_t>calls.instruments_max + 1) * sizeof(Call))
    release_pages(calls.links, (<size_t>calls.orders_max + 1) * sizeof(CallLink))
    release_pages(calls.auction_links, (<size_t>calls.orders_max + 1) * sizeof(CallLink))
    release_pages(calls.queue, (<size_t>calls.instruments_max + 1) * sizeof(uint32_t))
    release_pages(calls.touched, (<size_t>calls.instruments_max + 1) * sizeof(uint32_t))
    timers_close(&calls.timers)


cdef inline void call_queue_add(Calls* calls, uint32_t instrument_id) noexcept nogil:
    INVARIANT(calls.count < calls.instruments_max)
    calls.queue[(calls.head + calls.count) % calls.instruments_max] = instrument_id
    calls.count += 1


cdef inline uint32_t call_queue_at(const Calls* calls, uint32_t place) noexcept nogil:
    """The instrument at a place of the queue, counted from 0."""
    return calls.queue[(calls.head + place) % calls.instruments_max]


cdef inline void call_queue_pop(Calls* calls) noexcept nogil:
    calls.head = (calls.head + 1) % calls.instruments_max
    calls.count -= 1


cdef inline void call_list_add(
    Calls* calls, Order* order, uint32_t slot, uint32_t flag
) noexcept nogil:
    """Append an order that has just come to rest to its instrument's list of orders for a call."""
    cdef Call* call = &calls.calls[order.instrument_id]
    cdef uint32_t which = order.time_in_force == TIF_AT_THE_CLOSE
    order.flags |= flag
    append_slot(calls.links, &call.first, &call.last, slot)
    if order.time_in_force >= TIF_AT_THE_OPEN:
        append_slot(calls.auction_links, &call.first_for[which], &call.last_for[which], slot)


cdef inline void call_list_remove(Calls* calls, Order* order, uint32_t slot) noexcept nogil:
    """Remove an order that leaves the book, or is replaced, from the list."""
    cdef Call* call = &calls.calls[order.instrument_id]
    cdef uint32_t which = order.time_in_force == TIF_AT_THE_CLOSE
    order.flags &= ~<uint32_t>ORDER_FOR_CALL
    remove_slot(calls.links, &call.first, &call.last, slot)
    if order.time_in_force >= TIF_AT_THE_OPEN:
        remove_slot(calls.auction_links, &call.first_for[which], &call.last_for[which], slot)


cdef inline void append_slot(
    CallLink* links, uint32_t* first, uint32_t* last, uint32_t slot
) noexcept nogil:
    links[slot].next = 0
    links[slot].prev = last[0]
    if last[0]:
        links[last[0]].next = slot
    else:
        first[0] = slot
    last[0] = slot


cdef inline void remove_slot(
    CallLink* links, uint32_t* first, uint32_t* last, uint32_t slot
) noexcept nogil:
    cdef const CallLink* link = &links[slot]
    if link.prev:
        links[link.prev].next = link.next
    else:
        first[0] = link.next
    if link.next:
        links[link.next].prev = link.prev
    else:
        last[0] = link.prev
