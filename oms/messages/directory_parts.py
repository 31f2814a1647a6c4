"""Selects rows of the directory, so that a request's cost depends only on its result. Pure.

A part is a `Directory` with all settings, but only some rows of the five large tables. Its rows are
sorted by ID, but a row's ID does not give its position. `select` defines the selection. The
compiled engine has its own implementation, which does not build the other rows.
"""

from bisect import bisect_left
from collections.abc import Iterable, Sequence
from enum import IntFlag
from operator import attrgetter
from typing import Annotated, Final

import msgspec

from oms.messages.signed import U32
from oms.messages.views import (
    Directory,
    FirmView,
    InstrumentView,
    ParticipantView,
    RowCounts,
    SessionView,
    UserView,
)

# The maximum number of names per table in one selection. Each name costs the node one scan of a
# table.
NAMES_MAX: Final = 64

_Names = Annotated[tuple[str, ...], msgspec.Meta(max_length=NAMES_MAX)]


class Also(IntFlag):
    """Flags that add related rows to a selection of directory rows.

    The flags apply in this order, each to the rows selected so far.
    """

    ALL_INSTRUMENTS = 1 << 0
    ALL_PARTICIPANTS = 1 << 1
    ALL_ACCOUNTS = 1 << 2
    ALL_USERS = 1 << 3
    ALL_SESSIONS = 1 << 4
    # Adds the accounts that have a position, even a flat one, in the selected instruments.
    HOLDERS = 1 << 5
    # Adds the instruments that are delisted, split or traded in fractions.
    UNUSUAL_INSTRUMENTS = 1 << 6
    MEMBERS = 1 << 7  # Adds the accounts and users of the selected participants.
    # Adds the users with a grant on the selected accounts. Account 0 stands for the venue.
    GRANTEES = 1 << 8
    ACTIVE_SESSIONS = 1 << 9  # Adds the sessions that have open orders.
    OWNERS = 1 << 10  # Adds the users of the selected sessions.
    SESSIONS = 1 << 11  # Adds the sessions of the selected users.
    # Adds the accounts granted to the selected users, and the selected sessions' default accounts.
    ACCOUNTS = 1 << 12
    PARTICIPANTS = 1 << 13  # Adds the participants of the selected accounts and users.
    FIRST_SESSIONS = 1 << 14  # Adds the first session of each protocol.


class RowSelection(msgspec.Struct, frozen=True, array_like=True):
    """The rows of the directory that a reader requests. An unknown ID or name selects nothing.

    Names are compared without surrounding blanks, and without the case of ASCII letters. A name
    selects every row that matches it, and a blank name selects none.
    """

    instrument_ids: tuple[U32, ...] = ()
    participant_ids: tuple[U32, ...] = ()
    account_ids: tuple[U32, ...] = ()
    user_ids: tuple[U32, ...] = ()
    session_ids: tuple[U32, ...] = ()
    symbols: _Names = ()
    participant_names: _Names = ()
    account_names: _Names = ()  # Each name can match an account's short code or its longer name.
    user_names: _Names = ()
    session_names: _Names = ()
    # Selects the users who have a credential with one of these verifiers (hashes or public keys).
    verifiers: Annotated[tuple[bytes, ...], msgspec.Meta(max_length=NAMES_MAX)] = ()
    also: U32 = 0  # The `Also` flags, which add related rows to the selection.


SETTINGS: Final = RowSelection()  # Selects only the venue's settings, and no rows.


def counts_of(directory: Directory) -> RowCounts:
    """Return the venue's total number of rows in each table, even if `directory` is partial."""
    return directory.counts or RowCounts(
        len(directory.instruments),
        len(directory.participants),
        len(directory.accounts),
        len(directory.users),
        len(directory.sessions),
    )


def instrument_in(directory: Directory, instrument_id: int) -> InstrumentView | None:
    return _row_in(directory.instruments, "instrument_id", instrument_id)


def participant_in(directory: Directory, participant_id: int) -> ParticipantView | None:
    return _row_in(directory.participants, "participant_id", participant_id)


def account_in(directory: Directory, account_id: int) -> FirmView | None:
    return _row_in(directory.accounts, "account_id", account_id)


def user_in(directory: Directory, user_id: int) -> UserView | None:
    return _row_in(directory.users, "user_id", user_id)


def session_in(directory: Directory, session_id: int) -> SessionView | None:
    return _row_in(directory.sessions, "session_id", session_id)


def credential_keys(users: Iterable[UserView], kind: int) -> list[tuple[bytes, int]]:
    """Return the verifier and the user's ID for each credential of this kind of an enabled user."""
    return [
        (one.verifier, user.user_id)
        for user in users
        if not user.is_disabled
        for one in user.credentials
        if one.kind == kind
    ]


def _row_in[Row](rows: Sequence[Row], field: str, row_id: int) -> Row | None:
    id_of = attrgetter(field)
    place = bisect_left(rows, row_id, key=id_of)
    return rows[place] if place < len(rows) and id_of(rows[place]) == row_id else None


def name_key(name: str) -> bytes:
    """Return the form in which names are compared. It is empty if the name can match nothing."""
    try:
        return name.encode("latin-1").strip(b" \0").upper()
    except UnicodeEncodeError:
        return b""


def select(
    whole: Directory, wanted: RowSelection, positions: Iterable[tuple[int, int]]
) -> Directory:
    """Return a copy of the directory `whole` with only the rows that `wanted` selects.

    `positions` has the account ID and instrument ID of each position, for `Also.HOLDERS`.
    """
    also = Also(wanted.also)
    instruments = {*wanted.instrument_ids, *_named(whole.instruments, wanted.symbols, "symbol")}
    participants = {*wanted.participant_ids, *_named(whole.participants, wanted.participant_names)}
    accounts = {*wanted.account_ids, *_named(whole.accounts, wanted.account_names)}
    accounts |= _named(whole.accounts, wanted.account_names, "firm")
    users = {*wanted.user_ids, *_named(whole.users, wanted.user_names)}
    users |= {
        user.user_id
        for user in whole.users
        if any(one.verifier in wanted.verifiers for one in user.credentials)
    }
    sessions = {*wanted.session_ids, *_named(whole.sessions, wanted.session_names)}
    for flag, chosen, rows in (
        (Also.ALL_INSTRUMENTS, instruments, whole.instruments),
        (Also.ALL_PARTICIPANTS, participants, whole.participants),
        (Also.ALL_ACCOUNTS, accounts, whole.accounts),
        (Also.ALL_USERS, users, whole.users),
        (Also.ALL_SESSIONS, sessions, whole.sessions),
    ):
        if flag in also:
            chosen.update(range(1, len(rows) + 1))
    if Also.HOLDERS in also:
        accounts |= {account for account, instrument in positions if instrument in instruments}
    if Also.UNUSUAL_INSTRUMENTS in also:
        instruments |= {one.instrument_id for one in whole.instruments if _is_unusual(one)}
    _add_parties(whole, also, participants, accounts, users, sessions)
    return msgspec.structs.replace(
        whole,
        instruments=_rows(whole.instruments, instruments),
        participants=_rows(whole.participants, participants),
        accounts=_rows(whole.accounts, accounts),
        users=_rows(whole.users, users),
        sessions=_rows(whole.sessions, sessions),
        counts=counts_of(whole),
    )


def _add_parties(
    whole: Directory, also: Also, participants: set[int], accounts: set[int], users: set[int],
    sessions: set[int],
) -> None:  # fmt: skip
    if Also.MEMBERS in also:
        accounts |= {one.account_id for one in whole.accounts if one.participant_id in participants}
        users |= {one.user_id for one in whole.users if one.participant_id in participants}
    if Also.GRANTEES in also:
        users |= {one.user_id for one in whole.users if not accounts.isdisjoint(one.entitlements)}
    if Also.ACTIVE_SESSIONS in also:
        sessions |= {one.session_id for one in whole.sessions if one.live_orders}
    if Also.OWNERS in also:
        users |= {one.user_id for one in _rows(whole.sessions, sessions)}
    if Also.SESSIONS in also:
        sessions |= {one.session_id for one in whole.sessions if one.user_id in users}
    if Also.ACCOUNTS in also:
        accounts.update(*(one.entitlements for one in _rows(whole.users, users)))
        accounts |= {one.default_account_id for one in _rows(whole.sessions, sessions)}
    if Also.PARTICIPANTS in also:
        participants |= {one.participant_id for one in _rows(whole.accounts, accounts)}
        participants |= {one.participant_id for one in _rows(whole.users, users)}
    if Also.FIRST_SESSIONS in also:
        sessions.update({one.protocol: one.session_id for one in reversed(whole.sessions)}.values())


def _is_unusual(one: InstrumentView) -> bool:
    return one.is_delisted or one.new_shares != one.old_shares or one.quantity_scale != 0


def _named(rows: Sequence[object], names: Iterable[str], field: str = "name") -> set[int]:
    keys = {name_key(name) for name in names} - {b""}
    return {number for number, row in enumerate(rows, 1) if name_key(getattr(row, field)) in keys}


def _rows[Row](rows: Sequence[Row], ids: set[int]) -> list[Row]:
    return [row for number, row in enumerate(rows, 1) if number in ids]
