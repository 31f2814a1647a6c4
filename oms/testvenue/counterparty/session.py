"""The counterparty's session, which sends administrative commands and conditional orders.

It is not the administrator's session, so the counterparty never ends an administrator's login. An
order is not repeated after a lost response, because its condition may no longer hold. A new login
makes sure that the order can no longer take effect, and the caller then looks for it in the events.
"""

from typing import Final

import msgspec

from oms.admin.requests import RequestRefused
from oms.admin.session import ATTEMPT_MAX_S, AdminSession
from oms.bounds import COMMAND_TTL_NS
from oms.messages import link
from oms.messages.commands import NewOrder
from oms.messages.enums import EventKind
from oms.messages.event_records import unpack_event
from oms.messages.views import SessionView

BUSY_TRIES_MAX: Final = 50


class CounterpartySession(AdminSession):
    """It can read before the counterparty's session exists, but must `use` one before it sends."""

    def use(self, session: SessionView) -> None:
        """Log in, unless the session is exactly as this object has left it."""
        self._session_id = session.session_id
        state = session.conn_epoch, session.client_seq
        if not session.is_logged_in or state != (self._epoch, self._client_seq):
            self.login()

    def enter(self, order: NewOrder, *, event_seq: int, before_ns: int) -> bool:
        """Enter an order unless its instrument has had an event after `event_seq`.

        The order also has no effect from `before_ns` on, unless that is 0. The result is False if
        the order was not appended to the log. With True, its events exist by now or never will.

        Raises:
            AdminUnavailable: There is no leader.
            RequestRefused: The node does not accept such orders.
        """
        not_after_ns = self.log_time_ns() + COMMAND_TTL_NS
        signed = msgspec.structs.replace(
            order,
            session_id=self._session_id,
            conn_epoch=self._epoch,
            client_seq=self._client_seq + 1,
            not_after_ns=min(not_after_ns, before_ns - 1) if before_ns else not_after_ns,
        )
        outcome = None
        for _ in range(BUSY_TRIES_MAX):
            try:
                request = link.SubmitOrder(signed, event_seq)
                outcome = self._ask_leader(request, link.Outcome, ATTEMPT_MAX_S)
            except RequestRefused as error:
                if str(error).endswith(link.LEADER_BUSY):
                    continue
                if str(error).endswith(link.BOOK_CHANGED):
                    return False
                if link.NO_TEST_VENUE in str(error):
                    raise
            break
        else:
            return False
        answered = {EventKind.ORDER_ACCEPTED, EventKind.ORDER_REJECTED}
        if outcome is not None and unpack_event(outcome.record).kind in answered:
            self._client_seq += 1
        else:
            self.login()
        return True
