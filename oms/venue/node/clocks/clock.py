"""The only reader of system time in a node.

Called by the loop once a turn; everything else gets `now_ns` as an argument (ARCHITECTURE.md, Log
time). Wall time stamps entries and status, monotonic time drives leases and periods.
"""

import time
from collections.abc import Callable

from oms.runtime import system


class Clock:
    """System time in nanoseconds. The functions are built-ins, so compiled code calls no Python."""

    now_ns: Callable[[], int] = staticmethod(time.time_ns)  # Since 1970, UTC.
    monotonic_ns: Callable[[], int] = staticmethod(time.monotonic_ns)
    boottime_ns: Callable[[], int] = staticmethod(system.boottime_ns)
