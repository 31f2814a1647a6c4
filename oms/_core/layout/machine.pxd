"""Declares the functions and macros of machine.h."""

from libc.stdint cimport int64_t, uint32_t, uint64_t

cdef extern from "machine.h" nogil:
    ctypedef long long wide "quorate_wide"  # 128 bits
    void INVARIANT(bint condition) noexcept
    void each "QUORATE_EACH"(...) noexcept  # each(take, hash_, word, word, ...)
    bint LIKELY "QUORATE_LIKELY"(bint condition) noexcept
    bint UNLIKELY "QUORATE_UNLIKELY"(bint condition) noexcept
    uint32_t either "quorate_either"(bint is_first, uint32_t first, uint32_t second) noexcept
    uint32_t highest_bit "quorate_highest"(uint64_t word) noexcept
    uint32_t lowest_bit "quorate_lowest"(uint64_t word) noexcept
    void rare "quorate_rare"() noexcept
    void* apart "quorate_apart"(void* function) noexcept
    void prefetch "QUORATE_PREFETCH"(const void* address) noexcept
    ctypedef struct pair "quorate_pair":
        pass
    pair paired "quorate_paired"(uint64_t first, uint64_t second) noexcept
    void put_pair "quorate_put_pair"(uint64_t* words, pair both) noexcept
    void copy_pair "quorate_copy_pair"(uint64_t* words, const uint64_t* source) noexcept
    void zero_128 "quorate_zero_128"(void* target) noexcept
    uint64_t crossed "quorate_crossed"(uint64_t a, uint64_t b) noexcept
    uint64_t high_half "quorate_high"(uint64_t a, uint64_t b) noexcept
    int64_t share_of "quorate_share"(int64_t whole, int64_t part, int64_t of) noexcept
    int64_t rated "quorate_rated"(int64_t rate, int64_t amount, int64_t* carry) noexcept
    void widen "quorate_widen"(wide* sum, int64_t value) noexcept
    wide converted "quorate_converted"(wide value, int64_t rate) noexcept
    void avoid_huge_pages "quorate_avoid_huge"(bint is_avoided) noexcept
    void* take_pages "quorate_take"(size_t size) noexcept
    void release_pages "quorate_release"(void* pages, size_t size) noexcept
    void* stretch_pages "quorate_stretch"(void* pages, size_t before, size_t size) noexcept
    void* grow_array "quorate_grow"(void* array, size_t size) noexcept
    void* take_scratch "quorate_take_scratch"(size_t count, size_t size) noexcept
    void release_scratch "quorate_release_scratch"(void* array) noexcept
    void require_memory "quorate_require_memory"(bint is_allocated) noexcept
    bint guarded "quorate_guarded"(void (*work)(void*) noexcept nogil, void* job) noexcept
    const uint64_t MIX "QUORATE_MIX"
    const uint64_t PAIR "QUORATE_PAIR"
    const uint64_t U64_MAX "QUORATE_U64_MAX"
    const bint IS_DEBUG "QUORATE_DEBUG"
