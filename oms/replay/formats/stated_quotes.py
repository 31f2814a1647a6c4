"""Derives the best prices and sizes at the end of each second from the rows of level updates.

Called by `level_conversion.py`. Pure. A backtest compares its book with these quotes, so this file
must never use the book that infers the orders. It keeps no book at all. Each row holds for a span
of seconds, until a row for its price, a snapshot, or a newer level that crosses it. The quote of a
second is the best row whose span covers that second.
"""

from typing import Final

import numpy as np

from oms.replay.level_changes import Change
from oms.replay.level_orders import IntegerChanges
from oms.replay.lobster import NS, QUOTE, UNKNOWN_QUOTE, Quotes
from oms.replay.sending.packets import Integers
from oms.replay.tables.table import Mask

BLOCK: Final = 1 << 16  # changes
SIDES: Final = {"bid": 1, "ask": -1}
_NEVER: Final = 1 << 32  # above every price


def stated_quotes(changes: IntegerChanges) -> Quotes:
    """One quote for each second with a change, which has the time of that second's last change."""
    times_ns, parts, start = changes.times_ns, [], 0
    holding = np.zeros(0, np.int64)  # the rows of earlier blocks that still hold
    while start < len(times_ns):
        last = min(start + max(BLOCK, len(holding)), len(times_ns)) - 1
        stop = int(np.searchsorted(times_ns, times_ns[last], "right"))
        block = IntegerChanges._make(np.append(one[holding], one[start:stop]) for one in changes)
        block.times_ns[: len(holding)] = times_ns[start] - 1
        quotes, held = _quotes_of_block(block)
        parts.append(quotes[quotes["time_ns"] >= times_ns[start]])
        holding, start = np.append(holding, np.arange(start, stop))[held], stop
    quotes = np.concatenate(parts)
    return quotes[ends_second(quotes["time_ns"])]


def ends_second(times_ns: Integers) -> Mask:
    """Which of these sorted times are the last ones up to a whole second."""
    seconds = (times_ns - 1) // NS
    return np.append(seconds[1:] != seconds[:-1], True)[: len(times_ns)]


def mark_outdated(quotes: Quotes, changes: IntegerChanges) -> None:
    """Make the quotes unknown between a trade that reaches the book and the next update."""
    trades = np.flatnonzero(changes.kinds == Change.TRADE)
    if not len(trades):
        return
    # Trades in consecutive rows wait for the same update, which is in the row after the last.
    last = trades[np.append(np.diff(trades) > 1, True)]
    updates = last[np.searchsorted(last, trades)] + 1
    times_ns = np.ascontiguousarray(quotes["time_ns"])
    starts = np.searchsorted(times_ns, changes.times_ns[trades])
    stops = np.searchsorted(times_ns, changes.times_ns.take(updates, mode="clip"))
    stops[updates == len(changes.kinds)] = len(quotes)
    directions, prices = changes.directions[trades], changes.prices[trades]
    best = np.where(directions > 0, quotes["bid"][starts], quotes["ask"][starts])
    reaches = (directions != 0) & (best > 0) & (prices > 0) & ((best - prices) * directions >= 0)
    is_outdated = _last_covering(starts[reaches], stops[reaches], len(quotes)) >= 0
    quotes[["bid", "bid_size", "ask", "ask_size"]][is_outdated] = UNKNOWN_QUOTE


def _quotes_of_block(block: IntegerChanges) -> tuple[Quotes, Integers]:
    """The quotes, and the rows that hold beyond the block."""
    times_ns, kinds, directions, prices, sizes = block
    is_end = ends_second(times_ns)
    quotes = np.zeros(np.count_nonzero(is_end), QUOTE)
    quotes["time_ns"] = times_ns[is_end]
    seconds = np.append(0, np.cumsum(is_end))  # the quote of each row, and of one after the last
    rows, successors = _successors(block)
    is_final = np.append(times_ns, -1)[successors] != times_ns[rows]  # within its update
    is_shown = np.zeros(len(kinds), bool)
    is_shown[rows] = is_final & (sizes[rows] > 0)
    lasts = is_shown[rows] & (seconds[successors] > seconds[rows])
    rows, stops, held = rows[lasts], seconds[successors[lasts]], []
    for side, direction in SIDES.items():
        is_own = directions[rows] == direction
        own, keys = rows[is_own], prices * direction
        opposite = np.where(is_shown & (directions != direction), keys, _NEVER)
        own_stops = np.minimum(stops[is_own], _crossed_in(opposite, seconds[:-1], own, keys[own]))
        places = _last_covering(seconds[own], own_stops, len(quotes))
        best = own[places[places >= 0]]
        quotes[side][places >= 0], quotes[f"{side}_size"][places >= 0] = prices[best], sizes[best]
        held.append(own[own_stops == len(quotes)])
    return quotes, np.sort(np.concatenate(held))


def _successors(block: IntegerChanges) -> tuple[Integers, Integers]:
    """The rows of levels, with each side's best price last, and the row that replaces each."""
    count = len(block.kinds)
    rows = np.flatnonzero((block.kinds == Change.LEVEL) & (block.prices > 0))
    # To sort one number that combines the key and the row is faster than a stable sort.
    bits = count.bit_length()
    combined = np.sort(((block.prices * block.directions)[rows] << bits) + rows)
    keys, rows = combined >> bits, combined & ((1 << bits) - 1)
    successors = np.full(len(rows), count)
    successors[:-1] = np.where(keys[1:] == keys[:-1], rows[1:], count)
    is_snapshot = block.kinds == Change.SNAPSHOT
    if is_snapshot.any():
        snapshots = np.append(np.flatnonzero(is_snapshot), count)
        successors = np.minimum(successors, snapshots[np.cumsum(is_snapshot)[rows]])
    return rows, successors


def _crossed_in(opposite: Integers, seconds: Integers, rows: Integers, keys: Integers) -> Integers:
    """For each row, the second of the first later row at which `opposite` is at most its key.

    The result is the number of seconds if there is no such row.
    """
    count = int(seconds[-1]) + 1
    offsets = seconds * (2 * _NEVER)  # They restart the running minimum in each second.
    rest = np.minimum.accumulate((opposite + offsets)[::-1])[::-1] - offsets
    lowest = [np.append(rest[np.searchsorted(seconds, np.arange(count))], _NEVER)]
    found = np.where(rest[rows] <= keys, seconds[rows], count)
    ever = np.minimum.accumulate(lowest[0][::-1])[::-1]
    is_later = (found == count) & (ever[seconds[rows] + 1] <= keys)
    # `lowest[n][s]` is the minimum of the 2**n seconds from s on. The search skips such spans.
    for power in range(count.bit_length() - 1):
        wider = lowest[-1].copy()
        np.minimum(wider[: -(1 << power)], lowest[-1][1 << power :], out=wider[: -(1 << power)])
        lowest.append(wider)
    places, keys = seconds[rows[is_later]] + 1, keys[is_later]
    for power in reversed(range(len(lowest))):
        places += (lowest[power][places] > keys) * (1 << power)
    found[is_later] = places
    return found


def _last_covering(starts: Integers, stops: Integers, count: int) -> Integers:
    """For each of `count` seconds, the index of the last span that covers it, or -1.

    A span is written as two overlapping spans whose length is a power of two. Each pass hands the
    spans of one length down to their halves.
    """
    powers = np.frexp(stops - starts)[1] - 1
    last = np.full(count, -1)
    for power in range(int(powers.max(initial=-1)), -1, -1):
        length, spans = 1 << power, np.flatnonzero(powers == power)
        last[length:] = np.maximum(last[length:], last[:-length])
        np.maximum.at(last, starts[spans], spans)
        np.maximum.at(last, stops[spans] - length, spans)
    return last
