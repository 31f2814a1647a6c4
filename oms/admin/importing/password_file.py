"""The file with the passwords of an import, which is also its record of whom it adds.

The file is synced before the first command is sent, so no user exists whose password is lost.
Only its owner can read it, and a spreadsheet reads each of its cells as text. A later run keeps the
earlier passwords, and never replaces a file that an import into this venue has not written.
"""

import contextlib
import csv
import hashlib
import io
import os
import re
import stat
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import Final, NamedTuple

import msgspec

from oms.admin.defined.members import AddTrader
from oms.admin.importing.sheet import FILE_BYTES_MAX, READ
from oms.admin.new_names import LIKE_A_DATE
from oms.admin.samples import random_password
from oms.errors import InvalidArgument, StorageError
from oms.runtime.atomic_files import sync_folder
from oms.runtime.datafiles.text import DELIMITERS, cells_of
from oms.runtime.output_files import check_replaceable, replaced_file

_MODE: Final = 0o600
_BOOLEANS: Final = ("TRUE", "FALSE", "WAHR", "FALSCH", "VRAI", "FAUX")


class Entry(NamedTuple):
    """A row of the file. `password` is empty if the list of traders specifies the password."""

    name: str
    account: str
    password: str
    import_id: str


def new_password() -> str:
    """Generate a password that begins and ends with a letter, and so is no number or date."""
    while True:
        password = random_password()
        if password[-1].isalpha() and _as_text(password) == password:
            return password


def import_id(cluster_id: int, trader: AddTrader) -> str:
    """Identify the venue and a row's values, except for the account and the password."""
    values = [
        trader.name, trader.participant, trader.cash, sorted(trader.shares.items()),
        trader.short_limit, trader.cancel_on_disconnect, trader.password is None,
    ]  # fmt: skip
    if trader.short_collateral is not None:  # The IDs in existing files must stay valid.
        values.append(trader.short_collateral)
    return _venue_prefix(cluster_id) + hashlib.sha256(msgspec.json.encode(values)).hexdigest()[:12]


class PasswordFile:
    """The entries of earlier runs, by user. Raises: InvalidArgument, StorageError."""

    def __init__(self, path: Path, cluster_id: int) -> None:
        self._path = path
        with self._explaining_errors():
            check_replaceable(path, lambda _: True)
            if not path.parent.is_dir() or not os.access(path.parent, os.W_OK):
                raise OSError("its directory does not exist or is not writable")
            self._content = _read(path) if path.exists() else b""
        self.entries = {one.name: one for one in self._parse()}
        prefix = _venue_prefix(cluster_id)
        if not all(one.import_id.startswith(prefix) for one in self.entries.values()):
            raise self._not_replaced("the file contains the passwords of another venue")

    def save(self, entries: Iterable[Entry]) -> None:
        """Add or update entries durably, unless another process has changed the file."""
        self.entries |= {one.name: one for one in entries}
        text = io.StringIO()
        writer = csv.writer(text, lineterminator="\n")
        writer.writerows(map(_as_text, row) for row in (Entry._fields, *self.entries.values()))
        with self._explaining_errors():
            with replaced_file(self._path, self._is_unchanged, mode=_MODE) as file:
                os.fchmod(file.fileno(), _MODE)
                if os.fstat(file.fileno()).st_mode & (stat.S_IRWXG | stat.S_IRWXO):
                    raise OSError("its file system cannot restrict a file to its owner")
                file.write(text.getvalue().encode())
            sync_folder(self._path.parent)

    def _is_unchanged(self, path: Path) -> bool:
        return _read(path) == self._content

    def _parse(self) -> list[Entry]:
        """Read the file, also after a spreadsheet has saved it with another delimiter."""
        lines = self._content.decode("utf-8-sig", errors="replace").splitlines()
        if not lines:
            return []
        for delimiter in DELIMITERS:
            if tuple(cells_of(lines[0], delimiter)) == Entry._fields:
                rows = [cells for line in lines[1:] if (cells := cells_of(line, delimiter))]
                if all(len(row) == len(Entry._fields) for row in rows):
                    return [Entry(*(cell.removeprefix("'") for cell in row)) for row in rows]
        raise self._not_replaced("the file exists, and is not the unchanged output of an import")

    def _not_replaced(self, why: str) -> InvalidArgument:
        return InvalidArgument(
            what=f"cannot write the passwords to {self._path}",
            why=why,
            do="specify another file with --passwords; nothing was changed",
            read=READ,
        )

    @contextlib.contextmanager
    def _explaining_errors(self) -> Iterator[None]:
        try:
            yield
        except OSError as error:
            raise StorageError(
                what=f"cannot write the passwords to {self._path}",
                why=error.strerror or str(error),
                do="check the path of --passwords; the venue was not changed",
                read=READ,
            ) from error


def _read(path: Path) -> bytes:
    with path.open("rb") as file:
        return file.read(FILE_BYTES_MAX)


def _venue_prefix(cluster_id: int) -> str:
    return f"q{cluster_id:016x}-"


def _as_text(cell: str) -> str:
    """Prefix an apostrophe to what a spreadsheet could read as a formula, number or date."""
    is_converted = re.match("[^A-Za-z]", cell) or LIKE_A_DATE.match(cell) or cell in _BOOLEANS
    return f"'{cell}" if is_converted else cell
