"""The prices at which one side of a book has orders: a near part around the best, and a far part.

Called by levels.pxd, which manages the near part. Here is the far part, a list of short sorted
arrays (chunks), the best last. To find a price, a binary search finds its chunk, and there all
smaller keys are counted, a few at a time and independently of one another; a remote price is only
one more element. The keys are prices, mirrored for asks, so that a larger key is better on both
sides.

Promises: keys strictly ascending; no chunk is empty unless it is the only one; chunk `i` holds the
keys from its `low` up to the next chunk's `low`, and the first chunk's `low` is 0.
"""

from libc.stdint cimport INT32_MAX, INT32_MIN, int32_t, uint32_t, uint64_t
from libc.stdlib cimport free
from libc.string cimport memcpy, memmove

from oms._core.layout.types cimport *

cdef enum:
    CHUNK_MAX = 32
    PARTS_MIN = 4
    NEAR_MAX = 256
    NEAR_WORDS = 4  # with one bit for each price

cdef extern from *:
    """
    #define QUORATE_SUM_UNKNOWN UINT64_MAX
    /* The debug build has few near prices and short chunks, so that every test with a few prices
     * has far ones, in many chunks. */
    #define QUORATE_NEAR (QUORATE_DEBUG ? 16u : 256u)
    #define QUORATE_HOMES (QUORATE_DEBUG ? 4u : 64u)
    #define QUORATE_HOMES_FROM (QUORATE_DEBUG ? 1u : 256u)
    #define QUORATE_CHUNK_FULL (QUORATE_DEBUG ? 4u : 32u)
    #define QUORATE_CHUNK_LOW (QUORATE_DEBUG ? 2u : 8u)
    """
    const uint32_t NEAR "QUORATE_NEAR"  # prices of the grid, side by side
    const uint32_t HOMES "QUORATE_HOMES"  # level slots reserved for a side (levels.pxd)
    const uint32_t HOMES_FROM "QUORATE_HOMES_FROM"  # the first instrument that has them
    const uint64_t SUM_UNKNOWN "QUORATE_SUM_UNKNOWN"
    const uint32_t CHUNK_FULL "QUORATE_CHUNK_FULL"
    const uint32_t CHUNK_LOW "QUORATE_CHUNK_LOW"  # smaller chunks are merged if they fit

cdef struct Chunk:
    uint32_t count
    uint32_t next_free
    int32_t places[CHUNK_MAX]  # place_of the keys, ascending, then INT32_MAX
    uint32_t levels[CHUNK_MAX]  # their levels' slots

cdef struct ChunkPool:
    Chunk* chunks  # id 0 is not used
    uint64_t* open  # by chunk: open shares at its prices (open_sums.pxd), or SUM_UNKNOWN
    uint32_t used
    uint32_t capacity
    uint32_t free_head
    uint32_t open_capacity  # It differs from `capacity` only if the memory has run out in between.

cdef struct LadderPart:
    uint32_t low
    uint32_t chunk

cdef struct Near:  # 17 cache lines
    uint64_t marks[NEAR_WORDS]  # a bit for each place, set where it has a level
    uint64_t open  # open shares in the near part (open_sums.pxd), or SUM_UNKNOWN
    uint64_t grid_size  # the distance between neighboring prices
    uint64_t homes  # the first level slot reserved for this side; 0: it has none
    uint64_t unused
    uint32_t levels[NEAR_MAX]  # slots, by key mod NEAR; 0: none

cdef struct Ladder:  # 32 bytes
    LadderPart* parts  # only grows
    Near* near
    uint32_t first  # the lowest key of the near part; 0: there is none
    uint32_t best  # slot of the best level; 0: the side is empty
    uint32_t best_key  # its far key; 0: the side is empty
    uint32_t part_count


cdef struct FarPlace:
    uint32_t part  # of the ladder
    uint32_t at  # in its chunk

ctypedef void (*Doubling)(ChunkPool* pool) noexcept nogil


cdef inline void chunks_double(ChunkPool* pool) noexcept nogil:
    cdef size_t before = pool.capacity
    cdef size_t after = before * 2 if before else 16
    pool.chunks = <Chunk*>stretch_pages(pool.chunks, before * sizeof(Chunk), after * sizeof(Chunk))
    pool.capacity = <uint32_t>after
    pool.open = <uint64_t*>stretch_pages(
        pool.open, before * sizeof(uint64_t), after * sizeof(uint64_t)
    )
    pool.open_capacity = <uint32_t>after


cdef inline void chunks_close(ChunkPool* pool) noexcept nogil:
    release_pages(pool.chunks, <size_t>pool.capacity * sizeof(Chunk))
    release_pages(pool.open, <size_t>pool.open_capacity * sizeof(uint64_t))


cdef inline void chunk_clear_from(Chunk* chunk, uint32_t first) noexcept nogil:
    cdef uint32_t i
    for i in range(first, <uint32_t>CHUNK_MAX):
        chunk.places[i] = INT32_MAX


cdef inline uint32_t chunk_take(ChunkPool* pool) noexcept nogil:
    cdef uint32_t chunk = pool.free_head
    if chunk:
        pool.free_head = pool.chunks[chunk].next_free
    else:
        pool.used += 1
        if pool.used >= pool.capacity:
            (<Doubling>apart(<void*>chunks_double))(pool)
        chunk = pool.used
    pool.chunks[chunk].count = 0
    chunk_clear_from(&pool.chunks[chunk], 0)
    pool.open[chunk] = SUM_UNKNOWN
    return chunk


cdef inline void chunk_free(ChunkPool* pool, uint32_t chunk) noexcept nogil:
    pool.chunks[chunk].next_free = pool.free_head
    pool.free_head = chunk


cdef inline void ladder_close(Ladder* ladder) noexcept nogil:
    free(ladder.parts)


cdef inline uint32_t ladder_part(const Ladder* ladder, uint32_t key) noexcept nogil:
    """The part that has or would have `key`: the last one whose `low` is not above it."""
    cdef uint32_t first = 0
    cdef uint32_t count = ladder.part_count
    cdef uint32_t half
    while count > 1:
        half = count >> 1
        first = first + half if ladder.parts[first + half].low <= key else first
        count -= half
    return first


cdef inline int32_t place_of(uint32_t key) noexcept nogil:
    """The key as a signed number in the same order: vectors of any processor compare only those."""
    return <int32_t>(key + <uint32_t>INT32_MIN)


cdef inline uint32_t chunk_position(const Chunk* chunk, uint32_t key) noexcept nogil:
    """How many keys of the chunk are below `key`."""
    cdef int32_t place = place_of(key)
    cdef uint32_t below = 0
    cdef int i
    for i in range(CHUNK_MAX):
        below += chunk.places[i] < place
    return below


cdef inline uint32_t chunk_key(const Chunk* chunk, uint32_t at) noexcept nogil:
    return <uint32_t>chunk.places[at] - <uint32_t>INT32_MIN


cdef inline void ladder_add_part(
    Ladder* ladder, uint32_t at, uint32_t low, uint32_t chunk
) noexcept nogil:
    cdef size_t count = ladder.part_count
    if count == 0 or (count >= PARTS_MIN and count & (count - 1) == 0):  # room: a power of two
        ladder.parts = <LadderPart*>grow_array(
            ladder.parts, max(count * 2, <size_t>PARTS_MIN) * sizeof(LadderPart)
        )
    memmove(
        &ladder.parts[at + 1],
        &ladder.parts[at],
        <size_t>(ladder.part_count - at) * sizeof(LadderPart),
    )
    ladder.parts[at].low = low
    ladder.parts[at].chunk = chunk
    ladder.part_count += 1


cdef inline void ladder_drop_part(Ladder* ladder, ChunkPool* pool, uint32_t at) noexcept nogil:
    chunk_free(pool, ladder.parts[at].chunk)
    ladder.part_count -= 1
    memmove(
        &ladder.parts[at],
        &ladder.parts[at + 1],
        <size_t>(ladder.part_count - at) * sizeof(LadderPart),
    )
    ladder.parts[0].low = 0
    pool.open[ladder.parts[at - (at > 0)].chunk] = SUM_UNKNOWN  # it now covers those prices, too


cdef inline void ladder_split(Ladder* ladder, ChunkPool* pool, uint32_t at) noexcept nogil:
    """Move the upper half of a full chunk into a new one after it."""
    cdef uint32_t upper = chunk_take(pool)  # may move the pool: pointers only from here on
    cdef Chunk* source = &pool.chunks[ladder.parts[at].chunk]
    cdef Chunk* target = &pool.chunks[upper]
    cdef uint32_t keep = CHUNK_FULL // 2
    target.count = CHUNK_FULL - keep
    source.count = keep
    pool.open[ladder.parts[at].chunk] = SUM_UNKNOWN
    memcpy(target.places, &source.places[keep], target.count * sizeof(int32_t))
    memcpy(target.levels, &source.levels[keep], target.count * sizeof(uint32_t))
    chunk_clear_from(source, keep)
    ladder_add_part(ladder, at + 1, chunk_key(target, 0), upper)


cdef inline void ladder_merge(Ladder* ladder, ChunkPool* pool, uint32_t at) noexcept nogil:
    """Append a short chunk to the one before it, if both together are not nearly full."""
    cdef Chunk* source = &pool.chunks[ladder.parts[at].chunk]
    cdef Chunk* target = &pool.chunks[ladder.parts[at - 1].chunk]
    if source.count + target.count > CHUNK_FULL - CHUNK_LOW:
        return
    memcpy(&target.places[target.count], source.places, source.count * sizeof(int32_t))
    memcpy(&target.levels[target.count], source.levels, source.count * sizeof(uint32_t))
    target.count += source.count
    ladder_drop_part(ladder, pool, at)


cdef inline FarPlace far_place(Ladder* ladder, ChunkPool* pool, uint32_t key) noexcept nogil:
    """Where a key is in the far part, or would be."""
    cdef FarPlace place
    if UNLIKELY(ladder.part_count == 0):
        ladder_add_part(ladder, 0, 0, chunk_take(pool))
        if ladder.near != NULL:
            ladder.near.open = SUM_UNKNOWN  # it was the sum of the whole ladder
    place.part = ladder_part(ladder, key)
    place.at = chunk_position(&pool.chunks[ladder.parts[place.part].chunk], key)
    return place


cdef inline uint32_t far_level(
    const Ladder* ladder, const ChunkPool* pool, FarPlace place, uint32_t key
) noexcept nogil:
    """The level of a key, given its `far_place`; 0: there is none."""
    cdef const Chunk* chunk = &pool.chunks[ladder.parts[place.part].chunk]
    if place.at == chunk.count or chunk.places[place.at] != place_of(key):
        return 0
    return chunk.levels[place.at]


cdef inline void far_add(
    Ladder* ladder, ChunkPool* pool, FarPlace place, uint32_t key, uint32_t level
) noexcept nogil:
    """Insert a key that is not in the far part, at its `far_place`."""
    cdef uint32_t behind
    cdef Chunk* chunk
    if UNLIKELY(pool.chunks[ladder.parts[place.part].chunk].count == CHUNK_FULL):
        ladder_split(ladder, pool, place.part)
        place = far_place(ladder, pool, key)
    chunk = &pool.chunks[ladder.parts[place.part].chunk]
    behind = chunk.count - place.at
    if behind:
        memmove(&chunk.places[place.at + 1], &chunk.places[place.at], behind * sizeof(int32_t))
        memmove(&chunk.levels[place.at + 1], &chunk.levels[place.at], behind * sizeof(uint32_t))
    chunk.places[place.at] = place_of(key)
    chunk.levels[place.at] = level
    chunk.count += 1


cdef inline void far_remove(
    Ladder* ladder, ChunkPool* pool, uint32_t key, uint32_t level
) noexcept nogil:
    cdef uint32_t part = ladder_part(ladder, key)
    cdef Chunk* chunk = &pool.chunks[ladder.parts[part].chunk]
    cdef uint32_t at = chunk_position(chunk, key)
    cdef uint32_t behind
    INVARIANT(at < chunk.count and chunk.levels[at] == level)
    chunk.count -= 1
    behind = chunk.count - at
    if behind:
        memmove(&chunk.places[at], &chunk.places[at + 1], behind * sizeof(int32_t))
        memmove(&chunk.levels[at], &chunk.levels[at + 1], behind * sizeof(uint32_t))
    chunk.places[chunk.count] = INT32_MAX
    if UNLIKELY(chunk.count < CHUNK_LOW and ladder.part_count > 1):
        if chunk.count == 0:
            ladder_drop_part(ladder, pool, part)
        elif part:
            ladder_merge(ladder, pool, part)


cdef inline uint32_t far_best(const Ladder* ladder, const ChunkPool* pool) noexcept nogil:
    """The best level of the far part; 0: it is empty."""
    cdef const Chunk* last
    if ladder.part_count == 0:
        return 0
    last = &pool.chunks[ladder.parts[ladder.part_count - 1].chunk]
    return last.levels[last.count - 1] if last.count else 0
