"""Checks the arguments of `Market.day`, and selects those that are given by symbol. Pure."""

from collections.abc import Collection, Mapping
from decimal import Decimal, InvalidOperation
from typing import Final, TypeGuard

from oms.bounds import FEE_RATE_MAX
from oms.config import SettingsError
from oms.errors import InvalidArgument
from oms.messages.decimals import in_own_context
from oms.replay.conversions import Options
from oms.replay.scaling import Increments, stated_increments
from oms.replay.tables.frames import is_frame

_FEE_STEP: Final = Decimal("0.001")  # in basis points
_FLOAT_ERROR: Final = Decimal("1e-12")  # as in 0.30000000000000004


def check_names(options: Mapping[str, object]) -> None:
    if unknown := sorted(options.keys() - Options._fields):
        raise TypeError(f"Market.day() got an unexpected keyword argument {unknown[0]!r}")


@in_own_context
def fee_bps(name: str, value: object) -> Decimal:
    """The fee that the argument `name` states. Raises: InvalidArgument."""
    most = FEE_RATE_MAX * _FEE_STEP
    try:
        given = Decimal(str(value))
        fee = given.quantize(_FEE_STEP)
        if abs(fee) <= most and abs(fee - given) < _FLOAT_ERROR:
            return fee
    except InvalidOperation:
        pass
    why = (
        f"{name}= must be one number from -{most:,.0f} to {most:,.0f} with at most three decimal "
        f"places, not {value!r}"
    )
    raise invalid(why, f"give the fee for all instruments in basis points: {name}=0.2 is 0.002%")


def is_by_symbol(value: object) -> TypeGuard[Mapping[str, object]]:
    return isinstance(value, Mapping) and not is_frame(value)


def options_for(symbol: str | None, options: Mapping[str, object]) -> Options:
    """The options of one instrument.

    Without `symbol`, the data has not yet named its only instrument. A dictionary then applies with
    its first value, and `check_symbols` must follow.
    """
    return Options._make(_own(options.get(name), symbol) for name in Options._fields)


def increments_for(symbol: str | None, options: Mapping[str, object]) -> Increments:
    """The stated tick and lot of one instrument, like `options_for`. Raises: InvalidArgument."""
    return stated_increments(
        tick=_own(options.get("tick"), symbol), lot=_own(options.get("lot"), symbol)
    )


def _own(value: object, symbol: str | None) -> object:
    if not is_by_symbol(value):
        return value
    return next(iter(value.values()), None) if symbol is None else value.get(symbol)


def check_symbols(arguments: Mapping[str, object], symbols: Collection[str]) -> None:
    """Refuse a dictionary with a key that is not one of the symbols. Raises: InvalidArgument."""
    for name, value in arguments.items():
        if is_by_symbol(value) and (unknown := [key for key in value if key not in symbols]):
            why = f"{name}= names {unknown[0]}, which is not an instrument of the day"
            raise invalid(why, f"use the symbols {', '.join(symbols)}")


def invalid(why: str, do: str) -> SettingsError:
    return InvalidArgument(
        what="cannot load the recorded day", why=why, do=do, read="docs/backtesting.md"
    )
