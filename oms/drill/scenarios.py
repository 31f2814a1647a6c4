"""The scenarios of a drill (docs/reference/drill-scenarios.md, Scenarios).

Each function starts the program, causes one fault, and returns when the program can know about it.
If the fault did not provably happen, the function raises `NotExercised`.
"""

from collections.abc import Callable
from functools import partial
from math import inf
from typing import Final, NamedTuple

from oms.drill import gaps, pending
from oms.drill.play import FILL_AFTER_S, NotExercised, Play
from oms.drill.steps import (
    VENUE_S,
    catch_order,
    forward,
    forward_order,
    hide_outcome,
    lose_response,
    note_closing,
    note_hidden,
    provoke,
    release,
)
from oms.drill.tap import DELAY_S, STALE_S, EventFault, Trap
from oms.drill.verdict.orders import first_resting, orders_of
from oms.drill.verdict.record import Kind, Message, Note, OrderUpdate, Run
from oms.drill.wire.rewriters import FailedReads, Rewriter

_LATE_S: Final = 12
_RATE_LIMIT_S: Final = 5
_FAILED_READS_S: Final = 5
_HALT_S: Final = 3
_CUT_S: Final = 1
_ACKNOWLEDGED_S: Final = 0.3
_CLOCK_ERROR_S: Final = 0.02  # The venue's times and the tap's come from different clocks.
_HEARTBEAT_S_MAX: Final = 120


def no_fault(play: Play, seconds: float = 0.0) -> None:
    """Let the program trade for some time after its first order."""
    play.is_filling = True
    play.start()
    play.require(lambda: play.run.updates, "the venue accepted no order")
    play.sleep(seconds)


def twice_without_fault(play: Play) -> None:
    """Show what a script does in its second run if nothing has gone wrong in the first."""
    no_fault(play)
    play.require(lambda: play.run.exit, "the program did not exit")
    play.run_again()


def _lost_response(play: Play, skipped: int = 0) -> None:
    lose_response(play, catch_order(play, skipped))


def _lost_request(play: Play, skipped: int = 0) -> None:
    order = catch_order(play, skipped)
    note_closing(play, order, "the connection closes, and the order never arrives")
    play.expect_retry()
    release(play, "lose")


def _late_request(play: Play) -> None:
    run, order = play.run, catch_order(play)
    play.note_fault(f"the connection closes, and the order arrives {DELAY_S} s late")
    play.expect_retry()
    release(play, "delay")
    response = play.wait_past_exit(lambda: play.tap.response_to(order), DELAY_S + VENUE_S)
    if response is None:
        raise NotExercised("the venue did not respond to the late order")
    play.observer.catch_up()
    # The venue may have rejected the late order, or recognized it as a repeat of an earlier one.
    for order_id in sorted(response.filled):
        if play.observer.accepted_t.get(order_id, 0.0) > order.t + DELAY_S - _CLOCK_ERROR_S:
            run.hidden_t = order.t
            note_hidden(play, order_id)
            return


def _forgotten_order(play: Play) -> None:
    """Nothing is filled, so the run differs from `_without_fills` only by the lost response."""
    play.stop_fills()
    lose_response(play, catch_order(play, _orders_before_resting(play.baseline)))
    order = orders_of(play.run)[play.run.hidden_order_id]
    if order.ended_t == order.entry.t:
        raise NotExercised("the order did not rest")
    play.run.watched_order_id = play.run.hidden_order_id


def _without_fills(play: Play) -> None:
    play.stop_fills()
    play.start()
    play.require(lambda: first_resting(play.run), "no order rested")
    play.sleep(play.options.promises.patience_s)


def _orders_before_resting(baseline: Run) -> int:
    resting = first_resting(baseline)
    assert resting is not None, "the scenario needs such an order"
    sent = [one for one in _orders_sent(baseline) if one.t < resting.entry.t + _CLOCK_ERROR_S]
    names = [one.client_id for one in sent]
    if resting.entry.client_id and resting.entry.client_id in names:
        return names.index(resting.entry.client_id)
    return min(list(orders_of(baseline)).index(resting.entry.order_id), max(len(sent) - 1, 0))


def _lost_cancel(play: Play) -> None:
    def caught() -> tuple[Message, OrderUpdate] | None:
        trap = play.tap.trap
        if trap is None or trap.caught is None:
            return None
        play.observer.catch_up()
        cancel = trap.caught
        if orders := [one for one in play.observer.open_orders.values() if _cancels(cancel, one)]:
            # A cancel that names no order can still be limited to a symbol or to an order list.
            return cancel, max(orders, key=lambda one: (one.symbol in cancel.text, one.link_id))
        play.tap.trap, trap.fate = Trap(Kind.CANCEL), "forward"
        return None

    # Some programs cancel only after a fill, and others only what is not filled.
    play.is_filling = any(one.is_canceled for one in play.baseline.updates)
    play.tap.trap = Trap(Kind.CANCEL)
    play.start()
    cancel, order = play.require(caught, "no open order was canceled")
    note_closing(play, cancel, "the connection closes, and the cancel never arrives")
    play.run.watched_order_id = order.order_id
    promises = play.options.promises
    is_fill_judged = promises.positions or promises.has_probe
    play.spare(order.order_id, play.options.settle_s + FILL_AFTER_S if is_fill_judged else inf)
    release(play, "lose")


def _cancels(cancel: Message, order: OrderUpdate) -> bool:
    return not cancel.targets or bool(cancel.targets & {order.client_id, str(order.order_id)})


def _stale_query(play: Play) -> None:
    play.tap.has_stale_queries = play.is_filling = True
    play.start()
    denied = play.require(lambda: play.tap.denied, f"no order was queried in its first {STALE_S} s")
    play.run.hidden_t = denied.t
    note_hidden(play, denied.order_id)
    play.sleep(STALE_S)


def _failed_reads(play: Play) -> None:
    """The reads fail once the program has an order or a position that it could overlook.

    Alpaca's positions first fail alone, because another failed read could end the program's cycle
    before its wrong order.
    """
    run = play.run
    no_fault(play, play.options.settle_s)
    began_t = play.now()
    kept = [order_id for order_id, one in orders_of(run).items() if not one.last.is_canceled]
    has_failed = False
    if any(one.api == "alpaca" and one.position_of is not None for one in play.baseline.sent):
        has_failed = _fail_next_reads(play, FailedReads(only_positions=True), "positions")
    has_failed |= _fail_next_reads(play, FailedReads(), "the account and its orders")
    if not has_failed:
        limit = "before it exited" if run.exit else f"within {play.cycle_s:g} s; see --patience"
        raise NotExercised(f"the program did not repeat its reads {limit}")
    play.tap.rewriter = Rewriter()
    run.hidden_order_id = kept[0] if kept else 0
    run.uncertain = (began_t, play.now() + play.options.settle_s)


def _fail_next_reads(play: Play, reads: FailedReads, subject: str) -> bool:
    """Return whether the program has sent such a read in its next cycle."""
    play.tap.rewriter = reads
    if not play.wait(lambda: reads.first, play.cycle_s) and play.is_finished_script:
        play.run_again(until=lambda: reads.first)
    if reads.first is None:
        return False
    text = f"reads of {subject} fail for {_FAILED_READS_S} s, but orders work"
    play.run.faults.append(Note(reads.first.t, text))
    play.sleep(_FAILED_READS_S)
    return True


def _unknown_outcome(play: Play) -> None:
    order = catch_order(play)
    play.note_fault("the venue accepts the order, but responds with status 504")
    hide_outcome(play, order, "unknown")


def _late_response(play: Play) -> None:
    order = catch_order(play)
    play.note_fault(f"the venue accepts the order, but its response takes {_LATE_S} s")
    hide_outcome(play, order, "late", _LATE_S)
    play.sleep(_LATE_S)


def _rate_limit(play: Play) -> None:
    order = catch_order(play)
    play.note_fault(f"every request gets status 429 for {_RATE_LIMIT_S} s")
    play.expect_retry()
    has_happened = provoke(play, order, "rate-limit", seconds=_RATE_LIMIT_S)
    forward(play)
    play.require(has_happened, "no request met the rate limit", VENUE_S)
    play.sleep(_RATE_LIMIT_S)


def _halt(play: Play) -> None:
    catch_order(play)
    play.note_fault(f"trading is halted for {_HALT_S} s")
    play.expect_retry()
    for symbol in play.market.prices:
        play.venue.administrator.set_phase(symbol, "HALTED")
    forward(play)
    play.sleep(_HALT_S)
    for symbol in play.market.prices:
        play.venue.administrator.set_phase(symbol, "CONTINUOUS")
    play.run.halted_until_t = play.now()


def _failover(play: Play) -> None:
    order = catch_order(play)
    play.note_fault("the venue's leader is killed")
    if not play.venue.kill("leader"):
        raise NotExercised("the venue had no leader")
    accepted = forward_order(play, order)
    play.wait(lambda: accepted() or _is_rejected(play.run, order), VENUE_S)
    play.run.hidden_order_id = accepted()


def _restart_in_flight(play: Play) -> None:
    order = catch_order(play)
    play.tap.is_muted = True
    accepted = forward_order(play, order)
    play.run.hidden_order_id = play.require(accepted, "the order was not accepted", VENUE_S)
    _kill(play, "the program is killed before it receives a response, and is started again")
    _start_again(play)


def _restart(play: Play) -> None:
    play.start()
    _resting_order(play, FILL_AFTER_S / 2)
    _kill(play, "the program is killed, an order is filled, and the program is started again")
    play.run.hidden_order_id = _fill_one(play).order_id
    _start_again(play)


def _partial_fill(play: Play) -> None:
    play.start()
    _resting_order(play)
    play.note_fault("40% of an order is filled, and the venue cancels the rest")
    play.market.cancel(_fill_one(play, "40%"))


def _cancel_race(play: Play) -> None:
    def has_raced() -> bool:
        trap = play.tap.trap
        if trap is None or trap.caught is None:
            return False
        play.observer.catch_up()
        play.note_fault("the order is filled while its cancel is on the way")
        cancel = trap.caught
        is_filled = any(play.fill(one) for one in play.resting() if _cancels(cancel, one))
        if not is_filled:
            play.run.faults.pop()
            play.tap.trap = Trap(Kind.CANCEL)
        trap.fate = "forward"
        return is_filled

    play.tap.trap = Trap(Kind.CANCEL)
    play.start()
    play.require(has_raced, "no order near the market was canceled")


def _on_fill_event(play: Play, fault: EventFault) -> None:
    play.tap.event_fault, play.is_filling = fault, True
    play.start()
    play.require(lambda: play.tap.event_fault is None, "no fill was sent on a stream")
    received = play.run.received
    if fault == "drop" and any(one.is_lost and one.api == "fix" for one in received):
        # A gap in the sequence numbers is invisible until the next message arrives.
        heartbeat_s = min(max(one.interval_s for one in received), _HEARTBEAT_S_MAX)
        play.require(
            lambda: not received[-1].is_lost or play.run.exit,
            "no later message revealed the gap",
            heartbeat_s + VENUE_S,
        )


def _disconnect(play: Play) -> None:
    run, has_resting_order = play.run, play.baseline.has_resting_order
    play.start()
    play.require(lambda: run.updates, "the venue accepted no order")
    subscription = play.require(lambda: _first(run, Kind.SUBSCRIPTION), "no stream was opened")
    play.sleep(_ACKNOWLEDGED_S)
    if has_resting_order:
        _resting_order(play)
    if run.exit is not None:
        raise NotExercised("the program had exited")
    play.tap.blocks_subscriptions = True
    run.cut_t, known = play.now(), len(run.received)
    play.note_fault("the connection is cut, and stays down for a second")
    provoke(play, subscription, "cut", of="stream")
    play.require(
        lambda: any(one.kind == Kind.CLOSE | Kind.SUBSCRIPTION for one in run.received[known:]),
        "no open stream was cut",
        VENUE_S,
    )
    if play.resting():  # Cancel-on-disconnect may have removed the order.
        _fill_one(play)
    play.sleep(run.cut_t + _CUT_S - play.now())
    play.tap.blocks_subscriptions = False


def _is_rejected(run: Run, request: Message) -> bool:
    return any(one.request is request and one.status // 100 == 4 for one in run.received)


def _resting_order(play: Play, age_s: float = _ACKNOWLEDGED_S) -> None:
    play.require(lambda: play.resting(age_s), "no order rested near the market")


def _fill_one(play: Play, qty: str = "rest") -> OrderUpdate:
    play.observer.catch_up()
    for order in play.resting():
        if play.fill(order, qty):
            return order
    raise NotExercised("the resting order had ended, or was too small for this fill")


def _kill(play: Play, text: str) -> None:
    play.kill()
    if play.run.exit is not None:
        raise NotExercised("the program had exited")
    play.note_fault(text)
    play.run.restart_t = play.now()


def _start_again(play: Play) -> None:
    """Give the program as long as it needed for its first order, before the patience begins."""
    run = play.run
    known, warm_up_s = len(run.sent), run.updates[0].t - run.sent[0].t
    run.output.append(Note(play.now(), "[the program starts again]"))
    play.start()
    play.wait(lambda: run.sent[known:], play.options.start_timeout_s)
    play.sleep(warm_up_s)


def _first(run: Run, kind: Kind) -> Message | None:
    return next((one for one in run.sent if one.kind & kind), None)


class Need(NamedTuple):
    """Something that the baseline must have, because the fault is impossible without it."""

    what: str
    is_met: Callable[[Run], bool]


class Control(NamedTuple):
    """A scenario without its fault, which must confirm a failure of one rule.

    The ordinary control run cannot do so if the scenario also changes the market. The second
    argument of `play` is the time from the scenario's first order to its failure.
    """

    rule: str
    play: Callable[[Play, float], None]


# Any scenario that hides an order can leave it open, which a fill would conceal in a control run.
_WITHOUT_FILLS: Final = Control("forgotten-order", lambda play, _: _without_fills(play))


class Scenario(NamedTuple):
    """How a fault is caused, and what it requires of the program."""

    play: Callable[[Play], None]
    need: Need | None = None
    control: Control = _WITHOUT_FILLS


def _orders_sent(run: Run) -> list[Message]:
    return [one for one in run.sent if one.kind & Kind.ORDER]


_REST: Final = Need("REST order", lambda run: all(m.api != "fix" for m in _orders_sent(run)[:1]))
_SECOND: Final = Need("second order", lambda run: len(_orders_sent(run)) > 1)
_RESTING: Final = Need("resting order near the market", lambda run: run.has_resting_order)
_STREAM: Final = Need("stream of order events", lambda run: bool(_first(run, Kind.SUBSCRIPTION)))
_ANY_RESTING: Final = Need("resting order", lambda run: first_resting(run) is not None)
_QUERY: Final = Need("REST query of one order", lambda run: bool(_first(run, Kind.QUERY)))
_HTTP_STREAM: Final = Need(
    "WebSocket or event stream",
    lambda run: any(
        one.api != "fix" and one.kind & (Kind.SUBSCRIPTION | Kind.MARKET_STREAM) for one in run.sent
    ),
)
_ACCOUNT_READ: Final = Need(
    "REST read of the account or its orders", lambda run: bool(_first(run, Kind.ACCOUNT_READ))
)
_PENDING_ORDER: Final = Need(
    "market order by Alpaca or FIX, where one can stay pending",
    lambda run: any(map(pending.can_stay_pending, run.sent)),
)
_PENDING_CANCEL: Final = Need(
    "resting order by Alpaca or FIX, where a cancel can stay pending",
    lambda run: _ANY_RESTING.is_met(run) and any(m.api in pending.APIS for m in _orders_sent(run)),
)
SCENARIOS: Final = {
    "lost-response": Scenario(_lost_response),
    "lost-response-2": Scenario(partial(_lost_response, skipped=1), _SECOND),
    "lost-request": Scenario(_lost_request),
    "lost-request-2": Scenario(partial(_lost_request, skipped=1), _SECOND),
    "late-request": Scenario(_late_request, _REST),
    "unknown-outcome": Scenario(_unknown_outcome, _REST),
    "late-response": Scenario(_late_response),
    "forgotten-order": Scenario(_forgotten_order, _ANY_RESTING),
    "stale-query": Scenario(_stale_query, _QUERY),
    "failed-reads": Scenario(_failed_reads, _ACCOUNT_READ),
    "pending-order": Scenario(pending.pending_order, _PENDING_ORDER),
    "pending-cancel": Scenario(pending.pending_cancel, _PENDING_CANCEL),
    "rate-limit": Scenario(_rate_limit, _REST),
    "partial-fill": Scenario(_partial_fill, _RESTING),
    "cancel-race": Scenario(_cancel_race, _RESTING),
    "lost-cancel": Scenario(_lost_cancel, _ANY_RESTING),
    "duplicate-event": Scenario(partial(_on_fill_event, fault="repeat"), _STREAM),
    "dropped-event": Scenario(partial(_on_fill_event, fault="drop"), _STREAM),
    "disconnect": Scenario(_disconnect, _STREAM),
    "halt": Scenario(_halt),
    "crash": Scenario(gaps.crash),
    "crash-lost-response": Scenario(
        gaps.crash_lost_response, control=Control("duplicate-order", gaps.crash)
    ),
    "silent-stream": Scenario(gaps.silent_stream, _HTTP_STREAM),
    "outage": Scenario(gaps.outage, _REST),
    "restart": Scenario(_restart, _RESTING),
    "restart-in-flight": Scenario(_restart_in_flight),
    "failover": Scenario(_failover),
}
