"""Short sales and buying power in the HTTP APIs (docs/rules/short-sales.md)."""

import pytest
from msgspec.structs import astuple

from oms.admin.limits_and_fees import set_collateral
from oms.config.venue_kind import NO_SAFEGUARDS_FILE
from oms.messages import admin_commands as ac
from tests.unit.gateways.alpaca_trader import ACCOUNT_ID, column, values
from tests.unit.gateways.served_api import play
from tests.unit.gateways.test_alpaca_account import ELM, OAK, fill, without_shares
from tests.unit.gateways.test_binance_trading_methods import hooks_in

POWERS = "buying_power regt_buying_power effective_buying_power non_marginable_buying_power"


def require_collateral(bot):
    bot.market.administer(ac.SetRisk, *astuple(set_collateral(ACCOUNT_ID, is_on=True))[4:])


async def with_10_000(served, *, has_collateral=True):
    bot = await without_shares(served)
    cash = served.venue.engine.account(ACCOUNT_ID).cash
    bot.market.administer(ac.DepositCash, ACCOUNT_ID, 10_000 * 10_000 - cash)
    bot.market.administer(ac.SetLimits, ACCOUNT_ID, 10_000, 10**12, 10_000, 10_000)
    bot.market.administer(ac.SetLastPrice, ELM, 100 * 10_000)
    if has_collateral:
        require_collateral(bot)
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
def test_only_a_venue_without_safeguards_rejects_reversals(status, tmp_path):
    if status == 403:
        (tmp_path / NO_SAFEGUARDS_FILE).touch()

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

    play(scenario, hooks=hooks_in(tmp_path))
