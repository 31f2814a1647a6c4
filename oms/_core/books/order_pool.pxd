"""The slab of live orders: fixed records, addressed by slot, never by pointer.

Called by the matcher, the book, the index and the day's sweep. Promises: the slot that was freed
last is taken first, else the next unused one; slot 0 is scratch, so that linking and unlinking
write to a neighbor without checking whether there is one.
"""

from oms._core.layout.types cimport *

# 64 bytes: one cache line. A cancel touches every field, so there is nothing cold to split off.
cdef struct Order:
    uint32_t next  # slot behind it in its level, or in the free list; 0: none
    uint32_t prev  # slot before it in its level; 0: none
    uint32_t level  # slot of its level
    uint32_t leaves  # shares open; 0: the slot is free
    uint32_t cum  # shares executed in the whole chain of replaces
    uint32_t price  # 10^-4, at most PRICE_MAX
    uint64_t order_id
    uint16_t session_id  # at most SESSIONS_MAX x IDENTITY_FACTOR
    uint16_t flags  # ORDER_... bits; 0: a plain order, which pays for none of them
    uint32_t user_ref_num
    uint32_t account_id
    uint32_t instrument_id
    uint32_t position  # slot of the position of (account_id, instrument_id)
    uint8_t side
    uint8_t time_in_force
    uint8_t capacity
    uint8_t cross_type
    uint32_t firm
    uint32_t chain  # next slot in its chain of the index (chain_table)

# The same record, eight bytes at a time (order_words.pxd).
cdef struct OrderWords:
    uint64_t links  # next, prev
    uint64_t place  # level, leaves
    uint64_t price  # cum, price
    uint64_t order_id
    uint64_t names  # session_id, flags, user_ref_num
    uint64_t owner  # account_id, instrument_id
    uint64_t terms  # position, side, time_in_force, capacity, cross_type
    uint32_t firm
    uint32_t chain

# An incoming order has the same record, outside of the slab. Only limit orders rest. A stop order
# waits; if it has no limit, its price is the collar's. The hot path checks once whether any bit is
# set; other code checks which.
cdef enum:
    ORDER_HAS_RESERVE = 1
    ORDER_HIDDEN = 2
    ORDER_STOP = 4  # waits outside the book (triggers.pxd); never with one of the others
    ORDER_PEG = 8  # its price is its limit; peg_list.pxd has its present price
    ORDER_ON_AUCTION = 16  # at the open or at the close
    ORDER_MARKET = 32  # a market order that rests in a call, at its collar price
    ORDER_FOR_CALL = ORDER_ON_AUCTION | ORDER_MARKET  # canceled when the call is over
    ORDER_HAS_FEES = 64
    ORDER_HAS_PUBLIC_ID = 128
    ORDER_SHOWN_PEG = 256  # a peg that is in a displayed level now
    ORDER_NAMED = 512  # has a client order id (order_names.pxd)
    ORDER_HAS_ECHO = 1024  # has text to echo before its events
    ORDER_HAS_TERMS = 2048  # has terms, which are repeated before its events
    ORDER_LINKED = 4096  # is in a link (link_table.pxd)
    ORDER_DORMANT = 8192  # waits for its entry or its call, in no book or watch (dormant.pxd)
    ORDER_MUST_CLOSE = 16384  # It was admitted to a close-only position (close_only.pxd).
    ORDER_HAS_SUMS = 32768  # It has no client order ID, and has traded (order_sums.pxd).
    ORDER_CALLED = ORDER_NAMED | ORDER_HAS_ECHO
    ORDER_KEPT = ORDER_CALLED | ORDER_LINKED | ORDER_HAS_SUMS  # the bits that a replace keeps
    ORDER_COLD = (  # their data is in arrays by slot
        ORDER_HAS_FEES | ORDER_HAS_PUBLIC_ID | ORDER_KEPT | ORDER_HAS_TERMS | ORDER_MUST_CLOSE
    )
    ORDER_FLAGS = (  # all of them
        ORDER_HAS_RESERVE | ORDER_HIDDEN | ORDER_STOP | ORDER_PEG | ORDER_FOR_CALL | ORDER_COLD
        | ORDER_SHOWN_PEG | ORDER_DORMANT
    )

# The hidden part of an iceberg; touched only for orders with the flag.
cdef struct Reserve:
    uint32_t qty  # of the order's leaves
    uint32_t peak  # shown at a time

# An order's fees, as of its acceptance; touched only for orders with the flag. Rates in 10^-7.
cdef struct FeeTerms:
    int32_t maker_rate
    int32_t taker_rate
    uint32_t fee_account_id  # the account that is paid
    uint32_t carry  # rounding: charged too much so far, in 10^-7 units, below one unit
    int64_t held  # the part of its hold that is for fees
    int64_t last  # the fee of its last fill; no part of the state

# An order with the flag ORDER_HAS_SUMS after its last event. 48 bytes.
cdef struct OrderSums:
    uint64_t match_id  # This is its last fill.
    uint64_t order_id
    uint64_t value
    uint32_t traded  # Unlike `cum`, it excludes busted and decremented shares.
    uint32_t order_qty
    uint32_t leaves
    uint32_t user_ref_num
    uint32_t status
    uint32_t to_next  # In the copy at a fill, this is the distance to the next fill's match ID.

cdef struct OrderPool:
    Order* orders  # orders_max + 1 of them
    Reserve* reserves  # by slot
    uint64_t* public_ids  # by slot; touched only for orders with the flag
    FeeTerms* fees  # by slot; 0: those of the incoming order, which has no slot yet
    OrderTerms* terms  # likewise; times are log times
    uint32_t reserved  # the number of live orders with a reserve
    uint32_t free_head  # the slot freed last; 0: none
    uint32_t highest  # slots 1 .. highest have been used
    uint32_t orders_max
    uint32_t live  # live orders; the one that a replace is entering again is still counted
    OrderSums* sums  # They are indexed like `fees`.
    # The price at which a sale was valued if that was above its limit, or 0. Every order has an
    # entry, indexed like `fees`.
    uint32_t* valuations


cdef inline void pool_open(OrderPool* pool, uint32_t orders_max) noexcept nogil:
    INVARIANT(sizeof(Order) == 64 and sizeof(OrderWords) == 64)
    pool.orders_max = orders_max  # `pool_close` needs it, even if an allocation below fails.
    pool.orders = <Order*>take_pages((<size_t>orders_max + 1) * sizeof(Order))
    pool.reserves = <Reserve*>take_pages((<size_t>orders_max + 1) * sizeof(Reserve))
    pool.public_ids = <uint64_t*>take_pages((<size_t>orders_max + 1) * sizeof(uint64_t))
    pool.fees = <FeeTerms*>take_pages((<size_t>orders_max + 1) * sizeof(FeeTerms))
    pool.sums = <OrderSums*>take_pages((<size_t>orders_max + 1) * sizeof(OrderSums))
    pool.valuations = <uint32_t*>take_pages((<size_t>orders_max + 1) * sizeof(uint32_t))
    pool.terms = <OrderTerms*>take_pages((<size_t>orders_max + 1) * sizeof(OrderTerms))


cdef inline void pool_close(OrderPool* pool) noexcept nogil:
    release_pages(pool.orders, (<size_t>pool.orders_max + 1) * sizeof(Order))
    release_pages(pool.reserves, (<size_t>pool.orders_max + 1) * sizeof(Reserve))
    release_pages(pool.public_ids, (<size_t>pool.orders_max + 1) * sizeof(uint64_t))
    release_pages(pool.fees, (<size_t>pool.orders_max + 1) * sizeof(FeeTerms))
    release_pages(pool.sums, (<size_t>pool.orders_max + 1) * sizeof(OrderSums))
    release_pages(pool.valuations, (<size_t>pool.orders_max + 1) * sizeof(uint32_t))
    release_pages(pool.terms, (<size_t>pool.orders_max + 1) * sizeof(OrderTerms))


cdef inline bint is_lasting(uint8_t time_in_force) noexcept nogil:
    """Whether an order may rest: all but IOC and FOK, which are neighbors in the list."""
    return <uint8_t>(time_in_force - TIF_IOC) > 1


cdef inline bint has_time(uint8_t time_in_force) noexcept nogil:
    """Whether an order expires at a time of its own (GTD, GTT)."""
    return <uint8_t>(time_in_force - TIF_GTD) <= 1


cdef inline uint32_t free_slots(const OrderPool* pool) noexcept nogil:
    """The number of slots in the free list: used before, and not now."""
    return pool.highest - pool.live


cdef inline uint32_t pool_take(OrderPool* pool) noexcept nogil:
    cdef uint32_t slot = pool.free_head
    if slot:
        pool.free_head = pool.orders[slot].next
        return slot
    pool.highest += 1
    INVARIANT(pool.highest <= pool.orders_max)
    return pool.highest


cdef inline void pool_free(OrderPool* pool, uint32_t slot) noexcept nogil:
    cdef Order* order = &pool.orders[slot]
    order.leaves = 0
    order.next = pool.free_head
    pool.free_head = slot


cdef inline uint64_t public_id_of(const OrderPool* pool, const Order* order) noexcept nogil:
    """An order's number in public data, where that is not its order_id; else 0."""
    if not order.flags & ORDER_HAS_PUBLIC_ID:
        return 0
    return pool.public_ids[<size_t>(order - <const Order*>pool.orders)]


cdef inline size_t slot_of_any(const OrderPool* pool, const Order* order) noexcept nogil:
    """The slot of an order; 0: an incoming one, which has none yet."""
    cdef size_t place = (<size_t>order - <size_t>pool.orders) // sizeof(Order)
    return place if place <= pool.orders_max else 0


cdef inline FeeTerms* fees_of(const OrderPool* pool, const Order* order) noexcept nogil:
    """The fees of an order with the flag, live or incoming."""
    return &pool.fees[slot_of_any(pool, order)]


cdef inline int64_t counted_price(const OrderPool* pool, const Order* order) noexcept nogil:
    """The price at which an order in the slab counts toward the limits on value and exposure."""
    return max(order.price, pool.valuations[order - <const Order*>pool.orders])
