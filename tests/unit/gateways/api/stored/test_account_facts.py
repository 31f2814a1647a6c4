"""The dialects report an account's creation, day trades, margins and last change truly."""

from decimal import Decimal

import pytest
from msgspec.structs import astuple

from oms.admin.limits_and_fees import set_collateral
from oms.bounds import EVENT_BYTES
from oms.gateways.api.orders.day_trades import DayTrades
from oms.gateways.api.schema.text import read_time
from oms.gateways.api.stored import past_days
from oms.messages import admin_commands as ac
from oms.messages.enums import EventKind, KillScope, RiskField, RiskScope, ShortSale
from oms.messages.event_records import unpack_event
from tests.unit.gateways.dialects.alpaca.alpaca_trader import ACCOUNT_ID, AlpacaTrader, values
from tests.unit.gateways.dialects.alpaca.test_alpaca import ask
from tests.unit.gateways.dialects.alpaca.test_alpaca_account import OAK, fill, without_shares
from tests.unit.gateways.dialects.binance import binance_client as binance
from tests.unit.gateways.dialects.binance.test_binance import KEY_ID
from tests.unit.gateways.dialects.binance.test_binance_orders import LIMIT
from tests.unit.gateways.dialects.test_dialect_resets import reset
from tests.unit.gateways.served_api import play

MARGINS = "initial_margin maintenance_margin last_maintenance_margin"


@pytest.fixture(autouse=True)
def no_wait_for_the_writer(monkeypatch):
    """These tests write the reporting database themselves."""
    monkeypatch.setattr(past_days, "FRESH_WITHIN_S", 0)


async def notice(served):
    return (await ask(served, "GET", "/account")).headers.get("quorate-incomplete", "")


async def day_trades(bot):
    return (await bot.get("/account"))["daytrade_count"]


async def round_trip(bot, symbol="OAK"):
    await fill(bot, "buy", 1, 100, symbol)
    await fill(bot, "sell", 1, 100, symbol)


@pytest.mark.parametrize(
    ("overnight", "changes", "count"),
    [
        (0, [10], 0),
        (0, [10, -10], 1),
        (0, [5, 5, -5, -5], 1),
        (0, [10, -10, 10, -10], 2),
        (0, [10, -5, 5, -10], 2),
        (0, [-10, 10], 1),
        (10, [-10, 10], 0),
        (10, [5, -5], 1),
        (-10, [10, -10], 0),
        (10, [-15, 5], 1),
        (0, [10, -20, 10], 2),
    ],
)
def test_a_day_trade_is_an_increase_and_then_a_reduction(overnight, changes, count):
    counter, position = DayTrades(), overnight
    for change in changes:
        position += change
        counter.add(OAK, change, position)
    assert counter.count == count


def test_todays_day_trades_survive_a_restart_and_follow_busts_and_resets():
    async def scenario(served):
        bot = await without_shares(served)
        await fill(bot, "buy", 10, 100)
        await fill(bot, "buy", 10, 100, "ELM")
        assert await day_trades(bot) == 0
        await fill(bot, "sell", 4, 100)
        await fill(bot, "sell", 6, 100)
        assert await day_trades(bot) == 1
        await fill(bot, "sell", 10, 100, "ELM")
        assert await day_trades(bot) == 2
        await served.restart()
        assert await day_trades(bot) == 2
        bot.market.bust(bot.market.last_match_id())
        assert await day_trades(bot) == 1
        reset(bot.market, is_new_day=False)
        assert await day_trades(bot) == 0
        await round_trip(bot)
        assert await day_trades(bot) == 1
        bot.market.new_day()
        account = await bot.get("/account")
        assert values(account, "daytrade_count created_at") == (0, None)  # There is no database.

    play(scenario)


def test_the_reporting_database_adds_the_creation_and_four_earlier_days(tmp_path):
    async def scenario(served):
        bot = await without_shares(served)
        started_ns = bot.market.now_ns
        await bot.market.use_database(tmp_path)
        created_at = (await bot.get("/account"))["created_at"]
        assert started_ns - 3_600 * 10**9 < read_time(created_at) < started_ns
        for _ in range(2):
            await round_trip(bot)
        await fill(bot, "buy", 10, 100)
        bot.market.new_day()
        bot.market.split("OAK", 2, 1)
        await fill(bot, "sell", 20, 50)  # It closes the position of the day before.
        await round_trip(bot, "ELM")
        assert await day_trades(bot) == 1  # The database is behind.
        assert "day trades" in await notice(served)
        bot.market.write_database()
        assert "day trades" not in await notice(served)
        counts = [await day_trades(bot)]
        for _ in range(5):
            bot.market.new_day()
            bot.market.write_database()
            counts.append(await day_trades(bot))
        assert counts == [3, 3, 3, 3, 1, 0]
        await round_trip(bot, "ELM")
        reset(bot.market, is_new_day=True)
        bot.market.write_database()
        assert values(await bot.get("/account"), "daytrade_count created_at") == (0, created_at)

    play(scenario)


def test_the_margins_are_the_full_values_of_the_positions():
    async def scenario(served):
        bot = await without_shares(served)
        bot.market.administer(ac.SetLimits, ACCOUNT_ID, 1_000, 1 << 40, 1_000, 1_000)
        bot.market.administer(ac.SetRisk, *astuple(set_collateral(ACCOUNT_ID, is_on=False))[4:])
        await fill(bot, "buy", 10, 100)
        await bot.enter("buy", 2, 90)
        account = await bot.get("/account")
        assert values(account, MARGINS) == ("1180", "1000", "0")
        excess = Decimal(account["equity"]) - Decimal(account["initial_margin"])
        assert excess == Decimal(account["regt_buying_power"])
        await fill(bot, "sell", 3, 100, "ELM")
        bot.market.new_day()
        await bot.others_trade_at(101)
        assert values(await bot.get("/account"), MARGINS) == ("1310", "1310", "1300")
        account = await bot.get("/account")
        assert Decimal(account["buying_power"]) - Decimal(account["regt_buying_power"]) == 2 * 300

    play(scenario)


def test_binances_update_time_moves_only_when_the_account_changes():
    async def scenario(served):
        async def update_time():
            market.pass_time(1)
            return (await binance.call(served, "GET", "account"))["updateTime"]

        market = AlpacaTrader(served).market
        async with binance.user_stream(served) as stream:
            await stream.next("outboundAccountPosition")
            entered_ms = (await binance.call(served, "POST", "order", **LIMIT))["transactTime"]
            market.pass_time(1)
            assert (await stream.next("outboundAccountPosition"))["u"] == entered_ms
        await binance.other_enters(served, "BUY", 90, 1)
        assert await update_time() == await update_time() == entered_ms
        deposited_ms = administer_at(market, ac.DepositCash, ACCOUNT_ID, 10_000)
        assert await update_time() == await update_time() == deposited_ms
        await served.restart()  # No database has the deposit.
        assert await update_time() == await update_time() >= deposited_ms

    play(scenario)


def administer_at(market, command, *values):
    """Apply an administrative command, and return its time in milliseconds."""
    market.administer(command, *values)
    data = market.venue.events
    last = data[::EVENT_BYTES].rindex(EventKind.ADMIN_APPLIED)
    return unpack_event(data, last * EVENT_BYTES).timestamp_ns // 10**6


@pytest.mark.parametrize(
    "change",
    [
        (ac.DepositCash, ACCOUNT_ID, 10_000),
        (ac.Transfer, ACCOUNT_ID, 1, OAK, 5),
        (ac.Transfer, 1, ACCOUNT_ID, OAK, 5),
    ],
)
def test_binances_update_time_is_the_same_at_a_gateway_that_starts_later(tmp_path, change):
    async def scenario(served):
        async def update_time():
            market.pass_time(1)
            return (await binance.call(served, "GET", "account"))["updateTime"]

        market = AlpacaTrader(served).market
        await market.use_database(tmp_path)
        await update_time()
        market.pass_time(1)
        await binance.call(served, "POST", "order", **LIMIT)
        market.pass_time(1)
        changed_ms = administer_at(market, *change)
        market.pass_time(1)
        market.administer(ac.DepositCash, 1, 10_000)
        market.write_database()
        assert await update_time() == changed_ms
        await served.restart()
        assert await update_time() == changed_ms

        canceled = await binance.call(served, "DELETE", "openOrders", symbol="OAK")
        for _ in range(3):  # The nodes then no longer keep the account's events.
            market.new_day()
        market.write_database()
        assert await update_time() == canceled[0]["transactTime"]
        await served.restart()
        assert await update_time() == canceled[0]["transactTime"]

    play(scenario)


@pytest.mark.parametrize("restarts", [False, True])
def test_binances_update_time_is_never_too_early_while_the_database_is_behind(tmp_path, restarts):
    async def scenario(served):
        async def update_time():
            market.pass_time(1)
            return (await binance.call(served, "GET", "account"))["updateTime"]

        market = AlpacaTrader(served).market
        await market.use_database(tmp_path)
        await update_time()
        for account_id in (1, ACCOUNT_ID, 1):
            market.pass_time(1)
            time_ms = administer_at(market, ac.DepositCash, account_id, 10_000)
            if account_id == ACCOUNT_ID:
                deposited_ms = time_ms
        if restarts:
            await served.restart()
        assert deposited_ms <= await update_time() <= market.now_ns // 10**6
        market.write_database()
        assert await update_time() == deposited_ms

    play(scenario)


def test_binances_update_time_waits_for_the_database_unless_it_is_overdue(tmp_path, monkeypatch):
    async def scenario(served):
        async def update_time():
            market.pass_time(1)
            return (await binance.call(served, "GET", "account"))["updateTime"]

        async def write_while_waiting(event_seq):
            waits.append(event_seq)
            market.write_database()

        market, waits = AlpacaTrader(served).market, []
        await market.use_database(tmp_path)
        database = served.server._service.venue.past_days
        monkeypatch.setattr(database, "wait_briefly", write_while_waiting)
        deposited_ms = administer_at(market, ac.DepositCash, ACCOUNT_ID, 10_000)
        market.pass_time(1)
        market.administer(ac.DepositCash, 1, 10_000)
        assert await update_time() == deposited_ms
        deposited_ms = administer_at(market, ac.DepositCash, ACCOUNT_ID, 10_000)
        waits.clear()
        database.overdue_seq = served.venue.engine.event_seq
        assert await update_time() == deposited_ms
        assert not waits

    play(scenario)


def test_a_bust_changes_the_day_trades_in_the_same_way_on_later_days(tmp_path):
    async def scenario(served):
        bot = await without_shares(served)
        await fill(bot, "buy", 10, 100)
        match_id = bot.market.last_match_id()
        await fill(bot, "sell", 10, 100)
        bot.market.bust(match_id)  # The sale has now opened a short position.
        await fill(bot, "buy", 10, 100)
        await round_trip(bot)
        assert await day_trades(bot) == 2
        bot.market.new_day()
        await bot.market.use_database(tmp_path)
        assert await day_trades(bot) == 2

    play(scenario)


def test_the_permission_flags_follow_every_kill_switch_and_a_ban_on_short_sales():
    async def scenario(served):
        async def may_trade():
            account = await bot.get("/account")
            can_trade = (await binance.call(served, "GET", "account"))["canTrade"]
            assert account["trading_blocked"] is not can_trade
            return can_trade

        bot = AlpacaTrader(served)
        assert await may_trade()
        asker, _ = served.server._service.venue.names.api_keys[KEY_ID]
        for scope, number in (
            (KillScope.SESSION, asker.session_id),
            (KillScope.ACCOUNT, ACCOUNT_ID),
            (KillScope.VENUE, 0),
        ):
            for is_killed in (True, False):
                bot.market.administer(ac.SetKill, scope, number, int(is_killed))
                assert await may_trade() is not is_killed
        bot.market.administer(ac.SetLimits, ACCOUNT_ID, 1_000, 1 << 40, 1_000, 1_000)
        assert (await bot.get("/account"))["shorting_enabled"]
        ban = RiskField.SHORT_SALE, 0, 0, ShortSale.FORBIDDEN
        bot.market.administer(ac.SetRisk, RiskScope.ACCOUNT, ACCOUNT_ID, *ban)
        assert not (await bot.get("/account"))["shorting_enabled"]
        assert (await bot.get("/account/configurations"))["no_shorting"]

    play(scenario)
