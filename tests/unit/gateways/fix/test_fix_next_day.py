"""A FIX client's ClOrdIDs and ExpireDates on the next trading day."""

import functools
import time

import pytest

from oms.messages import admin_commands as ac
from oms.messages.enums import Phase
from oms.messages.rule_versions import RULES_BUSTED_STATUS
from tests.support.link_venue import NOW_NS
from tests.support.older_rules import begin_with_rules
from tests.unit.gateways.fix.test_fix_copies import told
from tests.unit.gateways.fix.test_fix_duplicates import new_order
from tests.unit.gateways.fix.test_fix_lists import (
    BRACKET,
    ENTRY,
    PROFIT,
    STOP,
    TIME,
    VERSIONS,
    Trader,
    administer,
    order_list,
)
from tests.unit.gateways.fix.test_fix_orders import logged_on
from tests.unit.gateways.fix_line import FIX
from tests.unit.gateways.served_venue import play

LIMIT = "55=OAK|54=1|40=2|44=90"
LAST_DATE = 20261005  # The venue's clock stays before this date.
DATED = f"59=6|432={LAST_DATE}"
EXPIRE_TIME = "126=20261006-00:00:00.000"


def dated(order):
    return f"{order.replace('|59=1', '')}|{DATED}"


def end_day(served):
    administer(served, 1, ac.EndDay)
    served.venue.apply([])


async def next_day(served, me, date, version=b"FIX.4.4"):
    me.send("35=5")
    await served.until(lambda: me.line.messages[-1][b"35"] == b"5")
    administer(served, 2, ac.StartDay, date, 0)
    served.venue.apply([])
    return await Trader.log_on(served, version)


@VERSIONS
def test_yesterdays_order_and_list_are_not_entered_again(version):
    async def scenario(served):
        me, other = await Trader.log_on(served, version), await logged_on(served, "u2")
        me.send(new_order("X", 100))
        await me.expect("150=0")
        other.enter(1, qty=100, _54="2")
        await me.expect("39=2")
        await me.enter_bracket()
        end_day(served)
        await me.expect("11=a1 151=0", "11=a2 151=0", "11=a3 151=0")
        me = await next_day(served, me, LAST_DATE, version)
        me.send("35=H|11=X|55=OAK|54=1", new_order("X", 100, header="97=Y|"))
        await me.expect(*["11=X 39=2 14=100 6=99"] * 2)
        me.send(order_list(f"{ENTRY}|{TIME}", PROFIT, STOP, header="97=Y|"))
        await me.expect("11=a1 39=C 66=L", "11=a2 151=0", "11=a3 151=0")
        await me.enter_bracket()

    play(scenario, FIX)


@pytest.mark.parametrize(("after_s", "expected"), [(-1, "150=I"), (0, "150=8 103=6")])
def test_a_resend_that_may_be_todays_is_not_confirmed_by_yesterdays_order(after_s, expected):
    async def scenario(served):
        me = await Trader.log_on(served)
        me.send(new_order("X", 100))
        await me.expect("150=0")
        await me.enter_bracket()
        end_day(served)
        await me.expect(*["151=0"] * 4)
        me = await next_day(served, me, LAST_DATE)
        created_s = NOW_NS // 10**9 + after_s  # The client's clock is five seconds behind.
        created = time.strftime("60=%Y%m%d-%H:%M:%S", time.gmtime(created_s))
        me.send(new_order("X", 100, header="97=Y|").replace(TIME, created))
        await me.expect(f"{expected} 37=1 39=C")
        me.send(order_list(f"{ENTRY}|{created}", PROFIT, STOP, header="97=Y|"))
        await me.expect(*[expected] * 3)
        me.send(order_list(ENTRY, PROFIT, STOP, header="97=Y|"))
        await me.expect(*["150=8 103=6"] * 3)
        for response in ("150=0", "150=I"):  # Today's own requests are recognized at any time.
            me.send(new_order("Y", 100, header="97=Y|").replace(TIME, created))
            await me.expect(response)

    play(scenario, FIX)


@pytest.mark.parametrize(("after_s", "expected"), [(120, "150=I 37=1 39=C"), (121, "150=0 37=2")])
def test_a_clock_that_is_ahead_does_not_enter_an_order_again(after_s, expected):
    async def scenario(served):
        me = await Trader.log_on(served)
        me.send(new_order("X", 100))
        await me.expect("150=0")
        end_day(served)
        await me.expect("11=X 151=0")
        me = await next_day(served, me, LAST_DATE)
        ahead_s = served.venue.clock.now_ns // 10**9 + after_s
        served.venue.clock.now_ns += 10 * 10**9
        me.line.send = functools.partial(me.line.send, after_s=ahead_s)
        first = time.strftime("%Y%m%d-%H:%M:%S", time.gmtime(NOW_NS // 10**9 + ahead_s))
        me.send(new_order("X", 100, header=f"43=Y|122={first}|"))
        await me.expect(expected)

    play(scenario, FIX)


@VERSIONS
def test_an_order_whose_fill_was_busted_is_never_reported_as_filled(version):
    async def scenario(served):
        me, other = await Trader.log_on(served, version), await logged_on(served, "u2")
        me.send(new_order("X", 100))
        await me.expect("150=0")
        other.enter(1, qty=100, _54="2")
        await me.expect("39=2")
        administer(served, 1, ac.BustTrade, 1)
        me.send("35=H|11=X|55=OAK|54=1", new_order("X", 100, header="97=Y|"))
        await me.expect(*["11=X 39=4 14=0"] * 3)
        me.send(f"35=F|11=C|41=X|55=OAK|54=1|38=100|{TIME}")
        await me.expect("35=9 39=4")

    play(scenario, FIX)


@VERSIONS
def test_responses_about_a_busted_order_are_resent_unchanged_after_an_upgrade(version, monkeypatch):
    begin_with_rules(monkeypatch, RULES_BUSTED_STATUS - 1)

    async def ask_and_cancel(me, cancel_id, status):
        me.send("35=H|11=X|55=OAK|54=1", f"35=F|11={cancel_id}|41=X|55=OAK|54=1|38=100|{TIME}")
        return await me.expect(f"35=8 39={status} 14=0", f"35=9 39={status}")

    async def scenario(served):
        me, other = await Trader.log_on(served, version), await logged_on(served, "u2")
        me.send(new_order("X", 100))
        await me.expect("150=0")
        other.enter(1, qty=100, _54="2")
        await me.expect("39=2")
        administer(served, 1, ac.BustTrade, 1)
        await me.expect("39=4")
        responses = await ask_and_cancel(me, "C1", 2)
        administer(served, 2, ac.SetRules, RULES_BUSTED_STATUS)
        responses += await ask_and_cancel(me, "C2", 4)
        me.line.drop()
        again = await Trader.log_on(served, version, number=me.line.next_number)
        again.send("35=2|7=1|16=0", "35=1|112=end")
        await served.until(lambda: again.line.messages[-1].get(b"112") == b"end")
        resent = [told(one) for one in again.line.messages if one[b"35"] in {b"8", b"9"}]
        assert resent[-4:] == [*map(told, responses)]

    play(scenario, FIX)


def test_yesterdays_orders_keep_their_amounts_when_the_decimal_places_change():
    async def scenario(served):
        me, other = await Trader.log_on(served), await logged_on(served, "u2")
        me.send(new_order("X", 100))
        await me.expect("150=0")
        other.enter(1, qty=100, _54="2")
        await me.expect("39=2")
        await me.enter_bracket()
        end_day(served)
        await me.expect("11=a1 151=0", "11=a2 151=0", "11=a3 151=0")
        me = await next_day(served, me, LAST_DATE)
        administer(served, 3, ac.SetPhase, 1, Phase.HALTED)
        administer(served, 4, ac.SetScales, 1, 3, 1)
        administer(served, 5, ac.SetScales, 1, 2, 2)
        administer(served, 6, ac.SetPhase, 1, Phase.CONTINUOUS)
        assert served.venue.engine.directory().instruments[0].quantity_scale == 2
        filled = "11=X 39=2 38=100 44=99 14=100 6=99"
        me.send("35=H|11=X|55=OAK|54=1")
        await me.expect(f"150=I {filled}")
        me.send(new_order("X", 100, header="97=Y|"))
        await me.expect(f"103=6 {filled}")
        me.send(BRACKET.replace("35=E|", "35=E|97=Y|"))
        await me.expect("11=a1 103=6 39=C", "11=a2 103=6", "11=a3 103=6")
        me.send(new_order("X", 7), "35=H|11=X|55=OAK|54=1")
        await me.expect("150=0 38=7 44=99", "150=I 38=7 44=99")

    play(scenario, FIX)


def test_orders_replaces_and_lists_do_not_outlast_their_expire_date():
    async def scenario(served):
        me = await Trader.log_on(served)
        for name in "XYZ":  # The compiled reader learns both shapes from the first messages.
            me.send(new_order(name, 1, f"{LIMIT}|{DATED}"))
            await me.expect(f"150=0 {EXPIRE_TIME}")
            me.send(new_order(f"{name}1", 1, f"{LIMIT}|59=1"))
            me.send(f"35=G|11={name}2|41={name}1|21=1|38=1|{LIMIT}|{DATED}|{TIME}")
            await me.expect("150=0", f"150=5 {EXPIRE_TIME}")
        me.send(new_order("both", 1, f"{LIMIT}|{DATED}|126=20261005-12:00:00"))
        me.send(new_order("timed", 7, f"{LIMIT}|59=6|{EXPIRE_TIME}"))
        me.send(new_order("later", 8, f"{LIMIT}|59=6|432={LAST_DATE + 1}"))
        await me.expect(*["150=0"] * 3)
        await me.enter_bracket(order_list(*map(dated, (ENTRY, PROFIT, STOP))))
        end_day(served)
        await me.expect()
        administer(served, 2, ac.StartDay, LAST_DATE + 1, 0)
        engine = served.venue.engine
        sessions = engine.directory().sessions
        left = [
            one.leaves_qty for each in sessions for one in engine.session_orders(each.session_id)
        ]
        assert sorted(left) == [7, 8]

    play(scenario, FIX)


def test_an_expire_date_before_the_trading_date_is_rejected():
    async def scenario(served):
        me = await Trader.log_on(served)
        end_day(served)
        me = await next_day(served, me, LAST_DATE + 1)
        me.send(new_order("X", 1, f"{LIMIT}|{DATED}"))
        await me.expect("150=8 58=BAD_EXPIRE_TIME")
        me.send(order_list(dated(ENTRY), PROFIT))
        await me.expect("150=8 58=BAD_EXPIRE_TIME", "11=a2 150=8")

    play(scenario, FIX)
