"""Fields that several operations have."""

from typing import Annotated, Final

from oms.admin.fields import I64_MAX, described

Account = Annotated[str, described("The account's code or name.")]
Symbol = Annotated[str, described("The instrument's symbol.")]
User = Annotated[str, described("The user's name (not case-sensitive).")]
Currency = Annotated[str, described("The currency code (default: the venue's first currency).")]
_UNITS: Final = (
    "in shares. If an instrument has fractional quantities, the limit counts its smallest unit"
    " instead"
)
ORDER_QTY_HELP: Final = f"The maximum quantity of one order, {_UNITS}."
OrderQty = Annotated[int, described(ORDER_QTY_HELP, ge=0, le=I64_MAX)]
OrderValue = Annotated[
    str, described("The maximum value of one order, in currency units.", is_decimal=True)
]
LongLimit = Annotated[
    int, described(f"The maximum long position in each instrument, {_UNITS}.", ge=0, le=I64_MAX)
]
ShortLimit = Annotated[
    int,
    described(
        f"The maximum short position in each instrument (0: no short position), {_UNITS}.",
        ge=0,
        le=I64_MAX,
    ),
]
Cancel = Annotated[
    bool,
    described(
        "Also cancel the open orders that violate the new setting. A limit takes stop-losses last."
    ),
]
