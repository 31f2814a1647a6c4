"""Reads the report `market`, in which every listed instrument has a closing price.

Called by `reports.py`. Without a trade, the close is the price that the engine had at the day's
end. That price is derived from the last earlier trade and from the administrators' commands up to
the day's end, so nothing that happens later can change it. A trade that is busted after its day is
left out if the report includes the day of the bust.
"""
# ruff: noqa: S608 - No query contains a value.

from collections import defaultdict
from functools import cached_property
from typing import Final, NamedTuple

from oms.venue.history.reading.admin_names import SCALE, AdminNames, Fields, decode_fields
from oms.venue.history.reading.audit_trail import PLACES, Span, spans_by_date
from oms.venue.history.reading.positions import Found, Search

_SETTERS: Final = {"SET_INSTRUMENT": "reference_price", "SET_LAST_PRICE": "last_price"}
_DATES: Final = """
SELECT DISTINCT trading_date FROM days
WHERE trading_date BETWEEN max(:from_date, :after_date, 1) AND :to_date ORDER BY 1
"""
_COMMANDS: Final = f"""
SELECT log_index * {PLACES} + place AS position, command, fields
FROM admin INDEXED BY admin_by_command
WHERE result = 'APPLIED' AND json_extract(fields, '$.is_repeated') IS NULL AND command IN (
  'ADD_INSTRUMENT', 'SET_INSTRUMENT', 'SET_LAST_PRICE', 'SPLIT_SHARES', 'PAY_DIVIDEND', 'DELIST'
) ORDER BY position
"""
_EARLIER_DAYS: Final = """
SELECT open_seq, close_seq FROM market_rows WHERE instrument_id = :id
  AND trading_date IN (SELECT trading_date FROM days WHERE trading_date BETWEEN 1 AND :date - 1)
ORDER BY trading_date DESC
"""
# A trade can be busted until the next day starts, which is after its own day's close.
_LAST_TRADE: Final = f"""
SELECT e.log_index * {PLACES}, f.price_e4
FROM fill_rows AS f NOT INDEXED CROSS JOIN entries AS e ON e.event_seq = f.event_seq - f.place
WHERE f.event_seq BETWEEN :open_seq AND :close_seq AND f.instrument_id = :id AND f.pair > 0
  AND f.busted_seq IS NULL ORDER BY f.event_seq DESC LIMIT 1
"""
_BUSTED_LATER: Final = """
SELECT DISTINCT trading_date, instrument_id
FROM fill_rows INDEXED BY busted_fills CROSS JOIN days USING (day)
WHERE busted_seq > days.last_seq AND busted_seq <= :last_seq
"""
_REMAINING_TRADES: Final = """
SELECT price_e4, quantity_e4, f.value_e4
FROM market_rows AS b CROSS JOIN fill_rows AS f NOT INDEXED
WHERE b.trading_date = :date AND b.instrument_id = :id AND f.instrument_id = :id AND pair > 0
  AND event_seq BETWEEN open_seq AND close_seq AND (busted_seq IS NULL OR busted_seq > :last_seq)
ORDER BY event_seq
"""
_LAST_GAP: Final = f"""
SELECT coalesce(max(log_index * {PLACES}), 0) FROM gaps WHERE log_index * {PLACES} < :end
"""


class _Command(NamedTuple):
    """An applied command that concerns an instrument's price."""

    position: int
    name: str
    fields: Fields

    def number(self, field: str) -> int:
        return int(self.fields.get(field, 0))


class _Price(NamedTuple):
    """A price in units of 0.0001, which is 0 for none, and the position at which it arose."""

    position: int
    price_e4: int
    source: str


def read(search: Search) -> Found:
    after_date, spans, closes = search.number(0), spans_by_date(search), _Closes(search)
    busted_later = set(search.run(_BUSTED_LATER))
    for (date,) in search.run(_DATES, after_date=after_date).fetchall():
        span, after_id = spans[date], search.number(1) if date == after_date else 0
        for row in search.run(search.query, date=date, after_id=after_id, end=span.end):
            _, symbol, *_, trades, _, _, instrument_id = row
            is_outdated = (date, instrument_id) in busted_later
            if is_outdated and (figures := _count_again(search, date, instrument_id)):
                yield date, symbol, *figures, "TRADE", date, instrument_id
            elif trades and not is_outdated:
                yield row
            elif not closes.was_delisted(instrument_id, span):
                close, source = closes.without_trade(instrument_id, date, span)
                yield date, symbol, None, None, None, close, 0, 0, 0, source, date, instrument_id


def _count_again(search: Search, date: int, instrument_id: int) -> tuple[int | None, ...]:
    """Return the columns from `open` to `trades`, or nothing if every trade is busted."""
    first = high = low = last = volume = value = count = 0
    for last, qty, worth in search.run(_REMAINING_TRADES, date=date, id=instrument_id):
        first, high, low = first or last, max(high, last), min(low or last, last)
        volume, value, count = volume + qty, value + worth, count + 1
    sums = (one if one < 1 << 63 else None for one in (volume, value))  # As in `market_rows`.
    return (first, high, low, last, *sums, count) if count else ()


class _Closes:
    """The closing prices of instruments that have not traded on a day."""

    def __init__(self, search: Search) -> None:
        self._search = search
        self._names = AdminNames(search.db)

    @cached_property
    def _commands(self) -> dict[int, list[_Command]]:
        commands = defaultdict[int, list[_Command]](list)
        for position, name, text in self._search.run(_COMMANDS):
            command = _Command(position, name, decode_fields(text))
            commands[command.number("instrument_id")].append(command)
        return commands

    def was_delisted(self, instrument_id: int, day: Span) -> bool:
        commands = self._commands[instrument_id]
        return any(one.name == "DELIST" and one.position < day.start for one in commands)

    def without_trade(self, instrument_id: int, date: int, day: Span) -> tuple[int | None, str]:
        """The close and its source. Neither exists if missing days may have changed the price."""
        last, reference = self._last_trade(instrument_id, date), _Price(0, 0, "REFERENCE")
        for command in self._commands[instrument_id]:
            if command.position >= day.end:
                break
            scale = self._names.name(SCALE, instrument_id, divmod(command.position, PLACES))
            unit = 10 ** int(scale or 0)
            reference = _changed(reference, command, "reference_price", unit)
            if command.position >= last.position:
                last = _changed(last, command, "last_price", unit)
        (gap,) = self._search.run(_LAST_GAP, end=day.end).fetchone()
        close = last if last.price_e4 else reference
        if not close.price_e4 or min(last.position, close.position) < gap:
            return None, ""
        return close.price_e4, close.source

    def _last_trade(self, instrument_id: int, date: int) -> _Price:
        run = self._search.run
        for open_seq, close_seq in run(_EARLIER_DAYS, id=instrument_id, date=date):
            found = run(_LAST_TRADE, id=instrument_id, open_seq=open_seq, close_seq=close_seq)
            for position, price_e4 in found:
                return _Price(position, price_e4, "PREVIOUS_CLOSE")
        return _Price(0, 0, "")


def _changed(price: _Price, command: _Command, field: str, unit: int) -> _Price:
    """Apply a command to the last price or the reference price, and round as the engine does."""
    is_first = command.name == "ADD_INSTRUMENT" and not price.price_e4
    if is_first or _SETTERS.get(command.name) == field:
        source = "OPERATOR" if field == "last_price" else price.source
        return _Price(command.position, command.number(field) * unit, source)
    units = price.price_e4 // unit
    if units and command.name == "SPLIT_SHARES":
        units = max(units * command.number("old_shares") // command.number("new_shares"), 1)
    elif units and command.name == "PAY_DIVIDEND":
        units = max(units - command.number("price_fall"), 1)
    else:
        return price
    return price._replace(price_e4=units * unit)
