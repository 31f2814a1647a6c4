"""The worst prices that data with a limited number of levels shows. Pure.

Quantity beyond such an edge is unknown. It enters the book when it comes into view, and is then
queued behind a strategy's order even if it is older. A backtest warns about the affected fills.
"""

from typing import Final

import numpy as np
import numpy.typing as npt

from oms.replay.sending.packets import Integers

# From this time on, the data shows a side up to this price, or all of it if the price is 0.
EDGE: Final = np.dtype([("time_ns", "<i8"), ("direction", "i1"), ("price", "<i8")])
Edges = npt.NDArray[np.void]  # of EDGE, sorted by time


def edges_of(times_ns: Integers, directions: npt.NDArray[np.int8], prices: Integers) -> Edges:
    edges = np.empty(len(times_ns), EDGE)
    edges["time_ns"], edges["direction"], edges["price"] = times_ns, directions, prices
    return edges


def is_beyond_edge(
    edges: Edges, times_ns: Integers, directions: Integers, prices: Integers
) -> npt.NDArray[np.bool_]:
    """For each price, whether the data did not show it at that time on that side of the book."""
    edge = edge_prices(edges, times_ns, directions)
    return (edge > 0) & ((edge - prices) * directions > 0)


def edge_prices(edges: Edges, times_ns: Integers, directions: Integers) -> Integers:
    """The edge at each time on that side of the book, or 0 if the data showed the whole side."""
    prices = np.zeros(len(times_ns), np.int64)
    for direction in (1, -1):
        own = edges[edges["direction"] == direction]
        edge = np.append(0, own["price"])[np.searchsorted(own["time_ns"], times_ns, "right")]
        np.copyto(prices, edge, where=directions == direction)
    return prices
