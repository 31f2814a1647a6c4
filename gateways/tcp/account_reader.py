"""Reads an account from the nodes, and finds the last message of a session that it reflects.

Called by `connection.py`. The node that responds can be ahead of the gateway or behind it, so the
messages that were sent by then do not show which fills the account includes. The reader therefore
replays the stream from the time of the request, and compares the events' sequence numbers.
"""

from collections.abc import Callable
from typing import Final

import msgspec

from oms.gateways.tcp.actions import ReadAccount, Replay
from oms.messages.event_records import pick
from oms.messages.link import GetAccount, Records, ReplaySession
from oms.messages.views import AccountView, Directory
from oms.venue.link.commands import VenueLink
from oms.wire.event_runs import numbered
from oms.wire.extensions import has_names

_EVENT_SEQ: Final = pick("event_seq")


class AccountReader:
    """One request to read an account's state from the nodes.

    `done` receives the account, and the `out_seq` of the session's last message that the account
    reflects. That number is None if it is not needed or not known.
    """

    def __init__(
        self,
        wanted: ReadAccount,
        link: VenueLink,
        directory: Callable[[], Directory],
        done: Callable[[AccountView, int | None], None],
    ) -> None:
        self._unsent = wanted.unsent
        self._link = link
        self._directory = directory
        self._done = done
        self._question = link.read_state(
            GetAccount(wanted.account_id), AccountView, self._use_account, link.events.event_seq
        )

    def cancel(self) -> None:
        self._link.cancel(self._question)

    def _use_account(self, account: AccountView, event_seq: int) -> bool:
        # The session checks the permission again, so a change of the directory must arrive first.
        is_current = self._link.events.has_directory_at(event_seq)
        if not is_current or not has_names(account, self._directory()):
            return False
        if self._unsent is None or not account.event_seq:
            self._done(account, None)
        else:
            self._find_place(account, self._unsent, self._unsent.from_out_seq)
        return True

    def _find_place(self, account: AccountView, stream: Replay, first: int) -> None:
        def use(body: bytes) -> bool:
            piece = msgspec.msgpack.decode(body, type=Records)
            if piece.event_seq < account.event_seq or not (piece.data or piece.is_end):
                return False
            last, is_found = first - 1, piece.is_end
            for offset, out_seq in numbered(piece.data, 0, len(piece.data), stream.session_id):
                if _EVENT_SEQ.unpack_from(piece.data, offset)[0] > account.event_seq:
                    is_found = True
                    break
                last = out_seq
            if is_found:
                self._done(account, last)
            else:
                self._find_place(account, stream, last + 1)
            return True

        request = ReplaySession(stream.session_id, first, stream.trading_date)
        self._question = self._link.read(request, use, account.event_seq)
