"""Logs and counts trips, in which a daily risk limit puts an account into close-only mode.

The replica's tally calls `note` for each trip since the start of the process. The thread of the
metrics calls `describe`. The metrics name no account, and the log line has the account's ID.
"""

from typing import Final

from oms.messages.enums import DayLimit
from oms.messages.trips import Trip, trip_at
from oms.messages.words import MONEY_DIGITS
from oms.runtime.process_log import Log
from oms.venue.metrics.sheet import Sheet

_MONEY: Final = 10**MONEY_DIGITS


class Trips:
    """Counts how often each daily limit has made an account close-only, and keeps the last case."""

    def __init__(self, log: Log) -> None:
        self._log = log
        self._counts = dict.fromkeys(DayLimit, 0)
        self._latest = {kind: Trip(0, kind, 0, 0) for kind in DayLimit}

    def note(self, record: bytes) -> None:
        trip = trip_at(record)
        self._latest[trip.kind] = trip
        self._counts[trip.kind] += 1
        self._log.warning("account_tripped", account_id=trip.account_id, why=trip.figures)

    def describe(self, sheet: Sheet) -> None:
        counts = {_label(kind): count for kind, count in self._counts.items()}
        means = "Accounts that a daily limit has tripped to close-only, by limit."
        sheet.counters("quorate_account_trips_total", means, "limit", counts)
        latest = list(self._latest.values())
        units = "in the first currency, or in fills"
        used = {_label(one.kind): _figure(one.kind, one.used) for one in latest}
        means = f"The usage at the latest trip by each daily limit, {units}."
        sheet.gauges("quorate_last_trip_used", means, "limit", used)
        limits = {_label(one.kind): _figure(one.kind, one.limit) for one in latest}
        means = f"The limit at the latest trip by each daily limit, {units}."
        sheet.gauges("quorate_last_trip_limit", means, "limit", limits)


def _label(kind: DayLimit) -> str:
    return str(kind.name).lower()


def _figure(kind: DayLimit, amount: int) -> float:
    return amount if kind is DayLimit.FILLS else amount / _MONEY
