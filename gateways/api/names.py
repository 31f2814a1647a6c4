"""Finds users, accounts and instruments in the venue's directory by the names that programs use.

Called by the gateways of the API when the directory changes, and with each request. Pure.
"""

from collections.abc import Iterable
from difflib import get_close_matches
from itertools import islice
from typing import Final, NamedTuple

from oms.gateways.api.problems import wrong_field
from oms.gateways.api.scale_history import ScaleHistory, scale_at
from oms.messages.enums import CredentialKind, Entitlement, Protocol, SessionOption
from oms.messages.views import Directory, InstrumentView, UserView
from oms.messages.words import MONEY_DIGITS

_BLANKS: Final = " \0"
HINTS_MAX: Final = 10  # accounts or instruments that a refusal suggests
_ANY_RIGHT: Final = ~0
_READS_ALL: Final = Entitlement.ADMIN | Entitlement.READ  # the roles of administrator and auditor


class Label(NamedTuple):
    """Shape: an instrument's symbol, the decimal digits of its prices, and of its quantities."""

    symbol: str
    price_scale: int
    quantity_scale: int


NO_INSTRUMENT: Final = Label("", 4, 0)


class Asker(NamedTuple):
    """The user of a request. Shape: the user, its session in the log, its rights by account_id.

    The rights include READ on the accounts that the user's role covers.
    """

    user: UserView
    session_id: int
    rights: dict[int, int]

    def may(self, account_id: int, rights: int) -> bool:
        return bool(self.rights.get(account_id, 0) & int(rights))  # A flag's `&` is slow.

    def is_granted(self, account_id: int) -> bool:
        """Whether the user has a grant on the account. The engine accepts no request without it."""
        return bool(account_id and self.user.entitlements.get(account_id))


class Names:
    """An index of one state of the directory; `asking` is the name of the gateway's own session."""

    def __init__(
        self, directory: Directory, asking: str, scales: ScaleHistory | None = None
    ) -> None:
        self._scales = scales or ScaleHistory()
        self.directory = directory
        self.instruments: dict[int, InstrumentView] = {
            view.instrument_id: view for view in directory.instruments
        }
        self._labels = {
            view.instrument_id: Label(
                view.symbol.strip(_BLANKS), view.price_scale, view.quantity_scale
            )
            for view in directory.instruments
        }
        self.symbols = {view.symbol.strip(_BLANKS): view for view in directory.instruments}
        self.accounts = {  # the longer name, where there is one
            view.account_id: view.name.strip(_BLANKS) or view.firm.strip(_BLANKS)
            for view in directory.accounts
        }
        self._account_ids = {name: number for number, name in self.accounts.items()} | {
            view.firm.strip(_BLANKS): view.account_id for view in directory.accounts
        }
        self.currencies = {view.currency_id: view.code for view in directory.currencies}
        self.ticks = {view.table_id: view for view in directory.tick_tables}
        self.asking_session_id = 0
        sessions: dict[int, int] = {}
        for session in directory.sessions:
            if session.protocol != Protocol.HTTP:
                continue
            if session.options & SessionOption.ASKS_FOR_OTHERS:
                if session.name.strip(_BLANKS) == asking:
                    self.asking_session_id = session.session_id
            else:
                sessions.setdefault(session.user_id, session.session_id)
        self._askers = {
            view.user_id: Asker(view, sessions[view.user_id], _rights_of(view, directory))
            for view in directory.users
            if view.user_id in sessions
        }
        self.api_keys = {  # by key id: its user, and the number of the file that it is made of
            one.verifier.rstrip(b"\0").decode(): (
                self._askers[view.user_id],
                one.salt.rstrip(b"\0"),
            )
            for view in directory.users
            if not view.is_disabled
            for one in view.credentials
            if one.kind == CredentialKind.API_KEY and view.user_id in self._askers
        }
        owners = {view.user_id: view.names_of or view.user_id for view in directory.users}
        self._owners = owners  # by user_id: the user that the client order ids belong to
        self._sharing: dict[int, list[int]] = {}  # by that user: the sessions that use its ids
        for session in directory.sessions:
            owner = owners.get(session.user_id, 0)
            self._sharing.setdefault(owner, []).append(session.session_id)
        self._user_ids = {one.name.upper().strip(_BLANKS): one.user_id for one in directory.users}

    def asker(self, name: str) -> Asker | None:
        """A user that may use the API, by its name in any case."""
        return self._askers.get(self._user_ids.get(name.upper().strip(), 0))

    def asker_by_id(self, user_id: int) -> Asker | None:
        return self._askers.get(user_id)

    def sharing(self, asker: Asker) -> list[int]:
        """The sessions, of any protocol, that share their client order ids with this user."""
        return self._sharing[self._owners[asker.user.user_id]]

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
        by_capitals = {one.upper(): one for one in self.symbols}
        near = get_close_matches(symbol.strip().upper(), by_capitals, n=1)
        others = ", ".join(islice(self.symbols, HINTS_MAX))
        hint = f"did you mean {by_capitals[near[0]]}?" if near else f"symbols include {others}"
        return f"symbol {symbol!r} is not listed; {hint}"


def _rights_of(user: UserView, directory: Directory) -> dict[int, int]:
    """A user's grants, with READ added on the accounts that the user's role covers."""
    role = user.entitlements.get(0, 0)
    if not role & (_READS_ALL | Entitlement.RISK):
        return user.entitlements
    rights = dict(user.entitlements)
    for account in directory.accounts:
        if role & _READS_ALL or account.participant_id == user.participant_id:
            rights[account.account_id] = rights.get(account.account_id, 0) | Entitlement.READ.value
    return rights
