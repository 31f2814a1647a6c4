"""Lists and closes positions in Alpaca's dialect."""

from decimal import Decimal
from http import HTTPStatus
from typing import Final

from oms.gateways.api.calls import JsonObject
from oms.gateways.api.prices.holdings import Holding, money
from oms.gateways.api.schema.problems import Refusal, wrong_field
from oms.gateways.dialects import queries
from oms.gateways.dialects.alpaca import classes, entry, holdings, parameters
from oms.gateways.dialects.alpaca.assets import ASSET_CLASS, EXCHANGE
from oms.gateways.dialects.alpaca.errors import translate_error
from oms.gateways.dialects.alpaca.orders import cancel_all_orders
from oms.gateways.dialects.alpaca.words import asset_id
from oms.gateways.dialects.table import DialectRequest, Operation, Response, ServiceRefusal

_RATIO_DIGITS: Final = 6
_FAILED: Final = 50010000  # Alpaca sends this code with the status 500.
_WHOLE: Final = 100  # percent


async def _open_holdings(request: DialectRequest) -> list[Holding]:
    _, _, found = await holdings.read_holdings(request)
    return [one for one in found if one.qty]


async def _find_holding(request: DialectRequest) -> Holding:
    """The position that the path names by its symbol or its asset ID. Raises: Refusal."""
    for holding in await _open_holdings(request):
        symbol = holding.instrument.symbol
        if request.parameters["position"] in {symbol, asset_id(symbol)}:
            return holding
    raise Refusal("NOT_FOUND", "position does not exist")


def _ratio(part: Decimal, whole: Decimal) -> Decimal:
    return round(part / abs(whole), _RATIO_DIGITS) + 0 if whole else Decimal(0)  # It is never -0.


def _position_json(holding: Holding, previous_close: Decimal) -> JsonObject:
    cost, intraday_cost = money(holding.position.cost), holding.intraday_cost(previous_close)
    amounts = {
        "qty": holding.qty,
        "qty_available": holding.available_qty,
        "avg_entry_price": _ratio(abs(cost), holding.qty),
        "market_value": holding.value,
        "cost_basis": cost,
        "unrealized_pl": holding.value - cost,
        "unrealized_plpc": _ratio(holding.value - cost, cost),
        "unrealized_intraday_pl": holding.value - intraday_cost,
        "unrealized_intraday_plpc": _ratio(holding.value - intraday_cost, intraday_cost),
        "current_price": holding.price,
        "lastday_price": previous_close,
        "change_today": _ratio(holding.price - previous_close, previous_close),
    }
    return {
        "asset_id": asset_id(holding.instrument.symbol),
        "symbol": holding.instrument.symbol,
        "exchange": EXCHANGE,
        "asset_class": ASSET_CLASS,
        "asset_marginable": False,
        "side": "long" if holding.qty > 0 else "short",
        **{name: queries.plain(amount) for name, amount in amounts.items()},
    }


@holdings.between_actions
async def _list_positions(request: DialectRequest) -> object:
    found = await _open_holdings(request)
    return list(
        map(_position_json, found, await holdings.previous_closes(request, found), strict=True)
    )


@holdings.between_actions
async def _describe_position(request: DialectRequest) -> object:
    holding = await _find_holding(request)
    (previous_close,) = await holdings.previous_closes(request, [holding])
    return _position_json(holding, previous_close)


def _quantity_to_close(request: DialectRequest, holding: Holding) -> Decimal:
    """The request's `qty`, its `percentage` in whole lots, or else everything. Raises: Refusal."""
    whole = abs(holding.qty)
    if "qty" in request.parameters:
        quantity = queries.amount(request, "qty")
        if quantity > whole:
            text = f"qty is {queries.plain(quantity)}, but the position is {queries.plain(whole)}"
            raise Refusal("INSUFFICIENT_SHARES", text)
        return quantity
    if "percentage" not in request.parameters:
        return whole
    percentage = queries.amount(request, "percentage")
    if not 0 < percentage <= _WHOLE:
        raise wrong_field("percentage", "must be above 0 and at most 100")
    lot = holding.shares(holding.instrument.lot_size)
    quantity = whole if percentage == _WHOLE else whole * percentage / _WHOLE // lot * lot
    if not quantity:
        raise wrong_field("percentage", f"is less than the smallest quantity, {queries.plain(lot)}")
    return quantity


async def _close(request: DialectRequest, holding: Holding) -> JsonObject:
    body: JsonObject = {
        "symbol": holding.instrument.symbol,
        "side": "SELL" if holding.qty > 0 else "BUY",
        "ord_type": "MARKET",
        "order_qty": queries.plain(_quantity_to_close(request, holding)),
    }
    return await entry.submit(request, body, classes.SIMPLE)


async def _close_position(request: DialectRequest) -> object:
    parameters.reject_combination(request, "percentage", "qty")
    return await _close(request, await _find_holding(request))


async def _close_all_positions(request: DialectRequest) -> Response:
    """Try every position, and report the order or the error of each.

    If the open orders cannot be canceled first, the whole request fails, as at Alpaca.
    """
    if parameters.flag(request, "cancel_orders") and (failed := await cancel_all_orders(request)):
        text = "failed to liquidate: the open orders could not be canceled"
        raise ServiceRefusal(failed.code, failed.detail, number=_FAILED, text=text, status=500)
    rows = []
    # Long positions come first, because their proceeds may have to pay for the short positions.
    for holding in sorted(await _open_holdings(request), key=lambda one: one.qty < 0):
        symbol = holding.instrument.symbol
        try:
            status, body = 200, await _close(request, holding)
        except Refusal as refusal:
            status, body = translate_error(refusal, "", {})
            body["symbol"] = symbol
        rows.append({"symbol": symbol, "status": status, "body": body})
    return Response(HTTPStatus.MULTI_STATUS, rows)


POSITIONS: Final = {
    "GET /v2/positions": Operation(_list_positions),
    "DELETE /v2/positions": Operation(_close_all_positions, takes="cancel_orders"),
    "GET /v2/positions/{position}": Operation(_describe_position, "position"),
    "DELETE /v2/positions/{position}": Operation(_close_position, "position", "qty percentage"),
}
