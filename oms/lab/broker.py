"""Adapts the guest's orders in a recorded day to the engine's rules, as a broker would. Pure.

* The engine refuses a plain sale of more shares than an account holds, so each sale is marked as a
  short sale. Covered sales are marked too, because a resting one can lose its cover, and could then
  no longer be replaced.
* The first instrument can have a second symbol. A connection sees it as the instrument ALIAS_ID.

A client checks that an acknowledgment has the terms that it sent, so those are restored for it.
"""

import struct
from copy import copy
from typing import Final

from msgspec.structs import replace

from oms.admin.samples import GUEST_FIRM
from oms.bounds import EVENT_BYTES, SYMBOL_BYTES_MAX
from oms.link.directory import DirectoryIndex
from oms.messages.commands import Command, MassCancel, NewLink, NewOrder, ReplaceOrder
from oms.messages.enums import EventKind, Side
from oms.messages.event_records import PLACES, pick
from oms.messages.second_symbol import FIRST_ID, second_symbols
from oms.messages.views import AccountView, OrderView

ALIAS_ID: Final = 0xFFFF_FFFF
_SELL: Final = int(Side.SELL)
_SELL_SHORT: Final = int(Side.SELL_SHORT)
_OPENED: Final = (int(EventKind.ORDER_ACCEPTED), int(EventKind.ORDER_REPLACED))
_ORDER_KEY: Final = pick("session_id", "user_ref_num")
_INSTRUMENT: Final = struct.Struct("<I")


class Broker:
    """Serves the account `account_id`. `aliases` has the instrument IDs by second symbol."""

    def __init__(self, account_id: int, aliases: dict[str, int]) -> None:
        self.account_id = account_id
        self.aliases = aliases
        self.marks_sales = True
        # The side and instrument of each changed order as it was sent, by session and number.
        self._sent: dict[tuple[int, int], tuple[int, int]] = {}

    def copy(self) -> Broker:
        other = copy(self)
        other._sent = dict(self._sent)  # noqa: SLF001 - it is of this class
        return other

    def use_limits(self, account: AccountView | None) -> None:
        """Leave sales as they are while the account's limits allow no short sales."""
        assert account is not None, "the venue has it"
        is_forbidden = account.limits is not None and account.limits.short_sale != 0
        self.marks_sales = account.short_limit > 0 and not is_forbidden

    def for_connections(self, directory: DirectoryIndex) -> DirectoryIndex:
        """The directory in which the second symbol is an instrument of its own."""
        seen = copy(directory)
        for alias in map(str.encode, self.aliases):
            seen.instruments = {**directory.instruments, alias: ALIAS_ID}
            seen.symbols = {**directory.symbols, ALIAS_ID: alias.ljust(SYMBOL_BYTES_MAX)}
            seen.scales = {**directory.scales, ALIAS_ID: directory.scales[FIRST_ID]}
            seen.aliases = {FIRST_ID: alias}
        return seen

    def to_engine(self, command: Command) -> Command:
        if type(command) is NewOrder:
            return self._adapted(command, command.session_id)
        if type(command) is NewLink:
            orders = tuple(self._adapted(one, command.session_id) for one in command.orders)
            return replace(command, orders=orders)
        if type(command) is MassCancel and command.instrument_id == ALIAS_ID:
            return replace(command, instrument_id=FIRST_ID)
        if type(command) is ReplaceOrder and (
            sent := self._sent.get((command.session_id, command.orig_user_ref_num))
        ):
            self._sent.setdefault((command.session_id, command.user_ref_num), sent)
        return command

    def _adapted(self, order: NewOrder, session_id: int) -> NewOrder:
        sent = side, instrument_id = order.side, order.instrument_id
        if side == _SELL and order.account_id == self.account_id and self.marks_sales:
            side = _SELL_SHORT
        if instrument_id == ALIAS_ID:
            instrument_id = FIRST_ID
        if (side, instrument_id) == sent:
            self._sent.pop((session_id, order.user_ref_num), None)  # of an earlier day
            return order
        self._sent[session_id, order.user_ref_num] = sent
        return replace(order, side=side, instrument_id=instrument_id)

    def events_as_sent(self, events: bytes) -> bytes:
        """The event records, in which each acknowledgment has the terms that were sent."""
        restored = None
        for offset in range(0, len(events), EVENT_BYTES):
            if events[offset] in _OPENED and (
                sent := self._sent.get(_ORDER_KEY.unpack_from(events, offset))
            ):
                restored = restored or bytearray(events)
                restored[offset + PLACES["side"][0]] = sent[0]
                _INSTRUMENT.pack_into(restored, offset + PLACES["instrument_id"][0], sent[1])
        return events if restored is None else bytes(restored)

    def order_as_sent(self, order: OrderView) -> OrderView:
        sent = self._sent.get((order.session_id, order.user_ref_num))
        return order if sent is None else replace(order, side=sent[0], instrument_id=sent[1])


def broker_for(directory: DirectoryIndex) -> Broker | None:
    """The broker for the venue of a backtest, which may come from a saved log."""
    aliases = second_symbols(user.name for user in directory.views.users)
    account_id = directory.accounts.get(GUEST_FIRM.encode())
    return None if aliases is None or account_id is None else Broker(account_id, aliases)
