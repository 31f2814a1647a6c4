"""The troubles that a test can switch on in the processes of a venue, and how.

Used by tests of real processes; `troubled_node.py` (MODULE) is the process that looks at the
switches. The product itself has none.

    set_skew(clock_file(settings), ns)  its clock is wrong; seen at once
    (settings.parent / FULL).touch()    the node's disk is full, as long as the file is there
    set_sync_delay(settings, ms)        each sync of the node takes so much longer; seen at once
    an order named POISON               kills every node that applies it
    place(venue, name).touch()          kills whoever gets there first with an order named MARK
    (venue / NO_TIMER).touch()          gateways resend nothing by timer while the file exists
    (venue / LOGIN_PUSHED).exists()     a gateway has pushed a login since the file was removed
    (venue / NARROW).touch()            before the start: nodes have short queues for subscribers
    (venue / SMALL).touch()             before the start: nodes take little room ahead for files
    UNSYNCED=1 in the environment       before the start: what a node syncs stays in the kernel

Places of a leader: `propose` (the log has the entry in memory, nobody else has it), `sent` (the log
has had its turn: written and on its way), `commit` (committed and not applied), `apply` (applied
and not published), `publish` (handed to PUB). Of a gateway: `read` (it has a client's order and has
pushed it to nobody), `pushed` (PUSH has taken it).
"""

import struct
from pathlib import Path

MODULE = "tests.support.troubled_node"
FULL = "full"
SYNC_DELAY = "sync-delay-ms"
POISON = b"POISON"
MARK = b"DIE HERE"
NO_TIMER = "no-resend-timer"
LOGIN_PUSHED = "login-pushed"
NARROW = "narrow-pub"
SMALL = "small-files"
SMALL_BYTES = 1 << 20  # of a segment of the journal, and ahead of the event log
UNSYNCED = "QUORATE_TEST_UNSYNCED"
TIMETABLE_LOOK_S = 0.05  # so soon the timetable's process sees that its clock was set
SKEW = struct.Struct("<q")


def place(venue: Path, name: str) -> Path:
    """The file that arms a place, once."""
    return venue / f"die-at-{name}"


def clock_file(settings: Path) -> Path:
    """Where the skew of the process with these settings is."""
    return settings.parent / "clock"


def set_skew(path: Path, skew_ns: int) -> None:
    """Set a clock wrong, also that of a process that runs."""
    with path.open("r+b" if path.exists() else "wb") as file:
        file.write(SKEW.pack(skew_ns))


def set_sync_delay(settings: Path, delay_ms: int) -> None:
    """Make the disk of the node with these settings slow, or fast again with 0."""
    path = settings.with_name(SYNC_DELAY)
    path.with_suffix(".new").write_text(str(delay_ms))
    path.with_suffix(".new").rename(path)
