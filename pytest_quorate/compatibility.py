"""Lets every pytest from 6.2 on load the plugins, although the fixtures require a later one.

The plugins declare their hooks and stash keys through this module. If pytest is too old, those
hooks do not exist, and a test that requests a fixture fails with the required versions.
"""

import inspect
from collections.abc import Callable
from typing import Final, NoReturn, TypeVar, cast

import pluggy
import pytest

_T = TypeVar("_T")
_IS_SUPPORTED: Final = (
    hasattr(pytest, "StashKey") and "wrapper" in inspect.signature(pytest.hookimpl).parameters
)


def hook(**options: bool) -> Callable[[_T], _T]:
    """Like `pytest.hookimpl`, but the function is replaced with None if pytest is too old."""

    def declare(function: _T) -> _T:
        if not _IS_SUPPORTED:
            return cast("_T", None)
        return cast("_T", pytest.hookimpl(**options)(function))  # type: ignore[call-overload]

    return declare


def stash_key() -> "pytest.StashKey[_T]":
    """Return a new key, or a placeholder that is never used if pytest is too old."""
    return pytest.StashKey() if _IS_SUPPORTED else cast("pytest.StashKey[_T]", None)


def fail_if_pytest_is_too_old() -> None:
    if not _IS_SUPPORTED:
        outdated = "pluggy" if hasattr(pytest, "StashKey") else "pytest pluggy"
        pytest.fail(
            "Quorate's fixtures require pytest 7.0 or later and pluggy 1.2 or later, but this is "
            f"{_versions()}. Run `pip install --upgrade {outdated}`.",
            pytrace=False,
        )


def fail_for_changed_interface(name: str) -> NoReturn:
    pytest.fail(
        f"Quorate's fixtures require the private interface {name}, which has changed in "
        f"{_versions()}. Upgrade Quorate, or install earlier versions of pytest and pluggy.",
        pytrace=False,
    )


def _versions() -> str:
    return f"pytest {pytest.__version__} with pluggy {pluggy.__version__}"
