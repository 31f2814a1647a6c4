"""Guarantee 10: an unrealistic price does not defeat a limit on value or exposure.

A sale can be valued at a hidden bid, so its price is known only as a range. The limits must hold at
the lowest price. `test_first_price.py` covers an instrument without a reference price.
"""

from copy import copy

from oms.messages import admin_commands as ac
from oms.messages.enums import EventKind, OrdType, Phase
from oms.messages.reasons import RestatedReason
from oms.messages.rule_versions import RULES_SALE_VALUES
from tests.guarantees.checker.orders import PEGS
from tests.guarantees.checker.record import Violation


def opened(record, order, event):
    """Note the value of a new or replaced sale, and check any order against the account's sales."""
    is_new = event.kind == EventKind.ORDER_ACCEPTED
    if not (is_new and order.link) or order is (order.link.entry or order.link.legs[0]):
        record.valuing = copy(record.market), _highest_hidden_bid(record)
    if not _applies(record) or not order.leaves:
        return
    if order.sign < 0:
        prices = valuation(record, order, is_new=is_new)
        if record.only_lowers():
            # With another lifetime or trail, a smaller order may have been valued again.
            prices = min(prices[0], order.valued[0]), max(prices[1], order.valued[1])
        order.valued = prices
    if record.only_lowers():
        return
    limits, what = record.accounts[order.account_id].limits, "order" if is_new else "replace"
    if _lowest_value(order) > limits["max_order_value"]:
        yield Violation(f"10: an accepted {what} exceeds the maximum value", str(order))
    is_closing = record.only_closes(order)
    if not is_closing and _lowest_exposure(record, order.account_id) > limits["max_exposure"]:
        yield Violation(f"10: an accepted {what} exceeds the exposure limit", str(order))


def restated(record, order, event):
    if order.sign > 0 or not _applies(record):
        return ()
    lowest, highest = order.valued
    if event.reason == RestatedReason.SPLIT:
        old, new = record.command.old_shares, record.command.new_shares
        order.valued = lowest * old // new, -(-highest * old // new)
    elif event.reason == RestatedReason.DIVIDEND and lowest <= order.price:
        order.valued = min(lowest, event.price), highest
    elif event.reason == RestatedReason.ELECTED or (
        event.reason == RestatedReason.RELEASED and not order.is_stop
    ):
        order.valued = max(lowest, record.market.last), max(highest, _highest_price(record))
    return ()


def applied(record, _order, _event):
    """An upgrade values the open sales."""
    if isinstance(record.command, ac.SetRules) and record.command.rule_version == RULES_SALE_VALUES:
        for order in record.orders.values():
            if order.sign < 0:
                lowest = 0 if order.is_stop or order.is_leg else record.market.last
                order.valued = lowest, max(_highest_price(record), *_prices_of(order))
    return ()


def entry_ended(record):
    """An operator who cancels the orders in breach leaves none above a limit."""
    if not _applies(record) or not isinstance(record.command, ac.SetRisk):
        return
    if any(event.kind == EventKind.ORDER_RESTATED for event in record.events):
        return  # An order has entered the book after the cancels, with a new value.
    for order in record.canceled_by_operator:
        limits = record.accounts[order.account_id].limits
        if order.leaves and (
            _lowest_value(order) > limits["max_order_value"]
            or _lowest_exposure(record, order.account_id) > limits["max_exposure"]
        ):
            yield Violation("10: an order in breach stays open", str(order))


def _applies(record):
    return record.rule_version >= RULES_SALE_VALUES


def _lowest_value(order):
    limit = min(order.limit, order.price)  # A collar or a slide can move an order from its limit.
    return order.leaves * max(limit, order.valued[0])


def _lowest_exposure(record, account_id):
    values = {}
    for order in record.orders_of(account_id):
        key = order.link if order.is_leg else order
        values[key] = max(values.get(key, 0), _lowest_value(order))
    return sum(values.values())


def _highest_price(record):
    return max(record.market.last, record.market.bid, _highest_hidden_bid(record))


def _highest_hidden_bid(record):
    bids = [o for o in record.orders.values() if o.sign > 0 and not (o.is_dormant or o.is_waiting)]
    hidden = [o for o in bids if o.ord_type in PEGS or o.request.display == ord("N")]
    return max((order.limit for order in hidden), default=0)


def valuation(record, order, *, is_new):
    """The lowest and the highest price at which a sale can have been valued."""
    market, hidden = record.valuing
    if order.is_stop and not order.is_triggered:
        return (max(order.price, order.stop_price),) * 2
    limit = order.protection_price if order.ord_type == OrdType.MARKET else order.limit
    if order.entry and is_new:
        return (max(limit, order.link.expected_price),) * 2
    if order.entry and order.entry.leaves:  # A trailing entry's present price is in no event.
        return limit, max(limit, market.last, market.ask, market.bid, *_prices_of(order.entry))
    if market.phase != Phase.CONTINUOUS:
        lowest = order.limit if order.is_dormant else limit
        return max(lowest, market.last), max(limit, market.last)
    slide = market.tick if order.request.post_only else 0
    bids = market.bid, max(market.bid, hidden)
    return max(order.limit, market.last, bids[0]), max(order.limit, market.last, bids[1] + slide)


def _prices_of(entry):
    return entry.price, entry.stop_price, *entry.prices_seen
