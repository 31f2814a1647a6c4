"""Streams in a crowd, in virtual time: what waits for a turn, and which orders of messages hold."""

import asyncio
import json
import random
from contextlib import closing
from functools import partial
from itertools import pairwise
from types import SimpleNamespace

import numpy as np
import pytest
from msgspec.structs import replace
from websockets.frames import Frame, Opcode

from oms.bounds import SEND_BUFFER_BYTES_MAX
from oms.config import AccountConfig, InstrumentConfig, VenueConfig
from oms.gateways.api.following.channels import Channel
from oms.gateways.api.names import Names
from oms.gateways.api.schema.problems import Refusal
from oms.gateways.api.schema.stream_messages import Subscribed, Unsubscribed
from oms.gateways.api.streams import watched_state
from oms.gateways.api.streams.outbox import Broadcast, End, Outbox
from oms.gateways.api.streams.subscriptions import MarketSubscription
from oms.gateways.api.streams.turns import Pacing, Turns
from oms.gateways.api.streams.watched_state import WatchedState
from oms.gateways.http.websocket import frames
from oms.lab.venue import open_venue
from oms.messages.event_dtype import EVENT_DTYPE
from oms.messages.event_records import unpack_event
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
        self.write_s = 0
        self.write_now = self._write_some if writer == "batches" else None
        self._reading = asyncio.ensure_future(self._read(writer))

    def queue(self, kind):
        say = {"public": self.say_in_turn, "own": self.say_own, "response": self.say}[kind]
        say(self._next(kind))

    def _next(self, kind):
        self.queued.append(f"{kind} {len(self.queued)}".encode())
        return self.queued[-1]

    def _heartbeat(self):
        return self._next("heartbeat")

    def _write_some(self, texts):
        if len(texts) % 2:
            self.received += texts
            self.write_count += 1
        return len(texts) % 2

    async def _read(self, writer):
        async for item in getattr(self, writer)():
            self.received += item if writer == "batches" else [item]
            self.write_count += 1
            await self.write()

    async def write(self):
        await asyncio.sleep(self.write_s)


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
        waiting = clients[10:-1]  # The first few have got their first message immediately.
        assert {one.write_count for one in waiting} == {1 if writer == "batches" else 3}

    run(scenario())


@pytest.mark.parametrize("completion_s", [0.0002, 0.002])
def test_a_crowd_does_not_fill_the_queue_that_a_new_call_must_pass(run, completion_s):
    """As in gRPC, one queue completes the writes, and does so more slowly than they can begin."""

    async def scenario():
        completions, lengths = asyncio.Queue(), []

        async def write():
            completions.put_nowait(is_done := asyncio.Event())
            lengths.append(completions.qsize())
            await is_done.wait()

        clients = await crowd(1_000, "messages")
        for client in clients * 2:
            client.write = write
            client.queue("public")
        while any(one.write_count < 2 for one in clients):
            (await completions.get()).set()
            await asyncio.sleep(completion_s)
        assert all(one.received[:2] == [b"public 0", b"public 1"] for one in clients)
        assert max(lengths) < 50

    run(scenario())


def test_clients_that_do_not_read_do_not_block_the_others(run):
    async def scenario():
        *blocked, reading = clients = await crowd(200, "messages")
        for client in blocked:
            client.write_s = 1_000
        for client in clients * 20:
            client.queue("public")
        await asyncio.sleep(0.5)
        assert {one.write_count for one in blocked} == {1}
        assert reading.received == reading.queued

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


@both_writers
def test_broadcasts_count_against_the_limit_of_a_client_that_does_not_read(run, writer):
    async def scenario():
        (slow, quick), broadcast = await crowd(2, writer), Broadcast()
        slow.write_s, slow.write_now = 1_000, lambda _: False
        broadcast.add(slow)
        broadcast.add(quick)
        for size in (*[SEND_BUFFER_BYTES_MAX // 4] * 4, 1):
            assert not slow.over.is_set()
            broadcast.say(bytes(size))
            await asyncio.sleep(0.01)
        assert slow.why is End.TOO_SLOW
        assert len(quick.received) == 5

    run(scenario())


@both_writers
def test_each_member_gets_exactly_the_broadcasts_of_its_time_in_their_order(run, writer):
    async def scenario():
        print(f"seed {seed_of_this_run()}")
        dice, clients = random.Random(seed_of_this_run()), await crowd(40, writer)
        members = {Broadcast(): set() for _ in range(3)}
        for number in range(300):
            broadcast, client = dice.choice(list(members)), dice.choice(clients)
            (broadcast.remove if client in members[broadcast] else broadcast.add)(client)
            members[broadcast] ^= {client}
            dice.choice(clients).queue(dice.choice(("public", "response")))
            broadcast.say(text := b"shared %d" % number)
            for one in members[broadcast]:
                one.queued.append(text)
            await asyncio.sleep(dice.choice((0, 0, 0, 0, 0.03)))
        await asyncio.sleep(0.3)
        assert [one.received for one in clients] == [one.queued for one in clients]

    run(scenario())


def test_an_error_in_the_write_to_one_member_does_not_reach_the_others(run):
    def fail(_texts):
        raise RuntimeError

    async def scenario():
        clients, broadcast = await crowd(3, "batches"), Broadcast()
        clients[0].write_now = fail
        for client in clients:
            broadcast.add(client)
        broadcast.say(b"trade")
        await asyncio.sleep(0.01)
        assert [one.received for one in clients] == [[b"trade"]] * 3

    run(scenario())


def test_a_subscriber_whose_replay_is_ahead_of_the_gateway_gets_each_event_once(run):
    def record(number):
        events = np.zeros(1, EVENT_DTYPE)
        events["topic_seq"] = number
        return events.tobytes()

    def describe(data, offset, *, is_sent):
        return unpack_event(data, offset).topic_seq if is_sent else None

    async def replay(_topic, _from_seq):
        return SimpleNamespace(data=b"".join(map(record, (1, 2, 3))), is_end=True, expired_seq=0)

    async def scenario():
        current, resumed = await crowd(2, "batches")
        channel = Channel("market:OAK", "", lambda: SimpleNamespace(hear=describe), replay)
        channel.followed.is_live = True
        channel.followed.take_new(record(1), 0, 1)
        subscriptions = [MarketSubscription(one, channel) for one in (current, resumed)]
        await subscriptions[0].start(1, list)
        await subscriptions[1].start(0, list)
        for number in range(2, 7):
            channel.followed.take_new(record(number), 0, number)
            await asyncio.sleep(0.01)
        assert (b"".join(current.received), b"".join(resumed.received)) == (b"23456", b"123456")
        for one in subscriptions:
            one.leave()
        assert not channel.followed.has_listeners()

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


def test_a_deposit_is_sent_although_it_was_read_for_a_subscriber_that_has_left(run, monkeypatch):
    monkeypatch.setattr(watched_state, "_without_valuation", lambda cash: cash)
    monkeypatch.setattr(watched_state.describe, "account", lambda cash, *_: Subscribed(cash, ""))
    monkeypatch.setattr(watched_state.WatchedAccount, "_describe_positions", lambda *_: [])

    async def scenario():
        cash, staying, leaving, pacing = "before", [], [], Pacing()
        directory = SimpleNamespace(
            commands=[(0, 0)], read=lambda: asyncio.sleep(0.01, SimpleNamespace(fees=[]))
        )
        venue = SimpleNamespace(
            recent_directory=directory,
            questions=SimpleNamespace(peek_at_account=lambda _: asyncio.sleep(0, (cash, 0))),
            wait_for_account=lambda _account_id, seq: asyncio.sleep(seq),
            names=None,
        )
        pacing.valuations = set()  # In a crowd, the next valuation is many seconds away.
        account = watched_state.WatchedAccount(venue, pacing, "account:A1", 1)
        account.join(staying.append)
        await asyncio.sleep(1)
        directory.commands.append((1, 0))
        account.join(leaving.append)
        await asyncio.sleep(0)
        account.leave(leaving.append)
        cash = "after"
        account.note_change()
        await asyncio.sleep(1)
        assert b"after" in staying[-1]

    run(scenario())


@pytest.mark.parametrize("opcode", [Opcode.TEXT, Opcode.BINARY])
def test_a_batch_has_the_frames_of_the_library(opcode):
    payloads = [b"x" * size for size in (0, 125, 126, 65_535, 65_536)]
    expected = b"".join(Frame(opcode, one).serialize(mask=False) for one in payloads)
    assert frames(tuple(payloads), is_binary=opcode is Opcode.BINARY) == expected


def test_large_accounts_share_a_budget_of_valued_positions(run, monkeypatch):
    instruments = [InstrumentConfig(f"S{number}", "10.00") for number in range(150)]
    config = VenueConfig(instruments, ["P"], [AccountConfig("A", "P", all_shares=10)], [])
    engine = open_venue(config).engine
    view, reads, described, sent = engine.account(1), [], [], []
    describe = watched_state.describe.position
    monkeypatch.setattr(
        watched_state.describe, "position", lambda *one: described.append(one) or describe(*one)
    )

    async def read(_account_id):
        """The first instrument's price changes all the time."""
        reads.append(replace(view.positions[0], unrealised=10_000 * (len(reads) + 1)))
        return replace(view, positions=[reads[-1], *view.positions[1:]]), 0

    async def scenario():
        venue = SimpleNamespace(
            recent_directory=SimpleNamespace(commands=[(-1, 0)]),
            questions=SimpleNamespace(peek_at_account=read),
            wait_for_account=lambda _account_id, seq: asyncio.sleep(seq),
            names=Names(engine.directory(), "H1"),
        )
        pacing = Pacing()
        accounts = [watched_state.WatchedAccount(venue, pacing, "account:A", 1) for _ in range(40)]
        for account in accounts:
            account.join(sent.append)
        await asyncio.sleep(10)
        for account in accounts:
            account.leave(sent.append)
        await asyncio.sleep(0)

    run(scenario())
    assert 3 * 40 < len(reads) < 40 + 10 * 5_000 / 150
    assert len(described) == 40 * 149 + len(reads)
    positions = json.loads(sent[-1])["account"]["positions"]
    assert (len(positions), float(positions[0]["unrealised"])) == (150, len(sent))
