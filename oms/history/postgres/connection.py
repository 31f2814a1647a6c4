"""The connection to PostgreSQL, with a time limit for every transaction.

Called by `target.py`. The driver's errors become Quorate's, and a failed connection is opened again
at its next use. No error contains the connection string, because it may include a password.
"""

import contextlib
import os
import re
import socket
import threading
from collections.abc import Iterator
from typing import Final

import psycopg
from psycopg.conninfo import conninfo_to_dict, make_conninfo
from psycopg.rows import TupleRow

from oms.errors import InvalidArgument, QuorateError, StorageError
from oms.history.postgres.errors import START_OVER, Unavailable, cannot_export

CONNECT_S: Final = 10
TRANSACTION_S: Final = 30.0
SCAN_S: Final = 3_600.0  # The limit for a transaction that reads a whole table.
# With these settings, the server releases the lock of an exporter whose host has failed. They are
# local to the transaction, because a connection pool may share the session.
_BEGIN: Final = """
BEGIN ISOLATION LEVEL READ COMMITTED;
SET LOCAL lock_timeout = '25s';
SET LOCAL idle_in_transaction_session_timeout = '20s';
SET LOCAL tcp_keepalives_idle = 10;
SET LOCAL tcp_keepalives_interval = 5;
SET LOCAL tcp_keepalives_count = 2
"""
_TEMPORARY: Final = (
    psycopg.OperationalError,
    psycopg.errors.IdleInTransactionSessionTimeout,
    psycopg.errors.ReadOnlySqlTransaction,
)
SECRETS: Final = frozenset(("password", "sslpassword", "oauth_client_secret"))
_FREE_TEXTS: Final = SECRETS | {"options", "application_name"}
_CHECK_SERVER: Final = "check the server, the connection string and the password file"

Cursor = psycopg.Cursor[TupleRow]


class Connection:
    """A connection that is opened when it is needed."""

    def __init__(self, dsn: str) -> None:
        """Raises: InvalidArgument."""
        defaults = {"fallback_application_name": "quorate-export"}
        if "PGCONNECT_TIMEOUT" not in os.environ:
            defaults["connect_timeout"] = str(CONNECT_S)
        self._dsn = make_conninfo("", **defaults | parse_dsn(dsn) | {"client_encoding": "UTF8"})
        self._open: psycopg.Connection[TupleRow] | None = None

    @contextlib.contextmanager
    def transaction(self, *, scans: bool = False) -> Iterator[Cursor]:
        """Commit at the end of the block, or disconnect if it fails. Raises: QuorateError."""
        try:
            with contextlib.ExitStack() as on_failure:
                on_failure.callback(self.close)
                if self._open is None:
                    self._open = psycopg.connect(self._dsn, autocommit=True, prepare_threshold=None)
                limit_s = SCAN_S if scans else TRANSACTION_S
                with _time_limit(self._open.fileno(), limit_s), self._open.cursor() as cursor:
                    cursor.execute(_BEGIN)
                    yield cursor
                    cursor.execute("COMMIT")
                on_failure.pop_all()
        except psycopg.Error as error:
            raise _explained(error) from None

    def close(self) -> None:
        if self._open is not None:
            self._open.close()
            self._open = None


def parse_dsn(dsn: str) -> dict[str, str]:
    """Return the parameters of a connection string. Raises: InvalidArgument."""
    try:
        found = {name: str(value) for name, value in conninfo_to_dict(dsn.strip()).items()}
        for host in found.get("host", "").split(","):
            if not host.startswith("/"):
                host.encode("idna")  # The resolver would raise the same error.
    except (psycopg.Error, UnicodeError):  # The driver's message quotes the string.
        found = {}
    # An unescaped @ or / in a URL moves a part of the password to fields that errors do show.
    is_misread = "://" in dsn and "@" in found.get("host", "") + found.get("dbname", "")
    # So does a wrong separator, such as a semicolon.
    is_misread |= any("=" in value for name, value in found.items() if name not in _FREE_TEXTS)
    if not found or is_misread or not re.fullmatch(r"[\d,]*", found.get("port", "")):
        raise cannot_export(
            "the connection string is not valid (it is not shown, as it may contain a password)",
            "use postgresql://USER@HOST:PORT/DATABASE or 'host=HOST dbname=DATABASE user=USER';"
            " in a URL, percent-encode any @, / or % in a name or password",
            InvalidArgument,
        )
    return found


@contextlib.contextmanager
def _time_limit(descriptor: int, limit_s: float) -> Iterator[None]:
    """Shut the socket down at the limit. TCP's own timeouts do not detect a stopped server."""
    expired = threading.Event()
    copy = os.dup(descriptor)  # The driver closes its own descriptor after an error.

    def disconnect() -> None:
        expired.set()
        with contextlib.suppress(OSError), socket.socket(fileno=os.dup(copy)) as connected:
            connected.shutdown(socket.SHUT_RDWR)

    timer = threading.Timer(limit_s, disconnect)
    timer.start()
    try:
        yield
    except psycopg.Error:
        if not expired.is_set():
            raise
        why = f"the server did not respond within {limit_s:g} s"
        raise cannot_export(why, "check the server and the network", Unavailable) from None
    finally:
        timer.cancel()
        timer.join()
        os.close(copy)


def _explained(error: psycopg.Error) -> QuorateError:
    why = " ".join((error.diag.message_primary or str(error)).split())
    if isinstance(error, _TEMPORARY) or type(error) is psycopg.DatabaseError:
        return cannot_export(why, _CHECK_SERVER, Unavailable)
    if isinstance(error, psycopg.errors.InsufficientPrivilege):
        do = "connect as the owner of the schema quorate, or as a user who may create it"
    elif error.sqlstate is None:
        do = _CHECK_SERVER
    else:
        do = f"if another program has created or changed the tables, {START_OVER}"
    return cannot_export(why, do, StorageError)
