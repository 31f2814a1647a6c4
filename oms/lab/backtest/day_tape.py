"""Writes the tape that reproduces the recordings of a day in the engine. Pure.

Called when a day is loaded. The compiled book (oms/replay/book_tape.pxi) receives the messages in
blocks, and the tape uses its output without a copy.
"""

from collections.abc import Sequence

import numpy as np
import numpy.typing as npt

from oms._core.engine import Tape
from oms.lab.backtest.day_venue import Listing
from oms.lab.backtest.recorded_book import Counts, counts_of
from oms.lab.steps import CANCEL, FORM_COUNT, STEP, forms_of
from oms.replay.book import StepWriter, TapeBook, write_in_order
from oms.replay.halts import held_blocks
from oms.replay.lobster import DOLLAR
from oms.replay.own_venue import CENT
from oms.replay.progress import Bar, no_bar


def tape_of(listings: Sequence[Listing], *, bar: Bar = no_bar) -> tuple[Tape, list[Counts]]:
    """One tape with all recordings in the order of their times, and the counts of each."""
    writer = StepWriter()
    blocks = {_book_of(one, writer): held_blocks(one.recorded.messages) for one in listings}
    unfinished = list(blocks)
    done, total = 0, sum(len(one.recorded.messages) for one in listings)
    with bar("preparing the replay", total, "messages") as progress:
        while unfinished:
            book = write_in_order(unfinished)
            progress(done)
            if (block := next(blocks[book], None)) is None:
                unfinished.remove(book)
            else:
                book.load(block)
                done += len(block)
        progress(total)
    tape = Tape(
        _until_final_quote(writer.finish(), listings), b"", 1, forms=forms_of(len(listings))
    )
    return tape, [counts_of(book) for book in blocks]


def _until_final_quote(
    written: npt.NDArray[np.uint8], listings: Sequence[Listing]
) -> npt.NDArray[np.uint8]:
    """A day ends with its last step, so add one if the final quotes change no order.

    That step cancels the order number 0, which no order has. Only such a tape is copied.
    """
    quoted = [one for one in listings if one.recorded.lasts_to_final_quote]
    if not quoted or not len(written):
        return written
    steps, latest = written.view(STEP), max(quoted, key=lambda one: one.recorded.end_ns)
    if latest.recorded.end_ns <= steps["time_ns"][-1]:
        return written
    final = np.zeros(1, STEP)
    final["time_ns"] = latest.recorded.end_ns
    final["form"] = (latest.instrument.instrument_id - 1) * FORM_COUNT + CANCEL
    final["client_seq"] = np.count_nonzero(steps["form"] % FORM_COUNT <= CANCEL) + 1
    return np.concatenate([written, final.view(np.uint8)])


def _book_of(listing: Listing, writer: StepWriter) -> TapeBook:
    recorded, instrument = listing.recorded, listing.instrument
    tick, fine_below = (CENT, DOLLAR) if listing.has_us_equity_ticks else (instrument.tick, 0)
    return TapeBook(
        writer,
        first_form=(instrument.instrument_id - 1) * FORM_COUNT,
        midnight_ns=recorded.midnight_ns,
        tick=tick,
        fine_below=fine_below,
        has_hidden_sides=recorded.has_hidden_sides,
    )
