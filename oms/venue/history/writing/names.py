"""Symbols, names, currencies and decimals, looked up by the numbers that events have. Pure."""

from typing import Final

from oms.messages.directory_parts import counts_of
from oms.messages.enums import Protocol
from oms.messages.views import Directory
from oms.venue.history.standings import factors_of
from oms.venue.history.store import Row

NO_SCALES: Final = (4, 0)  # for an instrument that does not exist, named by a refused order
ISIN: Final = """REPLACE INTO isins SELECT ?1, ?2, ?3
WHERE ?3 <> coalesce((SELECT isin FROM isins WHERE instrument_id = ?1 ORDER BY day DESC), '')
"""
_BLANKS: Final = " \0"


def isin_rows(found: Directory, day: int) -> list[Row]:
    """The parameters of the statement ISIN, which stores only an ISIN that has changed."""
    return [(view.instrument_id, day, view.isin) for view in found.instruments]


class Names:
    """Look-up tables made from a directory, and from the parts of it that change later."""

    def __init__(self, directory: Directory) -> None:
        self.currency_of: dict[int, int] = {}
        self.scales: dict[int, tuple[int, int]] = {}
        self.factors: dict[int, tuple[int, int]] = {}
        self.update(directory)

    def update(self, part: Directory) -> None:
        self.account_ids = range(1, counts_of(part).accounts + 1)
        for view in part.instruments:
            number, scales = view.instrument_id, (view.price_scale, view.quantity_scale)
            self.currency_of[number], self.scales[number] = view.currency_id, scales
            self.factors[number] = factors_of(scales)

    def rows(self, found: Directory) -> list[tuple[str, list[Row]]]:
        """Return the rows of the current directory or a part, which has its sessions' users."""
        codes = {view.currency_id: view.code for view in found.currencies}
        users = {view.user_id: view.name.strip(_BLANKS) for view in found.users}
        instruments: list[Row] = [
            (
                view.instrument_id,
                view.symbol.strip(_BLANKS),
                codes.get(view.currency_id, ""),
                view.reference_price * self.factors[view.instrument_id][0],
            )
            for view in found.instruments
        ]
        accounts: list[Row] = [
            (
                view.account_id,
                view.name.strip(_BLANKS) or view.firm.strip(_BLANKS),
                view.participant_id,
            )
            for view in found.accounts
        ]
        sessions: list[Row] = [
            (
                view.session_id,
                users[view.user_id],
                Protocol(view.protocol).name,
                view.name.strip(_BLANKS),
            )
            for view in found.sessions
        ]
        return [
            ("REPLACE INTO instruments VALUES (?, ?, ?, ?)", instruments),
            ("REPLACE INTO accounts VALUES (?, ?, ?)", accounts),
            ("REPLACE INTO sessions VALUES (?, ?, ?, ?)", sessions),
            ("REPLACE INTO currencies VALUES (?, ?)", list(codes.items())),
        ]
