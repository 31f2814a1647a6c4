"""Finds the watched accounts that a frame of events has changed, or may have changed.

`venue.py` passes in all events, and `state_channels.py` registers the watchers. A change of a
valuation is not reported. An administrative command that is not listed here counts as a possible
change of every account, because its events need not name the accounts, as with a transfer.
"""

from itertools import compress
from typing import Final, Protocol

from oms.bounds import EVENT_BYTES
from oms.messages.enums import CommandKind, EventKind, LaterKind
from oms.messages.event_records import pick, place_of

_WITH_ACCOUNT: Final = (
    EventKind.ORDER_ACCEPTED, EventKind.ORDER_REPLACED, EventKind.ORDER_CANCELED,
    EventKind.ORDER_EXECUTED, EventKind.ORDER_RESTATED, EventKind.TRADE_BUSTED,
    EventKind.ACCOUNT_TRIPPED, EventKind.PAYMENT,
)  # fmt: skip
_HAS_ACCOUNT: Final = bytes(kind in _WITH_ACCOUNT for kind in range(256))
_OF_VENUE: Final = frozenset((EventKind.DAY_STARTED, EventKind.DAY_ENDED, EventKind.RESTORED))
_APPLIED: Final = int(EventKind.ADMIN_APPLIED)
_DEPOSITS: Final = (CommandKind.DEPOSIT_CASH, CommandKind.DEPOSIT_SHARES)
# These commands change an account at most through the events of its orders.
_WITHOUT_EFFECT: Final = frozenset((
    CommandKind.ADD_INSTRUMENT, CommandKind.ADD_PARTICIPANT, CommandKind.ADD_ACCOUNT,
    CommandKind.ADD_USER, CommandKind.OPEN_SESSION, CommandKind.GRANT, CommandKind.SET_PHASE,
    CommandKind.ADMIN_MASS_CANCEL, LaterKind.SET_USER, LaterKind.SET_CREDENTIAL,
    LaterKind.SET_SESSION, LaterKind.SET_LAST_PRICE, LaterKind.ADMIN_CANCEL_ORDER,
    LaterKind.SET_ISIN,
))  # fmt: skip
_SUBJECT_AND_COMMAND: Final = pick("order_id", "qty")
_ID_BYTES: Final = 4
_ACCOUNT_IDS: Final = slice(place_of("account_id") // _ID_BYTES, None, EVENT_BYTES // _ID_BYTES)


class AccountWatcher(Protocol):
    """The channel `account` of one account."""

    def note_change(self) -> None:
        """An event has named the account."""

    def note_possible_change(self) -> None:
        """An event may have changed any account."""


def report_changes(data: bytes, watchers: dict[int, AccountWatcher]) -> None:
    """Notify the watchers, whose keys are account IDs, of the events in `data`."""
    kinds = data[::EVENT_BYTES]
    account_ids = memoryview(data).cast("I")[_ACCOUNT_IDS]
    changed = set(compress(account_ids, kinds.translate(_HAS_ACCOUNT)))
    concerns_all, place = not _OF_VENUE.isdisjoint(kinds), -1
    while (place := kinds.find(_APPLIED, place + 1)) >= 0:
        subject_id, command = _SUBJECT_AND_COMMAND.unpack_from(data, place * EVENT_BYTES)
        if command in _DEPOSITS or command == CommandKind.TRANSFER:
            changed.add(subject_id)
        concerns_all |= command not in _DEPOSITS and command not in _WITHOUT_EFFECT
    for account_id in changed:
        if account_id in watchers:
            watchers[account_id].note_change()
    if concerns_all:
        for watcher in watchers.values():
            watcher.note_possible_change()
