"""Fails a test that requested a fault which never happened, and lists such faults in the summary.

A fault with a rate is only listed, because chance can prevent it in a correct test. The faults
travel in the test's report, so the summary is also complete under pytest-xdist.
`pytest_quorate.venue` and `pytest_quorate.lab` register this plugin, which imports none of `oms`.
"""

from collections.abc import Callable, Generator, Iterable
from typing import Final

import pytest

TITLE: Final = "Quorate: requested faults that never happened"
_WITH_RATE: Final = ": with probability "  # The description of every fault with a rate has this.
_ATTRIBUTE: Final = "quorate_unused_faults"
_UNUSED: Final[pytest.StashKey[list[str]]] = pytest.StashKey()
_SOURCES: Final[pytest.StashKey[list[Callable[[], Iterable[str]]]]] = pytest.StashKey()


def note(item: pytest.Item, faults: Iterable[str]) -> None:
    """Record the descriptions of faults that were still waiting when this test ended."""
    item.stash.setdefault(_UNUSED, []).extend(faults)


def watch(item: pytest.Item, waiting: Callable[[], Iterable[str]]) -> None:
    """Call `waiting` when this test ends, and record the faults that it returns."""
    item.stash.setdefault(_SOURCES, []).append(waiting)


def fail_for(faults: Iterable[str]) -> None:
    """Fail the running test if one of these waiting faults has no rate."""
    if single := [fault for fault in faults if _WITH_RATE not in fault]:
        pytest.fail(
            "the test requested a fault that never happened; wait for its `fault_count`, or cancel "
            'it with `provoke(USER, "none")` before the test ends\n' + "\n".join(single),
            pytrace=False,
        )


@pytest.hookimpl(wrapper=True)
def pytest_runtest_call(item: pytest.Item) -> Generator[None]:
    __tracebackhide__ = True
    yield
    fail_for(fault for waiting in item.stash.get(_SOURCES, []) for fault in waiting())


@pytest.hookimpl(tryfirst=True)  # The cleanup of a fixture could still make a fault happen.
def pytest_runtest_teardown(item: pytest.Item) -> None:
    sources = item.stash.get(_SOURCES, [])
    while sources:
        note(item, sources.pop(0)())


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport(
    item: pytest.Item,
) -> Generator[None, "pytest.TestReport", "pytest.TestReport"]:
    report = yield
    if report.when == "teardown" and item.stash.get(_UNUSED, None):
        setattr(report, _ATTRIBUTE, item.stash[_UNUSED])
        del item.stash[_UNUSED]
    return report


def pytest_terminal_summary(terminalreporter: pytest.TerminalReporter) -> None:
    unused = [
        (report.nodeid, fault)
        for reports in terminalreporter.stats.values()
        for report in reports
        for fault in getattr(report, _ATTRIBUTE, ())
    ]
    if unused:
        terminalreporter.section(TITLE)
        for test, fault in sorted(unused, key=lambda one: one[0]):
            terminalreporter.write_line(f"{test}: {fault}")
