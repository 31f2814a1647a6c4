"""Removes orders that have left the recorded price levels without a message.

Called by `recording.py` for LOBSTER files, which cover some price levels: the deletion of an order
beyond them is not recorded. Pure. Orders that a message proves gone are deleted right before it:

* Where an order is in the book, no order of the other side that would trade with it is.
* An executed order was first: there was none at a better price, nor before it at its own. A
  backtest can execute a queue out of order, so it keeps a passed order that is mentioned later. If
  it may not look ahead, it keeps a passed order that has never been beyond the file's levels.
* In a file of one level every message is about the best price: there was no better one.

Other orders stay, though some of them may be gone, too.
"""

from collections.abc import Callable
from typing import Final

import numpy as np

from oms.replay.book import LeftoverBook, Mentions
from oms.replay.lobster import MESSAGE, Messages

BLOCK: Final = 1 << 16
_BYTES: Final = np.dtype((np.void, MESSAGE.itemsize))  # numpy copies these faster than fields.


def take_out_leftovers(
    messages: Messages, levels: int, on_block: Callable[[int], None] | None = None, *,
    keeps_passed: bool = False, looks_ahead: bool = True,
) -> tuple[Messages, int]:  # fmt: skip
    """The messages with the missing deletions, and how many. `levels`: the file's price levels."""
    pass_count = 3 if keeps_passed and looks_ahead else 1

    def play(player: LeftoverBook | Mentions, passes_done: int) -> None:
        for start in range(0, len(messages), BLOCK):
            block = messages[start : start + BLOCK]
            player.play(block)
            if on_block is not None:
                on_block((passes_done * len(messages) + start + len(block)) // pass_count)

    mentions = Mentions()
    kept_levels = min(levels, len(messages)) if keeps_passed and not looks_ahead else 0
    book = LeftoverBook(mentions, has_one_level=levels == 1, kept_levels=kept_levels)
    play(book, 0)
    # Only the orders that the first pass found passed are indexed, which saves memory.
    if keeps_passed and len(mentions):
        play(mentions, 1)
        book = LeftoverBook(mentions, has_one_level=levels == 1)
        play(book, 2)
    elif keeps_passed and on_block is not None:
        on_block(len(messages))
    places, deletions = book.finish()
    if len(deletions):
        messages = np.insert(messages.view(_BYTES), places, deletions.view(_BYTES)).view(MESSAGE)
    return messages, len(deletions)
