"""Writes the bodies of the market data messages W, X, y and f.

Called by the subscriptions. Pure. Fields are in the order of the standard dictionaries, because
engines reject a repeating group in any other order.
"""

from collections.abc import Iterator, Sequence
from functools import lru_cache
from struct import iter_unpack
from typing import Final

from oms.config.fix import ISIN_SOURCE
from oms.gateways.fix.listing import Listing
from oms.gateways.fix.versions import FIXT
from oms.gateways.fix_md.market import Instrument, Levels
from oms.gateways.fix_md.tape import Trade
from oms.messages.enums import Phase
from oms.wire.fix import Field
from oms.wire.fix_values import write_decimal, write_time

Body = tuple[bytes, list[Field]]  # MsgType (35), and the fields after the header
Level = tuple[int, int, int]  # price, quantity and number of orders

BID, OFFER, TRADE = b"0", b"1", b"2"  # MDEntryType (269)
INSTRUMENTS_PER_LIST: Final = 100  # A longer list is sent in fragments.
_NEW, _CHANGE, _DELETE = b"0", b"1", b"2"  # MDUpdateAction (279)
_TRADE_BUST: Final = b"0"  # DeleteReason (285)
_VALID, _NONE_FOUND = b"0", b"2"  # SecurityRequestResult (560)
_LEVEL: Final = "<qqq"
_COMPARISONS_KEPT: Final = 32  # Subscribers who keep up all compare the same two books.
_FIX42: Final = b"FIX.4.2"
_PRE_OPEN, _NOT_AVAILABLE = b"21", b"18"
_STATUSES: Final = {  # SecurityTradingStatus (326)
    Phase.PRE_OPEN: _PRE_OPEN,
    Phase.OPENING_AUCTION: _PRE_OPEN,
    Phase.CONTINUOUS: b"17",
    Phase.VOLATILITY_AUCTION: b"5",
    Phase.CLOSING_AUCTION: b"5",
    Phase.HALTED: b"2",
    Phase.CANCEL_ONLY: b"2",
    Phase.CLOSED: _NOT_AVAILABLE,
}
_ISIN: Final = ISIN_SOURCE.encode()


class Bodies:
    """The writer for one session. `time_digits` is the number of decimals of a second."""

    def __init__(
        self, begin_string: bytes, listing: Listing, time_digits: int, *, has_update_time: bool
    ) -> None:
        self._has_update_time = has_update_time and begin_string == FIXT
        self._begin_string = begin_string
        self._security_ids = listing.reported(begin_string)
        self._time_digits = time_digits

    def snapshot(
        self, request_id: bytes, instrument: Instrument, levels: Levels, trade: Trade | None,
        wall_ns: int,
    ) -> Body:  # fmt: skip
        """A MarketDataSnapshotFullRefresh."""
        entries = [
            [(b"269", side), *_level_fields(instrument, level)]
            for side, records in ((BID, levels.bids), (OFFER, levels.offers))
            for level in iter_unpack(_LEVEL, records)
        ]
        if trade is not None:
            entries.append([(b"269", TRADE), *self._trade_fields(instrument, trade, trade.qty)])
        time = [(b"779", write_time(wall_ns, self._time_digits))] if self._has_update_time else []
        return b"W", [
            (b"262", request_id),
            *self._names(instrument),
            *time,
            *_group(b"268", entries),
        ]

    def refresh(
        self, request_id: bytes, instrument: Instrument, trades: Sequence[Trade], *,
        before: Levels, after: Levels,
    ) -> Body:  # fmt: skip
        """A MarketDataIncrementalRefresh. Deletions precede the other levels, so that a client's
        book is never crossed or deeper than requested between two entries.
        """
        names = self._names(instrument)
        entries = [self._trade_entry(instrument, trade) for trade in trades]
        for action, side, level in _changes(before, after):
            fields = _level_fields(instrument, level)
            shown = fields[:1] if action == _DELETE else fields
            entries.append([(b"279", action), (b"269", side), *names, *shown])
        return b"X", [(b"262", request_id), *_group(b"268", entries)]

    def _trade_entry(self, instrument: Instrument, trade: Trade) -> list[Field]:
        remaining = trade.qty - trade.busted_qty
        action = [(b"279", _CHANGE if trade.busted_qty else _NEW)]
        if not remaining:
            action = [(b"279", _DELETE), (b"285", _TRADE_BUST)]
        return [
            *action,
            (b"269", TRADE),
            (b"278", b"%d" % trade.match_id),
            *self._names(instrument),
            *self._trade_fields(instrument, trade, remaining or trade.qty),
        ]

    def _trade_fields(self, instrument: Instrument, trade: Trade, qty: int) -> list[Field]:
        date, _, time = write_time(trade.time_ns, self._time_digits).partition(b"-")
        return [
            (b"270", write_decimal(trade.price, instrument.view.price_scale)),
            (b"271", write_decimal(qty, instrument.view.quantity_scale)),
            (b"272", date),
            (b"273", time),
        ]

    def status(
        self, request_id: bytes, instrument: Instrument, phase: Phase, *, is_update: bool
    ) -> Body:
        """A SecurityStatus. In FIX 4.2 it has no Text (58), and no value for the pre-open."""
        status, text = _STATUSES[phase], [(b"58", phase.name.encode())]
        if self._begin_string == _FIX42:
            status, text = _NOT_AVAILABLE if status == _PRE_OPEN else status, []
        return b"f", [
            (b"324", request_id),
            *self._names(instrument),
            (b"325", b"Y" if is_update else b"N"),
            (b"326", status),
            *text,
        ]

    def security_list(
        self, request_id: bytes, response_id: bytes, entries: Sequence[list[Field]]
    ) -> Iterator[Body]:
        """The fragments of a SecurityList. `entries` are results of `list_entry`."""
        head = [(b"320", request_id), (b"322", response_id)]
        head += [(b"560", _VALID if entries else _NONE_FOUND), (b"393", b"%d" % len(entries))]
        if not entries:
            yield b"y", [*head, (b"893", b"Y")]
        for first in range(0, len(entries), INSTRUMENTS_PER_LIST):
            end = first + INSTRUMENTS_PER_LIST
            is_last = b"Y" if end >= len(entries) else b"N"
            yield b"y", [*head, (b"893", is_last), *_group(b"146", entries[first:end])]

    def list_entry(self, instrument: Instrument) -> list[Field]:
        view = instrument.view
        currency = [(b"15", instrument.currency.encode())] if instrument.currency else []
        lot = (b"561", write_decimal(view.lot_size, view.quantity_scale))
        if self._begin_string == FIXT:
            return [*self._names(instrument), *_tick_fields(instrument), lot, *currency]
        return [*self._names(instrument), *currency, lot]

    def _names(self, instrument: Instrument) -> list[Field]:
        symbol = instrument.symbol.encode()
        if instrument.view.isin:
            return [(b"55", symbol), (b"48", instrument.view.isin.encode()), (b"22", _ISIN)]
        security_id = self._security_ids.get(symbol)
        if security_id is None:
            return [(b"55", symbol)]
        return [(b"55", symbol), (b"48", security_id.value), (b"22", security_id.source)]


@lru_cache(_COMPARISONS_KEPT)
def _changes(before: Levels, after: Levels) -> list[tuple[bytes, bytes, Level]]:
    """The action, side and level of each difference, with deletions first."""
    deleted: list[tuple[bytes, bytes, Level]] = []
    others: list[tuple[bytes, bytes, Level]] = []
    for side, old_records, new_records in zip((BID, OFFER), before, after, strict=True):
        if old_records == new_records:
            continue
        old = {level[0]: level for level in iter_unpack(_LEVEL, old_records)}
        for level in iter_unpack(_LEVEL, new_records):
            previous = old.pop(level[0], None)
            if previous != level:
                others.append((_NEW if previous is None else _CHANGE, side, level))
        deleted += [(_DELETE, side, level) for level in old.values()]
    return deleted + others


def _level_fields(instrument: Instrument, level: Level) -> list[Field]:
    price, qty, orders = level
    return [
        (b"270", write_decimal(price, instrument.view.price_scale)),
        (b"271", write_decimal(qty, instrument.view.quantity_scale)),
        (b"346", b"%d" % orders),
    ]


def _tick_fields(instrument: Instrument) -> list[Field]:
    table, scale = instrument.tick_table, instrument.view.price_scale
    if table is None:
        return [(b"969", write_decimal(instrument.view.tick_size, scale))]
    rules = [
        [(b"1206", write_decimal(price, scale)), (b"1208", write_decimal(tick, scale))]
        for price, tick in zip(table.prices, table.ticks, strict=True)
    ]
    return _group(b"1205", rules)


def _group(tag: bytes, entries: Sequence[list[Field]]) -> list[Field]:
    return [(tag, b"%d" % len(entries)), *(field for entry in entries for field in entry)]
