"""Logins and the names on the wire, from the venue's directory.

Called by the protocols' sessions. Pure: an index over one `Directory` answer, built anew when the
directory changes. On OUCH and FIX it decides about logins only: an order is never refused here, its
refusal is an outcome in the log.
"""

from typing import Final

import msgspec

from oms.bounds import SYMBOL_BYTES_MAX
from oms.messages.enums import CredentialKind, Entitlement, Protocol, SessionOption
from oms.messages.views import CredentialView, Directory, SessionView, UserView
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
        self.views = directory
        self.applied_index = directory.applied_index
        self.cluster_id = directory.cluster_id
        self.trading_date = directory.trading_date
        self.midnight_ns = directory.midnight_ns
        self.instruments = {
            view.symbol.encode().rstrip(b" \0"): view.instrument_id
            for view in directory.instruments
        }
        self.symbols = {
            view.instrument_id: view.symbol.encode().rstrip(b" \0").ljust(SYMBOL_BYTES_MAX)
            for view in directory.instruments
        }
        self.scales = {
            view.instrument_id: (view.price_scale, view.quantity_scale)
            for view in directory.instruments
        }
        self._rescaled = {
            view.instrument_id: view for view in directory.instruments if view.earlier_scales
        }
        # Events from this time on have the present `scales`.
        self.rescaled_ns = max(
            (view.earlier_scales[-1][0] for view in self._rescaled.values()), default=0
        )
        firms = {view.account_id: view.firm.encode().rstrip(b" \0") for view in directory.accounts}
        names = {
            view.account_id: view.name.encode().rstrip(b" \0") or firms[view.account_id]
            for view in directory.accounts
        }
        self.account_names = names
        self.accounts = {name: number for of in (names, firms) for number, name in of.items()}
        self._users = {view.name.upper().strip(_BLANKS): view for view in directory.users}
        self.readers = {
            credential.verifier: view.user_id
            for view in directory.users
            for credential in view.credentials
            if credential.kind == CredentialKind.FEED_KEY and not view.is_disabled
        }
        self._owners = {view.user_id: view for view in directory.users}
        self._named = {
            (view.protocol, view.name.strip(_BLANKS)): view
            for view in directory.sessions
            if view.name.strip(_BLANKS)
        }
        self._sessions = {  # of several the first without a name, or else the first
            (view.user_id, view.protocol): view
            for view in sorted(
                directory.sessions,
                key=lambda view: (not view.name.strip(_BLANKS), -view.session_id),
            )
        }

    def scales_at(self, instrument_id: int, time_ns: int) -> tuple[int, int] | None:
        """Return the entry of `scales` as it was at an event's time."""
        if time_ns >= self.rescaled_ns or instrument_id not in self._rescaled:
            return self.scales.get(instrument_id)
        quantity_scale = self._rescaled[instrument_id].quantity_scale_at(time_ns)
        return MONEY_DIGITS - quantity_scale, quantity_scale

    def owner_of(self, protocol: Protocol, session: str) -> str:
        """The name of the user who has a session of this name, or an empty string."""
        view = self._named.get((protocol, session))
        return "" if view is None else self._owners[view.user_id].name.upper().strip(_BLANKS)

    def user_named(self, name: str) -> str:
        """The name in upper case if it is that of a user, or an empty string."""
        return name.upper() if name.upper() in self._users else ""

    def credentials(self, user: str, protocol: Protocol, comp_id: str = "") -> Credentials:
        """Salt and hash of the user's session called `comp_id`, or else of the user's first one.

        The case of a user's name does not matter, that of a session's does. A client that sends
        only one of the two may mean either.
        """
        view = self._users.get((user or comp_id).upper().strip())
        session = self._named.get((protocol, comp_id or user))
        if session is not None and view is None and not (user and comp_id):
            view = self._owners[session.user_id]
        if view is None or view.is_disabled:
            return NOBODY
        if session is None or session.user_id != view.user_id:
            session = self._sessions.get((view.user_id, protocol))
        password = _password(view, protocol)
        if session is None or password is None or not _may_log_in(view, session):
            return NOBODY
        return Credentials(
            session.session_id,
            session.default_account_id,
            password.salt,
            password.verifier,
            is_exact=password.kind == CredentialKind.PASSWORD,
        )


def _password(user: UserView, protocol: Protocol) -> CredentialView | None:
    """What a password is compared with: OUCH has room for ten characters without case alone."""
    has = {view.kind: view for view in reversed(user.credentials)}
    if not has and any(user.key_hash):
        return CredentialView(0, CredentialKind.OUCH_PASSWORD, user.salt, user.key_hash)
    kinds = _KINDS[1:] if protocol == Protocol.OUCH else _KINDS
    return next((has[kind] for kind in kinds if kind in has), None)


def _may_log_in(user: UserView, session: SessionView) -> bool:
    """Whether the user has a permission that is of use in this session.

    The API also serves users who only read, and those who have a role and no account.
    """
    if session.protocol == Protocol.HTTP:
        return any(user.entitlements.values())
    wanted = LOGIN_BITS
    if session.options & SessionOption.READS_COPIES:
        wanted |= Entitlement.DROP_COPY
    return any(bits & wanted for account_id, bits in user.entitlements.items() if account_id)
