"""The option `--symbols` of `oms up`, which creates a venue for paper trading.

`up.py` calls this module to read the tickers and to configure a new venue. The stocks and the
account are those of `oms drill --stocks`, so a bot finds the same broker in both commands.
"""

import time
from collections.abc import Sequence
from pathlib import Path
from typing import Final

import msgspec
import typer

from oms.admin.samples import (
    DEMO_ORDERS_MAX,
    GUEST,
    GUEST_FIRM,
    HUGE,
    SAMPLE_RATE,
    new_login,
    with_logins,
)
from oms.bounds import ORDER_QTY_MAX
from oms.config import AccountConfig, CapacityConfig, InstrumentConfig, VenueConfig
from oms.datadir import paper_mark
from oms.drill.wire.tickers import tickers
from oms.errors import InvalidArgument

SYMBOLS_MAX: Final = 100
_ORDERS_PER_STOCK: Final = 2  # With this many each second, nearly every minute has a trade.
_GUEST_ACCOUNT_ID: Final = 1
_PAST_SEED: Final = 1
# With these funds and limits, a simulated trader needs few orders for each large quote.
_TRADERS_FUNDS: Final = {
    "cash": "100000000000",
    "all_shares": 2_000_000_000,
    "max_order_qty": ORDER_QTY_MAX,
    "max_order_value": "4000000000",
}


def read_symbols(options: Sequence[str]) -> list[str]:
    """Return the distinct tickers in capitals. Raises: BadParameter."""
    words = " ".join(options).replace(",", " ").split()
    symbols = list(dict.fromkeys(word.upper() for word in words))
    if invalid := [word for word in words if not (word.isascii() and tickers([word.upper()]))]:
        problem = (
            f"{invalid[0]!r} is not a stock ticker, which has one to five letters and an optional"
            " class, such as AAPL or BRK.B; for other instruments, use --sample coins or --config"
        )
    elif not symbols:
        problem = "at least one ticker is required, as in AAPL,MSFT,SPY"
    elif len(symbols) > SYMBOLS_MAX:
        problem = f"at most {SYMBOLS_MAX} tickers are allowed, but {len(symbols):,} were given"
    else:
        return symbols
    raise typer.BadParameter(problem, param_hint="--symbols")


def paper_config(symbols: Sequence[str]) -> VenueConfig:
    instruments = [
        InstrumentConfig(
            symbol=symbol,
            reference_price=str(paper_mark.INITIAL_PRICE),
            quantity_scale=paper_mark.QUANTITY_SCALE,
            tick_size="0.01",
            lot_size="0.01",
            price_collar_bps=8_000,
            market_collar_bps=2_000,
        )
        for symbol in symbols
    ]
    account = AccountConfig(
        firm=GUEST_FIRM,
        participant="GUESTS",
        cash=str(2 * paper_mark.CREDIT),
        max_order_qty=ORDER_QTY_MAX,
        short_limit=HUGE,
    )
    config = VenueConfig(
        instruments=instruments,
        participants=[account.participant],
        accounts=[account],
        users=[new_login(GUEST, account.participant, [account.firm])],
        capacity=CapacityConfig(
            orders_max=DEMO_ORDERS_MAX,
            instruments_max=128,
            accounts_max=1_024,
            positions_max=16_384,
        ),
        test_venue=True,
        time_zone=paper_mark.TIME_ZONE,
        robots=max(SAMPLE_RATE, _ORDERS_PER_STOCK * len(symbols)),
    )
    config = with_logins(config)
    traders = [msgspec.structs.replace(one, **_TRADERS_FUNDS) for one in config.accounts[1:]]
    return msgspec.structs.replace(config, accounts=[account, *traders])


def mark_new(data: Path, symbols: Sequence[str]) -> None:
    mark = paper_mark.PaperMark(time.time_ns(), list(symbols), _GUEST_ACCOUNT_ID, _PAST_SEED)
    paper_mark.write(data, mark)


def check_existing(data: Path, symbols: Sequence[str]) -> None:
    """Raises: InvalidArgument unless the venue was created with all of these symbols."""
    mark = paper_mark.read(data)
    listed = mark.symbols if mark else []
    if missing := [symbol for symbol in symbols if symbol not in listed]:
        raise InvalidArgument(
            what=f"cannot add {', '.join(missing)} to the venue in {data}",
            why="--symbols selects the stocks of a new venue, and this venue was created "
            + (f"with {', '.join(listed)}" if listed else "without that option"),
            do=f"create another venue with `oms up --symbols {','.join(symbols)} --data NEW`",
            read="docs/bots.md, Run a bot",
        )
