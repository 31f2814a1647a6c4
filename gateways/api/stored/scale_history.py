"""Finds the decimal places that an instrument had at an earlier time.

Events contain integers in the scales of their time, and the directory has only the latest changes.
A running gateway observes each change, and `recovery.py` supplies the older ones.
As in the reporting database, a change takes effect at the start of its log entry.
"""

from collections import defaultdict

from oms.messages.event_records import Event
from oms.messages.views import Directory, InstrumentView
from oms.venue.history.queries.scales import Period, StoredScales


class ScaleHistory:
    """The earlier scales of all instruments."""

    def __init__(self) -> None:
        self.changed_seq = 0  # The event of the last change that this gateway has observed.
        self.stored = StoredScales(0, 0, {}, {})
        self._observed: defaultdict[int, list[Period]] = defaultdict(list)
        self._periods: dict[int, tuple[Period, ...]] = {}
        # A directory follows the event of its change, and can also contain later changes. These
        # two can therefore differ in both directions.
        self._in_directory: dict[int, InstrumentView] = {}
        self._in_events: dict[int, int] = {}
        self._last_change: Event | None = None

    def periods(self, instrument_id: int) -> tuple[Period, ...]:
        """The periods before that of the present scales, the oldest first."""
        return self._periods.get(instrument_id, ())

    def use_directory(self, directory: Directory, event_seq: int) -> None:
        """Take the changed rows of a directory that has arrived after this event."""
        for one in directory.instruments:
            self._in_directory[one.instrument_id] = one
            if one.instrument_id not in self._in_events:
                self._in_events[one.instrument_id] = one.quantity_scale
                if one.earlier_scales:
                    self._observed[one.instrument_id] = [Period(*at) for at in one.earlier_scales]
                    self._merge(one.instrument_id)
        if self._last_change is not None and self._last_change.event_seq == event_seq:
            self._use_scale_after(self._last_change)

    def note_change(self, event: Event) -> None:
        """Apply the DIRECTORY_CHANGED event of a change of scales."""
        instrument_id = event.order_id
        ended = Period(event.timestamp_ns, self._in_events[instrument_id])
        self._observed[instrument_id].append(ended)
        self.changed_seq, self._last_change = event.event_seq, event
        self._use_scale_after(event)

    def _use_scale_after(self, change: Event) -> None:
        view = self._in_directory[change.order_id]
        self._in_events[view.instrument_id] = view.quantity_scale_at(change.timestamp_ns)
        self._merge(view.instrument_id)

    def use_stored(self, stored: StoredScales) -> None:
        """Prefer the database's periods, which also separate changes in quick succession."""
        if stored.event_seq > self.stored.event_seq:
            self.stored = stored
            for instrument_id in stored.latest.keys() & self._in_events.keys():
                self._merge(instrument_id)

    def _merge(self, instrument_id: int) -> None:
        stored = self.stored
        later = [one for one in self._observed[instrument_id] if one.end_ns > stored.time_ns]
        following = later[0].quantity_scale if later else self._in_events[instrument_id]
        latest = stored.latest.get(instrument_id, following)
        if latest != following:  # The database has not reached a change from before the start.
            later.insert(0, Period(stored.time_ns + 1, latest))
        self._periods[instrument_id] = (*stored.periods.get(instrument_id, ()), *later)


def scale_at(periods: tuple[Period, ...], time_ns: int, *, present: int) -> int:
    """The decimal places of quantities at a time."""
    for end_ns, quantity_scale in periods:
        if time_ns < end_ns:
            return quantity_scale
    return present
