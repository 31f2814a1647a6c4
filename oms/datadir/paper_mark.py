"""Marks a venue that `oms up --symbols` has created for paper trading.

The command writes the mark before the first start, and the mark never changes. The HTTP gateway
then imitates a stock broker, and the simulated traders trade round lots
(docs/reference/paper-venue.md).
"""

from pathlib import Path
from typing import Final

import msgspec

from oms.config import load
from oms.config.venue_kind import PAPER_FILE
from oms.datadir.folder import to_toml
from oms.runtime.atomic_files import write_whole

INITIAL_PRICE: Final = 100
QUANTITY_SCALE: Final = 2
CREDIT: Final = 100_000  # Alpaca's API reports this many dollars of the account's cash as a loan.
TIME_ZONE: Final = "America/New_York"
NOTICE: Final = "all prices and past bars are simulated, and are unrelated to the real stocks"


class PaperMark(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """The content of the mark."""

    began_ns: int  # The computed bars end at this time.
    symbols: list[str]
    account_id: int  # Only this account has the loan.
    past_seed: int = 0  # The past is a random walk with this seed. With 0, it consists of waves.


def write(data: Path, mark: PaperMark) -> None:
    write_whole(data / PAPER_FILE, to_toml(mark))


def read(data: Path) -> PaperMark | None:
    """Return None for any other venue. Raises: SettingsError if the file is invalid."""
    path = data / PAPER_FILE
    return load(path, PaperMark) if path.exists() else None
