"""CRC-32 and the chain hash of the journal for short inputs, without the cost of a library call.

tests/unit/venue/replication/test_compiled_records.py compares them with `zlib` and `hashlib`.
"""

from libc.stdint cimport uint8_t, uint32_t, uint64_t
from libc.string cimport memcpy, memset

cdef extern from *:
    """
    /* Row k has the CRC of each value of four bits that 4 k zero bits follow, for the reflected
       polynomial 0xEDB88320. Tables of bytes would be slower, because the cache is cold. */
    static const uint32_t CRC_OF_NIBBLE[8][16] = {
        {0x00000000, 0x1db71064, 0x3b6e20c8, 0x26d930ac, 0x76dc4190, 0x6b6b51f4, 0x4db26158,
         0x5005713c, 0xedb88320, 0xf00f9344, 0xd6d6a3e8, 0xcb61b38c, 0x9b64c2b0, 0x86d3d2d4,
         0xa00ae278, 0xbdbdf21c},
        {0x00000000, 0x77073096, 0xee0e612c, 0x990951ba, 0x076dc419, 0x706af48f, 0xe963a535,
         0x9e6495a3, 0x0edb8832, 0x79dcb8a4, 0xe0d5e91e, 0x97d2d988, 0x09b64c2b, 0x7eb17cbd,
         0xe7b82d07, 0x90bf1d91},
        {0x00000000, 0x4ac21251, 0x958424a2, 0xdf4636f3, 0xf0794f05, 0xbabb5d54, 0x65fd6ba7,
         0x2f3f79f6, 0x3b83984b, 0x71418a1a, 0xae07bce9, 0xe4c5aeb8, 0xcbfad74e, 0x8138c51f,
         0x5e7ef3ec, 0x14bce1bd},
        {0x00000000, 0x191b3141, 0x32366282, 0x2b2d53c3, 0x646cc504, 0x7d77f445, 0x565aa786,
         0x4f4196c7, 0xc8d98a08, 0xd1c2bb49, 0xfaefe88a, 0xe3f4d9cb, 0xacb54f0c, 0xb5ae7e4d,
         0x9e832d8e, 0x87981ccf},
        {0x00000000, 0x1c26a370, 0x384d46e0, 0x246be590, 0x709a8dc0, 0x6cbc2eb0, 0x48d7cb20,
         0x54f16850, 0xe1351b80, 0xfd13b8f0, 0xd9785d60, 0xc55efe10, 0x91af9640, 0x8d893530,
         0xa9e2d0a0, 0xb5c473d0},
        {0x00000000, 0x01c26a37, 0x0384d46e, 0x0246be59, 0x0709a8dc, 0x06cbc2eb, 0x048d7cb2,
         0x054f1685, 0x0e1351b8, 0x0fd13b8f, 0x0d9785d6, 0x0c55efe1, 0x091af964, 0x08d89353,
         0x0a9e2d0a, 0x0b5c473d},
        {0x00000000, 0x5019579f, 0xa032af3e, 0xf02bf8a1, 0x9b14583d, 0xcb0d0fa2, 0x3b26f703,
         0x6b3fa09c, 0xed59b63b, 0xbd40e1a4, 0x4d6b1905, 0x1d724e9a, 0x764dee06, 0x2654b999,
         0xd67f4138, 0x866616a7},
        {0x00000000, 0xb8bc6765, 0xaa09c88b, 0x12b5afee, 0x8f629757, 0x37def032, 0x256b5fdc,
         0x9dd738b9, 0xc5b428ef, 0x7d084f8a, 0x6fbde064, 0xd7018701, 0x4ad6bfb8, 0xf26ad8dd,
         0xe0df7733, 0x58631056}};
    static const uint64_t BLAKE_IV[8] = {
        0x6a09e667f3bcc908, 0xbb67ae8584caa73b, 0x3c6ef372fe94f82b, 0xa54ff53a5f1d36f1,
        0x510e527fade682d1, 0x9b05688c2b3e6c1f, 0x1f83d9abfb41bd6b, 0x5be0cd19137e2179};
    /* The ten permutations of RFC 7693, one hexadecimal digit per word, the first word highest. */
    static const uint64_t BLAKE_SIGMA[10] = {
        0x0123456789abcdef, 0xea489fd61c02b753, 0xb8c052fdae367194, 0x7931dcbe265a40f8,
        0x905724afe1bc683d, 0x2c6a0b834d75fe19, 0xc51fed4a0763928b, 0xdb7ec13950f4862a,
        0x6fe9b308c2d714a5, 0xa2847615fb9e3cd0};
    """
    const uint32_t CRC_OF_NIBBLE[8][16]
    const uint64_t BLAKE_IV[8]
    const uint64_t BLAKE_SIGMA[10]

cdef enum:
    # Inputs up to this size use the inline CRC-32, because zlib is faster only for longer ones.
    SHORT_BYTES = 1024
    # These BLAKE2b parameters select depth 1, fanout 1, no key, and a digest of 8 bytes.
    BLAKE_PARAMETERS = 0x01010008


cdef inline uint32_t crc32(const void* data, Py_ssize_t size, uint32_t crc, zlib_crc32) except? 0:
    """Continue a CRC-32. `zlib_crc32` is `zlib.crc32`."""
    cdef Py_ssize_t place
    cdef uint32_t word
    if size > SHORT_BYTES:
        return zlib_crc32((<const char*> data)[:size], crc)
    crc = ~crc
    for place in range(size // 4):
        memcpy(&word, <const char*> data + 4 * place, 4)
        word ^= crc
        crc = (
            CRC_OF_NIBBLE[7][word & 15] ^ CRC_OF_NIBBLE[6][word >> 4 & 15]
            ^ CRC_OF_NIBBLE[5][word >> 8 & 15] ^ CRC_OF_NIBBLE[4][word >> 12 & 15]
            ^ CRC_OF_NIBBLE[3][word >> 16 & 15] ^ CRC_OF_NIBBLE[2][word >> 20 & 15]
            ^ CRC_OF_NIBBLE[1][word >> 24 & 15] ^ CRC_OF_NIBBLE[0][word >> 28]
        )
    for place in range(size & ~3, size):
        crc ^= (<const uint8_t*> data)[place]
        crc = CRC_OF_NIBBLE[1][crc & 15] ^ CRC_OF_NIBBLE[0][crc >> 4 & 15] ^ (crc >> 8)
    return ~crc


cdef inline uint64_t rotate_right(uint64_t word, int bits) noexcept nogil:
    return word >> bits | word << (64 - bits)


cdef inline uint64_t chain_hash(uint64_t previous, const void* data, size_t size) noexcept nogil:
    """Return the 8-byte BLAKE2b digest (RFC 7693) of `previous` and at most 120 bytes of data."""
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
    v[14] = ~v[14]  # Inverting this word marks the block as the last one.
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
