"""The configuration's instruments and tick tables, as commands of the genesis entry. Pure."""

from collections.abc import Mapping
from itertools import pairwise
from typing import Final, TypeVar

from oms.bounds import (
    COLLAR_TICKS_MAX,
    ORDER_QTY_MAX,
    PRICE_MAX,
    SYMBOL_BYTES_MAX,
    TICK_ROWS_MAX,
    TICK_ROWS_SENT_MAX,
    TICK_TABLES_MAX,
)
from oms.config import InstrumentConfig, TickTableConfig
from oms.messages import admin_commands as ac
from oms.messages import commands as c
from oms.messages.decimals import SCALE, price_text, quantity_text, to_price, to_quantity, to_units
from oms.messages.enums import Phase
from oms.messages.isin import check_isin

UNSIGNED: Final = (0, 0, 0, 0)  # session, epoch, client_seq, not_after: a genesis command has none
MARKET_COLLAR_BPS: Final = 500  # the default
_TABLE_NAME_BYTES: Final = 8
_BPS_MAX: Final = 10_000

_T = TypeVar("_T")


def add_instrument(
    config: InstrumentConfig, instrument_id: int, *, currency_id: int = 0
) -> ac.AddInstrument:
    what = f"instrument {config.symbol}"
    if config.phase not in Phase.__members__:
        msg = f"{what}: phase {config.phase!r} is not one of {', '.join(Phase.__members__)}"
        raise ValueError(msg)
    scale = config.quantity_scale
    market_bps = config.market_collar_bps
    if market_bps is None:
        market_bps = 0 if config.market_collar_ticks else MARKET_COLLAR_BPS
    _check_collar(config.price_collar_bps, config.price_collar_ticks, f"{what}, price collar")
    _check_collar(market_bps, config.market_collar_ticks, f"{what}, market collar")
    return ac.AddInstrument(
        *UNSIGNED,
        instrument_id=instrument_id,
        symbol=ascii_name(config.symbol, what, SYMBOL_BYTES_MAX),
        lot_size=_lot_size(str(config.lot_size), f"{what}, lot_size", scale),
        tick_size=_price(config.tick_size, f"{what}, tick_size", scale, lowest=1),
        reference_price=_price(config.reference_price, f"{what}, reference_price", scale),
        price_collar_bps=config.price_collar_bps,
        market_collar_bps=market_bps,
        phase=Phase[config.phase],
        currency_id=currency_id,
        price_collar_ticks=config.price_collar_ticks,
        market_collar_ticks=config.market_collar_ticks,
        price_scale=SCALE - scale,
        quantity_scale=scale,
    )


def isins(instruments: list[InstrumentConfig], symbols: Mapping[str, int]) -> list[ac.SetIsin]:
    """SET_ISIN of every instrument that has an ISIN. Raises: ValueError."""
    owners: dict[str, str] = {}
    for one in instruments:
        if one.isin:
            what = f"instrument {one.symbol}, isin"
            check_isin(one.isin, what)
            if owners.setdefault(one.isin, one.symbol) != one.symbol:
                raise ValueError(f"{what}: {one.isin} is already the ISIN of {owners[one.isin]}")
    return [ac.SetIsin(*UNSIGNED, symbols[owner], isin.encode()) for isin, owner in owners.items()]


def tick_tables(
    tables: list[TickTableConfig], instruments: list[InstrumentConfig], symbols: Mapping[str, int]
) -> list[c.Command]:
    """SET_TICKS of every table, then of every instrument that follows one. Raises: ValueError."""
    if len(tables) > TICK_TABLES_MAX:
        raise ValueError(
            f"tick_tables: {len(tables)} tables exceed the maximum of {TICK_TABLES_MAX}"
        )
    made: list[c.Command] = []
    numbers: dict[str, int] = {}
    for table in tables:
        if table.name in numbers:
            raise ValueError(f"tick table {table.name!r} is defined twice")
        numbers[table.name] = len(numbers) + 1
        made += set_table(numbers[table.name], table.name, table.rows)
    for instrument in instruments:
        name = instrument.tick_table
        if name and name not in numbers:
            msg = f"instrument {instrument.symbol}, tick_table: there is no tick table {name!r}"
            raise ValueError(msg)
        if name and instrument.quantity_scale:
            msg = (
                f"instrument {instrument.symbol}, tick_table: a tick table requires prices with"
                f" {SCALE}"
            )
            msg += " decimal places, so an instrument with a quantity_scale must use"
            msg += " tick_size"
            raise ValueError(msg)
        if name:
            made.append(ac.SetTicks(*UNSIGNED, numbers[name], symbols[instrument.symbol]))
    return made


def set_table(number: int, name: str, texts: list[str]) -> list[ac.SetTicks]:
    """The commands for the rows, PRICE:TICK, ascending from 0. Raises: ValueError."""
    what = f"tick table {name}"
    rows = [_tick_row(text, what) for text in texts]
    if not 0 < len(rows) <= TICK_ROWS_MAX:
        raise ValueError(f"{what}: a table must have 1 to {TICK_ROWS_MAX} rows, not {len(rows)}")
    if rows[0].price:
        raise ValueError(f"{what}: the first row must start at the price 0")
    for row in rows:
        if not 0 < row.tick <= PRICE_MAX or row.price > PRICE_MAX or row.price % row.tick:
            raise ValueError(
                f"{what}: each row must have a tick above 0, and must start at a multiple of"
                " that tick"
            )
    for lower, upper in pairwise(rows):
        if upper.price <= lower.price or upper.price % lower.tick:
            msg = (
                f"{what}: rows must ascend, and each must start at a multiple of the previous tick"
            )
            raise ValueError(msg)
    return [
        ac.SetTicks(
            *UNSIGNED,
            number,
            name=ascii_name(name, what, _TABLE_NAME_BYTES),
            first_row=first,
            rows=tuple(rows[first : first + TICK_ROWS_SENT_MAX]),
        )
        for first in range(0, len(rows), TICK_ROWS_SENT_MAX)
    ]


def _lot_size(text: str, what: str, scale: int) -> int:
    lot = to_quantity(text, what, scale)
    if not 1 <= lot <= ORDER_QTY_MAX:
        msg = f"{what}: {text} must be above 0 and at most {quantity_text(ORDER_QTY_MAX, scale)}"
        raise ValueError(msg)
    return lot


def _price(text: str, what: str, scale: int, *, lowest: int = 0) -> int:
    price = to_price(text, what, scale)
    if price < lowest:
        raise ValueError(f"{what}: {text} must be {'above' if lowest else 'at least'} 0")
    if price > PRICE_MAX:
        msg = f"{what}: {text} is above the maximum price of {price_text(PRICE_MAX, scale)}"
        wider = next((n for n in range(scale + 1, SCALE + 1) if _fits_as_price(text, n)), None)
        if wider is not None:
            most = price_text(PRICE_MAX, wider)
            msg += f"; with quantity_scale = {wider} the maximum is {most}, and prices have"
            msg += f" {SCALE - wider} decimal places"
        raise ValueError(msg)
    return price


def _fits_as_price(text: str, scale: int) -> bool:
    try:
        return to_price(text, "", scale) <= PRICE_MAX
    except ValueError:
        return False


def _tick_row(text: str, what: str) -> ac.TickRow:
    price, between, tick = text.partition(":")
    if not between:
        raise ValueError(f"{what}: {text!r} is not a valid row; use PRICE:TICK, such as 1.00:0.05")
    return ac.TickRow(to_units(price, f"{what}, price"), to_units(tick, f"{what}, tick"))


def _check_collar(bps: int, ticks: int, what: str) -> None:
    if bps and ticks:
        raise ValueError(f"{what}: specify either basis points or ticks, not both")
    if bps > _BPS_MAX or ticks > COLLAR_TICKS_MAX:
        raise ValueError(
            f"{what}: must be at most {_BPS_MAX} basis points or {COLLAR_TICKS_MAX} ticks"
        )


def ascii_name(text: str, what: str, bytes_max: int) -> bytes:
    if not text or not text.isascii() or not text.isprintable() or text != text.strip():
        raise ValueError(
            f"{what}: {text!r} must be printable ASCII without leading or trailing spaces"
        )
    if len(text) > bytes_max:
        raise ValueError(f"{what}: {text!r} is longer than {bytes_max} characters")
    return text.encode()


def known(things: Mapping[str, _T], name: str, what: str) -> _T:
    """Look up a name that the configuration must define. Raises: ValueError."""
    if name not in things:
        raise ValueError(f"{what}: {name!r} is not defined in the configuration")
    return things[name]
