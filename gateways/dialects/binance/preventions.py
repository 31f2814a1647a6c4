"""Describes the trades that self-trade prevention has stopped, in responses and in events."""

from decimal import Decimal

from oms.gateways.api import access
from oms.gateways.api.calls import JsonObject
from oms.gateways.api.entry.entries import after_change
from oms.gateways.api.orders.prevented_matches import maker_of
from oms.gateways.api.schema import contract as c
from oms.gateways.dialects import queries
from oms.gateways.dialects.binance.amounts import write_amount, write_units
from oms.gateways.dialects.table import DialectRequest


async def response_fields(request: DialectRequest, order: c.Order) -> JsonObject:
    """The field `preventedMatches` of a new order, if it had any. Raises: Refusal."""
    content = await queries.content_for(request, order)
    state = content.states.by_id.get(int(order.order_id))
    if state is None:
        return {}
    _, price_scale, quantity_scale = request.call.venue.names.label(state.instrument_id)
    rows = []
    for match in content.history.prevented.since(state.first_seq):
        if match.taker_id != state.order_id:
            continue
        row: JsonObject = {
            "preventedMatchId": match.seq,
            "price": write_units(match.price, price_scale),
        }
        with after_change("order"):  # The maker can be one of the account's past orders.
            states = await request.call.venue.accounts.orders_of(
                request.call.asker, state.account_id
            )
        maker_id = maker_of(match, states)
        maker = states.by_id.get(maker_id) if maker_id else None
        shows_maker = queries.may_read(request) or (
            maker is not None
            and access.may_see(request.call.venue.names, request.call.asker, maker)
        )
        if maker_id and shows_maker:
            row["makerOrderId"] = maker_id
        for role, qty in (("taker", match.taker_qty), ("maker", match.maker_qty)):
            if qty and (shows_maker or role == "taker"):
                row[f"{role}PreventedQuantity"] = write_units(qty, quantity_scale)
        rows.append(row)
    return {"preventedMatches": rows} if rows else {}


async def event_fields(request: DialectRequest, order: c.Order) -> JsonObject:
    """The fields of the match that has just ended or reduced this order. Raises: Refusal."""
    content, order_id = await queries.account_content(request, order.account), int(order.order_id)
    for match in content.history.prevented.since(int(order.seq)):
        if order_id in {match.taker_id, match.maker_id}:
            _, price_scale, quantity_scale = request.call.venue.names.label(match.instrument_id)
            price = write_units(match.price, price_scale)
            qty = write_units(match.qty, quantity_scale)
            value = write_amount(Decimal(price) * Decimal(qty))
            fields: JsonObject = {"Cs": order.symbol, "pL": price, "pl": qty, "pY": value}
            is_taker = order_id == match.taker_id
            counter_id = maker_of(match, content.states) if is_taker else match.taker_id
            return fields | {"U": counter_id} if counter_id else fields
    return {}
