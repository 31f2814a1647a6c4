"""Fills keep their amounts after their instrument's decimal places have changed."""

import pytest

from oms.bounds import EVENT_BYTES, SCALE_CHANGES_MAX
from oms.gateways.api.stored import past_days
from oms.messages.enums import EventKind
from oms.messages.event_records import unpack_event
from oms.venue.link.directory import DirectoryIndex
from tests.unit.gateways.api.stored.test_recovery import get, set_decimals
from tests.unit.gateways.dialects.alpaca.test_alpaca_account import (
    OAK,
    fill,
    profit_of_the_day,
    without_shares,
)
from tests.unit.gateways.fix.test_fix_plain import outbound
from tests.unit.gateways.served_api import play
from tests.unit.gateways.traded_market import TradedMarket


def directory_of(served):
    return DirectoryIndex(served.venue.engine.directory())


def test_fix_resends_a_fill_with_its_amounts():
    async def scenario(served):
        bot = await without_shares(served)
        await fill(bot, "buy", 3, "99.99")
        data = bytes(served.venue.events)
        offset = data[::EVENT_BYTES].rindex(EventKind.ORDER_EXECUTED) * EVENT_BYTES
        session_id = unpack_event(data, offset).session_id
        for digits in (2, 1, 0):
            set_decimals(bot.market, digits)
            login = outbound(b"FIX.4.4", directory_of(served), session_id=session_id)
            assert b"\x0132=3\x0131=99.99\x01" in login._repeat(data, offset, bot.market.now_ns)

    play(scenario)


def test_alpacas_profit_counts_the_fills_in_both_scales(monkeypatch):
    async def scenario(served):
        bot = await without_shares(served)
        await fill(bot, "buy", 10, 98)
        set_decimals(bot.market, 2)
        await fill(bot, "buy", 5, 102)
        for _ in range(2):
            assert await profit_of_the_day(bot) == 10 * (102 - 98)
            assert (await bot.get("/positions/OAK"))["unrealized_intraday_pl"] == "40"
            await served.restart()

    monkeypatch.setattr(past_days, "FRESH_WITHIN_S", 0)
    play(scenario)


@pytest.mark.parametrize("reads_each", [True, False])
def test_a_gateway_without_a_database_follows_successive_changes(reads_each):
    async def scenario(served):
        market, periods = TradedMarket(served), []
        for digits in (2, 1, 1, 2, 0):
            set_decimals(market, digits)
            periods.append((market.now_ns, digits))
            if reads_each or not digits:
                await get(served, "instruments/OAK")
        names = served.server._service.venue.names
        assert [(at, names.label_at(OAK, at).quantity_scale) for at, _ in periods] == periods

    play(scenario)


def test_only_the_latest_changes_are_kept():
    async def scenario(served):
        market, periods = TradedMarket(served), []
        for count in range(1, SCALE_CHANGES_MAX + 4):
            set_decimals(market, count % 3)
            periods.append((market.now_ns, count % 3))
        names = directory_of(served)
        assert len(names.views.instruments[OAK - 1].earlier_scales) == SCALE_CHANGES_MAX
        for time_ns, digits in periods[-SCALE_CHANGES_MAX - 1 :]:
            assert names.scales_at(OAK, time_ns) == (4 - digits, digits)

    play(scenario)
