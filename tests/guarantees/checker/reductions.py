"""Guarantee 8: a reduction that a fill overtakes never cancels another leg.

Such a request asks for a total above zero that the leg's fills have already reached.
"""

from oms.messages import commands as c
from oms.messages.reasons import CancelReason
from tests.guarantees.checker.record import Violation


def canceled(record, order, event):
    reduced = record.target
    if reduced is None or reduced is not order.other_leg or event.reason != CancelReason.LINKED:
        return
    is_overtaken = reduced.is_reduced_away and 0 < record.request.order_qty <= reduced.filled
    if is_overtaken and event.qty > order.owed:
        what = "replace" if isinstance(record.request, c.ReplaceOrder) else "reduction"
        yield Violation(f"8: an overtaken {what} cancels the other leg", str(order))
