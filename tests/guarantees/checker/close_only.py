"""Guarantee 3: a close-only position never grows and never changes its sign.

Only fills are checked, because an operator's changes of a position are an exception.
"""

from tests.guarantees.checker.orders import PEGS
from tests.guarantees.checker.record import Violation


def executed(record, order, event):
    if order.is_stop and record.has_own_kill(order) and event.qty > record.closable(order):
        yield Violation("3: a stop opens a position under a kill switch", str(order))
    if not record.is_close_only(order) or event.qty <= record.closable(order):
        return
    account = record.accounts[order.account_id]
    if order.precedes_restriction and not account.is_tripped:
        return
    state = "tripped" if account.is_tripped else "restricted"
    yield Violation(
        f"3: {_role(order)} opens a position of a {state} account",
        f"{order} trades {order.sign * event.qty:+} with a position of {account.position}",
    )


def _role(order):
    if order.is_leg:
        return "a leg"
    if order.is_stop:
        return "a stop"
    return "a peg" if order.ord_type in PEGS else "an order"
