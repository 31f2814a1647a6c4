"""Translates an account's messages into the events of Binance's user data stream.

A connection passes every message of the channels `orders` and `account` to its `UserEvents`, and
sends the events that it returns. The work for one event does not depend on the number of others.
"""

from decimal import Decimal
from typing import Final

import msgspec

from oms.gateways.api.schema import contract as c
from oms.gateways.dialects import linked, queries
from oms.gateways.dialects.binance import account, names, preventions, reports
from oms.gateways.dialects.binance.amounts import ZERO, write_amount
from oms.gateways.dialects.binance.market import WORDS
from oms.gateways.dialects.connection import JsonMessage, link_of, wait_for_answer
from oms.gateways.dialects.table import DialectRequest

_RESTATEMENTS: Final = {
    "ELECTED": "NEW",
    "RELEASED": "NEW",
    "SPLIT": "REPLACED",
    "DIVIDEND": "REPLACED",
}
_REJECT_REASONS: Final = {  # Binance's stream has no word for any other rejection.
    "INSUFFICIENT_CASH": "INSUFFICIENT_BALANCES",
    "INSUFFICIENT_SHARES": "INSUFFICIENT_BALANCES",
    "STOP_REACHED": "STOP_PRICE_WOULD_TRIGGER_IMMEDIATELY",
    "POST_ONLY": "WOULD_MATCH_IMMEDIATELY",
}
_NO_FILL: Final = {
    "t": reports.NONE,
    "l": ZERO,
    "L": ZERO,
    "Y": ZERO,
    "n": "0",  # Binance writes no decimals here.
    "N": None,
    "m": False,
}


class UserEvents:
    """The user data stream of one subscription."""

    def __init__(self) -> None:
        self._balances: dict[str, account.Balance] = {}  # As they were last sent.
        # The ID of the last cancel request. The other orders of its list follow directly.
        self._cancel_ids: dict[str, str] = {}
        self._start_seq = 0  # Earlier balances are not sent.

    async def skip_present_balances(self, request: DialectRequest) -> None:
        """Report only later changes of the balances, as Binance does. Raises: Refusal."""
        state = await queries.held(request)
        self._balances = account.balances(request.call.venue.names, state)
        self._start_seq = int(state.seq)

    async def translate(self, request: DialectRequest, message: JsonMessage) -> list[JsonMessage]:
        """The events for a change of the account, or of one of its orders. Raises: Refusal."""
        if message["type"] == "account":
            state = msgspec.convert(message["account"], c.Account)
            return await self._balance_events(request, state)
        event = msgspec.convert(message, c.OrderEvent)
        if not WORDS.events[event.event] or await _is_about_to_be_rejected(request, event):
            return []
        order = event.order
        link = await link_of(request, order) if order.link_id else None
        shown = reports.order_json(order, link)
        kind = _execution_type(event, str(shown["status"]))
        if not kind:
            return []
        await wait_for_answer(request, queries.ms(event.time))
        report = _execution_report(request, event, shown, kind)
        if kind == "CANCELED":
            report |= {"C": report["c"], "c": self._cancel_id(event)}
        elif kind == "TRADE_PREVENTION":
            report |= await preventions.event_fields(request, order)
        if link is not None and event.event == "ACCEPTED" and order.order_id == link.link_id:
            return [_list_status(link, event, is_open=True), report]
        if link is not None and _ends_list(order, link):
            return [report, _list_status(link, event, is_open=False)]
        return [report]

    def _cancel_id(self, event: c.OrderEvent) -> str:
        default = reports.default_cancel_id(event.order)
        if event.cancel_id:
            self._cancel_ids = {default: names.shown(event.cancel_id)}
        return self._cancel_ids.get(default, default)

    async def _balance_events(self, request: DialectRequest, state: c.Account) -> list[JsonMessage]:
        balances = account.balances(request.call.venue.names, state)
        rows = [
            {"a": asset, "f": write_amount(balance.free), "l": write_amount(balance.locked)}
            for asset, balance in balances.items()
            if balance != self._balances.get(asset)
        ]
        if not rows or int(state.seq) < self._start_seq:
            return []
        self._balances, changed_ms = balances, await account.update_time(request, state)
        now_ms = max(queries.now_ms(request), changed_ms)
        return [{"e": "outboundAccountPosition", "E": now_ms, "u": changed_ms, "B": rows}]


async def _is_about_to_be_rejected(request: DialectRequest, event: c.OrderEvent) -> bool:
    """Whether this accepts a post-only order that the next event cancels because it would trade."""
    order, venue = event.order, request.call.venue
    if event.event != "ACCEPTED" or not order.post_only or order.link_id:
        return False
    states = await venue.accounts.orders_of(
        request.call.asker, venue.names.account_id(order.account)
    )
    state = states.by_id.get(int(order.order_id))
    if state is None:
        return False
    return state.reason == "POST_ONLY" and state.created_ns == state.updated_ns


def _execution_type(event: c.OrderEvent, status: str) -> str:
    """Binance's word for an event, or an empty text if Binance has no such event."""
    if event.event == "RESTATED":
        return _RESTATEMENTS.get(event.cause or "", "")
    if event.event == "REJECTED":
        return "REJECTED" if event.cause in _REJECT_REASONS else ""
    if event.event != "CANCELED":
        return WORDS.events[event.event]
    if event.cause == "SELF_TRADE":
        return "TRADE_PREVENTION"
    return "REPLACED" if Decimal(event.order.leaves_qty) else status


def _execution_report(
    request: DialectRequest, event: c.OrderEvent, shown: JsonMessage, kind: str
) -> JsonMessage:
    """`shown` is the order after the event, in the form of a query's response."""
    report = {"e": "executionReport", "E": queries.ms(event.time)} | _by_letters("report", shown)
    report |= {
        "C": names.shown(event.orig_client_order_id),
        "x": kind,
        "r": _REJECT_REASONS[event.cause or ""] if kind == "REJECTED" else "NONE",
        "I": int(event.order.seq),
        "M": kind == "TRADE",
    }
    if kind == "REJECTED":
        report |= {"i": reports.NONE, "w": False}
    elif kind == "REPLACED":
        report["C"] = report["C"] or report["c"]
    elif "A" in report:
        report["B"] = report["A"]
    if not report["w"]:
        del report["W"]
    report["w"] = report["w"] and (kind == "NEW" or bool(Decimal(event.order.leaves_qty)))
    return report | (_fill_fields(request, event) if kind == "TRADE" else _NO_FILL)


def _fill_fields(request: DialectRequest, event: c.OrderEvent) -> JsonMessage:
    quantity, price = Decimal(event.last_qty or 0), Decimal(event.last_price or 0)
    return {
        "t": int(event.exec_id.partition("-")[0]),
        "l": write_amount(quantity),
        "L": write_amount(price),
        "Y": write_amount(quantity * price),
        "n": write_amount(event.last_fee or ZERO),
        "N": reports.commission_asset(request, event.order.symbol),
        "m": event.liquidity == "ADDED",
    }


def _ends_list(order: c.Order, link: c.Link) -> bool:
    """Whether the order's event was the list's last. `link` may be newer than that event."""
    others = [one for one in linked.orders_of(link) if one.order_id != order.order_id]
    has_ended = not link.is_open and order.leaves_qty == "0"
    return has_ended and all(int(one.seq) < int(order.seq) for one in others)


def _list_status(link: c.Link, event: c.OrderEvent, *, is_open: bool) -> JsonMessage:
    """The event for the start or the end of a list."""
    shown: JsonMessage = reports.list_json(msgspec.structs.replace(link, is_open=is_open))
    time_ms = queries.ms(event.time)
    members = [_by_letters("member", one) for one in shown["orders"]]
    head = {"e": "listStatus", "E": time_ms, "T": time_ms, "r": "NONE", "O": members}
    return head | _by_letters("list", shown)


def _by_letters(kind: str, fields: JsonMessage) -> JsonMessage:
    """The fields under the letters that Binance's streams have for them."""
    letters = WORDS.letters[kind].items()
    return {letter: fields[name] for letter, name in letters if name in fields}
