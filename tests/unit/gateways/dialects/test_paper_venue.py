"""What a gateway does differently for paper trading (docs/reference/paper-venue.md)."""

from unittest.mock import AsyncMock

import pytest

from oms.datadir import drill_mark, paper_mark
from oms.datadir.paper_mark import PaperMark
from oms.gateways.api.prices.previous_close import previous_close
from oms.gateways.api.repeats import REPEATED_WITHIN_S
from oms.gateways.api.schema.text import NS, read_time, write_time
from oms.gateways.api.stored import past_days
from oms.gateways.testvenue.midnight_hold import MidnightHold
from oms.messages import admin_commands as ac
from oms.messages.enums import Phase
from oms.venue.history.queries.minutes import DAY_NS
from oms.venue.timetable import paper_days
from tests.unit.gateways.dialects.alpaca.alpaca_trader import ACCOUNT_ID, AlpacaTrader, column
from tests.unit.gateways.dialects.alpaca.test_alpaca_account import charge_10_basis_points, fill
from tests.unit.gateways.dialects.alpaca.test_alpaca_market import ask, get
from tests.unit.gateways.dialects.binance.test_binance_trading_methods import hooks_in
from tests.unit.gateways.served_api import order, play
from tests.unit.gateways.traded_market import with_api_key


def test_the_past_changes_only_by_a_requested_adjustment(tmp_path):
    async def scenario(served):
        market = with_api_key(served)
        mark = PaperMark(market.now_ns, ["OAK"], account_id=1)
        market.request.call.venue.paper = mark
        start = write_time(market.now_ns - 30 * DAY_NS)

        async def closes(symbol="OAK", **query):
            path = f"/stocks/{symbol}/bars"
            page = await get(served, path, timeframe="1Day", start=start, **query)
            return [bar["c"] for bar in page["bars"]][:-1]

        market.trade("OAK", "100", 1)
        raw = await closes()
        assert len(raw) >= 19
        assert await closes("ELM") == []
        market.pass_time(120)
        market.split("OAK", 4, 1)
        await market.use_database(tmp_path)  # This restarts the gateway.
        market.request.call.venue.paper = mark
        assert float(await previous_close(market.request.call.venue, "OAK")) == raw[-1] / 4
        market.pay_dividend("OAK", "5", 1)
        market.write_database()
        assert await closes(adjustment="split") == pytest.approx([one / 4 for one in raw])
        assert await closes(adjustment="all") == pytest.approx([one / 5 for one in raw])
        served.venue.reset_ns = market.now_ns
        assert await closes() == raw
        assert len((await get(served, "/stocks/OAK/trades"))["trades"]) == 1

    play(scenario)


@pytest.mark.parametrize("kind", ["production", "test", "drill"])
def test_an_unknown_symbol_names_the_option_only_where_it_helps(tmp_path, kind):
    async def scenario(served):
        with_api_key(served)
        for path in ("/assets/NVDA", "/stocks/NVDA/snapshot", "/stocks/snapshots?symbols=NVDA"):
            message = (await ask(served, "GET", path)).body["message"]
            assert "'NVDA' is not listed" in message
            assert ("oms up --symbols" in message) == (kind == "test")
        await served.log_in()
        for qty in ("1", "1.5"):
            sent = order(f"of-{qty}", symbol="NVDA", order_qty=qty)
            message = (await served.call("POST", "/v1/orders", sent)).body["detail"]
            assert "'NVDA' is not listed" in message
            assert ("oms up --symbols" in message) == (kind == "test")

    if kind == "drill":
        drill_mark.write(tmp_path, drill_mark.DrillMark(0))
    play(scenario, **({} if kind == "production" else {"hooks": hooks_in(tmp_path)}))


def as_paper_venue(bot):
    venue = bot.market.request.call.venue
    venue.paper = PaperMark(bot.market.now_ns, ["OAK"], ACCOUNT_ID)
    venue.timetable = lambda: paper_days.SCHEDULE
    return venue


def test_an_order_for_the_close_is_rejected_unless_a_closing_auction_can_come(tmp_path):
    async def scenario(served):
        bot = AlpacaTrader(served)
        hooks.use_directory(served.venue.engine.directory())
        earlier = await bot.enter(limit_price=90, time_in_force="cls")
        paper_days.install(tmp_path)
        for price in (None, 99):
            error = await bot.enter(limit_price=price, time_in_force="cls", expect=422)
            assert "no closing auction" in error["message"]
        resting = await bot.enter(limit_price=90)
        path = f"/orders/{resting['id']}"
        assert "no closing auction" in await bot.error("PATCH", path, time_in_force="cls")
        await bot.call("PATCH", f"/orders/{earlier['id']}", qty=5)
        await bot.enter(time_in_force="opg")
        bot.market.set_phase("OAK", Phase.CLOSING_AUCTION)
        hooks._watch_on_paper(served.venue.events)
        await bot.enter(limit_price=90, time_in_force="cls")
        await bot.enter(symbol="ELM", time_in_force="cls", expect=422)
        schedule = tmp_path / "timetable.toml"
        schedule.write_text(schedule.read_text().replace('"24:00"', '"23:00"'))
        await bot.enter(symbol="ELM", time_in_force="cls", expect=422)
        closing = '"16:00" = "CLOSING_AUCTION"\n"23:00"'
        schedule.write_text(schedule.read_text().replace('"23:00"', closing))
        await bot.enter(symbol="ELM", time_in_force="cls")

    paper_mark.write(tmp_path, PaperMark(0, ["OAK"], ACCOUNT_ID))
    hooks = hooks_in(tmp_path)
    play(scenario, hooks=hooks)


def test_an_identical_request_is_a_repeat_on_the_next_day_only_for_ten_minutes():
    async def scenario(served):
        async def enter(name):
            return (await bot.enter(limit_price=90, client_order_id=name))["id"]

        bot = AlpacaTrader(served)
        daily = await enter("daily")
        bot.market.pass_time(REPEATED_WITHIN_S + 1)
        retried = await enter("retried")
        bot.market.new_day()
        assert await enter("retried") == retried
        assert await enter("daily") != daily

    play(scenario)


def test_activities_have_new_yorks_date_and_only_the_first_deposit_has_a_loan(
    tmp_path, monkeypatch
):
    async def scenario(served):
        bot = AlpacaTrader(served)
        charge_10_basis_points(bot)
        bot.market.pass_time((read_time("2026-09-23T02:00:00Z") - bot.market.now_ns) / NS)
        bot.market.administer(ac.DepositCash, ACCOUNT_ID, cash * 10_000)
        await fill(bot, "buy", 1, 100)
        await bot.market.use_database(tmp_path)
        rows = await bot.get("/account/activities", activity_types="CSD,FEE", date="2026-09-23")
        assert column(rows, "date") == ["2026-09-23"] * 2
        as_paper_venue(bot)
        rows = await bot.get("/account/activities", activity_types="CSD,FEE", date="2026-09-22")
        assert column(rows, "date") == ["2026-09-22"] * 2
        rows = await bot.get("/account/activities/CSD", direction="asc")
        assert column(rows, "net_amount") == [str(cash // 2), str(cash)]

    cash = 1_000_000_000  # The account starts with this amount.
    monkeypatch.setattr(paper_mark, "CREDIT", cash // 2)
    monkeypatch.setattr(past_days, "FRESH_WITHIN_S", 0)
    play(scenario)


@pytest.mark.parametrize(("later_s", "is_held"), [(0, True), (3_600, False)])
def test_only_the_start_of_a_day_holds_a_request_for_quotes(monkeypatch, later_s, is_held):
    async def scenario(served):
        market = with_api_key(served)
        venue = market.request.call.venue
        hold = MidnightHold(venue, ["OAK"], lambda: True)
        hold._await_quotes = awaited = AsyncMock()
        market.new_day()
        market.pass_time(later_s)
        await hold.wait()
        assert awaited.called == is_held

    monkeypatch.setattr(paper_days, "due_date", lambda _: 0)
    play(scenario)
