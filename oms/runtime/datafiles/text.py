"""Finds the encoding of delimited text, and splits a line into its cells.

Called by the readers of recordings, candles and traders. Pure. Each line is split separately, so
that a quote that is never closed cannot hide the following lines.
"""

import csv
from operator import itemgetter
from typing import Final

lazy import charset_normalizer

from oms.runtime.datafiles.limits import CELLS_MAX

DELIMITERS: Final = ",;\t|"
SEPARATORS: Final = (*DELIMITERS, " ")  # A space also separates the words of a title.
# Without this table, the library takes Windows-1252 for other code pages. Each value has a rank,
# which decides between the encodings that fit, and the codec to use. ASCII can be the beginning of
# UTF-8. Latin-1 also fits a title with one of the five bytes that Windows-1252 lacks.
_ENCODINGS: Final = {
    "ascii": (0, "utf_8_sig"),
    "utf_8": (0, "utf_8_sig"),
    "cp1252": (1, "cp1252"),
    "latin_1": (1, "cp1252"),
    "utf_16": (2, "utf_16"),
    "utf_16_le": (2, "utf_16_le"),
    "utf_16_be": (2, "utf_16_be"),
    "utf_32": (2, "utf_32"),
}
# The library's default suits prose. It rejects short tables with accents or currency signs.
_MESS_MAX: Final = 3.0
_CODE_UNIT_BYTES_MAX: Final = 4


def encoding_of(data: bytes) -> str | None:
    """Return the encoding of complete characters, or None if the bytes are not text."""
    fits = charset_normalizer.from_bytes(data, cp_isolation=[*_ENCODINGS], threshold=_MESS_MAX)
    ranked = [_ENCODINGS[one.encoding] for one in fits]
    return min(ranked, key=itemgetter(0))[1] if ranked else None


def complete_characters(head: bytes) -> bytes:
    """Shorten the beginning of a stream, so that it ends between characters in every encoding.

    Two ASCII bytes end a character of UTF-8, and are not a surrogate of UTF-16.
    """
    end = len(head) - len(head) % _CODE_UNIT_BYTES_MAX
    while end and not head[end - 2 : end].isascii():
        end -= _CODE_UNIT_BYTES_MAX
    return head[:end]


def cells_of(line: str, separator: str) -> list[str]:
    """The cells of a line without quotes; an empty line has none."""
    if len(line) >= CELLS_MAX and line.count(separator) >= CELLS_MAX:
        return [line]  # It is no row of a table, and examining its cells would take seconds.
    try:
        rows = csv.reader([line], delimiter=separator, skipinitialspace=separator != " ")
        cells = next(rows, [])
    except csv.Error:  # a cell of more than 128 KiB
        return [line]
    return cells if any(cell.strip() for cell in cells) else []
