"""The market that `Market.open` returns."""

from pathlib import Path

from oms.config import VenueConfig
from oms.lab.backtest.own_events import fills_in
from oms.lab.day_clock import DayClock
from oms.lab.market import Market
from oms.lab.past import FOREVER_NS, Past
from oms.lab.tape import Rows
from oms.lab.wire import Latency
from oms.messages.views import InstrumentView


class PastMarket(Market):
    """The `Market` that `Market.open` returns: a venue as it was at a given time of its log."""

    def __init__(self, path: Path, at: str | None, date: int = 0) -> None:
        """`at`: a time of the trading day `date`, or of the last one. Raises: SettingsError."""
        past = Past(path)
        self._saved_description = past.description
        self.config = VenueConfig(
            instruments=[],
            participants=[],
            accounts=[],
            users=[],
            time_zone=past.description.time_zone,
        )
        self._latency = Latency()
        self._until_ns = FOREVER_NS if at is None else past.moment_ns(at, date)
        venue, _ = past.open(self._until_ns)
        self._use_venue(venue)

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
