"""Describes orders, order lists and fills in Binance's form.

The operations and the user data stream call this module. Binance reports an order as canceled only
if its owner has canceled it or its list. If anything else has ended the order, it has expired.
"""

from collections.abc import Sequence
from decimal import Decimal
from typing import Final

from oms.gateways.api import describe
from oms.gateways.api.calls import JsonObject
from oms.gateways.api.schema import contract as c
from oms.gateways.api.steps import in_steps
from oms.gateways.dialects import linked, queries
from oms.gateways.dialects.binance import names, notes, preventions, self_trade
from oms.gateways.dialects.binance.amounts import ZERO, write_amount
from oms.gateways.dialects.binance.market import WORDS, assets
from oms.gateways.dialects.queries import ms
from oms.gateways.dialects.table import DialectRequest

NONE: Final = -1  # Binance has this in place of an ID or a time.
_BASIS_POINTS: Final = 10_000
_FORMS: Final = {one: one for one in ("ACK", "RESULT", "FULL")}
_ACKNOWLEDGED: Final = ("symbol", "orderId", "orderListId", "clientOrderId")
_WITH_PROTECTION_PRICE: Final = ("STOP_LOSS", "TAKE_PROFIT")  # That price is not shown.
_UNFILLED: Final = {"IOC": "UNFILLED_IOC_QUANTITY_EXPIRED", "FOK": "UNFILLED_FOK_ORDER_EXPIRED"}
_EXPIRY_REASONS: Final = {
    "COLLAR": "EXECUTION_RULE_PRICE_RANGE_EXCEEDED",
    "HALTED": "EXECUTION_RULE_PRICE_RANGE_EXCEEDED",
    "POST_ONLY": "REJECTED",
}


# ---- orders


def order_json(order: c.Order, link: c.Link | None = None) -> JsonObject:
    """An order in the response to a query. `link` is its link, if it has one."""
    return (
        {"stopPrice": ZERO, "icebergQty": ZERO}
        | _common_fields(order, link)
        | {
            "time": ms(order.created_at),
            "updateTime": ms(order.updated_at),
            "isWorking": _is_working(order),
            "workingTime": _working_time(order),
        }
    )


async def orders_json(request: DialectRequest, orders: Sequence[c.Order]) -> list[JsonObject]:
    """Describe orders, and look up the links that their statuses depend on. Raises: Refusal."""
    links = await linked.links_of(request, (one for one in orders if one.reason == "LINKED"))
    return [order_json(one, links.get(one.link_id)) async for one in in_steps(orders)]


def response_form(request: DialectRequest, default: str) -> str:
    """The request's `newOrderRespType`. Raises: Refusal."""
    is_given = "newOrderRespType" in request.parameters
    return request.word("newOrderRespType", _FORMS) if is_given else default


async def entered_json(
    request: DialectRequest, order: c.Order, form: str, link: c.Link | None = None
) -> JsonObject:
    """A new order in one of the forms `ACK`, `RESULT` and `FULL`. Raises: Refusal."""
    fields = _common_fields(order, link)
    if form == "ACK":
        fields = {name: fields[name] for name in _ACKNOWLEDGED}
    else:
        fields["workingTime"] = _working_time(order)
        fields |= await preventions.response_fields(request, order)
    if form == "FULL":
        fields["fills"] = await _fills_json(request, order)
    return fields | {"transactTime": ms(order.created_at)}


def canceled_json(order: c.Order, cancel_id: str | None, link: c.Link | None = None) -> JsonObject:
    """An order in the response to a cancel. `cancel_id` is the client's ID for that request."""
    return _common_fields(order, link) | {
        "origClientOrderId": names.own_name(order),
        "clientOrderId": cancel_id or default_cancel_id(order),
        "transactTime": ms(order.updated_at),
    }


def default_cancel_id(order: c.Order) -> str:
    """The ID of a cancel request for which the client has sent none."""
    return f"cancel-{order.link_id or order.order_id}"


def amended_json(order: c.Order, previous_name: str) -> JsonObject:
    """An amended order. Binance spells three fields differently here."""
    fields = _common_fields(order, None)
    for name, other_name in (
        ("origQty", "qty"),
        ("origQuoteOrderQty", "quoteOrderQty"),
        ("cummulativeQuoteQty", "cumulativeQuoteQty"),
    ):
        fields[other_name] = fields.pop(name)
    fields |= {"origClientOrderId": previous_name, "preventedQty": ZERO}
    return fields | {"workingTime": _working_time(order)} if _is_working(order) else fields


def _common_fields(order: c.Order, link: c.Link | None) -> JsonObject:
    noted = notes.read(order.note)
    kind, status = _type(order, noted), _status(order, link)
    has_price = not noted.is_market and kind not in _WITH_PROTECTION_PRICE
    fields: JsonObject = {
        "symbol": order.symbol,
        "orderId": int(order.order_id),
        "orderListId": int(order.link_id or NONE),
        "clientOrderId": names.own_name(order),
        "price": write_amount(order.price) if order.price and has_price else ZERO,
        "origQty": write_amount(order.order_qty),
        "executedQty": write_amount(order.cum_qty),
        "origQuoteOrderQty": write_amount(noted.quote_order_qty),
        "cummulativeQuoteQty": write_amount(order.cum_value or str(NONE)),
        "status": status,
        "timeInForce": "GTC" if kind == "MARKET" else WORDS.times_shown[order.time_in_force],
        "type": kind,
        "side": "BUY" if order.side == "BUY" else "SELL",
        "selfTradePreventionMode": self_trade.mode_of(order),
    }
    if order.display_qty:
        fields["icebergQty"] = write_amount(order.display_qty)
    if order.stop_price and not order.trail_percent:
        fields["stopPrice"] = write_amount(order.stop_price)
    if order.trail or order.trail_percent:
        fields["trailingDelta"] = _trailing_delta(order)
        started_at = order.released_at or order.created_at
        fields["trailingTime"] = NONE if order.is_dormant else ms(started_at)
    if status == "EXPIRED":
        fields["expiryReason"] = _expiry_reason(order, kind, link)
    elif status == "EXPIRED_IN_MATCH":
        fields["preventedMatchId"] = int(order.seq)
        fields["preventedQuantity"] = write_amount(
            Decimal(order.order_qty) - Decimal(order.cum_qty)
        )
    return fields


def _type(order: c.Order, noted: notes.Noted) -> str:
    if noted.is_market:
        return "MARKET"
    kind = WORDS.types_shown[linked.shown_type(order)]
    if order.trigger == "IF_TOUCHED" or noted.is_take_profit:
        return kind.replace("STOP_LOSS", "TAKE_PROFIT")
    return "LIMIT_MAKER" if kind == "LIMIT" and order.post_only else kind


def _trailing_delta(order: c.Order) -> int:
    """The trail in basis points. That of an order from another protocol may have to be rounded."""
    if order.trail_percent:
        return max(round(Decimal(order.trail_percent) * _BASIS_POINTS / 100), 1)
    trail, stop_price = Decimal(order.trail or 0), Decimal(order.stop_price or 0)
    followed = stop_price - trail if order.side == "BUY" else stop_price + trail
    return round(trail * _BASIS_POINTS / max(followed, trail))


def _is_working(order: c.Order) -> bool:
    return not order.is_dormant and (order.stop_type is None or order.is_triggered)


def _working_time(order: c.Order) -> int:
    if not _is_working(order):
        return NONE
    return ms(order.triggered_at or order.released_at or order.created_at)


def was_rejected(order: c.Order) -> bool:
    """Whether the venue canceled a post-only order on entry, which Binance does not accept."""
    is_on_entry = order.created_at == order.updated_at
    return order.reason == "POST_ONLY" and not order.link_id and is_on_entry


def _status(order: c.Order, link: c.Link | None) -> str:
    if order.link_id and order.is_dormant and order.link_role == "LEG":
        return "PENDING_NEW"
    if order.ord_status != "CANCELED" or order.reason == "USER":
        return order.ord_status
    if order.reason == "SELF_TRADE":
        return "EXPIRED_IN_MATCH"
    if was_rejected(order):
        return "REJECTED"
    is_by_owner = (
        order.reason == "LINKED" and link is not None and _is_canceled_by_owner(order, link)
    )
    return "CANCELED" if is_by_owner else "EXPIRED"


def _is_canceled_by_owner(order: c.Order, link: c.Link) -> bool:
    return any(
        one.reason == "USER" and _has_ended_with(order, one, link) for one in linked.orders_of(link)
    )


def _has_ended_with(order: c.Order, canceled: c.Order, link: c.Link) -> bool:
    """A leg's trigger or trade can have ended the other leg before its owner acted.

    After a bust of that trade, only the times show which came first.
    """
    if canceled.link_role == "ENTRY":
        return True
    if canceled.is_triggered:
        return False
    if link.reduces:
        return canceled.ended_at == order.ended_at
    return not Decimal(canceled.cum_qty) and canceled.updated_at <= order.updated_at


def _expiry_reason(order: c.Order, kind: str, link: c.Link | None) -> str:
    if order.reason == "LINKED":
        has_failed = link is not None and link.entry and link.entry.ord_status != "FILLED"
        return "OTO_PHASE_ONE_EXPIRED" if has_failed else "OCO_TRIGGER"
    if order.reason == "IOC_REMAINDER":
        has_limit = "LIMIT" in kind and order.time_in_force in _UNFILLED
        return _UNFILLED[order.time_in_force] if has_limit else "INSUFFICIENT_LIQUIDITY"
    return _EXPIRY_REASONS.get(order.reason or "", "EXCHANGE_CANCELED")


# ---- lists


def list_updated_ms(link: c.Link) -> int:
    return max(ms(one.updated_at) for one in linked.orders_of(link))


def list_json(link: c.Link) -> JsonObject:
    """An order list, with the IDs of its orders."""
    orders = linked.orders_of(link)
    return {
        "orderListId": int(link.link_id),
        "contingencyType": "OTO" if linked.has_entry(link) else "OCO",
        "listStatusType": "EXEC_STARTED" if link.is_open else "ALL_DONE",
        "listOrderStatus": "EXECUTING" if link.is_open else "ALL_DONE",
        "listClientOrderId": names.list_name(orders),
        "transactionTime": list_updated_ms(link),
        "symbol": orders[0].symbol,
        "orders": [
            {
                "symbol": one.symbol,
                "orderId": int(one.order_id),
                "clientOrderId": names.own_name(one),
            }
            for one in orders
        ],
    }


def canceled_list_json(link: c.Link, cancel_id: str | None) -> JsonObject:
    """The response to a request that has canceled a list."""
    reports = [canceled_json(one, cancel_id, link) for one in linked.orders_of(link)]
    return list_json(link) | {"orderReports": reports}


# ---- fills


def commission_asset(request: DialectRequest, symbol: str) -> str:
    """The venue charges every fee in the quote asset."""
    return assets(request.call.venue.names, symbol)[1]


def trade_json(request: DialectRequest, fill: c.Execution, link_id: str | None) -> JsonObject:
    """A row of `myTrades`. `link_id` is that of the fill's order."""
    return {
        "symbol": fill.symbol,
        "id": int(fill.match_id),
        "orderId": int(fill.order_id),
        "orderListId": int(link_id or NONE),
        "price": write_amount(fill.last_price),
        "qty": write_amount(fill.last_qty),
        "quoteQty": write_amount(Decimal(fill.last_price) * Decimal(fill.last_qty)),
        "commission": write_amount(fill.fee),
        "commissionAsset": commission_asset(request, fill.symbol),
        "time": ms(fill.time),
        "isBuyer": fill.side == "BUY",
        "isMaker": fill.liquidity == "ADDED",
        "isBestMatch": True,
    }


async def _fills_json(request: DialectRequest, order: c.Order) -> list[JsonObject]:
    """The fills that a new order had when it was described. Raises: Refusal."""
    if not Decimal(order.cum_qty):
        return []
    venue, asset = request.call.venue, commission_asset(request, order.symbol)
    states = (await queries.content_for(request, order)).states
    fills = (
        describe.execution(fill, states.account_id, venue.names)
        for fill in states.fills_of(states.by_id[int(order.order_id)])
        if fill.event.event_seq <= int(order.seq)
    )
    return [
        {
            "price": write_amount(fill.last_price),
            "qty": write_amount(fill.last_qty),
            "commission": write_amount(fill.fee),
            "commissionAsset": asset,
            "tradeId": int(fill.match_id),
        }
        for fill in fills
    ]
