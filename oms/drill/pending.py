"""The scenarios in which a market order or a cancel is acknowledged before it has its effect.

`scenarios.py` lists them, and `wire/rewriters.py` changes their messages. Only Alpaca and FIX have
these states. The Binance and native APIs respond with a request's outcome.
"""

from typing import Final

from oms.drill import gaps
from oms.drill.play import NotExercised, Play
from oms.drill.steps import VENUE_S, forward
from oms.drill.tap import Trap
from oms.drill.verdict.orders import orders_of
from oms.drill.verdict.positions import Positions
from oms.drill.verdict.record import Kind, Message, OrderUpdate, Run
from oms.drill.wire.fix_rewriters import FixPendingCancels, FixPendingOrder
from oms.drill.wire.rewriters import AlpacaPendingCancels, AlpacaPendingOrder

APIS: Final = ("alpaca", "fix")
_ORDER_S: Final = 5
_CANCEL_S: Final = 3


def can_stay_pending(request: Message) -> bool:
    return request.api in APIS and request.terms is not None and request.terms.is_market


def pending_order(play: Play) -> None:
    request = _catch_market_order(play)
    assert request.terms is not None
    kind = FixPendingOrder if request.api == "fix" else AlpacaPendingOrder
    rewriter = play.tap.rewriter = kind(request, play.market.midpoint(request.terms.symbol))
    play.is_filling = False
    play.note_fault(f"the market order is acknowledged, but waits {_ORDER_S} s for its fill")
    forward(play)

    def accepted() -> OrderUpdate | None:
        return next((one for one in play.run.updates if one.client_id == rewriter.client_id), None)

    order = play.require(accepted, "the order was not accepted", VENUE_S)
    play.wait_past_exit(lambda: order.order_id not in play.observer.open_orders, _ORDER_S)
    if order.order_id in play.observer.open_orders:
        _fill_in_turn(play, order)
    ended_t = orders_of(play.run)[order.order_id].ended_t
    if ended_t == order.t:
        raise NotExercised("the order did not stay pending")
    play.run.hidden_order_id, play.run.uncertain = order.order_id, (order.t, ended_t)


def pending_cancel(play: Play) -> None:
    baseline = play.baseline
    is_fix = any(one.api == "fix" and one.kind & Kind.ORDER for one in baseline.sent)
    cancels = play.tap.rewriter = FixPendingCancels() if is_fix else AlpacaPendingCancels()
    has_canceled = any(one.is_canceled for one in baseline.updates)
    if not has_canceled and _holds_with_open_exit(baseline):
        # Such a program cancels its stop or its target only when it closes the position.
        play.is_filling = True
        play.start()
        play.require(lambda: cancels.order_ids or _holds_with_open_exit(play.run), "no exit rested")
        if not play.wait(lambda: cancels.order_ids, play.options.settle_s) and not play.run.exit:
            gaps.gap(play, gaps.held_symbols(play))
    else:
        play.is_filling = has_canceled
        play.start()
    play.require(lambda: cancels.order_ids, "no open order was canceled")
    play.is_filling = False
    play.note_fault(f"the cancel is acknowledged, but stays pending for {_CANCEL_S} s")
    play.wait_past_exit(lambda: None, _CANCEL_S)
    cancels.is_collecting = False
    play.wait_past_exit(lambda: not cancels.unanswered, VENUE_S)
    for order_id in dict.fromkeys(cancels.order_ids):
        play.observer.catch_up()
        if order := play.observer.open_orders.get(order_id):
            play.market.cancel(order)


def _catch_market_order(play: Play) -> Message:
    def caught() -> Message | None:
        trap = play.tap.trap
        if trap is None or (order := trap.caught) is None:
            return None
        if can_stay_pending(order) and order.terms and order.terms.symbol in play.market.prices:
            return order
        play.tap.trap, trap.fate = Trap(Kind.ORDER), "forward"
        return None

    play.tap.trap, play.is_filling = Trap(Kind.ORDER), True
    play.start()
    return play.require(caught, "no market order was sent")


def _fill_in_turn(play: Play, order: OrderUpdate) -> None:
    """No fill can pass an order of the program that has a better price."""
    for one in play.resting():
        if (one.symbol, one.sign) == (order.symbol, order.sign):
            play.fill(one)
        if order.order_id not in play.observer.open_orders:
            return
    raise NotExercised("the pending order could not be filled")


def _holds_with_open_exit(run: Run) -> bool:
    held = Positions(run).latest
    orders = (one.last for one in orders_of(run).values())
    return any(one.leaves and held.get(one.symbol, 0) * one.sign < 0 for one in orders)
