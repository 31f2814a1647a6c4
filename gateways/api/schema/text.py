"""Reads and writes the API's values as text: exact decimals, and times to the nanosecond.

Called by the gateways of the API. Pure. Promises: text is read exactly as written, or refused.
"""

import re
from functools import lru_cache
from typing import Final

from oms.wire import fix_values

NS: Final = 1_000_000_000
AMOUNTS_KEPT: Final = 4_096  # in each cache: prices, quantities and times come again and again
TIME: Final = r"^[0-9]{4}-[0-9][0-9]-[0-9][0-9]T[0-9][0-9]:[0-9][0-9]:[0-9][0-9](\.[0-9]{1,9})?Z$"
_NS_DIGITS: Final = 9
_TIME: Final = re.compile(TIME)


@lru_cache(maxsize=AMOUNTS_KEPT)
def read_decimal(text: str, scale: int) -> int | None:
    """A decimal in units of 10^-scale; None if it has more digits than that."""
    return fix_values.read_decimal(text.encode(), scale)


@lru_cache(maxsize=AMOUNTS_KEPT)
def write_decimal(units: int, scale: int) -> str:
    return fix_values.write_decimal(units, scale).decode()


@lru_cache(maxsize=AMOUNTS_KEPT)
def read_time(text: str) -> int | None:
    """RFC 3339 in UTC, as in 2026-12-21T02:03:04.5Z; None if the text is something else."""
    if _TIME.fullmatch(text) is None:
        return None
    second, _, fraction = text.removesuffix("Z").partition(".")
    second_ns = _read_second(second)
    return None if second_ns is None else second_ns + int(fraction.ljust(_NS_DIGITS, "0"))


@lru_cache(maxsize=64)
def _read_second(text: str) -> int | None:
    """Cached, because most times are of the last seconds."""
    return fix_values.read_time(text.replace("-", "").replace("T", "-").encode())


@lru_cache(maxsize=AMOUNTS_KEPT)
def write_time(time_ns: int) -> str:
    """RFC 3339 in UTC, with nanoseconds."""
    second, rest = divmod(time_ns, NS)
    return f"{_write_second(second)}.{str(rest).zfill(_NS_DIGITS)}Z"


@lru_cache(maxsize=64)
def _write_second(second: int) -> str:
    """Cached, because most times are of the last seconds."""
    text = fix_values.write_time(second * NS, 0).decode()
    return f"{text[:4]}-{text[4:6]}-{text[6:8]}T{text[9:]}"
