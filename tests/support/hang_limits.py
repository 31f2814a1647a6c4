"""Extends each test's time limit in a run with several workers.

The limit only ends a test that hangs. Linux divides the CPU between sessions, and each process of a
venue has its own. Beside two busy venues, a test can therefore receive a sixth of a core.
"""

import pytest


def pytest_collection_modifyitems(config, items):
    workers = getattr(config, "workerinput", {}).get("workercount", 1)
    if workers == 1 or config.getoption("timeout") is not None:
        return
    for item in items:
        own = item.get_closest_marker("timeout") or pytest.mark.timeout(config.getini("timeout"))
        extended = pytest.mark.timeout(float(own.args[0]) * workers, **own.kwargs)
        item.add_marker(extended, append=False)
