"""The operations that add and change instruments and their tick sizes."""

import re
import shlex
from collections import Counter
from typing import Annotated, Final

from msgspec import Meta
from msgspec.structs import replace

from oms.admin import halt_notes
from oms.admin.common_fields import Currency, Symbol
from oms.admin.defined.trading import PHASES, phase_named
from oms.admin.fields import U32_MAX, described, nothing_named
from oms.admin.instruments import UNSIGNED, add_instrument, set_table
from oms.admin.invalid import usable, wrong
from oms.admin.limits_and_fees import smallest_units
from oms.admin.missing_prices import check_collar
from oms.admin.missing_protections import SAMPLE_SIZE, instrument_notes
from oms.admin.names import BLANKS, price_of, quantity_of
from oms.admin.new_names import check_new_name
from oms.admin.operation import About, Definition, Facts, Operation, Plan, Result, Step, one_step
from oms.bounds import PRICE_MAX, TICK_ROWS_BEFORE_15_MAX
from oms.config import InstrumentConfig
from oms.messages import admin_commands as ac
from oms.messages.decimals import SCALE
from oms.messages.directory_parts import Also, RowSelection, counts_of
from oms.messages.enums import Phase
from oms.messages.isin import check_isin
from oms.messages.rule_versions import RULES_ISIN, RULES_LONG_TICK_TABLES, RULES_SET_PRICE_COMMAND
from oms.messages.views import Directory

_GROUP: Final = "Instruments"
_BPS_MAX: Final = 10_000
_EXAMPLE_LIMIT: Final = 100
_FIELD_IN_MESSAGE: Final = re.compile(
    r", (lot_size|tick_size|reference_price|price collar|market collar):"
)

ReferencePrice = Annotated[
    str,
    described(
        "The price from which collars are measured until the first trade, in currency units (new"
        " instrument: 0, which means none).",
        is_decimal=True,
    ),
]
TickSize = Annotated[
    str,
    described("The price increment, in currency units (new instrument: 0.01).", is_decimal=True),
]
LotSize = Annotated[
    str, described("The quantity increment, in shares (new instrument: 1).", is_decimal=True)
]
PriceCollarBps = Annotated[
    int,
    described(
        "Reject buy orders priced more than this many basis points above the last price, and sell"
        " orders as far below it (new instrument: 0, which means no collar).",
        ge=0,
        le=_BPS_MAX,
    ),
]
PriceCollarTicks = Annotated[
    int,
    described(
        "The collar for limit orders in ticks, instead of --price-collar-bps.", ge=0, le=U32_MAX
    ),
]
MarketCollarBps = Annotated[
    int,
    described(
        "Let market orders trade at most this many basis points from the last price (new"
        " instrument: 500).",
        ge=0,
        le=_BPS_MAX,
    ),
]
MarketCollarTicks = Annotated[
    int,
    described(
        "The collar for market orders in ticks, instead of --market-collar-bps.", ge=0, le=U32_MAX
    ),
]
Decimals = Annotated[
    int,
    described(
        "The number of decimal places of quantities. Prices have 4 minus this number.",
        ge=0,
        le=SCALE,
    ),
]
Isin = Annotated[
    str,
    described(
        "The ISIN, which no other listed instrument may have. An empty string means none (new"
        " instrument: none)."
    ),
]
TableName = Annotated[str, described("The tick table's name, up to 8 characters.")]


class _Parameters(Definition, frozen=True, kw_only=True):
    """The parameters of an instrument. None means that one was not given."""

    reference_price: ReferencePrice | None = None
    tick_size: TickSize | None = None
    lot_size: LotSize | None = None
    price_collar_bps: PriceCollarBps | None = None
    price_collar_ticks: PriceCollarTicks | None = None
    market_collar_bps: MarketCollarBps | None = None
    market_collar_ticks: MarketCollarTicks | None = None
    isin: Isin | None = None


class InstrumentAdded(Result, frozen=True, kw_only=True):
    """The result of adding an instrument.

    Attributes:
        instrument_id: The instrument's number.
    """

    instrument_id: Annotated[int, Meta(description="The instrument's number.")]


class AddInstrument(_Parameters, Operation[InstrumentAdded], frozen=True, kw_only=True):
    """Add an instrument.

    Example: oms admin instrument add YEW --reference-price 25.00 --price-collar-bps 1000
    """

    about = About(
        name="add-instrument", words="instrument add", group=_GROUP, arguments=("symbol",)
    )

    symbol: Symbol
    phase: (
        Annotated[
            str,
            described(
                "The initial phase (default: the phase of most other instruments, or CLOSED between"
                " trading days).",
                choices=PHASES,
            ),
        ]
        | None
    ) = None
    currency: Currency | None = None
    decimals: Decimals = 0

    def wanted(self) -> RowSelection | None:
        if self.phase is None or self.isin:
            return RowSelection(also=Also.ALL_INSTRUMENTS)
        named = super().wanted()
        return named and replace(named, instrument_ids=tuple(range(1, SAMPLE_SIZE + 1)))

    def plan(self, facts: Facts) -> Plan[InstrumentAdded]:
        directory, defaults = facts.directory, InstrumentConfig(self.symbol)
        symbols = (one.symbol for one in directory.instruments)
        check_new_name("instrument", self.symbol, symbols, "symbol")
        phase = _market_phase(directory) if self.phase is None else phase_named(self.phase)
        config = InstrumentConfig(
            symbol=self.symbol,
            reference_price=_given(self.reference_price, defaults.reference_price),
            tick_size=_given(self.tick_size, defaults.tick_size),
            lot_size=_given(self.lot_size, str(defaults.lot_size)),
            price_collar_bps=self.price_collar_bps or 0,
            price_collar_ticks=self.price_collar_ticks or 0,
            market_collar_bps=self.market_collar_bps,
            market_collar_ticks=self.market_collar_ticks or 0,
            quantity_scale=self.decimals,
            phase=phase.name,
        )
        number = counts_of(directory).instruments + 1
        currency_id = facts.names.currency(self.currency).currency_id
        try:
            command = add_instrument(config, number, currency_id=currency_id)
        except ValueError as error:
            match = _FIELD_IN_MESSAGE.search(str(error))
            field = "symbol" if match is None else match[1].replace(" collar", "_collar_ticks")
            raise wrong("cannot add the instrument", str(error), field) from error
        others = directory.instruments[: None if self.phase is None else SAMPLE_SIZE]
        collar = command.price_collar_bps or command.price_collar_ticks
        notes = _unit_notes(self.symbol, self.decimals)
        notes += instrument_notes(self.symbol, others, has_collar=bool(collar))
        check_collar(self.symbol, "reference_price", collar=collar, price=command.reference_price)
        if phase in halt_notes.HALTS:
            notes += (halt_notes.duration(directory, self.symbol),)
        state = f"its phase is {phase.name}"
        if phase is Phase.CONTINUOUS:
            is_open = directory.is_day_open
            state = "trading is open" if is_open else "trading opens when a trading day starts"
        steps = [Step([command], f"added instrument {number} {self.symbol}: {state}")]
        if self.isin:
            steps.append(_isin_step(facts, number, symbol=self.symbol, isin=self.isin))
        return Plan(steps, InstrumentAdded(instrument_id=number, notes=notes))


def _isin_step(facts: Facts, instrument_id: int, *, symbol: str, isin: str) -> Step:
    """Check an ISIN before any command is sent. The directory must have all instruments."""
    facts.names.require_rules(RULES_ISIN)
    if not isin:
        return Step([ac.SetIsin(*UNSIGNED, instrument_id, b"")], f"{symbol} has no ISIN")
    with usable("invalid ISIN", "isin"):
        check_isin(isin, "isin")
    for other in facts.directory.instruments:
        if other.isin == isin and other.instrument_id != instrument_id and not other.is_delisted:
            why = f"{isin} is already the ISIN of {other.symbol.strip(BLANKS)}"
            raise wrong("invalid ISIN", why, "isin")
    command = ac.SetIsin(*UNSIGNED, instrument_id, isin.encode())
    return Step([command], f"{symbol} has the ISIN {isin}")


def _given(text: str | None, default: str) -> str:
    return default if text is None else text


def _market_phase(directory: Directory) -> Phase:
    """Return the phase of most listed instruments, or CLOSED while no day is open."""
    if not directory.is_day_open:
        return Phase.CLOSED
    phases = Counter(
        one.phase_without_kill or one.phase for one in directory.instruments if not one.is_delisted
    )
    return Phase(max(phases, key=phases.__getitem__, default=Phase.CONTINUOUS))


def _unit_notes(symbol: str, decimals: int) -> tuple[str, ...]:
    note = smallest_units(_EXAMPLE_LIMIT, [InstrumentConfig(symbol, quantity_scale=decimals)])
    return (note,) if note else ()


class SetInstrument(_Parameters, Operation[Result], frozen=True, kw_only=True):
    """Change an instrument's tick size, lot size, collars or ISIN.

    This command also sets the reference price. Omitted options keep their values, and open
    orders are not affected. --tick-size replaces the instrument's tick table. A collar in basis
    points replaces the same collar in ticks, and the reverse.

    Example: oms admin instrument set ALDER --lot-size 10
    """

    about = About(
        name="set-instrument", words="instrument set", group=_GROUP, arguments=("symbol",)
    )

    symbol: Symbol

    def wanted(self) -> RowSelection | None:
        return RowSelection(also=Also.ALL_INSTRUMENTS) if self.isin else super().wanted()

    def plan(self, facts: Facts) -> Plan[Result]:
        if self == SetInstrument(symbol=self.symbol):
            raise nothing_named(self)
        now = facts.names.instrument(self.symbol)
        steps = []
        if self.isin is not None:
            if now.is_delisted:
                raise wrong("cannot change the ISIN", f"{self.symbol} was delisted", "isin")
            steps.append(_isin_step(facts, now.instrument_id, symbol=self.symbol, isin=self.isin))
        if self.tick_size is not None:
            tick = price_of(self.tick_size, now, "tick_size")
            # The engine would take 0 for no change, and remove the tick table.
            if not 0 < tick <= PRICE_MAX:
                why = "it must be above 0, and at most the highest price"
                raise wrong("invalid tick size", why, "tick_size")
            sentence = f"{self.symbol} has a tick size of {self.tick_size}"
            steps.append(Step([ac.SetTicks(*UNSIGNED, 0, now.instrument_id, tick)], sentence))
        if self == SetInstrument(symbol=self.symbol, tick_size=self.tick_size, isin=self.isin):
            return Plan(steps, Result())
        price_bps, price_ticks = _collar(
            (self.price_collar_bps, self.price_collar_ticks),
            (now.price_collar_bps, now.price_collar_ticks),
        )
        market_bps, market_ticks = _collar(
            (self.market_collar_bps, self.market_collar_ticks),
            (now.market_collar_bps, now.market_collar_ticks),
        )
        lot, reference = self.lot_size, self.reference_price
        command = ac.SetInstrument(
            *UNSIGNED,
            now.instrument_id,
            lot_size=now.lot_size if lot is None else quantity_of(lot, now, "lot_size"),
            tick_size=now.tick_size,
            reference_price=(
                now.reference_price
                if reference is None
                else price_of(reference, now, "reference_price")
            ),
            price_collar_bps=price_bps,
            market_collar_bps=market_bps,
            price_collar_ticks=price_ticks,
            market_collar_ticks=market_ticks,
        )
        price = now.last_price or command.reference_price
        check_collar(self.symbol, "reference_price", collar=price_bps or price_ticks, price=price)
        notes: tuple[str, ...] = ()
        if reference is not None and now.last_price not in (0, command.reference_price):
            note = (
                f"{self.symbol} has a last price, which the collars use instead of the reference"
                f" price; to change it, run `oms admin instrument price {shlex.quote(self.symbol)}"
                f" {reference}`"
            )
            notes += (note,)
        # The engine can still reject this command, so it goes first and nothing is half applied.
        return Plan(
            [Step([command], f"changed instrument {self.symbol}"), *steps], Result(notes=notes)
        )


def _collar(given: tuple[int | None, int | None], now: tuple[int, int]) -> tuple[int, int]:
    """Return the given collar as basis points and ticks, or else the present one."""
    return now if given == (None, None) else (given[0] or 0, given[1] or 0)


class SetDecimals(Operation[Result], frozen=True, kw_only=True):
    """Set the number of decimal places of quantities.

    Prices then have 4 minus this number of decimal places. The instrument must be halted or
    closed, and must have no open orders and no tick table. Positions and prices keep their
    value. Quantity limits count the new smallest unit.

    Example: oms admin instrument scales ALDER 2
    """

    about = About(
        name="set-decimals",
        words="instrument scales",
        group=_GROUP,
        arguments=("symbol", "decimals"),
        is_destructive=True,
    )

    symbol: Symbol
    decimals: Decimals
    loosen_limits: Annotated[
        bool, described("Allow fewer decimal places, which loosen quantity limits.")
    ] = False

    def plan(self, facts: Facts) -> Plan[Result]:
        now, decimals = facts.names.instrument(self.symbol), self.decimals
        if decimals < now.quantity_scale and not self.loosen_limits:
            factor = 10 ** (now.quantity_scale - decimals)
            raise wrong(
                f"every quantity limit would allow {factor:,} times as much {self.symbol}",
                "quantity limits count each instrument's smallest unit; lower the accounts' limits"
                " where that is too much, and add --loosen-limits",
                "decimals",
            )
        return one_step(
            f"{self.symbol}: quantities have {decimals} decimal places, and prices have"
            f" {SCALE - decimals}",
            ac.SetScales(*UNSIGNED, now.instrument_id, SCALE - decimals, decimals),
            notes=_unit_notes(self.symbol, decimals),
        )


class SetLastPrice(Operation[Result], frozen=True, kw_only=True):
    """Set an instrument's last trade price.

    Collars and price bands are measured from this price. It can be set while orders are open.

    Example: oms admin instrument price ALDER 28.60
    """

    about = About(
        name="set-last-price", words="instrument price", group=_GROUP, arguments=("symbol", "price")
    )

    symbol: Symbol
    price: Annotated[
        str, described("The price, in currency units (0: no trade yet).", is_decimal=True)
    ]

    def plan(self, facts: Facts) -> Plan[Result]:
        now = facts.names.instrument(self.symbol)
        facts.names.require_rules(RULES_SET_PRICE_COMMAND)
        command = ac.SetLastPrice(*UNSIGNED, now.instrument_id, price_of(self.price, now, "price"))
        check_collar(
            self.symbol,
            "price",
            collar=now.price_collar_bps or now.price_collar_ticks,
            price=command.last_price or now.reference_price,
        )
        return one_step(f"{self.symbol}: the last price is {self.price}", command)


class SetTickTable(Operation[Result], frozen=True, kw_only=True):
    """Add or replace a tick table.

    The rows 0:0.01 1:0.05 mean a tick size of 0.01 below a price of 1.00, and of 0.05 from
    1.00. The table applies immediately to every instrument that uses it. Open orders are not
    affected.

    Example: oms admin ticks table SMALL 0:0.01 1:0.05
    """

    about = About(
        name="set-tick-table", words="ticks table", group=_GROUP, arguments=("name", "rows")
    )

    name: TableName
    rows: Annotated[
        list[str],
        described("Rows of the form PRICE:TICK, in ascending order. The first price must be 0."),
    ]

    def plan(self, facts: Facts) -> Plan[Result]:
        tables = facts.directory.tick_tables
        known = {table.name.strip(BLANKS): table.table_id for table in tables}
        if self.name not in known:
            check_new_name("tick table", self.name, known, "name")
        number = known.get(self.name, len(tables) + 1)
        with usable("invalid tick table", "name"):
            set_table(number, self.name, ["0:1"])
        with usable("invalid tick table", "rows"):
            commands = set_table(number, self.name, self.rows)
        if len(self.rows) > TICK_ROWS_BEFORE_15_MAX:
            facts.names.require_rules(RULES_LONG_TICK_TABLES)
        steps = []
        for command in commands:
            so_far = ", ".join(self.rows[: command.first_row + len(command.rows)])
            steps.append(Step([command], f"tick table {number} {self.name}: {so_far}"))
        return Plan(steps, Result())


class AssignTickTable(Operation[Result], frozen=True, kw_only=True):
    """Assign a tick table to an instrument.

    Example: oms admin ticks follow ALDER SMALL
    """

    about = About(
        name="assign-tick-table", words="ticks follow", group=_GROUP, arguments=("symbol", "name")
    )

    symbol: Symbol
    name: TableName

    def plan(self, facts: Facts) -> Plan[Result]:
        number = facts.names.tick_table(self.name).table_id
        command = ac.SetTicks(*UNSIGNED, number, facts.names.instrument(self.symbol).instrument_id)
        return one_step(f"{self.symbol} uses tick table {self.name}", command)


class SetTickSize(Operation[Result], frozen=True, kw_only=True):
    """Set one tick size for all prices of an instrument.

    Example: oms admin ticks single ALDER 0.05
    """

    about = About(
        name="set-tick-size", words="ticks single", group=_GROUP, arguments=("symbol", "tick_size")
    )

    symbol: Symbol
    tick_size: Annotated[str, described("The tick size, in currency units.", is_decimal=True)]

    def plan(self, facts: Facts) -> Plan[Result]:
        return SetInstrument(symbol=self.symbol, tick_size=self.tick_size).plan(facts)
