"""Reads ACCOUNT_TRIPPED, the event that reports that an account has reached a daily limit.

The event is on no topic and in no session's stream. Nodes, `oms log`, `oms why` and the lab read it
from the log's events. This module is pure.
"""

from typing import Final, NamedTuple

from oms.messages.enums import DayLimit, EventKind
from oms.messages.event_records import Event, pick
from oms.messages.reasons import RejectReason
from oms.messages.refusals import trip_text
from oms.messages.views import AccountView

_FIELDS: Final = pick("reason", "account_id", "day_limit", "day_used")
_CANCELED: Final = int(EventKind.ORDER_CANCELED)
_DAY_LIMIT: Final = int(RejectReason.DAY_LIMIT)
_LIMITS: Final = frozenset(
    (
        RejectReason.DAY_LIMIT,
        RejectReason.CLOSE_ONLY,
        RejectReason.PRICE_COLLAR,
        RejectReason.VALUE_ABOVE_MAX,
        RejectReason.EXPOSURE_LIMIT,
    )
)


class Trip(NamedTuple):
    """The daily limit that an account has reached, which makes the account close-only.

    `used` and `limit` are in units of money, or are numbers of fills.
    """

    account_id: int
    kind: DayLimit
    used: int
    limit: int

    @property
    def text(self) -> str:
        """A sentence that describes the daily limit reached, and ends with the usage and limit."""
        return trip_text(self.kind, used=self.used, most=self.limit)

    @property
    def figures(self) -> str:
        """The usage and the limit as text, for example "loss 102.00, limit 100.00"."""
        return self.text.rpartition(": ")[2]


def trip_at(data: bytes | memoryview, offset: int = 0) -> Trip:
    """Decode the ACCOUNT_TRIPPED event at `offset`, which reports a daily limit reached."""
    kind, account_id, limit, used = _FIELDS.unpack_from(data, offset)
    return Trip(account_id, DayLimit(kind), used, limit)


def trip_of(account: AccountView) -> Trip | None:
    """Return the daily limit that an account has reached and that is still in force, or None."""
    day = account.day_limits
    if not day.tripped_by:
        return None
    return Trip(account.account_id, DayLimit(day.tripped_by), day.tripped_used, day.tripped_limit)


def is_canceled_by_trip(event: Event) -> bool:
    return event.kind == _CANCELED and event.reject_reason == _DAY_LIMIT


def is_canceled_by_limit(event: Event) -> bool:
    """Return whether a daily limit or another limit has canceled or reduced an accepted order."""
    is_unrequested = event.kind == _CANCELED and not event.orig_user_ref_num
    return is_canceled_by_trip(event) or (is_unrequested and event.reject_reason in _LIMITS)
