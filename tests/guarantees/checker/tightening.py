"""Guarantee 7: tightening one limit never loosens another.

The venue shows the limit in force by what it accepts, by the figures of a rejection, and by a trip.
Each must agree with the limit that `accounts.py` derives from the commands.
"""

from math import ceil, inf

from oms.messages import admin_commands as ac
from oms.messages import commands as c
from oms.messages.enums import EventKind
from oms.messages.event_records import figures_of
from oms.messages.reasons import RejectReason
from oms.messages.trips import trip_at
from tests.guarantees.checker.accounts import DAY_FIELDS
from tests.guarantees.checker.record import Violation

LIMITS = {
    RejectReason.VALUE_ABOVE_MAX: "max_order_value",
    RejectReason.OPEN_ORDERS_LIMIT: "max_open_orders",
    RejectReason.EXPOSURE_LIMIT: "max_exposure",
}
DAY_LIMITS = {bit: name for name, bit in DAY_FIELDS.items()}


def accepted(record, order, _event):
    account = record.accounts[order.account_id]
    most_orders, most_qty = account.limits["max_open_orders"], account.limits["max_order_qty"]
    if most_orders < inf and len(record.orders_of(order.account_id)) > most_orders:
        yield _violation(account, "max_open_orders", f"{order} is accepted")
    if most_qty < inf and order.leaves > ceil(most_qty * record.market.split_ratio):
        yield _violation(account, "max_order_qty", f"{order} is accepted")


def rejected(record, _order, event):
    if event.reason in LIMITS:
        account, name = record.accounts[event.account_id], LIMITS[event.reason]
        applied = figures_of(record.data, record.offset).limit
        if applied != account.limits[name]:
            yield _violation(account, name, f"the rejection has {applied}")


def tripped(record, _order, _event):
    trip = trip_at(record.data, record.offset)
    account, name = record.accounts[trip.account_id], DAY_LIMITS[trip.kind]
    if trip.limit != account.limits[name]:
        yield _violation(account, name, f"the trip has {trip.limit}")


def entry_ended(record):
    if isinstance(record.command, (ac.SetDayLimits, ac.SetKill, c.Act)):
        return  # An operator may have changed the limit or cleared the trip after the fill.
    for event in record.events:
        if event.kind != EventKind.ORDER_EXECUTED:
            continue
        account = record.accounts[event.account_id]
        fills = account.day_fills.values()
        for name, used in (("max_day_fills", len(fills)), ("max_day_value", sum(fills))):
            if used >= account.limits[name] and account.is_usage_known and not account.is_tripped:
                yield _violation(account, name, f"{used} do not trip account {event.account_id}")


def _violation(account, name, observed):
    is_officers = account.officer_limits.get(name) == account.limits[name]
    whose = "an officer's" if is_officers else "an administrator's"
    what = "daily limit" if name in DAY_FIELDS else "order limit"
    detail = f"{name} is {account.limits[name]}, but {observed}"
    return Violation(f"7: {whose} {what} is not in force", detail)
