"""Short sales and buying power in the HTTP APIs (docs/rules/short-sales.md)."""

import asyncio
import json
from decimal import Decimal

import pytest
from msgspec.structs import astuple

from oms.admin.limits_and_fees import set_collateral
from oms.gateways.http.hooks import NO_HTTP_HOOKS
from oms.messages import admin_commands as ac
from tests.unit.gateways.administered_api import play_administered
from tests.unit.gateways.dialects.alpaca.alpaca_trader import ACCOUNT_ID, column, values
from tests.unit.gateways.dialects.alpaca.test_alpaca_account import ELM, OAK, fill, without_shares
from tests.unit.gateways.dialects.binance import binance_client as binance
from tests.unit.gateways.dialects.binance.test_binance_trading_methods import hooks_in
from tests.unit.gateways.served_api import order, play

POWERS = "buying_power regt_buying_power effective_buying_power non_marginable_buying_power"


def require_collateral(bot):
    bot.market.administer(ac.SetRisk, *astuple(set_collateral(ACCOUNT_ID, is_on=True))[4:])


async def with_10_000(served, *, has_collateral=True):
    bot = await without_shares(served)
    cash = served.venue.engine.account(ACCOUNT_ID).cash
    bot.market.administer(ac.DepositCash, ACCOUNT_ID, 10_000 * 10_000 - cash)
    bot.market.administer(ac.SetLimits, ACCOUNT_ID, 10_000, 10**12, 10_000, 10_000)
    bot.market.administer(ac.SetLastPrice, ELM, 100 * 10_000)
    bot.market.administer(
        ac.SetRisk, *astuple(set_collateral(ACCOUNT_ID, is_on=has_collateral))[4:]
    )
    return bot


def test_a_short_sale_uses_buying_power():
    async def scenario(served):
        bot = await with_10_000(served)
        await fill(bot, "sell", 60, 100)
        assert values(await bot.get("/account"), f"cash {POWERS}") == ("16000", *["4000"] * 4)
        for side, symbol in (("sell", "OAK"), ("buy", "ELM")):
            message = (await bot.enter(side, 41, 100, symbol=symbol, expect=403))["message"]
            assert message.startswith("insufficient buying power")
            assert "4,100.00 required, 4,000.00 available" in message
        await bot.other_enters("SELL", 1, 95)
        await bot.enter("sell", 41, expect=403)  # A sale is not entered again with a limit.

    play(scenario)


def test_rest_binance_and_the_stream_follow_a_change_of_only_the_collateral():
    async def next_balance(stream):
        while True:
            account = json.loads(await asyncio.wait_for(stream.recv(), 30)).get("account")
            if isinstance(account, dict):
                return account["balances"][0]

    async def scenario(served):
        bot = await with_10_000(served, has_collateral=False)
        await fill(bot, "sell", 60, 100)
        await served.log_in("U2", "P2")
        name = served.venue.engine.directory().accounts[ACCOUNT_ID - 1].firm.strip()
        async with served.stream() as stream:
            await stream.send(
                json.dumps({"op": "subscribe", "channel": "account", "account": name})
            )
            assert Decimal((await next_balance(stream))["buying_power"]) == 16_000
            require_collateral(bot)
            balance = await next_balance(stream)
        assert list(map(Decimal, values(balance, "collateral buying_power"))) == [12_000, 4_000]
        assert (await served.call("GET", f"/v1/accounts/{name}")).body["balances"] == [balance]
        served.token = ""
        cash = (await binance.call(served, "GET", "account"))["balances"][0]
        assert list(map(Decimal, values(cash, "free locked"))) == [4_000, 12_000]

    play(scenario)


def test_rest_sets_the_collateral_and_names_an_overdrawn_account():
    async def scenario(world):
        world.own("deposit", account="A1", amount=str(10_000 - world.cash()))
        world.own("deposit-shares", account="A1", symbol="OAK", quantity="-1000000")
        await world.post("ADA", "set-risk", account="A1", short_limit=100, short_collateral=True)
        for user, account, side in (("U1", "A1", "SELL_SHORT"), ("U2", "A2", "BUY")):
            body = order("one", account=account, side=side, price="100", order_qty="100")
            assert (await world.call(user, "POST", "/v1/orders", body)).status == 201
        world.own("set-phase", symbol="OAK", phase="HALTED")
        for _ in range(2):
            paid = await world.post("ADA", "dividend", "k", symbol="OAK", amount="2", key=1)
            assert paid.body["notes"] == ["account A1 is overdrawn: its buying power is -200.00"]

    play_administered(scenario)


def test_a_market_purchase_spends_the_collateral_only_to_close():
    async def scenario(served):
        bot = await with_10_000(served)
        await fill(bot, "sell", 60, 100)
        await bot.other_enters("SELL", 40, 100, "ELM")
        assert (await bot.enter("buy", 40, symbol="ELM"))["status"] == "filled"
        assert values(await bot.get("/account"), "cash buying_power") == ("12000", "0")
        bot.market.administer(ac.SetLastPrice, OAK, 199 * 10_000)
        await bot.other_enters("SELL", 60, 199)
        assert (await bot.call("DELETE", "/positions/OAK"))["status"] == "filled"
        assert values(await bot.get("/account"), "cash buying_power") == ("60", "60")

    play(scenario)


def test_long_positions_are_closed_first():
    async def scenario(served):
        bot = await with_10_000(served, has_collateral=False)
        await fill(bot, "sell", 30, 100)
        await fill(bot, "buy", 125, 100, "ELM")
        await bot.other_enters("SELL", 30, 100)
        await bot.other_enters("BUY", 125, 100, "ELM")
        assert column(await bot.call("DELETE", "/positions", 207), "symbol") == ["ELM", "OAK"]
        assert await bot.get("/positions") == []

    play(scenario)


@pytest.mark.parametrize("status", [200, 403])
def test_only_a_test_venue_rejects_reversals(status, tmp_path):
    async def scenario(served):
        bot = await with_10_000(served)
        await bot.others_trade_at(100)
        await bot.enter("buy", 10, 99)
        await bot.enter("sell", 10, type="trailing_stop", trail_price=5, expect=status)
        await bot.call("DELETE", "/orders", 207)
        await bot.enter("sell", 10, 101)
        await bot.enter("buy", 10, 99, expect=status)
        await bot.call("DELETE", "/orders", 207)
        exits = {"take_profit": {"limit_price": 98}, "stop_loss": {"stop_price": 103}}
        for _ in range(2):  # The waiting exits of the first bracket are not open purchases.
            await bot.enter("sell", 10, 101, order_class="bracket", **exits)
        await bot.call("DELETE", "/orders", 207)
        await fill(bot, "sell", 10, 100)
        await bot.enter("buy", 11, 99, expect=status)
        await bot.enter("buy", 11, 98, order_class="oco", expect=status, **exits)
        terms = {"type": "stop", "stop_price": 102, "client_order_id": "stop"}
        stop = await bot.enter("buy", 10, **terms)
        await bot.enter("buy", 10, expect=422 if status == 403 else 200, **terms)
        await bot.call("PATCH", f"/orders/{stop['id']}", status, qty=11)
        await bot.call("DELETE", "/positions/OAK", status)

    play(scenario, hooks=hooks_in(tmp_path) if status == 403 else NO_HTTP_HOOKS)
