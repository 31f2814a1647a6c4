"""Reads the names of accounts, instruments and participants."""

import sqlite3
from typing import Final

_ACCOUNTS: Final = """
SELECT coalesce((
  SELECT name FROM admin_name_rows WHERE field = 'participant_id' AND id = participant_id
), CAST(participant_id AS TEXT)), account, account_id
FROM accounts ORDER BY participant_id, account_id
"""


def account_names(db: sqlite3.Connection) -> dict[int, str]:
    return dict(db.execute("SELECT account_id, account FROM accounts"))


def symbols(db: sqlite3.Connection) -> dict[int, str]:
    return dict(db.execute("SELECT instrument_id, symbol FROM instruments"))


def member_accounts(db: sqlite3.Connection) -> list[tuple[str, str, int]]:
    """Each account's participant, name and ID. The accounts of a participant are consecutive."""
    return db.execute(_ACCOUNTS).fetchall()
