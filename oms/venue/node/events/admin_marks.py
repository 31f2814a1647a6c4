"""Records when each kind of administrative command was last applied.

The event index passes every chunk of records to `note`. The account feed uses the recorded event
numbers, or marks, to decide whether holdings may have changed without an order event. There is at
most one mark for each kind of command, and one for each account.
"""

from typing import Final

from oms.bounds import EVENT_BYTES
from oms.messages.admin_kinds import SILENT, Holdings, causes
from oms.messages.enums import CommandKind, EventKind
from oms.messages.event_records import pick

# In an ADMIN_APPLIED event, `order_id` is the ID that the command concerns, and `qty` is the kind
# of the command.
_APPLIED: Final = pick("event_seq", "order_id", "qty")
_ADMIN_APPLIED: Final = int(EventKind.ADMIN_APPLIED)
_DEPOSITS: Final = frozenset(causes(frozenset((Holdings.DEPOSIT,))))
# These commands can change the holdings of accounts that their event does not name.
_CAUSES: Final = causes(frozenset(Holdings) - SILENT - {Holdings.DEPOSIT})


class AdminMarks:
    """Records the `event_seq` of the latest administrative commands that can change holdings.

    It keeps one number for each cause of a change, and one for each account's deposits.
    """

    def __init__(self) -> None:
        self._causes: dict[str, int] = {}
        self._deposits: dict[int, int] = {}
        # This is the `event_seq` of the latest recorded command other than a deposit or transfer.
        self.last_seq = 0

    def note(self, data: bytes) -> None:
        kinds, place = data[::EVENT_BYTES], -1
        while (place := kinds.find(_ADMIN_APPLIED, place + 1)) >= 0:
            event_seq, concerned, command = _APPLIED.unpack_from(data, place * EVENT_BYTES)
            if command in _DEPOSITS:
                self._deposits[concerned] = event_seq
            elif command in _CAUSES:
                self._causes[_CAUSES[command]] = event_seq
                if command != CommandKind.TRANSFER:
                    self.last_seq = event_seq

    def causes(self, account_id: int, *, after_seq: int) -> set[str]:
        """Return the administrative causes that may have changed the holdings after `after_seq`."""
        found = {cause for cause, event_seq in self._causes.items() if event_seq > after_seq}
        if self._deposits.get(account_id, 0) > after_seq:
            found.add("DEPOSIT")
        return found
