"""Chooses the seconds at which a replay is compared with the best prices of its file. Pure.

Called by `comparison.py`. Neither book changes between two messages, so one sample stands for all
seconds until the next change. The number of samples therefore depends on the number of messages,
and not on the duration of the recording.
"""

from collections.abc import Sequence
from itertools import chain
from typing import Final

import numpy as np

from oms.replay.lobster import NS
from oms.replay.recording import Recording
from oms.replay.sending.packets import Integers

_BLOCK: Final = 1 << 16  # The number of times that are examined at once.


def compared_seconds(
    recorded: Recording, gaps: Sequence[tuple[int, int]], *, first_ns: int, last_ns: int
) -> tuple[Integers, Integers]:
    """The time of each sample, and how many whole seconds outside `gaps` it stands for."""
    limits_ns = np.array([first_ns, *chain(*gaps), last_ns])
    starts = _next_seconds(np.maximum(limits_ns[::2], first_ns))
    stops = np.minimum(limits_ns[1::2], last_ns) // NS + 1
    tables = [one for one in (recorded.messages, recorded.best) if one is not None]
    changes = [
        _distinct(_next_seconds(rows["time_ns"][start : start + _BLOCK] + recorded.midnight_ns))
        for rows in tables
        for start in range(0, len(rows), _BLOCK)
    ]
    starts, stops = starts[starts < stops], stops[starts < stops]
    seconds = _distinct(np.sort(np.concatenate([starts, stops, *changes])))
    is_compared = np.searchsorted(starts, seconds, "right") > np.searchsorted(
        stops, seconds, "right"
    )
    # The last second follows the end of the last period, so it is never compared.
    return seconds[is_compared] * NS, np.diff(seconds)[is_compared[:-1]]


def _next_seconds(times_ns: Integers) -> Integers:
    return (times_ns + (NS - 1)) // NS


def _distinct(seconds: Integers) -> Integers:
    """Remove each value that equals the preceding one."""
    return seconds.compress(np.append(True, seconds[1:] != seconds[:-1]))
