"""A reader's SoupBinTCP connection: a login as on OUCH, then a day's stream of ITCH.

Called by `gateways/tcp/connection.py`. Pure but for the days that it reads. Promises: a reader gets
every packet from the number that it asked for on. One that reads too slowly is disconnected, and
can resume. It logs in to no session of the venue, so it disturbs none.
"""

from collections.abc import Mapping
from typing import Final

from oms.gateways.binary import session
from oms.gateways.binary.session import State
from oms.gateways.itch.days import Day
from oms.gateways.tcp.actions import Action, Replay
from oms.messages.enums import Protocol
from oms.venue.link.directory import Credentials, DirectoryIndex
from oms.wire import soupbin

TAKEN_WITHIN_NS: Final = 15_000_000_000  # to read a piece of the stream; beyond: closed


class Session(session.Session):
    """See the module's header."""

    def __init__(self, days: Mapping[int, Day], directory: DirectoryIndex, now_ns: int) -> None:
        super().__init__(directory, now_ns)
        self._days = days
        self._next = 0  # number of the next packet
        self._waiting = 0, now_ns  # the number of the next packet, and since when it waits

    def _find_credentials(self) -> Credentials:
        return self._directory.credentials(self.user, Protocol.OUCH, for_market_data=True)

    def _open(self, actions: list[Action]) -> None:
        """Begin the stream at the session and number of the login request, or refuse these."""
        self.session_id = self._credentials.session_id
        asked = self._request
        names = {b"%d" % number: number for number in self._days}
        name = asked.session or max(names, default=b"")
        day = self._days.get(names.get(name, 0))
        if day is None or asked.sequence > day.next_place:
            reason = f"session {name.decode('latin-1')!r} has no message {asked.sequence}"
            self._reject(actions, soupbin.REJECT_NO_SESSION, reason)
            return
        self._trading_date, self._next = names[name], asked.sequence or day.next_place
        actions.append(soupbin.login_accepted(name, self._next))
        self._ask(actions)
        self._receive_held(actions, 0)

    def _ask(self, actions: list[Action]) -> None:
        """Request the packets from the next number on; `replayed` gets them."""
        self.state = State.REPLAYING
        actions.append(Replay(self.session_id, self._next, self._trading_date))

    def replayed(self, records: bytes) -> list[Action]:
        """Send the next packets; none: the day is over, and all of it was read."""
        if self._trading_date not in self._days:
            return self.voided("the requested trading day is no longer available")
        if not records:
            return [soupbin.END_OF_SESSION_PACKET, *self._end_session()]
        actions: list[Action] = [records]
        at = 0
        while at < len(records):
            at += 2 + int.from_bytes(records[at : at + 2], "big")
            self._next += 1
        self._ask(actions)
        return actions

    def tick(self, now_ns: int) -> list[Action]:
        """Also close the connection when the reader takes too long for packets that are there."""
        actions = super().tick(now_ns)
        day, (number, since_ns) = self._days.get(self._trading_date), self._waiting
        if number != self._next or (day is not None and day.next_place == number):
            self._waiting = self._next, now_ns
        elif self.state is State.REPLAYING and now_ns - since_ns >= TAKEN_WITHIN_NS:
            self._close(actions, "the client is reading too slowly")
        return actions

    def _receive_other(self, frame: bytes, actions: list[Action], not_after_ns: int) -> None:
        if frame[0] == soupbin.UNSEQUENCED and self.state is State.REPLAYING:
            self._close(
                actions, "a market data client may send only heartbeats and a logout", is_fault=True
            )
        else:
            super()._receive_other(frame, actions, not_after_ns)
