"""Logins and the names on the wire, from the venue's directory.

Called by the protocols' sessions. Pure: an index over one state of the directory. A change gives a
new index, which shares the unchanged tables. On OUCH and FIX it decides about logins only: an order
is never refused here, its refusal is an outcome in the log.
"""

from collections.abc import Iterable, Mapping
from copy import copy
from typing import Final

import msgspec

from oms.bounds import SYMBOL_BYTES_MAX
from oms.messages import directory_changes
from oms.messages.directory_parts import credential_keys, session_in, user_in
from oms.messages.enums import CredentialKind, Entitlement, Protocol, SessionOption
from oms.messages.isin_index import NO_ISINS, Isins
from oms.messages.row_keys import RowKeys
from oms.messages.views import (
    CredentialView,
    Directory,
    FirmView,
    InstrumentView,
    SessionView,
    UserView,
)
from oms.messages.words import MONEY_DIGITS

LOGIN_BITS: Final = Entitlement.ENTER | Entitlement.CANCEL
_KINDS: Final = (CredentialKind.PASSWORD, CredentialKind.OUCH_PASSWORD)  # the first there is holds
_BLANKS: Final = " \0"


class Credentials(msgspec.Struct, frozen=True, gc=False):
    """What a password is checked against, and what it opens.

    `session_id` 0: nobody. The password is checked all the same, so that an unknown name takes as
    long as a wrong password.
    """

    session_id: int
    default_account_id: int
    salt: bytes
    key_hash: bytes
    is_exact: bool = False  # upper and lower case are two things


NOBODY: Final = Credentials(0, 0, bytes(16), bytes(32))


class DirectoryIndex:
    """The directory by the names that stand on the wire.

    `instruments` and `accounts` map names without padding to ids, those of OUCH and longer ones
    alike; `account_names` has the longer one where there is one. `symbols` maps an id to its name
    padded to eight bytes, `scales` to the decimals of its prices and quantities. `views` is what
    all of it was made of.
    """

    def __init__(self, directory: Directory) -> None:
        self.instruments: dict[bytes, int] = {}
        self.symbols: dict[int, bytes] = {}
        self.scales: dict[int, tuple[int, int]] = {}
        self.isins = NO_ISINS
        self._rescaled: dict[int, InstrumentView] = {}
        self.rescaled_ns = 0  # Events from this time on have the present `scales`.
        self.account_names: dict[int, bytes] = {}
        self.accounts: dict[bytes, int] = {}
        self._firms: dict[bytes, int] = {}
        self._users = RowKeys(_user_names(directory.users))
        self.readers = RowKeys(credential_keys(directory.users, CredentialKind.FEED_KEY))
        self._named = RowKeys(_session_names(directory.sessions))
        self._sessions = RowKeys(_session_owners(directory.sessions))
        self._patch: tuple[Directory, Directory] | None = None  # The former views, and the part.
        self._use(directory, directory)

    def patched(self, part: Directory) -> "DirectoryIndex | None":
        """Return the index with these changed rows, or None if they do not continue this one."""
        whole = directory_changes.patched(self.views, part)
        if whole is None:
            return None
        index = copy(self)
        index._change(whole, part)  # noqa: SLF001 - the copy is not shared yet
        return index

    def changed_since(self, earlier: Directory) -> Directory:
        """Return at least the rows that differ from an earlier index's `views`, or else `views`."""
        return self._patch[1] if self._patch and self._patch[0] is earlier else self.views

    def _change(self, whole: Directory, part: Directory) -> None:
        """Replace the tables that change. An earlier index shares them, so none is modified."""
        users = [old for one in part.users if (old := user_in(self.views, one.user_id))]
        sessions = [was for one in part.sessions if (was := session_in(self.views, one.session_id))]
        self._patch = self.views, part
        self._users = self._users.moved(before=_user_names(users), after=_user_names(part.users))
        self.readers = self.readers.moved(
            before=credential_keys(users, CredentialKind.FEED_KEY),
            after=credential_keys(part.users, CredentialKind.FEED_KEY),
        )
        self._named = self._named.moved(
            before=_session_names(sessions), after=_session_names(part.sessions)
        )
        self._sessions = self._sessions.moved(
            before=_session_owners(sessions), after=_session_owners(part.sessions)
        )
        self._use(whole, part)

    def _use(self, whole: Directory, changed: Directory) -> None:
        self.views = whole
        self.applied_index = whole.applied_index
        self.cluster_id = whole.cluster_id
        self.trading_date = whole.trading_date
        self.midnight_ns = whole.midnight_ns
        if changed.instruments:
            self._use_instruments(changed.instruments)
        if added := [one for one in changed.accounts if one.account_id not in self.account_names]:
            self._add_accounts(added)

    def _use_instruments(self, changed: list[InstrumentView]) -> None:
        added = {
            view.instrument_id: view.symbol.encode().rstrip(b" \0")
            for view in changed
            if view.instrument_id not in self.symbols
        }
        if added:
            self.instruments = self.instruments | {name: number for number, name in added.items()}
            self.symbols = self.symbols | {
                number: name.ljust(SYMBOL_BYTES_MAX) for number, name in added.items()
            }
        scales = {view.instrument_id: (view.price_scale, view.quantity_scale) for view in changed}
        if not scales.items() <= self.scales.items():
            self.scales = self.scales | scales
        if self.isins.by_symbol or any(view.isin for view in changed):
            self.isins = Isins(self.views.instruments)
        if rescaled := {view.instrument_id: view for view in changed if view.earlier_scales}:
            self._rescaled = self._rescaled | rescaled
            ends_ns = (view.earlier_scales[-1][0] for view in rescaled.values())
            self.rescaled_ns = max(self.rescaled_ns, *ends_ns)

    def _add_accounts(self, added: list[FirmView]) -> None:
        """An account keeps its names. A code has precedence over another account's longer name."""
        firms = {view.account_id: view.firm.encode().rstrip(b" \0") for view in added}
        names = {
            view.account_id: view.name.encode().rstrip(b" \0") or firms[view.account_id]
            for view in added
        }
        self._firms = self._firms | {name: number for number, name in firms.items()}
        self.account_names = self.account_names | names
        self.accounts = self.accounts | {
            name: self._firms.get(name, number)
            for of in (names, firms)
            for number, name in of.items()
        }

    def scales_at(self, instrument_id: int, time_ns: int) -> tuple[int, int] | None:
        """Return the entry of `scales` as it was at an event's time."""
        if time_ns >= self.rescaled_ns or instrument_id not in self._rescaled:
            return self.scales.get(instrument_id)
        quantity_scale = self._rescaled[instrument_id].quantity_scale_at(time_ns)
        return MONEY_DIGITS - quantity_scale, quantity_scale

    def owner_of(self, protocol: Protocol, session: str) -> str:
        """The name of the user who has a session of this name, or an empty string."""
        owner = self.user_of(self._named.get((protocol, session), 0))
        return owner.name.upper().strip(_BLANKS) if owner else ""

    def user_of(self, session_id: int) -> UserView | None:
        session = session_in(self.views, session_id)
        return None if session is None else user_in(self.views, session.user_id)

    def rights_of(self, session_id: int) -> Mapping[int, int]:
        """Return the permissions (Entitlement) of a session's user, by account."""
        user = self.user_of(session_id)
        return {} if user is None else user.entitlements

    def _sessions_of(self, user_id: int, protocol: Protocol) -> list[SessionView]:
        ids = self._sessions.ids((user_id, protocol))
        return [view for number in ids if (view := session_in(self.views, number))]

    def user_named(self, name: str) -> str:
        """The name in upper case if it is that of a user, or an empty string."""
        return name.upper() if name.upper() in self._users else ""

    def credentials(
        self, user: str, protocol: Protocol, comp_id: str = "", *, for_market_data: bool = False
    ) -> Credentials:
        """Salt and hash of the user's session called `comp_id`, or else of the user's first one.

        The case of a user's name does not matter, that of a session's does. A client that sends
        only one of the two may mean either.
        """
        view = user_in(self.views, self._users.get((user or comp_id).upper().strip(), 0))
        session = session_in(self.views, self._named.get((protocol, comp_id or user), 0))
        if session is not None and view is None and not (user and comp_id):
            view = user_in(self.views, session.user_id)
        if view is None or view.is_disabled:
            return NOBODY
        if session is None or session.user_id != view.user_id:
            # The first session without a name is preferred.
            own = self._sessions_of(view.user_id, protocol)
            session = min(own, key=lambda one: bool(one.name.strip(_BLANKS)), default=None)
        password = _password(view, protocol)
        if session is None or password is None:
            return NOBODY
        if not _may_log_in(view, session, for_market_data=for_market_data):
            return NOBODY
        return Credentials(
            session.session_id,
            session.default_account_id,
            password.salt,
            password.verifier,
            is_exact=password.kind == CredentialKind.PASSWORD,
        )


def _user_names(users: Iterable[UserView]) -> list[tuple[str, int]]:
    return [(view.name.upper().strip(_BLANKS), view.user_id) for view in users]


def _session_names(sessions: Iterable[SessionView]) -> list[tuple[tuple[int, str], int]]:
    return [
        ((view.protocol, name), view.session_id)
        for view in sessions
        if (name := view.name.strip(_BLANKS))
    ]


def _session_owners(sessions: Iterable[SessionView]) -> list[tuple[tuple[int, int], int]]:
    return [((view.user_id, view.protocol), view.session_id) for view in sessions]


def _password(user: UserView, protocol: Protocol) -> CredentialView | None:
    """What a password is compared with: OUCH has room for ten characters without case alone."""
    has = {view.kind: view for view in reversed(user.credentials)}
    kinds = _KINDS[1:] if protocol == Protocol.OUCH else _KINDS
    return next((has[kind] for kind in kinds if kind in has), None)


def _may_log_in(user: UserView, session: SessionView, *, for_market_data: bool) -> bool:
    """Whether the user has a permission that is of use in this session.

    Market data and the API also serve users who only read, or have a role and no account.
    """
    if for_market_data or session.protocol == Protocol.HTTP:
        return any(user.entitlements.values())
    wanted = LOGIN_BITS
    if session.options & SessionOption.READS_COPIES:
        wanted |= Entitlement.DROP_COPY
    return any(bits & wanted for account_id, bits in user.entitlements.items() if account_id)
