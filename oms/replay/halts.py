"""Keeps the orders that are entered during a halt out of the book until trading resumes. Pure.

An exchange collects orders during a halt or a call without matching them, so they may cross. What
is left of them when trading resumes is entered at that moment, in the original order.
"""

from collections.abc import Iterator
from typing import Final

import numpy as np

from oms.replay.book import HeldOrders
from oms.replay.lobster import HALTED, NS, QUOTING, RESUMED, Kind, Messages

BLOCK: Final = 1 << 14  # messages


def hold_during_halts(messages: Messages) -> Messages:
    """The same messages, without any new order between a halt and its end."""
    if not (messages["kind"] == Kind.HALT).any():
        return messages
    return np.concatenate(list(map(_as_bytes, held_blocks(messages)))).view(messages.dtype)


def with_implied_halts(messages: Messages) -> Messages:
    """Add the halts that a LOBSTER file implies. The messages may be changed in place.

    Trading is halted while only quoting has resumed. A file whose first indicator is a resumption
    began during a halt, unless it has an execution before the auction that ends that halt.
    """
    places = np.flatnonzero(messages["kind"] == Kind.HALT)
    if not len(places):
        return messages
    first, before = messages[places[0]], messages[: places[0]]
    is_trade = (before["kind"] >= Kind.EXECUTE) & (before["time_ns"] < first["time_ns"] - NS)
    begins_halted = first["price"] != HALTED and len(before) and not is_trade.any()
    messages["price"][places[messages["price"][places] == QUOTING]] = HALTED
    if not begins_halted:
        return messages
    halt = np.array([(messages["time_ns"][0], Kind.HALT, -1, 0, 0, HALTED)], messages.dtype)
    return np.concatenate([halt, messages])


def without_momentary_halts(messages: Messages) -> Messages:
    """Remove the halts that end at the time of their start. Their orders must be held already."""
    places = np.flatnonzero(messages["kind"] == Kind.HALT)
    halts = messages[places]
    is_momentary = (halts["price"][:-1] == HALTED) & (np.diff(halts["time_ns"]) == 0)
    if not is_momentary.any():
        return messages
    rows = np.append(places[:-1][is_momentary], places[1:][is_momentary])
    return np.delete(_as_bytes(messages), rows).view(messages.dtype)


def held_blocks(*parts: Messages) -> Iterator[Messages]:
    """The result of `hold_during_halts` for consecutive parts, which are never copied whole."""
    held = None
    for messages in parts:
        done = 0
        for place in np.flatnonzero(messages["kind"] == Kind.HALT).tolist():
            state = messages["price"][place]
            if state == HALTED and held is None:
                yield from _blocks(messages[done:place])
                done, held = place, HeldOrders()
            elif state == RESUMED and held is not None:
                yield from map(held.play, _blocks(messages[done : place + 1]))
                yield from _blocks(held.finish(int(messages["time_ns"][place])))
                done, held = place + 1, None
        rest = _blocks(messages[done:])
        yield from rest if held is None else map(held.play, rest)


def _blocks(messages: Messages) -> Iterator[Messages]:
    return (messages[start : start + BLOCK] for start in range(0, len(messages), BLOCK))


def _as_bytes(messages: Messages) -> Messages:
    """A view without fields, which numpy copies several times faster."""
    return messages.view(f"V{messages.itemsize}")
