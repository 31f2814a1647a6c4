"""Fault injection: changes what one user's clients receive from a test venue.

Gateways (`gateways/provoked.py`) and the lab apply the faults. The package is pure. Each fault
occurs once, and a client can always find out what the log has recorded.
"""

from oms.faults.kinds import (
    FAULTS,
    MS_MAX,
    PROTOCOL_NAMES,
    REASONS,
    WAITING_MAX,
    InvalidWish,
    Reply,
    Target,
    Wish,
    describe,
    read_wish,
)
from oms.faults.responses import Passed, pass_on
from oms.faults.wishes import Ledger, Way, Wishes

__all__ = [
    "FAULTS",
    "MS_MAX",
    "PROTOCOL_NAMES",
    "REASONS",
    "WAITING_MAX",
    "InvalidWish",
    "Ledger",
    "Passed",
    "Reply",
    "Target",
    "Way",
    "Wish",
    "Wishes",
    "describe",
    "pass_on",
    "read_wish",
]
