"""The connection to PostgreSQL, with a time limit for every statement.

Called by `target.py`. The driver's errors become Quorate's, and a failed connection is opened again
at its next use. No error contains the connection string, because it may include a password.
"""

import contextlib
import os
import socket
import threading
import time
from collections.abc import Iterator, Sequence
from itertools import zip_longest
from typing import Any, Final, Self

import psycopg
from psycopg.conninfo import conninfo_to_dict, make_conninfo
from psycopg.rows import TupleRow

from oms.errors import InvalidArgument, QuorateError, StorageError
from oms.runtime.addresses import is_loopback
from oms.venue.history.postgres.errors import START_OVER, NotPermitted, Unavailable, cannot_export
from oms.venue.history.postgres.mistyped import SECRETS, URL_SCHEMES, is_mistyped

__all__ = ["LOCK_S", "SECRETS", "Connection", "Cursor", "parse_dsn"]

CONNECT_S: Final = 10  # For each host.
STATEMENT_S: Final = 30.0
LOCK_S: Final = 25
# With these settings, the server releases the lock of an exporter whose host has failed. They are
# local to the transaction, because a connection pool may share the session.
_BEGIN: Final = f"""
BEGIN ISOLATION LEVEL READ COMMITTED;
SET LOCAL lock_timeout = '{LOCK_S}s';
SET LOCAL idle_in_transaction_session_timeout = '20s';
SET LOCAL tcp_keepalives_idle = 10;
SET LOCAL tcp_keepalives_interval = 5;
SET LOCAL tcp_keepalives_count = 2
"""
_TEMPORARY: Final = (psycopg.OperationalError, psycopg.errors.IdleInTransactionSessionTimeout)
_NOT_LOCKED: Final = (
    psycopg.errors.LockNotAvailable,
    psycopg.errors.UndefinedTable,
    psycopg.errors.InvalidSchemaName,
)
# The driver itself uses these parameters, but it does not read service files.
_USED_BY_DRIVER: Final = frozenset(
    ("host", "hostaddr", "port", "connect_timeout", "target_session_attrs", "load_balance_hosts")
)
# libpq has no error codes for a server that does not match `target_session_attrs`.
_IS_READ_ONLY: Final = ("session is read-only", "server is in hot standby mode")
_IS_WRITABLE: Final = ("session is not read-only", "server is not in hot standby mode")
_MAY_BE_CLEAR: Final = (b"allow", b"prefer")  # The default `sslmode` of libpq is `prefer`.
_LACKS_TLS: Final = "server does not support SSL"
_USE_PRIMARY: Final = (
    "the server is a standby or is read-only; list a running primary among the hosts, and leave"
    " target_session_attrs unset or set it to read-write"
)
_BEHIND_POOLER: Final = (
    "but a pooler such as PgBouncer can still report that state after a failover, so in that case"
    " connect to PostgreSQL directly, or to one pooler that follows the primary, with"
    " target_session_attrs=any"
)
_CHECK_SERVER: Final = "check the server, the connection string and the password file"


class Cursor(psycopg.Cursor[TupleRow]):
    """The cursor of one transaction. A COPY shares the time limit of the statement before it."""

    deadline_s: float

    def restart_time_limit(self) -> None:
        self.deadline_s = time.monotonic() + STATEMENT_S

    def execute(self, *arguments: Any, **options: Any) -> Self:  # type: ignore[explicit-any]
        self.restart_time_limit()
        return super().execute(*arguments, **options)

    def try_to_lock(self, tables: Sequence[str], *, is_exclusive: bool = False) -> bool:
        """Lock all the tables against changes of their definitions, or none of them, at once.

        An exclusive lock also keeps out every other use.
        """
        mode = "EXCLUSIVE" if is_exclusive else "SHARE"
        lock = f"LOCK {', '.join(tables)} IN ACCESS {mode} MODE NOWAIT"
        try:
            self.execute(f"SAVEPOINT locking; {lock}; RELEASE locking")
        except _NOT_LOCKED:
            self.execute("ROLLBACK TO locking; RELEASE locking")
            return False
        return True


class Connection:
    """A connection that is opened when it is needed."""

    def __init__(self, dsn: str) -> None:
        """Raises: InvalidArgument."""
        self._parameters = parse_dsn(dsn)
        self._open: psycopg.Connection[TupleRow] | None = None
        self.has_found_tables = False  # It stays set after a reconnection.
        # Only a default in the environment yields to both the string and a service file.
        os.environ.setdefault("PGTARGETSESSIONATTRS", "read-write")

    @contextlib.contextmanager
    def transaction(self) -> Iterator[Cursor]:
        """Commit at the end of the block, or disconnect if it fails. Raises: QuorateError."""
        try:
            with contextlib.ExitStack() as on_failure:
                on_failure.callback(self.close)
                if self._open is None:
                    self._open = _connect(self._parameters)
                with Cursor(self._open) as cursor, _time_limit(cursor):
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
    if dsn.lstrip().startswith(URL_SCHEMES):
        dsn = dsn.strip()
    try:
        found = {name: str(value) for name, value in conninfo_to_dict(dsn).items()}
    except psycopg.Error, UnicodeError:  # The driver's message quotes the string.
        found = None
    # libpq accepts an empty string, but that is usually a shell variable that was not set.
    if found is None or not dsn.strip() or is_mistyped(dsn, found):
        raise cannot_export(
            "the connection string is not valid (it is not shown, as it may contain a password)",
            "use postgresql://USER@HOST:PORT/DATABASE or 'host=HOST dbname=DATABASE user=USER';"
            " in a URL, percent-encode any @, / or % in a name or password",
            InvalidArgument,
        )
    return found


def _connect(given: dict[str, str]) -> psycopg.Connection[TupleRow]:
    defaults = {"fallback_application_name": "quorate-export", "connect_timeout": str(CONNECT_S)}
    try:
        dsn = make_conninfo("", **defaults | given | _resolved(given) | {"client_encoding": "UTF8"})
        return psycopg.connect(dsn, autocommit=True, prepare_threshold=None)
    except UnicodeError:  # The resolver raises it for a name such as `a..b`.
        do = "check the host in the connection string, the service file and PGHOST"
        raise cannot_export("the host name is not valid", do, InvalidArgument) from None


def _resolved(given: dict[str, str]) -> dict[str, str]:
    """Let libpq add the service file and the environment to the parameters that the driver uses.

    libpq does that only when it starts a connection. The invalid `channel_binding` ends the attempt
    before a socket is opened, and the password keeps libpq from reading the password file. Beyond
    loopback, an `sslmode` that can fall back to clear text becomes `require`.
    """
    dsn = make_conninfo("", **given | {"channel_binding": "invalid", "password": "unused"})
    attempt = psycopg.pq.PGconn.connect_start(dsn.encode())
    try:
        values = {option.keyword.decode(): option.val for option in attempt.info}
        if values["channel_binding"] is None:  # The service could not be read.
            raise psycopg.OperationalError(attempt.error_message.decode(errors="replace"))
    finally:
        attempt.finish()
    found = {name: value.decode() for name in _USED_BY_DRIVER if (value := values.get(name))}
    if values["sslmode"] in _MAY_BE_CLEAR and _is_remote(found):
        found["sslmode"] = "require"
    return found


def _is_remote(parameters: dict[str, str]) -> bool:
    """Whether any server is beyond loopback. An empty host, a path and `@NAME` are Unix sockets."""
    hosts, addresses = (parameters.get(name, "").split(",") for name in ("host", "hostaddr"))
    servers = (address or host for host, address in zip_longest(hosts, addresses, fillvalue=""))
    return any(one and one[0] not in "/@" and not is_loopback(one) for one in servers)


@contextlib.contextmanager
def _time_limit(cursor: Cursor) -> Iterator[None]:
    """Shut the socket down at the deadline. TCP's own timeouts do not detect a stopped server."""
    expired, ended = threading.Event(), threading.Event()
    copy = os.dup(cursor.connection.fileno())  # The driver closes its own after an error.

    def watch() -> None:
        while (left_s := cursor.deadline_s - time.monotonic()) > 0:
            if ended.wait(left_s):
                return
        expired.set()
        with contextlib.suppress(OSError), socket.socket(fileno=os.dup(copy)) as connected:
            connected.shutdown(socket.SHUT_RDWR)

    cursor.restart_time_limit()
    watcher = threading.Thread(target=watch)
    watcher.start()
    try:
        yield
    except psycopg.Error:
        if not expired.is_set():
            raise
        why = f"the server did not respond within {STATEMENT_S:g} s"
        do = "check the server, its synchronous standbys and the network"
        raise cannot_export(why, do, Unavailable) from None
    finally:
        ended.set()
        watcher.join()
        os.close(copy)


def _explained(error: psycopg.Error) -> QuorateError:
    why = " ".join((error.diag.message_primary or str(error)).split())
    if isinstance(error, psycopg.errors.ReadOnlySqlTransaction):
        return cannot_export(why, _USE_PRIMARY, Unavailable)
    if any(text in why for text in _IS_READ_ONLY):  # libpq has only seen the login's parameters.
        return cannot_export(why, f"{_USE_PRIMARY}; {_BEHIND_POOLER}", Unavailable)
    if any(text in why for text in _IS_WRITABLE):
        do = "the export cannot write to a standby; set target_session_attrs to read-write"
        return cannot_export(why, do, Unavailable)
    if _LACKS_TLS in why:
        do = "enable TLS on the server, or set sslmode=disable if the network is private"
        return cannot_export(why, do, Unavailable)
    if isinstance(error, _TEMPORARY) or type(error) is psycopg.DatabaseError:
        return cannot_export(why, _CHECK_SERVER, Unavailable)
    if isinstance(error, psycopg.errors.InsufficientPrivilege):
        do = "connect as the owner of the schema quorate, or as a user who may create it"
        return cannot_export(why, do, NotPermitted)
    if error.sqlstate is None:
        do = _CHECK_SERVER
    else:
        do = f"if another program has created or changed the tables, {START_OVER}"
    return cannot_export(why, do, StorageError)
