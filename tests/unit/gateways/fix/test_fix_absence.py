"""A FIX client that was away receives each report once, and its orders outlast the daily logout."""

import pytest

from oms.messages import admin_commands as ac
from oms.messages.commands import GatewayLost, Login
from oms.messages.enums import Protocol, SessionOption, SessionSetting
from tests.support.link_venue import GATEWAY_ID, NOW_NS
from tests.unit.gateways.fix.test_fix_lists import Trader
from tests.unit.gateways.fix.test_fix_numbers import pass_time
from tests.unit.gateways.fix.test_fix_orders import check
from tests.unit.gateways.fix_line import FIX
from tests.unit.gateways.served_venue import play

RESET = ((b"141", b"Y"),)
COMPLETE = int(SessionSetting.COMPLETE_REPORTS)
MISSING = "35=B 148=REPORTS_MISSING"


class Desk:
    """U1 has a bid for 100 shares that is good till canceled, and U2 sells to it."""

    def __init__(self, served):
        self.served, self.venue = served, served.venue
        self.trader = None

    def administer(self, command, *arguments):
        self.venue.apply([Login(1, self.venue.log_index, 1)])
        epoch = self.venue.engine.directory().sessions[0].conn_epoch
        self.venue.apply([command(1, epoch, 1, 1 << 62, *arguments)])
        self.venue.apply([])
        self.venue.statuses()

    @property
    def session(self):
        views = self.venue.engine.directory()
        user_id = next(one.user_id for one in views.users if one.name == "U1")
        return next(s for s in views.sessions if (s.user_id, s.protocol) == (user_id, Protocol.FIX))

    async def log_on(self, *expected, number=1, more=()):
        """Check every message after the Logon, apart from gap fills."""
        self.trader = await Trader.log_on(self.served, number=number, more=more)
        return await self.expect(*expected, seen=1)

    async def expect(self, *expected, seen=None):
        line = self.trader.line
        seen = len(line.messages) if seen is None else seen
        line.send(b"1", (b"112", b"end"))
        await self.served.until(lambda: any(b"end" in m.values() for m in line.messages[seen:]))
        found = [one for one in line.messages[seen:] if one[b"35"] not in b"014"]
        assert len(found) == len(expected), found
        for message, words in zip(found, expected, strict=True):
            check(message, words)
        return found

    async def log_out(self):
        self.trader.send("35=5")
        await self.wait_for_end()

    async def drop(self):
        self.trader.line.drop()
        await self.wait_for_end()

    async def wait_for_end(self):
        await self.served.until(lambda: not self.session.is_logged_in)

    async def sell(self, qty):
        line = await self.served.connect()
        line.login(user="u2", password="p2", more=RESET)
        line.enter(self.venue.log_index, qty=qty, _54="2")
        line.send(b"5")
        await self.served.until(lambda: line.is_over)

    def night(self):
        self.administer(ac.EndDay)
        self.administer(ac.StartDay, self.venue.link.events.trading_date + 1, NOW_NS)
        self.administer(ac.SetPhase, 0, 3)


def at_desk(scenario, *, settings=0, options=0):
    async def run(served):
        desk = Desk(served)
        session = desk.session
        terms = session.default_account_id, session.options | options, 0, 0, settings
        desk.administer(ac.SetSession, session.session_id, *terms)
        await desk.log_on()
        desk.trader.line.enter(1, qty=100, _59="1")
        await desk.expect("150=0")
        await scenario(desk)

    play(run, FIX)


def test_consecutive_carried_session_messages_share_one_gap_fill():
    async def scenario(desk):
        for _ in range(20):
            await desk.expect()
        await desk.drop()
        await desk.sell(10)
        desk.night()
        await desk.log_on("150=0 97=Y", "150=F")
        types = b"".join(one[b"35"] for one in desk.trader.line.messages)
        assert b"848" in types

    at_desk(scenario, settings=COMPLETE)


@pytest.mark.parametrize("more", [(), RESET])
@pytest.mark.parametrize("settings", [0, COMPLETE])
def test_missed_reports_arrive_once_and_in_order(settings, more):
    async def scenario(desk):
        await desk.sell(10)
        await desk.log_out()
        await desk.sell(20)
        desk.administer(ac.BustTrade, 1)
        desk.night()
        await desk.sell(30)
        expected = "150=F 17=2-1 32=20", "150=H 19=1-1", "150=F 17=3-1 32=30 14=50"
        first = await desk.log_on(*expected, more=more)
        assert not any(b"97" in one or b"43" in one for one in first)
        desk.trader.send("35=2|7=1|16=0")
        for original, again in zip(first, await desk.expect(*expected), strict=True):
            changed = {tag for tag, _ in original.items() ^ again.items()}
            assert changed <= {b"9", b"10", b"43", b"52", b"122"}
        await desk.log_out()
        desk.night()
        await desk.log_on(more=more)

    at_desk(scenario, settings=settings)


@pytest.mark.parametrize("settings", [0, COMPLETE])
def test_a_fill_just_before_the_connection_breaks_is_repeated_or_announced(settings):
    async def scenario(desk):
        await desk.sell(10)
        await desk.drop()
        await desk.sell(20)
        desk.night()
        if settings:
            *_, new = await desk.log_on("150=0 97=Y", "17=1-1 97=Y", "17=2-1")
        else:
            new, _ = await desk.log_on("17=2-1", MISSING)
        assert b"97" not in new

    at_desk(scenario, settings=settings)


@pytest.mark.parametrize("settings", [0, COMPLETE])
def test_reports_of_a_lost_gateway_are_repeated_or_announced_as_missing(settings):
    async def scenario(desk):
        await pass_time(desk.served, 31)
        for test in desk.trader.line.of_type(b"1"):
            desk.trader.line.send(b"0", (b"112", test[b"112"]))
        await desk.sell(10)
        await pass_time(desk.served, 31)
        desk.venue.apply([GatewayLost(GATEWAY_ID)])
        desk.night()
        await desk.log_on("17=1-1 97=Y" if settings else MISSING)

    at_desk(scenario, settings=settings)


@pytest.mark.parametrize("confirms", [True, False])
def test_the_response_to_the_daily_logout_confirms_the_day(confirms):
    async def scenario(desk):
        desk.night()
        await desk.served.until(lambda: bool(desk.trader.line.of_type(b"5")))
        await (desk.log_out() if confirms else desk.drop())
        await desk.log_on(*(() if confirms else ("150=0 97=Y",)))

    at_desk(scenario, settings=COMPLETE)


@pytest.mark.parametrize("loses_gateway", [False, True])
def test_a_short_visit_confirms_the_carried_reports(loses_gateway):
    async def scenario(desk):
        await desk.log_out()
        await desk.sell(10)
        desk.night()
        await desk.log_on("17=1-1")
        for _ in range(3):
            await pass_time(desk.served, 1)
            await desk.expect()
            (test,) = desk.trader.line.of_type(b"1")
            desk.trader.line.send(b"0", (b"112", test[b"112"]))
            await desk.expect()
        if loses_gateway:
            desk.venue.apply([GatewayLost(GATEWAY_ID)])
        else:
            await desk.drop()
        desk.night()
        await desk.log_on()

    at_desk(scenario, settings=COMPLETE)


def test_a_gap_that_the_client_never_requested_is_carried():
    async def scenario(desk):
        await desk.log_out()
        await desk.sell(10)
        await desk.log_on(number=desk.trader.line.next_number)
        await desk.sell(20)
        await desk.drop()
        await desk.sell(30)
        desk.night()
        await desk.log_on("17=1-1", "17=3-1", MISSING)

    at_desk(scenario)


def test_a_rejected_logon_does_not_use_up_the_reports():
    async def scenario(desk):
        await desk.log_out()
        await desk.sell(10)
        desk.night()
        line = await desk.served.connect()
        line.next_number = 9
        line.login(more=((b"789", b"9"),))
        await desk.served.until(lambda: line.is_over)
        await desk.wait_for_end()
        await desk.log_on("17=1-1", more=RESET)

    at_desk(scenario)


@pytest.mark.parametrize("settings", [0, COMPLETE])
def test_a_reset_within_the_day_skips_no_report(settings):
    async def scenario(desk):
        await desk.log_out()
        await desk.sell(10)
        await desk.log_on("17=1-1", more=RESET)

    at_desk(scenario, settings=settings)


def test_a_longer_absence_is_announced_after_the_remaining_reports():
    async def scenario(desk):
        await desk.log_out()
        for qty in (10, 20):
            await desk.sell(qty)
            desk.night()
        await desk.log_on("17=2-1 14=30", MISSING)

    at_desk(scenario)


def test_the_reset_of_a_test_venue_forgets_the_reports():
    async def scenario(desk):
        await desk.log_out()
        await desk.sell(10)
        desk.night()
        desk.administer(ac.ForgetNames, 1)
        await desk.log_on()

    at_desk(scenario)


@pytest.mark.parametrize("returns", [True, False])
def test_cancel_on_disconnect_waits_for_72_seconds_after_the_daily_logout(returns):
    async def scenario(desk):
        desk.night()
        await desk.served.until(lambda: bool(desk.trader.line.of_type(b"5")))
        await desk.log_out()
        desk.venue.clock.now_ns += 70 * 10**9
        desk.venue.apply([])
        assert desk.venue.engine.open_orders == 1
        if returns:
            await desk.log_on()
        desk.venue.clock.now_ns += 2 * 10**9
        desk.venue.apply([])
        assert desk.venue.engine.open_orders == returns
        if returns:
            await desk.log_out()
            assert desk.venue.engine.open_orders == 0

    at_desk(scenario, options=int(SessionOption.CANCEL_ON_DISCONNECT))
