"""Keeps the keys of the commands that move cash or shares, in a ring of a fixed size."""

from libc.string cimport memcmp

from oms._core.layout.types cimport *
from oms._core.state.state cimport State, keyed_count
from oms._core.state.state_parts cimport KeyedPosting


cdef inline const KeyedPosting* keyed_find(const State* state, uint64_t key) noexcept nogil:
    """Return the command with that key, or NULL if there is none or the key is 0."""
    cdef uint32_t i
    if key:
        for i in range(keyed_count(state)):
            if state.keyed[i].key == key:
                return &state.keyed[i]
    return NULL


cdef inline uint8_t answer_repeat(
    State* state, const KeyedPosting* known, const KeyedPosting* posting
) noexcept nogil:
    """Accept a command that equals the first one with its key, and reject any other."""
    if memcmp(known, posting, sizeof(KeyedPosting)):
        return REJECT_WRONG_KEY
    state.is_repeat = state.numbers.rule_version >= RULES_REPEATED_KEYS
    return REJECT_NONE


cdef inline void keyed_add(State* state, const KeyedPosting* posting) noexcept nogil:
    """Add a command to the ring, in place of the oldest if it is full."""
    state.keyed[state.keys_taken & (POSTING_KEYS_MAX - 1)] = posting[0]
    state.keys_taken += 1
