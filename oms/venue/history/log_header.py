"""The header of a saved or exported log: its length, its checksums and its description.

Every reader of a log file calls `read_header` first, so that none uses a damaged file. Saved logs
up to release 0.34.3 and raw exports up to 0.39.0 have no header. README.md has the layout.
"""

import os
import struct
from collections.abc import Iterable
from decimal import Decimal
from functools import partial
from pathlib import Path
from typing import BinaryIO, Final, NamedTuple
from zlib import crc32

import msgspec

from oms.errors import InvalidArgument
from oms.runtime.datafiles.limits import decode_json

MAGIC: Final = b"\x89QUOLOG\n"
VERSION: Final = 1
READ: Final = "docs/reference/saved-logs.md, Saved logs"
# The magic, the version, the lengths of the header and of the entries, and the entries' CRC-32.
_START: Final = struct.Struct("<8sIIQI")
_END: Final = struct.Struct("<I")  # The CRC-32 of the header up to here.
_ALIGNMENT: Final = 64  # The engine reads the entries in place, from a mapping of the file.
_HEADER_BYTES_MAX: Final = 1 << 24
_BLOCK_BYTES: Final = 1 << 18
_SAVE_AGAIN: Final = "use an intact copy of the file, or save or export the log again"


class ScaledUnits(msgspec.Struct, frozen=True, omit_defaults=True):
    """The decimal places of the engine's integers, for data that was scaled to fit the engine."""

    price_decimals: int
    quantity_decimals: int
    price_factor: int = 1  # Prices and money are multiplied by it before the point is placed.

    @property
    def money_decimals(self) -> int:
        return self.price_decimals + self.quantity_decimals

    def __str__(self) -> str:
        price = Decimal(f"{self.price_factor}e{-self.price_decimals}")
        quantity = Decimal(f"1e{-self.quantity_decimals}")
        return f"prices in units of {price:f} and quantities in units of {quantity:f}"


class SavedTerms(msgspec.Struct, frozen=True):
    """The stored form of `oms.lab.Terms`."""

    symbol: str
    tick: Decimal
    lot: Decimal
    multiplier: Decimal
    inverse: bool
    maker_fee: Decimal
    taker_fee: Decimal
    maker_bps: Decimal | None
    taker_bps: Decimal | None
    inferred: tuple[str, ...]
    currency: str


class Description(msgspec.Struct, frozen=True):
    """The facts about a market that its log entries do not contain."""

    time_zone: str = "UTC"
    units: ScaledUnits | None = None  # None: the usual units of a venue.
    terms: tuple[SavedTerms, ...] = ()


class Header(NamedTuple):
    """The header of a file. Its size is 0 if the file has none."""

    size: int = 0
    description: Description = Description()
    checksum: int = 0  # of the entries


def header_for(description: Description, parts: Iterable[bytes | bytearray | memoryview]) -> bytes:
    """The header of a file whose entries are the concatenated `parts`."""
    text, checksum, length = msgspec.json.encode(description), 0, 0
    text += b" " * (-(_START.size + len(text) + _END.size) % _ALIGNMENT)
    for part in parts:
        checksum = crc32(part, checksum)
        length += len(part)
    size = _START.size + len(text) + _END.size
    header = _START.pack(MAGIC, VERSION, size, length, checksum) + text
    return header + _END.pack(crc32(header))


def has_header(start: bytes) -> bool:
    """Whether a file that starts with these bytes has a header, even a truncated one."""
    return bool(start) and MAGIC.startswith(start[: len(MAGIC)])


def read_header(path: Path) -> Header:
    """Read the header, and verify the whole file with it. Raises: InvalidArgument, OSError."""
    with path.open("rb") as file:
        start = file.read(_START.size)
        if not has_header(start):
            return Header()
        header = _intact_header(path, file, start)
        _, version, size, entries_size, checksum = _START.unpack(start)
        if version != VERSION:
            why = f"the file has format version {version}, and this release reads version {VERSION}"
            raise unreadable(path, why, "use the release of Quorate that saved the log")
        _verify_entries(path, file, saved_size=size + entries_size, checksum=checksum)
    try:
        return Header(size, decode_json(header[_START.size :], Description), checksum)
    except ValueError as error:
        raise unreadable(path, f"the header is invalid: {error}") from error


def _intact_header(path: Path, file: BinaryIO, start: bytes) -> bytes:
    """The header without its checksum. Every version must keep its length and checksum in place."""
    size = _START.unpack(start)[2] if len(start) == _START.size else 0
    if _ALIGNMENT <= size <= _HEADER_BYTES_MAX:
        header = start + file.read(size - _START.size - _END.size)
        if file.read(_END.size) == _END.pack(crc32(header)):
            return header
    raise unreadable(path, "the header is truncated or damaged")


def _verify_entries(path: Path, file: BinaryIO, *, saved_size: int, checksum: int) -> None:
    size, found = os.fstat(file.fileno()).st_size, 0
    if size != saved_size:
        fault = "is truncated" if size < saved_size else "continues after the end of the log"
        why = f"the file {fault}: it has {size:,} bytes, but {saved_size:,} were saved"
        raise unreadable(path, why)
    for block in iter(partial(file.read, _BLOCK_BYTES), b""):
        found = crc32(block, found)
    if found != checksum:
        raise unreadable(path, "the file is damaged: its entries do not match their checksum")


def unreadable(path: Path, why: str, do: str = _SAVE_AGAIN) -> InvalidArgument:
    return InvalidArgument(what=f"cannot read the saved log {path}", why=why, do=do, read=READ)
