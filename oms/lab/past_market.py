"""The market that `oms at` prints."""

from pathlib import Path

from oms.lab.backtest.own_events import fills_in
from oms.lab.day_clock import DayClock
from oms.lab.market import Market
from oms.lab.tape import Rows
from oms.messages.views import InstrumentView


class PastMarket(Market):
    """A venue as it was at a given time of its log, as with `Market.open`, but on any date."""

    def __init__(self, path: Path, at: str | None, date: int = 0) -> None:
        """`at`: a time of the trading day `date`, or of the last one. Raises: SettingsError."""
        self._until_ns = self._use_log(path, at, date)

    def moment_text(self) -> str:
        """The date, time and zone that `at` has selected.

        :meta private:
        """
        midnight_ns = self._venue.engine.directory().midnight_ns
        return DayClock(midnight_ns, self.config.time_zone).dated_text(self._until_ns)

    def instrument_views(self) -> list[InstrumentView]:
        """The instruments of the venue.

        :meta private:
        """
        return list(self._venue.directory.views.instruments)

    def fills_of(self, account_id: int) -> Rows:
        """The fills of an account that were not busted.

        :meta private:
        """
        events = self._venue.events.records()
        return fills_in(events[events["account_id"] == account_id])
