"""The owner of a login's key, and the topics that this login may read.

Called by the ZAP handler for keys that are in no folder, and by login_requests.py before each
answer. Promises: its answer holds for everything that is indexed, so that nobody gets an event
behind the end of his right to it. It reads the directory only when that may have changed.
"""

from typing import Final

from oms.messages.directory_parts import Also, RowSelection, credential_keys
from oms.messages.enums import CredentialKind, Entitlement
from oms.messages.row_keys import RowKeys
from oms.messages.views import UserView
from oms.venue.node.engine import Engine
from oms.venue.node.events.event_index import EventIndex
from oms.wire.transport import topics
from oms.wire.transport.keys import Role
from oms.wire.transport.topics import Executions, MarketData

NOT_ANY_MORE: Final = "this key no longer belongs to a user; request a new key from the operator"
_EVERYTHING: Final = RowSelection(also=Also.ALL_INSTRUMENTS | Also.ALL_ACCOUNTS | Also.ALL_USERS)


class Logins:
    """The feed keys and backup keys of all users."""

    def __init__(self, engine: Engine, index: EventIndex) -> None:
        self._engine = engine
        self._index = index
        self._changes = -1  # the index' `reader_changes` at the last reading
        self._read_seq = -1  # The engine's last event at that reading.
        self._forget()

    def _forget(self) -> None:
        self._users: dict[int, UserView] = {}
        self._feed_keys: RowKeys[bytes] = RowKeys()
        self._backup_keys: RowKeys[bytes] = RowKeys()
        self._symbols: set[str] = set()
        self._participants: dict[int, int] = {}  # by account ID

    def refresh(self) -> None:
        """Read the rows of the directory that may have changed."""
        self._index.catch_up()
        if self._index.reader_changes == self._changes:
            return
        self._changes, last_seq = self._index.reader_changes, self._engine.event_seq
        wanted = self._index.directory_changes.between(after_seq=self._read_seq, last_seq=last_seq)
        self._read_seq = last_seq
        if wanted is None:
            self._forget()
        part = self._engine.directory_part(_EVERYTHING if wanted is None else wanted)
        self._symbols.update(item.symbol for item in part.instruments)
        self._participants.update((one.account_id, one.participant_id) for one in part.accounts)
        old = [self._users[one.user_id] for one in part.users if one.user_id in self._users]
        self._users.update((one.user_id, one) for one in part.users)
        self._feed_keys, self._backup_keys = (
            keys.moved(before=credential_keys(old, kind), after=credential_keys(part.users, kind))
            for keys, kind in (
                (self._feed_keys, CredentialKind.FEED_KEY),
                (self._backup_keys, CredentialKind.BACKUP_KEY),
            )
        )

    def name_of(self, key: bytes) -> str | None:
        """The key's owner as the name of a peer; None: it is no login's key."""
        self.refresh()
        user_id = self._feed_keys.get(key) or self._backup_keys.get(key)
        return None if user_id is None else f"{Role.LOGIN}-{user_id}"

    def may_read_log(self, key: bytes) -> bool:
        self.refresh()
        return key in self._backup_keys

    def why_not(self, key: bytes, topic: str) -> str:
        """Why the owner of the key may not read the topic; empty: it may. As of `refresh`."""
        user = self._users.get(self._feed_keys.get(key, 0))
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
        user = self._users.get(self._feed_keys.get(key, 0))
        if user is None:
            return self.why_not(key, "")
        rights = user.entitlements.get(account_id, 0) if account_id else 0  # 0 is the venue.
        is_own = self._participants.get(account_id) == user.participant_id
        if topics.may_read(rights) and (is_own or rights & Entitlement.READ):
            return ""
        return f"user {user.name} does not have permission to read account {account_id}"
