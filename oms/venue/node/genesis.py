"""Reads the genesis file: the packed log entries that a new venue starts with.

Called at start while the engine is empty. The file is log entries (`records.pack_batch`) one behind
the other; each has its own length in its head. The leader proposes them in order; entries of an
unfinished genesis are the only ones in the log until it is complete.
"""

from pathlib import Path

from oms.bounds import BATCH_COMMANDS_MAX, BATCH_HEADER_BYTES, COMMAND_BYTES
from oms.errors import StorageError
from oms.messages.enums import CommandKind
from oms.messages.records import (
    BATCH_HEADER,
    BATCH_MARKER,
    BATCH_VERSION,
    RULES_KNOWN,
    RULES_OLDEST,
    pick,
)

_RULE_VERSION = pick(CommandKind.GENESIS, "rule_version")


def split_entries(data: bytes) -> list[bytes]:
    """Cut a genesis file into its entries. Raises: ValueError when it is not one."""
    entries: list[bytes] = []
    offset = 0
    while offset < len(data):
        if offset + BATCH_HEADER_BYTES > len(data):
            raise ValueError(f"the file is truncated at byte {offset}")
        marker, version, count, *_rest = BATCH_HEADER.unpack_from(data, offset)
        end = offset + BATCH_HEADER_BYTES + count * COMMAND_BYTES
        if (marker, version) != (BATCH_MARKER, BATCH_VERSION) or count > BATCH_COMMANDS_MAX:
            raise ValueError(f"invalid log entry at byte {offset}")
        if end > len(data):
            raise ValueError(f"the entry at byte {offset} is truncated")
        entries.append(data[offset:end])
        offset = end
    if not entries:
        raise ValueError("the file is empty")
    return entries


def load_entries(path: Path) -> list[bytes]:
    """Entries of the genesis file. Raises: SettingsError."""
    try:
        entries = split_entries(path.read_bytes())
        _check_rules(entries[0])
    except OSError as error:
        why = error.strerror or str(error)
    except ValueError as error:
        why = str(error)
    else:
        return entries
    raise StorageError(
        what=f"cannot read the genesis file {path}",
        why=why,
        do="create the venue again with `oms up --data DIR` in an empty directory",
        read="docs/trouble.md, Startup errors",
    )


def _check_rules(entry: bytes) -> None:
    """Raises: ValueError: no venue begins with it; SettingsError: this program lacks its rules."""
    if entry[BATCH_HEADER_BYTES : BATCH_HEADER_BYTES + 1] != bytes((CommandKind.GENESIS,)):
        raise ValueError("the first entry does not initialize a venue")
    (version,) = _RULE_VERSION.unpack_from(entry, BATCH_HEADER_BYTES)
    if not RULES_OLDEST <= version <= RULES_KNOWN:
        raise StorageError(
            what=f"the venue has rule version {version}",
            why=f"this release supports rule versions {RULES_OLDEST} to {RULES_KNOWN}",
            do="start the venue with the release that created it",
            read="docs/trouble.md, Startup errors",
        )
