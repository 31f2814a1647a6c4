"""Finds the last price that an operator has set before this trading day.

`previous_close.py` calls this module, because such a price values the positions until the next
trade. An event shows only that a price was set, so the price comes from the reporting database.
"""

from functools import partial

from oms.gateways.api.nodes.reader import EventReader
from oms.gateways.api.schema.problems import Refusal
from oms.gateways.api.stored.past_days import PastDays
from oms.messages.event_records import Event
from oms.venue.history.queries.last_prices import SetPrice, set_before_day


class SetPrices:
    """The prices that one gateway has observed or read."""

    def __init__(self, reader: EventReader, database: PastDays) -> None:
        self._reader = reader
        self._database = database
        self._start_seq = reader.event_seq  # The gateway observes every command after this event.
        # By instrument ID, the newest event of each of the last two days that have one.
        self._observed: dict[int, list[Event]] = {}
        self._stored: dict[int, SetPrice] = {}
        self._stored_seq = 0  # This was the database's last event when `_stored` was read.
        self._day_seq = 0  # `_stored` has the prices from before this event.

    def note(self, event: Event) -> None:
        """Record the DIRECTORY_CHANGED event of a SET_LAST_PRICE command."""
        self._observed[event.order_id] = [*self._before_today(event.order_id), event]

    def _before_today(self, instrument_id: int) -> list[Event]:
        observed = self._observed.get(instrument_id, ())
        return [event for event in observed if event.event_seq < self._reader.day_seq][-1:]

    async def latest(self, instrument_id: int, after_ns: int) -> SetPrice | None:
        """Return the last price that was set between that time and the start of this day.

        The request is rejected if the gateway has observed such a command, and cannot read it.
        """
        day_seq, database = self._reader.day_seq, self._database
        observed = [one for one in self._before_today(instrument_id) if one.timestamp_ns > after_ns]
        required_seq = observed[0].event_seq if observed else 0
        if day_seq != self._day_seq:
            self._stored, self._stored_seq, self._day_seq = {}, 0, day_seq
        if required_seq > self._stored_seq:
            if not await database.can_provide(required_seq):
                text = "a last price that an operator has set requires the reporting database"
                raise Refusal("NOT_OFFERED", f"{text}, {database.why_missing}")
            await database.catch_up(required_seq, is_fresh=False)
        if database.exists and self._stored_seq < max(required_seq, min(self._start_seq, day_seq)):
            found = await database.try_to_read(partial(set_before_day, day_seq=day_seq))
            if found is not None and day_seq == self._day_seq:
                self._stored_seq, self._stored = found
        if required_seq > self._stored_seq:
            raise Refusal("NOT_YET", "the reporting database is behind", retry_after_s=1)
        price = self._stored.get(instrument_id)
        return price if price is not None and price.time_ns > after_ns else None
