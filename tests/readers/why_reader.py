"""`oms why`: its explanation of an order since the order's entry or latest replace.

Each explanation replays the log several times, so only some orders of a seed are explained. Those
that the venue has changed on its own come first.
"""

import re
from fractions import Fraction

from oms.lab.why.explain import explain
from oms.lab.why.log import KeptLog
from oms.messages.enums import EventKind, OrdType
from oms.messages.reasons import CancelReason, RestatedReason
from tests.readers.truth import agree

NAME = "oms why"
ORDERS_MAX = 4
FILLED = re.compile(r"filled ([\d,.]+) at ([\d,.]+), ([\d,.]+) open")
BUSTED = re.compile(r"([\d,.]+) of the filled quantity busted")
CAUSE = re.compile(r"because the (?:entry|leg), order (\d+),")
STEP = re.compile(r"triggered|filled")
OUTCOME = re.compile(r"([\d,.]+) filled")


def check(stage, truth):
    changed = {
        truth.lives[event.order_id]
        for event in truth.events
        if event.kind in {EventKind.ORDER_RESTATED, EventKind.TRADE_BUSTED}
        or (event.kind, event.reason) == (EventKind.ORDER_CANCELED, CancelReason.LINKED)
    }
    lives = sorted(
        dict.fromkeys(truth.lives.values()), key=lambda life: (life not in changed, not life.fills)
    )
    for life in lives[:ORDERS_MAX]:
        streamed = explain(stage.entries, str(life.last.order_id))
        _check_order(streamed, life, truth)
        kept = explain(KeptLog(stage), str(life.last.order_id))
        agree(NAME, "the explanation of a market in memory", str(kept), str(streamed))


def _amount(text):
    return Fraction(text.replace(",", ""))


def _is_trigger(event):
    return event.kind == EventKind.ORDER_RESTATED and event.reason == RestatedReason.ELECTED


def _check_order(why, life, truth):
    number = life.last.order_id
    view, about = truth.live.get(number), f"order {number} ({why.order}: {why.became})"
    agree(NAME, "whether an order is open", "still open" in why.became, view is not None, about)
    fills = [
        event
        for event in truth.events[life.last.event_seq - truth.events[0].event_seq :]
        if event.kind == EventKind.ORDER_EXECUTED and event.order_id == number
    ]
    is_filled = bool(fills) and not fills[-1].leaves_qty
    agree(NAME, "whether an order is filled", why.became.startswith("filled"), is_filled, about)
    if not is_filled:
        said = OUTCOME.match(why.became)
        total = sum(life.fills[event.match_id][1] for event in fills)
        agree(NAME, "the filled quantity", _amount(said[1]) if said else 0, total, about)
    _check_link(why, life, truth, about)
    busted = sum(life.fills[one.match_id][1] for one in fills if one.match_id in life.busts)
    said = BUSTED.search(why.became)
    agree(NAME, "the busted quantity", _amount(said[1]) if said else 0, busted, about)
    if "TRAILING" in OrdType(life.last.ord_type).name:
        agree(NAME, "the label of a stop price", "initial stop price" in why.order, True, about)
    if any(label == "..." for label, _ in why.lines):
        return
    steps = [
        "triggered" if event.kind == EventKind.ORDER_RESTATED else "filled"
        for event in truth.events[life.last.event_seq - truth.events[0].event_seq :]
        if event in fills or (event.order_id == number and _is_trigger(event))
    ]
    shown = [found[0] for _, text in why.lines if (found := STEP.match(text))]
    lines = [found.groups() for _, text in why.lines if (found := FILLED.match(text))]
    agree(NAME, "the number of fills", len(lines), len(fills), about)
    agree(NAME, "the trigger and the fills", shown, steps, about)
    for (qty, price, left), event in zip(lines, fills, strict=True):
        expected = life.fills[event.match_id]
        agree(NAME, "a fill", (_amount(price), _amount(qty)), expected, about)
        open_qty = event.leaves_qty * expected[1] / event.qty
        agree(NAME, "the open quantity after a fill", _amount(left), open_qty, about)


def _check_link(why, life, truth, about):
    """Each LINKED cancel must name another order of the same link."""
    view = truth.live.get(life.last.order_id)
    is_dormant = view is not None and view.is_dormant
    agree(NAME, "whether an order is dormant", "dormant" in why.became, is_dormant, about)
    if any(label == "..." for label, _ in why.lines):
        return
    cancels = [
        event
        for event in truth.events[life.last.event_seq - truth.events[0].event_seq :]
        if (event.kind, event.reason) == (EventKind.ORDER_CANCELED, CancelReason.LINKED)
        and event.order_id == life.last.order_id
    ]
    causes = [truth.lives[int(found[1])] for _, text in why.lines if (found := CAUSE.search(text))]
    others = [one.link.link_id for one in causes if one is not life]
    agree(NAME, "the causes of LINKED cancels", others, [life.link.link_id] * len(cancels), about)
