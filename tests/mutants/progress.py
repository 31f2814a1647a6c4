"""Records which check a mutation test's process is running, and how each check ends.

This is a pytest plugin, and hunt_engine.py calls it directly. checks.py reads the record, which
names the check even if the process aborts. A check that exceeds its CPU limit is terminated by
SIGPROF. Unlike a timeout, that limit does not depend on the load of the host.
"""

import os
import signal
from pathlib import Path
from typing import TYPE_CHECKING, Final

if TYPE_CHECKING:
    import pytest

FILE_VARIABLE: Final = "QUORATE_PROGRESS_FILE"
LAST_VARIABLE: Final = "QUORATE_LAST_CHECK"
CHECK_CPU_S: Final = 120


def start(check: str) -> None:
    record("started", check)
    signal.setitimer(signal.ITIMER_PROF, CHECK_CPU_S)


def finish(check: str) -> None:
    signal.setitimer(signal.ITIMER_PROF, 0)
    record("finished", check)


def record(event: str, check: str) -> None:
    with Path(os.environ.get(FILE_VARIABLE, os.devnull)).open("a", encoding="utf-8") as file:
        file.write(f"{event} {check}\n")


def is_last(check: str) -> bool:
    """Return whether a control run ends after this check."""
    return check == os.environ.get(LAST_VARIABLE)


def pytest_collection_finish(session: pytest.Session) -> None:
    for count, item in enumerate(session.items, 1):
        if is_last(item.nodeid):
            del session.items[count:]
            break


def pytest_runtest_logstart(nodeid: str) -> None:
    start(nodeid)


def pytest_runtest_logreport(report: pytest.TestReport) -> None:
    if report.failed:
        is_timeout = "Failed: Timeout" in report.longreprtext
        record("timeout" if is_timeout else "failed", report.nodeid)
    elif report.passed and report.when == "call":
        record("passed", report.nodeid)


def pytest_runtest_logfinish(nodeid: str) -> None:
    finish(nodeid)
