"""Plays the tape of a recorded day without a strategy, and compares the result with the files."""

from collections import Counter
from collections.abc import Sequence
from functools import cached_property
from typing import Final

import numpy as np
import numpy.typing as npt

from oms._core.engine import Engine, Tape, sample_tape
from oms.lab.backtest.agreement import Agreement
from oms.lab.backtest.compared_seconds import compared_seconds
from oms.lab.backtest.day_venue import Listing
from oms.lab.backtest.recorded_book import Counts
from oms.lab.backtest.start import zone_faults
from oms.lab.steps import AGGRESSOR, CONTINUED, EXECUTION, FORM_COUNT, ORDER, STEP, Steps
from oms.lab.tape import MARK, Alone, Rows, best_of, events_of, fills_of, trades_of
from oms.messages.enums import EventKind
from oms.messages.reasons import RejectReason
from oms.replay.alarms import Alarm
from oms.replay.lobster import UNKNOWN_QUOTE, Kind
from oms.replay.progress import Bar, no_bar
from oms.replay.recording import Recording
from oms.replay.sending.packets import Integers

BLOCK_BYTES: Final = STEP.itemsize << 15  # played at once, which bounds the events in memory
_BEST: Final = ("bid", "bid_size", "ask", "ask_size")
_SAMPLE: Final = np.dtype(  # oms/_core/backtest/sampling.pxi
    [("time_ns", "<i8"), ("instrument_id", "<i8"), ("best", "<i8", len(_BEST))]
)
_SENT: Final = np.dtype([("form", "<u2"), ("flags", "<u2")])


def compare(
    begin: bytes, tape: Tape, listings: Sequence[Listing], counts: Sequence[Counts], *,
    bar: Bar = no_bar,
) -> tuple[Alone, tuple[Agreement, ...]]:  # fmt: skip
    """Play the whole tape from the snapshot `begin`. The recordings must have their dates."""
    stated, weights = map(np.concatenate, zip(*map(_stated_samples, listings), strict=True))
    order = np.argsort(stated["time_ns"], kind="stable")
    stated, weights = stated.take(order), weights.take(order)
    player = _Player(begin, tape)
    is_equal = (player.play(stated, bar)["best"] == stated["best"]).all(axis=1)
    agreements = []
    for listing, count in zip(listings, counts, strict=True):
        recorded, number = listing.recorded, listing.instrument.instrument_id
        executions = int((recorded.messages["kind"] == int(Kind.EXECUTE)).sum())
        if recorded.executions is not None:
            executions = recorded.executions
        seconds = weights * (stated["instrument_id"] == number)
        agreements.append(
            Agreement(
                symbol=listing.instrument.symbol,
                executions=max(executions - count.before_opening, player.reproduced[number]),
                reproduced=player.reproduced[number], hidden=count.hidden,
                orders=player.orders[number],
                rejected={
                    RejectReason(reason).name: rejected
                    for (instrument_id, reason), rejected in player.rejected.items()
                    if instrument_id == number
                },
                skipped=dict(Counter(recorded.skipped) + count.skipped),
                seconds=int(seconds.sum()), seconds_equal=int(seconds[is_equal].sum()),
                queue_model=recorded.queue_model, notes=(*recorded.notes(), *count.notes()),
                faults=_faults(recorded),
            )
        )  # fmt: skip
    return player.alone(), tuple(agreements)


def _faults(recorded: Recording) -> tuple[str, ...]:
    disorder = (
        [Alarm.UNSORTED.fault(recorded.disorder.text())] if recorded.disorder.is_serious else []
    )
    return tuple(dict.fromkeys([*zone_faults(recorded), *disorder, *recorded.faults]))


def _stated_samples(listing: Listing) -> tuple[Rows, Integers]:
    """The file's best prices and sizes at each whole second, unless crossed or unknown.

    They are also unknown in a gap of the feed, where the file and the replay are equally stale.
    The second array has the number of seconds that each sample stands for.
    """
    recorded, best = listing.recorded, listing.recorded.best
    if best is None or not len(best):
        return np.zeros(0, _SAMPLE), np.zeros(0, np.int64)
    times_ns = np.maximum.accumulate(best["time_ns"]) + recorded.midnight_ns
    first_ns = max(times_ns[0], recorded.messages["time_ns"][0] + recorded.midnight_ns)
    midnight_ns = recorded.midnight_ns
    gaps = [(midnight_ns + start, midnight_ns + end) for start, end in listing.silences.gaps]
    seconds_ns, weights = compared_seconds(
        recorded, gaps, first_ns=int(first_ns), last_ns=int(times_ns[-1])
    )
    quotes = best.take(np.searchsorted(times_ns, seconds_ns, "right") - 1)
    samples = np.empty(len(quotes), _SAMPLE)
    samples["time_ns"] = seconds_ns
    samples["instrument_id"] = listing.instrument.instrument_id
    samples["best"] = np.column_stack([quotes[name] for name in _BEST])
    is_unknown = (samples["best"] == UNKNOWN_QUOTE).all(axis=1)
    is_crossed = (quotes["ask"] > 0) & (quotes["ask"] <= quotes["bid"])
    return samples.compress(~is_unknown & ~is_crossed), weights[~is_unknown & ~is_crossed]


class _Player:
    """Plays a tape in blocks, and keeps only the figures of each block."""

    def __init__(self, begin: bytes, tape: Tape) -> None:
        self._engine = Engine(is_embedded=True)
        self._engine.restore(begin)
        self._tape = tape
        self._steps: Steps = np.frombuffer(memoryview(tape.entries), STEP)  # type: ignore[arg-type]
        self._trades: list[tuple[Rows, Integers]] = []
        self._is_exact: list[tuple[Steps, npt.NDArray[np.bool_]]] = []
        self.orders = Counter[int]()  # by instrument
        self.rejected = Counter[tuple[int, int]]()  # by instrument and reason

    def play(self, stated: Rows, bar: Bar) -> Rows:
        """Play the whole tape. Returns these samples with the engine's best prices and sizes."""
        buffer = bytearray(stated.data)
        samples = np.frombuffer(buffer, _SAMPLE)
        samples["best"] = -1  # A sample that is never taken must not count as equal.
        tape, end, taken = self._tape, self._tape.end, 0
        with bar("comparing with the file", len(self._steps), "messages") as progress:
            for start in range(tape.at, end + 1, BLOCK_BYTES):  # An empty tape has one block.
                tape.end = min(end, start + BLOCK_BYTES)
                taken, events = sample_tape(self._engine, tape, buffer, taken)
                self._count(self._steps[start // STEP.itemsize : tape.at // STEP.itemsize], events)
                progress(tape.at // STEP.itemsize)
        return samples

    def _count(self, steps: Steps, events: bytearray) -> None:
        fills = fills_of(events)
        self._trades.append(trades_of(fills))
        for form, count in enumerate(np.bincount(steps["form"]).tolist()):
            if form % FORM_COUNT in (ORDER, ORDER + 1, AGGRESSOR, AGGRESSOR + 1):
                self.orders[form // FORM_COUNT + 1] += count
        rejected = events_of(events, EventKind.ORDER_REJECTED)
        self.rejected.update(rejected[["instrument_id", "reason"]].tolist())
        sent = steps.compress(steps["flags"] & EXECUTION != 0)
        self._is_exact.append((sent[["form", "flags"]].astype(_SENT), _is_filled(sent, fills)))

    @cached_property
    def reproduced(self) -> Counter[int]:
        """The executions of which every part traded as recorded, by instrument."""
        sent, is_exact = (np.concatenate(column) for column in zip(*self._is_exact, strict=True))
        is_first = sent["flags"] & CONTINUED == 0
        is_whole = np.ones(int(is_first.sum()), np.bool_)
        is_whole[(np.cumsum(is_first) - 1)[~is_exact]] = False
        instruments = sent["form"][is_first][is_whole] // FORM_COUNT
        return Counter(dict(enumerate(np.bincount(instruments).tolist(), 1)))

    def alone(self) -> Alone:
        trades, times_ns = (np.concatenate(column) for column in zip(*self._trades, strict=True))
        tape, end_ns = self._tape, self._engine.last_timestamp_ns
        marks = np.zeros(0, MARK)
        return Alone(best_of(tape), trades, times_ns, marks, tape.at, end_ns, tape.other_best)


def _is_filled(sent: Steps, fills: Rows) -> npt.NDArray[np.bool_]:
    """Whether each of these orders was filled completely at its own price."""
    if not len(sent):
        return np.zeros(0, np.bool_)
    places = np.minimum(np.searchsorted(sent["user_ref_num"], fills["user_ref_num"]), len(sent) - 1)
    own = sent.take(places)
    is_own = (own["user_ref_num"] == fills["user_ref_num"]) & (own["price"] == fills["price"])
    filled = np.bincount(places[is_own], fills["qty"][is_own], len(sent))
    return np.asarray(filled == sent["qty"])
