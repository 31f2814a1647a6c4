"""Which prices are valid in an instrument, and the next valid ones.

Called by whatever checks or computes a price, and by the administration. Promises: a change of
ticks affects no live order: these may be off the tick from then on. Units: prices 10^-4.

All prices of a replace must be on the tick, its stop price included, also those that it does not
change, and also if it only reduces.
"""

from itertools import pairwise

from oms.bounds import (
    PRICE_MAX,
    TICK_ROWS_BEFORE_15_MAX,
    TICK_ROWS_MAX,
    TICK_ROWS_SENT_MAX,
    TICK_TABLES_MAX,
)
from oms.messages import records
from oms.messages.enums import CommandKind
from oms.messages.reasons import RejectReason
from oms.messages.rule_versions import RULES_LONG_TICK_TABLES
from oms.reference.instrument import Instrument, TickRow, TickTable
from oms.reference.state.state import Answer, Venue, check_id

_FIELDS = records.pick(
    CommandKind.SET_TICKS, "table_id", "instrument_id", "tick_size", "first_row", "row_count",
    "name", "rows",
)  # fmt: skip


def tick_at(instrument: Instrument, price: int) -> int:
    """The tick at `price`; at the border of two rows the upper one's."""
    tick = instrument.tick_size
    for row in instrument.tick_rows:
        if row.price <= price:
            tick = row.tick
    return tick


def is_on_tick(instrument: Instrument, price: int) -> bool:
    """Whether a price above 0 is on the tick."""
    return price % tick_at(instrument, price) == 0


def price_floor(instrument: Instrument, price: int) -> int:
    """The highest valid price not above `price`; 0: there is none."""
    tick = tick_at(instrument, price)
    return max(price // tick * tick, 0)


def price_ceil(instrument: Instrument, price: int) -> int:
    """The lowest valid price not below `price`; it may be above PRICE_MAX."""
    price = max(price, 1)
    tick = tick_at(instrument, price)
    return -(-price // tick) * tick


def price_down(instrument: Instrument, price: int) -> int:
    """The next valid price below; 0: there is none."""
    return price_floor(instrument, price - 1)


def price_up(instrument: Instrument, price: int) -> int:
    """The next valid price above; it may be above PRICE_MAX."""
    return price_ceil(instrument, price + 1)


def set_ticks(venue: Venue, record: bytes) -> Answer:
    (table_id, instrument_id, tick_size, first_row, row_count, name,
     *flat) = _FIELDS.unpack(record)  # fmt: skip
    if instrument_id:
        rows_named = {"first_row": first_row, "row_count": row_count}
        return _set_table_of(venue, instrument_id, table_id, tick_size, rows_named), table_id
    reason = check_id(table_id, len(venue.tick_tables), TICK_TABLES_MAX)
    if reason:
        return reason, table_id
    before = venue.tick_tables[table_id - 1 : table_id]
    known = before[0].rows if before else []
    rows = [TickRow(*row) for row in zip(flat[0::2], flat[1::2], strict=True)]
    rows = known[:first_row] + rows[:row_count]
    others = [table for table in venue.tick_tables if table not in before]
    may_be_long = venue.numbers.rule_version >= RULES_LONG_TICK_TABLES
    rows_max = TICK_ROWS_MAX if may_be_long else TICK_ROWS_BEFORE_15_MAX
    is_count_good = 1 <= row_count <= TICK_ROWS_SENT_MAX and first_row + row_count <= rows_max
    if venue.refuses(
        tick_size=tick_size, first_row=first_row > len(known), row_count=not is_count_good,
        name=not name.strip(b" \0") or any(table.name == name for table in others),
        rows=is_count_good and not _are_rows_good(rows),
    ):  # fmt: skip
        return RejectReason.BAD_VALUE, table_id
    venue.tick_tables[table_id - 1 : table_id] = [TickTable(name, rows)]
    for instrument in venue.instruments:
        if instrument.tick_table == table_id:
            instrument.tick_rows = rows
            _examine_pegs(venue, instrument)
    return RejectReason.NONE, table_id


def _are_rows_good(rows: list[TickRow]) -> bool:
    """Check that rows ascend from 0, each from a price valid by its tick and the one before."""
    return (
        rows[0].price == 0
        and all(row.price <= PRICE_MAX and 1 <= row.tick <= PRICE_MAX for row in rows)
        and all(row.price % row.tick == 0 for row in rows)
        and all(
            upper.price > lower.price and upper.price % lower.tick == 0
            for lower, upper in pairwise(rows)
        )
    )


def _set_table_of(
    venue: Venue, instrument_id: int, table_id: int, tick_size: int, rows_named: dict[str, int]
) -> int:
    """Set an instrument's table, or (0) a tick of its own."""
    instrument = venue.instrument(instrument_id)
    if instrument is None or table_id > len(venue.tick_tables):
        return RejectReason.UNKNOWN_ID
    if venue.refuses(**rows_named, tick_size=tick_size > PRICE_MAX or (table_id and tick_size)):
        return RejectReason.BAD_VALUE
    instrument.tick_table = table_id
    instrument.tick_rows = venue.tick_tables[table_id - 1].rows if table_id else []
    instrument.tick_size = tick_size or instrument.tick_size
    _examine_pegs(venue, instrument)
    return RejectReason.NONE


def _examine_pegs(venue: Venue, instrument: Instrument) -> None:
    """Have an instrument's pegs repriced, whose prices are rounded by the new ticks."""
    pegs = venue.pegs_of(instrument.instrument_id)
    pegs.is_due_again = pegs.is_due_again or bool(pegs.orders)
