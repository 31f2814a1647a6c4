"""The steps that several scenarios share: holding an order, and hiding its outcome.

`scenarios.py` and `gaps.py` call these functions. Each raises `NotExercised` if its step did not
provably happen.
"""

from collections.abc import Callable
from typing import Final

from oms.drill.play import FILL_AFTER_S, Play
from oms.drill.stage import USER
from oms.drill.tap import Fate, Trap
from oms.drill.verdict.record import Kind, Message

VENUE_S: Final = 10.0  # The venue carries out or rejects a request within this time.


def catch_order(play: Play, skipped: int = 0) -> Message:
    """Start the program, and hold its first order after `skipped` others."""
    trap = play.tap.trap = Trap(Kind.ORDER, skipped)
    play.is_filling = True
    play.start()
    order = play.require(lambda: trap.caught, f"no {'second ' if skipped else ''}order was sent")
    play.observer.catch_up()
    return order


def forward(play: Play) -> None:
    release(play, "forward")


def release(play: Play, fate: Fate) -> None:
    assert play.tap.trap is not None
    play.tap.trap.fate = fate


def forward_order(play: Play, order: Message) -> Callable[[], int]:
    """Forward the held order. The result returns its order ID, or 0 until it is accepted."""
    known = len(play.run.updates)
    forward(play)

    def accepted() -> int:
        for update in play.run.updates[known:]:
            if update.event == "accepted" and order.client_id in {"", update.client_id}:
                return update.order_id
        return 0

    return accepted


def hide_outcome(play: Play, order: Message, fault: str, seconds: int = 0) -> None:
    has_happened = provoke(play, order, fault, seconds=seconds, of="order")
    accepted = forward_order(play, order)
    play.is_filling = False
    note_hidden(play, play.require(accepted, "the order was not accepted", VENUE_S))
    play.is_filling = True
    play.require(has_happened, "the fault did not happen", VENUE_S)


def lose_response(play: Play, order: Message) -> None:
    note_closing(play, order, "the venue accepts the order, but its response is lost")
    hide_outcome(play, order, "lost")


def note_closing(play: Play, request: Message, text: str) -> None:
    """Note a fault that closes the connection of a request, which ends a FIX session."""
    if request.api == "fix":
        play.run.cut_t = play.now()
    play.note_fault(text)


def note_hidden(play: Play, order_id: int) -> None:
    """With `--max-open-orders`, the order stays open until the program's next step is due."""
    play.run.hidden_order_id = order_id
    if play.options.promises.max_open_orders is not None:
        play.spare(order_id, play.options.settle_s + FILL_AFTER_S)


def provoke(
    play: Play, request: Message, fault: str, *, seconds: int = 0, of: str = ""
) -> Callable[[], bool]:
    """Inject a fault at a request's gateway. The result returns whether it has happened."""
    before = play.venue.fault_count(USER, fault)
    gateway, of = ("f1", "") if request.api == "fix" else ("h1", of)
    play.venue.provoke(USER, fault, ms=seconds * 1_000, at=gateway, of=of)
    return lambda: play.venue.fault_count(USER, fault) > before
