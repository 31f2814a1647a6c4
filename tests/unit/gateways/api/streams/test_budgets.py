"""The limits that the manual states for a stream's input and for its waits."""

import asyncio
import json
from contextlib import closing
from unittest import mock

import pytest

from oms.gateways.api.stream_end import End
from oms.gateways.api.streams import client_stream
from oms.gateways.api.streams.client_stream import ClientStream
from oms.gateways.api.streams.turns import Pacing
from oms.messages.enums import CredentialKind, Entitlement
from tests.readers.bot_gateway import SkippingLoop
from tests.unit.gateways import credentials
from tests.unit.gateways.dialects.alpaca.test_alpaca_stream import KEY, connect
from tests.unit.gateways.dialects.binance.test_binance import KEY_ID
from tests.unit.gateways.served_api import play


def in_virtual_time(scenario):
    """Run the scenario with a new stream, and return the stream and the time that has passed."""

    async def run():
        stream = ClientStream(mock.Mock(), Pacing(), mock.Mock())
        await scenario(stream)
        return stream

    with closing(SkippingLoop()) as loop:
        began_s = loop.time()
        return loop.run_until_complete(run()), loop.time() - began_s


@pytest.mark.parametrize(
    ("has_login", "size", "count", "is_in_log", "seconds"),
    [
        (False, 511, 2_000, False, 0),
        (False, 511, 2_600, False, 3),
        (True, 511, 8_000, False, 3),
        (True, 1_024, 2_000, False, 2),
        (True, 511, 8_000, True, 0),
    ],
)
def test_messages_beyond_the_budget_are_read_later(has_login, size, count, is_in_log, seconds):
    handle = mock.AsyncMock(return_value=is_in_log)

    async def messages():
        for _ in range(count):
            yield bytes(size)

    async def scenario(stream):
        if has_login:
            stream.depend_on(stream.who)
        await stream.read(messages(), handle)

    _, passed_s = in_virtual_time(scenario)
    assert handle.await_count == count
    assert passed_s == pytest.approx(seconds, abs=0.01)


def test_a_replay_waits_a_minute_for_its_client():
    async def scenario(stream):
        stream.say(bytes(2 << 20))
        await stream.wait_for_room()

    stream, passed_s = in_virtual_time(scenario)
    assert (stream.why, passed_s) == (End.TOO_SLOW, pytest.approx(60))


@pytest.mark.parametrize(("why", "wait_s"), [(End.DONE, 60), (End.NEW_DAY, 2)])
@pytest.mark.parametrize("share", [0.99, 1.01])
def test_a_complete_ending_waits_for_each_write(why, wait_s, share):
    received = []

    async def scenario(stream):
        for _ in range(1_000):
            stream.say(b"event")
        stream.finish(why)
        async for batch in stream.batches(has_heartbeats=False):
            await asyncio.sleep(share * wait_s)
            received.extend(batch)

    stream, _ = in_virtual_time(scenario)
    assert (stream.why, len(received) == 1_000) == (
        (why, True) if share < 1 else (End.UNREAD, False)
    )


def test_alpacas_account_stream_ends_without_a_login(monkeypatch):
    monkeypatch.setattr(client_stream, "FIRST_MESSAGE_WITHIN_S", 0.01)

    async def scenario(served):
        async with connect(served, "stream") as socket:
            assert [json.loads(text)["data"]["status"] async for text in socket] == ["unauthorized"]

    play(scenario)


def test_alpacas_listen_uses_the_account_to_which_its_user_was_moved():
    async def scenario(served):
        key = {"salt": b"1", "verifier": KEY_ID.encode()}
        credentials.set_credential(served.venue, credentials.U2, 3, CredentialKind.API_KEY, **key)
        async with connect(served, "stream") as socket:
            await socket.send(json.dumps({"action": "auth"} | KEY))
            await socket.recv()
            credentials.grant(served.venue, credentials.U2, 1, Entitlement.READ)
            credentials.take_account(served.venue, credentials.U2, 2)
            await socket.send(json.dumps({"action": "listen"}))
            assert json.loads(await socket.recv())["stream"] == "listening"

    play(scenario)
