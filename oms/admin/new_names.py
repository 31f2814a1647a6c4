"""Checks or chooses the name of something that an operation adds. Pure.

A configuration may still have a name that is reserved here, so that existing files remain valid.
"""

import itertools
import re
import string
from collections.abc import Container, Iterable, Iterator
from typing import Final

from oms.admin.invalid import wrong
from oms.admin.names import BLANKS
from oms.bounds import FIRM_BYTES
from oms.config import VenueConfig, refused_config
from oms.messages.views import FirmView

ALL: Final = "all"
DEFAULT: Final = "default"
VENUE: Final = "venue"
_RESERVED: Final = {
    "instrument": {ALL: "every instrument"},
    "account": {DEFAULT: "the default limits", VENUE: "the whole venue"},
    "user": {DEFAULT.upper(): "the default limits"},
}
_LIKELY_ACCOUNTS: Final = 10
_IN_URLS: Final = ("instrument", "account")
# A spreadsheet converts a month with a number, such as MAR2, to a date.
LIKE_A_DATE: Final = re.compile(
    r"(JAN|FEB|MAR|MRZ|APR|MAY|MAI|JUN|JUL|AUG|SEP|OCT|OKT|NOV|DEC|DEZ)[A-Z]*\W*\d"
)


def check_new_name(kind: str, name: str, existing: Iterable[str], field: str) -> None:
    """Reject a name that is reserved, or exists in any letter case. Raises: InvalidField."""
    what, known = f"cannot add the {kind}", [one.strip(BLANKS) for one in existing]
    if meaning := _RESERVED.get(kind, {}).get(name):
        why = f"{name!r} is a reserved word, which stands for {meaning} in other operations"
        raise wrong(what, why, field)
    if kind in _IN_URLS and name in {".", ".."}:
        raise wrong(what, f"{name!r} cannot be used in a URL", field)
    if name and name in known:
        raise wrong(what, f"{kind} {name} already exists", field)
    for other in known:
        if name and other.upper() == name.upper():
            raise wrong(what, _only_in_case(kind, name, other), field)


def check_configured_names(config: VenueConfig) -> None:
    """Reject a new venue's names that differ only in letter case. Raises: SettingsError."""
    tables = {
        "instrument": [[one.symbol] for one in config.instruments],
        "participant": [[name] for name in config.participants],
        "account": [[one.firm, one.name] for one in config.accounts],
        "tick table": [[one.name] for one in config.tick_tables],
        "FIX session": [[one.name] for one in config.fix.sessions],
    }
    for kind, rows in tables.items():
        earlier: dict[str, str] = {}
        for names in rows:
            for name in names:
                if (other := earlier.get(name.upper(), name)) != name:
                    raise refused_config(_only_in_case(kind, name, other))
            earlier |= {name.upper(): name for name in names}


def _only_in_case(kind: str, name: str, other: str) -> str:
    return f"{name} differs from the {kind} {other} only in letter case"


def account_names(accounts: Iterable[FirmView]) -> set[str]:
    """Return the accounts' codes and longer names, in capital letters."""
    return {text.strip(BLANKS).upper() for one in accounts for text in (one.firm, one.name)}


def default_account_name(user: str, taken: Container[str]) -> str:
    """Return the first name for a user's account that is not taken."""
    return next(name for name in _default_accounts(user) if name not in taken)


def likely_accounts(user: str) -> list[str]:
    """Return the names that `default_account_name` tries first."""
    return list(itertools.islice(_default_accounts(user), _LIKELY_ACCOUNTS))


def _default_accounts(user: str) -> Iterator[str]:
    return itertools.chain(preferred_accounts(user), numbered_accounts(user))


def preferred_accounts(user: str) -> list[str]:
    """Return the name's beginning, and then a form that keeps its number: STUD and ST07."""
    stem = user.upper()[:FIRM_BYTES].rstrip()
    digits = user[len(user.rstrip(string.digits)) :][1 - FIRM_BYTES :]
    if not digits or len(user) <= FIRM_BYTES:
        return [stem]
    name = stem[: FIRM_BYTES - len(digits)] + digits
    return [stem, f"{stem[:2]}0{digits}" if LIKE_A_DATE.match(name) else name]


def numbered_accounts(user: str) -> Iterator[str]:
    """Yield more names than a venue has accounts: NOR2 to NOR9, NO10, N100, then AAAA."""
    stem = user.upper()[:FIRM_BYTES].rstrip()
    for number in map(str, range(2, 10 ** (FIRM_BYTES - 1))):
        name = stem[: FIRM_BYTES - len(number)] + number
        if not LIKE_A_DATE.match(name):
            yield name
    yield from map("".join, itertools.product(string.ascii_uppercase, repeat=FIRM_BYTES))
