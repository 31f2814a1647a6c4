"""An HTTP or gRPC gateway without a leader ends its streams, and serves no stale data."""

import asyncio
from contextlib import suppress

import grpc
import pytest
from websockets.exceptions import InvalidStatus

from oms.grpc import quorate_pb2 as pb
from oms.messages.link import GetAccount
from tests.support.link_venue import NODES
from tests.unit.gateways import served_api
from tests.unit.gateways.dialects.alpaca import test_alpaca_stream
from tests.unit.gateways.dialects.alpaca.alpaca_trader import ACCOUNT_ID, AlpacaTrader
from tests.unit.gateways.dialects.alpaca.test_alpaca_classes import listen
from tests.unit.gateways.dialects.binance import test_binance_stream
from tests.unit.gateways.grpc import served_grpc

WEBSOCKETS = {
    "native": lambda served: served.stream(),
    "binance": lambda served: test_binance_stream.connect(served, "ws/oak@trade"),
    "alpaca": lambda served: test_alpaca_stream.connect(served, "stream"),
    "alpaca-data": lambda served: test_alpaca_stream.connect(served, "v2/iex"),
}


def cut(venue):
    venue.down.update(NODES)
    venue.pass_time(10)


def mend(venue):
    venue.down.clear()
    venue.statuses()
    venue.link.tick()


@pytest.mark.parametrize("name", WEBSOCKETS)
def test_a_websocket_is_closed_and_cannot_be_opened_until_the_leader_is_back(name):
    async def scenario(served):
        await served.log_in()
        async with WEBSOCKETS[name](served) as socket:
            cut(served.venue)
            await asyncio.wait_for(socket.wait_closed(), 30)
        assert socket.close_code == 1001
        assert "no leader" in socket.close_reason
        with pytest.raises(InvalidStatus, match="503"):
            await WEBSOCKETS[name](served)
        mend(served.venue)
        async with WEBSOCKETS[name](served) as socket:
            await asyncio.wait_for(await socket.ping(), 30)

    served_api.play(scenario)


def test_streams_end_while_their_next_message_waits_for_a_node(monkeypatch):
    async def scenario(served):
        bot, venue, is_waiting = AlpacaTrader(served), served.venue, asyncio.Event()
        answer = venue._answer

        def reject_accounts(node_id, request):
            if not isinstance(request, GetAccount) or request.account_id != ACCOUNT_ID:
                return answer(node_id, request)
            is_waiting.set()
            return [b"0", b"\x91\xa0"]

        async with bot.events() as events, WEBSOCKETS["alpaca"](served) as socket:
            await listen(served, socket)
            await bot.enter(qty=1, limit_price=99)
            await events.take(1)
            monkeypatch.setattr(venue, "_answer", reject_accounts)
            await bot.other_enters("SELL", 1, "99")
            await is_waiting.wait()
            cut(venue)
            await asyncio.wait_for(socket.wait_closed(), 30)
            assert socket.close_code == 1001
            rest = await asyncio.wait_for(events._reader.read(), 30)
            assert not rest.endswith(b"0\r\n\r\n"), "the body must be left unfinished"

    served_api.play(scenario)


def test_only_requests_for_orders_accounts_and_market_data_are_rejected():
    paths = [
        "/v1/orders?account=A1",
        "/v1/instruments/OAK/trades",
        "/binance/api/v3/ping",
        "/readyz",
    ]

    async def scenario(served):
        async def statuses():
            responses = [await served.call("GET", path) for path in paths]
            return {response.status for response in responses}

        await served.log_in()
        assert await statuses() == {200}
        cut(served.venue)
        assert await statuses() == {503}
        assert (await served.call("GET", "/alpaca/v2/orders")).status == 503
        assert (await served.call("POST", "/v1/orders", served_api.order("a"))).status == 503
        assert (await served.call("GET", "/v1/cluster")).status == 200
        assert (await served.call("POST", "/v1/tokens/renew")).status == 200
        mend(served.venue)
        assert await statuses() == {200}
        assert served.venue.engine.open_orders == 0

    served_api.play(scenario)


def test_grpc_streams_end_as_unavailable_and_resume_later():
    subscription = [pb.Subscribe(channel="orders", account="A1")]

    async def assert_are_ended(watch, trading):
        with suppress(grpc.aio.AioRpcError):
            while await watch.read() is not grpc.aio.EOF:
                pass
        assert await watch.code() == grpc.StatusCode.UNAVAILABLE
        assert "no leader" in await watch.details()
        assert (await trading.ended()).startswith("UNAVAILABLE: this gateway has had no leader")

    async def scenario(served):
        await served.log_in()
        watch = served.watch(subscription)
        await watch.read()
        trading = served.trade(pb.TradeRequest(enter=served_grpc.order("a")))
        accepted = await trading.until("ACCEPTED")
        cut(served.venue)
        await assert_are_ended(watch, trading)
        trading = served.trade()
        await trading.send()
        await assert_are_ended(served.watch(subscription), trading)
        with pytest.raises(served_grpc.Refused, match="UNAVAILABLE"):
            await served.call("GetOrder", pb.OrderWanted(client_order_id="a"))
        mend(served.venue)
        trading = served.trade(after=0)
        assert (await trading.until("ACCEPTED"))[-1] == accepted[-1]
        trading.stream.cancel()

    served_grpc.play(scenario)


def test_a_pending_grpc_login_ends_and_is_not_sent_again():
    async def scenario(served):
        await served.log_in()
        served.venue.leader = None
        trading = served.trade()
        await trading.send()
        while not len(served.server._trades):  # noqa: ASYNC110
            await asyncio.sleep(0.01)
        cut(served.venue)
        assert (await trading.ended()).startswith("UNAVAILABLE: this gateway has had no leader")
        served.venue.down.clear()
        served.venue.elect("n2")
        assert served.venue.pushed == []

    served_grpc.play(scenario)
