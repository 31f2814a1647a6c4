"""The projector's fast path, for limit, market and stop orders, in C."""

from collections.abc import Callable, Container

from oms.messages.event_records import OrderTerms
from oms.venue.history.store import Rows
from oms.venue.history.writing.fees import FeeAccounts
from oms.venue.history.writing.holdings import Holdings
from oms.venue.history.writing.names import Names
from oms.venue.history.writing.order_rows import Kinds, OrderRow, OrderRows, Scales

class PlainOrders:
    """Applies the acceptances, replaces, fills and cancels of limit, market and stop orders.

    It also applies the triggers of stop orders and the refreshes of iceberg orders. Rejections,
    links, pegs, trailing stops and dormant orders are left to the general path.

    It shares the projector's state. Its own orders in `orders` and `changed` have only `columns`,
    `stored_sum` and `stored_terms` of an `OrderRow`, until they are released to the general path.
    """

    @property
    def taken(self) -> int:
        """The number of events that it has applied."""

    @property
    def accepted(self) -> int:
        """The number of acceptances among those events."""

    def __init__(
        self,
        orders: OrderRows,
        changed: dict[int, OrderRow],
        fills: dict[tuple[int, int, bool], tuple[int, int, int]],
        halves: dict[int, int],
        rows: Rows,
        kinds: Kinds,
        holdings: Holdings,
        wanted: Container[int],
        explanations: Explanations,
    ) -> None:
        """`wanted` has the kinds of events that either path needs. All others are skipped."""

    def use(self, names: Names, fee_accounts: FeeAccounts, day: int) -> None:
        """Call this before the first event, and whenever one of the three may have changed."""

    def take_entry(self, batch: bytes, data: bytes, entry_row: tuple[int, int, int]) -> int:
        """Like `take` from offset 0, but write the entry's row too if no event is left.

        An entry with an administrative command or a change of the directory is left whole.
        """

    def take(self, data: bytes, offset: int, entry_seq: int) -> int:
        """Apply an entry's events from `offset` on, up to the first one for the general path.

        Returns that event's offset, after releasing its order, or -1 at the end of the entry.
        """

    def release(self, first_seq: int) -> None:
        """Convert this order to an `OrderRow`, if it is a plain one."""

    def adopt(self, row: OrderRow) -> None:
        """Replace this row with a plain order, if it is open and that would lose nothing."""

    def orders_in(self, instrument_id: object) -> list[int]:
        """Return the first_seq of each open order of this instrument, on either path."""

    def changed_places(self) -> set[tuple[int, int]]:
        """Return the accounts and instruments of the changed orders, on either path."""

class Explanations:
    """Remembers at most `count_max` results of `explain`, which must be a pure function."""

    def __init__(self, explain: Callable[[OrderTerms, Scales], str], count_max: int) -> None: ...
    def __len__(self) -> int: ...
