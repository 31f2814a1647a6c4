"""Builds the responses that the tap sends in place of the venue's own.

`conversation.py` calls this module, which has no IO. Each response has the format in which its API
reports such an error, so a program cannot tell it from a real one.
"""

from http import HTTPStatus
from typing import Final

import msgspec

from oms.drill.verdict.record import Api
from oms.drill.wire.framing import Frame, text_frame, unmasked_body

_OUTAGE_PAGE: Final = (
    b"<html><head><title>502 Bad Gateway</title></head>"
    b"<body><h1>502 Bad Gateway</h1></body></html>\r\n"
)
_Error = tuple[HTTPStatus, str, dict[str, object]]
_SERVER_ERROR: Final[dict[Api, _Error]] = {
    "binance": (
        HTTPStatus.INTERNAL_SERVER_ERROR,
        "application/json",
        {"code": -1001, "msg": "Internal error."},
    ),
    "alpaca": (
        HTTPStatus.INTERNAL_SERVER_ERROR,
        "application/json",
        {"code": 50010000, "message": "internal server error"},
    ),
    "rest": (
        HTTPStatus.SERVICE_UNAVAILABLE,
        "application/problem+json",
        {
            "type": "/problems/UNAVAILABLE",
            "title": "The venue is unavailable, and the request had no effect",
            "status": 503,
            "code": "UNAVAILABLE",
            "detail": "the account cannot be read",
        },
    ),
}
_NO_SUCH_ORDER: Final[dict[Api, _Error]] = {
    "binance": (
        HTTPStatus.BAD_REQUEST,
        "application/json",
        {"code": -2013, "msg": "Order does not exist."},
    ),
    "alpaca": (
        HTTPStatus.NOT_FOUND,
        "application/json",
        {"code": 40410000, "message": "order not found"},
    ),
    "rest": (
        HTTPStatus.NOT_FOUND,
        "application/problem+json",
        {
            "type": "/problems/NOT_FOUND",
            "title": "The resource was not found",
            "status": 404,
            "code": "NOT_FOUND",
            "detail": "the order was not found",
        },
    ),
}


def outage_page() -> Frame:
    """Return the page of a proxy that cannot reach the venue, and closes the connection."""
    headers = {"Content-Type": "text/html", "Connection": "close"}
    return _response(HTTPStatus.BAD_GATEWAY, headers, _OUTAGE_PAGE)


def no_such_order(api: Api) -> Frame:
    """Return the HTTP response to a query for an order that does not exist."""
    return _json_response(*_NO_SUCH_ORDER[api])


def no_such_order_on_websocket(real_frame: bytes) -> bytes:
    """Return that error as a frame of Binance's WebSocket API, with the ID of the real response."""
    return _on_websocket(real_frame, _NO_SUCH_ORDER["binance"])


def server_error(api: Api) -> Frame:
    return _json_response(*_SERVER_ERROR[api])


def server_error_on_websocket(real_frame: bytes) -> bytes:
    return _on_websocket(real_frame, _SERVER_ERROR["binance"])


def cancel_accepted() -> Frame:
    """Return Alpaca's response to the cancel of an open order."""
    return _response(HTTPStatus.NO_CONTENT, {}, b"")


def cancels_accepted(ids: list[str]) -> Frame:
    """Return Alpaca's response to the cancel of all orders."""
    rows = [{"id": one, "status": 200} for one in ids]
    return _json_response(HTTPStatus.MULTI_STATUS, "application/json", rows)


def not_cancelable(order_status: str) -> Frame:
    """Return Alpaca's response to the cancel of an order that has ended."""
    error = {"code": 42210000, "message": f"the order is already {order_status}"}
    return _json_response(HTTPStatus.UNPROCESSABLE_ENTITY, "application/json", error)


def _json_response(status: HTTPStatus, content_type: str, body: object) -> Frame:
    return _response(status, {"Content-Type": content_type}, msgspec.json.encode(body))


def _on_websocket(real_frame: bytes, replacement: _Error) -> bytes:
    request_id = msgspec.json.decode(unmasked_body(real_frame))["id"]
    status, _, error = replacement
    body = msgspec.json.encode({"id": request_id, "status": status.value, "error": error})
    return text_frame(body)


def _response(status: HTTPStatus, headers: dict[str, str], body: bytes) -> Frame:
    start_line = f"HTTP/1.1 {status.value} {status.phrase}"
    fields = headers | {"Content-Length": str(len(body))}
    lines = [start_line, *(f"{name}: {value}" for name, value in fields.items()), "", ""]
    return Frame("\r\n".join(lines).encode() + body, body, start_line)
