"""Closes the market of a backtest wherever its recording shows no trading. Pure.

Called by `day_tape.py`. The closures are further HALT messages, which oms/replay/book_tape.pxi
turns into changes of the phase. Every closure and halt ends with an auction, so that an order which
has waited gets the new price, and not its limit.
"""

from bisect import bisect_left, bisect_right
from collections.abc import Iterator
from enum import IntEnum
from operator import itemgetter
from typing import Final, NamedTuple

import numpy as np

from oms.lab.backtest.gaps import Silences
from oms.replay.halts import held_blocks
from oms.replay.lobster import HALTED, NS, RESUMED, Kind, Messages
from oms.replay.recording import Recording
from oms.replay.sending.packets import Integers

CURRENT_NS_MIN: Final = NS  # The last book before a silence can be traded for at least this long.
AFTER_END_NS_MAX: Final = 60 * NS  # The very last book can be traded for at most this long.
AUCTION_NS: Final = NS  # A book takes this long to build up.
FIRST_QUOTE_NS_MAX: Final = 60 * NS  # An auction waits this long for the quote after a trade.


class Signal(IntEnum):
    """The price of an added HALT message."""

    GAP = 2  # The market is halted, and the user's day orders are canceled.
    NIGHT = 3  # The market is closed, and the user's day orders expire.
    END = 4  # The market is closed, and the user's orders stay.
    CALL = 5  # A closure ends, and an auction begins.
    OPEN = 6  # The auction ends.
    LAST_QUOTE = 7  # The recording lasts until this time, although no order changes.


class _Added(NamedTuple):
    place: int  # The message precedes the recorded message with this index.
    time_ns: int
    signal: Signal


def blocks_with_closures(
    recorded: Recording, silences: Silences, day_start_ns: int
) -> Iterator[Messages]:
    """The messages of a recording and of its closures, in blocks.

    `day_start_ns` is the time of the first message of any instrument, since 1970.
    """
    messages = recorded.messages
    times_ns = messages["time_ns"]
    if recorded.disorder.delayed:
        times_ns = np.maximum.accumulate(times_ns)
    current_ns = max(CURRENT_NS_MIN, silences.median_ns)
    signals = dict.fromkeys(silences.gaps, Signal.GAP) | dict.fromkeys(
        silences.nights, Signal.NIGHT
    )
    added = [
        *_first_auction(recorded, times_ns, day_start_ns - recorded.midnight_ns),
        *_auctions_after_halts(recorded, times_ns),
    ]
    for (start_ns, end_ns), signal in sorted(signals.items()):
        place = bisect_right(times_ns, start_ns)
        added += (
            _Added(place, start_ns + min(current_ns, (end_ns - start_ns) // 2), signal),
            _Added(place, end_ns, Signal.CALL),
            _end_of_auction(recorded, times_ns, place, end_ns),
        )
    added.sort(key=itemgetter(0, 1))
    last_ns = recorded.end_ns - recorded.midnight_ns
    if recorded.lasts_to_final_quote:
        added.append(_Added(len(messages), last_ns, Signal.LAST_QUOTE))
    added.append(_Added(len(messages), last_ns + min(current_ns, AFTER_END_NS_MAX), Signal.END))
    parts: list[Messages] = []
    done = 0
    for place, time_ns, signal in added:
        signal_row = np.array([(time_ns, Kind.HALT, -1, 0, 0, signal)], messages.dtype)
        parts += messages[done:place], signal_row
        done = place
    return held_blocks(*parts)


def _first_auction(recorded: Recording, times_ns: Integers, day_start_ns: int) -> Iterator[_Added]:
    """An order waits for an instrument that begins closed, or later than another one."""
    kinds, first_ns = recorded.messages["kind"], int(times_ns[0])
    halts = np.flatnonzero(kinds == Kind.HALT)
    # Nasdaq's files state their halts. Other data shows a call only once its book is crossed, so
    # the exchange has been closed since the start if no trade precedes that call.
    if len(halts) and not recorded.is_nasdaq and (kinds[: halts[0]] < Kind.EXECUTE).all():
        yield _Added(0, day_start_ns, Signal.CALL)
    elif first_ns > day_start_ns + AUCTION_NS:
        yield _Added(0, day_start_ns, Signal.CALL)
        yield _end_of_auction(recorded, times_ns, 0, first_ns)


def _auctions_after_halts(recorded: Recording, times_ns: Integers) -> Iterator[_Added]:
    messages, is_halted = recorded.messages, False
    for place in np.flatnonzero(messages["kind"] == Kind.HALT).tolist():
        state, time_ns = messages["price"][place], int(times_ns[place])
        if state == RESUMED and is_halted:
            yield _Added(place, time_ns, Signal.CALL)
            yield _end_of_auction(recorded, times_ns, place + 1, time_ns)
        is_halted = state == HALTED or (is_halted and state != RESUMED)


def _end_of_auction(recorded: Recording, times_ns: Integers, first: int, start_ns: int) -> _Added:
    """An auction begins before the message `first`, and ends when the book is current again.

    It ends at the time of its last message, so that a strategy which that message wakes can trade.
    """
    kinds, stop = recorded.messages["kind"], first
    if recorded.queue_model:  # An update of price levels is never divided. A trade can precede it.
        stop = bisect_right(times_ns, start_ns, first)
        if (kinds[first:stop] >= Kind.EXECUTE).any():
            quoted = (
                kinds[first : bisect_right(times_ns, start_ns + FIRST_QUOTE_NS_MAX)] == Kind.NEW
            )
            start_ns = int(times_ns[first + int(quoted.argmax())])
            stop = bisect_right(times_ns, start_ns, first)
    further = kinds[stop : bisect_left(times_ns, start_ns + AUCTION_NS, stop)]
    is_trade = np.isin(further, (Kind.EXECUTE, Kind.EXECUTE_HIDDEN))
    stop += int(is_trade.argmax()) if is_trade.any() else len(further)
    return _Added(stop, int(times_ns[stop - 1]) if stop > first else start_ns, Signal.OPEN)
