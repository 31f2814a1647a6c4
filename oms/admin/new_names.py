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


def check_new_name(kind: str, name: str, existing: Iterable[str], field: str) -> tuple[str, ...]:
    """Return a note if an existing name differs only in case. Raises: InvalidField."""
    what, known = f"cannot add the {kind}", [one.strip(BLANKS) for one in existing]
    if meaning := _RESERVED.get(kind, {}).get(name):
        why = f"{name!r} is a reserved word, which stands for {meaning} in other operations"
        raise wrong(what, why, field)
    if kind in _IN_URLS and name in {".", ".."}:
        raise wrong(what, f"{name!r} cannot be used in a URL", field)
    if name and name in known:
        raise wrong(what, f"{kind} {name} already exists", field)
    return tuple(
        f"names are case-sensitive, so {kind} {name} is not the existing {kind} {other}"
        for other in known
        if name and other.upper() == name.upper()
    )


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
