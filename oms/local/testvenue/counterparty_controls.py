"""Carries out the requests to `/v1/test/counterparty` in the control process of a test venue.

Called by `controls.py`, for one request at a time. The orders that it has read are kept between
requests, so each request reads only the events since the previous one.
"""

from typing import Final

import msgspec

from oms.errors import (
    CommandRejected,
    InvalidArgument,
    OutcomeUnknown,
    QuorateError,
    VenueUnavailable,
)
from oms.local.testvenue.counterparty_host import counterparty_of
from oms.local.venue import LocalVenue
from oms.testvenue.controls import Control, Reply, Request
from oms.testvenue.counterparty import bodies
from oms.testvenue.counterparty.interface import ControlledOrder, Counterparty
from oms.testvenue.counterparty.results import CounterpartyRejected, OrderSnapshot, invalid
from oms.testvenue.counterparty.tracker import Tracker

ORDER_WITHIN_S: Final = 2.0  # Other controls wait while a request waits for its order.
BODIES: Final[dict[Control, type[msgspec.Struct]]] = {
    "counterparty-fill": bodies.CounterpartyFillRequest,
    "counterparty-cancel": bodies.CounterpartyTarget,
    "counterparty-bust": bodies.CounterpartyBustRequest,
    "counterparty-reject": bodies.CounterpartyRejectRequest,
    "counterparty-quote": bodies.CounterpartyQuoteRequest,
    "counterparty-withdraw": bodies.CounterpartyWithdrawRequest,
}
_CODES: Final[dict[type, str]] = {
    InvalidArgument: "MALFORMED",
    CommandRejected: "WRONG_STATE",
    OutcomeUnknown: "OUTCOME_UNKNOWN",
    VenueUnavailable: "UNAVAILABLE",
    QuorateError: "CONTROL_FAILED",
}


class CounterpartyControls:
    """The counterparty of one venue."""

    def __init__(self) -> None:
        self._tracker = Tracker()

    def carry_out(self, venue: LocalVenue, request: Request) -> Reply:
        body = msgspec.json.decode(request.body, type=BODIES[request.control])
        try:
            result = _act(counterparty_of(venue, self._tracker), body)
        except QuorateError as error:
            return Reply(
                code=next(_CODES[kind] for kind in type(error).__mro__ if kind in _CODES),
                detail=f"{error.what}: {error.why}; {error.do}",
                reason=error.cause if isinstance(error, CounterpartyRejected) else "",
            )
        encoded = msgspec.Raw(msgspec.json.encode(result))
        return Reply(result=encoded, event_seq=self._tracker.event_seq)


def _act(counterparty: Counterparty, body: msgspec.Struct) -> msgspec.Struct:
    if isinstance(body, bodies.CounterpartyWithdrawRequest):
        count = counterparty.withdraw(body.symbol or "")
        return bodies.CounterpartyWithdrawal(canceled_count=count)
    if isinstance(body, bodies.CounterpartyQuoteRequest):
        place = counterparty.bid if body.side == "BUY" else counterparty.offer
        placed = place(body.symbol, [(one.qty, one.price) for one in body.levels])
        return bodies.CounterpartyQuotes(orders=[describe(one.state()) for one in placed])
    assert isinstance(body, bodies.CounterpartyTarget), "the other requests are about one order"
    order = _find(counterparty, body)
    match body:
        case bodies.CounterpartyFillRequest():
            order.fill(body.qty, triggers_stops=body.triggers_stops)
        case bodies.CounterpartyBustRequest():
            order.bust(body.fill)
        case bodies.CounterpartyRejectRequest():
            (order.reject_cancel if body.of == "cancel" else order.reject_replace)(body.reason)
        case _:
            order.cancel()
    return describe(order.state())


def _find(counterparty: Counterparty, target: bodies.CounterpartyTarget) -> ControlledOrder:
    if (target.order_id is None) == (target.client_order_id is None):
        why = "exactly one of order_id and client_order_id is required"
        raise invalid("the order is not identified", why)
    wanted = target.client_order_id or int(target.order_id or 0)
    return counterparty.order(wanted, user=target.user or "", timeout=ORDER_WITHIN_S)


def describe(order: OrderSnapshot) -> bodies.CounterpartyOrder:
    """Convert an order to its JSON form, which `oms counterparty --json` prints too."""
    return bodies.CounterpartyOrder(
        order_id=str(order.order_id),
        client_order_id=order.client_order_id or None,
        user=order.user,
        symbol=order.symbol,
        side=order.side,
        status=order.status,
        price=None if order.price is None else str(order.price),
        qty=str(order.qty),
        filled_qty=str(order.filled_qty),
        leaves_qty=str(order.leaves_qty),
        fills=[
            bodies.CounterpartyFill(
                match_id=str(one.match_id),
                qty=str(one.qty),
                price=str(one.price),
                is_busted=one.is_busted,
            )
            for one in order.fills
        ],
    )
