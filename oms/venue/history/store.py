"""The file with a venue's history: an SQLite database that any tool may read at any time.

Called by `projector.py` and by the reports. Promises: rows are committed together with the log
position that they come from, so whatever is killed, each entry of the log is in the tables exactly
once. Must never hold a transaction open while it waits for anything.
"""

import contextlib
import fcntl
import functools
import itertools
import operator
import os
import re
import shutil
import sqlite3
import time
from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator
from hashlib import blake2b
from importlib.resources import files
from pathlib import Path
from typing import Final
from zlib import crc32

import msgspec

from oms.config import SettingsError
from oms.errors import StorageError
from oms.venue.history import damage_mark
from oms.venue.history.read_access import CHANGED, ReadAccess
from oms.venue.history.sqlite_library import require_sqlite
from oms.venue.history.state_rows import write_state

LAYOUT: Final = 7  # of the tables
LAYOUT_OLDEST: Final = 2  # that can be converted (older_tables.py)
_FOLDER: Final = "history"  # in a venue's data folder
FILE: Final = "history.sqlite"
_ANEW: Final = ".anew"  # suffix of new tables that are not complete yet
_JOURNALS: Final = ("-wal", "-shm", "-journal")  # SQLite adds these to the name of a database.
JOURNAL_BYTES_MAX: Final = 64 << 20  # of SQLite; a reader may keep it from being shortened
BUSY_S: Final = 30.0
WAIT_S: Final = 1.0  # for another writer, before `on_wait` is called
WAIT_PAUSE_S: Final = 0.005
_READER_CACHE_KIB: Final = 64 << 10
_WRITER_CACHE_KIB: Final = 16 << 10  # A writer mostly appends, so it needs few pages at a time.
_KEEP_LINES: Final = """
INSERT OR REPLACE INTO process_log (process, file, ends_at, time_ns, level, event, fields)
SELECT process, file, ends_at, time_ns, level, event, fields FROM older.process_log
"""
# Every layout has this table with this column.
_IS_OURS: Final = """
SELECT count(*) = 0 OR max(name = 'progress' AND sql LIKE '%entry_hash%') FROM sqlite_master
"""
_READ: Final = "docs/reports.md"
_NO_SPACE: Final = (sqlite3.SQLITE_FULL, sqlite3.SQLITE_IOERR)
_MOVE_AWAY: Final = "name another directory with --store, or move that file away"
_KEEP_SUM: Final = """
CREATE TEMP TRIGGER {0}_{1} AFTER {1} ON main.{0} BEGIN
  UPDATE sums SET sum = sum {2} WHERE name = '{0}'; END
"""
# This table is created when it is first needed, so that the layout stays the same.
_BALANCED: Final = """CREATE TABLE IF NOT EXISTS balanced (
  one INTEGER PRIMARY KEY CHECK (one = 1),  -- always 1
  log_index INTEGER NOT NULL  -- the last entry after which the balances were stored without a state
) STRICT"""
# Release 0.39.0 has this layout without these objects, and ignores them (older_rows.py).
_ADDED_TABLES: Final = (
    "recorded", "migrations", "isins", "party_rows", "former_order_rows", "former_party_rows",
    "asker_rows", "rejected_change_rows",
)  # fmt: skip
_ADDED_INDEX: Final = "former_names"
_RECORDED: Final = "REPLACE INTO recorded VALUES (1, ?)"
_IS_UNRECORDED: Final = """
SELECT 1 FROM progress WHERE event_seq > (SELECT coalesce(max(event_seq), 0) FROM recorded)
"""
_ROWS: Final = ("new", "old")  # of a trigger
# `write_rows` adds the checksums of these tables' new rows, which is much faster than a trigger.
# Each table has the places of its columns that are often NULL.
_LARGE_TABLES: Final = {
    "order_rows": (17,), "fill_rows": (20,), "event_rows": (), "entries": (), "kinds": (),
    "balances": (), "position_rows": (), "party_rows": (), "former_id_rows": (), "asker_rows": (),
}  # fmt: skip
# SQLite stores NaN as NULL. Python binds it much faster than None, for which it seeks an adapter.
_NULL: Final = float("nan")
_INSERTION: Final = re.compile(r"(?:INSERT OR FAIL|REPLACE) INTO (\w+) VALUES (\(.*\))")
ADD_TO_SUM: Final = "UPDATE sums SET sum = sum + ? WHERE name = ?"
_SUMMED_BY_WRITER: Final = "order_rows"  # This table's rows change often (past_states.py).
ROWS_PER_STATEMENT: Final = 64
_ENCODER: Final = msgspec.msgpack.Encoder()

Row = tuple[int | str | bytes | None, ...]
Rows = defaultdict[str, list[Row]]  # by statement
Statement = tuple[str, list[Row]]


class DamagedStateError(StorageError):
    """The engine cannot be restored from the table `state_rows`."""


def schema_script() -> str:
    return files("oms.venue.history").joinpath("schema.sql").read_text("utf-8")


def definitions_of(*names: str) -> list[str]:
    """Return the statements that create these tables, views and indexes of the present layout."""
    with contextlib.closing(sqlite3.connect(":memory:")) as db:
        db.executescript(schema_script())
        statements = dict(db.execute("SELECT name, sql FROM sqlite_schema"))
    return [statements[name] for name in names]


def tables_of(data: Path) -> Path:
    return data / _FOLDER / FILE


@contextlib.contextmanager
def exclusive(folder: Path, on_wait: Callable[[], object] = lambda: None) -> Iterator[None]:
    """Keep other processes from writing the tables in that folder; `on_wait`: one still does."""
    file = os.open(folder / "lock", os.O_RDWR | os.O_CREAT | os.O_CLOEXEC, 0o600)
    try:
        until_s = time.monotonic() + WAIT_S
        while not (is_ours := _try_lock(file)) and time.monotonic() < until_s:
            time.sleep(WAIT_PAUSE_S)
        if not is_ours:
            on_wait()
            fcntl.flock(file, fcntl.LOCK_EX)
        yield
    finally:
        os.close(file)


def _try_lock(file: int) -> bool:
    try:
        fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
    except BlockingIOError:
        return False
    return True


def into(table: str, count: int) -> str:
    """The statement that inserts rows with so many columns, replacing those with the same key."""
    return f"REPLACE INTO {table} VALUES ({', '.join('?' * count)})"  # noqa: S608


def once_into(table: str, count: int) -> str:
    """The statement that inserts rows with so many columns; none may exist yet.

    With OR FAIL, older versions of SQLite keep no journal for the statement. The caller rolls back
    the transaction.
    """
    return f"INSERT OR FAIL INTO {table} VALUES ({', '.join('?' * count)})"  # noqa: S608


def write_rows(
    db: sqlite3.Connection, statement: str, rows: list[Row], rest: Callable[[], None] = lambda: None
) -> None:
    """Execute a statement for each row, within the caller's transaction.

    This is the only way to insert into one of the large tables that keeps its checksum right.
    The caller itself adds the checksums of `order_rows`.
    `rest` is called between two short steps of the work.
    """
    if not rows:
        return
    table, wide = _wide_insertion(statement)
    is_summed, total = bool(table) and table != _SUMMED_BY_WRITER, 0
    for some in itertools.batched(rows, ROWS_PER_STATEMENT, strict=False):
        rest()
        if is_summed:
            total += sum_of_rows(some)
        if table and len(some) == ROWS_PER_STATEMENT:
            db.execute(wide, _parameters(some, _LARGE_TABLES[table]))
        else:
            db.executemany(statement, some)
    if total:
        db.execute(ADD_TO_SUM, (total, table))


@functools.cache
def _wide_insertion(statement: str) -> tuple[str, str]:
    """For an insertion into a large table, return that table and the statement for many rows."""
    insertion = _INSERTION.fullmatch(statement)
    if insertion is None or insertion[1] not in _LARGE_TABLES:
        return "", ""
    table, values = insertion.groups()
    return table, statement + f", {values}" * (ROWS_PER_STATEMENT - 1)


def _parameters(rows: tuple[Row, ...], often_null: tuple[int, ...]) -> list[object]:
    """The values of all rows in one list."""
    values: list[object] = functools.reduce(operator.iadd, rows, [])
    for place in often_null:
        column = slice(place, None, len(rows[0]))
        values[column] = [_NULL if value is None else value for value in values[column]]
    return values


def balanced_rows(log_index: int) -> list[Statement]:
    """Return the statements which record that all balances are those after this entry."""
    return [(_BALANCED, [()]), (into("balanced", 2), [(1, log_index)])]


def hash_of(entry: bytes) -> str:
    return blake2b(entry, digest_size=16).hexdigest()


class Progress(msgspec.Struct, frozen=True):
    """The log position that the tables have reached; schema.sql explains the columns."""

    cluster_id: str
    log_index: int
    event_seq: int
    digest: str
    time_ns: int
    trading_date: int
    entry_hash: str


class Store:
    """An open history file."""

    def __init__(self, path: Path, *, is_read_only: bool = False) -> None:
        """Open or create it; with `is_read_only` it must exist. Raises: SettingsError."""
        require_sqlite()
        self.path = path
        self.rest: Callable[[], None] = lambda: None  # Writers call it between steps of their work.
        if is_read_only and not path.exists():
            raise _unusable(path, "the file does not exist", "create it with `oms report rebuild`")
        # SQLite gives its journals the mode of the database. It also reports any obstacle itself.
        with contextlib.suppress(OSError):
            _with_suffix(path, "").touch(mode=0o600, exist_ok=False)
            damage_mark.clear(path)
        self._access = ReadAccess(path)
        with contextlib.ExitStack() as on_failure:
            self._open(on_failure, is_read_only=is_read_only)
            on_failure.pop_all()

    def _open(self, on_failure: contextlib.ExitStack, *, is_read_only: bool) -> None:
        path, access = self.path, self._access
        address = access.uri if is_read_only else path.absolute().as_uri()
        try:
            self.db = sqlite3.connect(address, timeout=BUSY_S, isolation_level=None, uri=True)
            on_failure.callback(self.db.close)
            refuse_foreign(self.db, path)
            if access.is_writable or not is_read_only:
                self.db.execute("PRAGMA journal_mode = WAL")
            self.db.execute("PRAGMA synchronous = NORMAL")
            cache_kib = _READER_CACHE_KIB if is_read_only else _WRITER_CACHE_KIB
            self.db.execute(f"PRAGMA cache_size = -{cache_kib}")
            self.db.execute(f"PRAGMA journal_size_limit = {JOURNAL_BYTES_MAX}")
            if not self.db.execute("SELECT count(*) FROM sqlite_master").fetchone()[0]:
                script = schema_script()
                self.db.executescript(f"BEGIN; {script}; PRAGMA user_version = {LAYOUT}; COMMIT;")
            layout = stored_layout(self.db)
            self.progress()  # fails if the table is damaged
            if layout == LAYOUT and not is_read_only:
                _add_tables(self.db)
                keep_sums(self.db)
            self._inodes = self._present_inodes()
        except sqlite3.Error as error:
            do = "choose another directory, or run `oms report rebuild`"
            # SQLite reports an I/O error if the disk has no space for its shared memory file.
            if getattr(error, "sqlite_errorcode", 0) & 0xFF in _NO_SPACE:
                do = "free space on its disk, or choose another directory with --store"
            raise _unusable(path, *(access.obstacle() or (str(error), do))) from error
        if layout > LAYOUT:
            why = "it was written by a newer release of Quorate"
            raise _unusable(
                path, why, "use that release, or run `oms report rebuild` with this one"
            )
        if layout < LAYOUT:
            why = "it was written by an older release of Quorate"
            do = "run `oms report rebuild` with --data DIR, or with --file LOG --store DIR"
            raise _unusable(path, why, do)

    def progress(self) -> Progress | None:
        """None: the tables are empty."""
        names = ", ".join(Progress.__struct_fields__)
        row = self.db.execute(f"SELECT {names} FROM progress").fetchone()  # noqa: S608
        return None if row is None else Progress(*row)

    def commit(
        self, before: Progress | None, now: Progress, rows: Iterable[Statement],
        finish: Callable[[sqlite3.Connection], None] = lambda _: None, *, snapshot: bytes = b"",
    ) -> None:  # fmt: skip
        """Execute statements with their rows, call `finish`, and store the position.

        A `snapshot` of the engine at that position replaces the stored one. Raises: SettingsError.
        """
        db = self.db
        db.execute("BEGIN IMMEDIATE")
        try:
            if self.progress() != before:
                why = "another process is writing it"
                raise _unusable(self.path, why, "stop that process, and try again")  # noqa: TRY301
            for statement, values in rows:
                write_rows(db, statement, values, self.rest)
            if snapshot:
                write_state(db, now.log_index, snapshot)
            finish(db)
            fields = msgspec.structs.astuple(now)
            db.execute(into("progress", len(fields) + 1), (1, *fields))
            db.execute(_RECORDED, (now.event_seq,))
            db.execute("COMMIT")
        except OverflowError as error:
            db.execute("ROLLBACK")
            why = f"an amount at or before log index {now.log_index:,} exceeds 2^63 / 10,000"
            raise _unusable(
                self.path, why, "use smaller amounts; the database cannot store this one"
            ) from error
        except BaseException:
            if db.in_transaction:  # a full disk has ended it
                db.execute("ROLLBACK")
            raise

    def set_bulk_writing(self, *, is_on: bool) -> None:
        """Keep SQLite's temporary data in memory while the log is applied, but not for reports.

        Recent versions of SQLite journal each statement that inserts several rows, and a journal
        in a file needs two system calls for each page. A report's sort can be much larger.
        """
        self.db.execute(f"PRAGMA temp_store = {'MEMORY' if is_on else 'DEFAULT'}")
        if not self.db.execute("SELECT 1 FROM sqlite_temp_master").fetchone():
            keep_sums(self.db)  # A change of that setting drops the temporary triggers.

    def add(self, statement: str, rows: list[Row]) -> None:
        """Add rows that do not come from the log."""
        if rows:
            self.db.execute("BEGIN IMMEDIATE")
            self.db.executemany(statement, rows)
            self.db.execute("COMMIT")

    def keep_from(self, older: Path) -> None:
        """Copy what does not come from the log out of the older tables, unless they are damaged."""
        if older.exists():
            with contextlib.suppress(sqlite3.DatabaseError):
                self.db.execute("ATTACH ? AS older", (str(older),))
                self.db.execute(_KEEP_LINES)
                # Moves all data to the main file, as the journal is deleted first.
                self.db.execute("PRAGMA older.wal_checkpoint(TRUNCATE)").fetchall()
                self.db.execute("DETACH older")

    @property
    def is_replaced(self) -> bool:
        """Whether the tables were made anew: nobody sees any more what is written here."""
        return self._present_inodes() != self._inodes

    def _present_inodes(self) -> list[int]:
        """Inodes of the file and of SQLite's journal, which exists while a process has it open."""
        files = (self.path, self.path.with_name(f"{self.path.name}-wal"))
        return [file.stat().st_ino if file.exists() else 0 for file in files]

    @property
    def state_index(self) -> int:
        """The entry after which the engine's state was stored; 0: there is none."""
        found = self.db.execute("SELECT log_index FROM state_rows LIMIT 1").fetchone()
        return 0 if found is None else int(found[0])

    @property
    def balanced_index(self) -> int:
        """The last entry after which all stored balances were current, or 0."""
        exists = self.db.execute("SELECT 1 FROM sqlite_schema WHERE name = 'balanced'").fetchone()
        found = exists and self.db.execute("SELECT log_index FROM balanced").fetchone()
        return max(self.state_index, int(found[0]) if found else 0)

    def shorten_journal(self) -> int:
        """Shorten SQLite's journal; returns how many bytes remain because of a reader."""
        self.db.execute("PRAGMA busy_timeout = 0")  # do not wait for readers
        is_blocked, *_ = self.db.execute("PRAGMA wal_checkpoint(TRUNCATE)").fetchone()
        self.db.execute(f"PRAGMA busy_timeout = {int(BUSY_S * 1_000)}")
        path = self.path.with_name(f"{self.path.name}-wal")
        return path.stat().st_size if is_blocked and path.exists() else 0

    @contextlib.contextmanager
    def last_read(self) -> Iterator[None]:
        """Let all queries of the block read the same moment, and then close the database.

        Raises: SettingsError if the rows are unreliable.
        """
        try:
            self.db.execute("BEGIN")
            yield
        finally:
            self.close()
            if self._access.has_changed:
                raise _unusable(self.path, CHANGED, "repeat the command")

    def close(self) -> None:
        self.db.close()


def _add_tables(db: sqlite3.Connection) -> None:
    if _has_added_tables(db):
        return
    with db:
        db.execute("BEGIN IMMEDIATE")
        if not _has_added_tables(db):  # Another process may have been faster.
            for definition in definitions_of(*_ADDED_TABLES, _ADDED_INDEX):
                db.execute(definition)
            db.executemany("INSERT INTO sums VALUES (?, 0)", [(one,) for one in _ADDED_TABLES])


def _has_added_tables(db: sqlite3.Connection) -> bool:
    return db.execute("SELECT 1 FROM sqlite_schema WHERE name = 'recorded'").fetchone() is not None


def has_older_writer(db: sqlite3.Connection) -> bool:
    """Whether an older release was the last to write a database that has the present layout."""
    return not _has_added_tables(db) or db.execute(_IS_UNRECORDED).fetchone() is not None


def summed(db: sqlite3.Connection) -> list[str]:
    """The tables with a checksum: all but the engine's state, which has its own."""
    return [name for (name,) in db.execute("SELECT name FROM sums")]


def keep_sums(db: sqlite3.Connection) -> None:
    """Update a table's checksum with every write of this connection, in the same transaction.

    Insertions into the large tables are left to `write_rows`.
    """
    db.create_function("sum_of_row", -1, sum_of_row, deterministic=True)
    db.execute("PRAGMA recursive_triggers = ON")  # a row that is replaced counts as deleted
    for table in set(summed(db)) - {_SUMMED_BY_WRITER}:
        names = [column[1] for column in db.execute(f"PRAGMA table_info({table})")]
        new, old = (f"sum_of_row({', '.join(f'{row}.{n}' for n in names)})" for row in _ROWS)
        for event, change in (
            ("INSERT", f"+ {new}"), ("DELETE", f"- {old}"), ("UPDATE", f"+ {new} - {old}"),
        ):  # fmt: skip
            if event != "INSERT" or table not in _LARGE_TABLES:
                db.execute(_KEEP_SUM.format(table, event, change))


def sum_of_row(*values: int | str | bytes | None) -> int:
    """A row's part of its table's checksum; the sum of 2^31 rows still fits a column."""
    return crc32(_ENCODER.encode(values))


def sum_of_rows(rows: Iterable[Row]) -> int:
    """The sum of `sum_of_row` over the rows, without a call of a Python function for each."""
    return sum(sums_of_rows(rows))


def sums_of_rows(rows: Iterable[Row]) -> Iterator[int]:
    return map(crc32, map(_ENCODER.encode, rows))


def layout_of(path: Path) -> int:
    """The version of a file's tables; 0: there is no file, or it has no tables."""
    require_sqlite()
    if path.exists():
        with (
            contextlib.suppress(sqlite3.Error),
            contextlib.closing(sqlite3.connect(ReadAccess(path).uri, uri=True)) as db,
        ):
            return stored_layout(db)
    return 0


def stored_layout(db: sqlite3.Connection) -> int:
    """The version of an open database's tables, or 0 if it has none."""
    return int(db.execute("PRAGMA user_version").fetchone()[0])


def is_older(path: Path) -> bool:
    """Whether the database must be migrated before a report can read it."""
    layout = layout_of(path)
    if layout == LAYOUT:
        with (
            contextlib.suppress(sqlite3.Error),  # The reader reports a damaged database.
            contextlib.closing(sqlite3.connect(ReadAccess(path).uri, uri=True)) as db,
        ):
            return has_older_writer(db)
    return LAYOUT_OLDEST <= layout < LAYOUT


def beside(path: Path) -> Store:
    """Create new tables beside those at the path; `put_in_place` replaces these with them.

    Raises: SettingsError if the path has a file that must not be replaced.
    """
    if _is_unrecognizable(path) and path.is_symlink():
        why = "it is a symbolic link to a file that is not a reporting database"
        raise _unusable(path, why, _MOVE_AWAY)
    drop_unfinished(path)
    return Store(_with_suffix(path, _ANEW))


def drop_unfinished(path: Path) -> None:
    for suffix in (*_JOURNALS, ""):
        _with_suffix(path, _ANEW + suffix).unlink(missing_ok=True)


def put_in_place(rebuilt: Store, path: Path, *, keeps_previous: bool = False) -> Path | None:
    """Close complete new tables and replace those at the path with them.

    A file that is too damaged to be recognized is renamed instead, as is any file with
    `keeps_previous`. Returns its new path, if any.
    """
    aside = _set_aside(path, "damaged") if _is_unrecognizable(path) else None
    rebuilt.keep_from(path)
    with contextlib.suppress(OSError):  # The operator may have given a group access to the file.
        shutil.copymode(path, rebuilt.path)
    if keeps_previous and path.exists():
        aside = _set_aside(path, "previous")
    rebuilt.close()  # SQLite then deletes the journal
    for suffix in _JOURNALS:
        _with_suffix(path, suffix).unlink(missing_ok=True)
    rebuilt.path.rename(_with_suffix(path, ""))
    damage_mark.clear(path)
    return aside


def _with_suffix(path: Path, suffix: str) -> Path:
    """A name beside the database. As in SQLite, a symbolic link to the database is followed."""
    return Path(f"{os.path.realpath(path) if path.is_symlink() else path}{suffix}")


def _set_aside(path: Path, label: str) -> Path:
    names = (_with_suffix(path, f".{label}.{number}") for number in itertools.count(1))
    aside = next(name for name in names if not os.path.lexists(name))
    for suffix in (*_JOURNALS, ""):
        with contextlib.suppress(FileNotFoundError):
            _with_suffix(path, suffix).rename(_with_suffix(aside, suffix))
    return aside


def _is_unrecognizable(path: Path) -> bool:
    """Whether the file has no readable schema. Raises: SettingsError for a foreign database."""
    require_sqlite()
    if not path.exists():
        return False
    with contextlib.closing(sqlite3.connect(path, timeout=BUSY_S)) as db:
        try:
            refuse_foreign(db, path)
        except sqlite3.OperationalError:  # It is locked or inaccessible, and may be intact.
            raise
        except sqlite3.DatabaseError:
            return True
    return False


def refuse_foreign(db: sqlite3.Connection, path: Path) -> None:
    if not db.execute(_IS_OURS).fetchone()[0]:
        raise _unusable(path, "it is the database of another program", _MOVE_AWAY)


def _unusable(path: Path, why: str, do: str) -> SettingsError:
    return StorageError(
        what=f"cannot use the reporting database {path}", why=why, do=do, read=_READ
    )
