"""Alpaca's account, positions and activities have true figures."""

from decimal import Decimal

import pytest

from oms.gateways.api.following.trade_history import TradeHistory
from oms.gateways.api.schema.problems import Refusal
from oms.gateways.api.stored import past_days
from oms.messages import admin_commands as ac
from oms.messages.enums import Phase
from oms.venue.history.queries.day_queries import DayQuery
from tests.unit.gateways.dialects.alpaca.alpaca_trader import (
    ACCOUNT_ID,
    AlpacaTrader,
    column,
    values,
)
from tests.unit.gateways.served_api import play

OAK, ELM = 1, 2
OTHER_ACCOUNT_ID = 1
DAY_FIGURES = "lastday_price change_today unrealized_intraday_pl unrealized_intraday_plpc"


@pytest.fixture(autouse=True)
def no_wait_for_the_writer(monkeypatch):
    """These tests write the reporting database themselves."""
    monkeypatch.setattr(past_days, "FRESH_WITHIN_S", 0)


async def without_shares(served):
    """A trader who has only cash."""
    bot = AlpacaTrader(served)
    for position in await bot.get("/positions"):
        instrument_id = {"OAK": OAK, "ELM": ELM}[position["symbol"]]
        bot.market.administer(ac.DepositShares, ACCOUNT_ID, instrument_id, -int(position["qty"]))
    return bot


def charge_10_basis_points(bot):
    bot.market.administer(ac.SetFees, 1, 0, 10_000, 10_000, OTHER_ACCOUNT_ID)
    bot.market.administer(ac.SetFees, 1, ACCOUNT_ID)


async def fill(bot, side, qty, price, symbol="OAK"):
    await bot.other_enters("SELL" if side == "buy" else "BUY", qty, price, symbol)
    return await bot.enter(side, qty, price, symbol=symbol)


async def profit_of_the_day(bot):
    account = await bot.get("/account")
    return Decimal(account["equity"]) - Decimal(account["last_equity"])


def test_the_figures_of_the_day_refer_to_the_previous_close():
    async def scenario(served):
        bot = await without_shares(served)
        await fill(bot, "buy", 10, 98)
        await bot.others_trade_at(102)
        assert values(await bot.get("/positions/OAK"), DAY_FIGURES) == (
            "100",
            "0.02",
            "40",
            "0.040816",
        )
        assert await profit_of_the_day(bot) == 40
        closing_equity = (await bot.get("/account"))["equity"]

        bot.market.new_day()
        assert values(await bot.get("/positions/OAK"), DAY_FIGURES) == ("102", "0", "0", "0")
        charge_10_basis_points(bot)
        await fill(bot, "buy", 10, 100)
        await fill(bot, "buy", 5, 101)
        bot.market.bust(bot.market.last_match_id())
        await bot.others_trade_at("96.9")
        for _ in range(2):
            assert (await bot.get("/account"))["last_equity"] == closing_equity
            assert await profit_of_the_day(bot) == -51 - 31 - 1
            position = await bot.get("/positions/OAK")
            assert values(position, DAY_FIGURES) == ("102", "-0.05", "-82", "-0.040594")
            await served.restart()
        bot.market.administer(ac.DepositCash, ACCOUNT_ID, 5_000_000)
        await fill(bot, "sell", 20, 95)
        assert await profit_of_the_day(bot) == -70 - 50 - 1 - Decimal("1.9")

    play(scenario)


def test_a_split_before_the_open_is_no_profit_and_a_short_position_gains_from_a_fall():
    async def scenario(served):
        bot = await without_shares(served)
        bot.market.administer(ac.SetLimits, ACCOUNT_ID, 1_000, 1 << 40, 1_000, 1_000)
        assert (await bot.get("/account"))["shorting_enabled"]
        await fill(bot, "sell", 10, 100)
        bot.market.new_day()
        bot.market.split("OAK", 2, 1)
        assert await profit_of_the_day(bot) == 0
        await bot.others_trade_at(49)
        await bot.enter("buy", 5, 45)
        position = await bot.get("/positions/OAK")
        assert values(position, "side qty qty_available market_value") == (
            "short",
            "-20",
            "-15",
            "-980",
        )
        assert values(position, DAY_FIGURES) == ("50", "-0.02", "20", "0.02")
        assert await profit_of_the_day(bot) == 20

    play(scenario)


def test_a_split_whose_price_is_rounded_is_no_loss(tmp_path):
    async def scenario(served):
        bot = await without_shares(served)
        await fill(bot, "buy", 10, 100)
        bot.market.new_day()
        bot.market.split("OAK", 3, 2)
        await bot.market.use_database(tmp_path)
        assert values(await bot.get("/positions/OAK"), DAY_FIGURES) == ("66.6666", "0", "0", "0")
        assert await profit_of_the_day(bot) == 0

    play(scenario)


def test_positions_are_closed_in_part_and_a_failure_does_not_stop_the_others():
    async def scenario(served):
        bot = await without_shares(served)
        await fill(bot, "buy", 11, 100)
        await fill(bot, "buy", 10, 100, "ELM")
        for symbol in ("OAK", "ELM"):
            await bot.other_enters("BUY", 100, 99, symbol)
        assert (await bot.call("DELETE", "/positions/OAK", percentage=50))["filled_qty"] == "5"
        assert (await bot.call("DELETE", "/positions/OAK", qty=2))["filled_qty"] == "2"
        await bot.error("DELETE", "/positions/OAK", 403, qty=5)
        for wrong in ({"percentage": 101}, {"percentage": 1}, {"percentage": 50, "qty": 1}):
            assert (await bot.error("DELETE", "/positions/OAK", **wrong)).startswith("percentage")
        legs = {"take_profit": {"limit_price": 104}, "stop_loss": {"stop_price": 96}}
        await bot.enter("sell", 3, type="limit", order_class="oco", **legs)
        assert (await bot.get("/positions/OAK"))["qty_available"] == "1"
        rows = await bot.call("DELETE", "/positions", 207, cancel_orders=False)
        assert [values(one, "symbol status") for one in rows] == [("OAK", 403), ("ELM", 200)]
        (row,) = await bot.call("DELETE", "/positions", 207, cancel_orders=True)
        assert values(row["body"], "symbol status qty") == ("OAK", "filled", "4")
        assert await bot.get("/positions") == []
        await bot.error("DELETE", "/positions/OAK", 404)

    play(scenario)


async def all_pages(bot, **query):
    rows = []
    while page := await bot.get("/account/activities", page_size=2, **query):
        assert len(page) <= 2
        assert not {*column(rows, "id")} & {*column(page, "id")}
        rows += page
        query["page_token"] = page[-1]["id"]
    return rows


def test_fills_and_fees_are_filtered_and_paged_and_outlast_the_kept_events(tmp_path):
    async def scenario(served):
        bot = AlpacaTrader(served)
        charge_10_basis_points(bot)
        first = await bot.enter(qty=6, limit_price=100)
        await bot.other_enters("SELL", 1, 100)
        for price in (101, 102):
            await bot.other_enters("SELL", 1, price)
        second = await bot.call("PATCH", f"/orders/{first['id']}", limit_price=102)
        await bot.other_enters("SELL", 3, 102)
        await fill(bot, "sell", 1, 99)
        bot.market.bust(bot.market.last_match_id())
        fills = await bot.get("/account/activities/FILL", direction="asc")
        assert [values(one, "order_id type price qty cum_qty leaves_qty") for one in fills] == [
            (first["id"], "partial_fill", "100", "1", "1", "5"),
            (second["id"], "partial_fill", "101", "1", "2", "4"),
            (second["id"], "partial_fill", "102", "1", "3", "3"),
            (second["id"], "fill", "102", "3", "6", "0"),
        ]
        fees = await bot.get("/account/activities", category="non_trade_activity", direction="asc")
        assert column(fees, "net_amount") == ["-0.1", "-0.101", "-0.102", "-0.306"]
        message = await bot.error("GET", "/account/activities/CSD")
        assert "requires the reporting database" in message

        async def check_queries():
            everything = sorted(fills + fees, key=lambda one: one["id"])
            assert await all_pages(bot, activity_types="FILL,FEE", direction="asc") == everything
            assert await all_pages(bot, activity_types="FILL,FEE") == everything[::-1]
            period = {"after": fills[0]["transaction_time"], "until": fills[3]["transaction_time"]}
            assert await all_pages(bot, category="trade_activity", **period) == fills[2:0:-1]
            assert await bot.get("/account/activities/FEE", date=fees[0]["date"]) == fees[::-1]
            assert await bot.get("/account/activities/FEE", date="2001-01-01") == []

        await check_queries()
        await bot.market.use_database(tmp_path)
        await check_queries()
        await served.restart(is_past_kept=False)
        await check_queries()

    play(scenario)


def test_movements_of_cash_and_shares_are_activities(tmp_path):
    async def scenario(served):
        bot = AlpacaTrader(served)
        after = (await bot.enter(limit_price=99))["submitted_at"]
        bot.market.administer(ac.DepositCash, ACCOUNT_ID, 1_230_000)
        bot.market.administer(ac.DepositCash, ACCOUNT_ID, -10_000)
        bot.market.administer(ac.Transfer, OTHER_ACCOUNT_ID, ACCOUNT_ID, OAK, 5)
        bot.market.administer(ac.DepositShares, ACCOUNT_ID, OAK, -1_000_000)
        bot.market.set_phase("OAK", Phase.CLOSED)
        bot.market.administer(ac.SplitShares, OAK, 3, 1)
        await bot.market.use_database(tmp_path)
        rows = await all_pages(bot, after=after, direction="asc")
        assert [(one["activity_type"], one["net_amount"], one.get("qty")) for one in rows] == [
            ("CSD", "123", None),
            ("CSW", "-1", None),
            ("JNLS", "0", "5"),
            ("ACATS", "0", "-1000000"),
            ("SSP", "0", "10"),
        ]
        assert await bot.get("/account/activities/TRANS", after=after) == rows[1::-1]
        assert await bot.get("/account/activities/DIV") == []
        for name, value in (("activity_types", "X"), ("page_size", 101), ("page_token", "x")):
            assert (await bot.error("GET", "/account/activities", **{name: value})).startswith(name)
        both = {"date": "2026-03-02", "after": after}
        assert "cannot be combined" in await bot.error("GET", "/account/activities", **both)

    play(scenario)


def test_deposits_beyond_a_database_that_is_turned_off_are_rejected(tmp_path, monkeypatch):
    async def scenario(served):
        bot, path = AlpacaTrader(served), "/account/activities/CSD"
        after = (await bot.enter(limit_price=99))["submitted_at"]
        bot.market.administer(ac.DepositCash, ACCOUNT_ID, 10_000)
        bot.market.pass_time(1)
        until = (await bot.enter(limit_price=98))["submitted_at"]
        bot.market.pass_time(1)
        bot.market.administer(ac.DepositCash, ACCOUNT_ID, 20_000)
        await bot.market.use_database(tmp_path)
        database = bot.market.request.call.venue.past_days
        database.is_turned_off = lambda: True
        monkeypatch.delattr(past_days, "FRESH_WITHIN_S")  # No request may wait for a writer.
        bot.market.administer(ac.DepositCash, ACCOUNT_ID, 30_000)
        await fill(bot, "buy", 1, 100)

        assert "`history` is turned off" in await bot.error("GET", path, after=after)
        assert column(await bot.get(path, after=after, until=until), "net_amount") == ["1"]
        rows = await bot.get("/account/activities", after=after)
        assert column(rows, "activity_type") == ["FILL", "CSD", "CSD"]
        for request in (
            database.catch_up(await database.last_event() + 1, is_fresh=True),
            database.orders(DayQuery(20990302, ACCOUNT_ID, 0, 0, 1)),
        ):
            with pytest.raises(Refusal, match="`history` is turned off"):
                await request

        bot.market.write_database()  # `oms report` does this.
        assert column(await bot.get(path, after=after), "net_amount") == ["3", "2", "1"]

    play(scenario)


def test_the_account_does_not_fail_while_the_reporting_database_is_being_built(monkeypatch):
    asked = []

    async def not_yet(_, symbol):
        asked.append(symbol)
        raise Refusal("NOT_YET", "the reporting database is still being built")

    async def scenario(served):
        bot = AlpacaTrader(served)
        assert await profit_of_the_day(bot) == 0
        assert asked == ["OAK"]  # It does not wait again for the second position.
        assert column(await bot.get("/positions"), "lastday_price") == ["100", "50"]

    monkeypatch.setattr(TradeHistory, "last_trade_before_today", not_yet)
    play(scenario)
