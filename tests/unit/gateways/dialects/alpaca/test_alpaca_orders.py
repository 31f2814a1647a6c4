"""Alpaca's orders: their parameters, their replaces, their lists and their errors."""

import sqlite3
from contextlib import closing
from datetime import datetime
from decimal import Decimal

import pytest

from oms.gateways.dialects.alpaca.dialect import ALPACA, TRADING
from oms.gateways.dialects.alpaca.market import MARKET
from oms.gateways.dialects.alpaca.notes import PLAIN, OrderNote, read_note
from oms.messages import admin_commands as ac
from oms.messages.enums import Phase
from oms.venue.history.queries import stored_orders
from oms.venue.history.store import Store
from tests.support.documented import check_parameters
from tests.unit.gateways.dialects.alpaca import alpaca_trading_table as table
from tests.unit.gateways.dialects.alpaca.alpaca_trader import (
    ACCOUNT_ID,
    AlpacaTrader,
    column,
    values,
)
from tests.unit.gateways.served_api import play


def test_the_table_has_every_operation_and_every_parameter():
    assert ALPACA.private.keys() == TRADING.keys() | MARKET.keys()
    check_parameters(TRADING, table.ENDPOINTS)


def test_the_longest_notes_fit_and_are_read_back():
    for note in (
        OrderNote(999, "999999999.9999", None, "buy_to_open", is_market=True, is_gtc=True),
        OrderNote(10**9, None, "99.9999", "sell_to_close"),
    ):
        assert len(note.text()) <= 24
        assert read_note(note.text()) == note
    assert (PLAIN.text(), read_note("grid-7")) == (None, PLAIN)


def test_the_unset_fields_of_the_go_sdk_count_as_omitted():
    async def scenario(served):
        bot = AlpacaTrader(served)
        unset = {"client_order_id": "", "order_class": "", "legs": None, "extended_hours": False}
        order = await bot.enter(limit_price="99", **unset)
        change = {"qty": None, "limit_price": "98", "time_in_force": "", "client_order_id": ""}
        changed = await bot.call("PATCH", f"/orders/{order['id']}", **change)
        assert values(changed, "qty limit_price order_class") == ("10", "98", "simple")
        position = await bot.get("/positions/OAK", symbol="OAK")
        path = f"/positions/{position['asset_id']}"
        assert await bot.get(path, symbol=position["asset_id"]) == position

    play(scenario)


def test_a_replace_ends_the_order_and_creates_another_at_every_gateway(tmp_path):
    async def scenario(served):
        bot = AlpacaTrader(served)
        first = await bot.enter(limit_price=99, client_order_id="first", time_in_force="gtc")
        await bot.other_enters("SELL", 4, 99)
        second = await bot.call("PATCH", f"/orders/{first['id']}", limit_price=98)
        change = {"qty": 12, "client_order_id": "third"}
        third = await bot.call("PATCH", f"/orders/{second['id']}", **change)
        assert await bot.call("PATCH", f"/orders/{second['id']}", **change) == third
        rows = await bot.get("/orders", status="all", direction="asc")
        assert [values(one, "id status qty limit_price replaces replaced_by") for one in rows] == [
            (first["id"], "replaced", "10", "99", None, second["id"]),
            (second["id"], "replaced", "10", "98", first["id"], third["id"]),
            (third["id"], "partially_filled", "12", "98", second["id"], None),
        ]
        assert len({*column(rows, "id"), *column(rows, "client_order_id")}) == 6
        assert column(rows, "replaced_at") == [*column(rows[1:], "submitted_at"), None]
        assert "more than the filled" in await bot.error("PATCH", f"/orders/{third['id']}", qty=4)
        await served.restart()
        for row in rows:
            assert await bot.get(f"/orders/{row['id']}") == row
            name = row["client_order_id"]
            assert await bot.get("/orders:by_client_order_id", client_order_id=name) == row
        assert await bot.get("/orders") == rows[2:]
        assert await bot.get("/orders", status="closed", direction="asc") == rows[:2]
        for method, parameters in (("DELETE", {}), ("PATCH", {"qty": 20})):
            message = await bot.error(method, f"/orders/{first['id']}", **parameters)
            assert message == f"the order is already replaced by {second['id']}"

        await served.restart(is_past_kept=False)
        assert column(await bot.get("/orders"), "id") == [third["id"]]
        assert third["id"] in await bot.error("GET", f"/orders/{first['id']}", 404)
        await bot.call("DELETE", f"/orders/{third['id']}", 204)
        await bot.market.use_database(tmp_path)
        await served.restart(is_past_kept=False)
        assert values(await bot.get(f"/orders/{third['id']}"), "id status") == (
            third["id"],
            "canceled",
        )

    play(scenario)


def test_orders_are_filtered_and_paged_with_exclusive_bounds():
    async def scenario(served):
        bot = AlpacaTrader(served)
        entered = [
            await bot.enter(limit_price=99),
            await bot.enter("sell", limit_price=101),
            await bot.enter(limit_price=98, symbol="ELM"),
        ]
        for direction, bound, expected in (
            ("asc", "after", entered),
            ("desc", "until", entered[::-1]),
        ):
            rows, query = [], {"direction": direction, "limit": 1}
            while len(rows) <= len(entered) and (page := await bot.get("/orders", **query)):
                rows += page
                query[bound] = datetime.fromisoformat(page[-1]["submitted_at"]).isoformat()
            assert rows == expected
        just_after = entered[0]["submitted_at"].replace("Z", "001Z")
        assert await bot.get("/orders", until=just_after) == entered[:1]
        assert await bot.get("/orders", side="sell") == [entered[1]]
        assert await bot.get("/orders", symbols="ELM,FIR") == [entered[2]]
        assert await bot.get("/orders", status="closed") == []
        for name in ("status", "direction", "side", "after", "until", "limit", "nested"):
            assert (await bot.error("GET", "/orders", **{name: "x"})).startswith(name)
        canceled = await bot.call("DELETE", "/orders", 207)
        assert canceled == [{"id": one["id"], "status": 200} for one in entered]

    play(scenario)


def test_notional_is_a_bound_in_a_thin_book():
    async def scenario(served):
        bot = AlpacaTrader(served)
        await bot.other_enters("SELL", 1, 100)
        await bot.other_enters("SELL", 60, 104)
        request = {"qty": None, "notional": 5_000, "client_order_id": "n"}
        order = await bot.enter(**request)
        assert values(order, "notional qty filled_qty status") == ("5000", None, "48", "filled")
        assert round(Decimal(order["filled_avg_price"]) * 48) == 4_988
        await bot.other_enters("SELL", 60, 101)
        await served.restart()
        assert await bot.enter(**request) == order  # The amount would now buy more.
        other = await bot.enter(**request | {"notional": 4_000}, expect=422)
        assert other["message"].startswith("client_order_id must be unique")
        await bot.enter(qty=None, notional=950, limit_price=95)
        await bot.other_enters("SELL", 20, 95)
        assert (await bot.get("/orders", status="all"))[0]["filled_qty"] == "10"
        assert "smallest quantity" in (await bot.enter(qty=None, notional=5, expect=422))["message"]

    play(scenario)


def test_a_market_order_for_all_the_cash_is_one_market_order():
    async def scenario(served):
        bot = AlpacaTrader(served)
        cash = int((await bot.get("/account"))["cash"])
        bot.market.administer(ac.DepositCash, ACCOUNT_ID, (1_020 - cash) * 10_000)
        await bot.other_enters("SELL", 50, 101)
        too_large = await bot.enter(qty=11, client_order_id="large", expect=403)
        assert too_large["message"].startswith("insufficient buying power")
        await bot.error("GET", "/orders:by_client_order_id", 404, client_order_id="large")
        async with bot.events() as stream:
            order = await bot.enter(client_order_id="all", time_in_force="gtc")
            events = await stream.take(2)
        assert column(events, "event") == ["new", "fill"]
        for shown in (order, *column(events, "order")):
            names = "type limit_price time_in_force client_order_id"
            assert values(shown, names) == ("market", None, "gtc", "all")
        await served.restart()
        assert await bot.enter(client_order_id="all", time_in_force="gtc") == order
        assert await bot.get("/orders:by_client_order_id", client_order_id="all") == order
        assert await bot.get("/orders", status="all") == [order]

    play(scenario)


def test_the_other_attributes_are_reported_or_rejected():
    async def scenario(served):
        bot = AlpacaTrader(served)
        order = await bot.enter(
            "sell", 1, 101, extended_hours=True, position_intent="sell_to_close"
        )
        assert values(order, "extended_hours position_intent") == (True, "sell_to_close")
        for wrong, text in (
            ({"extended_hours": True}, "extended_hours requires a limit order"),
            ({"extended_hours": "yes"}, "extended_hours must be one of"),
            ({"position_intent": "buy_to_close"}, "position_intent must be buy_to_open"),
            ({"notional": 100}, "notional cannot be combined with qty"),
            ({"trail_percent": 1}, "trail_percent requires the type trailing_stop"),
            ({"legs": [{"symbol": "OAK"}]}, "legs is not supported"),
            ({"qty": 1e200}, "the number 1e+200 is too large"),
        ):
            assert (await bot.enter(**wrong, expect=422))["message"].startswith(text)
        bot.market.set_phase("OAK", Phase.CLOSED)
        closed = await bot.enter(limit_price=99, expect=422)
        assert closed["message"].startswith("this venue does not queue orders")
        assert closed["quorate"]["code"] == "MARKET_CLOSED"

    play(scenario)


def test_a_sale_of_more_than_is_free_is_forbidden():
    async def scenario(served):
        bot = AlpacaTrader(served)
        bot.market.administer(ac.DepositShares, ACCOUNT_ID, 1, 5 - 1_000_000)
        bot.market.administer(ac.SetLimits, ACCOUNT_ID, 1_000, 1 << 40, 1 << 30, 0)
        assert not (await bot.get("/account"))["shorting_enabled"]
        assert (await bot.get("/account/configurations"))["no_shorting"]
        too_many = await bot.enter("sell", 6, 101, expect=403)
        assert too_many["message"].startswith("insufficient qty available for order")
        bot.market.administer(ac.DepositShares, ACCOUNT_ID, 1, -5)
        short = await bot.enter("sell", 1, 101, expect=403)
        assert short["message"].startswith("account is not allowed to short")
        assert too_many["code"] == short["code"] == 40310000

    play(scenario)


@pytest.mark.parametrize(
    ("maker", "taker", "required"),
    [
        (0, 10_000, 10_110_100),
        (20_000, 10_000, 10_120_200),  # The higher rate is reserved, although the order takes.
        (-10_000, -5_000, 10_100_000),  # A rebate is not available before the fill.
        (0, 1, 10_100_002),  # The fee is rounded up.
    ],
)
def test_a_market_order_is_limited_to_what_the_cash_pays_with_the_fee(maker, taker, required):
    async def scenario(served):
        bot = AlpacaTrader(served)
        cash = int((await bot.get("/account"))["cash"]) * 10_000
        bot.market.administer(ac.SetFees, 1, 0, maker, taker, 1)
        bot.market.administer(ac.SetFees, 1, ACCOUNT_ID)
        bot.market.administer(ac.DepositCash, ACCOUNT_ID, required - 1 - cash)
        await bot.other_enters("SELL", 50, 101)
        assert (await bot.enter(expect=403))["message"].startswith("insufficient buying power")
        bot.market.administer(ac.DepositCash, ACCOUNT_ID, 1)
        order = await bot.enter()
        assert values(order, "type status filled_qty") == ("market", "filled", "10")
        assert Decimal(order["filled_avg_price"]) == 101

    play(scenario)


@pytest.mark.parametrize("name", ["_ORDER", "_EVENTS", "_LAST_ENTRY"])
def test_the_lookup_of_a_replaced_order_scans_no_table(name, tmp_path):
    query, path = getattr(stored_orders, name), tmp_path / "history.sqlite"
    Store(path).close()
    with closing(sqlite3.connect(path)) as db:
        plan = db.execute(f"EXPLAIN QUERY PLAN {query}", [1] * query.count("?")).fetchall()
    steps = [row[-1] for row in plan]
    assert any(step.startswith("SEARCH") for step in steps)
    # A scan of the view itself reads only the rows that the searches have found.
    assert {step for step in steps if step.startswith("SCAN")} <= {"SCAN order_events"}


def test_a_rejected_replace_creates_no_order_and_leaves_the_original_open():
    async def scenario(served):
        bot = AlpacaTrader(served)
        first = await bot.enter(limit_price=90, time_in_force="gtc", extended_hours=True)
        path = f"/orders/{first['id']}"
        for _ in range(2):
            await bot.error("PATCH", path, qty=900_000_000, client_order_id="large")
            await bot.error("GET", "/orders:by_client_order_id", 404, client_order_id="large")
        assert values(await bot.get(path), "status qty") == ("new", "10")
        replaced = await bot.call("PATCH", path, limit_price=91)
        assert values(replaced, "qty time_in_force extended_hours") == ("10", "gtc", True)

    play(scenario)
