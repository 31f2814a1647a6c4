"""Clocks for compiled code. It reads the system's clocks in C, and calls any others in Python."""

cimport cython

import time


@cython.final
cdef class Clocks:
    def __init__(self, monotonic_ns not None, wall_ns not None):
        self.monotonic = None if monotonic_ns is time.monotonic_ns else monotonic_ns
        self.wall = None if wall_ns is time.time_ns else wall_ns
