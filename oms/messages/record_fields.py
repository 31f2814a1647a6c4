"""Shows command records as names and values, for people who read the log.

Called by `oms log inspect` and `export`. Pure. Promises: any 128 bytes have an answer (an unknown
kind is shown as bytes); fields that are 0 or empty are left out; a password's salt and hash are
never shown. Only for display: the engine reads the layouts itself.
"""

import struct
from collections import Counter
from collections.abc import Callable
from functools import cache, lru_cache
from itertools import compress
from typing import Any, Final, NamedTuple

import msgspec

from oms.bounds import BATCH_HEADER_BYTES, COMMAND_BYTES
from oms.messages import records as r
from oms.messages import trails, words
from oms.messages.enums import CommandKind, LaterKind, NameRole, Protocol
from oms.messages.reasons import RejectReason

Value = int | str
# A converter takes a number other than 0, or bytes. It returns "" to omit the field.
_Converter = Callable[[Any], Value]  # type: ignore[explicit-any]  # `struct` has no types.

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
_PRINTABLE: Final = {code: chr(code) for code in range(0x21, 0x7F)}


class CommandText(msgspec.Struct, frozen=True, gc=False):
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
    kinds = Counter(batch[BATCH_HEADER_BYTES::COMMAND_BYTES])
    return BatchText(timestamp_ns, count, {_kind_name(kind): n for kind, n in kinds.items()})


def batch_commands(batch: bytes) -> list[CommandText]:
    """Raises: ValueError when it is no log entry."""
    _read_header(batch)
    return [
        command_fields(batch[offset : offset + COMMAND_BYTES])
        for offset in range(BATCH_HEADER_BYTES, len(batch), COMMAND_BYTES)
    ]


def command_fields(record: bytes) -> CommandText:
    """One command record as text; prices and money in 10^-4 units, as in the log."""
    reader = _reader_of(record[0])
    if reader is None:
        return CommandText(_kind_name(record[0]), {"bytes": record.hex()})
    name, layout, shown_as = reader
    values = layout.unpack(record)
    fields = {
        key: text
        for (key, convert), value in compress(zip(shown_as, values, strict=False), values)
        if (text := value if convert is None else convert(value))
    }
    if "trail" in fields and (percent := trails.percent_of(int(fields["trail"]))):
        fields = dict(
            ("trail_percent", percent) if item[0] == "trail" else item for item in fields.items()
        )
    if len(values) > len(shown_as) and (rows := _rows(values[len(shown_as) :])):
        fields["rows"] = rows
    return CommandText(name, fields)


class _Reader(NamedTuple):
    """How one kind of command is shown."""

    name: str
    layout: struct.Struct
    # Each value has a key, and a converter unless it is shown as a number. Tick rows follow them.
    shown_as: tuple[tuple[str, _Converter | None], ...]


@cache
def _reader_of(kind: int) -> _Reader | None:
    if kind not in r.LAYOUTS:
        return None
    codes = {key: code for key, (_, code) in r.LAYOUTS[kind].items() if key not in _UNSAID}
    shown_as = ((key, _converter(key, code)) for key, code in codes.items() if key != "rows")
    return _Reader(_kind_name(kind), r.pick(kind, *codes), tuple(shown_as))


def _converter(key: str, code: str) -> _Converter | None:
    """`code` is the field's format in `struct`."""
    is_text = code.endswith("s")
    if key in _HIDDEN:
        return lambda value: "" if is_text and not words.text(value) else "(hidden)"
    if is_text:
        return words.text
    if key == "cluster_id":
        return "{:016x}".format
    known = _PRINTABLE if key in _CHARACTERS else _WORDS.get(key)
    if known is None:
        return None

    @lru_cache(maxsize=256)
    def word(value: int) -> Value:
        return known.get(value, value)

    return word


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
    if number not in r.LAYOUTS:
        return f"KIND_{number}"
    return (LaterKind if number in set(LaterKind) else CommandKind)(number).name
