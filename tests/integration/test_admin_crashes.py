"""What an administrator does while leaders die happens once: payments, and a whole day's end.

Real processes, robots trading meanwhile; the evidence is that of test_crashes.py.
"""

import asyncio
import contextlib
import datetime as dt
import threading
from types import SimpleNamespace

import pytest

from oms.admin import Administrator
from oms.admin.requests import NoAnswer, NodeRequests
from oms.admin.samples import GUEST, GUEST_FIRM
from oms.admin.session import AdminSession
from oms.client.blocking import Client
from oms.messages import link, views
from oms.messages.admin_commands import (
    AdminCommand,
    Delist,
    DepositCash,
    EndDay,
    PayDividend,
    StartDay,
)
from oms.wire import ouch
from oms.wire import ouch_messages as m
from tests.support.crash_evidence import ASK_S, directory_of, read_stream, run
from tests.support.crash_load import PATIENCE_S, TapedClient

pytestmark = [
    pytest.mark.integration, pytest.mark.timeout(120),
    pytest.mark.usefixtures("witnessed"),
]  # fmt: skip

DEPOSITS = 60
KILLS_MAX = 3  # each costs the administrator a time-out
RESTING = 2_500  # orders of one session at the day's end: a sweep of several entries


def administrate(venue, commands):
    """Give the commands one after another, each until its outcome is known."""
    with NodeRequests(venue.nodes, venue.keys) as asks:
        session = AdminSession(asks)
        for command in commands:
            session.execute(command)


async def kill_leaders(load, until):
    """Kill whoever leads and start it again, at least once; how many died."""
    count = 0
    while count == 0 or (count < KILLS_MAX and not until.done()):
        leader = await load.leader()
        await asyncio.sleep(load.draw.random() * 0.03)
        load.venue.kill(leader)
        await load.blocking(lambda: load.venue.wait_gone(leader, PATIENCE_S))  # noqa: B023
        count += 1
        await load.leader()
        await load.restart(leader)
    return count


def cash_of(venue, node_id):
    """The guest's cash at this node."""
    account_id = directory_of(venue, node_id).accounts[GUEST_FIRM.encode()]
    return venue.requests().ask(node_id, link.GetAccount(account_id), views.AccountView, ASK_S).cash


def test_deposits_across_kills_are_made_once(venue, config, seed):
    """A command keeps its number through every retry, whoever leads."""

    async def script(load):
        account_id = directory_of(venue, "n1").accounts[GUEST_FIRM.encode()]
        before = await load.blocking(lambda: cash_of(venue, "n1"))
        amounts = [1 << (number % 40) for number in range(DEPOSITS)]
        deposits: list[AdminCommand] = [
            DepositCash(0, 0, 0, 0, account_id, amount) for amount in amounts
        ]
        giving = asyncio.create_task(asyncio.to_thread(administrate, venue, deposits))
        assert await kill_leaders(load, giving) > 0
        await giving
        await load.blocking(lambda: venue.wait_equal(PATIENCE_S))
        for node in venue.nodes:
            cash = await load.blocking(lambda: cash_of(venue, node.node_id))  # noqa: B023
            assert cash == before + sum(amounts)

    run(venue, config, seed, script)


class DyingLeader:
    """Kills the leader while the first payment is sent to it, and loses any answer."""

    def __init__(self, venue, asks, delay_s):
        self._venue, self._asks, self._delay_s = venue, asks, delay_s
        self.node_ids = asks.node_ids
        self.killed = None

    def ask(self, node_id, request, answer, timeout_s):
        is_payment = isinstance(getattr(request, "command", None), PayDividend | Delist)
        if self.killed or not is_payment:
            return self._asks.ask(node_id, request, answer, timeout_s)
        self.killed = node_id
        killing = threading.Timer(self._delay_s, self._venue.kill, [node_id])
        killing.start()
        with contextlib.suppress(NoAnswer):
            self._asks.ask(node_id, request, answer, timeout_s)
        killing.join()
        assert self._venue.wait_gone(node_id, PATIENCE_S)
        raise NoAnswer("the leader has died")


def administrator_of(asks):
    return Administrator(SimpleNamespace(session=lambda: AdminSession(asks)))


def test_a_dividend_and_a_delisting_are_paid_once_across_kills(venue, config, seed):
    """The session resends the command to the next leader, and the operator then repeats it."""
    symbol = config.instruments[0].symbol

    def pay_twice(pay, per_share, delay_s):
        with NodeRequests(venue.nodes, venue.keys) as asks:
            admin, dying = administrator_of(asks), DyingLeader(venue, asks, delay_s)
            admin.set_phase(symbol, "HALTED")
            before = admin.totals()
            assert pay(administrator_of(dying)).is_repeat is False
            assert pay(admin).is_repeat is True
            after = admin.totals()
        assert after.cash_total == before.cash_total + before.shares_total[1] * per_share
        assert after.is_balanced
        return dying.killed

    async def script(load):
        for pay, per_share in (
            (lambda admin: admin.dividend(symbol, "0.485", key=17), 4_850),
            (lambda admin: admin.delist(symbol, price="55.00", key=18), 550_000),
        ):
            delay_s = load.draw.random() * 0.004
            await load.restart(await asyncio.to_thread(pay_twice, pay, per_share, delay_s))

    run(venue, config, seed, script)


def test_a_day_ends_and_begins_while_leaders_die(venue, config, seed):
    """Every DAY order expires once, in sweeps that another leader goes on with."""
    cheapest = min(config.instruments, key=lambda one: float(one.reference_price))
    price = f"{float(cheapest.reference_price) * 0.85:.2f}"

    async def script(load):
        guest = await TapedClient.connect(venue.gateway_addresses, GUEST, load.passwords[GUEST])
        load.clients[GUEST] = guest
        for _ in range(RESTING):
            guest.enter(cheapest.symbol, "BUY", 1, price)
        await guest.query_account()
        ending = asyncio.create_task(asyncio.to_thread(administrate, venue, [EndDay(0, 0, 0, 0)]))
        assert await kill_leaders(load, ending) > 0
        await ending
        await load.wait(lambda: is_system_event(guest.taped.tape[-1], "E"), "the day's end")
        expired = [message for message in guest.taped.tape if is_canceled(message)]
        assert len(expired) == RESTING
        await load.settle()
        for client in load.clients.values():
            assert not client.session.orders.open_orders()

    load = run(venue, config, seed, script)
    begin_next_day(venue)
    for name in load.clients:
        read = read_stream(
            venue.gateway_addresses[0], name, load.passwords[name], from_seq=1, count=1
        )
        assert is_system_event(read[0], "S")
    with Client.connect(venue.gateway_addresses, GUEST, load.passwords[GUEST]) as guest:
        assert guest.query_account() == 1


def begin_next_day(venue):
    """The administrator's morning, on the day after the last."""
    directory = directory_of(venue, "n1")
    day = dt.date.fromisoformat(str(directory.trading_date)) + dt.timedelta(days=1)
    date = int(day.strftime("%Y%m%d"))
    midnight_ns = directory.midnight_ns + 86_400_000_000_000
    phases: list[AdminCommand] = [StartDay(0, 0, 0, 0, date, midnight_ns)]
    administrate(venue, phases)


def is_system_event(message, code):
    """Whether an OUCH message is this system event."""
    decoded = ouch.decode_outbound(message)
    return isinstance(decoded, m.SystemEvent) and chr(decoded.event) == code


def is_canceled(message):
    """Whether an OUCH message is a cancel."""
    return isinstance(ouch.decode_outbound(message), m.Canceled)
