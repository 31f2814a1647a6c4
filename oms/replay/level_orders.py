"""Infers orders from the changes of price levels and from trades.

Called by `level_conversion.py`. Pure. Only the last rule looks at later changes. The rules:

* A rise of a level is a new order at the back of its queue.
* A trade removes all better levels, and executes its own level from the front. What that level
  lacks is a hidden execution.
* A fall that no trade explains is a cancellation, whose place in the queue the model decides.
* Changes with the same time are one update, in which the falls come before the rises.
* A snapshot replaces the book. The levels that it repeats keep their queues.
* A trade from a separate table is skipped if it passes a level that no update then touches. It is a
  block trade or a late report. `reach.py` has already skipped those beyond the next best prices.
"""

from enum import Enum, auto
from typing import Final, NamedTuple

import numpy as np
import numpy.typing as npt

from oms.bounds import ORDER_QTY_MAX
from oms.replay import book as compiled
from oms.replay.blocks import Blocks
from oms.replay.edges import Edges, edges_of
from oms.replay.level_changes import Change
from oms.replay.lobster import NS, Messages
from oms.replay.progress import Bar
from oms.replay.sending.packets import Integers

QUEUE_MODELS: Final = {
    "cautious": "cancellations come from the back of each queue",
    "proportional": "cancellations are divided pro rata over each queue",
    "hopeful": "cancellations come from the front of each queue",
}
DEFAULT_MODEL: Final = "cautious"
BLOCK: Final = 1 << 15  # changes
LEVEL_SIZE_MAX: Final = compiled.LEVEL_SIZE_MAX


class Touch(Enum):
    """The update that shows that a trade has really passed a level."""

    CHANGE = auto()  # The feed combines changes, so the level may have been refilled.
    REMOVAL = auto()


class Feed(NamedTuple):
    """How a source reports its book."""

    # After this time, a level that traded but was not updated gets its stated size again.
    update_within_ns: int
    # Whether a level that a newer one crosses is stale. Otherwise the newer one is held back.
    has_stale_levels: bool
    # None if the trades are those of the book's own feed.
    touch: Touch | None = None


class IntegerChanges(NamedTuple):
    """The columns of changes in the engine's units. Levels and trades at price 0 are ignored."""

    times_ns: Integers
    kinds: npt.NDArray[np.uint8]
    directions: npt.NDArray[np.int8]
    prices: Integers
    sizes: Integers


class Inferred(NamedTuple):
    """The inferred messages, and how well the trades fit the levels."""

    messages: Messages
    edges: Edges | None  # None if the data always shows the whole book
    trades: int
    displayed_trades: int  # trades that displayed quantity covered completely
    volume: int
    displayed_volume: int
    crossed: int  # levels that were removed or held back because the book was crossed
    off_book: int  # skipped trades, which the other counts exclude


def orders_of(
    changes: IntegerChanges, feed: Feed, model: str, name: str, bar: Bar,
    order_max: int = ORDER_QTY_MAX,
) -> Inferred:  # fmt: skip
    """Infer orders of at most `order_max` from changes whose times never go backward.

    A trade that is skipped gets the price 0 in `changes`. Raises: SettingsError.
    """
    count, blocks = len(changes.kinds), Blocks(name)
    book = compiled.LevelBook(
        model, update_within_ns=feed.update_within_ns, has_stale_levels=feed.has_stale_levels,
        order_max=order_max, later=_later_updates(changes, feed.touch),
    )  # fmt: skip
    with bar("inferring orders", count, "changes") as progress:
        for start in range(0, count, BLOCK):
            columns = [column[start : start + BLOCK] for column in changes]
            blocks.add(book.play(np.rec.fromarrays(columns, dtype=compiled.INTEGER_CHANGE)))
            progress(min(start + BLOCK, count))
    blocks.add(book.finish())
    at = np.flatnonzero(changes.kinds == Change.EDGE)
    edges = edges_of(changes.times_ns[at], changes.directions[at], changes.prices[at])
    return Inferred(
        blocks.joined(), edges if len(edges) else None, book.trades,
        book.displayed_trades, book.volume, book.displayed_volume, book.crossed, book.off_book,
    )  # fmt: skip


def update_due_ns(times_ns: Integers, kinds: npt.NDArray[np.uint8], touch: Touch) -> int:
    """An update is due within a second, or within two periods of a slower combined feed."""
    pauses_ns = np.diff(times_ns[:BLOCK][kinds[:BLOCK] != Change.TRADE])
    is_combined = touch is Touch.CHANGE and pauses_ns.any()
    period_ns = int(pauses_ns[pauses_ns > 0].min()) if is_combined else 0
    return max(NS, 2 * period_ns)


def _later_updates(changes: IntegerChanges, touch: Touch | None) -> compiled.LaterUpdates | None:
    if touch is None:
        return None
    within_ns = update_due_ns(changes.times_ns, changes.kinds, touch)
    return compiled.LaterUpdates(changes, within_ns=within_ns, needs_removal=touch is Touch.REMOVAL)
