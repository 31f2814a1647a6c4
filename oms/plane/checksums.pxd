"""CRC-32 and the chain hash of the journal for short inputs, without the cost of a library call.

tests/unit/replication/test_compiled_records.py compares them with `zlib` and `hashlib`.
"""

from libc.stdint cimport uint8_t, uint32_t, uint64_t
from libc.string cimport memcpy, memset

cdef extern from *:
    """
    /* The CRC of each value of four bits, for the reflected polynomial 0xEDB88320. */
    static const uint32_t CRC_OF_NIBBLE[16] = {
        0x00000000, 0x1db71064, 0x3b6e20c8, 0x26d930ac, 0x76dc4190, 0x6b6b51f4, 0x4db26158,
        0x5005713c, 0xedb88320, 0xf00f9344, 0xd6d6a3e8, 0xcb61b38c, 0x9b64c2b0, 0x86d3d2d4,
        0xa00ae278, 0xbdbdf21c};
    static const uint64_t BLAKE_IV[8] = {
        0x6a09e667f3bcc908, 0xbb67ae8584caa73b, 0x3c6ef372fe94f82b, 0xa54ff53a5f1d36f1,
        0x510e527fade682d1, 0x9b05688c2b3e6c1f, 0x1f83d9abfb41bd6b, 0x5be0cd19137e2179};
    /* The ten permutations of RFC 7693, one hexadecimal digit per word, the first word highest. */
    static const uint64_t BLAKE_SIGMA[10] = {
        0x0123456789abcdef, 0xea489fd61c02b753, 0xb8c052fdae367194, 0x7931dcbe265a40f8,
        0x905724afe1bc683d, 0x2c6a0b834d75fe19, 0xc51fed4a0763928b, 0xdb7ec13950f4862a,
        0x6fe9b308c2d714a5, 0xa2847615fb9e3cd0};
    """
    const uint32_t CRC_OF_NIBBLE[16]
    const uint64_t BLAKE_IV[8]
    const uint64_t BLAKE_SIGMA[10]

cdef enum:
    SHORT_BYTES = 400  # zlib is faster for longer inputs.
    BLAKE_PARAMETERS = 0x01010008  # Depth 1, fanout 1, no key, a digest of 8 bytes.


cdef inline uint32_t crc32(const void* data, Py_ssize_t size, uint32_t crc, zlib_crc32) except? 0:
    """Continue a CRC-32. `zlib_crc32` is `zlib.crc32`."""
    cdef Py_ssize_t place
    if size > SHORT_BYTES:
        return zlib_crc32((<const char*> data)[:size], crc)
    crc = ~crc
    for place in range(size):
        crc ^= (<const uint8_t*> data)[place]
        crc = CRC_OF_NIBBLE[crc & 15] ^ (crc >> 4)
        crc = CRC_OF_NIBBLE[crc & 15] ^ (crc >> 4)
    return ~crc


cdef inline uint64_t rotate_right(uint64_t word, int bits) noexcept nogil:
    return word >> bits | word << (64 - bits)


cdef inline uint64_t chain_hash(uint64_t previous, const void* data, size_t size) noexcept nogil:
    """BLAKE2b with a digest of 8 bytes (RFC 7693) of `previous` and at most 120 bytes of data."""
    cdef uint64_t m[16]
    cdef uint64_t v[16]
    cdef uint64_t order, first = BLAKE_IV[0] ^ BLAKE_PARAMETERS
    cdef int round_number, step, a, b, c, d, is_diagonal
    memset(m, 0, sizeof(m))
    m[0] = previous
    memcpy(&m[1], data, size)
    memcpy(v, BLAKE_IV, 64)
    memcpy(&v[8], BLAKE_IV, 64)
    v[0] = first
    v[12] ^= sizeof(previous) + size
    v[14] = ~v[14]  # This is the last block.
    for round_number in range(12):
        order = BLAKE_SIGMA[round_number % 10]
        for step in range(8):  # Mix the four columns, and then the four diagonals.
            a = step & 3
            is_diagonal = step >> 2
            b = 4 + ((a + is_diagonal) & 3)
            c = 8 + ((a + 2 * is_diagonal) & 3)
            d = 12 + ((a + 3 * is_diagonal) & 3)
            v[a] += v[b] + m[order >> 60]
            v[d] = rotate_right(v[d] ^ v[a], 32)
            v[c] += v[d]
            v[b] = rotate_right(v[b] ^ v[c], 24)
            v[a] += v[b] + m[(order >> 56) & 15]
            v[d] = rotate_right(v[d] ^ v[a], 16)
            v[c] += v[d]
            v[b] = rotate_right(v[b] ^ v[c], 63)
            order <<= 8
    return first ^ v[0] ^ v[8]
