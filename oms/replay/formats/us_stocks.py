"""Recognizes the data of US stocks by its exchange codes or its Databento publisher. Pure."""

from collections.abc import Collection
from typing import Final

FINRA: Final = "D"  # The consolidated tapes have this code for trades away from the exchanges.
_NAMES: Final = frozenset({
    "NYSE", "NASDAQ", "ARCA", "AMEX", "BATS", "EDGA", "EDGX", "IEX", "MEMX",
    "XNYS", "XNAS", "ARCX", "XASE", "IEXG",
})  # fmt: skip
_OTHER_REGIONS: Final = ("Africa/", "Asia/", "Australia/", "Europe/")
# The other IDs in Databento's list of publishers stand for futures, options, indexes and Japan.
_PUBLISHER_IDS: Final = frozenset(
    str(number)
    for first, last in ((2, 19), (38, 56), (59, 60), (62, 83), (86, 96), (107, 107), (111, 135))
    for number in range(first, last + 1)
)


def is_tape_code(exchange: str) -> bool:
    """Whether this could be an exchange's code on the consolidated tapes."""
    return len(exchange) == 1 and exchange.isalpha()


def are_consolidated(exchanges: Collection[str]) -> bool:
    """Whether trades with these exchanges come from the consolidated tapes."""
    has_tape_codes = FINRA in map(str.upper, exchanges) or all(map(is_tape_code, exchanges))
    return len(exchanges) > 1 and has_tape_codes


def may_be_us_stock(exchanges: Collection[str], time_zone: str) -> bool:
    """Other markets also have letters as codes, and BATS. Their zones need a clearer sign."""
    codes = {one.upper() for one in exchanges}
    is_clear = bool(codes & (_NAMES - {"BATS"})) or (FINRA in codes and len(codes) > 1)
    return is_clear or not time_zone.startswith(_OTHER_REGIONS)


def has_us_exchange(exchanges: Collection[str]) -> bool:
    return any(is_tape_code(one) or one.upper() in _NAMES for one in exchanges)


def is_us_publisher(publisher_id: str | None) -> bool:
    return publisher_id in _PUBLISHER_IDS
