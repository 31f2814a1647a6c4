"""Instruments, participants, and users with their rights.

Called by admission, risk, administration, views, digest and snapshot. Promises: ids are dense from
1 and index the arrays directly (element 0 is not used).
"""

from oms._core.books.levels cimport LevelPool, OFF_GRID, near_begin
from oms._core.books.order_book cimport Book
from oms._core.layout.types cimport *
from oms._core.state.ledger cimport Account

cdef struct Instrument:  # three cache lines: every order reads the first two
    Book book
    int64_t last_price  # 10^-4; 0: not traded yet
    int64_t plain_tick  # the tick if the instrument has no tick table, else 0
    uint64_t grid_inverse  # 2^64 / grid_size rounded up, 0 for a grid of 1; see grid_of
    int64_t reference_price  # 10^-4; 0: none
    Account* balances  # by account id: balances in its currency
    uint64_t topic_seq
    uint32_t lot_size
    uint32_t price_collar  # basis points, or ticks with COLLAR_IN_TICKS; 0: none
    uint8_t gate  # gate.pxd; read together with the next three as one word (plain.pxd)
    uint8_t is_crossable  # orders were collected: best bid and ask may overlap
    uint8_t followers  # FOLLOWED_BY_... bits: which orders to check when its market moves
    uint8_t is_held  # the band limits how far the incoming order trades; no state
    uint8_t phase
    uint8_t is_killed  # no new orders in it
    uint8_t has_bands
    uint8_t is_split  # there were splits: quantity limits count shares as before them
    int64_t grid_size  # the tick when the book was last empty; only for speed, no state
    int64_t tick_size  # 10^-4
    uint64_t symbol  # 8 bytes as sent
    int64_t shares_issued  # deposits minus withdrawals
    uint64_t scaled_match_id  # trades up to here were in other scales; 0: none
    uint32_t market_collar  # as price_collar
    uint32_t hidden_orders  # how many hidden orders rest (hidden.pxd)
    uint8_t tick_table  # 0: none, tick_size is the only tick
    uint8_t price_scale
    uint8_t quantity_scale
    uint8_t currency_id  # prices are in it
    uint8_t restriction  # RESTRICTION bits, for every account
    uint8_t is_delisted  # It stays closed, and has no orders and no shares.
    uint16_t dividend_count  # See InstrumentView.
    uint32_t new_shares  # all splits together made so many of `old_shares`; 0 without any
    uint32_t old_shares

cdef enum:
    FOLLOWED_BY_STOPS = 1
    FOLLOWED_BY_PEGS = 2

cdef struct Participant:
    uint64_t name[2]

cdef struct User:
    uint64_t name[2]
    uint64_t salt[2]
    uint64_t key_hash[4]
    uint16_t participant_id  # at most PARTICIPANTS_MAX x IDENTITY_FACTOR
    uint16_t is_disabled  # This and `login_epoch` are 0 before rule version 10.
    uint16_t names_of  # the user whose client order ids it shares; 0: it has its own
    uint16_t login_epoch  # How often the user has been disabled, modulo 65,536.


cdef inline bint is_blank(const uint64_t* words, uint32_t count) noexcept nogil:
    """Whether a name has only spaces and zero bytes."""
    cdef const uint8_t* bytes_ = <const uint8_t*>words
    cdef uint32_t i
    for i in range(count * 8):
        if bytes_[i] != 0 and bytes_[i] != 0x20:
            return False
    return True


cdef inline int64_t reference_of(const Instrument* instrument) noexcept nogil:
    """The price from which collars are measured: the last one, or else the reference price."""
    return instrument.last_price if instrument.last_price else instrument.reference_price


cdef inline bint is_above(
    const Instrument* instrument, int64_t qty, int64_t limit
) noexcept nogil:
    """Whether a quantity is above a limit converted by `in_shares`, without dividing."""
    if LIKELY(not instrument.is_split):
        return qty > limit
    return <wide>(qty - 1) * instrument.old_shares >= <wide>limit * instrument.new_shares


cdef inline int64_t in_shares(const Instrument* instrument, int64_t limit) noexcept nogil:
    """Convert a quantity limit, which counts shares as before all splits; rounded up."""
    cdef wide parts
    if not instrument.is_split:
        return limit
    parts = <wide>limit * instrument.new_shares + instrument.old_shares - 1
    return <int64_t>min(parts // instrument.old_shares, <wide>INT64_MAX)


cdef inline void set_grid(
    LevelPool* levels, Instrument* instrument, uint32_t instrument_id, int64_t grid_size
) noexcept nogil:
    """Set the price grid, on which levels depend: only while the instrument has no orders."""
    instrument.grid_size = grid_size
    instrument.grid_inverse = U64_MAX // <uint64_t>grid_size + 1
    near_begin(levels, instrument.book.ladders, instrument_id, grid_size)
    levels.grids[instrument_id] = <uint32_t>(U64_MAX // <uint64_t>grid_size >> 32) + (grid_size > 1)


cdef inline uint32_t grid_of(const Instrument* instrument, int64_t price) noexcept nogil:
    """price / grid_size, rounded down, for 0 <= price < 2^32, without dividing.

    Exact because price and grid are below 2^32 (Lemire, Kaser, Kurz 2019); a grid of 1 has no
    inverse in 64 bits.
    """
    if instrument.grid_inverse == 0:
        return <uint32_t>price
    return <uint32_t>high_half(instrument.grid_inverse, <uint32_t>price)


cdef inline uint32_t price_key(const Instrument* instrument, int64_t price) noexcept nogil:
    """A price's number on the grid (levels.pxd), or OFF_GRID, as after a change of ticks."""
    cdef uint32_t key = grid_of(instrument, price)
    return key if LIKELY(key * instrument.grid_size == price) else OFF_GRID
