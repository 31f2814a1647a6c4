"""Streams in a crowd, in virtual time: what waits for a turn, and which orders of messages hold."""

import asyncio
import random
from contextlib import closing
from functools import partial
from itertools import pairwise

import pytest
from websockets.frames import Frame, Opcode

from oms.bounds import SEND_BUFFER_BYTES_MAX
from oms.gateways.api.outbox import End, Outbox
from oms.gateways.api.problems import Refusal
from oms.gateways.api.stream_messages import Unsubscribed
from oms.gateways.api.turns import Pacing, Turns
from oms.gateways.api.watched_state import WatchedState
from oms.gateways.http.websocket import frames
from tests.readers.bot_gateway import SkippingLoop
from tests.support.seeds import seed_of_this_run

both_writers = pytest.mark.parametrize("writer", ["batches", "messages"])


@pytest.fixture
def run():
    with closing(SkippingLoop()) as loop:
        yield loop.run_until_complete


class Client(Outbox):
    """Each message has its kind, and the number of messages that were queued before it."""

    def __init__(self, pacing, writer):
        super().__init__(pacing)
        self.queued, self.received, self.write_count = [], [], 0
        self._reading = asyncio.ensure_future(self._read(writer))

    def queue(self, kind):
        say = {"public": self.say_in_turn, "own": self.say_own, "response": self.say}[kind]
        say(self._next(kind))

    def _next(self, kind):
        self.queued.append(f"{kind} {len(self.queued)}".encode())
        return self.queued[-1]

    def _heartbeat(self):
        return self._next("heartbeat")

    async def _read(self, writer):
        async for item in getattr(self, writer)():
            self.received += item if writer == "batches" else [item]
            self.write_count += 1
            await asyncio.sleep(0)


async def crowd(count, writer, is_trading=bool):
    pacing = Pacing(is_trading)
    clients = [Client(pacing, writer) for _ in range(count)]
    await asyncio.sleep(0)
    return clients


@both_writers
def test_a_single_subscriber_does_not_wait_for_orders(run, writer):
    async def scenario():
        (client,) = await crowd(1, writer, lambda: True)
        client.queue("public")
        await asyncio.sleep(0)
        assert client.received == [b"public 0"]

    run(scenario())


@both_writers
def test_an_own_event_does_not_wait_for_the_crowd(run, writer):
    async def scenario():
        clients = await crowd(1_000, writer)
        for client in clients * 3:
            client.queue("public")
        clients[-1].queue("own")
        await asyncio.sleep(0)
        assert b"own 3" in clients[-1].received
        assert sum(one.write_count for one in clients) < 30
        await asyncio.sleep(0.5)
        assert {one.write_count for one in clients[:-1]} == {1 if writer == "batches" else 3}

    run(scenario())


@both_writers
def test_constant_orders_neither_starve_nor_reorder_a_channel(run, writer):
    async def scenario():
        print(f"seed {seed_of_this_run()}")
        dice, clients = random.Random(seed_of_this_run()), await crowd(100, writer, lambda: True)
        while sum(b"heartbeat" in one for one in clients[-1].received) < 2:
            for client in clients:
                client.queue(dice.choices(("public", "own", "response"), (20, 2, 1))[0])
            await asyncio.sleep(dice.choice((0, 0.001, 0.1)))
        await asyncio.sleep(0.3)
        for client in clients:
            assert sorted(client.received) == sorted(client.queued)
            for place, text in enumerate(client.received):
                if writer == "batches" or text.startswith((b"heartbeat", b"response")):
                    assert client.queued[place] == text
            for kind in (b"public", b"own"):
                numbers = [int(one.split()[1]) for one in client.received if one.startswith(kind)]
                assert numbers == sorted(numbers)

    run(scenario())


def test_waiting_messages_count_against_the_limit_of_a_slow_client(run):
    async def scenario():
        (client,) = await crowd(1, "batches")
        client.say_in_turn(bytes(SEND_BUFFER_BYTES_MAX))
        assert not client.over.is_set()
        client.say_in_turn(b"x")
        assert client.why is End.TOO_SLOW

    run(scenario())


def test_turns_keep_their_order_and_their_rate(run):
    async def scenario():
        turns, called = Turns(per_s=100, burst=25), []
        for number in range(1_000):
            turns.add(partial(called.append, number))
        assert len(called) == pytest.approx(25, abs=1)
        await asyncio.sleep(5)
        assert len(called) == pytest.approx(500, abs=5)
        await asyncio.sleep(5.1)
        assert called == [*range(1_000)]

    run(scenario())


def test_joining_subscribers_and_outages_cause_no_repeated_or_lost_state(run):
    async def scenario():
        print(f"seed {seed_of_this_run()}")
        dice, value, subscribers = random.Random(seed_of_this_run()), 0, []

        async def read():
            found = value
            await asyncio.sleep(dice.choice((0, 0.03)))
            if dice.random() < 0.1:
                raise Refusal("UNAVAILABLE", "no node responded in time")
            return found, Unsubscribed(str(found))

        state = WatchedState(read, 0.1, Pacing().polls)
        for _ in range(100):
            value += dice.random() < 0.3
            subscribers.append((value, texts := []))
            state.join(texts.append)
            await asyncio.sleep(0.02)
        await asyncio.sleep(3)
        for joined_at, texts in subscribers:
            values = [int(one.split(b'"')[-2]) for one in texts]
            assert all(a < b for a, b in pairwise([joined_at - 1, *values]))
            assert values[-1] == value

    run(scenario())


@pytest.mark.parametrize("opcode", [Opcode.TEXT, Opcode.BINARY])
def test_a_batch_has_the_frames_of_the_library(opcode):
    payloads = [b"x" * size for size in (0, 125, 126, 65_535, 65_536)]
    expected = b"".join(Frame(opcode, one).serialize(mask=False) for one in payloads)
    assert frames(payloads, is_binary=opcode is Opcode.BINARY) == expected
