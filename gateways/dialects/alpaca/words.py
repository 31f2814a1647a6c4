"""The words, IDs and times of Alpaca's dialect.

All files of that dialect use this module, which is pure. A test checks that every order type, time
in force and status of the venue has a word.
"""

from enum import IntEnum
from typing import Final
from uuid import UUID

from oms.gateways.api.schema.problems import Refusal
from oms.gateways.api.schema.text import read_time
from oms.gateways.dialects.table import read_words

WORDS: Final = read_words("alpaca")
_NUMBER_BITS: Final = 64
_KIND_BITS: Final = 8
_MICROSECONDS: Final = len("2026-03-02T09:30:00.123456")


class IdKind(IntEnum):
    """What a UUID identifies."""

    ORDER = 1
    ASSET = 2
    ACCOUNT = 3
    EXECUTION = 4
    FEE = 5
    MOVEMENT = 6


def uuid_of(kind: int, number: int) -> str:
    """The UUID for one of the venue's numbers."""
    digits = f"{kind << _NUMBER_BITS | number:032x}"
    return f"{digits[:8]}-{digits[8:12]}-{digits[12:16]}-{digits[16:20]}-{digits[20:]}"


def order_uuid(order_id: str, revision: int) -> str:
    """The ID of an order after so many replaces."""
    return uuid_of(revision << _KIND_BITS | IdKind.ORDER, int(order_id))


def read_order_uuid(text: str) -> tuple[str, int]:
    """The venue's order ID and the revision in an order's UUID. Raises: Refusal."""
    try:
        head, order_id = divmod(UUID(text).int, 1 << _NUMBER_BITS)
    except ValueError:
        head = order_id = 0
    revision, kind = divmod(head, 1 << _KIND_BITS)
    if kind != IdKind.ORDER:
        raise Refusal("NOT_FOUND", f"{text!r} is not a valid order ID")
    return str(order_id), revision


def execution_number(exec_id: str) -> int:
    return int(exec_id.replace("-", ""))


def account_uuid(account_id: int) -> str:
    return uuid_of(IdKind.ACCOUNT, account_id)


def asset_id(symbol: str) -> str:
    return uuid_of(IdKind.ASSET, int.from_bytes(symbol.encode()))


def symbol_of_asset(text: str) -> str:
    """Return the symbol that has this asset ID, or the text itself if it is no asset ID."""
    try:
        number = UUID(text).int % (1 << _NUMBER_BITS)
        symbol = number.to_bytes((number.bit_length() + 7) // 8).decode()
    except ValueError:
        return text
    return symbol if asset_id(symbol) == text else text


def in_microseconds(time: str) -> str:
    """Shorten a time of the REST API, so that an SDK can send it back exactly as a list's bound."""
    return time[:_MICROSECONDS] + "Z"


def is_between(time: str, after_ns: int | None, until_ns: int | None) -> bool:
    """Whether a time, as the client sees it, lies strictly between the bounds that are given."""
    if after_ns is None and until_ns is None:
        return True
    time_ns = read_time(in_microseconds(time)) or 0
    return (after_ns is None or time_ns > after_ns) and (until_ns is None or time_ns < until_ns)
