"""Describes orders, order lists and fills in Binance's form.

The paths and streams of Binance's dialect call this module. An order of a list is reported as
canceled only if its owner has canceled it or the list, and as expired if anything else ended it.
"""

from collections.abc import Sequence
from decimal import Decimal
from typing import Final

from oms.gateways.api import contract as c
from oms.gateways.api.calls import JsonObject
from oms.gateways.dialects import linked, queries
from oms.gateways.dialects.binance import names as binance_names
from oms.gateways.dialects.binance.market import WORDS, assets
from oms.gateways.dialects.queries import ms, plain
from oms.gateways.dialects.table import DialectRequest

_STOPS: Final = ("STOP_LOSS", "STOP_LOSS_LIMIT")
_NONE: Final = -1  # Binance has this in place of a list's ID or of a time.


def order_json(one: c.Order, link: c.Link | None = None) -> JsonObject:
    """An order. `link` is its link, if it has one."""
    kind, name = WORDS.types_shown[linked.shown_type(one)], binance_names.own_name(one)
    created_ms = ms(one.created_at)
    is_working = not one.is_dormant and (kind not in _STOPS or one.is_triggered)
    return {
        "symbol": one.symbol, "orderId": int(one.order_id),
        "orderListId": int(one.link_id or _NONE),
        "clientOrderId": name, "origClientOrderId": name, "price": one.price or "0",
        "origQty": one.order_qty, "executedQty": one.cum_qty, "origQuoteOrderQty": "0",
        "cummulativeQuoteQty": plain(Decimal(one.avg_price or 0) * Decimal(one.cum_qty)),
        "status": _status(one, link), "timeInForce": WORDS.times_shown[one.time_in_force],
        "type": "LIMIT_MAKER" if kind == "LIMIT" and one.post_only else kind,
        "side": "BUY" if one.side == "BUY" else "SELL", "stopPrice": one.stop_price or "0",
        "icebergQty": one.display_qty or "0", "time": created_ms, "updateTime": ms(one.updated_at),
        "isWorking": is_working,
        "workingTime": _NONE if one.link_id and not is_working else created_ms,
    }  # fmt: skip


async def orders_json(request: DialectRequest, orders: Sequence[c.Order]) -> list[JsonObject]:
    """Describe orders, and look up the links that their statuses depend on. Raises: Refusal."""
    links = await linked.links_of(request, (one for one in orders if one.reason == "LINKED"))
    return [order_json(one, links.get(one.link_id)) for one in orders]


def _status(one: c.Order, link: c.Link | None) -> str:
    if one.link_id and one.is_dormant and one.link_role == "LEG":
        return "PENDING_NEW"
    if not one.link_id or one.ord_status != "CANCELED" or one.reason == "USER":
        return one.ord_status
    is_by_owner = one.reason == "LINKED" and link is not None and _is_canceled_by_owner(link)
    return "CANCELED" if is_by_owner else "EXPIRED"


def _is_canceled_by_owner(link: c.Link) -> bool:
    """A leg that has traded or was triggered had ended the other leg before its owner acted."""
    return any(
        one.reason == "USER"
        and (one.link_role == "ENTRY" or not (one.is_triggered or Decimal(one.cum_qty)))
        for one in linked.orders_of(link)
    )


def list_json(link: c.Link) -> JsonObject:
    """An order list, with the IDs of its orders."""
    orders = linked.orders_of(link)
    return {
        "orderListId": int(link.link_id),
        "contingencyType": "OCO" if link.entry is None else "OTO",
        "listStatusType": "EXEC_STARTED" if link.is_open else "ALL_DONE",
        "listOrderStatus": "EXECUTING" if link.is_open else "ALL_DONE",
        "listClientOrderId": binance_names.list_name(orders),
        "transactionTime": max(ms(one.updated_at) for one in orders),
        "symbol": orders[0].symbol,
        "orders": [
            {
                "symbol": one.symbol,
                "orderId": int(one.order_id),
                "clientOrderId": binance_names.own_name(one),
            }
            for one in orders
        ],
    }


def report_json(one: c.Order, link: c.Link | None = None) -> JsonObject:
    """An order in the answer to a request that has changed it."""
    return order_json(one, link) | {"transactTime": ms(one.updated_at)}


def canceled_list_json(link: c.Link) -> JsonObject:
    """The answer to a request that has canceled a list."""
    reports = [report_json(one, link) for one in linked.orders_of(link)]
    return list_json(link) | {"orderReports": reports}


def fill_json(request: DialectRequest, one: c.Execution, link_id: str | None = None) -> JsonObject:
    """A fill. `link_id` is that of its order."""
    return {
        "symbol": one.symbol, "id": int(one.match_id), "tradeId": int(one.match_id),
        "orderId": int(one.order_id), "orderListId": int(link_id or _NONE),
        "price": one.last_price,
        "qty": one.last_qty, "quoteQty": plain(Decimal(one.last_price) * Decimal(one.last_qty)),
        "commission": one.fee, "commissionAsset": assets(request.call.venue.names, one.symbol)[1],
        "time": ms(one.time), "isBuyer": one.side == "BUY", "isMaker": one.liquidity == "ADDED",
        "isBestMatch": True,
    }  # fmt: skip


async def fills_json(request: DialectRequest, one: c.Order) -> list[JsonObject]:
    """The fills of an order that has just been entered. Raises: Refusal."""
    left = Decimal(one.cum_qty)
    rows: list[JsonObject] = []
    if left:
        async for row in queries.newest_fills(
            request, one.symbol
        ):  # Its own are usually the first.
            if row.order_id == one.order_id:
                rows.insert(0, fill_json(request, row, one.link_id))
                left -= Decimal(row.last_qty)
                if not left:
                    break
    return rows
