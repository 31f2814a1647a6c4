"""States which rows of the directory each command changes, and applies such changes. Pure.

Nodes, gateways and the reporting database use this module to read only the changed rows after
DIRECTORY_CHANGED. Some fields change without that event: an instrument's phase and last price, kill
switches, restrictions, and a session's limits, sequence numbers and orders. In a copy of the
directory, those fields can therefore be stale.
"""

from collections import deque
from collections.abc import Iterable, Iterator
from enum import Enum, auto
from typing import Final, NamedTuple

from msgspec.structs import replace

from oms.bounds import EVENT_BYTES
from oms.messages.directory_parts import Also, RowSelection, counts_of
from oms.messages.enums import CommandKind as K
from oms.messages.enums import EventKind
from oms.messages.enums import LaterKind as L
from oms.messages.event_records import pick
from oms.messages.views import Directory

# A node keeps this many changes. A reader that is further behind reads the whole directory.
CHANGES_MAX: Final = 4_096

# In a DIRECTORY_CHANGED event, `order_id` is the changed row's ID and `qty` is the command's kind.
_CHANGE: Final = pick("event_seq", "order_id", "qty")


class Rows(Enum):
    """Which rows of the directory a command changes.

    The venue's settings are not listed, because every partial directory contains them.
    """

    NONE = auto()
    # INSTRUMENT, PARTICIPANT, ACCOUNT, USER and SESSION each mean that table's one row whose ID is
    # in the DIRECTORY_CHANGED event.
    INSTRUMENT = auto()
    PARTICIPANT = auto()
    ACCOUNT = auto()
    USER = auto()
    SESSION = auto()
    # Any instrument may have changed, because the event does not identify one.
    INSTRUMENTS = auto()
    TICKS = auto()  # Any instrument may have changed, but only in its tick size and tick table.
    ALL = auto()


ROWS: Final[dict[int, Rows]] = {
    K.ADD_INSTRUMENT: Rows.INSTRUMENT,
    K.ADD_PARTICIPANT: Rows.PARTICIPANT,
    K.ADD_ACCOUNT: Rows.ACCOUNT,
    K.ADD_USER: Rows.USER,
    K.OPEN_SESSION: Rows.SESSION,
    K.GRANT: Rows.USER,
    K.SET_LIMITS: Rows.NONE,  # An account's row in the directory does not contain its limits.
    K.SET_INSTRUMENT: Rows.INSTRUMENT,
    # For the venue's first currency, `changes_in` reports all instruments as changed instead.
    K.ADD_CURRENCY: Rows.NONE,
    # The event's ID is that of the tick table, even if the command assigns the table to an
    # instrument.
    K.SET_TICKS: Rows.TICKS,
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
    L.SET_ISIN: Rows.INSTRUMENT,
    L.RESTORE: Rows.ALL,
}


class Change(NamedTuple):
    """One DIRECTORY_CHANGED event."""

    event_seq: int
    rows: Rows
    row_id: int


class RecentChanges:
    """Keeps the latest DIRECTORY_CHANGED events among those that a node has indexed."""

    def __init__(self) -> None:
        self._changes: deque[Change] = deque()
        # `_changes` has every directory change after event `_after_seq`, up to event `_last_seq`.
        self._after_seq = self._last_seq = 0

    def note(self, data: bytes) -> None:
        """Record the directory changes among the next event records.

        If the events do not directly follow the previous ones, the earlier changes are forgotten.
        """
        first_seq = _CHANGE.unpack_from(data)[0]
        if first_seq != self._last_seq + 1:
            self._changes.clear()
            self._after_seq = first_seq - 1
        self._last_seq = first_seq + len(data) // EVENT_BYTES - 1
        self._changes += changes_in(data)
        while len(self._changes) > CHANGES_MAX:
            self._after_seq = self._changes.popleft().event_seq
        # A new day restarts the sequence numbers of all sessions, so a reader from before it must
        # read the whole directory.
        day_place = data[::EVENT_BYTES].rfind(EventKind.DAY_STARTED)
        if day_place >= 0:
            self._after_seq = max(self._after_seq, first_seq + day_place)

    def between(self, *, after_seq: int, last_seq: int) -> RowSelection | None:
        """Return the directory rows that changed after event `after_seq`, up to event `last_seq`.

        `last_seq` is the engine's last event. Returns None if the whole directory must be read.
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
        # Readers store a currency's code with each instrument. Only the first currency can be used
        # by instruments before it gets its code, so adding it changes every instrument.
        if command == K.ADD_CURRENCY and row_id == 1:
            rows = Rows.INSTRUMENTS
        yield Change(event_seq, rows, row_id)


def changed_rows(changes: Iterable[Change]) -> RowSelection | None:
    """Return the directory rows to read again after these changes, or None for all of them."""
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
    """Return the directory `whole`, updated with the settings and rows of the partial `part`.

    Unchanged tables are shared with `whole`. Returns None if `part` is from another cluster or
    history, or if rows would be missing.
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


def _patched[Row](rows: list[Row], changed: list[Row], field: str) -> list[Row]:
    """Return `rows` with the `changed` rows replaced or appended, by the ID in `field`.

    A row whose ID would leave a gap is omitted, so the caller finds too few rows.
    """
    if not changed:
        return rows
    result = rows.copy()
    for row in changed:
        place = getattr(row, field) - 1
        if place <= len(result):
            result[place : place + 1] = [row]
    return result
