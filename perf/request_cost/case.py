"""The type of what bench_request_cost.py measures."""

from collections.abc import Callable
from typing import NamedTuple

from perf.request_cost.venue import SizedVenue

Request = Callable[[], object]


class Case(NamedTuple):
    """One request, which is measured in both venues.

    Attributes:
        name: The interface, and then the request.
        prepare: It does what the request needs first, and returns the request. Its second argument
            is a number that no other call for this operation gets.
        concerns_all: Whether the request concerns all traders or instruments, and not just one.
        awaits_balances: Whether to wait until `history` has written everything that it postpones.
            Other cases wait only for the shortest time by which it postpones the balances.
    """

    name: str
    prepare: Callable[[SizedVenue, int], Request]
    concerns_all: bool = False
    awaits_balances: bool = False
