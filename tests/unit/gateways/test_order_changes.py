"""Protected stop orders, corporate actions, busts and odd positions by REST, dialects and FIX."""

from oms.messages import admin_commands as ac
from oms.messages.commands import Login
from oms.messages.enums import Phase
from tests.unit.gateways import served_venue
from tests.unit.gateways.dialects.alpaca import test_alpaca
from tests.unit.gateways.dialects.binance import test_binance
from tests.unit.gateways.fix.test_fix_orders import answer, check, logged_on
from tests.unit.gateways.fix.test_fix_terms import ask
from tests.unit.gateways.fix_line import FIX
from tests.unit.gateways.http.test_http_stream import subscribe, until
from tests.unit.gateways.served_api import ServedApi, order, play

OAK, A1 = 1, 1


def administer(venue, kind, *fields):
    venue.apply([Login(1, 5000 + venue.log_index, 1)])
    epoch = venue.engine.directory().sessions[0].conn_epoch
    venue.apply([kind(1, epoch, 1, 1 << 62, *fields)])


def split(venue, new, old):
    administer(venue, ac.SetPhase, OAK, Phase.HALTED)
    administer(venue, ac.SplitShares, OAK, new, old)
    administer(venue, ac.SetPhase, OAK, Phase.CONTINUOUS)


def pay_dividend(venue):
    administer(venue, ac.SetPhase, OAK, Phase.HALTED)
    administer(venue, ac.PayDividend, OAK, 485_000, 1)
    administer(venue, ac.SetPhase, OAK, Phase.CONTINUOUS)


def delist(venue):
    administer(venue, ac.SetPhase, OAK, Phase.HALTED)
    administer(venue, ac.Delist, OAK, 55_000_000, 2)


async def enter(served: ServedApi, name, **changes):
    said = await served.call("POST", "/v1/orders", order(name, **changes))
    assert said.status == 201, said.body
    return said.body


async def trade(served: ServedApi, price):
    await enter(served, f"buy-{price}", price=price, order_qty="1")
    await enter(served, f"sell-{price}", account="A2", side="SELL", price=price, order_qty="1")


def test_a_protected_stop_order_is_a_limit_order_in_rest_and_keeps_its_type_in_the_dialects():
    async def scenario(served: ServedApi):
        test_binance.give_key(served)
        await served.log_in()
        stop = await enter(
            served, "stop", account="A2", side="SELL", ord_type="STOP", price=None, stop_price="99"
        )
        await trade(served, "98")
        (level,) = (await served.call("GET", "/v1/instruments/OAK/book")).body["asks"]
        path = f"/v1/orders/{stop['order_id']}"
        now = (await served.call("GET", path)).body
        assert (now["ord_type"], now["price"]) == ("LIMIT", level["price"])
        assert (now["ord_status"], now["leaves_qty"], now["is_triggered"]) == ("NEW", "10", True)
        (one,) = (await test_binance.ask(served, "GET", "/api/v3/openOrders")).body
        assert (one["type"], one["price"], one["isWorking"]) == ("STOP_LOSS", "0.00000000", True)
        (one,) = (await test_alpaca.ask(served, "GET", "/orders")).body
        assert (one["type"], one["limit_price"], one["status"]) == ("stop", None, "new")
        changed = await served.call("PATCH", path, {"price": "98.5"})
        assert (changed.status, changed.body["price"]) == (200, "98.5")
        assert (await served.call("DELETE", path)).body["ord_status"] == "CANCELED"

    play(scenario)


def test_the_last_price_follows_busts_and_the_operator():
    async def scenario(served: ServedApi):
        async def last_price():
            served.venue.step()
            return (await served.call("GET", "/v1/instruments/OAK")).body["last_price"]

        test_binance.give_key(served)
        await served.log_in()
        for price in ("100", "101", "102"):
            await trade(served, price)
        for match_id, expected in ((2, "102"), (3, "100")):
            administer(served.venue, ac.BustTrade, match_id)
            assert await last_price() == expected
        quoted = await served.call("GET", "/binance/api/v3/ticker/price?symbol=OAK")
        assert quoted.body["price"] == "100.00000000"
        held = await test_alpaca.ask(served, "GET", "/positions/OAK")
        assert held.body["current_price"] == "100"
        await enter(served, "rests")
        administer(served.venue, ac.SetLastPrice, OAK, 995_000)
        assert await last_price() == "99.5"

    play(scenario)


def test_the_dialects_report_a_sale_of_more_than_is_held_as_a_lack_of_shares():
    async def scenario(served: ServedApi):
        test_binance.give_key(served)
        administer(served.venue, ac.DepositShares, 2, OAK, -999_990)
        sale = test_alpaca.ORDER | {"side": "sell", "qty": "11", "limit_price": "100"}
        assert (await test_alpaca.ask(served, "POST", "/orders", **sale)).status == 403
        said = await test_binance.ask(
            served, "POST", "/api/v3/order", symbol="OAK", side="SELL", type="LIMIT",
            timeInForce="GTC", quantity="11", price="100",
        )  # fmt: skip
        assert said.body["code"] == -2010
        assert "insufficient balance" in said.body["msg"]

    play(scenario)


def test_only_an_odd_position_lets_a_quantity_off_the_lot_pass_the_gateway():
    async def scenario(served: ServedApi):
        await served.log_in()
        oak = served.venue.engine.directory().instruments[0]
        administer(
            served.venue, ac.SetInstrument, OAK, 100, oak.tick_size, oak.reference_price,
            oak.price_collar_bps, oak.market_collar_bps,
        )  # fmt: skip
        served.venue.step()
        sale = {"side": "SELL", "order_qty": "37", "price": "101"}
        refused = await served.call("POST", "/v1/orders", order("odd", **sale))
        assert refused.body["code"] == "BAD_QUANTITY"
        administer(served.venue, ac.DepositShares, A1, OAK, 37)
        entered = await enter(served, "odd", **sale)
        changed = await served.call("PATCH", f"/v1/orders/{entered['order_id']}", {"price": "102"})
        assert (changed.status, changed.body["leaves_qty"]) == (200, "37")

    play(scenario)


def test_fix_reports_a_protected_stop_order_and_its_cancel_by_a_split():
    async def scenario(served: served_venue.ServedVenue):
        line, other = await logged_on(served), await logged_on(served, "u2")
        ask(line, b"D", "11=order-1 38=10 40=3 99=101")
        check(await answer(served, line), "150=0")
        other.enter(1, _44="101.00", _38="1")
        other.enter(2, _54="2", _44="101.00", _38="4")
        await served.until(lambda: line.messages[-1].get(b"378") == b"3")
        protected = line.messages[-1]
        check(protected, "150=D 39=1 40=2 38=10 14=3 151=7")
        (bid,) = served.venue.engine.book(OAK, 1).bids
        assert float(protected[b"44"]) * 10_000 == bid.price
        assert protected[b"58"].startswith(b"PROTECTED: ")
        split(served.venue, 2, 1)
        await served.until(lambda: line.messages[-1][b"150"] == b"4")
        check(line.messages[-1], "40=2 14=3 151=0")
        assert line.messages[-1][b"58"].startswith(b"SPLIT: ")

    served_venue.play(scenario, FIX)


def test_rest_keeps_the_new_prices_through_a_restart_and_a_change():
    async def scenario(api):
        await api.log_in()
        stop = await enter(
            api, "stop", side="SELL", ord_type="STOP_LIMIT", price="97.4", stop_price="97.5",
            time_in_force="GTC",
        )  # fmt: skip
        pay_dividend(api.venue)
        await api.restart()
        changed = await api.call("PATCH", f"/v1/orders/{stop['order_id']}", {"order_qty": "8"})
        assert (changed.body["price"], changed.body["stop_price"]) == ("96.91", "97.01")
        delist(api.venue)
        async with api.stream() as socket:
            await subscribe(socket, after="1")
            events = await until(socket, "event", 3)
        assert [(one["event"], one["cause"]) for one in events] == [
            ("RESTATED", "DIVIDEND"), ("REPLACED", None), ("CANCELED", "DELISTED"),
        ]  # fmt: skip
        prices = {(one["order"]["price"], one["order"]["stop_price"]) for one in events}
        assert prices == {("96.91", "97.01")}
        listed = (await api.call("GET", "/v1/instruments")).body["instruments"]
        assert [(one["phase"], one["is_delisted"]) for one in listed] == [
            ("CLOSED", True), ("CONTINUOUS", False),
        ]  # fmt: skip

    play(scenario)
