"""The queue of the faults that wait at one gateway, or in one in-process market.

Each response and each request takes the oldest fault that waits for it, so no fault replaces
another. A request for a fault is confirmed only if the fault has happened or is in the queue. At
most WAITING_MAX faults wait for each name.
"""

import abc
from collections.abc import Callable, Collection, Iterable
from dataclasses import dataclass
from typing import Final

from oms.bounds import EVENT_BYTES
from oms.faults import refusals
from oms.faults.kinds import (
    FAULTS,
    REASONS,
    WAITING_MAX,
    InvalidWish,
    Reply,
    Target,
    Wish,
    describe,
    read_wish,
)
from oms.faults.logins import Logins
from oms.faults.order_names import OrderNames
from oms.faults.responses import Passed, pass_on
from oms.messages.commands import OrderCommand
from oms.messages.enums import EventKind
from oms.messages.event_records import Event, unpack_event
from oms.messages.views import Directory

# Besides the events of orders, these can end a command or change the names of an order.
_OTHER_EVENTS: Final = frozenset(
    (EventKind.SESSION_LOGGED_IN, EventKind.SESSION_LOGGED_OUT, EventKind.DAY_STARTED)
)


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

    def order_of(self, wish: Wish) -> Target | None:
        """The most recent names that anybody has noted for the fault's order."""
        return wish.order

    def note_order(self, wish: Wish, order: Target) -> None:
        """Record the names of the fault's order for the other gateways."""
        del wish, order


@dataclass(eq=False, slots=True)
class _Waiting:
    wish: Wish
    order: OrderNames | None
    marked: refusals.Sent | None = None  # The log is about to reject this command for the fault.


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
        if wish.ticket and any(one.wish.ticket == wish.ticket for one in self.queue):
            return
        # Some may have happened at other gateways, or were dropped because their order ended.
        if wish.order is not None or len(self.queue) >= WAITING_MAX:
            self.queue = [one for one in self.queue if self._ledger.has(one.wish)]
        if sum(one.wish.user == wish.user for one in self.queue) >= WAITING_MAX:
            text = f"{WAITING_MAX:,} faults already wait for {wish.user}; cancel them with none"
            raise InvalidWish("fault", text, is_temporary=True)
        order = (
            None if wish.order is None else OrderNames(self._ledger.order_of(wish) or wish.order)
        )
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
            if one.marked is None and is_meant(one.wish) and self._remove(one):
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
        for at, command in enumerate(commands):
            wish = self.take_for_command(session_id, command)
            if wish is not None:
                commands[at] = refusals.refused(command, REASONS[wish.reason])

    def take_for_command(self, session_id: int, command: OrderCommand) -> Wish | None:
        """Return the oldest fault that waits for this command. The caller must apply it.

        A fault that the log carries out stays in the queue until `read_events` sees it happen.
        """
        kind = refusals.kind_of(command)
        if kind in {"cancel", "replace"}:
            self.update_order_faults()
        if not kind or not self.queue:
            return None
        of_session = self._of_session(session_id)
        for one in of_session:
            if one.wish.of == kind and self._claim(one, command):
                return one.wish
        for one in of_session if kind == "replace" else ():
            if one.order is not None and self._is_for_order(one, command):
                one.order.note_replace(command)
        return None

    def _claim(self, one: _Waiting, command: OrderCommand) -> bool:
        """Whether a fault of the command's kind now belongs to that command."""
        if one.marked is not None or not self._is_for_order(one, command):
            return False
        if one.wish.fault != "refuse" or one.wish.reason not in REASONS:
            return self._remove(one)
        if not self._ledger.has(one.wish):
            self.queue.remove(one)
        elif not refusals.is_invalid(command):
            one.marked = refusals.Sent.of(command)
        return one.marked is not None

    def _is_for_order(self, one: _Waiting, command: OrderCommand) -> bool:
        if one.order is None:
            return True
        one.order.learn(self._ledger.order_of(one.wish) or one.order.order)
        return one.order.is_meant_by(command)

    def order_id_of(self, wish: Wish) -> int:
        """The present ID of the fault's order, which a replace in OUCH can change."""
        order = self._ledger.order_of(wish)
        return 0 if order is None else order.order_id

    def update_order_faults(self) -> None:
        """Queue the faults for single orders of which this gateway has not been told."""

    def read_events(self, data: bytes) -> None:
        """Settle the marked commands and follow the orders, before any client sees these events."""
        watching = [one for one in self.queue if one.marked or one.order]
        for offset in range(0, len(data) if watching else 0, EVENT_BYTES):
            if data[offset] < EventKind.TRADE or data[offset] in _OTHER_EVENTS:
                event = unpack_event(data, offset)
                for one in watching:
                    self._read_event(one, event, data, offset)

    def _read_event(self, one: _Waiting, event: Event, data: bytes, offset: int) -> None:
        if one.order is not None and one.order.follow(event, data, offset):
            self._ledger.note_order(one.wish, one.order.order)
        if one.marked is not None and one.marked.is_decided_by(event):
            marked, one.marked = one.marked, None
            if marked.is_rejected_by_fault(REASONS[one.wish.reason], event, data, offset):
                self._remove(one)

    def _of_session(self, session_id: int) -> list[_Waiting]:
        return [one for one in self.queue if one.wish.user in self._logins.names_of(session_id)]

    def _remove(self, one: _Waiting) -> bool:
        self.queue.remove(one)
        return self._ledger.remove(one.wish)
