"""Fees: schedules, what an order pays for a fill, what is held for it.

Called by risk, the ledger, the matcher and the administration. Promises: an order's fees add up to
the exact fee rounded up once; what one account pays another one receives.
"""

from oms.bounds import FEE_RATE_MAX, FEE_SCHEDULES_MAX
from oms.messages import records
from oms.messages.enums import CommandKind, Side
from oms.messages.reasons import RejectReason
from oms.reference.order import FeeSchedule, Order
from oms.reference.state.state import Answer, Venue, check_id

_FIELDS = records.pick(
    CommandKind.SET_FEES, "schedule_id", "account_id", "maker_rate", "taker_rate", "fee_account_id"
)
_SCALE = 10_000_000  # rates are in 10^-7


def settle_terms(venue: Venue, order: Order) -> None:
    """Give an accepted or replaced order the fee rates of its account's present schedule."""
    schedule = schedule_of(venue, order.account_id)
    order.fee_carry = order.fee_carry if order.fees and schedule else 0
    order.fees = schedule


def most(schedule: FeeSchedule | None, side: int, amount: int, carry: int = 0) -> int:
    """The highest possible fee of a buy for `amount`; sales pay from their proceeds."""
    if schedule is None or side != Side.BUY:
        return 0
    rate = max(schedule.maker_rate, schedule.taker_rate)
    return max(0, _to_money_rounded_up(rate * amount - carry)) if rate > 0 else 0


def schedule_of(venue: Venue, account_id: int) -> FeeSchedule | None:
    """The schedule for an account's new orders; None: no fees."""
    schedule_id = venue.accounts[account_id - 1].fee_schedule
    return venue.fees[schedule_id - 1] if schedule_id else None


def charge(venue: Venue, order: Order, *, is_maker: bool, amount: int) -> int:
    """Charge one side of a fill, or pay its rebate. Returns the fee, below zero a rebate."""
    if order.fees is None:
        return 0
    rate = order.fees.maker_rate if is_maker else order.fees.taker_rate
    due = rate * amount - order.fee_carry  # minus what was charged too much before
    fee = _to_money_rounded_up(due)
    order.fee_carry = fee * _SCALE - due
    venue.balance(order.account_id, order.instrument_id).cash -= fee
    venue.balance(order.fees.fee_account_id, order.instrument_id).cash += fee
    venue.count_for_day(order.account_id, order.instrument_id, loss=fee)
    return fee


def _to_money_rounded_up(due: int) -> int:
    return -(-due // _SCALE)


def set_fees(venue: Venue, record: bytes) -> Answer:
    schedule_id, account_id, maker, taker, fee_account_id = _FIELDS.unpack(record)
    if account_id:
        return _assign_schedule(
            venue, schedule_id, account_id, maker, taker, fee_account_id
        ), schedule_id
    reason = check_id(schedule_id, len(venue.fees), FEE_SCHEDULES_MAX)
    fee_account = venue.account(fee_account_id)
    if reason or fee_account is None:
        return reason or RejectReason.UNKNOWN_ID, schedule_id
    if venue.refuses(maker_rate=abs(maker) > FEE_RATE_MAX, taker_rate=abs(taker) > FEE_RATE_MAX):
        return RejectReason.BAD_VALUE, schedule_id
    venue.fees[schedule_id - 1 : schedule_id] = [FeeSchedule(maker, taker, fee_account_id)]
    fee_account.may_owe = True
    return RejectReason.NONE, schedule_id


def _assign_schedule(
    venue: Venue, schedule_id: int, account_id: int, maker: int, taker: int, fee_account_id: int
) -> int:
    account = venue.account(account_id)
    if account is None or schedule_id > len(venue.fees):
        return RejectReason.UNKNOWN_ID
    if venue.refuses(maker_rate=maker, taker_rate=taker, fee_account_id=fee_account_id):
        return RejectReason.BAD_VALUE
    account.fee_schedule = schedule_id
    return RejectReason.NONE
