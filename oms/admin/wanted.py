"""Selects the rows of the directory that an operation or query names. Pure."""

from collections.abc import Iterable, Iterator
from typing import Final

import msgspec

from oms.messages.directory_parts import NAMES_MAX, Also, RowSelection

# A field with one of these names selects its rows without further code.
_ACCOUNT_FIELDS: Final = ("account", "accounts", "source", "target", "to")
_USER_FIELDS: Final = ("user", "other")
_NAME_LENGTH_MAX: Final = 32
_ID_MAX: Final = 0xFFFF_FFFF
_NO_MORE: Final = Also(0)


def rows_named_by(
    definition: msgspec.Struct | None,
    *,
    symbols: Iterable[str | None] = (),
    participants: Iterable[str | None] = (),
    accounts: Iterable[str | None] = (),
    users: Iterable[str | None] = (),
    sessions: Iterable[str | None] = (),
    also: Also = _NO_MORE,
) -> RowSelection | None:
    """Select what the usual fields and the arguments name, with the sessions of the users.

    A participant or a session can also be given by its number. The result is None, which stands for
    the whole directory, if one request cannot hold all names.
    """
    participants, sessions = list(participants), list(sessions)
    tables = (
        _names([*symbols, *_values(definition, ["symbol"])]),
        _names(participants),
        _names([*accounts, *_values(definition, _ACCOUNT_FIELDS)]),
        _names([*users, *_values(definition, _USER_FIELDS)]),
        _names(sessions),
    )
    if any(len(names) > NAMES_MAX for names in tables):
        return None
    return RowSelection(
        participant_ids=_numbers(participants),
        session_ids=_numbers(sessions),
        symbols=tables[0],
        participant_names=tables[1],
        account_names=tables[2],
        user_names=tables[3],
        session_names=tables[4],
        also=int(also | Also.SESSIONS),
    )


def with_user(wanted: RowSelection | None, user_id: int) -> RowSelection | None:
    """Add a user and the user's sessions to a selection."""
    if wanted is None:
        return None
    also = int(wanted.also | Also.SESSIONS)
    return msgspec.structs.replace(wanted, user_ids=(*wanted.user_ids, user_id), also=also)


def _values(definition: msgspec.Struct | None, fields: Iterable[str]) -> Iterator[str]:
    for field in fields:
        value = getattr(definition, field, None)
        if isinstance(value, str):
            yield value
        elif isinstance(value, list):
            yield from value


def _names(texts: Iterable[str | None]) -> tuple[str, ...]:
    """Leave out what cannot be a name, because a request might not be able to encode it."""
    capitals = dict.fromkeys(text.upper() for text in texts if text)
    return tuple(name for name in capitals if name.isascii() and len(name) <= _NAME_LENGTH_MAX)


def _numbers(texts: Iterable[str | None]) -> tuple[int, ...]:
    numbers = (int(name) for name in _names(texts) if name.isdigit())
    return tuple(number for number in numbers if number <= _ID_MAX)
