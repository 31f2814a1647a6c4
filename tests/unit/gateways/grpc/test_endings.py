"""A call's status tells the truth, and no call holds memory without a limit."""

import asyncio
import contextlib

import grpc
import pytest

from oms.gateways.api import message_budget
from oms.gateways.api.streams import client_stream, outbox
from oms.gateways.grpc import server
from oms.grpc import quorate_pb2 as pb
from oms.grpc.quorate_pb2_grpc import QuorateStub
from tests.unit.gateways.grpc.served_grpc import Refused, order, play

# A write then waits for the client's application, as with the libraries for Go and Node.js.
SMALL_WINDOW = (("grpc.http2.bdp_probe", 0), ("grpc.http2.lookahead_bytes", 65_536))
LOGIN = pb.TradeRequest(login=pb.TradeLogin())
ORDERS = 600


@contextlib.asynccontextmanager
async def unread_call(served, requests):
    """A `Trade` call with a small window, which has sent the requests and has read nothing."""
    async with grpc.aio.insecure_channel(served.address, SMALL_WINDOW) as channel:
        call = QuorateStub(channel).Trade(metadata=tuple(served.metadata.items()))
        async with asyncio.timeout(100):
            for request in (LOGIN, *requests):
                await call.write(request)
        yield call


async def until(condition):
    async with asyncio.timeout(60):
        while not condition():  # noqa: ASYNC110
            await asyncio.sleep(0.01)


async def read_all(call):
    messages = []
    with contextlib.suppress(grpc.aio.AioRpcError):
        while (message := await call.read()) is not grpc.aio.EOF:
            messages.append(message)
    return messages


def orders():
    return [
        pb.TradeRequest(enter=order(f"{number:030}", order_qty="1", time_in_force="IOC"))
        for number in range(ORDERS)
    ]


def is_decided(served):
    return sum(one.last_user_ref_num for one in served.venue.engine.directory().sessions) >= ORDERS


def test_a_slow_reader_receives_every_outcome_before_ok(monkeypatch):
    monkeypatch.setattr(outbox, "FINISH_S", 0.01)

    async def scenario(served):
        await served.log_in()
        async with unread_call(served, orders()) as call:
            await call.done_writing()
            await until(lambda: is_decided(served))
            await asyncio.sleep(20 * outbox.FINISH_S)
            events = [event for message in await read_all(call) for event in message.events]
            assert await call.code() == grpc.StatusCode.OK
        assert sum(one.event == "ACCEPTED" for one in events) == ORDERS

    play(scenario)


def test_a_new_day_is_not_reported_to_a_client_that_lacks_events(monkeypatch):
    monkeypatch.setattr(outbox, "FINISH_S", 0.01)

    async def scenario(served):
        await served.log_in()
        async with unread_call(served, orders()) as call:
            await until(lambda: is_decided(served))
            served.new_day()
            await until(lambda: not len(served.server._trades))
            events = [event for message in await read_all(call) for event in message.events]
            assert len(events) < 2 * ORDERS
            assert await call.code() == grpc.StatusCode.UNAVAILABLE
            assert "resume with `after` and `trading_date`" in await call.details()

    play(scenario)


def test_unread_refusals_are_short_and_end_the_call(monkeypatch):
    """The client sends everything before it reads, and must still reach the status."""
    monkeypatch.setattr(outbox, "SEND_BUFFER_BYTES_MAX", 5_000)
    monkeypatch.setattr(message_budget, "BURST", 100_000)
    invalid = pb.TradeRequest(enter=order("x" * 5_000))

    async def scenario(served):
        await served.log_in()
        async with unread_call(served, [invalid] * 1_500) as call:
            await until(lambda: not len(served.server._trades))
            messages = await read_all(call)
            assert await call.code() == grpc.StatusCode.RESOURCE_EXHAUSTED
        assert all(one.ByteSize() < 1_300 for one in messages)

    play(scenario)


@pytest.mark.parametrize(
    "method",
    [
        "quorate.v1.Quorate/EnterOrder",
        "quorate.v1.Quorate/Trade",
        "grpc.health.v1.Health/Check",
        "grpc.health.v1.Health/Watch",
    ],
)
def test_a_call_that_sends_no_message_is_ended(monkeypatch, method):
    monkeypatch.setattr(client_stream, "FIRST_MESSAGE_WITHIN_S", 0.05)

    async def scenario(served):
        call = served.channel.stream_unary(f"/{method}")()
        with pytest.raises(grpc.aio.AioRpcError) as found:
            await call
        assert Refused(found.value).reason == "MALFORMED"

    play(scenario)


def test_an_idle_call_of_the_reflection_service_is_ended(monkeypatch):
    monkeypatch.setattr(client_stream, "FIRST_MESSAGE_WITHIN_S", 0.05)

    async def scenario(served):
        method = "/grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo"
        assert await served.channel.stream_stream(method)().code() == grpc.StatusCode.OK

    play(scenario)


def test_a_stopping_gateway_reports_an_unknown_outcome_for_an_order_that_it_has_sent(monkeypatch):
    monkeypatch.setattr(server, "STOP_WITHIN_S", 0.05)

    async def scenario(served):
        await served.log_in()
        await served.call("EnterOrder", order("first"))
        step, served.venue.step = served.venue.step, lambda: None
        waiting = asyncio.ensure_future(served.call("EnterOrder", order("waits")))
        await until(lambda: served.venue.pushed)
        await served.server.close()
        with pytest.raises(Refused) as found:
            await waiting
        assert (found.value.status, found.value.reason) == ("DEADLINE_EXCEEDED", "OUTCOME_UNKNOWN")
        served.venue.step = step

    play(scenario)
