"""Finds the periods in which a recording is silent: its gaps and its nights. Pure.

A gap is a silence that is far longer than the activity just before it would explain, so the usual
pauses of a quiet instrument are not gaps. A night is a silence of hours between two sessions.
"""

from typing import Final, NamedTuple

import numpy as np

from oms.replay.lobster import DAY_S, NS, Kind
from oms.replay.recording import Recording
from oms.replay.sending.packets import Integers

GAP_NS_MIN: Final = 30 * NS
USUAL_PAUSES_MAX: Final = 100  # A gap is longer than this many of the preceding pauses.
NIGHT_NS_MIN: Final = 3 * 3_600 * NS  # This applies to a silence that contains midnight.
# The data's zone may not be the market's, so a silence of this length is a night at any hour.
LONG_NIGHT_NS_MIN: Final = 7 * 3_600 * NS
_SLOT_NS: Final = NS // 10  # The messages within one slot count as one update.
_PAUSES_MIN, _PAUSES_MAX = 10, 100  # The usual pause is the mean of this many.
_BLOCK: Final = 1 << 20  # The number of times that are examined at once.

Period = tuple[int, int]  # The last time before a silence, and the first time after it.


class Silences(NamedTuple):
    """The times count from the recording's midnight. A night can also be among the gaps."""

    gaps: list[Period]
    nights: list[Period]
    median_ns: int  # The median pause between two updates.


def silences_of(recorded: Recording) -> Silences:
    """A silence that begins or ends with a halt message is not a gap."""
    messages = recorded.messages
    tables = [messages] if recorded.best is None else [messages, recorded.best]
    blocks = [
        _ends_of_slots(rows["time_ns"][start : start + _BLOCK])
        for rows in tables
        for start in range(0, len(rows), _BLOCK)
    ]
    times_ns = np.sort(np.concatenate(blocks))
    lasts = np.flatnonzero(np.diff(times_ns // _SLOT_NS))
    starts_ns, ends_ns = times_ns[lasts], times_ns[lasts + 1]
    halts = set(messages["time_ns"][messages["kind"] == int(Kind.HALT)].tolist())
    gaps = _gaps_in(starts_ns, ends_ns, int(times_ns[0]))
    return Silences(
        gaps=[one for one in gaps if halts.isdisjoint(one)],
        nights=_nights_in(starts_ns, ends_ns),
        median_ns=int(np.median(ends_ns - starts_ns)) if len(lasts) else 0,
    )


def _ends_of_slots(times_ns: Integers) -> Integers:
    times_ns = np.ascontiguousarray(times_ns)  # The field of a record is slow to read repeatedly.
    slots = times_ns // _SLOT_NS
    lasts = np.flatnonzero(slots[1:] != slots[:-1])
    return np.concatenate([times_ns[[0, -1]], times_ns[lasts], times_ns[lasts + 1]])


def _nights_in(starts_ns: Integers, ends_ns: Integers) -> list[Period]:
    has_midnight = starts_ns // (DAY_S * NS) != ends_ns // (DAY_S * NS)
    is_night = ends_ns - starts_ns >= np.where(has_midnight, NIGHT_NS_MIN, LONG_NIGHT_NS_MIN)
    return list(zip(starts_ns[is_night].tolist(), ends_ns[is_night].tolist(), strict=True))


def _gaps_in(starts_ns: Integers, ends_ns: Integers, first_ns: int) -> list[Period]:
    pauses_ns, gaps = np.diff(ends_ns, prepend=first_ns), []
    for place in np.flatnonzero(ends_ns - starts_ns >= GAP_NS_MIN).tolist():
        before = pauses_ns[max(place - _PAUSES_MAX, 0) : place]
        if place >= _PAUSES_MIN and pauses_ns[place] > USUAL_PAUSES_MAX * before.mean():
            gaps.append((int(starts_ns[place]), int(ends_ns[place])))
            pauses_ns[place] = before.mean()  # One gap must not hide the next.
    return gaps
