"""Alpaca's `trail_percent` and Binance's `trailingDelta` are measured from the best price seen."""

from decimal import Decimal

import pytest

from tests.unit.gateways.dialects.alpaca.alpaca_trader import AlpacaTrader, values
from tests.unit.gateways.dialects.binance.binance_client import call, trade_at
from tests.unit.gateways.dialects.binance.test_binance_orders import SALE, query
from tests.unit.gateways.served_api import play
from tests.unit.gateways.test_order_changes import split

TRAIL = "trail_percent trail_price hwm stop_price"


@pytest.mark.parametrize(
    ("side", "percent", "best", "stop_price", "new_percent", "new_stop_price"),
    [
        ("sell", "1", "104", "102.96", "5", "98.8"),
        ("sell", "2", "103.37", "101.3", "1.2345", "102.09"),
        ("buy", "1", "96", "96.96", "5", "100.8"),
        ("buy", "2", "96.37", "98.3", "1.2345", "97.56"),
    ],
)
def test_alpaca_derives_the_stop_price_from_the_mark(
    side, percent, best, stop_price, new_percent, new_stop_price
):
    async def scenario(served):
        bot = AlpacaTrader(served)
        await bot.others_trade_at(100)
        entry = {"type": "trailing_stop", "trail_percent": percent, "client_order_id": "a"}
        order = await bot.enter(side, **entry)
        assert order["hwm"] == "100"
        await bot.others_trade_at(best)
        await bot.others_trade_at(Decimal(best) + Decimal("-0.5" if side == "sell" else "0.5"))
        await served.restart()
        path = f"/orders/{order['id']}"
        assert values(await bot.get(path), TRAIL) == (percent, None, best, stop_price)
        assert (await bot.enter(side, **entry))["id"] == order["id"]
        changed = await bot.call("PATCH", path, trail=new_percent, client_order_id="b")
        assert values(changed, TRAIL) == (new_percent, None, best, new_stop_price)
        assert await bot.call("PATCH", path, trail=new_percent, client_order_id="b") == changed

    play(scenario)


def test_alpaca_shows_no_outdated_mark_and_takes_no_stop_price():
    async def scenario(served):
        bot = AlpacaTrader(served)
        await bot.others_trade_at(100)
        entry = {"symbol": "OAK", "side": "sell", "qty": 1, "time_in_force": "day"}
        entry |= {"type": "trailing_stop", "trail_percent": 5}
        for name, value in (("stop_price", 99), ("limit_price", 99), ("time_in_force", "ioc")):
            assert (await bot.error("POST", "/orders", **entry | {name: value})).startswith(name)
        first = f"/orders/{(await bot.call('POST', '/orders', **entry))['id']}"
        assert (await bot.error("PATCH", first, stop_price=80)).startswith("stop_price")
        await bot.others_trade_at(104)
        second = f"/orders/{(await bot.call('PATCH', first, qty=2))['id']}"
        assert values(await bot.get(second), TRAIL) == ("5", None, "104", "98.8")
        await bot.call("DELETE", second, 204)
        for _ in range(2):
            for path in (first, second):
                assert values(await bot.get(path), TRAIL) == ("5", None, None, None)
            await served.restart()

    play(scenario)


def test_alpaca_keeps_the_percentage_in_a_split():
    async def scenario(served):
        bot = AlpacaTrader(served)
        await bot.others_trade_at(100)
        order = await bot.enter("sell", type="trailing_stop", trail_percent=2, time_in_force="gtc")
        split(served.venue, 2, 1)
        assert values(await bot.get(f"/orders/{order['id']}"), TRAIL) == ("2", None, "50", "49")

    play(scenario)


def test_alpacas_mark_is_a_traded_price_after_a_split_has_put_the_trail_off_the_tick():
    async def scenario(served):
        bot = AlpacaTrader(served)
        await bot.others_trade_at(100)
        order = await bot.enter("sell", type="trailing_stop", trail_price=1, time_in_force="gtc")
        split(served.venue, 3, 2)
        await bot.others_trade_at(67)
        assert values(await bot.get(f"/orders/{order['id']}"), TRAIL) == (
            None,
            "0.6667",
            "67",
            "66.33",
        )

    play(scenario)


# These cases have the deltas and turns of the five scenarios in Binance's FAQ on trailing stops,
# with prices near 100. Each begins where its order starts to track the market, and has no limit.
# The last price is exactly the one that triggers the order.
@pytest.mark.parametrize(
    ("kind", "side", "delta", "path"),
    [
        ("STOP_LOSS", "BUY", 500, ("102", "104", "95", "99.75")),
        ("STOP_LOSS", "SELL", 1000, ("95", "105", "94.5")),
        ("TAKE_PROFIT", "BUY", 850, ("98", "103", "100", "106.33")),
        ("TAKE_PROFIT", "SELL", 750, ("107", "105", "110", "101.75")),
        ("STOP_LOSS", "SELL", 700, ("105", "99", "114", "106.02")),
    ],
)
def test_binance_triggers_at_the_delta_from_the_best_trade(kind, side, delta, path):
    async def scenario(served):
        await trade_at(served, 100)
        terms = {"type": kind, "side": side, "trailingDelta": delta}
        entered = await call(served, "POST", "order", **SALE | terms)
        *harmless, trigger_price = map(Decimal, path)
        for price in (*harmless, trigger_price + Decimal("0.01" if side == "SELL" else "-0.01")):
            await trade_at(served, price)
        assert not (await query(served, entered))["isWorking"]
        await trade_at(served, trigger_price)
        found = await query(served, entered)
        assert (found["isWorking"], found["type"], found["trailingDelta"]) == (True, kind, delta)

    play(scenario)
