"""Builds the records of runs for the tests of the drill's rules and reports."""

from decimal import Decimal

from oms.drill.verdict.record import Kind, Message, OrderUpdate, Reading, Run


def order(t, order_id, qty=1, *, fills_at=None, canceled_at=None, **terms):
    """Return the updates of a purchase of OAK."""
    qty = Decimal(qty)
    first = OrderUpdate(t, order_id, f"c{order_id}", "OAK", 1, qty, qty)._replace(**terms)
    ended = first._replace(leaves=Decimal(0))
    if fills_at is not None:
        return [first, ended._replace(t=fills_at, filled=qty, fill=qty, event="filled")]
    if canceled_at is not None:
        return [first, ended._replace(t=canceled_at, is_canceled=True, event="canceled")]
    return [first]


def bought(t, order_id, qty=1, **terms):
    return order(t, order_id, qty, fills_at=t, **terms)


def run_of(*orders, name="lost-response", is_informed=True, ended_t=100.0, **fields):
    """By default, a stream reports every update to the program."""
    updates = sorted((update for one in orders for update in one), key=lambda update: update.t)
    run = Run(name, updates=updates, ended_t=ended_t, **fields)
    if is_informed:
        run.received += [
            Message("binance", Kind.OTHER, "event", filled={one.order_id: one.filled}, t=one.t)
            for one in updates
        ]
    return run


def believes(qty, first_t, last_t):
    position = {"OAK": Decimal(qty)} if qty else {}
    return [Reading(t, t + 0.1, position) for t in range(first_t, last_t + 1)]
