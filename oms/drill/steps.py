"""The steps that several scenarios share: holding an order, and hiding its outcome.

`scenarios.py` and `gaps.py` call these functions. Each raises `NotExercised` if its step did not
provably happen.
"""

from collections.abc import Callable
from typing import Final

from oms.drill.play import Play
from oms.drill.stage import USER
from oms.drill.tap import Trap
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
    assert play.tap.trap is not None
    play.tap.trap.fate = "forward"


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
    play.run.hidden_order_id = play.require(accepted, "the order was not accepted", VENUE_S)
    play.require(has_happened, "the fault did not happen", VENUE_S)


def provoke(
    play: Play, request: Message, fault: str, *, seconds: int = 0, of: str = ""
) -> Callable[[], bool]:
    """Inject a fault at a request's gateway. The result returns whether it has happened."""
    before = play.venue.fault_count(USER, fault)
    gateway, of = ("f1", "") if request.api == "fix" else ("h1", of)
    play.venue.provoke(USER, fault, ms=seconds * 1_000, at=gateway, of=of)
    return lambda: play.venue.fault_count(USER, fault) > before
