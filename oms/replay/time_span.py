"""Rejects a time that is too far from the other times of a recording.

Called by the readers of tables for each block of an instrument's rows. Pure. A single wrong time
would otherwise stretch a recording over years, or move it to another date.
"""

from typing import Final

import msgspec
import numpy as np

from oms.replay.converted import Converted
from oms.replay.disorder import delays_of, moment_text
from oms.replay.lobster import DAY_S, EPOCH_S, NS
from oms.replay.refusal import refusal
from oms.replay.sending.packets import Integers
from oms.replay.tables.table import Block, Mask

PAUSE_DAYS_MAX: Final = 21  # The longest holidays close an exchange for about two weeks.
DURATION_DAYS_MAX: Final = 366
DAY_NS: Final = DAY_S * NS
_DELAY_MAX_NS: Final = 60 * NS


class TimeSpan:
    """The times of one instrument's rows so far."""

    def __init__(self) -> None:
        self._bounds_ns: tuple[int, ...] = ()  # the earliest and the latest time
        self._last: tuple[int, int] | None = None  # the time and the place of the last row

    def add(self, block: Block, times_ns: Integers, has_time: Mask | None = None) -> None:
        """Check the times of a block's rows, or of those with `has_time`. Raises: SettingsError."""
        places = block.places
        if has_time is not None and not has_time.all():
            times_ns, places = times_ns[has_time], places[has_time]
        if not len(times_ns):
            return
        known_ns = (*self._bounds_ns, int(times_ns.min()), int(times_ns.max()))
        if max(known_ns) - min(known_ns) > PAUSE_DAYS_MAX * DAY_NS:
            self._check_pauses(block, times_ns, places)
            self._check_duration(block, times_ns, places)
        self._bounds_ns = min(known_ns), max(known_ns)
        self._last = int(times_ns[-1]), int(places[-1])

    def _check_pauses(self, block: Block, times_ns: Integers, places: Integers) -> None:
        if self._last is not None:
            times_ns, places = np.append(self._last[0], times_ns), np.append(self._last[1], places)
        is_far = np.abs(np.diff(times_ns)) > PAUSE_DAYS_MAX * DAY_NS
        if is_far.any():
            row, word = int(is_far.argmax()), block.place_word
            why = (
                f"{word} {places[row]} has the time {_time_text(times_ns[row])}, and {word} "
                f"{places[row + 1]} has {_time_text(times_ns[row + 1])}; consecutive times may be "
                f"at most {PAUSE_DAYS_MAX} days apart"
            )
            do = f"correct or remove the {word} with the wrong time, or split the data at the pause"
            raise refusal(block.name, why, do)

    def _check_duration(self, block: Block, times_ns: Integers, places: Integers) -> None:
        earliest_ns, latest_ns = self._bounds_ns or (int(times_ns[0]),) * 2
        durations_ns = np.maximum.accumulate(np.maximum(times_ns, latest_ns))
        durations_ns -= np.minimum.accumulate(np.minimum(times_ns, earliest_ns))
        is_beyond = durations_ns > DURATION_DAYS_MAX * DAY_NS
        if is_beyond.any():
            row = int(is_beyond.argmax())
            why = (
                f"{block.place_word} {places[row]} has the time {_time_text(times_ns[row])}, with "
                f"which the recording lasts more than {DURATION_DAYS_MAX} days"
            )
            raise refusal(block.name, why, "split the data into shorter periods")


class LatestTime:
    """Rejects a time that is more than a minute before the latest one so far."""

    def __init__(self) -> None:
        self._time_ns, self._place = 0, 0

    def add(self, block: Block, times_ns: Integers, rows: Integers) -> None:
        """Check the times of these rows of a block. Raises: SettingsError."""
        times_ns = np.append(self._time_ns, times_ns)

        def place(at: int) -> int:
            return int(block.places[rows[at - 1]]) if at else self._place

        is_early = delays_of(times_ns) > _DELAY_MAX_NS
        if is_early.any():
            early, word = int(is_early.argmax()), block.place_word
            late = int(times_ns[:early].argmax())
            why = (
                f"{word} {place(late)} has the time {_time_text(times_ns[late])}, and {word} "
                f"{place(early)} has {_time_text(times_ns[early])}; the time may go back by at "
                "most a minute"
            )
            do = (
                f"correct or remove the {word} with the wrong time, and keep the records in the "
                "order of the download"
            )
            raise refusal(block.name, why, do)
        latest = int(times_ns.argmax())
        self._time_ns, self._place = int(times_ns[latest]), place(latest)


def with_longest_pause(data: Converted) -> Converted:
    """Add a remark about a pause of more than a day, which may be due to a wrong time."""
    times_ns = data.messages["time_ns"]
    if times_ns[-1] - times_ns[0] <= DAY_NS:
        return data
    row = int(np.diff(times_ns).argmax())
    start_ns, end_ns = times_ns[row : row + 2]
    if end_ns - start_ns <= DAY_NS:
        return data
    remark = f"the data has no messages from {_time_text(start_ns)} to {_time_text(end_ns)}"
    return msgspec.structs.replace(data, remarks=(*data.remarks, remark))


def _time_text(time_ns: np.int64) -> str:
    if time_ns < EPOCH_S * NS:
        return f"{time_ns // NS:,} s after midnight"
    return f"{moment_text(int(time_ns))} UTC"
