"""An exchange that runs inside your Python process, for tests and backtests.

Start with `Market`. The other names are the types that its methods return, and `Today`, which
`oms lab search` passes to a program. Each name is imported when it is first used.
"""

from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from oms.lab.feed import Feed
    from oms.lab.market import Market
    from oms.lab.recorded import RecordedDay, Report
    from oms.lab.search.play import Today
    from oms.lab.trader import Trader
    from oms.lab.why import Why
    from oms.messages.views import (
        AccountView,
        BalanceView,
        BookView,
        LevelView,
        LimitsView,
        PositionView,
    )

__all__ = [
    "AccountView", "BalanceView", "BookView", "Feed", "LevelView", "LimitsView", "Market",
    "PositionView", "RecordedDay", "Report", "Today", "Trader", "Why",
]  # fmt: skip

_MODULES = {
    "oms.lab.feed": ("Feed",),
    "oms.lab.market": ("Market",),
    "oms.lab.recorded": ("RecordedDay", "Report"),
    "oms.lab.search.play": ("Today",),
    "oms.lab.trader": ("Trader",),
    "oms.lab.why": ("Why",),
    "oms.messages.views": (
        "AccountView",
        "BalanceView",
        "BookView",
        "LevelView",
        "LimitsView",
        "PositionView",
    ),
}


def __getattr__(name: str) -> object:
    module = next((module for module, names in _MODULES.items() if name in names), None)
    if module is None:
        raise AttributeError(f"module {__name__!r} has no attribute {name!r}")
    import importlib  # noqa: PLC0415 - a pytest plugin imports this package, so it must load fast

    return getattr(importlib.import_module(module), name)


def __dir__() -> list[str]:
    """List the public names, so that notebooks can complete them."""
    return sorted({*globals(), *__all__})
