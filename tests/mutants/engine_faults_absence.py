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
    Change(
        "reset skips unsent reports", "a reset carries nothing over", "delivery.pxd",
        "last <= position", "1", "elif last <= position:",
    ),
    Change(
        "silent doubt", "an unconfirmed report causes no News", "delivery.pxd",
        "carry.is_incomplete |= marks.confirmed < min(marks.sent, last)", "pass",
    ),
    Change(
        "silent expiry", "a report that is too old to carry causes no News", "delivery.pxd",
        "position < reports.expired", "0", "!= 0 or position < reports.expired",
    ),
    Change(
        "heartbeat as report", "a session message counts as a report", "logins.pxd",
        "note_quiet(state, event.session_id, 1)", "pass",
    ),
    Change(
        "early reset undone", "a new day restarts a stream that must continue", "day.pxd",
        "has_continued(state, i)", "0", "if not has_continued(state, i):",
    ),
    Change(
        "own reset refused", "a low Logon does not restart a stale stream", "fix_numbers.pxd",
        "is_stale", "0", "(is_low and is_stale and",
    ),
    Change(
        "standby admitted", "any low Logon restarts the numbers", "fix_numbers.pxd",
        "is_stated", "1", "is_low_logon(logon) and is_stated and",
    ),
    Change(
        "silent reset", "a reset within a day causes no News", "logins.pxd",
        "carry.is_incomplete |= is_warned", "pass",
    ),
    Change(
        "old numbers trusted", "a high first Logon is not tentative", "fix_numbers.pxd",
        "numbers.opening |= OPENING_TENTATIVE", "pass",
    ),
    Change(
        "seen reset ignored", "a reset that the gateway has seen is forgotten", "fix_numbers.pxd",
        "numbers.has_reset |= options & LOGOUT_HAS_RESET != 0", "pass",
    ),
]
