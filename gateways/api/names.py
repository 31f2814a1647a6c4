"""Finds users, accounts and instruments in the venue's directory by the names that programs use.

Called by the gateways of the API when the directory changes, and with each request. Pure.
"""

from bisect import bisect
from collections.abc import Callable, Iterable
from copy import copy
from difflib import get_close_matches
from itertools import islice
from typing import Final, NamedTuple

from oms.gateways.api.schema.problems import wrong_field
from oms.gateways.api.stored.scale_history import ScaleHistory, scale_at
from oms.messages.directory_parts import credential_keys, session_in, user_in
from oms.messages.enums import CredentialKind, Entitlement, Protocol, SessionOption
from oms.messages.row_keys import RowKeys
from oms.messages.views import Directory, FirmView, InstrumentView, SessionView, UserView
from oms.messages.words import MONEY_DIGITS

_BLANKS: Final = " \0"
HINTS_MAX: Final = 10  # accounts or instruments that a refusal suggests
_CANDIDATES: Final = 24  # An unknown symbol is compared with this many alphabetical neighbors.
_COMPARED_MAX: Final = 32  # characters of an unknown symbol
_ANY_RIGHT: Final = ~0
_READS_ALL: Final = Entitlement.ADMIN | Entitlement.READ  # the roles of administrator and auditor
_OVERSEES: Final = int(_READS_ALL | Entitlement.RISK)
_READ: Final = int(Entitlement.READ)


class Label(NamedTuple):
    """Shape: an instrument's symbol, the decimal digits of its prices, and of its quantities."""

    symbol: str
    price_scale: int
    quantity_scale: int


NO_INSTRUMENT: Final = Label("", 4, 0)
NO_DEADLINE: Final = (1 << 63) - 1


class Asker(NamedTuple):
    """The user of a request. Shape: the user, its session in the log, its rights by account_id.

    The rights include READ on the accounts that the user's role covers.
    """

    user: UserView
    session_id: int
    rights: dict[int, int]
    deadline_ns: int = NO_DEADLINE  # The request changes nothing after this time of the log.

    def until(self, deadline_ns: int) -> "Asker":
        """The same user with a further deadline. The earliest deadline applies."""
        return Asker(self.user, self.session_id, self.rights, min(self.deadline_ns, deadline_ns))

    def may(self, account_id: int, rights: int) -> bool:
        return bool(self.rights.get(account_id, 0) & int(rights))  # A flag's `&` is slow.

    def is_granted(self, account_id: int) -> bool:
        """Whether the user has a grant on the account. The engine accepts no request without it."""
        return bool(account_id and self.user.entitlements.get(account_id))


class Names:
    """An index of one state of the directory; `asking` is the name of the gateway's own session."""

    def __init__(
        self,
        directory: Directory,
        asking: str,
        scales: ScaleHistory | None = None,
        symbol_advice: Callable[[], str] = lambda: "",
    ) -> None:
        self.symbol_advice = symbol_advice
        self._scales = scales or ScaleHistory()
        self._asking = asking
        self.instruments: dict[int, InstrumentView] = {}
        self._labels: dict[int, Label] = {}
        self.symbols: dict[str, InstrumentView] = {}
        self._sorted_symbols: list[str] = []  # The first suggestion fills this list.
        self.accounts: dict[int, str] = {}  # the longer name, where there is one
        self._firms: dict[str, int] = {}
        self._account_ids: dict[str, int] = {}
        self._sessions: RowKeys[int] = RowKeys()  # The key is a user's ID.
        self._asking_sessions: RowKeys[str] = RowKeys()
        self._user_ids: RowKeys[str] = RowKeys()
        self._sharing: RowKeys[int] = RowKeys()  # The key is the owner of the client order IDs.
        self._key_owners: RowKeys[bytes] = RowKeys()
        self._askers: dict[int, Asker] = {}
        self._overseers: frozenset[int] = frozenset()  # These users have a role over accounts.
        # by key id: its user, and the number of the file that it is made of
        self.api_keys: dict[str, tuple[Asker, bytes]] = {}
        self._use(directory, directory, old_users=[], old_sessions=[])

    def patched(self, whole: Directory, changed: Directory) -> "Names":
        """Return the index of a later directory, given at least the rows that have changed."""
        before, names = self.directory, copy(self)
        users = (user_in(before, one.user_id) for one in changed.users)
        sessions = (session_in(before, one.session_id) for one in changed.sessions)
        names._use(  # noqa: SLF001 - the copy is not shared yet
            whole,
            changed,
            old_users=[one for one in users if one],
            old_sessions=[one for one in sessions if one],
        )
        return names

    def _use(
        self, whole: Directory, changed: Directory, *, old_users: list[UserView],
        old_sessions: list[SessionView],
    ) -> None:  # fmt: skip
        """Replace the tables that change. An earlier index shares them, so none is modified."""
        self.directory = whole
        self.currencies = {view.currency_id: view.code for view in whole.currencies}
        self.ticks = {view.table_id: view for view in whole.tick_tables}
        if changed.instruments:
            self._use_instruments(changed.instruments)
        self._sessions = self._sessions.moved(
            before=_session_owners(old_sessions), after=_session_owners(changed.sessions)
        )
        self._asking_sessions = self._asking_sessions.moved(
            before=_asking_names(old_sessions), after=_asking_names(changed.sessions)
        )
        self.asking_session_id = self._asking_sessions.get(self._asking, 0)
        self._user_ids = self._user_ids.moved(
            before=_user_names(old_users), after=_user_names(changed.users)
        )
        self._sharing = self._sharing.moved(
            before=_id_owners(old_users), after=_id_owners(changed.users)
        )
        self._key_owners = self._key_owners.moved(
            before=credential_keys(old_users, CredentialKind.API_KEY),
            after=credential_keys(changed.users, CredentialKind.API_KEY),
        )
        askers: dict[int, Asker | None] = {}
        if added := [one for one in changed.accounts if one.account_id not in self.accounts]:
            self._add_accounts(added)
            for user_id in self._overseers:
                asker = self._askers[user_id]
                askers[user_id] = asker._replace(rights=_with_role(asker.rights, asker.user, added))
        rows: list[UserView | SessionView] = [*changed.users, *changed.sessions]
        askers |= {one: self._make_asker(one) for one in dict.fromkeys(row.user_id for row in rows)}
        if askers:
            self._use_askers(askers)

    def _use_instruments(self, changed: list[InstrumentView]) -> None:
        self.instruments = self.instruments | {view.instrument_id: view for view in changed}
        labels = {
            view.instrument_id: Label(
                view.symbol.strip(_BLANKS), view.price_scale, view.quantity_scale
            )
            for view in changed
        }
        if not labels.items() <= self._labels.items():
            self._labels, self._sorted_symbols = self._labels | labels, []
        self.symbols = self.symbols.copy()
        for view in changed:  # Two symbols can differ only in their padding.
            symbol = view.symbol.strip(_BLANKS)
            if self.symbols.get(symbol, view).instrument_id <= view.instrument_id:
                self.symbols[symbol] = view

    def _add_accounts(self, added: list[FirmView]) -> None:
        """An account keeps its names. A code has precedence over another account's longer name."""
        firms = {view.firm.strip(_BLANKS): view.account_id for view in added}
        names = {
            view.account_id: view.name.strip(_BLANKS) or view.firm.strip(_BLANKS) for view in added
        }
        self._firms = self._firms | firms
        self.accounts = self.accounts | names
        longer = {name: self._firms.get(name, number) for number, name in names.items()}
        self._account_ids = self._account_ids | (longer | firms)

    def _make_asker(self, user_id: int) -> Asker | None:
        user = user_in(self.directory, user_id)
        for session_id in self._sessions.ids(user_id):
            session = session_in(self.directory, session_id)
            if user and session and session.protocol == Protocol.HTTP and not _is_asking(session):
                rights = _with_role(user.entitlements, user, self.directory.accounts)
                return Asker(user, session_id, rights)
        return None

    def _use_askers(self, changed: dict[int, Asker | None]) -> None:
        """Replace these users, and the API keys that they had or have."""
        present = {user_id: asker for user_id, asker in changed.items() if asker}
        former = [self._askers[user_id] for user_id in changed if user_id in self._askers]
        self._askers = self._askers | present
        for user_id in changed.keys() - present.keys():
            self._askers.pop(user_id, None)
        overseers = {user_id for user_id, asker in present.items() if _has_role(asker.user)}
        self._overseers = self._overseers.difference(changed) | overseers
        users = [asker.user for asker in (*former, *present.values())]
        keys = credential_keys(users, CredentialKind.API_KEY)
        if keys:
            self.api_keys = self.api_keys.copy()
        for verifier, _ in keys:
            self._find_api_key(verifier)

    def _find_api_key(self, verifier: bytes) -> None:
        key_id = verifier.rstrip(b"\0").decode()
        self.api_keys.pop(key_id, None)
        for asker in filter(None, map(self._askers.get, self._key_owners.ids(verifier))):
            for one in asker.user.credentials:
                if one.kind == CredentialKind.API_KEY and one.verifier == verifier:
                    self.api_keys[key_id] = asker, one.salt.rstrip(b"\0")

    def asker(self, name: str) -> Asker | None:
        """A user that may use the API, by its name in any case."""
        return self._askers.get(self._user_ids.get(name.upper().strip(), 0))

    def asker_by_id(self, user_id: int) -> Asker | None:
        return self._askers.get(user_id)

    def sharing(self, asker: Asker) -> list[int]:
        """The sessions, of any protocol, that share their client order ids with this user."""
        user = user_in(self.directory, asker.user.user_id) or asker.user
        users = self._sharing.ids(user.names_of or user.user_id)
        return sorted(number for user_id in users for number in self._sessions.ids(user_id))

    def has_session(self, user_id: int, protocol: Protocol) -> bool:
        sessions = (session_in(self.directory, one) for one in self._sessions.ids(user_id))
        return any(one and one.protocol == protocol for one in sessions)

    def label(self, instrument_id: int) -> Label:
        """The label of an instrument; NO_INSTRUMENT if it does not exist."""
        return self._labels.get(instrument_id, NO_INSTRUMENT)

    def label_at(self, instrument_id: int, time_ns: int) -> Label:
        """The label with the scales that the instrument had at that time."""
        label = self._labels.get(instrument_id, NO_INSTRUMENT)
        periods = self._scales.periods(instrument_id)
        if not periods:
            return label
        scale = scale_at(periods, time_ns, present=label.quantity_scale)
        return Label(label.symbol, MONEY_DIGITS - scale, scale)

    def account_id(self, name: str) -> int:
        """The number of an account; 0 if it does not exist."""
        return self._account_ids.get(name, 0)

    def readable(self, asker: Asker) -> list[int]:
        """The accounts that the user has any right for."""
        return [number for number in asker.rights if number and asker.may(number, _ANY_RIGHT)]

    def own_account(self, asker: Asker) -> int:
        """The only account that the user may enter orders for, or else the only one that the user
        may read. Raises: Refusal, if there are several or none.
        """
        entered = [one for one in asker.rights if one and asker.may(one, Entitlement.ENTER)]
        own = entered or self.readable(asker)
        if len(own) != 1:
            verb = "enter orders for" if entered else "only read"
            text = f"is required; the user may {verb}: {self.list_accounts(own)}"
            raise wrong_field("account", text)
        return own[0]

    def list_accounts(self, account_ids: Iterable[int]) -> str:
        names = [self.accounts[one] for one in account_ids]
        more = f" and {len(names) - HINTS_MAX:,} others" if len(names) > HINTS_MAX else ""
        return (", ".join(names[:HINTS_MAX]) or "none") + more

    def no_instrument(self, symbol: str) -> str:
        """The error text for an unknown symbol, with a suggestion."""
        if not self._sorted_symbols:
            self._sorted_symbols = sorted(self.symbols, key=str.upper)
        wanted = symbol.strip().upper()[:_COMPARED_MAX]
        place = bisect(self._sorted_symbols, wanted, key=str.upper)
        first = max(0, min(place - _CANDIDATES // 2, len(self._sorted_symbols) - _CANDIDATES))
        candidates = self._sorted_symbols[first : first + _CANDIDATES]
        by_capitals = {one.upper(): one for one in candidates}
        near = get_close_matches(wanted, by_capitals, n=1)
        others = ", ".join(islice(self.symbols, HINTS_MAX))
        hint = f"did you mean {by_capitals[near[0]]}?" if near else f"symbols include {others}"
        return f"symbol {symbol!r} is not listed; {hint}{self.symbol_advice()}"


def _has_role(user: UserView) -> bool:
    return bool(user.entitlements.get(0, 0) & _OVERSEES)


def _with_role(rights: dict[int, int], user: UserView, accounts: list[FirmView]) -> dict[int, int]:
    """Return the rights, with READ added on those of the accounts that the user's role covers."""
    if not _has_role(user):
        return rights
    rights, reads_all = dict(rights), bool(user.entitlements[0] & _READS_ALL)
    for account in accounts:
        if reads_all or account.participant_id == user.participant_id:
            rights[account.account_id] = rights.get(account.account_id, 0) | _READ
    return rights


def _is_asking(session: SessionView) -> bool:
    return session.protocol == Protocol.HTTP and bool(
        session.options & SessionOption.ASKS_FOR_OTHERS
    )


def _asking_names(sessions: list[SessionView]) -> list[tuple[str, int]]:
    return [(one.name.strip(_BLANKS), one.session_id) for one in sessions if _is_asking(one)]


def _session_owners(sessions: list[SessionView]) -> list[tuple[int, int]]:
    return [(one.user_id, one.session_id) for one in sessions]


def _user_names(users: list[UserView]) -> list[tuple[str, int]]:
    return [(one.name.upper().strip(_BLANKS), one.user_id) for one in users]


def _id_owners(users: list[UserView]) -> list[tuple[int, int]]:
    return [(one.names_of or one.user_id, one.user_id) for one in users]
