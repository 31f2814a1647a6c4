"""Finds when the recording of each instrument ends, and when its trading resumes. Pure."""

from typing import NamedTuple, cast

import numpy as np

from oms._core.engine import Tape
from oms.lab.steps import FORM_COUNT, RESUME, STEP


class Timeline(NamedTuple):
    """The times of one instrument's recording, at the venue."""

    end_ns: int  # of its last message
    resumed_ns: tuple[int, ...]  # the end of each halt


def timelines_of(tape: Tape, instrument_count: int, end_ns: int) -> dict[int, Timeline]:
    """The timelines by instrument id, for a day whose last message is at `end_ns`.

    The log of a venue has no halts here, because its own auctions are replayed.
    """
    if not tape.forms:
        return {tape.instrument_id: Timeline(end_ns, ())}
    steps = np.frombuffer(cast("bytes", tape.entries), STEP)
    numbers, forms = np.divmod(steps["form"], FORM_COUNT)
    found = {}
    for number in range(instrument_count):
        is_own = numbers == number
        last = len(steps) - 1 - int(is_own[::-1].argmax()) if len(steps) else -1
        found[number + 1] = Timeline(
            end_ns if last == len(steps) - 1 else int(steps["time_ns"][last]),
            tuple(steps["time_ns"][is_own & (forms == RESUME)].tolist()),
        )
    return found
