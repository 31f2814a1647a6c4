"""Reports a private interface of pytest or pluggy that has changed.

The plugins call this only when a test needs that interface, so that other tests still run.
"""

from typing import NoReturn

import pluggy
import pytest


def fail_for_changed_interface(name: str) -> NoReturn:
    pytest.fail(
        f"Quorate's fixtures require the private interface {name}, which has changed in pytest "
        f"{pytest.__version__} with pluggy {pluggy.__version__}. Upgrade Quorate, or install "
        "earlier versions of pytest and pluggy.",
        pytrace=False,
    )
