"""Checks what all of Quorate's fixtures require, when a test requests one of them.

Nothing is checked when pytest loads the plugins, because that would fail unrelated tests.
"""

import pytest

from pytest_quorate.name_clash import fail_if_oms_is_not_quorate


def check_prerequisites(request: pytest.FixtureRequest) -> None:
    """Fail the test, with the reason, if Quorate's fixtures cannot work in this run."""
    # pytest warns about a plugin that was imported before its registration.
    from pytest_quorate.precedence import fail_if_another_fixture_is_hidden

    fail_if_another_fixture_is_hidden(request)
    fail_if_oms_is_not_quorate()
