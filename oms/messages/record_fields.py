"""Shows command records as names and values, for people who read the log.

Called by `oms log inspect` and `export`. Pure. Promises: any 128 bytes have an answer (an unknown
kind is shown as bytes); fields that are 0 or empty are left out; a password's salt and hash are
never shown. Only for display: the engine reads the layouts itself.
"""

import struct
from typing import Final

import msgspec

from oms.bounds import BATCH_HEADER_BYTES, COMMAND_BYTES
from oms.messages import records as r
from oms.messages import trails, words
from oms.messages.enums import CommandKind, LaterKind, NameRole, Protocol
from oms.messages.reasons import RejectReason

Value = int | str

# By kind: the names of a record's fields, and a struct that reads them. A tick table's rows follow.
_READERS: Final = {
    kind: (tuple(name for name in places if name != "rows"), r.pick(kind))
    for kind, places in r.LAYOUTS.items()
}
_WORDS: Final = {
    "side": words.SIDES,
    "ord_type": words.ORD_TYPES,
    "time_in_force": words.TIMES_IN_FORCE,
    "phase": words.PHASES,
    "protocol": words.Words(Protocol),
    "refuse_reason": words.Words(RejectReason),
    "role": words.Words(NameRole),
}
_CHARACTERS: Final = frozenset({"display", "capacity", "iso", "cross_type", "msg_type"})
_HIDDEN: Final = frozenset({"salt", "key_hash", "verifier"})
_UNSAID: Final = frozenset({"kind", "row_count"})
_PRINTABLE: Final = range(0x21, 0x7F)


class CommandText(msgspec.Struct, frozen=True):
    """One command of an entry, as text."""

    kind: str
    fields: dict[str, Value]


class BatchText(msgspec.Struct, frozen=True):
    """A log entry's header, and how many commands of each kind it holds."""

    timestamp_ns: int
    command_count: int
    kinds: dict[str, int]


def is_batch(batch: bytes) -> bool:
    """Whether this is a log entry of this format; the engine skips others."""
    try:
        _read_header(batch)
    except ValueError:
        return False
    return True


def batch_summary(batch: bytes) -> BatchText:
    """An entry's time and kinds of commands. Raises: ValueError when it is no such entry."""
    count, timestamp_ns = _read_header(batch)
    kinds: dict[str, int] = {}
    for offset in range(BATCH_HEADER_BYTES, len(batch), COMMAND_BYTES):
        name = _kind_name(batch[offset])
        kinds[name] = kinds.get(name, 0) + 1
    return BatchText(timestamp_ns, count, kinds)


def batch_commands(batch: bytes) -> list[CommandText]:
    """Raises: ValueError when it is no log entry."""
    _read_header(batch)
    return [
        command_fields(batch[offset : offset + COMMAND_BYTES])
        for offset in range(BATCH_HEADER_BYTES, len(batch), COMMAND_BYTES)
    ]


def command_fields(record: bytes) -> CommandText:
    """One command record as text; prices and money in 10^-4 units, as in the log."""
    name = _kind_name(record[0])
    if record[0] not in _READERS:
        return CommandText(name, {"bytes": record.hex()})
    names, reader = _READERS[record[0]]
    values = reader.unpack(record)
    fields: dict[str, Value] = {}
    for key, value in zip(names, values, strict=False):
        if key == "trail" and (percent := trails.percent_of(value)):
            fields["trail_percent"] = percent
        elif key not in _UNSAID and (value.strip(b"\0 ") if isinstance(value, bytes) else value):
            fields[key] = _value_text(key, value)
    if record[0] == CommandKind.SET_TICKS and (rows := _rows(values[len(names) :])):
        fields["rows"] = rows
    return CommandText(name, fields)


def _rows(values: tuple[int, ...]) -> str:
    """Tick rows as text, without the empty ones at the end; the first one's price may be 0."""
    pairs = zip(values[0::2], values[1::2], strict=True)
    return ", ".join(f"{price}:{tick}" for price, tick in pairs if price or tick)


def _read_header(batch: bytes) -> tuple[int, int]:
    """Check a batch's marker and length. Returns its count of records and its time."""
    try:
        marker, version, count, _, timestamp_ns, *_rest = r.BATCH_HEADER.unpack_from(batch)
    except struct.error as error:
        raise ValueError(f"{len(batch)} bytes are shorter than a header") from error
    if (marker, version) != (r.BATCH_MARKER, r.BATCH_VERSION):
        raise ValueError(f"not a Quorate log entry: marker {marker:#x}, version {version}")
    if len(batch) != BATCH_HEADER_BYTES + count * COMMAND_BYTES:
        raise ValueError(f"{len(batch)} bytes is the wrong size for {count} commands")
    return count, timestamp_ns


def _kind_name(number: int) -> str:
    if number not in _READERS:
        return f"KIND_{number}"
    return (LaterKind if number in set(LaterKind) else CommandKind)(number).name


def _value_text(key: str, value: int | bytes) -> Value:
    if key in _HIDDEN:
        return "(hidden)"
    if isinstance(value, bytes):
        return words.text(value)
    if key in _CHARACTERS and value in _PRINTABLE:
        return chr(value)
    if key == "cluster_id":
        return f"{value:016x}"
    return _WORDS[key].get(value, value) if key in _WORDS else value
