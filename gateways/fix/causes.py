"""The exact causes for which a quantity, price or expiry of a request is invalid.

`request_terms.py` finds a cause, and `objections.py` stores it in the command's echo text. Pure.
The echo text, which the engine repeats in its events, has little room. The log therefore has a
short code, from which Text (58) is generated for each sending. A released code or sentence must
never change.
"""

from enum import Enum
from typing import Final

# This byte begins an encoded `Cause`. No rejection note in plain text begins with it.
CAUSE_MARK: Final = b"\x02"


class Cause(Enum):
    """What is wrong with a field. The value is the code in the log."""

    MISSING = b"M"
    ZERO = b"Z"
    NEGATIVE = b"N"
    TOO_PRECISE = b"P"
    TOO_LARGE = b"G"
    TOO_LATE = b"L"
    PAST_DATE = b"D"

    def of(self, tag: bytes, limit: bytes = b"") -> bytes:
        """Return the short code that the log stores for this cause, the field's tag and a limit."""
        return (b"%b%b%b %b" % (CAUSE_MARK, self.value, tag, limit)).rstrip()


_SENTENCES: Final = {
    Cause.MISSING: "{field} is required",
    Cause.ZERO: "{field} must be greater than 0",
    Cause.NEGATIVE: "{field} must not be negative",
    Cause.TOO_PRECISE: "{field} has too many decimal places: maximum {limit}",
    Cause.TOO_LARGE: "{field} is out of range: maximum {limit}",
    Cause.TOO_LATE: "{field} is too late: use a date before 21160220",
    Cause.PAST_DATE: "{field} is before the current trading date",
}
_FIELDS: Final = {
    "38": "OrderQty",
    "44": "Price",
    "99": "StopPx",
    "110": "MinQty",
    "111": "MaxFloor",
    "126": "ExpireTime",
    "211": "the offset",  # The versions of FIX have different names for this field.
    "432": "ExpireDate",
    "1138": "DisplayQty",
}


def sentence_of(encoded: bytes) -> str:
    """Return the sentence for Text (58) that belongs to a code from `Cause.of`."""
    tag, _, limit = encoded[2:].decode().partition(" ")
    return _SENTENCES[Cause(encoded[1:2])].format(field=f"{_FIELDS[tag]} ({tag})", limit=limit)
