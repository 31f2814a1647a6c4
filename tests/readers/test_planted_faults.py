"""Each reader's comparison fails when a fault is planted in the product's code for that reader."""

import msgspec
import pytest

from oms.bounds import EVENT_BYTES
from oms.client.book import OrderTable
from oms.gateways.api import describe
from oms.gateways.api.nodes.reader import EventReader
from oms.gateways.api.orders.order_states import OrderStates
from oms.gateways.dialects.alpaca import market_feed
from oms.gateways.dialects.alpaca.trade_updates import TradeUpdates
from oms.gateways.dialects.binance.depth import DepthUpdates
from oms.gateways.dialects.binance.user_events import UserEvents
from oms.gateways.dialects.endpoint import DialectEndpoint
from oms.gateways.fix import executions
from oms.gateways.grpc import messages
from oms.gateways.itch.days import Days
from oms.lab import feed
from oms.lab.why.explain import Why
from oms.messages.enums import EventKind
from oms.venue.history.writing import projector
from oms.venue.history.writing.order_rows import OrderRows
from oms.venue.node.serving import account_feed
from tests.readers.minimize import minimize
from tests.readers.run import play_lines
from tests.readers.test_findings import THREE_DAYS

LINES = [
    "alice sell 100 AAPL @ 10.05 #1",
    "carol buy 30 AAPL @ 10.05 named c2",
    "carol buy 50 AAPL @ 9.90 named c3 by=rest",
    "bob sell 20 AAPL @ 9.90 #4",
    "admin busts 1",
    "alice repeats #1 as #5",
    "carol repeats c3 as c6 by=grpc",
    "bob sell 10 AAPL @ 9.90 #7",
]


def never(*_arguments):
    """Replaces a function that has an effect."""


def after(original, spoil):
    """Wrap a function, so that `spoil` receives its result and its arguments."""

    def spoiled(*arguments):
        result = original(*arguments)
        spoil(result, *arguments)
        return result

    return spoiled


def keep_busted_shares(_event, table, message, _place):
    table.get(message.user_ref_num).kept_qty = 30


def forget_last_prices(_result, reader, _data):
    reader.last_prices.clear()


def drop_open_quantity(answer, to_bytes=messages.to_bytes):
    has_quantity = hasattr(answer, "leaves_qty")
    return to_bytes(msgspec.structs.replace(answer, leaves_qty="0") if has_quantity else answer)


def drop_quotes(market, tick, take=market_feed.MarketFeed.take):
    return take(market, tick) and tick.channel != "quotes"


def count_fills_twice(result, *_arguments):
    event, row = result
    if event.kind == EventKind.ORDER_EXECUTED:
        row.filled += event.qty


def lose_quantity(result, states, *_arguments):
    if result.event.kind == EventKind.ORDER_EXECUTED and result.order.is_over:
        result.order.traded = 0
        states.table.store(result.order)


def skip_trades(self, events):
    Days.take(self, b"" if EventKind.TRADE in events[::EVENT_BYTES] else events)


def overlook_fills(_end, why, _engine, events, offset):
    if events[offset] == EventKind.ORDER_EXECUTED:
        why._timeline.lines[-1] = why._timeline.lines[-1]._replace(text="")


def after_awaiting(original, spoil):
    """Wrap a coroutine function, so that `spoil` receives its result."""

    async def spoiled(*arguments):
        result = await original(*arguments)
        spoil(result)
        return result

    return spoiled


def with_rows(field, value):
    """Give a field the same value in every row of a response that has the field."""

    def spoil(response):
        for row in response.body if isinstance(response.body, list) else ():
            if field in row:
                row[field] = value

    return DialectEndpoint, "answer", after_awaiting(DialectEndpoint.answer, spoil)


def drop_trades(events):
    events[:] = [one for one in events if one.get("x") != "TRADE"]


def forget_positions(updates):
    for update in updates:
        if "position_qty" in update:
            update["position_qty"] = "0"


def drop_bids(update):
    if update is not None:
        update["b"] = []


FAULTS = {
    "Python client: cum_qty": (
        OrderTable, "_trade_broken", after(OrderTable._trade_broken, keep_busted_shares),
    ),
    "REST: last_price": (EventReader, "read", after(EventReader.read, forget_last_prices)),
    "REST: an impossible average price": (describe, "average", lambda *_: "50"),
    "REST: a position": (OrderStates, "apply", after(OrderStates.apply, lose_quantity)),
    "gRPC: leaves_qty": (messages, "to_bytes", drop_open_quantity),
    "Binance: cum_qty": with_rows("executedQty", "0"),
    "Binance: a fill that the stream lacks": (
        UserEvents, "translate", after_awaiting(UserEvents.translate, drop_trades),
    ),
    "Alpaca: price": with_rows("limit_price", "1"),
    "Alpaca: position_qty": (
        TradeUpdates, "translate", after_awaiting(TradeUpdates.translate, forget_positions),
    ),
    "Binance market data: the depth from the stream": (
        DepthUpdates, "next_update", after_awaiting(DepthUpdates.next_update, drop_bids),
    ),
    "Binance market data: the public trades": with_rows("isBuyerMaker", True),
    "Alpaca market data: the streamed busts": (market_feed, "_canceled_trade", never),
    "Alpaca market data: the best prices on the stream": (
        market_feed.MarketFeed, "take", drop_quotes,
    ),
    "FIX 4.4: an impossible average price": (executions, "_average", lambda *_: b"50"),
    "ITCH: the quantity": (feed, "Days", type("Spoiled", (Days,), {"take": skip_trades})),
    "oms report check: each order's fills add up to its filled quantity, value and fees": (
        OrderRows, "apply", after(OrderRows.apply, count_fills_twice),
    ),
    "Account feed: the cash": (account_feed, "_DIRECTIONS", {"ORDER_EXECUTED": 1}),
    "reports: the sum of an order's fills": (projector, "bust", never),
    "oms why: the number of fills": (Why, "_note_event", after(Why._note_event, overlook_fills)),
}  # fmt: skip


def test_the_lines_pass_without_a_fault():
    assert play_lines(LINES).message == ""


@pytest.mark.parametrize("kind", FAULTS)
def test_a_planted_fault_is_found(kind, monkeypatch):
    monkeypatch.setattr(*FAULTS[kind])
    assert play_lines(LINES).kind == kind


def test_a_field_that_a_restart_loses_is_found(monkeypatch):
    monkeypatch.setattr(OrderStates, "recall", never)
    lines = ["bob buy 10 AAPL @ 9.90 #1 gtc", *THREE_DAYS.splitlines()]
    assert play_lines(lines).kind == "REST after a restart: orders.orders.created_at"


def test_a_failure_is_minimized(monkeypatch):
    monkeypatch.setattr(*FAULTS["Python client: cum_qty"])
    assert minimize(play_lines(LINES)).lines == [LINES[0], LINES[1], LINES[4]]
