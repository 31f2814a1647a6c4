"""A WebSocket follows its user's rights during a replay, and cannot keep the gateway busy."""

import asyncio
import json
from unittest import mock

import pytest
from websockets.exceptions import ConnectionClosed

from oms.gateways.api import names
from oms.gateways.api.following.channels import Channel
from oms.gateways.api.nodes import requests
from oms.gateways.http import websocket_input
from oms.messages.enums import Entitlement
from oms.messages.reasons import RejectReason
from tests.unit.gateways import credentials as c
from tests.unit.gateways.served_api import order, play

A1 = 1
RESUME = json.dumps({"op": "subscribe", "channel": "orders", "account": "A1", "after": "0"})
CLUSTER = json.dumps({"op": "subscribe", "channel": "cluster"})


async def messages_until(stream, kind):
    found = []
    async with asyncio.timeout(20):
        while not found or found[-1]["type"] != kind:
            found.append(json.loads(await stream.recv()))
    return found


@pytest.mark.parametrize("piece", [1, 2, 3])
def test_a_right_that_is_withdrawn_during_a_load_or_a_replay_ends_the_channel(monkeypatch, piece):
    """The first query to a node loads the account. Later ones are pieces of the replay."""

    async def scenario(served):
        await served.log_in()
        owner = served.token
        for number in range(6):
            assert (await served.call("POST", "/v1/orders", order(f"old-{number}"))).status == 201
        await served.restart()
        served.venue.records_max = 4 if piece > 1 else 64
        c.grant(served.venue, c.U2, A1, Entitlement.READ)
        if piece > 1:
            await served.call("GET", "/v1/orders?account=A1")
        ask, asked = Channel.past if piece > 1 else Channel.load, []

        async def withdraw_and_ask(*arguments):
            asked.append(arguments)
            if len(asked) == max(1, piece - 1):
                c.take_account(served.venue, c.U2, A1)
            return await ask(*arguments)

        monkeypatch.setattr(Channel, ask.__name__, withdraw_and_ask)
        await served.log_in("U2", "P2")
        async with served.stream() as stream:
            await stream.send(RESUME)
            *_, error = await messages_until(stream, "error")
            assert error["code"] == "NOT_ENTITLED"
            served.token = owner
            assert (await served.call("POST", "/v1/orders", order("later"))).status == 201
            await stream.send(CLUSTER)
            rest = await messages_until(stream, "subscribed")
        assert {one["type"] for one in rest} <= {"heartbeat", "subscribed"}

    play(scenario)


def test_unsent_messages_of_an_account_are_dropped_with_the_right_to_read_it():
    async def scenario(served):
        await served.log_in()
        owner = served.token
        c.grant(served.venue, c.U2, A1, Entitlement.READ)
        await served.log_in("U2", "P2")
        async with served.stream() as stream:
            await stream.send(RESUME)
            await messages_until(stream, "subscribed")
            [socket] = [one for one in served.server._state.connections if hasattr(one, "writable")]
            socket.pause_writing()
            served.token = owner
            for name in ("in-the-blocked-write", "queued"):
                await served.call("POST", "/v1/orders", order(name))
            c.take_account(served.venue, c.U2, A1)
            socket.resume_writing()
            assert "queued" not in json.dumps(await messages_until(stream, "error"))

    play(scenario)


def frame(first_byte, payload=b""):
    return bytes([first_byte, 0x80 | len(payload), 0, 0, 0, 0]) + payload


def in_frames(count):
    return frame(0x01, CLUSTER.encode()) + frame(0x00) * (count - 2) + frame(0x80)


@pytest.mark.parametrize(
    ("data", "reason"),
    [
        (in_frames(websocket_input.MESSAGE_FRAMES_MAX), None),
        (in_frames(websocket_input.MESSAGE_FRAMES_MAX + 1), "more than 256 frames"),
        (frame(0x89) * websocket_input.PINGS_PER_S_MAX + in_frames(2), None),
        (frame(0x89) * (2 * websocket_input.PINGS_PER_S_MAX + 1), "more than 100 pings"),
        (frame(0x8A) * (2 * websocket_input.PINGS_PER_S_MAX + 1), "more than 100 pings"),
    ],
    ids=["frames", "more frames", "pings", "more pings", "more pongs"],
)
def test_frames_without_a_message_are_limited(data, reason):
    async def scenario(served):
        await served.log_in()
        async with served.stream() as stream:
            stream.transport.write(data)
            if reason is None:
                await messages_until(stream, "subscribed")
                return
            with pytest.raises(ConnectionClosed) as closed:
                await messages_until(stream, "subscribed")
        assert closed.value.rcvd.code == 1008
        assert reason in closed.value.rcvd.reason

    play(scenario)


def test_a_burst_of_messages_is_answered_whole_while_another_user_trades():
    async def scenario(served):
        await served.log_in()
        await served.call("POST", "/v1/orders", order("first"))
        async with served.stream() as stream:
            [socket] = [one for one in served.server._state.connections if hasattr(one, "writable")]
            stream.transport.write(frame(0x81, b"?") * 20_000)
            await messages_until(stream, "error")
            assert (await served.call("POST", "/v1/orders", order("between"))).status == 201
            assert socket._unparsed
            assert socket.queue.qsize() <= websocket_input.SLICE_BYTES // 7 + 1
            for _ in range(20_000 - 1):
                await messages_until(stream, "error")

    play(scenario)


def test_an_unknown_symbol_is_compared_with_few_of_8000_symbols():
    index = mock.Mock(symbols=dict.fromkeys(f"S{n:04}X" for n in range(8_000)), _sorted_symbols=[])
    index.symbol_advice.return_value = ""
    with mock.patch.object(names, "get_close_matches", wraps=names.get_close_matches) as compare:
        assert names.Names.no_instrument(index, "s4711").endswith("did you mean S4711X?")
    assert len(compare.call_args.args[1]) <= 24


def test_a_first_order_succeeds_although_the_list_of_its_account_finds_no_place(monkeypatch):
    submit, rejected = requests.Requests._query, []

    async def reject_three_lists(self, session_id, request, deadline_ns):
        if len(rejected) < 3:
            rejected.append(request)
            await asyncio.sleep(0)
            return requests.Outcome(RejectReason.CAPACITY.name, 0, 0, is_repeat=False)
        return await submit(self, session_id, request, deadline_ns)

    async def scenario(served):
        await served.log_in()
        assert (await served.call("POST", "/v1/orders", order("first"))).status == 201
        assert len(rejected) == 3

    monkeypatch.setattr(requests.Requests, "_query", reject_three_lists)
    play(scenario)
