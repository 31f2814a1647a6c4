"""Clocks for compiled code. It reads the system's clocks in C, and calls any others in Python."""

from collections.abc import Callable
from typing import final

@final
class Clocks:
    """A monotonic clock and a wall clock for compiled code."""

    def __init__(self, monotonic_ns: Callable[[], int], wall_ns: Callable[[], int]) -> None: ...
