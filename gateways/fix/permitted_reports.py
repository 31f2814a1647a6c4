"""Withholds the messages of a FIX session that its user may no longer receive.

The engine checks a permission when it numbers a message, but a message can be sent much later.
`outbound.py` therefore generates every new, resent and carried message with `PermittedReporter`,
and a gap fill replaces a withheld one. The compiled writers leave to it each copy of an account
that is not in `copied_accounts`. Pure (docs/reference/permissions.md, Streams).
"""

from collections.abc import Mapping
from typing import Final, override

from oms.gateways.fix.reports import Message, Reporter
from oms.gateways.fix.totals import is_of_list
from oms.messages.account_readers import may_read
from oms.messages.enums import Entitlement
from oms.messages.event_records import pick
from oms.venue.link.directory import DirectoryIndex

_SUBJECT: Final = pick("session_id", "account_id", "qty")
_DROP_COPY: Final = int(Entitlement.DROP_COPY)


class PermittedReporter(Reporter):
    """A reporter that applies the permissions of the directory that it has last received."""

    _rights: Mapping[int, int] | None = None  # These are the user's permissions by account.
    copied_accounts: frozenset[int] = frozenset()  # The user has `drop_copy` on these accounts.

    @override
    def use_names(self, names: DirectoryIndex) -> None:
        super().use_names(names)
        rights = names.rights_of(self._session_id)
        if rights is not self._rights:
            self._rights = rights
            self.copied_accounts = frozenset(
                account_id for account_id, bits in rights.items() if bits & _DROP_COPY
            )

    @override
    def report(self, data: bytes, offset: int) -> Message | None:
        return super().report(data, offset) if self._may_send(data, offset) else None

    def _may_send(self, data: bytes, offset: int) -> bool:
        session_id, account_id, qty = _SUBJECT.unpack_from(data, offset)
        if session_id != self._session_id:
            return account_id in self.copied_accounts or self._is_own(session_id)
        if not is_of_list(data, offset):
            return True
        # A row does not name its order's user, so the rows of own orders are withheld too.
        if account_id:
            return may_read(self._names.rights_of(session_id).get(account_id, 0))
        # This is a rejected request, or the end of a drop copy's list with its number of orders.
        return not qty or bool(self.copied_accounts)

    def _is_own(self, session_id: int) -> bool:
        """Whether the session's orders are the user's own, directly or by shared IDs."""
        me, other = self._names.user_of(self._session_id), self._names.user_of(session_id)
        if me is None or other is None:
            return False
        return (me.names_of or me.user_id) == (other.names_of or other.user_id)
