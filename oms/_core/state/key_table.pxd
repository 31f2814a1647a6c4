"""Stores payments' idempotency keys from rule version 11 on, in a queue with a hash index.

The queue has the oldest key first. The keys of commands and the keys of each user's ACTs are in
separate namespaces. An entry of the kind ACT has the ACT's outcome in the fields of a
`KeyedPosting` (oms/reference/admin/payment_keys.py).
"""

from libc.string cimport memset

from oms._core.layout.types cimport *
from oms._core.state.state_parts cimport KeyedPosting

cdef struct KeptKey:
    KeyedPosting posting
    int64_t time_ns

cdef struct KeyTable:
    KeptKey* keys  # A ring buffer of `capacity` entries, which starts at `oldest`.
    # `heads` and `links` are the hash index's buckets and chains, and are derived data. Each value
    # is an index in `keys` plus 1, or 0 for none.
    uint32_t* heads
    uint32_t* links
    uint32_t capacity
    uint32_t head_bits
    uint32_t oldest
    uint32_t count


cdef inline void key_table_open(KeyTable* table, uint32_t capacity) noexcept nogil:
    """Allocate the table of idempotency keys. A capacity of 0 allocates nothing."""
    if capacity == 0:
        return
    table.capacity = capacity
    table.head_bits = 1
    while <uint32_t>1 << table.head_bits < capacity:
        table.head_bits += 1
    table.keys = <KeptKey*>take_pages(capacity * sizeof(KeptKey))
    table.heads = <uint32_t*>take_pages(sizeof(uint32_t) << table.head_bits)
    table.links = <uint32_t*>take_pages(capacity * sizeof(uint32_t))


cdef inline void key_table_close(KeyTable* table) noexcept nogil:
    release_pages(table.keys, table.capacity * sizeof(KeptKey))
    release_pages(table.heads, sizeof(uint32_t) << table.head_bits)
    release_pages(table.links, table.capacity * sizeof(uint32_t))


cdef inline void key_table_clear(KeyTable* table) noexcept nogil:
    if table.count:
        memset(table.heads, 0, sizeof(uint32_t) << table.head_bits)
    table.oldest = 0
    table.count = 0


cdef inline KeptKey* key_at(const KeyTable* table, uint32_t number) noexcept nogil:
    """Return the table's entry with this `number`, counting from 0 for the oldest key."""
    return &table.keys[(table.oldest + number) % table.capacity]


cdef inline uint32_t owner_of_key(const KeyedPosting* posting) noexcept nogil:
    """Return the ID of the user whose ACT has this idempotency key, or 0 for a command's key."""
    return posting.account_id if posting.kind == LATER_ACT else 0


cdef inline uint32_t* key_head(const KeyTable* table, uint64_t key, uint32_t owner) noexcept nogil:
    cdef uint64_t mixed = key * 0x9E3779B97F4A7C15ULL + owner
    mixed = (mixed ^ mixed >> 32) * 0x9E3779B97F4A7C15ULL
    return &table.heads[mixed >> (64 - table.head_bits)]


cdef inline const KeyedPosting* key_find(
    const KeyTable* table, uint64_t key, uint32_t owner
) noexcept nogil:
    cdef uint32_t link = key_head(table, key, owner)[0] if table.count else 0
    cdef const KeyedPosting* posting
    while link:
        posting = &table.keys[link - 1].posting
        if posting.key == key and owner_of_key(posting) == owner:
            return posting
        link = table.links[link - 1]
    return NULL


cdef inline void key_add(
    KeyTable* table, const KeyedPosting* posting, int64_t time_ns
) noexcept nogil:
    """Append an idempotency key with its command. In a full table, it replaces the oldest key."""
    cdef uint32_t* head = key_head(table, posting.key, owner_of_key(posting))
    cdef uint32_t place
    if table.count == table.capacity:
        drop_oldest_key(table)
    place = (table.oldest + table.count) % table.capacity
    table.count += 1
    table.keys[place].posting = posting[0]
    table.keys[place].time_ns = time_ns
    table.links[place] = head[0]
    head[0] = place + 1


cdef inline void drop_oldest_key(KeyTable* table) noexcept nogil:
    cdef const KeyedPosting* posting = &table.keys[table.oldest].posting
    cdef uint32_t* link = key_head(table, posting.key, owner_of_key(posting))
    while link[0] != table.oldest + 1:
        link = &table.links[link[0] - 1]
    link[0] = table.links[table.oldest]
    table.oldest = (table.oldest + 1) % table.capacity
    table.count -= 1


cdef inline bint is_key_old(const KeyTable* table, uint32_t number, int64_t now_ns) noexcept nogil:
    return now_ns - key_at(table, number).time_ns >= PAYMENT_KEY_NS


cdef inline bint has_room_for_keys(
    const KeyTable* table, uint32_t count, int64_t now_ns
) noexcept nogil:
    """Return whether `count` idempotency keys can be added without evicting a recent one."""
    if table.count + count <= table.capacity:
        return True
    return count <= table.capacity and is_key_old(
        table, table.count + count - table.capacity - 1, now_ns
    )


cdef inline uint32_t recent_keys(const KeyTable* table, int64_t now_ns) noexcept nogil:
    """Return the number of idempotency keys that are too recent to be evicted."""
    cdef uint32_t low = 0
    cdef uint32_t high = table.count
    cdef uint32_t middle
    while low < high:
        middle = (low + high) // 2
        if is_key_old(table, middle, now_ns):
            low = middle + 1
        else:
            high = middle
    return table.count - low
