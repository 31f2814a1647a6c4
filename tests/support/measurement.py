"""The pytest option `--write-costs FILE`, which saves each test file's cost for `budget.py`.

The file is written however the run ends, and states whether every selected test has run.
tests/conftest.py registers this plugin.
"""

import json
import time
from collections import Counter
from pathlib import Path
from typing import Final

import pytest

from tests.support.costs import cpu_s_of, reports_of
from tests.support.lists import file_of
from tests.support.strict_skips import is_unexpected_skip

OUTCOMES: Final = ("failed", "passed", "skipped", "xfailed", "xpassed", "error")
_STARTED_S: Final = pytest.StashKey[float]()


def pytest_addoption(parser):
    parser.addoption("--write-costs", metavar="FILE", type=Path, help="Save each file's cost.")


def pytest_sessionstart(session):
    session.stash[_STARTED_S] = time.monotonic()


def pytest_sessionfinish(session):
    path = session.config.getoption("--write-costs")
    if path is None or hasattr(session.config, "workerinput"):
        return
    terminal = session.config.pluginmanager.get_plugin("terminalreporter")
    reports = reports_of(terminal)
    cpu_s, duration_s = Counter(), Counter()
    for report in reports:
        cpu_s[file_of(report.nodeid)] += cpu_s_of(report)
        duration_s[file_of(report.nodeid)] += report.duration
    unreliable = {file_of(one.nodeid) for one in reports if one.failed or is_unexpected_skip(one)}
    measurement = {
        "is_complete": len({one.nodeid for one in reports}) >= session.testscollected > 0,
        "elapsed_s": time.monotonic() - session.stash[_STARTED_S],
        "outcomes": {one: len(terminal.stats[one]) for one in OUTCOMES if terminal.stats.get(one)},
        "unreliable": sorted(unreliable),
        "cpu_s": cpu_s,
        "duration_s": duration_s,
    }
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(json.dumps(measurement, indent=1), "utf-8")
