"""The queue of the faults that wait at one gateway, or in one in-process market.

Each response and each request takes the oldest fault that waits for it, so no fault replaces
another. A request for a fault is confirmed only if the fault has happened or is in the queue. At
most WAITING_MAX faults wait for each name.
"""

import abc
from collections.abc import Callable, Collection, Iterable
from typing import NamedTuple

from oms.faults import refusals
from oms.faults.kinds import (
    FAULTS,
    REASONS,
    WAITING_MAX,
    InvalidWish,
    Reply,
    Wish,
    describe,
    read_wish,
)
from oms.faults.logins import Logins
from oms.faults.responses import Passed, pass_on
from oms.messages.commands import OrderCommand
from oms.messages.views import Directory


class Way(abc.ABC):
    """One client's connection, as faults see it."""

    @property
    @abc.abstractmethod
    def connected_id(self) -> int:
        """The ID of the session that is logged in, or 0 if there is none."""

    @abc.abstractmethod
    def do(self, passed: Passed) -> None:
        """Send, hold and close as `passed` specifies."""

    def log_out(self) -> bool:
        """Send a Logout. Returns False if the protocol or the session's state has none."""
        return False


class Ledger:
    """The record of waiting faults that several gateways share. This default shares nothing."""

    def has(self, wish: Wish) -> bool:
        """Whether the fault has neither happened nor been canceled."""
        del wish
        return True

    def remove(self, wish: Wish) -> bool:
        """Remove a fault. Only the one caller that receives True may let it happen."""
        del wish
        return True


class _Waiting(NamedTuple):
    wish: Wish
    order: refusals.OrderNames | None


class Wishes:
    """See the module's header. `protocol` is a key of PROTOCOL_NAMES."""

    def __init__(self, protocol: str, ledger: Ledger | None = None) -> None:
        self.reasons: Collection[str] = REASONS  # A request can be rejected for these here.
        self.queue: list[_Waiting] = []  # Connections skip all other work while it is empty.
        self._protocol = protocol
        self._ledger = ledger or Ledger()
        self._directory: Directory | None = None
        self._index: Logins | None = None  # It is built when a fault needs it.

    def use_directory(self, directory: Directory) -> None:
        self._directory, self._index = directory, None

    @property
    def _logins(self) -> Logins:
        if self._directory is None:
            text = "the gateway is not connected to the venue yet"
            raise InvalidWish("gateway", text, is_temporary=True)
        if self._index is None:
            self._index = Logins(self._directory, self._protocol)
        return self._index

    # ---- requests for faults

    def hear(self, asked: Wish, ways: Iterable[Way]) -> Reply:
        """Accept or reject a request. `ways` are all connections."""
        try:
            self._logins.check_name(asked.user.strip().upper())
            wish = read_wish(asked, self._protocol, self.reasons)
            theirs = [way for way in ways if wish.user in self._logins.names_of(way.connected_id)]
            if wish.fault != "none":
                self._logins.check(wish)
            if not wish.is_question:
                self._carry_out(wish, theirs)
        except InvalidWish as error:
            return Reply(why_not=str(error), field=error.field, is_temporary=error.is_temporary)
        return Reply(does=describe(wish), is_here=bool(theirs))

    def _carry_out(self, wish: Wish, ways: list[Way]) -> None:
        """Raises: InvalidWish."""
        fault = FAULTS[wish.fault]
        if wish.fault == "none":
            for one in self.queue[:]:
                if self._logins.includes(wish.user, one.wish.user):
                    self._remove(one)
            return
        if fault.when != "now":
            self.add(wish)
            return
        if wish.fault == "logout":
            ways = [way for way in ways if way.log_out()]
        else:
            for way in ways:
                way.do(Passed(wait_ms=wish.ms, ends=fault.ends))
        if not ways:
            text = f"{self._logins.kind_of(wish.user)} {wish.user} is not connected"
            raise InvalidWish("user", text, is_temporary=True)

    def add(self, wish: Wish) -> None:
        """Append a fault that has passed `read_wish` to the queue. Raises: InvalidWish."""
        # Some may have happened at other gateways, or were dropped because their order ended.
        if wish.order is not None or len(self.queue) >= WAITING_MAX:
            self.queue = [one for one in self.queue if self._ledger.has(one.wish)]
        if sum(one.wish.user == wish.user for one in self.queue) >= WAITING_MAX:
            text = f"{WAITING_MAX:,} faults already wait for {wish.user}; cancel them with none"
            raise InvalidWish("fault", text, is_temporary=True)
        order = None if wish.order is None else refusals.OrderNames(wish.order)
        self.queue.append(_Waiting(wish, order))

    def drop_cancel_rejections(self, order_ids: Collection[int]) -> None:
        """Remove the faults that wait for the cancel of the order that has had these IDs."""
        for one in self.queue[:]:
            if refusals.rejects_cancel_of(one.wish, order_ids):
                self._remove(one)

    def cancel_all(self) -> None:
        self.queue.clear()

    # ---- responses and requests of clients

    def waiting_for(self, session_id: int) -> list[Wish]:
        """The faults that wait for a session, oldest first."""
        return [one.wish for one in self._of_session(session_id) if self._ledger.has(one.wish)]

    def take(self, session_id: int, is_meant: Callable[[Wish], bool]) -> Wish | None:
        """Remove and return the session's oldest fault of a kind. The caller must apply it."""
        for one in self._of_session(session_id):
            if is_meant(one.wish) and self._remove(one):
                return one.wish
        return None

    def pass_on(self, session_id: int, data: bytes) -> Passed:
        """Apply the next fault to whole messages. The caller must pass `Passed.rest` in again."""
        for one in self._of_session(session_id):
            if FAULTS[one.wish.fault].when == "response":
                passed = pass_on(one.wish, self._protocol, data)
                if passed is None:
                    break
                if self._remove(one):
                    return passed
        return Passed(data)

    def submit(self, session_id: int, commands: list[OrderCommand]) -> None:
        """Apply the waiting refusals to a client's commands on their way to the log."""
        if not self.queue:
            return
        for at, command in enumerate(commands):
            wish = self.take_refusal(session_id, command)
            if wish is not None:
                commands[at] = refusals.refused(command, REASONS[wish.reason])

    def take_refusal(self, session_id: int, command: OrderCommand) -> Wish | None:
        """Remove and return the oldest `refuse` fault that waits for this command."""
        kind = refusals.kind_of(command)
        for one in self._of_session(session_id):
            is_of_kind = one.wish.fault == "refuse" and one.wish.of == kind
            is_of_order = one.order is None or one.order.is_meant_by(command)
            if is_of_kind and is_of_order and self._remove(one):
                return one.wish
        for one in self._of_session(session_id):
            if one.order is not None:
                one.order.follow(command)
        return None

    def _of_session(self, session_id: int) -> list[_Waiting]:
        return [one for one in self.queue if one.wish.user in self._logins.names_of(session_id)]

    def _remove(self, one: _Waiting) -> bool:
        self.queue.remove(one)
        return self._ledger.remove(one.wish)
