"""Checks the name of something that an operation adds. Pure.

A configuration may still have a name that is reserved here, so that existing files remain valid.
"""

from collections.abc import Iterable
from typing import Final

from oms.admin.invalid import wrong
from oms.admin.names import BLANKS

ALL: Final = "all"
DEFAULT: Final = "default"
VENUE: Final = "venue"
_RESERVED: Final = {
    "instrument": {ALL: "every instrument"},
    "account": {DEFAULT: "the default limits", VENUE: "the whole venue"},
    "user": {DEFAULT.upper(): "the default limits"},
}
_IN_URLS: Final = ("instrument", "account")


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
