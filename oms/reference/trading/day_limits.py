"""Daily limits on an account's loss, traded value and number of fills.

The ledger counts an account's usage while the account has any of the limits. After a command and
all the work that it causes, an account that has reached a limit is *tripped*: it becomes close-only
(restriction.py), and its orders that would open or enlarge a position are canceled (breach.py). A
trip is not a kill switch, because that would cancel a stop-loss when it is triggered.

A new day and FORGET_NAMES clear the counts and the trips. Lifting an account's kill switch clears
only its trip, so its next fill trips it again unless the limit has been raised.
"""

from oms.bounds import CURRENCY_RATE_ONE
from oms.messages import records
from oms.messages.enums import DayLimit, DaySetting, EventKind, LaterKind
from oms.messages.limit_views import DayLimitsView
from oms.messages.limits.row import DAY_SHIFT
from oms.messages.reasons import RejectReason
from oms.reference.checks import breach, officer_limits
from oms.reference.events.draft import Draft
from oms.reference.events.order_events import Events
from oms.reference.limit_state import DayLimits
from oms.reference.state.state import I64_MAX, Answer, Venue
from oms.reference.trading import day_basis, mass_cancel

_FIELDS = records.pick(
    LaterKind.SET_DAY_LIMITS, "account_id", "fields", "defaults", "max_day_loss", "max_day_value",
    "max_day_fills", "day_loss_from_close",
)  # fmt: skip
_ALL = int(~DayLimit(0))
_FROM_CLOSE = int(DaySetting.LOSS_FROM_CLOSE)
_NAMES = {DayLimit.LOSS: "max_loss", DayLimit.VALUE: "max_value", DayLimit.FILLS: "max_fills"}


def set_day_limits(venue: Venue, record: bytes) -> Answer:
    account_id, fields, defaults, loss, value, fills, from_close = _FIELDS.unpack(record)
    if account_id > len(venue.accounts):
        return RejectReason.UNKNOWN_ID, account_id
    known = _ALL | _FROM_CLOSE if venue.has_rules_10 else _ALL
    may_follow = known & ~fields if account_id else 0
    if venue.refuses(
        fields=fields & ~known, defaults=defaults & ~may_follow,
        max_day_loss=loss < 0, max_day_value=value < 0, max_day_fills=fills < 0,
        day_loss_from_close=fields & _FROM_CLOSE and from_close > 1,
    ):  # fmt: skip
        return RejectReason.BAD_VALUE, account_id
    for limits in [venue.account_limits[account_id]] if account_id else venue.account_limits[1:]:
        if venue.has_rules_10 and not limits.day.has_any():
            limits.basis.counted_from = venue.numbers.next_match_id - 1
    day = venue.account_limits[account_id].day
    _copy(day, fields, DayLimits(loss, value, fills))
    if fields & _FROM_CLOSE:
        venue.account_limits[account_id].basis.is_from_close = bool(from_close)
    if account_id:
        day.own = (day.own | fields) & ~defaults
        officer_limits.forget(venue, account_id, (fields | defaults) << DAY_SHIFT)
        _follow_defaults(venue, account_id, defaults)
    else:
        for account in venue.accounts:
            own = venue.account_limits[account.account_id].day.own
            _follow_defaults(venue, account.account_id, fields & ~own)
    return RejectReason.NONE, account_id


def _follow_defaults(venue: Venue, account_id: int, fields: int) -> None:
    """Set the account's daily limits in the bit mask `fields` to their default values.

    If the account then has a daily limit, it is queued for a check against its usage. Otherwise,
    its usage is cleared.
    """
    day = venue.account_limits[account_id].day
    values = officer_limits.defaults_for(venue, account_id)
    _copy(day, fields, DayLimits(*(values[name] for name in _NAMES.values())))
    if fields & _FROM_CLOSE:
        default = venue.account_limits[0].basis
        venue.account_limits[account_id].basis.is_from_close = default.is_from_close
    day_basis.update(venue, account_id)
    if day.has_any():
        venue.numbers.day_limits_due.add(account_id)
    else:
        _clear_counts(venue, account_id)


def _copy(target: DayLimits, fields: int, source: DayLimits) -> None:
    for bit, name in _NAMES.items():
        if fields & bit:
            setattr(target, name, getattr(source, name))


def clear_all(venue: Venue) -> None:
    day_basis.mark_all(venue)
    for account in venue.accounts:
        _clear_counts(venue, account.account_id)
        venue.account_limits[account.account_id].day.clear_trip()


def _clear_counts(venue: Venue, account_id: int) -> None:
    venue.account_limits[account_id].day.fills = 0
    for balance in venue.accounts[account_id - 1].balances:
        balance.day_loss = balance.day_value = 0


def trip_accounts(venue: Venue, events: Events) -> bool:
    """Make each account close-only that has reached a daily limit since the last call.

    Returns whether any account was tripped in this way.
    """
    due, has_tripped = venue.numbers.day_limits_due, False
    for account_id in sorted(due):
        day, used = venue.account_limits[account_id].day, view(venue, account_id)
        reached = [
            (limit, amount, most)
            for limit, amount, most in (
                (DayLimit.LOSS, used.day_loss, day.max_loss),
                (DayLimit.VALUE, used.day_value, day.max_value),
                (DayLimit.FILLS, used.day_fills, day.max_fills),
            )
            if 0 < most <= amount
        ]
        if day.tripped_by or not reached:
            continue
        has_tripped = True
        day.tripped_by, day.tripped_used, day.tripped_limit = reached[0]
        event = Draft(
            kind=EventKind.ACCOUNT_TRIPPED, reason=day.tripped_by, account_id=account_id,
            order_id=day.tripped_limit, price=day.tripped_used,
        )  # fmt: skip
        events.emit(event)
        if venue.accounts[account_id - 1].live_orders:
            mass_cancel.search_all(venue, breach.OF_TRIP)
    due.clear()
    return has_tripped


def view(venue: Venue, account_id: int) -> DayLimitsView:
    """Return an account's daily limits and their usage, or the default limits for account 0.

    Money is converted to the venue's first currency.
    """
    day = venue.account_limits[account_id].day
    balances = venue.accounts[account_id - 1].balances if account_id else []
    return DayLimitsView(
        day.max_loss, day.max_value, day.max_fills, day.own,
        _in_first_currency(venue, [balance.day_loss for balance in balances]),
        _in_first_currency(venue, [balance.day_value for balance in balances]),
        day.fills, day.tripped_by, day.tripped_used, day.tripped_limit,
        officer_limits.officer_mask(venue, account_id) >> DAY_SHIFT & sum(DayLimit),
        venue.account_limits[account_id].basis.is_from_close,
    )  # fmt: skip


def _in_first_currency(venue: Venue, amounts: list[int]) -> int:
    """Return the sum of one amount per currency, converted to the venue's first currency.

    Each amount is converted at the present rate, and rounded away from zero.
    """
    total = 0
    for currency, amount in zip(venue.currencies, amounts, strict=False):
        size = -(-min(abs(amount), I64_MAX) * currency.rate // CURRENCY_RATE_ONE)
        total += size if amount >= 0 else -size
    return max(min(total, I64_MAX), -I64_MAX)
