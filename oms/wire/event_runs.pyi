"""Sorts the events of a frame by session, in C."""

from collections.abc import Container

def event_runs(
    data: bytes, start: int, sessions: Container[int] | None = None
) -> list[tuple[int, int, int, int, int, int]]:
    """Runs of private events from offset `start` on; a run has consecutive events of one session.

    Each is 0, session_id, start and end offset, the highest client_seq that was processed, and its
    conn_epoch (the same in the whole run). Logins, logouts and requests to resend commands are
    returned alone, with their event kind in place of the 0.

    With the dictionary `sessions`, the runs of other sessions are omitted until the first login.
    """

def numbered(data: bytes, start: int, end: int, session_id: int) -> list[tuple[int, int]]:
    """Offset and number of each event of a session's stream in a run."""
