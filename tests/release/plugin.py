"""The pytest plugin of a release run, which records each file's result when its last test ends.

A file has passed only if one process has run all of its tests, none failed or was skipped
unexpectedly, and the working tree is still the commit. `__main__.py` loads this plugin.
"""

from collections import defaultdict

import pytest

from tests.release.record import (
    FAILED,
    PASSED,
    SKIPPED,
    UNFINISHED,
    Record,
    Result,
    changes,
    current_commit,
)
from tests.support.lists import file_of
from tests.support.scheduling import SharingScheduling
from tests.support.strict_skips import is_unexpected_skip, skip_message


def pytest_addoption(parser):
    parser.addoption("--release-commit", help="Record each file's result for this commit.")


def pytest_configure(config):
    if hasattr(config, "workerinput"):
        config.pluginmanager.register(Recorder(config))
    else:
        config.pluginmanager.register(CrashRecorder(config))


@pytest.hookimpl(tryfirst=True)
def pytest_xdist_make_scheduler(config, log):
    return SharingScheduling(config, log)


class CrashRecorder:
    """Runs in the controller, which alone learns that a worker has crashed."""

    def __init__(self, config):
        self._record = Record(config.rootpath, config.getoption("--release-commit"))

    def pytest_handlecrashitem(self, crashitem):
        self._record.append(Result(file_of(crashitem), FAILED, f"a crash in {crashitem}"))


class Recorder:
    """Runs in each worker, because only a worker sees which tests were deselected."""

    def __init__(self, config):
        self._root = config.rootpath
        self._record = Record(self._root, config.getoption("--release-commit"))
        self._session = None
        self._left = defaultdict(set)
        self._reports = defaultdict(list)

    def pytest_sessionstart(self, session):
        self._session = session

    def pytest_itemcollected(self, item):
        self._left[file_of(item.nodeid)].add(item.nodeid)

    def pytest_collectreport(self, report):
        if not report.passed:
            self._reports[file_of(report.nodeid)].append(report)
            state, detail = _verdict([report])
            if state != PASSED:
                self._record.append(Result(file_of(report.nodeid), state, detail))

    def pytest_runtest_logstart(self, nodeid):
        if not self._reports[file_of(nodeid)]:
            self._record.append(Result(file_of(nodeid), UNFINISHED))

    def pytest_runtest_logreport(self, report):
        file = file_of(report.nodeid)
        self._reports[file].append(report)
        if report.failed:  # The run may be killed before the file ends.
            self._record.append(Result(file, FAILED, report.nodeid))

    def pytest_runtest_logfinish(self, nodeid):
        file = file_of(nodeid)
        self._left[file].discard(nodeid)
        if self._left[file]:
            return
        # Running tests may create temporary files in the tree, so only tracked files count here.
        is_moved = current_commit(self._root) != self._record.commit
        if is_moved or changes(self._root, with_untracked=False):
            self._session.shouldstop = "the working tree has changed during the release run"
            return
        reports = self._reports.pop(file)
        duration_s = round(sum(getattr(one, "duration", 0) for one in reports), 1)
        self._record.append(Result(file, *_verdict(reports), duration_s))


def _verdict(reports):
    """Return a file's state, and the reason unless it has passed."""
    for report in reports:
        if report.failed:
            return FAILED, report.nodeid
    for report in reports:
        if is_unexpected_skip(report):
            return SKIPPED, skip_message(report)
    return PASSED, ""
