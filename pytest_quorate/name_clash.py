"""Explains why the fixtures cannot work in a project that has its own module named `oms`."""

import importlib
import importlib.util

import pytest


def fail_if_oms_is_not_quorate() -> None:
    """Fail the test if `import oms` finds another package."""
    found = importlib.import_module("oms")
    if not hasattr(found, "__path__") or importlib.util.find_spec("oms._core") is None:
        pytest.fail(
            f"Quorate's fixtures require its package `oms`, but `import oms` finds "
            f"{found.__file__}. Rename that module, or run these tests without its directory on "
            f"sys.path.",
            pytrace=False,
        )
