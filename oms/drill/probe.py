"""Reads the position that a probe has printed (docs/drill.md, Check the program's own position)."""

import json
from collections.abc import Collection
from decimal import Decimal
from typing import Final

from oms.drill.verdict.record import Position

_DECIMALS: Final = 8  # This removes the error of a sum of floating-point numbers.
_TEXT_MAX: Final = 2_000


def read_probe(output: str, symbols: Collection[str]) -> Position:
    """Raises: ValueError, with a message that names the cause."""
    try:
        printed = json.loads(output, parse_float=str, parse_int=str)
    except ValueError, RecursionError:
        printed = None
    if not isinstance(printed, dict):
        raise ValueError(  # noqa: TRY004 - the text is invalid, not the type of an argument
            'it must print a JSON object such as {"SOLUSDT": 1.5}, but printed '
            + (output.strip()[:_TEXT_MAX] or "nothing")
        )
    position = {symbol: _quantity(symbol, value) for symbol, value in printed.items()}
    for symbol, qty in position.items():
        if qty and symbol not in symbols:
            raise ValueError(f"the venue has no symbol {symbol!r}, only {', '.join(symbols)}")
    return {symbol: qty for symbol, qty in position.items() if qty}


def _quantity(symbol: str, value: object) -> Decimal:
    try:
        qty = round(Decimal(str(value)), _DECIMALS)
    except ArithmeticError:
        qty = None
    if qty is None or qty.is_nan():
        raise ValueError(f"the value of {symbol} is not a number: {json.dumps(value)[:_TEXT_MAX]}")
    return qty
