"""Recomputes each account's collateral after every entry (docs/rules/short-sales.md).

The orders, the position and the sale price come from the record. No event has the cash, the hold or
a position's cost, so those come from the response to an account query. A sale can be valued at a
hidden bid, so its price is known only as a range until the collateral has revealed it.
"""

from math import ceil

from oms.messages import admin_commands as ac
from oms.messages import commands as c
from oms.messages.enums import EventKind, Side
from oms.messages.event_records import figures_of
from oms.messages.reasons import RejectReason
from tests.guarantees.checker.orders import sign_of
from tests.guarantees.checker.record import Violation
from tests.guarantees.checker.sale_values import valuation

CAUSES_OF_DEFICITS = (ac.BustTrade, ac.SplitShares, ac.PayDividend, ac.Delist, ac.SetRisk)


def opened(record, order, event):
    """Note the price of a new or replaced order, and whether it may exceed the buying power."""
    account = record.accounts[order.account_id]
    if account.answer is None:
        return ()
    is_new = event.kind == EventKind.ORDER_ACCEPTED
    if not (is_new and order.link) or order is (order.link.entry or order.link.legs[0]):
        others = [o for o in record.orders_of(order.account_id) if o.sign < 0 and o is not order]
        if is_new and not others:
            account.sale_prices = 0, 0
    if order.sign < 0 and order.leaves:
        prices = valuation(record, order, is_new=is_new)
        account.sale_prices = tuple(map(max, account.sale_prices, prices, strict=True))
    elif order.sign > 0 and open_qty(record, order.account_id, 1) <= -account.position:
        account.has_cause = True  # It is a closing purchase.
    return ()


def open_qty(record, account_id, sign):
    """A link counts its larger leg, less the shares that its entry has yet to trade."""
    quantities = {}
    for order in record.orders_of(account_id):
        if order.sign == sign:
            key = order.link if order.is_leg else order
            to_come = order.entry.leaves if order.closes_entry else 0
            quantities[key] = max(quantities.get(key, 0), order.leaves - to_come)
    return sum(quantities.values())


def executed(record, order, event):
    """Note a fill that the manual lists as a cause of negative buying power."""
    account = record.accounts[order.account_id]
    if account.answer is None:
        return ()
    is_above_sales = event.price > account.sale_prices[0]
    if order.sign < 0:
        account.has_cause |= event.fee > 0 or is_above_sales
        return ()
    paid = event.price * event.qty + max(event.fee, 0)
    sales = [one for one in record.orders_of(order.account_id) if one.sign < 0]
    account.has_cause |= bool(sales) and paid > account.sale_prices[0] * event.qty
    if account.position < 0:
        short = next((one for one in account.answer.positions if one.qty < 0), None)
        is_dear = short is None or paid * -short.qty > 2 * -short.cost * event.qty
        account.has_cause |= is_dear
    if (
        order.link
        and not order.is_leg
        and open_qty(record, order.account_id, -1) > account.position
    ):
        legs = order.link.legs or record.command.orders[1:]  # They are accepted after its fills.
        account.has_cause |= legs[0].side != Side.BUY
    return ()


def restated(record, order, event):
    is_closing = record.covered(order) or order.leaves <= record.closable(order)
    if order.sign > 0 and event.price > order.price and is_closing:
        record.accounts[order.account_id].has_cause = True
    return ()


def rejected(record, _order, event):
    account, request = record.accounts.get(event.account_id), record.request
    if event.reason != RejectReason.INSUFFICIENT_CASH or account.answer is None:
        return
    if not isinstance(request, c.NewOrder) or any(_changes_orders(one) for one in record.events):
        return
    needed, had, _ = figures_of(record.data, record.offset)
    sign, answer = sign_of(request.side), account.answer
    if open_qty(record, event.account_id, sign) + request.order_qty <= -sign * account.position:
        if request.side != Side.BUY or needed <= answer.cash - answer.hold:
            yield Violation("collateral: a closing order is rejected", f"{needed} required")
    elif needed <= had or had not in (answer.buying_power, answer.cash - answer.hold):
        yield Violation("collateral: a rejection has wrong amounts", f"{needed} and {had}")


def _changes_orders(event):
    kinds = EventKind.ORDER_CANCELED, EventKind.ORDER_EXECUTED, EventKind.ORDER_RESTATED
    return event.kind in kinds


def split(record, ratio):
    for account in record.accounts.values():
        account.sale_prices = tuple(ceil(price / ratio) for price in account.sale_prices)


def answered(record, answer):
    """Check the response to an account query that follows an entry."""
    account = record.accounts[answer.account_id]
    before, has_cause = account.answer, account.has_cause
    account.answer, account.has_cause = answer if answer.limits.short_collateral else None, False
    if account.answer is None:
        if answer.collateral:
            yield Violation("collateral: an account without the setting has some", str(answer))
        return
    yield from _recompute(record, account, answer)
    has_cause |= isinstance(record.command, (*CAUSES_OF_DEFICITS, c.Act))
    if before and answer.buying_power < min(before.buying_power, 0) and not has_cause:
        detail = f"account {answer.account_id}: {before.buying_power} to {answer.buying_power}"
        yield Violation("collateral: the buying power falls below 0 without a cause", detail)


def _recompute(record, account, answer):
    proceeds = sum(-one.cost for one in answer.positions) if account.position < 0 else 0
    offered = max(open_qty(record, answer.account_id, -1) - max(account.position, 0), 0)
    rest = 2 * proceeds - answer.hold
    if offered and answer.collateral:
        lowest, highest = account.sale_prices
        price = min(max((answer.collateral - rest) // offered, lowest), highest)
        account.sale_prices = price, price
    expected = max(rest + offered * account.sale_prices[0], 0)
    if answer.collateral != expected:
        detail = f"account {answer.account_id} has {answer.collateral} instead of {expected}"
        yield Violation("collateral: it differs from the formula", detail)
