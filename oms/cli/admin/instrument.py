"""`oms admin instrument`: adds and changes instruments while the venue runs."""

from collections import Counter
from typing import Annotated

import msgspec
import typer

from oms.admin.decimals import SCALE
from oms.admin.instruments import add_instrument
from oms.admin.limits_and_fees import smallest_units
from oms.cli.admin.administrator import (
    UNSIGNED,
    administrator,
    applied,
    names_of,
    needs_rules,
    nothing_named,
    price_of,
    quantity_of,
    usable,
)
from oms.cli.admin.arguments import Currency, Symbol
from oms.cli.options import Data
from oms.config import InstrumentConfig
from oms.messages import admin_commands as ac
from oms.messages.enums import Phase
from oms.messages.views import Directory

app = typer.Typer(help="Add or change instruments.", no_args_is_help=True)

ReferencePrice = Annotated[
    str | None,
    typer.Option(
        help="The price from which collars are measured until the first trade, in currency units"
        " (new instrument: 0, which means none)."
    ),
]
TickSize = Annotated[
    str | None, typer.Option(help="The price increment, in currency units (new instrument: 0.01).")
]
Lot = Annotated[
    str | None, typer.Option(help="The quantity increment, in shares (new instrument: 1).")
]
PriceCollarBps = Annotated[
    int | None,
    typer.Option(
        min=0,
        max=10_000,
        help="Reject limit orders priced more than this many basis points from the last price"
        " (new instrument: 0, which means no collar).",
    ),
]
PriceCollarTicks = Annotated[
    int | None,
    typer.Option(
        min=0, help="The collar for limit orders in ticks, instead of --price-collar-bps."
    ),
]
MarketCollarBps = Annotated[
    int | None,
    typer.Option(
        min=0,
        max=10_000,
        help="Let market orders trade at most this many basis points from the last price"
        " (new instrument: 500).",
    ),
]
MarketCollarTicks = Annotated[
    int | None,
    typer.Option(
        min=0, help="The collar for market orders in ticks, instead of --market-collar-bps."
    ),
]


@app.command("add")
def add(
    symbol: Symbol,
    data: Data,
    reference_price: ReferencePrice = None,
    tick_size: TickSize = None,
    lot_size: Lot = None,
    price_collar_bps: PriceCollarBps = None,
    price_collar_ticks: PriceCollarTicks = None,
    market_collar_bps: MarketCollarBps = None,
    market_collar_ticks: MarketCollarTicks = None,
    phase: Annotated[
        str | None,
        typer.Option(
            help="The initial phase (default: the phase of most other instruments, or CLOSED"
            " between trading days)."
        ),
    ] = None,
    currency: Currency = None,
    decimals: Annotated[
        int,
        typer.Option(
            min=0,
            max=4,
            help="The number of decimal places of quantities. Prices have 4 minus this number.",
        ),
    ] = 0,
) -> None:
    """Add an instrument.

    Example: oms admin instrument add YEW --reference-price 25.00 --tick-size 0.01
    """
    defaults = InstrumentConfig(symbol=symbol)
    wanted = InstrumentConfig(
        symbol=symbol,
        reference_price=reference_price or defaults.reference_price,
        tick_size=tick_size or defaults.tick_size,
        lot_size=lot_size or defaults.lot_size,
        price_collar_bps=price_collar_bps or 0,
        price_collar_ticks=price_collar_ticks or 0,
        market_collar_bps=market_collar_bps,
        market_collar_ticks=market_collar_ticks or 0,
        quantity_scale=decimals,
    )
    with administrator(data) as session:
        names = names_of(session)
        number = len(names.directory.instruments) + 1
        begins = market_phase(names.directory) if phase is None else phase.upper()
        currency_id = names.currency(currency).currency_id
        with usable("cannot add the instrument"):
            config = msgspec.structs.replace(wanted, phase=begins)
            command = add_instrument(config, number, currency_id=currency_id)
        event = session.execute(command)
    is_open = names.directory.is_day_open
    trades = "trading is open" if is_open else "trading opens when a trading day starts"
    is_trading = begins == Phase.CONTINUOUS.name
    applied(
        event,
        f"added instrument {number} {symbol}: {trades if is_trading else f'its phase is {begins}'}",
    )
    _print_smallest_units(config)


def _print_smallest_units(config: InstrumentConfig) -> None:
    if said := smallest_units(100, [config]):
        print(said)


def market_phase(directory: Directory) -> str:
    """The phase of most instruments, for a new one; CLOSED while no day is open."""
    if not directory.is_day_open:
        return Phase.CLOSED.name
    phases = Counter(one.phase for one in directory.instruments)
    return Phase(max(phases, key=phases.__getitem__, default=Phase.CONTINUOUS)).name


@app.command()
def scales(
    symbol: Symbol,
    decimals: Annotated[
        int, typer.Argument(min=0, max=4, help="The number of decimal places of quantities.")
    ],
    data: Data,
) -> None:
    """Set the number of decimal places of quantities.

    Prices then have 4 minus this number of decimal places. The instrument must be halted or
    closed, and must have no open orders and no tick table. Positions and prices keep their
    value. Quantity limits are not converted and count the new smallest unit, so set them again.

    Example: oms admin instrument scales ALDER 2
    """
    with administrator(data) as session:
        one = names_of(session).instrument(symbol).instrument_id
        event = session.execute(ac.SetScales(*UNSIGNED, one, SCALE - decimals, decimals))
    applied(
        event,
        f"{symbol}: quantities have {decimals} decimal places, and prices have {SCALE - decimals}",
    )
    _print_smallest_units(InstrumentConfig(symbol, quantity_scale=decimals))


@app.command("price")
def say_last_price(
    symbol: Symbol,
    price: Annotated[str, typer.Argument(help="The price, in currency units (0: no trade yet).")],
    data: Data,
) -> None:
    """Set an instrument's last trade price.

    Collars and price bands are measured from this price. It can be set while orders are open.

    Example: oms admin instrument price ALDER 28.60
    """
    with administrator(data) as session:
        names = names_of(session)
        now = names.instrument(symbol)
        needs_rules(names, ac.RULES_OF_LAST_PRICE)
        command = ac.SetLastPrice(*UNSIGNED, now.instrument_id, price_of(price, now))
        event = session.execute(command)
    applied(event, f"{symbol}: the last price is {price}")


@app.command("set")
def change(
    symbol: Symbol,
    data: Data,
    reference_price: ReferencePrice = None,
    tick_size: TickSize = None,
    lot_size: Lot = None,
    price_collar_bps: PriceCollarBps = None,
    price_collar_ticks: PriceCollarTicks = None,
    market_collar_bps: MarketCollarBps = None,
    market_collar_ticks: MarketCollarTicks = None,
) -> None:
    """Change an instrument's tick size, lot size or collars.

    This command also sets the reference price. Omitted options keep their values, and open
    orders are not affected. --tick-size replaces the instrument's tick table.

    Example: oms admin instrument set ALDER --lot-size 10
    """
    others = {
        reference_price, lot_size, price_collar_bps, price_collar_ticks, market_collar_bps,
        market_collar_ticks,
    }  # fmt: skip
    if others | {tick_size} == {None}:
        raise nothing_named("oms admin instrument set")
    with administrator(data) as session:
        now = names_of(session).instrument(symbol)
        tick = now.tick_size
        if tick_size is not None:
            tick = price_of(tick_size, now)
            event = session.execute(ac.SetTicks(*UNSIGNED, 0, now.instrument_id, tick))
            applied(event, f"{symbol} has a tick size of {tick_size}")
        if others == {None}:
            return
        price_bps, price_ticks = _collar(
            price_collar_bps, price_collar_ticks, (now.price_collar_bps, now.price_collar_ticks)
        )
        market_bps, market_ticks = _collar(
            market_collar_bps, market_collar_ticks, (now.market_collar_bps, now.market_collar_ticks)
        )
        command = ac.SetInstrument(
            *UNSIGNED,
            now.instrument_id,
            lot_size=quantity_of(lot_size, now) if lot_size else now.lot_size,
            tick_size=tick,
            reference_price=(
                now.reference_price if reference_price is None else price_of(reference_price, now)
            ),
            price_collar_bps=price_bps,
            market_collar_bps=market_bps,
            price_collar_ticks=price_ticks,
            market_collar_ticks=market_ticks,
        )
        applied(session.execute(command), f"changed instrument {symbol}")


def _collar(bps: int | None, ticks: int | None, now: tuple[int, int]) -> tuple[int, int]:
    """The new collar in basis points or ticks, whichever is given; else the present one."""
    return now if bps is None and ticks is None else (bps or 0, ticks or 0)
