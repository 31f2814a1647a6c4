"""The group `plane`: faults in the compiled data plane, caught by its unit tests.

As for the engine, one sanitized build contains every fault. An environment variable selects one.
"""

import contextlib
from collections.abc import Iterator
from functools import cache, partial
from pathlib import Path
from typing import Final

from tests.mutants import planting
from tests.mutants.checks import PYTEST, Checks
from tests.mutants.groups import Fault, Hunt
from tests.mutants.planting import FAULT_VARIABLE, Change
from tests.support import sanitized

FIRST_NUMBER: Final = 1_001  # The engine's faults have lower numbers, so one build can have both.
HUNT_SECONDS: Final = 600

# Each fault, and the tests that must catch it.
_RAFT: Final = "tests/unit/venue/replication/test_steady_state.py"
_STEADY: Final = "log_steady.pxi"
# fmt: off
HUNTS: Final = [
    (_RAFT, Change(
        "missing sync", "a record is reported as synced without fdatasync", "log_journal.pxi",
        "sync_data(self.fd)", "pass",
    )),
    (_RAFT, Change(
        "early confirmation", "a steady follower confirms before its sync", _STEADY,
        """
        self._journal._writer.sync()
        if self.is_reply_due:
            self.is_reply_due = False
            self._confirm(self.reply.index)
        """,
        """
        if self.is_reply_due:
            self.is_reply_due = False
            self._confirm(self.reply.index)
        self._journal._writer.sync()
        """,
    )),
    (_RAFT, Change(
        "wrong majority", "a minority is enough to commit", "log_core.pxi",
        "return 2 * holders > len(self._matched) + 1", "return 2 * holders >= len(self._matched)",
    )),
    (_RAFT, Change(
        "old entries accepted", "a steady follower accepts entries of an older term", _STEADY,
        "message.term != core.term", "0", within="commands is None or message.term != core.term",
    )),
    (_RAFT, Change(
        "old reply accepted", "a steady leader counts a reply of an older term", _STEADY,
        "reply.term != core.term", "0", within="or reply.term != core.term",
    )),
    (_RAFT, Change(
        "gap skipped", "a steady follower appends entries that follow a gap", _STEADY,
        "message.prev_index != journal.last_index", "0",
        within="if message.prev_index != journal.last_index",
    )),
    (_RAFT, Change(
        "previous term ignored", "a steady follower appends to a log that differs", _STEADY,
        "message.prev_term != journal._map.get_last_term()", "0",
        within="if message.prev_term != journal._map.get_last_term()",
    )),
    (_RAFT, Change(
        "never steps down", "a steady leader continues without a majority", _STEADY,
        "return 2 * heard > len(self._core._matched) + 1", "return True",
    )),
    ("tests/model/test_streams.py", Change(
        "event gap skipped", "a gateway passes on events that follow a gap", "link_events.pxi",
        "first_seq > self.next_seq", "0", within="if first_seq > self.next_seq",
    )),
]
# fmt: on


def faults() -> list[Fault]:
    return [Fault(change.name, change.what) for _, change in HUNTS]


def plant(plane: Path) -> None:
    """Change the sources in this directory. Raises: StaleFault."""
    planting.plant_in_plane(plane, [change for _, change in HUNTS], FIRST_NUMBER)


@contextlib.contextmanager
def hunting() -> Iterator[Hunt]:
    """Raises: NoSanitizers, RuntimeError, StaleFault."""
    with sanitized.copied() as tree:
        plant(tree / "oms/venue/plane")
        sanitized.build(tree)
        for tests in sorted({tests for tests, _ in HUNTS}):
            _checks(tree, tests).require_control()
        yield partial(hunt, tree)


def hunt(tree: Path, name: str) -> str:
    """Return the test that catches a fault in a tree that has it, or "" if none does."""
    place = [change.name for _, change in HUNTS].index(name)
    return _checks(tree, HUNTS[place][0]).catch({FAULT_VARIABLE: str(FIRST_NUMBER + place)})


@cache
def _checks(tree: Path, tests: str) -> Checks:
    environment = sanitized.environment(tree) | {FAULT_VARIABLE: "0"}
    return Checks(tree, (*PYTEST, tests), sanitized.without_heap_checks(environment), HUNT_SECONDS)
