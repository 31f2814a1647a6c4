"""An exchange that runs inside your Python process, for tests and backtests.

Start with `Market`. The other names are the types that its methods return, and `Today`, which
`oms lab search` passes to a program. Each name is imported when it is first used.
"""

from typing import TYPE_CHECKING

from oms.lazy_names import lazy_names

if TYPE_CHECKING:
    from oms._core.engine import Strategy
    from oms.lab.agreement import Agreement, ReplayWarning
    from oms.lab.day_report import Report
    from oms.lab.day_venue import DayInstrument
    from oms.lab.feed import Feed
    from oms.lab.market import Market
    from oms.lab.performance import Summary
    from oms.lab.recorded import RecordedDay
    from oms.lab.run import Run
    from oms.lab.run_of import BacktestWarning
    from oms.lab.search.play import Today
    from oms.lab.tables import Table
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
    "AccountView", "Agreement", "BacktestWarning", "BalanceView", "BookView", "DayInstrument",
    "Feed", "LevelView", "LimitsView", "Market", "PositionView", "RecordedDay", "ReplayWarning",
    "Report", "Run", "Strategy", "Summary", "Table", "Today", "Trader", "Why",
]  # fmt: skip

_NAMES_BY_MODULE = {
    "oms._core.engine": ("Strategy",),
    "oms.lab.feed": ("Feed",),
    "oms.lab.market": ("Market",),
    "oms.lab.agreement": ("Agreement", "ReplayWarning"),
    "oms.lab.day_venue": ("DayInstrument",),
    "oms.lab.day_report": ("Report",),
    "oms.lab.performance": ("Summary",),
    "oms.lab.recorded": ("RecordedDay",),
    "oms.lab.run": ("Run",),
    "oms.lab.run_of": ("BacktestWarning",),
    "oms.lab.search.play": ("Today",),
    "oms.lab.tables": ("Table",),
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

__getattr__, __dir__ = lazy_names(__name__, _NAMES_BY_MODULE)
