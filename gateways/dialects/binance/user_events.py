"""Translates an account's messages into the events of Binance's user data stream.

A connection in `stream.py` passes every message of the channels `orders` and `account` to its
`UserEvents`, and sends the events that it returns.
"""

from collections.abc import Mapping

import msgspec

from oms.gateways.api import contract as c
from oms.gateways.dialects import linked, queries
from oms.gateways.dialects.binance import market, orders, reports
from oms.gateways.dialects.connection import JsonMessage, link_of, wait_for_answer
from oms.gateways.dialects.table import DialectRequest


class UserEvents:
    """The user data stream of one connection."""

    async def translate(self, request: DialectRequest, told: JsonMessage) -> list[JsonMessage]:
        """What has happened to the account, or to one of its orders and that order's list."""
        at_ms = queries.now_ms(request)
        if told["type"] == "account":
            held = msgspec.convert(told["account"], c.Account)
            rows = [
                dict(zip("afl", one.values(), strict=True))
                for one in orders.balances(request, held)
            ]
            return [{"e": "outboundAccountPosition", "E": at_ms, "u": at_ms, "B": rows}]
        if not market.WORDS.events[told["event"]]:
            return []
        await wait_for_answer(request, queries.ms(told["time"]))
        order = msgspec.convert(told["order"], c.Order)
        link = await link_of(request, order)
        report = await _execution_report(request, told, reports.order_json(order, link))
        if link is None:
            return [report]
        if told["event"] == "ACCEPTED" and order.order_id == link.link_id:
            return [_list_status(link, told, is_open=True), report]
        if _ends_list(order, link):
            return [report, _list_status(link, told, is_open=False)]
        return [report]


async def _execution_report(
    request: DialectRequest, told: JsonMessage, shown: JsonMessage
) -> JsonMessage:
    """An order's event. `shown` is the order after the event, in Binance's form."""
    kind = market.WORDS.events[told["event"]]
    if told["cause"] == "RELEASED" or (told["cause"] == "ELECTED" and told["order"]["link_id"]):
        kind = "NEW"
    elif kind == "CANCELED" and told["order"]["leaves_qty"] != "0":
        kind = "REPLACED"
    elif kind == "CANCELED" and told["order"]["link_id"]:
        kind = shown["status"]
    said = {"e": "executionReport", "E": queries.ms(told["time"])} | _by_letters("report", shown)
    said |= {"x": kind, "r": told["reason"] or "NONE", "N": None, "I": int(told["seq"])}
    said |= market.WORDS.same["report"]
    if kind == "TRADE":
        async for one in queries.newest_fills(request, told["order"]["symbol"]):
            if one.exec_id == told["exec_id"]:
                said |= _by_letters("fill", reports.fill_json(request, one))
                break
    return said


def _ends_list(order: c.Order, link: c.Link) -> bool:
    """Whether the order's event was the list's last. `link` may be newer than that event."""
    others = [one for one in linked.orders_of(link) if one.order_id != order.order_id]
    has_ended = not link.is_open and order.leaves_qty == "0"
    return has_ended and all(int(one.seq) < int(order.seq) for one in others)


def _list_status(link: c.Link, told: JsonMessage, *, is_open: bool) -> JsonMessage:
    """The event for the start or the end of a list."""
    shown: JsonMessage = reports.list_json(msgspec.structs.replace(link, is_open=is_open))
    at_ms = queries.ms(told["time"])
    members = [_by_letters("member", one) for one in shown["orders"]]
    head = {"e": "listStatus", "E": at_ms, "T": at_ms, "r": "NONE", "O": members}
    return head | _by_letters("list", shown)


def _by_letters(kind: str, said: Mapping[str, object]) -> JsonMessage:
    """The fields under the letters that Binance's streams have for them."""
    return {letter: said[name] for letter, name in market.WORDS.letters[kind].items()}
