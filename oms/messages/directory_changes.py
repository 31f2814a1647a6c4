"""States which rows of the directory each command changes, and applies such changes. Pure.

Nodes, gateways and the reporting database use it to read only those rows after DIRECTORY_CHANGED.
Some fields change without that event: an instrument's phase and last price, kill switches,
restrictions, and a session's limits, numbers and orders. A copy does not follow those fields.
"""

from collections import deque
from collections.abc import Iterable, Iterator
from enum import Enum, auto
from typing import Final, NamedTuple, TypeVar

from msgspec.structs import replace

from oms.bounds import EVENT_BYTES
from oms.messages.directory_parts import Also, RowSelection, counts_of
from oms.messages.enums import CommandKind as K
from oms.messages.enums import EventKind
from oms.messages.enums import LaterKind as L
from oms.messages.event_records import pick
from oms.messages.views import Directory

CHANGES_MAX: Final = 4_096  # A reader that is further behind reads the whole directory.

_CHANGE: Final = pick("event_seq", "order_id", "qty")  # The last two are the ID and the command.
_Row = TypeVar("_Row")


class Rows(Enum):
    """The rows that a command changes, apart from the settings, which every part contains."""

    NONE = auto()
    INSTRUMENT = auto()  # This and the next four are the row with the event's ID.
    PARTICIPANT = auto()
    ACCOUNT = auto()
    USER = auto()
    SESSION = auto()
    INSTRUMENTS = auto()  # The event does not name the instruments.
    TICKS = auto()  # Likewise, but only an instrument's tick size and tick table can change.
    ALL = auto()


ROWS: Final[dict[int, Rows]] = {
    K.ADD_INSTRUMENT: Rows.INSTRUMENT,
    K.ADD_PARTICIPANT: Rows.PARTICIPANT,
    K.ADD_ACCOUNT: Rows.ACCOUNT,
    K.ADD_USER: Rows.USER,
    K.OPEN_SESSION: Rows.SESSION,
    K.GRANT: Rows.USER,
    K.SET_LIMITS: Rows.NONE,  # An account's row has no limits.
    K.SET_INSTRUMENT: Rows.INSTRUMENT,
    K.ADD_CURRENCY: Rows.NONE,  # `changes_in` makes an exception for the first currency.
    K.SET_TICKS: Rows.TICKS,  # The ID is the table's, even if an instrument adopts the table.
    K.SET_SCALES: Rows.INSTRUMENT,
    K.SET_RULES: Rows.ALL,
    L.SET_USER: Rows.USER,
    L.SET_CREDENTIAL: Rows.USER,
    L.SET_SESSION: Rows.SESSION,
    L.SET_CAPACITY: Rows.NONE,
    L.SET_LAST_PRICE: Rows.INSTRUMENT,
    L.SPLIT_SHARES: Rows.INSTRUMENT,
    L.SET_USER_STATUS: Rows.USER,
    L.PAY_DIVIDEND: Rows.INSTRUMENT,
    L.DELIST: Rows.INSTRUMENT,
    L.RELIST: Rows.INSTRUMENT,
    L.RESTORE: Rows.ALL,
}


class Change(NamedTuple):
    """One DIRECTORY_CHANGED event."""

    event_seq: int
    rows: Rows
    row_id: int


class RecentChanges:
    """The latest changes among the events that a node has indexed."""

    def __init__(self) -> None:
        self._changes: deque[Change] = deque()
        self._after_seq = self._last_seq = 0  # All changes between these events are known.

    def note(self, data: bytes) -> None:
        """Take the next event records. After a gap or a repetition, the list starts again."""
        first_seq = _CHANGE.unpack_from(data)[0]
        if first_seq != self._last_seq + 1:
            self._changes.clear()
            self._after_seq = first_seq - 1
        self._last_seq = first_seq + len(data) // EVENT_BYTES - 1
        self._changes += changes_in(data)
        while len(self._changes) > CHANGES_MAX:
            self._after_seq = self._changes.popleft().event_seq
        # A new day restarts the numbers of all sessions.
        day_place = data[::EVENT_BYTES].rfind(EventKind.DAY_STARTED)
        if day_place >= 0:
            self._after_seq = max(self._after_seq, first_seq + day_place)

    def between(self, *, after_seq: int, last_seq: int) -> RowSelection | None:
        """Return the rows that changed after one event, up to the engine's last event.

        Returns None if the whole directory must be read.
        """
        if last_seq != self._last_seq or not self._after_seq <= after_seq <= last_seq:
            return None
        found = []
        for change in reversed(self._changes):
            if change.event_seq <= after_seq:
                break
            found.append(change)
        return changed_rows(found)


def changes_in(data: bytes) -> Iterator[Change]:
    kinds, place = data[::EVENT_BYTES], -1
    while (place := kinds.find(EventKind.DIRECTORY_CHANGED, place + 1)) >= 0:
        event_seq, row_id, command = _CHANGE.unpack_from(data, place * EVENT_BYTES)
        rows = ROWS.get(command, Rows.ALL)
        # Readers keep a currency's code with each instrument. Only the first currency gets its code
        # when instruments can already use it.
        if command == K.ADD_CURRENCY and row_id == 1:
            rows = Rows.INSTRUMENTS
        yield Change(event_seq, rows, row_id)


def changed_rows(changes: Iterable[Change]) -> RowSelection | None:
    """Return the rows to read again, or None for the whole directory."""
    ids: dict[Rows, set[int]] = {}
    for _, rows, row_id in changes:
        ids.setdefault(rows, set()).add(row_id)
    if Rows.ALL in ids:
        return None
    return RowSelection(
        instrument_ids=tuple(ids.get(Rows.INSTRUMENT, ())),
        participant_ids=tuple(ids.get(Rows.PARTICIPANT, ())),
        account_ids=tuple(ids.get(Rows.ACCOUNT, ())),
        user_ids=tuple(ids.get(Rows.USER, ())),
        session_ids=tuple(ids.get(Rows.SESSION, ())),
        also=Also.ALL_INSTRUMENTS.value if ids.keys() & {Rows.INSTRUMENTS, Rows.TICKS} else 0,
    )


def patched(whole: Directory, part: Directory) -> Directory | None:
    """Return a whole directory with the part's settings and rows. Unchanged tables are shared.

    Returns None if the part does not continue this directory.
    """
    if (part.cluster_id, part.history) != (whole.cluster_id, whole.history):
        return None
    result = replace(
        part,
        instruments=_patched(whole.instruments, part.instruments, "instrument_id"),
        participants=_patched(whole.participants, part.participants, "participant_id"),
        accounts=_patched(whole.accounts, part.accounts, "account_id"),
        users=_patched(whole.users, part.users, "user_id"),
        sessions=_patched(whole.sessions, part.sessions, "session_id"),
        counts=None,
    )
    return result if counts_of(result) == part.counts else None


def _patched(rows: list[_Row], changed: list[_Row], field: str) -> list[_Row]:
    """A row that would leave a gap is omitted, so the caller finds too few rows."""
    if not changed:
        return rows
    result = rows.copy()
    for row in changed:
        place = getattr(row, field) - 1
        if place <= len(result):
            result[place : place + 1] = [row]
    return result
