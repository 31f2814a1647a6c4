"""Every kind of stream shows only what its user may see, and ends truthfully.

U1 enters hidden orders for the account A1, and U2 has the stream. The expected permissions are
those of docs/reference/permissions.md. The quantities number the orders and trades from 1.
"""

import asyncio
import contextlib
import re
from functools import partial
from unittest import mock

import pytest

from oms.gateways.api.streams import outbox
from oms.gateways.grpc import previous_day
from oms.gateways.grpc.trade import Trade
from oms.messages import admin_commands as ac
from oms.messages.commands import OrderStatusQuery
from oms.messages.enums import CredentialKind, Entitlement, Policy, Side
from oms.messages.link import Records, ReplaySession
from tests.unit.gateways import credentials, served_api
from tests.unit.gateways.api.streams.stream_clients import WAIT_S, Ending
from tests.unit.gateways.api.streams.stream_kinds import KINDS, carriers, open_trade
from tests.unit.gateways.dialects.binance.test_binance import KEY_ID
from tests.unit.gateways.traded_market import TradedMarket

VENUE, A1, A2 = 0, 1, 2
# Prices of hidden orders, and deposits. Each appears in no other field.
EARLY, LATE = "43.21", "54.32"
DEPOSITS = {EARLY: 7_654_321, LATE: 2_222_222}
SIGNS = {EARLY: (r'"43\.21', "1007654321"), LATE: (r'"54\.32', "1009876543")}
BACKLOG = 1_400  # The window and all buffers hold fewer orders.
ENTER, CANCEL, READ = Entitlement.ENTER, Entitlement.CANCEL, Entitlement.READ
ROLES = {  # The account of the grant, its rights, and whether they allow reading A1.
    "nothing": (A1, 0, False),
    "enter": (A1, ENTER, False),
    "cancel": (A1, CANCEL, False),
    "trader": (A1, ENTER | CANCEL, True),
    "read": (A1, READ, True),
    "drop copy": (A1, Entitlement.DROP_COPY, True),
    "auditor": (VENUE, READ, True),
    "risk officer": (VENUE, Entitlement.RISK, True),
    "administrator": (VENUE, Entitlement.ADMIN, True),
}


class Stage:
    """One stream of U2, and the venue around it."""

    def __init__(self, kind, served, stack):
        self.kind, self.served, self.stack = kind, served, stack
        self.is_trade = kind.carrier == "gRPC Trade"
        served.venue.records_max = 4_096
        served.venue.step = partial(_step_with_pending_work, served.venue, served.venue.step)
        key = {"salt": b"1", "verifier": KEY_ID.encode()}
        credentials.set_credential(served.venue, credentials.U2, 3, CredentialKind.API_KEY, **key)
        self.market = TradedMarket(served)
        self.client = None
        self._count = 0

    def grant(self, account_id, rights):
        credentials.grant(self.served.venue, credentials.U2, account_id, rights)

    async def connect(self, *, replays=False):
        self.client = await self.kind.open(self.stack, self.served, replays)
        if self.kind.is_ready:
            await self.client.read_until(lambda text: re.search(self.kind.is_ready, text))

    async def produce(self, count, price=EARLY):
        """Cause `count` numbered events, and some private ones in any case."""
        self.market.administer(ac.DepositCash, A1, DEPOSITS[price] * 10_000)
        numbers = range(self._count + 1, self._count + count + 1)
        self._count += count
        if not self.kind.is_private:
            self.market.enter("OAK", (Side.BUY, 1, price), display=ord("N"))
        for first in range(0, count, 500):
            part = numbers[first : first + 500]
            if self.kind.is_private:
                self.market.enter("OAK", *((Side.BUY, n, price) for n in part), display=ord("N"))
            else:
                self.market.trade("OAK", "100", *part)
        if self.is_trade:
            await self._list_in_the_users_session()

    async def _list_in_the_users_session(self):
        """`Trade` has other users' orders only as answers, as from a gateway of rule version 14."""
        venue = self.served.server._service.venue
        query = OrderStatusQuery(0, 0, 0, 0, int(Policy.WHOLE_ACCOUNT), A1)
        await venue.requests.submit(venue.names.asker("U2"), query, within_ms=5_000)
        while self.served.venue.engine.is_work_pending:
            self.served.venue.apply([])

    async def wait_until_blocked(self):
        """Return when messages wait in the gateway, and no further one is written."""
        [stream] = self.served.server._service.streams
        sizes = [-1, -2, -3]
        async with asyncio.timeout(WAIT_S):
            while len(set(sizes[-3:])) > 1:
                await asyncio.sleep(0.05)
                sizes.append(stream._unsent_bytes)

    async def read_all(self):
        """Read until the last numbered event or the present state, or until the end."""
        if self.kind.number:
            await self.client.read_until(lambda text: self._count in self.kind.numbers(text))
        elif self.kind.is_private:
            await self.client.read_until(lambda text: SIGNS[EARLY][1] in text)

    async def stop_and_read(self):
        await asyncio.gather(self.served.server.close(), self.client.read_until())

    def shows(self, price):
        return any(re.search(sign, self.client.text) for sign in SIGNS[price])

    def received_count(self):
        """The events must have arrived in order, and without a gap."""
        numbers = [number for text in self.client.texts for number in self.kind.numbers(text)]
        assert numbers == list(range(1, len(numbers) + 1))
        return len(numbers)


def _step_with_pending_work(venue, step):
    step()
    if venue.engine.is_work_pending:
        venue.apply([])


async def check_every_role(stage, *, replays):
    for role, (account_id, rights, may_read) in ROLES.items():
        stage.grant(account_id, rights)
        if replays:
            await stage.produce(1)
        await stage.connect(replays=replays)
        if not replays:
            await stage.produce(1)
        has_way = account_id == A1 or (stage.kind.names_account and not stage.is_trade)
        if stage.kind.is_private and may_read and has_way:
            signs = "|".join((SIGNS[EARLY][0], '"?cash"?:'))
            await stage.client.read_until(lambda text, signs=signs: re.search(signs, text))
            assert stage.client.ending is None, role
        for stream in list(stage.served.server._service.streams):
            await stage.wait_until_blocked()
            stream.close()
        await stage.client.read_until()
        if not (stage.kind.is_private and may_read):
            assert not stage.shows(EARLY), role
            assert "cash" not in stage.client.text, role
        stage.grant(account_id, 0)
        await stage.stack.aclose()
        async with asyncio.timeout(WAIT_S):
            while list(stage.served.server._service.streams):  # noqa: ASYNC110
                await asyncio.sleep(0.001)


async def each_role(stage):
    await check_every_role(stage, replays=False)


async def each_role_in_a_replay(stage):
    await check_every_role(stage, replays=True)


async def start_with_a_backlog(stage):
    """U2 reads A1, and has not read many events. If the kind can, these are a replay."""
    stage.grant(A1, READ)
    if stage.kind.can_replay:
        await stage.produce(BACKLOG)
        await stage.connect(replays=True)
    else:
        await stage.connect()
        await stage.produce(BACKLOG)
    await stage.wait_until_blocked()


async def slow_reader(stage):
    await start_with_a_backlog(stage)
    await stage.read_all()
    assert stage.client.ending is None
    assert not stage.kind.number or stage.received_count() == BACKLOG
    assert stage.shows(EARLY) == stage.kind.is_private


async def reader_beyond_the_limit(stage):
    stage.grant(A1, READ)
    await stage.connect()
    with mock.patch.object(outbox, "SEND_BUFFER_BYTES_MAX", 50):
        await stage.produce(BACKLOG // 10)
        await stage.client.read_until()
    assert stage.client.ending is Ending.RESUME
    assert not stage.kind.number or stage.received_count() < BACKLOG // 10


async def withdrawal_during_a_replay(stage):
    await start_with_a_backlog(stage)
    stage.grant(A1, ENTER)
    await stage.produce(1, LATE)
    if stage.is_trade:
        await stage.client.call.done_writing()
    told = stage.kind.withdrawal
    await stage.client.read_until(lambda text: told and told in text)
    assert (stage.client.ending is None) == bool(told)
    assert stage.is_trade or stage.client.ending is not Ending.COMPLETE
    await stage.stop_and_read()
    assert not stage.shows(LATE)
    assert not stage.kind.number or stage.received_count() < BACKLOG


async def new_events_before_the_replay_arrives(stage):
    """The node's response then continues beyond the events that the gateway has held."""
    may_fetch, fetch = asyncio.Event(), Trade._fetch_piece

    async def fetch_late(*arguments):
        await may_fetch.wait()
        return await fetch(*arguments)

    stage.grant(A1, READ)
    await stage.produce(10)
    with mock.patch.object(Trade, "_fetch_piece", fetch_late):
        await stage.connect(replays=True)
        await stage.produce(40)
        may_fetch.set()
        await stage.read_all()
    assert stage.client.ending is None
    numbers = [number for text in stage.client.texts for number in stage.kind.numbers(text)]
    assert numbers == [*range(1, 11), *range(1, 51)]


async def change_of_day(stage):
    await start_with_a_backlog(stage)
    for topic in stage.served.server._service.venue.reader.accounts.values():
        assert not topic._is_in_use(), "the expiries would be applied without a pause"
    stage.market.new_day()
    await stage.read_all()
    assert not stage.kind.number or stage.received_count() == BACKLOG
    if stage.is_trade:
        await stage.client.read_until()
    assert stage.client.ending is (Ending.COMPLETE if stage.is_trade else None)


async def change_of_day_while_nothing_is_read(stage):
    await start_with_a_backlog(stage)
    with mock.patch.object(outbox, "FINISH_S", 0.01):
        stage.market.new_day()
        [stream] = stage.served.server._service.streams
        await asyncio.wait_for(stream.over.wait(), WAIT_S)
    await stage.client.read_until()
    assert stage.client.ending is Ending.RESUME
    assert stage.received_count() < BACKLOG


async def withdrawal_during_the_previous_day(stage):
    stage.grant(A1, READ)
    await stage.produce(BACKLOG)
    venue = stage.served.venue
    date, asker = venue.link.events.trading_date, stage.served.server._service.venue.names.asker
    data = venue._stream(ReplaySession(asker("U2").session_id, 1))
    day = Records(data, 0, 0, is_end=True, last_out_seq=BACKLOG + 1)
    stage.market.new_day()
    with mock.patch.object(previous_day, "_fetch", mock.AsyncMock(return_value=day)):
        stage.client = await open_trade(stage.stack, stage.served, True, str(date))
        await stage.client.read_until(lambda text: "logged_in" in text)
        await stage.wait_until_blocked()
        stage.grant(A1, ENTER)
        await stage.client.read_until()
    assert stage.client.ending is Ending.COMPLETE
    assert stage.client.text.count('event: "ORDER_STATUS"') == BACKLOG + 1
    assert 0 < stage.received_count() < BACKLOG


async def stop(stage):
    await start_with_a_backlog(stage)
    await stage.stop_and_read()
    assert stage.client.ending is Ending.RESUME
    assert not stage.kind.number or stage.received_count() <= BACKLOG
    assert stage.kind.is_private or not stage.shows(EARLY)


SCENARIOS = {
    each_role: lambda _: True,
    each_role_in_a_replay: lambda kind: kind.can_replay,
    slow_reader: lambda _: True,
    reader_beyond_the_limit: lambda kind: kind.number or kind.is_private,
    withdrawal_during_a_replay: lambda kind: kind.is_private,
    new_events_before_the_replay_arrives: lambda kind: kind.carrier == "gRPC Trade",
    change_of_day: lambda _: True,
    change_of_day_while_nothing_is_read: lambda kind: kind.carrier == "gRPC Trade",
    withdrawal_during_the_previous_day: lambda kind: kind.carrier == "gRPC Trade",
    stop: lambda _: True,
}


@pytest.mark.parametrize(
    ("kind", "scenario"),
    [
        pytest.param(kind, scenario, id=f"{name}-{scenario.__name__}")
        for name, kind in KINDS.items()
        for scenario, applies_to in SCENARIOS.items()
        if applies_to(kind)
    ],
)
def test_stream(kind, scenario, monkeypatch):
    monkeypatch.setattr(outbox, "PAST_AHEAD_BYTES", 65_536)
    monkeypatch.setattr(outbox, "FINISH_S", WAIT_S)

    async def run(served):
        async with contextlib.AsyncExitStack() as stack:
            stage = Stage(kind, served, stack)
            await served.log_in("U2", "P2")
            stage.grant(A2, 0)
            await scenario(stage)

    kind.play(run)


def test_the_table_has_every_kind_of_stream():
    async def run(served):
        assert carriers(served.server) == {kind.carrier for kind in KINDS.values()}

    served_api.play(run)
