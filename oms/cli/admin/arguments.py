"""Arguments and options that several verbs of `oms admin` have."""

import re
from typing import TYPE_CHECKING, Annotated, Final

import typer
from typer.core import TyperCommand

if TYPE_CHECKING:  # as in later.py
    from typer._click.core import Context

Account = Annotated[str, typer.Argument(help="The account's code or name.")]
Symbol = Annotated[str, typer.Argument(help="The instrument's symbol.")]
Currency = Annotated[
    str | None, typer.Option(help="The currency code (default: the venue's first currency).")
]
_UNITS: Final = (
    "in shares. If an instrument has fractional quantities, the limit counts its smallest unit"
    " instead"
)
ORDER_QTY_HELP: Final = f"The maximum quantity of one order, {_UNITS}."
LONG_HELP: Final = f"The maximum long position in each instrument, {_UNITS}."
SHORT_HELP: Final = (
    f"The maximum short position in each instrument (0: no short position), {_UNITS}."
)
ORDER_VALUE_HELP: Final = "The maximum value of one order, in currency units."
OrderValue = Annotated[str | None, typer.Option(help=ORDER_VALUE_HELP)]
OrderQty = Annotated[int | None, typer.Option(min=0, help=ORDER_QTY_HELP)]
LongLimit = Annotated[int | None, typer.Option(min=0, help=LONG_HELP)]
ShortLimit = Annotated[int | None, typer.Option(min=0, help=SHORT_HELP)]
Cancel = Annotated[
    bool, typer.Option("--cancel", help="Also cancel the open orders that violate the new setting.")
]
_NEGATIVE: Final = re.compile(r"-\.?\d")


class WithAmount(TyperCommand):
    """A verb with an amount that may be negative: -100 is an amount, --curency a wrong option."""

    def parse_args(self, ctx: "Context", args: list[str]) -> list[str]:
        """Read unknown options as arguments only if one of them is a number."""
        ctx.ignore_unknown_options = any(map(_NEGATIVE.match, args))
        return super().parse_args(ctx, args)
