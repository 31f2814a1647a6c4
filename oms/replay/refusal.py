"""The errors for recordings that cannot be replayed.

Called by every reader of this folder, before a venue is started.
"""

from collections.abc import Collection, Mapping
from typing import Final

from oms.config import SettingsError
from oms.errors import InvalidArgument

PRINTED_MAX: Final = 60
LISTED_MAX: Final = 40
OTHERS_LISTED_MAX: Final = 5
MEND: Final = "correct or remove the line; no orders were sent"
DO: Final = (
    "use a LOBSTER message file, an ITCH 5.0 day file, a Databento `mbo`, `mbp-10` or `mbp-1` "
    "file, a Tardis `incremental_book_L2` file, or tables of quotes and trades"
)


def refusal(name: str, why: str, do: str = DO) -> SettingsError:
    return InvalidArgument(
        what=f"cannot replay {name}", why=why, do=do, read="docs/market-data-files.md"
    )


def printed(text: str) -> str:
    """A user's text for an error message: quoted, and shortened if it is long."""
    return repr(text if len(text) <= PRINTED_MAX else text[:PRINTED_MAX] + "...")


def of_other_symbols(
    counts: Mapping[str, int], chosen: Collection[str | None], rows: str
) -> dict[str, int]:
    """The number of rows whose symbol was not chosen, under a reason that lists those symbols.

    The rarest come first, because a misspelled symbol is rare.
    """
    others = sorted((count, symbol) for symbol, count in counts.items() if symbol not in chosen)
    if not others:
        return {}
    names = [printed(symbol) for _, symbol in others[:OTHERS_LISTED_MAX]]
    rest = f" and {len(others) - len(names):,} more" if len(others) > len(names) else ""
    return {f"{rows} of other symbols ({', '.join(names)}{rest})": sum(one for one, _ in others)}


def choose_symbol(symbols: Collection[str], wanted: str | None, name: str) -> str:
    """The wanted symbol, or a file's only one. Raises: SettingsError, which lists all symbols."""
    if wanted is not None and wanted in symbols:
        return wanted
    if wanted is None and len(symbols) == 1:
        return next(iter(symbols))
    listed = ", ".join(sorted(symbols)[:LISTED_MAX])
    rest = f" and {len(symbols) - LISTED_MAX:,} more" if len(symbols) > LISTED_MAX else ""
    missing = (
        "no symbol was specified" if wanted is None else f"the file has no orders for {wanted}"
    )
    why = f"{missing}; the symbols in the file are: {listed or 'none'}{rest}"
    raise refusal(name, why, "choose a symbol with --symbol, or with symbol= in Market.day")
