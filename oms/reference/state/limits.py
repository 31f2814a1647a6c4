"""Checks duplicates, order rates, open orders, exposure and short sales: the limits of SET_RISK.

Called by risk for orders that enter, and by the matcher for cancels. Promises: 0 is no limit;
recent orders and used rates are changed only by commands that pass the order rate, and by time.

An order rate is a bucket with room for order_rate - cancel_reserve commands, and a reserve for
cancel_reserve cancels. Used room is restored evenly, all of it in one window. If the rate of the
account or of the session is used up, the command is counted in neither. A command that passes this
check is counted even if it is refused later; one refused before is not. From rule version 13 on, a
cancel always passes, and uses whatever room is left.
"""

from collections.abc import Sequence

from oms.messages.enums import ShortSale, Side
from oms.messages.reasons import RejectReason
from oms.reference.admin import currencies
from oms.reference.checks import duplicates, less_risk
from oms.reference.checks.refusals import Refusal
from oms.reference.limit_state import Limits
from oms.reference.records import OrderRecord
from oms.reference.state.state import I64_MAX, Session, Venue

_SHORT = (Side.SELL_SHORT, Side.SELL_SHORT_EXEMPT)


def check_new(
    venue: Venue, session: Session, record: OrderRecord, request: Sequence[OrderRecord]
) -> Refusal | None:
    """Check a new order's limits that do not depend on its position.

    `request` has the order, and the other orders of its link.
    """
    account_id = record.account_id
    own, its = venue.account_limits[account_id], venue.session_limits[session.session_id]
    request = request if venue.has_rules_10 else [record]
    refusal = duplicates.check(venue, request) if record is request[0] else None
    refusal = refusal or take_rate(venue, session, account_id, is_cancel=False)
    if refusal:
        return refusal
    if not venue.has_rules_10:
        duplicates.remember(venue, request)
    live = venue.accounts[account_id - 1].live_orders
    for most, count in (
        (own.max_open_orders, live), (its.max_open_orders, session.live_orders)
    ):  # fmt: skip
        if 0 < most <= count:
            return Refusal(RejectReason.OPEN_ORDERS_LIMIT, had=count, limit=most)
    return None


def check_value(
    venue: Venue, account_id: int, *, side: int, currency_id: int, added: int, lowers_risk: bool
) -> Refusal | None:
    """Check exposure and short sale; `added`: the value of the order, less what a replace frees."""
    own = venue.account_limits[account_id]
    if own.max_exposure and not lowers_risk:
        account = venue.accounts[account_id - 1]
        exposure = currencies.exposure(venue, account, currency_id=currency_id, added=added)
        if exposure > own.max_exposure:
            needed = min(exposure, I64_MAX)
            return Refusal(RejectReason.EXPOSURE_LIMIT, needed=needed, limit=own.max_exposure)
    if own.short_sale == ShortSale.FORBIDDEN and side in _SHORT:
        return Refusal(RejectReason.SHORT_NOT_ALLOWED)
    return None


def take_rate(
    venue: Venue, session: Session, account_id: int, *, is_cancel: bool
) -> Refusal | None:
    """Count a command in the rates of session and account; refused: in neither, one is used up."""
    its, own = venue.session_limits[session.session_id], venue.account_limits[account_id]
    if not (its.order_rate or own.order_rate):
        return None
    limited = [limits for limits in (its, own) if limits.order_rate]
    for limits in limited:
        give_back(limits, venue.numbers.last_timestamp)
    chosen = [_bucket(limits, is_cancel=is_cancel) for limits in limited]
    if "" in chosen and not (is_cancel and less_risk.applies(venue)):
        full = limited[chosen.index("")]
        limit = full.order_rate - (0 if is_cancel else full.cancel_reserve)
        return Refusal(RejectReason.RATE_LIMIT, limit=limit)
    for limits, used in zip(limited, chosen, strict=True):
        if used:
            setattr(limits, used, getattr(limits, used) + limits.rate_window_ns)
        else:
            limits.used_orders = (limits.order_rate - limits.cancel_reserve) * limits.rate_window_ns
    return None


def give_back(limits: Limits, now_ns: int) -> None:
    """Restore the rate for the time since the last command: all of it in one window."""
    elapsed = min(now_ns - limits.used_ns, limits.rate_window_ns)
    orders = limits.order_rate - limits.cancel_reserve
    limits.used_orders = max(limits.used_orders - elapsed * orders, 0)
    limits.used_cancels = max(limits.used_cancels - elapsed * limits.cancel_reserve, 0)
    limits.used_ns = now_ns


def _bucket(limits: Limits, *, is_cancel: bool) -> str:
    """The counter for a command, for cancels the reserve first; "": the rate is used up."""
    window = limits.rate_window_ns
    if is_cancel and limits.used_cancels + window <= limits.cancel_reserve * window:
        return "used_cancels"
    orders = limits.order_rate - limits.cancel_reserve
    return "used_orders" if limits.used_orders + window <= orders * window else ""
