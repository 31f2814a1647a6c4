"""The header of a PUB frame. oms/wire/frames.py defines the layout, and a test compares the two."""

from libc.stdint cimport int64_t, uint8_t, uint16_t, uint32_t, uint64_t


cdef struct FrameHeader:
    uint8_t version
    uint8_t kind
    uint16_t flags
    uint32_t epoch
    uint64_t number
    int64_t timestamp_ns
