"""The errors of the export to PostgreSQL. None of them contains the connection string."""

from typing import Final

from oms.errors import CommandRejected, QuorateError, StorageError

READ: Final = "docs/postgresql.md"
START_OVER: Final = "export to another database, or rename the schema quorate to start over"


class Unavailable(StorageError):
    """One of the two databases cannot be used now. A later attempt may succeed."""


class SchemaMissing(Unavailable):
    """The export's tables have disappeared or are incomplete, as they are during a restore."""


class NotPermitted(StorageError):
    """The PostgreSQL user lacks a privilege."""


def cannot_export(why: str, do: str, kind: type[QuorateError] = CommandRejected) -> QuorateError:
    return kind(what="cannot export to PostgreSQL", why=why, do=do, read=READ)
