"""The owner of a login's key, and the topics that this login may read.

Called by the ZAP handler for keys that are in no folder, and by login_requests.py before each
answer. Promises: its answer holds for everything that is indexed, so that nobody gets an event
behind the end of his right to it. It reads the directory only when that may have changed.
"""

from typing import Final

from oms.messages.enums import CredentialKind, Entitlement
from oms.messages.views import UserView
from oms.node.engine import Engine
from oms.node.event_index import EventIndex
from oms.transport import topics
from oms.transport.keys import Role
from oms.transport.topics import Executions, MarketData

NOT_ANY_MORE: Final = "this key no longer belongs to a user; request a new key from the operator"


class Logins:
    """The feed keys and backup keys of all users."""

    def __init__(self, engine: Engine, index: EventIndex) -> None:
        self._engine = engine
        self._index = index
        self._changes = -1  # the index' `reader_changes` at the last reading
        self._users: dict[bytes, UserView] = {}
        self._backup_keys: dict[bytes, UserView] = {}
        self._symbols: frozenset[str] = frozenset()
        self._participants: dict[int, int] = {}  # by account ID

    def refresh(self) -> None:
        """Read the directory again if it may have changed."""
        self._index.catch_up()
        if self._index.reader_changes == self._changes:
            return
        self._changes = self._index.reader_changes
        directory = self._engine.directory()
        self._symbols = frozenset(item.symbol for item in directory.instruments)
        self._participants = {one.account_id: one.participant_id for one in directory.accounts}
        self._users = _owners(directory.users, CredentialKind.FEED_KEY)
        self._backup_keys = _owners(directory.users, CredentialKind.BACKUP_KEY)

    def name_of(self, key: bytes) -> str | None:
        """The key's owner as the name of a peer; None: it is no login's key."""
        self.refresh()
        user = self._users.get(key) or self._backup_keys.get(key)
        return None if user is None else f"{Role.LOGIN}-{user.user_id}"

    def may_read_log(self, key: bytes) -> bool:
        self.refresh()
        return key in self._backup_keys

    def why_not(self, key: bytes, topic: str) -> str:
        """Why the owner of the key may not read the topic; empty: it may. As of `refresh`."""
        user = self._users.get(key)
        if user is None:
            return (
                "a backup key can only read the log" if key in self._backup_keys else NOT_ANY_MORE
            )
        try:
            wanted = topics.parse(topic.encode())
        except ValueError as error:
            return str(error)
        match wanted:
            case MarketData(symbol):
                return "" if symbol in self._symbols else f"there is no instrument {symbol!r}"
            case Executions(account_id):
                if topics.may_read(user.entitlements.get(account_id, 0)):
                    return ""
                return f"user {user.name} does not have permission to read {topic}"

    def why_not_account(self, key: bytes, account_id: int) -> str:
        """Like `why_not`. As in the REST API, another participant's holdings require READ."""
        user = self._users.get(key)
        if user is None:
            return self.why_not(key, "")
        rights = user.entitlements.get(account_id, 0) if account_id else 0  # 0 is the venue.
        is_own = self._participants.get(account_id) == user.participant_id
        if topics.may_read(rights) and (is_own or rights & Entitlement.READ):
            return ""
        return f"user {user.name} does not have permission to read account {account_id}"


def _owners(users: list[UserView], kind: CredentialKind) -> dict[bytes, UserView]:
    active = (user for user in users if not user.is_disabled)
    return {one.verifier: user for user in active for one in user.credentials if one.kind == kind}
