"""The terms of an instrument in a backtest, and the checks of the arguments that state them. Pure.

The tick and the lot decide how data is converted. The other terms only decide what a fill is worth,
so they are applied when a converted day is opened.
"""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from decimal import Context, Decimal, InvalidOperation
from typing import Final

import numpy as np

from oms.lab.backtest.day_arguments import check_symbols, fee_bps, invalid
from oms.lab.backtest.day_venue import DayInstrument, Listed
from oms.messages.decimals import in_own_context
from oms.replay.units import Units

MONEY_TERMS: Final = ("multiplier", "inverse", "maker_fee", "taker_fee", "maker_bps", "taker_bps")
_SMALLEST, _LARGEST = Decimal("1e-18"), Decimal("1e18")
_FLOAT_DIGITS: Final = 15  # Further digits are an error, as in 0.30000000000000004.
_NOT_CURRENCIES: Final = ("TRUE", "FALSE", "YES", "NO", "NONE")


@dataclass(frozen=True, slots=True)
class Terms:
    """The terms with which a backtest trades and values an instrument.

    Attributes:
        symbol: The instrument.
        tick: The step between prices. A strategy's prices count ticks.
        lot: The step between quantities. A strategy's quantities count lots.
        multiplier: The size of a contract. A fill is worth its quantity times the multiplier times
            its price.
        inverse: Whether a fill is instead worth its quantity times the multiplier divided by its
            price. All money is then in the base currency, such as BTC for BTC/USD.
        maker_fee: The fee for each share or contract of a resting order. A rebate is negative.
        taker_fee: The fee for each share or contract of an incoming order.
        maker_bps: The fee of a resting order in basis points of a fill's value, or None if the fee
            schedules in the log of a venue apply.
        taker_bps: The fee of an incoming order, in the form of `maker_bps`.
        inferred: The names of the terms that were inferred from the data: "tick", "lot" or both.
        currency: The base currency of an inverse contract if it was named, or an empty string.
    """

    symbol: str
    tick: Decimal
    lot: Decimal
    multiplier: Decimal = Decimal(1)
    inverse: bool = False
    maker_fee: Decimal = Decimal(0)
    taker_fee: Decimal = Decimal(0)
    maker_bps: Decimal | None = None
    taker_bps: Decimal | None = None
    inferred: tuple[str, ...] = ()
    currency: str = ""

    def __str__(self) -> str:
        parts = [
            f"{name} {getattr(self, name):f}{' (inferred)' * (name in self.inferred)}"
            for name in ("tick", "lot")
        ]
        if self.multiplier != 1:
            parts.append(f"multiplier {self.multiplier:f}")
        if self.inverse:
            parts.append(f"inverse (money in {self.currency or 'the base currency'})")
        for role in ("maker", "taker"):
            fees = {"bps": getattr(self, f"{role}_bps"), "per unit": getattr(self, f"{role}_fee")}
            if texts := [f"{fee:f} {unit}" for unit, fee in fees.items() if fee]:
                parts.append(f"{role} fee {' and '.join(texts)}")
        return f"{self.symbol}: {', '.join(parts)}"


def check_terms(arguments: Mapping[str, object]) -> None:
    """Check the values of MONEY_TERMS before any data is read. Raises: InvalidArgument."""
    for name, given in arguments.items():
        if name.endswith("_bps"):
            fee_bps(name, given)
            continue
        for value in given.values() if isinstance(given, Mapping) else [given]:
            if name == "inverse":
                _inverse(value)
            else:
                _number(name, value)


def terms_of(
    instruments: Sequence[Listed], units: Units, arguments: Mapping[str, object]
) -> tuple[Terms, ...]:
    """The terms of each instrument. `arguments` has any of MONEY_TERMS. Raises: InvalidArgument."""
    check_symbols(arguments, dict.fromkeys(name for one in instruments for name in one.names))
    found = tuple(_terms_of(one, units, arguments) for one in instruments)
    first = found[0]
    for other in found[1:]:
        if (first.inverse or other.inverse) and not first.currency == other.currency != "":
            raise invalid(
                f"the profits of {first.symbol} and {other.symbol} cannot be added, because an "
                "inverse contract is settled in its own base currency",
                "backtest them separately; if all are inverse contracts on one currency, name that "
                'currency, as in inverse="BTC"',
            )
    return found


def _terms_of(listed: Listed, units: Units, arguments: Mapping[str, object]) -> Terms:
    def own(name: str) -> object:
        given = arguments.get(name)
        if not isinstance(given, Mapping):
            return given
        values = [value for key, value in given.items() if key in listed.names]
        if len(values) > 1:
            raise invalid(f"{name}= has several values for one instrument", "give one value")
        return values[0] if values else None

    is_inverse, currency = _inverse(own("inverse"))
    return Terms(
        symbol=listed.instrument.symbol,
        tick=_plain(listed.instrument.tick * units.price_factor, units.price_decimals),
        lot=_plain(listed.lot, units.quantity_decimals),
        multiplier=_number("multiplier", own("multiplier")) or Decimal(1),
        inverse=is_inverse,
        maker_fee=_number("maker_fee", own("maker_fee")) or Decimal(0),
        taker_fee=_number("taker_fee", own("taker_fee")) or Decimal(0),
        maker_bps=_plain(fee_bps("maker_bps", arguments.get("maker_bps", 0))),
        taker_bps=_plain(fee_bps("taker_bps", arguments.get("taker_bps", 0))),
        inferred=listed.inferred,
        currency=currency,
    )


def terms_of_a_venue(instrument: DayInstrument, units: Units) -> Terms:
    """The terms of an instrument in a log that states none. Its lot is the smallest quantity."""
    tick = _plain(instrument.tick * units.price_factor, units.price_decimals)
    return Terms(instrument.symbol, tick, _plain(1, units.quantity_decimals))


@in_own_context
def _number(name: str, value: object) -> Decimal | None:
    """The value of an argument, which must be positive unless it is a fee.

    Raises: InvalidArgument.
    """
    if value is None:
        return None
    is_fee = name.endswith("_fee")
    try:
        number = Decimal(str(value))
        if isinstance(value, float):
            number = Context(_FLOAT_DIGITS).plus(number)
        size = number.copy_abs() if is_fee else number
        if _SMALLEST <= size <= _LARGEST or (is_fee and not size):
            return _plain(number)
    except InvalidOperation:
        pass
    kind = "0 or a number with a magnitude" if is_fee else "a positive number"
    raise invalid(
        f"{name}= must be {kind} from 1e-18 to 1e18, not {value!r}",
        f'give one number, as in {name}="0.01", or a dictionary of numbers by symbol',
    )


def _inverse(value: object) -> tuple[bool, str]:
    """Whether the contract is inverse, and its base currency if that is named."""
    if value is None or isinstance(value, bool | np.bool_):
        return bool(value), ""
    code = value.upper() if isinstance(value, str) else ""
    if code.isalnum() and not code.isdigit() and code not in _NOT_CURRENCIES:
        return True, code
    why = f"inverse= must be True, False or the code of a currency, not {value!r}"
    raise invalid(why, 'name the currency in which the contract is settled, as in inverse="BTC"')


@in_own_context
def _plain(number: Decimal | int, decimals: int = 0) -> Decimal:
    """The number with its point moved to the left, without zeros at the end of its fraction."""
    return Decimal(f"{Decimal(number).scaleb(-decimals).normalize():f}")
