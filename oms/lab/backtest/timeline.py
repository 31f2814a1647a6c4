"""Finds when the recording of each instrument ends, and where it is incomplete. Pure."""

from collections.abc import Sequence
from typing import NamedTuple, cast

import numpy as np

from oms._core.engine import Tape
from oms.lab.backtest.day_venue import Listing
from oms.lab.steps import CANCELS, FORM_COUNT, PHASE, RESUME, STEP
from oms.lab.tape import Rows
from oms.replay.recording import Recording


class Timeline(NamedTuple):
    """The times of one instrument's recording, at the venue."""

    end_ns: int  # of its last message
    gaps_ns: tuple[int, ...] = ()  # At each of these times, a gap cancels the user's day orders.
    reopenings_ns: tuple[int, ...] = ()  # The auctions that follow these gaps end at these times.
    auctions_ns: tuple[int, ...] = ()  # All auctions end at these times.
    edges: Rows | None = None  # `Recording.edges`, with times since 1970
    snapshot_ns: int = 0  # of the first snapshot, if messages precede it
    flagged_gaps_ns: tuple[int, ...] = ()  # starts and ends in turn; the last gap may have no end
    rolls_ns: tuple[int, ...] = ()  # From each of these times, the symbol is another contract.


def timelines_of(tape: Tape, listings: Sequence[Listing]) -> dict[int, Timeline]:
    """The timelines by instrument id. The recordings must have their dates."""
    steps = np.frombuffer(cast("bytes", tape.entries), STEP)
    phases = steps[steps["flags"] & PHASE != 0]
    found = {}
    for number, recorded in enumerate(one.recorded for one in listings):
        start_ns = recorded.midnight_ns + int(recorded.messages["time_ns"][0])
        own = phases[phases["form"] // FORM_COUNT == number]
        is_gap = own["flags"] & CANCELS != 0
        # A gap's halt is followed by an auction, and then by continuous trading.
        reopenings = own[2:][is_gap[:-2] & (own["form"][2:] % FORM_COUNT == RESUME)]
        found[number + 1] = Timeline(
            recorded.end_ns,
            tuple(own["time_ns"][is_gap].tolist()),
            tuple(reopenings["time_ns"].tolist()),
            tuple(own["time_ns"][own["form"] % FORM_COUNT == RESUME].tolist()),
            _edges_of(recorded),
            start_ns + recorded.incomplete_ns if recorded.incomplete_ns else 0,
            _times_ns(recorded, recorded.flagged_gaps),
            _times_ns(recorded, recorded.rolls),
        )
    return found


def _times_ns(recorded: Recording, rows: Rows | None) -> tuple[int, ...]:
    return () if rows is None else tuple((rows["time_ns"] + recorded.midnight_ns).tolist())


def _edges_of(recorded: Recording) -> Rows | None:
    if recorded.edges is None:
        return None
    edges = recorded.edges.copy()
    edges["time_ns"] += recorded.midnight_ns
    return edges
