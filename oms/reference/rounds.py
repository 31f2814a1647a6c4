"""Folds event records into one of 128 bytes by rounds of AES (FIPS 197), for the digest.

A record is eight lanes of 16 bytes. One round of all eight is computed at once, on an integer of
1,024 bits whose bytes are those of the record: byte `4c + r` of a lane is row `r` of column `c`. So
a shift by 8 bits is one row, by 32 bits one column, and a mask selects the bytes. Promises: the
same bytes as the processor's `aesenc` for each lane.
"""

from collections.abc import Sequence
from itertools import accumulate
from typing import Final

from oms.bounds import EVENT_BYTES


def _times(a: int, b: int) -> int:
    """The product in AES's field of 256 elements."""
    product = 0
    while b:
        product ^= a * (b & 1)
        a = a << 1 ^ (a >> 7) * 0x11B
        b >>= 1
    return product


# The powers of 3 are all of the field's 255 elements other than 0.
_POWERS: Final = tuple(accumulate([3] * 254, _times, initial=1))


def _in_s_box(byte: int) -> int:
    inverse = _POWERS[-_POWERS.index(byte)] if byte else 0
    turned = inverse << 8 | inverse
    return (inverse ^ turned >> 7 ^ turned >> 6 ^ turned >> 5 ^ turned >> 4 ^ 0x63) & 0xFF


def _mask(columns: Sequence[int], rows: Sequence[int]) -> int:
    """All bits of the bytes in those columns and rows, in every lane."""
    lane = bytes(0xFF * (at // 4 in columns and at % 4 in rows) for at in range(16))
    return int.from_bytes(lane * (EVENT_BYTES // 16), "little")


_ALL: Final = range(4)
_SUBSTITUTED: Final = bytes(map(_in_s_box, range(256)))
_TWICE: Final = bytes(_times(byte, 2) for byte in _SUBSTITUTED)

# ShiftRows: rows 1 and 3 go one column to the left, then rows 2 and 3 two more.
_EVEN: Final = _mask(_ALL, (0, 2))
_ODD: Final = _mask((0, 1, 2), (1, 3))
_ODD_LAST: Final = _mask((3,), (1, 3))
_UPPER: Final = _mask(_ALL, (0, 1))
_LOWER_FIRST: Final = _mask((0, 1), (2, 3))
_LOWER_LAST: Final = _mask((2, 3), (2, 3))

# The row below, for MixColumns; of the last row the first.
_NOT_LAST: Final = _mask(_ALL, (0, 1, 2))
_LAST: Final = _mask(_ALL, (3,))


def fold(records: bytes) -> bytes:
    """Fold all records: each is the key of a round that the result so far goes through."""
    state = records[:EVENT_BYTES]
    for at in range(EVENT_BYTES, len(records), EVENT_BYTES):
        x = int.from_bytes(state, "little")
        x = x & _EVEN | x >> 32 & _ODD | x << 96 & _ODD_LAST
        x = x & _UPPER | x >> 64 & _LOWER_FIRST | x << 64 & _LOWER_LAST
        state = x.to_bytes(EVENT_BYTES, "little")
        once = int.from_bytes(state.translate(_SUBSTITUTED), "little")
        twice = int.from_bytes(state.translate(_TWICE), "little")
        # 2 of its own, 3 of the row below, 1 of each other: by a row at a time.
        others = once ^ (once >> 8 & _NOT_LAST | once << 24 & _LAST)
        others = twice ^ once ^ (others >> 8 & _NOT_LAST | others << 24 & _LAST)
        mixed = twice ^ (others >> 8 & _NOT_LAST | others << 24 & _LAST)
        key = int.from_bytes(records[at : at + EVENT_BYTES], "little")
        state = (mixed ^ key).to_bytes(EVENT_BYTES, "little")
    return state
