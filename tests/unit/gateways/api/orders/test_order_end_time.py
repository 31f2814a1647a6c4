"""An order's `ended_at` is the time at which it got its final status."""

from oms.bounds import EVENT_BYTES
from oms.messages.order import BUSTED, happened
from tests.unit.gateways.dialects.alpaca import test_alpaca_classes as alpaca
from tests.unit.gateways.dialects.alpaca.alpaca_trader import AlpacaTrader
from tests.unit.gateways.dialects.binance import test_binance_lists as binance
from tests.unit.gateways.served_api import order, play


async def enter_and_fill(api, quantities):
    """Buy 10 shares. Return the market, the order's path and the match IDs of its fills."""
    await api.log_in()
    other = AlpacaTrader(api)
    entered = (await api.call("POST", "/v1/orders", order("a", price="99", order_qty="10"))).body
    assert entered["ended_at"] is None
    match_ids = []
    for qty in quantities:
        await other.other_enters("SELL", qty, 99)
        match_ids.append(other.market.last_match_id())
    await api.log_in()
    return other.market, f"/v1/orders/{entered['order_id']}", match_ids


async def after_bust(market, path, match_id):
    market.pass_time(1)
    market.bust(match_id)
    return (await market.served.call("GET", path)).body


def test_a_canceled_order_keeps_the_time_of_its_cancel():
    async def scenario(api):
        market, path, (first, second) = await enter_and_fill(api, [3, 4])
        still_open = await after_bust(market, path, first)
        assert (still_open["cum_qty"], still_open["ended_at"]) == ("4", None)
        canceled = (await api.call("DELETE", path)).body
        busted = await after_bust(market, path, second)
        assert busted["ended_at"] == canceled["ended_at"] == canceled["updated_at"]
        assert busted["updated_at"] > canceled["updated_at"]

    play(scenario)


def test_a_filled_order_is_canceled_at_the_time_of_its_first_bust():
    async def scenario(api):
        market, path, (first, second) = await enter_and_fill(api, [3, 7])
        filled = (await api.call("GET", path)).body
        assert (filled["ord_status"], filled["ended_at"]) == ("FILLED", filled["updated_at"])
        once = await after_bust(market, path, first)
        assert (once["ord_status"], once["ended_at"]) == ("CANCELED", once["updated_at"])
        twice = await after_bust(market, path, second)
        assert filled["ended_at"] < once["ended_at"] == twice["ended_at"] < twice["updated_at"]

    play(scenario)


def test_binance_shows_a_reduced_leg_as_canceled_with_the_other_one_also_after_a_bust():
    async def scenario(api):
        market = AlpacaTrader(api).market
        parent = await alpaca.enter(api, alpaca.OCO)
        await binance.other_enters(api, "BUY", 104, 3)
        await alpaca.call(api, "DELETE", f"/orders/{parent['id']}")
        assert await binance.statuses(api) == ["CANCELED", "CANCELED"]
        market.pass_time(1)
        market.bust(market.last_match_id())
        assert await binance.statuses(api) == ["CANCELED", "CANCELED"]

    play(scenario)


def test_a_bust_alone_does_not_show_when_its_order_ended():
    async def scenario(api):
        market, path, (match_id,) = await enter_and_fill(api, [3])
        await api.call("DELETE", path)
        await after_bust(market, path, match_id)
        data = bytes(api.venue.events)
        busts = [one for one in range(0, len(data), EVENT_BYTES) if data[one] == BUSTED]
        orders = [happened(data, offset).order for offset in busts]
        assert [(one.is_over, one.ended_ns) for one in orders] == [(True, 0)] * 2

    play(scenario)
