"""Translates the events of an account's orders into Alpaca's trade updates."""

from functools import partial

import msgspec

from oms.gateways.api import contract as c
from oms.gateways.dialects import queries
from oms.gateways.dialects.alpaca.orders import order_json
from oms.gateways.dialects.alpaca.words import WORDS, execution_id
from oms.gateways.dialects.connection import (
    JsonMessage,
    ask_until_answered,
    link_of,
    wait_for_answer,
)
from oms.gateways.dialects.table import DialectRequest


class TradeUpdates:
    """The trade updates of one connection."""

    async def translate(self, request: DialectRequest, message: JsonMessage) -> list[JsonMessage]:
        """Return the updates for one message of the channel `orders`."""
        update = await _order_update(request, message)
        return [update] if update else []


async def _order_update(request: DialectRequest, told: JsonMessage) -> JsonMessage | None:
    """An order's event in Alpaca's form; None: Alpaca has no word for it."""
    kind = WORDS.letters["updates"][told["event"]]
    if not kind:
        return None
    await wait_for_answer(request, queries.ms(told["time"]))
    order = msgspec.convert(told["order"], c.Order)
    shown = order_json(order, await link_of(request, order))
    said = {"order": shown, "timestamp": told["time"]}
    is_waiting = shown["status"] in {"held", "accepted"}
    if told["cause"] == "RELEASED" or (told["cause"] == "ELECTED" and order.link_id):
        if is_waiting:  # A released stop leg stays held.
            return None
        kind = "new"
    elif kind == "new" and is_waiting:
        kind = str(shown["status"])
    elif kind == "canceled" and order.leaves_qty != "0":
        kind = "replaced"
    if kind == "fill":
        held = {
            one.symbol: one.qty
            for one in (await ask_until_answered(partial(queries.held, request))).positions
        }
        said |= {
            "execution_id": execution_id(told["exec_id"]), "price": told["last_price"],
            "qty": told["last_qty"], "position_qty": held.get(order.symbol, "0"),
        }  # fmt: skip
        kind = "fill" if order.ord_status == "FILLED" else "partial_fill"
    if order.ord_status == "EXPIRED":
        kind = "expired"
    return {"event": kind} | said
