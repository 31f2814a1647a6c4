"""Writes the tape that reproduces the recordings of a day in the engine. Pure.

Called when a day is loaded. The compiled book (oms/replay/book_tape.pxi) receives the messages in
blocks, and the tape uses its output without a copy.
"""

from collections.abc import Sequence

from oms._core.engine import Tape
from oms.lab.backtest.closures import blocks_with_closures
from oms.lab.backtest.day_venue import Listing
from oms.lab.backtest.recorded_book import Counts, counts_of
from oms.lab.steps import FORM_COUNT, forms_of
from oms.replay.book import StepWriter, TapeBook, write_in_order
from oms.replay.lobster import DOLLAR
from oms.replay.own_venue import CENT
from oms.replay.progress import Bar, no_bar


def tape_of(listings: Sequence[Listing], *, bar: Bar = no_bar) -> tuple[Tape, list[Counts]]:
    """One tape with all recordings in the order of their times, and the counts of each."""
    writer = StepWriter()
    start_ns = min(
        one.recorded.midnight_ns + int(one.recorded.messages["time_ns"][0]) for one in listings
    )
    blocks = {
        _book_of(one, writer): blocks_with_closures(one.recorded, one.silences, start_ns)
        for one in listings
    }
    unfinished = list(blocks)
    done, total = 0, sum(len(one.recorded.messages) for one in listings)
    with bar("preparing the replay", total, "messages") as progress:
        while unfinished:
            book = write_in_order(unfinished)
            progress(min(done, total))
            if (block := next(blocks[book], None)) is None:
                unfinished.remove(book)
            else:
                book.load(block)
                done += len(block)
        progress(total)
    tape = Tape(writer.finish(), b"", 1, forms=forms_of(len(listings)))
    return tape, [counts_of(book) for book in blocks]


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
        lot=recorded.lot,
    )
