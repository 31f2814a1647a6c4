"""The pytest option `--strict-skips`: a skipped test fails unless the skip is listed here.

On a contributor's computer it is right to skip a test whose tool is missing. In CI it would hide
that the test has not run. tests/conftest.py registers this plugin.
"""

import re
from typing import Final

import pytest

# A pattern for the message of each skip that CI accepts, and the reason for accepting it.
EXPECTED: Final = {
    r"^no AAPL_\S+; set OMS_SHARED": "LOBSTER's sample may not be redistributed.",
    r"\bno IPv6\b": "Many containers and hosted runners have no IPv6.",
    r"^this processor has no rounds of AES$": "The test compares two implementations on x86-64.",
}


def skip_message(report):
    return report.longrepr[2].removeprefix("Skipped: ")


def is_unexpected_skip(report):
    if not report.skipped or hasattr(report, "wasxfail"):
        return False
    return not any(re.search(pattern, skip_message(report)) for pattern in EXPECTED)


def fail_if_unexpected(report):
    if is_unexpected_skip(report):
        message = skip_message(report)
        report.outcome = "failed"
        report.longrepr = (
            f"Skipped with --strict-skips: {message}\n"
            "Provide what the test needs, or list the skip in tests/support/strict_skips.py."
        )


@pytest.hookimpl(wrapper=True, tryfirst=True)
def pytest_runtest_makereport():
    report = yield
    fail_if_unexpected(report)
    return report


@pytest.hookimpl(wrapper=True, tryfirst=True)
def pytest_make_collect_report():
    """A whole file can be skipped while it is imported."""
    report = yield
    fail_if_unexpected(report)
    return report
