"""The compiled record writer agrees with the documented layout, `zlib` and `hashlib`."""

import zlib
from hashlib import blake2b
from random import Random

from hypothesis import given
from hypothesis import strategies as st

from oms.venue.plane.log import pack_record
from oms.venue.plane.log_constants import CHAIN, RECORD_HEAD, RECORD_MARKER

U64 = st.integers(0, (1 << 64) - 1)


@given(U64, st.integers(0, 1_500), U64, U64, U64, st.integers(1, 3))
def test_a_record_has_the_documented_bytes(previous, length, log_index, term, synced, kind):
    """The lengths cover both the compiled checksum and the library's."""
    payload = Random(previous).randbytes(length)
    head = RECORD_HEAD.pack(
        RECORD_MARKER, length, log_index, term, synced, zlib.crc32(payload), kind
    )
    chain = blake2b(CHAIN.pack(previous) + head, digest_size=8).digest()
    expected = head + chain + payload + bytes(-length % 8)
    assert pack_record(previous, payload, log_index, term, synced, kind) == expected
