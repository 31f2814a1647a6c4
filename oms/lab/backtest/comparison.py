"""Plays the tape of a recorded day without a strategy, and compares the result with the files."""

from collections import Counter
from collections.abc import Iterator, Sequence
from functools import cached_property
from typing import Final

import numpy as np
import numpy.typing as npt

from oms._core.engine import Engine, Tape
from oms.lab.backtest.agreement import Agreement
from oms.lab.backtest.day_venue import Listing
from oms.lab.backtest.recorded_book import Counts
from oms.lab.steps import AGGRESSOR, CONTINUED, EXECUTION, FORM_COUNT, ORDER, STEP, Steps
from oms.lab.tape import MARK, Alone, Rows, best_of, fills_of, records_of, trades_of
from oms.messages.enums import EventKind
from oms.messages.reasons import RejectReason
from oms.replay.lobster import NS, UNKNOWN_QUOTE, Kind
from oms.replay.packets import Integers

BLOCK_BYTES: Final = STEP.itemsize << 16  # played at once, which bounds the events in memory
_FOREVER_NS: Final = 1 << 62
_SENT: Final = np.dtype([("form", "<u2"), ("flags", "<u2")])


def compare(
    begin: bytes, tape: Tape, listings: Sequence[Listing], counts: Sequence[Counts]
) -> tuple[Alone, tuple[Agreement, ...]]:
    """Play the whole tape from the snapshot `begin`. The recordings must have their dates."""
    player = _Player(begin, tape)
    compared, equal = Counter[int](), Counter[int]()
    for time_ns, instrument_id, *quote in sorted(row for one in listings for row in _quotes(one)):
        player.play(time_ns)
        compared[instrument_id] += 1
        equal[instrument_id] += player.quote(instrument_id) == quote
    player.play(_FOREVER_NS)
    player.take_events()
    agreements = []
    for listing, count in zip(listings, counts, strict=True):
        recorded, number = listing.recorded, listing.instrument.instrument_id
        executions = int((recorded.messages["kind"] == Kind.EXECUTE).sum())
        agreements.append(
            Agreement(
                symbol=listing.instrument.symbol,
                executions=executions if recorded.executions is None else recorded.executions,
                reproduced=player.reproduced[number], hidden=count.hidden,
                orders=player.orders[number],
                rejected={
                    RejectReason(reason).name: rejected
                    for (instrument_id, reason), rejected in player.rejected.items()
                    if instrument_id == number
                },
                skipped=dict(Counter(recorded.skipped) + count.skipped),
                seconds=compared[number], seconds_equal=equal[number],
                queue_model=recorded.queue_model, notes=(*recorded.notes(), *count.notes()),
                faults=(recorded.disorder.text(),) if recorded.disorder.is_serious else (),
            )
        )  # fmt: skip
    return player.alone(), tuple(agreements)


def _quotes(listing: Listing) -> Iterator[tuple[int, ...]]:
    """The file's best prices and sizes at each whole second, unless crossed or unknown."""
    best, midnight_ns = listing.recorded.best, listing.recorded.midnight_ns
    if best is None or not len(best):
        return
    times_ns = np.maximum.accumulate(best["time_ns"])
    first_ns = max(times_ns[0], listing.recorded.messages["time_ns"][0])
    seconds_ns = np.arange(-(-first_ns // NS) * NS, times_ns[-1] + 1, NS)
    rows = best[np.searchsorted(times_ns, seconds_ns, "right") - 1].tolist()
    for time_ns, (_, *quote) in zip(seconds_ns.tolist(), rows, strict=True):
        if tuple(quote) != UNKNOWN_QUOTE and not 0 < quote[2] <= quote[0]:
            yield midnight_ns + time_ns, listing.instrument.instrument_id, *quote


class _Player:
    """Plays a tape in blocks, and keeps only the figures of each block."""

    def __init__(self, begin: bytes, tape: Tape) -> None:
        self._engine = Engine()
        self._engine.restore(begin)
        self._tape = tape
        self._steps: Steps = np.frombuffer(memoryview(tape.entries), STEP)  # type: ignore[arg-type]
        self._events = bytearray()
        self._taken = tape.at  # the events of the steps before this offset have been counted
        self._trades: list[tuple[Rows, Integers]] = []
        self._is_exact: list[tuple[Steps, npt.NDArray[np.bool_]]] = []
        self.orders = Counter[int]()  # by instrument
        self.rejected = Counter[tuple[int, int]]()  # by instrument and reason

    def play(self, until_ns: int) -> None:
        tape, end = self._tape, self._tape.end
        while tape.next_ns <= until_ns:
            tape.end = min(end, self._taken + BLOCK_BYTES)
            self._engine.play(tape, until_ns, 0, None, self._events)
            tape.end = end
            if tape.at >= self._taken + BLOCK_BYTES:
                self.take_events()

    def quote(self, instrument_id: int) -> list[int]:
        book = self._engine.book(instrument_id, 1)
        assert book is not None, "the venue lists it"
        levels = (
            (side[0].price, side[0].qty) if side else (0, 0) for side in (book.bids, book.asks)
        )
        return [number for level in levels for number in level]

    def take_events(self) -> None:
        steps = self._steps[self._taken // STEP.itemsize : self._tape.at // STEP.itemsize]
        self._taken = self._tape.at
        records, fills = records_of(self._events), fills_of(self._events)
        self._events.clear()
        trades, times_ns = trades_of(fills)
        self._trades.append((trades, times_ns.copy()))
        instruments, forms = np.divmod(steps["form"], FORM_COUNT)
        is_order = np.isin(forms, (ORDER, ORDER + 1, AGGRESSOR, AGGRESSOR + 1))
        self.orders.update(dict(enumerate(np.bincount(instruments[is_order]).tolist(), 1)))
        rejected = records[records["kind"] == EventKind.ORDER_REJECTED]
        self.rejected.update(rejected[["instrument_id", "reason"]].tolist())
        sent = steps[steps["flags"] & EXECUTION != 0]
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
    own = sent[places]
    is_own = (own["user_ref_num"] == fills["user_ref_num"]) & (own["price"] == fills["price"])
    filled = np.bincount(places[is_own], fills["qty"][is_own], len(sent))
    return np.asarray(filled == sent["qty"])
