"""Finds when the recording of each instrument ends, has gaps, and resumes after halts. Pure."""

from collections.abc import Sequence
from typing import NamedTuple, cast

import numpy as np

from oms._core.engine import Tape
from oms.lab.backtest.day_venue import Listing
from oms.lab.backtest.gaps import gaps_of
from oms.lab.steps import FORM_COUNT, RESUME, STEP
from oms.lab.tape import Rows
from oms.replay.lobster import Kind
from oms.replay.recording import Recording


class Timeline(NamedTuple):
    """The times of one instrument's recording, at the venue."""

    end_ns: int  # of its last message
    resumed_ns: tuple[int, ...] = ()  # the end of each halt
    gaps: tuple[tuple[int, int], ...] = ()  # See `gaps_of`.
    edges: Rows | None = None  # `Recording.edges`, with times since 1970
    snapshot_ns: int = 0  # of the first snapshot, if messages precede it
    opening_call_ns: int = 0  # the start of a call that no recorded trade precedes
    flagged_gaps_ns: tuple[int, ...] = ()  # starts and ends in turn; the last gap may have no end
    rolls_ns: tuple[int, ...] = ()  # From each of these times, the symbol is another contract.


def timelines_of(tape: Tape, listings: Sequence[Listing]) -> dict[int, Timeline]:
    """The timelines by instrument id. The recordings must have their dates."""
    recordings = [one.recorded for one in listings]
    end_ns = max(one.end_ns for one in recordings)
    steps = np.frombuffer(cast("bytes", tape.entries), STEP)
    numbers, forms = np.divmod(steps["form"], FORM_COUNT)
    found = {}
    for number, recorded in enumerate(recordings):
        is_own = numbers == number
        last = len(steps) - 1 - int(is_own[::-1].argmax()) if len(steps) else -1
        start_ns = recorded.midnight_ns + int(recorded.messages["time_ns"][0])
        last_ns = end_ns if last == len(steps) - 1 else int(steps["time_ns"][last])
        found[number + 1] = Timeline(
            recorded.end_ns if recorded.lasts_to_final_quote else last_ns,
            tuple(steps["time_ns"][is_own & (forms == RESUME)].tolist()),
            gaps_of(recorded),
            _edges_of(recorded),
            start_ns + recorded.incomplete_ns if recorded.incomplete_ns else 0,
            _opening_call_ns(recorded),
            _times_ns(recorded, recorded.flagged_gaps),
            _times_ns(recorded, recorded.rolls),
        )
    return found


def _opening_call_ns(recorded: Recording) -> int:
    """Nasdaq's files state their halts. Other data shows a call only once its book is crossed."""
    if recorded.is_nasdaq:
        return 0
    first = recorded.messages[np.argmax(recorded.messages["kind"] >= Kind.EXECUTE)]
    return recorded.midnight_ns + int(first["time_ns"]) if first["kind"] == Kind.HALT else 0


def _times_ns(recorded: Recording, rows: Rows | None) -> tuple[int, ...]:
    return () if rows is None else tuple((rows["time_ns"] + recorded.midnight_ns).tolist())


def _edges_of(recorded: Recording) -> Rows | None:
    if recorded.edges is None:
        return None
    edges = recorded.edges.copy()
    edges["time_ns"] += recorded.midnight_ns
    return edges
