"""During an auction, every interface of a gateway shows the same order book."""

import json

import pytest

from oms.messages.enums import Phase
from tests.unit.gateways.dialects.binance.test_binance_market import get
from tests.unit.gateways.http.test_http_instruments import Administrator
from tests.unit.gateways.http.test_http_stream import until
from tests.unit.gateways.served_api import ServedApi, order, play


@pytest.mark.parametrize("is_halted", [False, True])
def test_the_book_of_an_auction_has_the_levels_of_the_depth_channel(*, is_halted: bool) -> None:
    """A market order has no price to show, and stays in the book while the auction is halted."""

    async def scenario(api: ServedApi) -> None:
        await api.log_in()
        Administrator(api).set_phase(Phase.OPENING_AUCTION)
        for body in (
            order("limit"),
            order("market", price=None, ord_type="MARKET", time_in_force="AT_THE_OPEN"),
            order("on-open", time_in_force="AT_THE_OPEN", order_qty="7"),
            order("offer", side="SELL", price="101.00"),
        ):
            entered = await api.call("POST", "/v1/orders", body)
            assert entered.status == 201, entered.body
        if is_halted:
            Administrator(api).set_phase(Phase.HALTED)
        seq = api.venue.engine.event_seq
        book = (await api.call("GET", f"/v1/instruments/OAK/book?depth=1&min_seq={seq}")).body
        assert book["bids"] == [{"price": "99", "qty": "10", "orders": 1}]
        assert book["asks"] == [{"price": "101", "qty": "10", "orders": 1}]
        assert int(book["seq"]) >= seq
        async with api.stream() as socket:
            await socket.send(json.dumps({"op": "subscribe", "channel": "depth", "symbol": "OAK"}))
            (depth,) = await until(socket, "depth")
        assert (depth["bids"], depth["asks"]) == ([["99", "10"]], [["101", "10"]])
        best = await get(api, "ticker/bookTicker", symbol="OAK")
        assert (float(best["bidPrice"]), float(best["bidQty"])) == (99, 10)

    play(scenario)
