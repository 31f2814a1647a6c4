"""Reads the FIX fields that a venue has agreed on with its clients: `fix.toml` in its data folder.

Called at start. One file serves every gateway; one with mistakes is refused, with the reason.

    [fields]
    5001 = "DeskNote STRING"
    5002 = "Urgency CHAR A B"       # no other values
"""

import tomllib
from pathlib import Path
from typing import Final

import msgspec

from oms.config import read_utf8
from oms.errors import InvalidConfiguration
from oms.gateways.fix.dictionary import USER_TAGS_FROM
from oms.gateways.fix.inbound import read_number

FILE_NAME: Final = "fix.toml"
TYPES: Final = (
    "AMT", "BOOLEAN", "CHAR", "FLOAT", "INT", "MULTIPLEVALUESTRING", "PRICE", "QTY", "STRING",
    "UTCTIMESTAMP",
)  # fmt: skip


class _File(msgspec.Struct, forbid_unknown_fields=True):
    fields: dict[str, str] = {}


def read_own_fields(folder: Path) -> dict[str, str]:
    """Names and types of the fields, by tag; empty if there is no file. Raises: SettingsError."""
    path = folder / FILE_NAME
    if not path.exists():
        return {}
    try:
        fields = msgspec.convert(tomllib.loads(read_utf8(path)), _File).fields
        for tag, words in fields.items():
            _check_field(tag, words)
    except (OSError, ValueError, msgspec.ValidationError) as error:
        raise InvalidConfiguration(
            what=f"cannot load the user-defined FIX fields from {path}",
            why=str(error),
            do="correct the file and restart the gateway",
            read="docs/protocols/fix.md, User-defined fields",
        ) from error
    return fields


def _check_field(tag: str, words: str) -> None:
    if read_number(tag.encode()) < USER_TAGS_FROM:
        raise ValueError(
            f"{tag} is not a user-defined tag, which must be {USER_TAGS_FROM} or higher"
        )
    _, _, kind = words.partition(" ")
    kind = kind.partition(" ")[0]
    if kind not in TYPES:
        types = ", ".join(TYPES)
        raise ValueError(f'{tag} = "{words}" must be a name followed by one of the types {types}')
