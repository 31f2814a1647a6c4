"""Derives the life of each order from the venue's updates, for the rules and the scenarios."""

import re
from collections.abc import Iterator
from decimal import Decimal
from http import HTTPStatus
from math import inf
from typing import Final, NamedTuple

from oms.drill.verdict.record import Kind, OrderUpdate, Run

_ACCOUNT_LIMIT: Final = re.compile(
    r"insufficient (cash|shares|balance|buying power|qty)|would exceed the account's"
    r"|not (allowed|permitted) to (sell )?short"
)
OrderKind = tuple[str, int, bool]  # The symbol, the sign, and whether it is a stop order.


class Order(NamedTuple):
    """The first and the latest update of an order."""

    entry: OrderUpdate
    last: OrderUpdate

    @property
    def kind(self) -> OrderKind:
        return self.entry.symbol, self.entry.sign, self.is_stop

    @property
    def is_stop(self) -> bool:
        return self.entry.stop_price is not None

    @property
    def price(self) -> Decimal | None:
        return self.entry.price or self.entry.stop_price

    @property
    def ended_t(self) -> float:
        return inf if self.last.leaves else self.last.t


def orders_of(run: Run) -> dict[int, Order]:
    """Return the orders by their IDs, in the order of their acceptance."""
    orders: dict[int, Order] = {}
    for update in run.updates:
        known = orders.get(update.order_id)
        orders[update.order_id] = Order(known.entry if known else update, update)
    return orders


def first_resting(run: Run) -> Order | None:
    """Return the first order that the command which entered it did not also end."""
    return next((one for one in orders_of(run).values() if one.ended_t > one.entry.t), None)


def follows_fault(run: Run, order: Order) -> bool:
    """Whether the program sent an order after the one whose outcome the fault has hidden."""
    if run.restart_t is not None and order.entry.t < run.restart_t:
        return False
    if run.uncertain is not None and not run.uncertain[0] < order.entry.t < run.uncertain[1]:
        return False
    if run.hidden_t is None and not order.entry.order_id:
        return any(m.order_id == run.hidden_order_id and m.t < order.entry.t for m in run.updates)
    if run.hidden_t is None:
        return order.entry.order_id > run.hidden_order_id
    return order.entry.order_id != run.hidden_order_id and order.entry.t > run.hidden_t


def successor(run: Run) -> Order | None:
    """Return the order that the program has managed in place of the hidden one, if any.

    It was open together with the hidden order at the same price. The program has canceled it
    before any response had shown the hidden order, and has not canceled the hidden order.
    """
    orders = orders_of(run)
    hidden = orders.get(run.hidden_order_id)
    if run.uncertain or hidden is None or hidden.price is None or hidden.last.is_canceled:
        return None
    known_t = shown_t(run, run.hidden_order_id)
    for order in orders.values():
        is_alike = (order.kind, order.price) == (hidden.kind, hidden.price)
        overlaps = order.entry.t < hidden.ended_t and hidden.entry.t < order.ended_t
        is_managed = order.last.is_canceled and order.ended_t < known_t
        if is_alike and overlaps and is_managed and follows_fault(run, order):
            return order
    return None


def shown_t(run: Run, order_id: int) -> float:
    """When a response first showed an order to the program that now runs, after the fault."""
    earliest_t = max(run.restart_t or 0.0, run.hidden_t or 0.0)
    for message in run.received:
        is_known = not message.is_lost and message.t >= earliest_t
        if is_known and message.kind & Kind.RESPONSE and order_id in message.filled:
            return message.t
    return inf


def stopped_by_limits(run: Run) -> Iterator[Order]:
    """Yield the orders that the account's funds or limits have stopped. Their order ID is 0."""
    for response in run.received:
        request = response.request or response  # A FIX rejection repeats the order's terms.
        if (terms := request.terms) and _ACCOUNT_LIMIT.search(response.text):
            entry = OrderUpdate(
                response.t, 0, request.client_id, terms.symbol, terms.sign, terms.qty,
                leaves=Decimal(0), price=terms.price, stop_price=terms.stop_price,
            )  # fmt: skip
            yield Order(entry, entry)


def position_reads(run: Run, order: Order) -> Iterator[float]:
    """Yield the times at which the program that now runs read a position with an order's fills."""
    earliest_t = max(run.restart_t or 0.0, order.ended_t)
    for response in run.received:
        request = response.request
        if request and request.position_of in {"", order.entry.symbol} and request.t > earliest_t:
            is_flat = bool(request.position_of) and response.status == HTTPStatus.NOT_FOUND
            if not response.is_lost and (response.status == HTTPStatus.OK or is_flat):
                yield response.t
