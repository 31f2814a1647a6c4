"""Resolves the IDs in an administrative command as of that command's place in the log.

Called by `admin_words.py`. A rejected request can contain an ID that another object has received
before or since. Such an ID has the name that the request itself proposed, or else the name that
existed at that time. A row of the report `admin` therefore never changes.
"""

import sqlite3
from typing import Final

import msgspec

from oms.messages.views import Directory
from oms.venue.history.store import Row, into

Fields = dict[str, int | str]
Place = tuple[int, int]  # A log index, and the place in that entry.

NAME: Final = into("admin_name_rows", 5)
SCALE: Final = "quantity_scale"  # An instrument's decimal places are stored like a name.
# The commands that create an object, with the field that has its ID.
CREATES: Final = {
    "ADD_INSTRUMENT": "instrument_id", "ADD_PARTICIPANT": "participant_id",
    "ADD_ACCOUNT": "account_id", "ADD_USER": "user_id", "ADD_CURRENCY": "currency_id",
}  # fmt: skip
_NAME_AT: Final = """
SELECT name FROM admin_name_rows WHERE field = ? AND id = ? AND (log_index, place) <= (?, ?)
ORDER BY log_index DESC, place DESC LIMIT 1
"""
_NOT_APPLIED: Final = """
SELECT place, session_id, command, fields FROM admin
WHERE log_index = ? AND result <> 'APPLIED' ORDER BY place
"""
decode_fields: Final = msgspec.json.Decoder(Fields).decode


class AdminNames:
    """The names in one database."""

    def __init__(self, db: sqlite3.Connection) -> None:
        self._db = db
        self._log_index = 0  # The entry to which `_proposals` belongs.
        self._proposals: dict[int, dict[tuple[str, int], str]] = {}  # By place.

    def name(self, field: str, number: int, at: Place) -> str | None:
        return self._proposed(at).get((field, number)) or self._stored(field, number, at)

    def exists(self, field: str, number: int, at: Place) -> bool:
        """Whether the command refers to an object that existed."""
        is_proposed = (field, number) in self._proposed(at)
        return not is_proposed and self._stored(field, number, at) is not None

    def _stored(self, field: str, number: int, at: Place) -> str | None:
        if not 0 < number < 1 << 63:
            return None
        found = self._db.execute(_NAME_AT, (field, number, *at)).fetchone()
        return None if found is None else str(found[0])

    def _proposed(self, at: Place) -> dict[tuple[str, int], str]:
        """The commands of one request have the same author and consecutive places."""
        if at[0] != self._log_index:
            self._log_index, self._proposals = at[0], {}
            previous_author = None
            for place, author, command, text in self._db.execute(_NOT_APPLIED, at[:1]):
                earlier = self._proposals.get(place - 1, {}) if author == previous_author else {}
                own = defined_by(command, decode_fields(text)) if command in CREATES else {}
                self._proposals[place], previous_author = earlier | own, author
        return self._proposals.get(at[1], {})


def defined_by(command: str, fields: Fields) -> dict[tuple[str, int], str]:
    """The names that a command defines, by the ID's field and value."""
    names = {}
    name = next(filter(None, map(fields.get, ("name", "firm", "symbol", "code"))), "")
    if command in CREATES and name:
        names[CREATES[command], int(fields.get(CREATES[command], 0))] = str(name)
    if command in ("ADD_INSTRUMENT", "SET_SCALES"):
        names[SCALE, int(fields.get("instrument_id", 0))] = str(fields.get(SCALE, 0))
    return names


def rows_of_snapshot(directory: Directory, log_index: int) -> list[Row]:
    """The names that the commands in a gap of the log may have defined."""
    names = [
        *(("instrument_id", one.instrument_id, one.symbol) for one in directory.instruments),
        *((SCALE, one.instrument_id, str(one.quantity_scale)) for one in directory.instruments),
        *(("participant_id", one.participant_id, one.name) for one in directory.participants),
        *(("account_id", one.account_id, one.name or one.firm) for one in directory.accounts),
        *(("user_id", one.user_id, one.name) for one in directory.users),
        *(("currency_id", one.currency_id, one.code) for one in directory.currencies),
    ]
    return [(field, number, log_index, 0, name) for field, number, name in names if name]
