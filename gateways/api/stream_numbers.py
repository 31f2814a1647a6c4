"""Converts between the nodes' numbers of a channel or session and the `seq` that clients receive.

The streams of HTTP and gRPC call it, and it is pure. A restored venue uses the numbers after its
backup again, for other events. A `seq` therefore begins with the history number, so that a stream
never resumes at a position of another history. Before the first restore, both numbers are equal.
"""

from typing import Final

from oms.gateways.api.schema.problems import Refusal
from oms.messages.views import Directory

_PLACES: Final = 10**13  # With two more digits, a `seq` is still exact in JavaScript.


def write_seq(number: int, directory: Directory) -> str:
    return str(directory.history * _PLACES + number)


def read_seq(seq: str, directory: Directory) -> int:
    """Return the nodes' number. "0" precedes the first event of every history. Raises: Refusal."""
    history, number = divmod(int(seq), _PLACES)
    if history != directory.history and (history or number):
        text = (
            f"seq {seq} is from before a restore, or from another venue, so events that you have "
            "received may be lost; list the orders and executions, and resume without `after`"
        )
        raise Refusal("NOT_FOUND", text)
    return number
