"""Measures how far the times of a recording go backward. Pure.

A replay keeps the order of the rows, because each depends on those before it. A row whose time is
earlier than that of a preceding row is therefore delayed until that time. Real feeds have a few
small inversions, but large or frequent ones mean that the data is not sorted.
"""

from datetime import UTC, datetime
from typing import Final, NamedTuple

import numpy as np

from oms.replay.lobster import NS
from oms.replay.refusal import refusal
from oms.replay.sending.packets import Integers
from oms.replay.units import decimal_text

DELAY_MAX_NS: Final = NS
NOTICEABLE_NS: Final = 1_000_000
NOTICEABLE_SHARE_MAX: Final = 0.01  # of the rows


class Disorder(NamedTuple):
    """The rows that are replayed later than their timestamps state."""

    delayed: int = 0
    longest_ns: int = 0
    is_serious: bool = False

    def text(self) -> str:
        seconds = decimal_text(self.longest_ns, 9).rstrip("0").rstrip(".")
        return (
            f"timestamps that go backward: {self.delayed:,}; these messages are delayed by up to "
            f"{seconds} s, so check that the data is sorted"
        )


def delays_of(times_ns: Integers) -> Integers:
    """How much earlier each time is than the latest one before it."""
    delays: Integers = np.maximum.accumulate(times_ns)
    delays -= times_ns
    return delays


def disorder_of(delays_ns: Integers) -> Disorder:
    longest_ns = int(delays_ns.max(initial=0))
    if not longest_ns:
        return Disorder()
    is_frequent = int((delays_ns > NOTICEABLE_NS).sum()) > NOTICEABLE_SHARE_MAX * len(delays_ns)
    is_serious = is_frequent or longest_ns > DELAY_MAX_NS
    return Disorder(int(np.count_nonzero(delays_ns)), longest_ns, is_serious)


def refuse_unsorted(times_ns: Integers, name: str, rows: str) -> None:
    """Refuse times that go back by more than a second. `rows` is their name in the message."""
    if (times_ns[1:] >= times_ns[:-1]).all():
        return
    delays_ns = delays_of(times_ns)
    if (late := np.flatnonzero(delays_ns > DELAY_MAX_NS)).size:
        time_ns, delay_ns = int(times_ns[late[0]]), int(delays_ns[late[0]])
        moments = f"{moment_text(time_ns)} follows {moment_text(time_ns + delay_ns)}"
        why = f"the {rows} are not in order: {moments}"
        raise refusal(name, why, "sort the rows by time, with a stable sort")


def moment_text(time_ns: int) -> str:
    """The date and time in UTC, or only the time if it counts from midnight."""
    moment = datetime.fromtimestamp(time_ns // NS, UTC)
    return f"{moment:%Y-%m-%d %H:%M:%S}" if moment.year > 1970 else f"{moment:%H:%M:%S}"
