"""The names by which commands, the administration API and the configuration select a FIX version.

Called wherever a user names a version. Pure.
"""

from typing import Final

from oms.messages.enums import FixVersion

VERSION_NAMES: Final = {
    "4.4": FixVersion.FIX44,
    "4.2": FixVersion.FIX42,
    "5.0SP2": FixVersion.FIX50SP2,
    "either": FixVersion.EITHER,
}
_SPELLINGS: Final = {name.lower(): version for name, version in VERSION_NAMES.items()} | {
    "fixt.1.1": FixVersion.FIX50SP2
}


def parse_version(text: str) -> FixVersion | None:
    """Return the version with this name or BeginString, or None. "FIX." may precede a name."""
    return _SPELLINGS.get(text.lower().removeprefix("fix."))
