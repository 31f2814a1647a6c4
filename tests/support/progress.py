"""Prints each failure at once, and the elapsed time every five minutes.

pytest names failed tests only in its summary, which a run that reaches CI's time limit lacks.
"""

import time
from typing import Final

import pytest

PERIOD_S: Final = 300
REASON_LINES: Final = 12


class Progress:
    """A pytest plugin for the process that prints the results."""

    def __init__(self, config):
        self._config = config
        self._started_s = self._printed_s = time.monotonic()
        self._running = {}

    def pytest_runtest_logstart(self, nodeid):
        self._running[nodeid] = time.monotonic()

    def pytest_runtest_logfinish(self, nodeid):
        now_s = time.monotonic()
        if now_s - self._printed_s >= PERIOD_S:
            self._printed_s = now_s
            tests = [f"{now_s - since_s:.0f} s in {one}" for one, since_s in self._running.items()]
            self._print(f"After {now_s - self._started_s:.0f} s:", tests)
        self._running.pop(nodeid, None)

    @pytest.hookimpl(trylast=True)
    def pytest_runtest_logreport(self, report):
        if report.failed:
            lines = report.longreprtext.splitlines()
            reason = [line for line in lines if line.startswith("E ")] or lines
            self._print(f"Failure in the {report.when} of {report.nodeid}:", reason[:REASON_LINES])

    def _print(self, title, lines):
        terminal = self._config.pluginmanager.get_plugin("terminalreporter")
        terminal.write("\n  ".join([f"\n{title}", *lines]) + "\n", flush=True)
