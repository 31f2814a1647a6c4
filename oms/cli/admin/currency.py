"""`oms admin currency`: currencies, and what each is worth for exposure limits."""

from typing import Annotated, Final

import typer

from oms.admin.genesis import add_currency
from oms.cli.admin.administrator import administrator, applied, names_of, usable, wrong
from oms.cli.options import Data
from oms.config import CurrencyConfig
from oms.messages import admin_commands as ac

app = typer.Typer(help="Add currencies and set their exchange rates.", no_args_is_help=True)

Code = Annotated[str, typer.Argument(help="The three-letter ISO 4217 code of the currency.")]
CODE_LETTERS: Final = 3
RATE_HELP = "The value of one unit in the venue's first currency."


@app.command()
def add(
    code: Code, data: Data, rate: Annotated[str | None, typer.Option(help=RATE_HELP)] = None
) -> None:
    """Add a currency.

    The first currency that is added gives a code to the venue's existing cash, and needs no
    rate. Every further currency requires --rate.

    Example: oms admin currency add EUR --rate 1.08
    """
    with administrator(data) as session:
        known = names_of(session).directory.currencies
        is_first = not known[0].code
        if rate is None and not is_first:
            raise wrong(
                "--rate is required",
                f"--rate is the value of one {code.upper()} in the venue's first currency",
            )
        number = 1 if is_first else len(known) + 1
        event = session.execute(_add_currency(code, rate or "1", number))
    applied(event, f"added currency {number} {code.upper()}")


@app.command("rate")
def set_rate(code: Code, rate: Annotated[str, typer.Argument(help=RATE_HELP)], data: Data) -> None:
    """Set a currency's exchange rate.

    The rate applies immediately and is used only for exposure limits. The venue never converts
    cash.

    Example: oms admin currency rate EUR 1.09
    """
    with administrator(data) as session:
        number = names_of(session).currency(code).currency_id
        event = session.execute(_add_currency(code, rate, number))
    applied(event, f"one {code.upper()} is worth {rate} in the first currency")


def _add_currency(code: str, rate: str, number: int) -> ac.AddCurrency:
    if len(code) != CODE_LETTERS:
        raise wrong("invalid currency", f"the code {code} does not have three letters")
    with usable("invalid currency"):
        return add_currency(CurrencyConfig(code.upper(), rate), number)
