"""The faults of the group `engine` that concern absent clients."""

from typing import Final

from tests.mutants.planting import Change

# fmt: off
ABSENCE: Final = [
    Change(
        "day forgets reports", "a new day discards the undelivered reports", "day.pxd",
        "keep_undelivered(state)", "pass",
    ),
    Change(
        "old days carried", "messages from before the previous day are carried", "delivery.pxd",
        "after < delivery.expired", "0", "if after < delivery.expired:",
    ),
    Change(
        "reset skips what is owed", "a second reset skips carried reports", "delivery.pxd",
        "after < delivery.owed", "0", "repeats or after < delivery.owed):",
    ),
    Change(
        "endless grace", "a client that does not return keeps its orders", "logins.pxd",
        "session_disconnected(state, i)", "pass",
    ),
]
