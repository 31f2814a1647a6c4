"""Limits the size, nesting and line length of the files that users supply.

Every reader of such a file calls this module, so that a wrong file is rejected before it
fills the memory or the stack. Reading stops soon after a limit. The caller adds the file's name to
the error (docs/reference/file-limits.md).
"""

import io
from collections.abc import Callable
from pathlib import Path
from typing import IO, Final

import msgspec

DOCUMENT_BYTES_MAX: Final = 64 << 20  # A document is a file that is parsed at once.
LOADED_BYTES_MAX: Final = 1 << 30  # This limits binary data that must be in memory at once.
NESTING_MAX: Final = 16
LINE_CHARACTERS_MAX: Final = 1 << 22
CELLS_MAX: Final = 1 << 16  # A spreadsheet has at most 16,384 columns.
_PART_BYTES: Final = 1 << 16
_TOO_DEEP: Final = f"tables and arrays are nested more than {NESTING_MAX} levels deep"


class BeyondLimit(ValueError):
    """A file exceeds a limit. The message names the limit."""


def read_document(path: Path) -> bytes:
    """Raises: BeyondLimit, OSError."""
    with path.open("rb") as file:
        return read_limited(file, DOCUMENT_BYTES_MAX)


def read_limited(file: IO[bytes], bytes_max: int) -> bytes:
    """Read the rest of a file. Raises: BeyondLimit, OSError."""
    content = io.BytesIO()
    while part := file.read(_PART_BYTES):
        content.write(part)
        check_size(content.tell(), bytes_max)
    return content.getvalue()


def check_size(size: int, bytes_max: int, what: str = "the file") -> None:
    """Raises: BeyondLimit."""
    if size > bytes_max:
        raise BeyondLimit(f"{what} is larger than the limit of {bytes_max >> 20:,} MiB")


def read_line(file: IO[str], number: int, *, characters_read: int = 0) -> str:
    """Read the rest of the line with this number. Raises: BeyondLimit, OSError."""
    rest = file.readline(LINE_CHARACTERS_MAX + 1)
    check_line(characters_read + len(rest) - rest.endswith("\n"), number)
    return rest


def check_line(characters: int, number: int) -> None:
    """Raises: BeyondLimit."""
    if characters > LINE_CHARACTERS_MAX:
        raise BeyondLimit(
            f"line {number:,} is longer than the limit of {LINE_CHARACTERS_MAX:,} characters"
        )


def decode_json[T](content: bytes, kind: type[T]) -> T:
    """Raises: ValueError, which is a BeyondLimit or a msgspec.DecodeError for valid UTF-8."""
    parse_nested(msgspec.json.decode, content)  # A typed decoder would skip unknown fields.
    return msgspec.json.decode(content, type=kind)


def parse_nested[S, T](parse: Callable[[S], T], source: S) -> T:
    """Call a recursive parser. Raises: BeyondLimit, and the parser's other errors."""
    try:
        document = parse(source)
    except RecursionError:
        raise BeyondLimit(_TOO_DEEP) from None
    if _is_deeper(document, NESTING_MAX):
        raise BeyondLimit(_TOO_DEEP)
    return document


def _is_deeper(value: object, levels: int) -> bool:
    if isinstance(value, dict):
        value = list(value.values())
    return isinstance(value, list) and (
        levels < 0 or any(_is_deeper(one, levels - 1) for one in value)
    )
