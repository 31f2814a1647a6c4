"""The naive ledger that every client keeps, and its comparison with the venue's record.

A ledger is written only from what its client has received. A client that is told of missing
reports reloads its open orders through its protocol. A fill or bust that it then lacks is excused
only if the venue no longer retains it, or cannot know whether it has arrived.
"""

from abc import ABC, abstractmethod
from collections import Counter
from decimal import Decimal

from tests.ledgers.venue import Amount, Booking, Line, Venue


def amount(qty: str, price: str) -> Amount:
    return int(Decimal(qty)), int(Decimal(price) * 10_000)


def decimal(price: int) -> str:
    return f"{Decimal(price) / 10_000:.2f}"


def _amounts(bookings: list[Booking], *, is_bust: bool) -> Counter[Amount]:
    return Counter(one.amount for one in bookings if one.is_bust == is_bust)


class Ledger(ABC):
    """A client of the account `user`."""

    may_skip_a_day = True

    def __init__(self, venue: Venue, user: str) -> None:
        self.venue, self.user = venue, user
        self.name = f"{type(self).__name__} {user}"
        self.orders: dict[object, Amount] = {}
        self.fills: dict[object, Amount] = {}
        self.line: Line | None = None
        self.is_told_of_gap = False
        self.has_unconfirmed = False  # The venue may warn of a gap even after a short absence.
        self.compared_day = venue.day
        self._compared = 0  # The last comparison has covered this many bookings.
        self._missed_fills: Counter[Amount] = Counter()
        self._missed_busts: Counter[Amount] = Counter()

    @abstractmethod
    def catch_up(self) -> None:
        """Connect if necessary, and receive everything that the protocol offers."""

    def leave(self) -> None:
        """Log out in the orderly way."""
        self.cut()

    def cut(self) -> None:
        if self.line is not None:
            self.line.close()

    @property
    def is_connected(self) -> bool:
        return self.line is not None and self.line.is_open

    def book_fill(self, key: object, fill: Amount) -> None:
        assert key not in self.fills, f"{self.name} has received the fill {key} twice"
        self.fills[key] = fill

    def may_lack(self, booking: Booking) -> bool:
        """The venue retains the reports of two trading days."""
        return booking.day < self.venue.day - 1

    def compare(self) -> None:
        venue = self.venue
        orders, fills = venue.record_of(self.user)
        booked, true = Counter(self.fills.values()), Counter(fills)
        nights = venue.day - self.compared_day
        if self.is_told_of_gap:
            assert nights > 1 or self.has_unconfirmed, f"{self.name} is told of a gap needlessly"
            excused = list(filter(self.may_lack, venue.bookings_of(self.user, self._compared)))
            self._missed_fills += (true - booked) & _amounts(excused, is_bust=False)
            self._missed_busts += (booked - true) & _amounts(excused, is_bust=True)
            venue.done["told of a gap"] += 1
        lacking, extra = true - booked - self._missed_fills, booked - true - self._missed_busts
        assert not lacking, f"{self.name} lacks the fills {list(lacking)}"
        assert not extra, f"{self.name} has the extra fills {list(extra)}"
        own = sorted(one for one in self.orders.values() if one[0])
        assert own == sorted(orders), f"{self.name} has the orders {own}, not {sorted(orders)}"
        venue.done[f"comparisons after {min(nights, 2)} nights"] += 1
        self.is_told_of_gap = False
        self._compared = len(venue.bookings)
        self.compared_day = venue.day
