"""An exchange that runs inside your Python process, for tests and backtests.

Start with `Market`. `sweep` runs backtests over several days. The other names are the types that
these return, and `Today`, which `oms lab search` passes to a program. Each name is imported when it
is first used.
"""

lazy from oms._core.engine import Strategy
lazy from oms.lab.backtest.agreement import Agreement
lazy from oms.lab.backtest.day_report import Report
lazy from oms.lab.backtest.day_venue import DayInstrument
lazy from oms.lab.backtest.recorded import RecordedDay
lazy from oms.lab.backtest.run import Run
lazy from oms.lab.backtest.run_of import BacktestWarning
lazy from oms.lab.backtest.terms import Terms
lazy from oms.lab.feed import Feed
lazy from oms.lab.market import Market
lazy from oms.lab.performance import Summary
lazy from oms.lab.search.play import Today
lazy from oms.lab.sweeps.study.sweep import sweep
lazy from oms.lab.tables import Table
lazy from oms.lab.trader import Trader
lazy from oms.lab.why.explain import Why
lazy from oms.messages.limit_views import LimitsView
lazy from oms.messages.views import AccountView, BalanceView, BookView, LevelView, PositionView

__all__ = [
    "AccountView", "Agreement", "BacktestWarning", "BalanceView", "BookView", "DayInstrument",
    "Feed", "LevelView", "LimitsView", "Market", "PositionView", "RecordedDay",
    "Report", "Run", "Strategy", "Summary", "Table", "Terms", "Today", "Trader", "Why", "sweep",
]  # fmt: skip
