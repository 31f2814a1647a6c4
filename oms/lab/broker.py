"""Adapts the guest's orders in a recorded day to the engine's rules, as a broker would. Pure.

The engine refuses a plain sale of more shares than an account holds, so each sale is marked as a
short sale. Covered sales are marked too, because a resting one can lose its cover, and could then
no longer be replaced.

A client checks that an acknowledgment has the side that it sent, so that is restored for it.
"""

from copy import copy
from typing import Final

from msgspec.structs import replace

from oms.admin.samples import GUEST_FIRM
from oms.bounds import EVENT_BYTES
from oms.messages.commands import Command, NewLink, NewOrder, ReplaceOrder
from oms.messages.enums import EventKind, Side
from oms.messages.event_records import PLACES, pick
from oms.messages.views import AccountView, OrderView
from oms.venue.link.directory import DirectoryIndex

EXCHANGE: Final = "EXCH"  # The backtest's user that halts and resumes trading.
_EXCHANGES: Final = frozenset((EXCHANGE, "EXAAPL"))  # Logs of releases up to 0.39.0 have either.
_SENDER: Final = "REP01"  # The backtest's user that sends the recorded orders.
_SELL: Final = int(Side.SELL)
_SELL_SHORT: Final = int(Side.SELL_SHORT)
_OPENED: Final = (int(EventKind.ORDER_ACCEPTED), int(EventKind.ORDER_REPLACED))
_ORDER_KEY: Final = pick("session_id", "user_ref_num")


class Broker:
    """Serves the account `account_id`."""

    def __init__(self, account_id: int) -> None:
        self.account_id = account_id
        self.marks_sales = True
        self._marked: set[tuple[int, int]] = set()  # The session and number of each marked sale.

    def copy(self) -> Broker:
        other = copy(self)
        other._marked = set(self._marked)  # noqa: SLF001 - it is of this class
        return other

    def use_limits(self, account: AccountView | None) -> None:
        """Leave sales as they are while the account's limits allow no short sales."""
        assert account is not None, "the venue has it"
        is_forbidden = account.limits is not None and account.limits.short_sale != 0
        self.marks_sales = account.short_limit > 0 and not is_forbidden

    def to_engine(self, command: Command) -> Command:
        if type(command) is NewOrder:
            return self._adapted(command, command.session_id)
        if type(command) is NewLink:
            orders = tuple(self._adapted(one, command.session_id) for one in command.orders)
            return replace(command, orders=orders)
        if (
            type(command) is ReplaceOrder
            and (command.session_id, command.orig_user_ref_num) in self._marked
        ):
            self._marked.add((command.session_id, command.user_ref_num))
        return command

    def _adapted(self, order: NewOrder, session_id: int) -> NewOrder:
        if order.side == _SELL and order.account_id == self.account_id and self.marks_sales:
            self._marked.add((session_id, order.user_ref_num))
            return replace(order, side=_SELL_SHORT)
        self._marked.discard((session_id, order.user_ref_num))  # of an earlier day
        return order

    def events_as_sent(self, events: bytes) -> bytes:
        """The event records, in which each acknowledgment has the side that was sent."""
        restored = None
        for offset in range(0, len(events), EVENT_BYTES):
            if events[offset] in _OPENED and _ORDER_KEY.unpack_from(events, offset) in self._marked:
                restored = restored or bytearray(events)
                restored[offset + PLACES["side"][0]] = _SELL
        return events if restored is None else bytes(restored)

    def order_as_sent(self, order: OrderView) -> OrderView:
        is_marked = (order.session_id, order.user_ref_num) in self._marked
        return replace(order, side=_SELL) if is_marked else order


def broker_for(directory: DirectoryIndex) -> Broker | None:
    """The broker for the venue of a backtest, which may come from a saved log."""
    users = {user.name.strip("\0 ") for user in directory.views.users}
    account_id = directory.accounts.get(GUEST_FIRM.encode())
    is_backtest = _SENDER in users and not users.isdisjoint(_EXCHANGES)
    return Broker(account_id) if is_backtest and account_id is not None else None
