"""The events of Binance's user data stream."""

from decimal import Decimal

import pytest

from oms.gateways.api import describe
from oms.gateways.dialects.table import DialectRequest
from oms.messages.enums import CredentialKind, Side
from oms.messages.link import GetAccount
from tests.unit.gateways import credentials
from tests.unit.gateways.dialects.binance.binance_client import (
    call,
    column,
    error,
    other_enters,
    trade_at,
    user_stream,
)
from tests.unit.gateways.dialects.binance.binance_trading_table import EVENTS
from tests.unit.gateways.dialects.binance.test_binance import KEY_ID, USER_ID
from tests.unit.gateways.dialects.binance.test_binance_orders import (
    LIMIT,
    MARKET,
    SALE,
    TOO_LARGE,
    limit,
)
from tests.unit.gateways.served_api import order, play
from tests.unit.gateways.traded_market import TradedMarket


def letters(events, names):
    return [tuple(one.get(name) for name in names.split()) for one in events]


def test_a_cancel_and_an_amendment_name_the_order_and_the_request():
    async def scenario(served):
        async with user_stream(served) as stream:
            await limit(served, newClientOrderId="a")
            naming = {"symbol": "OAK", "origClientOrderId": "a", "newClientOrderId": "b"}
            await call(served, "PUT", "order/amend/keepPriority", **naming, newQty=5)
            cancel = {"symbol": "OAK", "origClientOrderId": "b"}
            await call(served, "DELETE", "order", **cancel, newClientOrderId="undo")
            await limit(served, newClientOrderId="b")
            unnamed = await call(served, "DELETE", "order", **cancel)
            assert letters(await stream.reports(5), "x X c C q w") == [
                ("NEW", "NEW", "a", "", "10", True),
                ("REPLACED", "NEW", "b", "a", "5", True),
                ("CANCELED", "CANCELED", "undo", "b", "5", False),
                ("NEW", "NEW", "b", "", "10", True),
                ("CANCELED", "CANCELED", unnamed["clientOrderId"], "b", "10", False),
            ]

    play(scenario)


def test_an_order_that_ends_by_itself_has_the_word_for_its_cause():
    async def scenario(served):
        await other_enters(served, "SELL", 101, 4)
        reserving = SALE | {"type": "STOP_LOSS", "stopPrice": 50, "quantity": 900_000}
        await call(served, "POST", "order", **reserving)
        maker = SALE | {"type": "LIMIT_MAKER", "side": "BUY", "price": 101}
        async with user_stream(served) as stream:
            await error(served, "POST", "order", **maker)
            await error(served, "POST", "order", **LIMIT | TOO_LARGE)
            await error(served, "POST", "order", **LIMIT | {"side": "SELL", "quantity": 200_000})
            await call(served, "POST", "order", **MARKET, quoteOrderQty=1010)
            await limit(served, side="SELL")
            await limit(served, selfTradePreventionMode="EXPIRE_TAKER")
            reports = await stream.reports(8)
        assert letters(reports, "x X r eR") == [
            ("REJECTED", "REJECTED", "WOULD_MATCH_IMMEDIATELY", None),
            ("REJECTED", "REJECTED", "INSUFFICIENT_BALANCES", None),
            ("NEW", "NEW", "NONE", None),
            ("TRADE", "PARTIALLY_FILLED", "NONE", None),
            ("EXPIRED", "EXPIRED", "NONE", "INSUFFICIENT_LIQUIDITY"),
            ("NEW", "NEW", "NONE", None),
            ("NEW", "NEW", "NONE", None),
            ("TRADE_PREVENTION", "EXPIRED_IN_MATCH", "NONE", None),
        ]
        assert letters(reports[3:4], "l L Y Z Q N m") == [
            ("4", "101", "404", "404", "1010", "USD", False)
        ]
        assert letters(reports[-1:], "A B V") == [("10", "10", "EXPIRE_TAKER")]
        assert column(reports, "I") == sorted(set(column(reports, "I")))

    play(scenario)


def test_a_trigger_is_a_second_new_and_other_restatements_are_not_reported():
    async def scenario(served):
        key = {"salt": b"1", "verifier": KEY_ID.encode()}
        credentials.set_credential(served.venue, USER_ID, 3, CredentialKind.API_KEY, **key)
        await trade_at(served, 100)
        async with user_stream(served) as stream:
            await call(served, "POST", "order", **SALE, type="STOP_LOSS", stopPrice=98)
            await trade_at(served, 98)  # The order finds no bid, and rests at its protection price.
            await limit(served, price=91, icebergQty=5)
            served.new_day()
            await call(served, "DELETE", "openOrders", symbol="OAK")
            assert letters(await stream.reports(5), "x o w") == [
                ("NEW", "STOP_LOSS", False),
                ("NEW", "STOP_LOSS", True),
                ("NEW", "LIMIT", True),
                ("CANCELED", "STOP_LOSS", False),
                ("CANCELED", "LIMIT", False),
            ]

    play(scenario)


def test_a_balance_event_has_only_the_assets_that_have_changed():
    async def scenario(served):
        async with user_stream(served) as stream:
            first = await stream.next("outboundAccountPosition")
            await limit(served)
            (cash,) = (await stream.next("outboundAccountPosition"))["B"]
        assert (cash["a"], cash["l"]) == ("USD", "990")
        assert Decimal(cash["f"]) == Decimal(first["B"][0]["f"]) - 990

    play(scenario)


def test_a_balance_event_waits_for_the_report_of_a_fill_that_only_the_node_has(monkeypatch):
    async def scenario(served):
        market, answer, unseen = TradedMarket(served), served.venue._answer, [10]

        def trade_before_answering(node_id, request):
            if isinstance(request, GetAccount) and unseen:
                with monkeypatch.context() as patch:
                    patch.setattr(served.venue, "publish", lambda *_: None)
                    market.enter("OAK", (Side.BUY, unseen.pop(), "99"))
            return answer(node_id, request)

        await limit(served, side="SELL")
        async with user_stream(served) as stream:
            await stream.next("outboundAccountPosition")
            monkeypatch.setattr(served.venue, "_answer", trade_before_answering)
            events = [await stream.next(*EVENTS) for _ in range(2)]
        assert [one["e"] for one in events] == ["executionReport", "outboundAccountPosition"]

    play(scenario)


def test_the_work_for_a_sweep_grows_in_proportion_to_its_fills(monkeypatch):
    counts = {"execution": 0, "perform": 0}

    def count_calls(owner, name):
        original = getattr(owner, name)

        def counted(*arguments, **options):
            counts[name] += 1
            return original(*arguments, **options)

        monkeypatch.setattr(owner, name, counted)

    async def scenario(served):
        for fills in (10, 150):
            await served.log_in()
            for number in range(fills):
                body = order(f"{fills}-{number}", side="SELL", price="100", order_qty="1")
                await served.call("POST", "/v1/orders", body)
            served.token = ""
            async with user_stream(served) as stream:
                counts.update(execution=0, perform=0)
                entered = await limit(served, quantity=fills, price=100)
                _, *trades = await stream.reports(fills + 1)
            assert column(trades, "t") == column(entered["fills"], "tradeId")
            assert counts == {"execution": fills, "perform": 1}

    count_calls(describe, "execution")
    count_calls(DialectRequest, "perform")
    play(scenario)


@pytest.mark.parametrize(
    ("mode", "taker_qty", "maker_qtys"),
    [
        ("EXPIRE_TAKER", "10", [None]),
        ("EXPIRE_MAKER", None, ["3", "20"]),
        ("EXPIRE_BOTH", "10", ["3"]),
    ],
)
def test_a_prevented_trade_is_described_with_the_other_order(mode, taker_qty, maker_qtys):
    async def scenario(served):
        await limit(served, side="SELL", price=105)
        makers = [
            (await limit(served, side="SELL", quantity=qty, price=price))["orderId"]
            for qty, price in ((3, 101), (20, 102))
        ]
        async with user_stream(served) as stream:
            taker = await limit(served, price=102, selfTradePreventionMode=mode)
            count = bool(taker_qty) + len([*filter(None, maker_qtys)])
            _, *reports = await stream.reports(1 + count)
        fields = "makerOrderId price makerPreventedQuantity takerPreventedQuantity"
        assert letters(taker["preventedMatches"], fields) == [
            (maker, price, qty, taker_qty)
            for maker, price, qty in zip(makers, ("101", "102"), maker_qtys, strict=False)
        ]
        first, second, own = (
            ("OAK", "3", "101", "303"),
            ("OAK", "10", "102", "1020"),
            taker["orderId"],
        )
        expected = {
            "EXPIRE_TAKER": [(own, makers[0], *first)],
            "EXPIRE_MAKER": [(makers[0], own, *first), (makers[1], own, *second)],
            "EXPIRE_BOTH": [(makers[0], own, *first), (own, makers[0], *first)],
        }
        assert letters(reports, "i U Cs pl pL pY") == expected[mode]
        assert "preventedMatches" not in await limit(served, price=90, selfTradePreventionMode=mode)

    play(scenario)
