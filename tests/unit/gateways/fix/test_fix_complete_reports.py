"""A FIX client can book its fills, fees and busts, and a drop copy also those of OUCH orders."""

from decimal import Decimal

import pytest
from msgspec.structs import astuple

from oms.admin.limits_and_fees import set_collateral
from oms.gateways.fix.executions import ExecutionWriter
from oms.messages import admin_commands as ac
from oms.messages.enums import (
    Entitlement,
    SelfTrade,
    SessionOption,
    SessionSetting,
    Side,
    TimeInForce,
)  # fmt: skip
from oms.messages.rule_versions import RULES_ORDER_SUMS
from tests.support.older_rules import begin_with_rules
from tests.unit.gateways.fix.test_fix_copies import told
from tests.unit.gateways.fix.test_fix_lists import TIME, VERSIONS, Trader
from tests.unit.gateways.fix.test_fix_security_ids import resent_at_another_gateway
from tests.unit.gateways.fix_agreement import SESSION
from tests.unit.gateways.fix_line import FIX
from tests.unit.gateways.served_venue import play
from tests.unit.gateways.traded_market import TradedMarket

USER = 2  # This is u1. `TradedMarket` buys for its account A1, and sells for A2.
LIST = "35=H|11=OPEN ORDERS|55=[N/A]|54=7"
END = "37=NONE 39=8 58=END_OF_LIST"


def set_session(market, *, is_copy, is_complete=True):
    options = SessionOption.NUMBERS_LOGINS | SessionOption.READS_COPIES * is_copy
    settings = SessionSetting.COMPLETE_REPORTS * is_complete
    market.administer(ac.SetSession, SESSION, 1, options, 0, 0, settings)


async def copy_of_buyer(served, version=b"FIX.4.4", *, is_complete=True):
    market = TradedMarket(served)
    set_session(market, is_copy=True, is_complete=is_complete)
    market.administer(ac.Grant, USER, 2, Entitlement.ENTER)
    return market, await Trader.log_on(served, version)


def sell(market, qty, price):
    market.enter("OAK", (Side.SELL, qty, price))
    return market.last_match_id()


def charge_fees(market):
    """A1 receives 2 basis points as a maker, and pays 10 as a taker."""
    market.administer(ac.SetFees, 1, 0, -2_000, 10_000, 2)
    market.administer(ac.SetFees, 1, 1)


@VERSIONS
def test_the_copies_of_an_ouch_order_have_its_sums_and_are_resent_unchanged(version):
    async def scenario(served):
        market, reader = await copy_of_buyer(served, version)
        market.enter("OAK", (Side.BUY, 300, "99"))
        first, second = sell(market, 100, "99"), sell(market, 50, "99")
        market.replace(1, 400, "98")
        sell(market, 50, "98")
        market.reduce(4, 350)
        market.bust(first)
        market.reduce(4, 0)
        market.bust(second)
        bust = "20=1" if version == b"FIX.4.2" else "150=H"
        reports = await reader.expect(
            "150=0 38=300 14=0 151=300",
            f"17={first}-1 39=1 38=300 14=100 151=200 6=99 12=0",
            "39=1 38=300 14=150 151=150 6=99",
            "150=5 11=4 41=1 39=1 38=400 14=150 151=250 6=99 44=98",
            "39=1 38=400 14=200 151=200 6=98.75",
            "150=D 39=1 38=350 14=200 151=150 6=98.75",
            f"{bust} 19={first}-1 11=4 32=100 31=99 39=1 38=250 14=100 151=150 6=98.5",
            "150=4 39=4 38=250 14=100 151=0 6=98.5",
            f"{bust} 19={second}-1 11=4 39=4 38=250 14=50 151=0 6=98",
        )
        assert len({one[b"37"] for one in reports[3:]}) == 1
        set_session(market, is_copy=True, is_complete=False)
        assert await resent_at_another_gateway(served, reader) == [told(one) for one in reports]

    play(scenario, FIX)


def test_without_the_setting_a_bust_stays_news_and_a_fill_has_no_fee():
    async def scenario(served):
        market, reader = await copy_of_buyer(served, is_complete=False)
        charge_fees(market)
        market.enter("OAK", (Side.BUY, 300, "99"))
        sell(market, 100, "99")
        market.bust(sell(market, 50, "99"))
        messages = await reader.expect("150=0", "14=100", "38=300 14=150", "35=B")
        assert not any(b"12" in one for one in messages)
        set_session(market, is_copy=True)
        assert await resent_at_another_gateway(served, reader) == [*map(told, messages[:3])]

    play(scenario, FIX)


def test_a_split_has_its_price_and_a_decrement_is_no_fill():
    async def scenario(served):
        market, reader = await copy_of_buyer(served)
        charge_fees(market)
        market.enter("OAK", (Side.BUY, 300, "99"), time_in_force=TimeInForce.GTC)
        market.split("OAK", 2, 1)
        for account_id in (1, 2):
            market.administer(ac.SetSelfTrade, account_id, 7, 0)
        market.enter("OAK", (Side.SELL, 100, "49.5"), self_trade=SelfTrade.DECREMENT)
        market.bust(sell(market, 500, "49.5"))
        await reader.expect(
            "150=0",
            "150=D 378=0 40=2 44=49.5 38=600 151=600",
            "150=D 38=500 14=0",
            "150=F 39=2 38=500 14=500 12=-4.95",
            "150=H 39=4 38=500 14=0 151=0 12=-4.95",
        )

    play(scenario, FIX)


def test_an_order_from_before_the_upgrade_gets_sums(monkeypatch):
    begin_with_rules(monkeypatch, RULES_ORDER_SUMS - 1)

    async def scenario(served):
        market, reader = await copy_of_buyer(served, is_complete=False)
        market.enter("OAK", (Side.BUY, 300, "99"), time_in_force=TimeInForce.GTC)
        first, _ = sell(market, 100, "99"), sell(market, 50, "99")
        old = await reader.expect("150=0", "14=100", "38=200 14=50")
        market.administer(ac.SetRules, RULES_ORDER_SUMS)
        set_session(market, is_copy=True)
        market.bust(first)
        new = await reader.expect("150=H 38=200 14=50 151=150 6=99")
        assert await resent_at_another_gateway(served, reader) == [*map(told, old + new)]

    play(scenario, FIX)


@VERSIONS
def test_the_fees_of_fills_and_busts_explain_the_cash(version, monkeypatch):
    async def scenario(served):
        market = TradedMarket(served)
        set_session(market, is_copy=False)
        charge_fees(market)
        cash = served.venue.engine.account(1).cash
        me = await Trader.log_on(served, version)
        market.enter("OAK", (Side.SELL, 33, "99.01"))
        with monkeypatch.context() as only_compiled:
            only_compiled.delattr(ExecutionWriter, "write")
            me.send(f"35=D|11=a|21=1|55=OAK|54=1|38=100|40=2|44=99.01|{TIME}")
            _, taken = await me.expect("150=0", "32=33 12=3.2674 13=3")
            sell(market, 20, "99")
            last = sell(market, 47, "99")
            made, busted = await me.expect("32=20 12=-0.3961 13=3", "32=47")
        market.bust(last)
        await me.expect(f"19={last}-1 12={busted[b'12'].decode()} 13=3")
        paid = 53 * Decimal("99.01") + sum(Decimal(one[b"12"].decode()) for one in (taken, made))
        assert cash - served.venue.engine.account(1).cash == paid * 10_000
        set_session(market, is_copy=False, is_complete=False)
        monkeypatch.setattr("oms.gateways.fix.plain.ReportWriters.at", lambda *_: None)
        first = [told(one) for one in me.line.of_type(b"8")]
        assert await resent_at_another_gateway(served, me) == first

    play(scenario, FIX)


@VERSIONS
@pytest.mark.parametrize("is_copy", [False, True])
def test_every_session_can_list_the_open_orders(version, is_copy):
    async def scenario(served):
        market = TradedMarket(served)
        market.enter("OAK", (Side.BUY, 30, "99"), (Side.SELL, 20, "101"))
        set_session(market, is_copy=is_copy, is_complete=False)
        me = await Trader.log_on(served, version)
        bid, offer = "1=A1 17=0 39=0 44=99 151=30", "1=A2 17=0 44=101 151=20"
        orders = [bid, offer] if is_copy else [bid]
        for request, expected in {
            LIST: orders,
            f"{LIST}|1=A2": [offer],
            LIST.replace("54=7", "54=1"): [bid],
            LIST.replace("[N/A]", "ELM"): [],
        }.items():
            me.send(request)
            *_, end = await me.expect(*expected, END)
            assert (end[b"11"], end[b"58"]) == (b"OPEN ORDERS", b"END_OF_LIST: %d" % len(expected))
        me.send(f"{LIST}|1=NOBODY", f"{LIST}|167=OPT")
        await me.expect("39=8 58=NOT_ENTITLED", "39=8 58=UNKNOWN_INSTRUMENT")
        if version != b"FIX.4.2":
            me.send("35=AF|584=all|585=7")
            assert (await me.expect(*orders, "35=4"))[-2][b"912"] == b"Y"
        first = [told(one) for one in me.line.of_type(b"8")]
        assert await resent_at_another_gateway(served, me) == first

    play(scenario, FIX)


def test_a_drop_copy_lists_only_its_accounts_with_their_average_prices():
    async def scenario(served):
        market, reader = await copy_of_buyer(served)
        market.enter("OAK", (Side.SELL, 10, "98"), (Side.SELL, 5, "101"), (Side.BUY, 30, "99"))
        sell(market, 10, "99")
        reader.send(f"{LIST}|790=q", f"{LIST}|1=A2", "35=H|11=1|55=OAK|54=1")
        listed = "150=I 790=q 38=30 14=20 151=10 6=98.5"
        await reader.expect("150=0", "6=98", "6=98.5", listed, END, "58=NOT_ENTITLED", "35=j")

    play(scenario, FIX)


def test_a_rejected_short_sale_has_the_required_and_the_available_amount():
    async def scenario(served):
        market = TradedMarket(served)
        market.administer(ac.SetRisk, *astuple(set_collateral(1, is_on=True))[4:])
        market.administer(ac.SetLimits, 1, 10**8, 10**16, 10**9, 10**9)
        account = served.venue.engine.account(1)
        market.administer(ac.DepositCash, 1, 100 * 10_000 - account.cash)
        trader = await Trader.log_on(served)
        trader.line.enter(1, qty=account.positions[0].qty + 10, _54="5")
        (report,) = await trader.expect("150=8 103=3")
        assert report[b"58"].endswith(b"1,000.00 required, 100.00 available")

    play(scenario, FIX)
