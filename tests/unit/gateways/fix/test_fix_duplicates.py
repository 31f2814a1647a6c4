"""A duplicate ClOrdID is rejected with the state of the order that has the ID.

The expected values are those of the FIX order state change matrices F.1.a and F.1.b, which are D22
and D31 in FIX 4.2.
"""

import pytest

from oms.messages import admin_commands as ac
from oms.messages.enums import Entitlement
from tests.support.older_rules import begin_with_rules
from tests.unit.gateways.fix.test_fix_copies import reader_and_trader, told
from tests.unit.gateways.fix.test_fix_lists import (
    ANN,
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
from tests.unit.gateways.fix.test_fix_orders import check, logged_on
from tests.unit.gateways.fix.test_fix_wording import reports
from tests.unit.gateways.fix_line import FIX
from tests.unit.gateways.served_venue import play

DUPLICATE = "35=8 150=8 103=6 58=CLIENT_ORDER_ID_USED"
OF_THE_REQUEST = f"{DUPLICATE} 39=8 37=NONE 38=20000 14=0 151=0"


def new_order(name, qty, terms="55=OAK|54=1|40=2|44=99", header=""):
    return f"35=D|{header}11={name}|21=1|38={qty}|{terms}|{TIME}"


def cancel(name, original):
    return f"35=F|11={name}|41={original}|55=OAK|54=1|{TIME}"


def replace(name, original, qty):
    return f"35=G|11={name}|41={original}|21=1|55=OAK|54=1|38={qty}|40=2|44=98|{TIME}"


async def check_resend_after_a_failover(served, me, version):
    first = reports(me.line, 0)
    served.venue.elect("n2")
    later = await Trader.log_on(served, version, number=me.line.next_number)
    later.send("35=2|7=1|16=0")
    await served.until(lambda: len(reports(later.line, 0)) == len(first))
    assert reports(later.line, 0) == first


@VERSIONS
def test_a_duplicate_of_a_partly_filled_order_follows_matrix_f_1_a(version):
    async def scenario(served):
        me, other = await Trader.log_on(served, version), await logged_on(served, "u2")
        me.send(new_order("X", 10000))
        (new,) = await me.expect("150=0 39=0")
        other.enter(1, qty=1000, _54="2")
        await me.expect("39=1 38=10000 14=1000 151=9000")
        me.send(new_order("X", 10000))
        (report,) = await me.expect(f"{DUPLICATE} 11=X 39=1 38=10000 14=1000 151=9000 6=99")
        assert report[b"37"] == new[b"37"]
        assert report[b"17"] not in {b"0", new[b"17"]}
        assert report.get(b"20") == (b"0" if version == b"FIX.4.2" else None)

        other.enter(2, qty=9000, _54="2")
        await me.expect("11=X 39=2 14=10000")
        me.send(new_order("X", 20000))
        await me.expect(f"{DUPLICATE} 39=2 38=10000 14=10000 151=0")
        await check_resend_after_a_failover(served, me, version)

    play(scenario, FIX)


@VERSIONS
def test_poss_resend_and_a_duplicate_follow_matrix_f_1_b(version):
    status = "150=0 20=3" if version == b"FIX.4.2" else "150=I"

    async def scenario(served):
        me = await Trader.log_on(served, version)
        me.send(
            new_order("X", 10000),
            new_order("X", 10000, header="97=Y|"),
            new_order("X", 20000),
            new_order("X", 20000, header="97=Y|"),
            new_order("Y", 15000, header="97=Y|"),
        )
        first = "11=X 39=0 38=10000 14=0 151=10000"
        await me.expect(
            f"150=0 {first}",
            f"{status} {first}",
            f"{DUPLICATE} {first}",
            f"{DUPLICATE} {first}",
            "11=Y 150=0 39=0 38=15000 14=0 151=15000",
        )
        assert served.venue.engine.open_orders == 2

    play(scenario, FIX)


@pytest.mark.parametrize(
    "terms",
    [f"1=A2|55=ELM|54=2|40=4|44=49|99=49.5|59=1|{ANN}", "1=NOBODY|55=NOSUCH|54=2|40=2|44=0.00001"],
)
def test_the_terms_are_those_of_the_first_order(terms):
    async def scenario(served):
        me = await Trader.log_on(served)
        me.send(new_order("X", 100, "1=A1|55=OAK|54=1|40=2|44=99|111=10"), new_order("X", 7, terms))
        first = "1=A1 55=OAK 54=1 38=100 40=2 44=99 59=0 111=10"
        _, report = await me.expect(first, f"{DUPLICATE} 39=0 {first}")
        assert b"99" not in report
        assert report.get(b"448") == (b"ANN" if ANN in terms else None)

    play(scenario, FIX)


def test_each_id_of_a_chain_has_the_latest_state_of_its_order():
    async def scenario(served):
        me = await Trader.log_on(served)
        me.send(new_order("X", 100), replace("Y", "X", 80), new_order("X", 5), new_order("Y", 5))
        replaced = f"{DUPLICATE} 39=0 38=80 151=80 44=98"
        await me.expect("150=0", "150=5", f"11=X {replaced}", f"11=Y {replaced}")
        me.send(cancel("Z", "Y"), *(new_order(name, 5) for name in "XYZ"))
        await me.expect("150=4", *(f"{DUPLICATE} 11={name} 39=4 38=80 151=0" for name in "XYZ"))

    play(scenario, FIX)


def test_a_filled_order_whose_trade_was_busted_is_reported_as_canceled():
    async def scenario(served):
        me, other = await Trader.log_on(served), await logged_on(served, "u2")
        me.send(new_order("X", 100))
        await me.expect("150=0")
        other.enter(1, qty=100, _54="2")
        await me.expect("39=2")
        administer(served, 1, ac.BustTrade, 1)
        await me.expect("150=H 39=4")
        me.send(new_order("X", 5))
        await me.expect(f"{DUPLICATE} 39=4 38=100 14=0 151=0")

    play(scenario, FIX)


@VERSIONS
def test_a_rejected_cancel_or_replace_has_the_status_of_its_own_order(version):
    rejected = f"35=9 11=X 41=Y 102={2 if version == b'FIX.4.2' else 6}"

    async def scenario(served):
        me, other = await Trader.log_on(served, version), await logged_on(served, "u2")
        me.send(new_order("Y", 100), new_order("X", 100))
        new, _ = await me.expect("150=0", "150=0")
        other.enter(1, qty=10, _54="2")
        await me.expect("11=Y 39=1")
        me.send(cancel("X", "Y"), replace("X", "Y", 80), cancel("X", "X"))
        order = f"39=1 37={new[b'37'].decode()}"
        await me.expect(
            f"{rejected} 434=1 {order}", f"{rejected} 434=2 {order}", "35=9 11=X 41=X 39=0"
        )

    play(scenario, FIX)


@VERSIONS
def test_each_order_of_a_duplicate_list_has_its_own_state(version):
    dormant = None if version == b"FIX.4.2" else b"N"

    async def scenario(served):
        me = await Trader.log_on(served, version)
        await me.enter_bracket()
        me.send(BRACKET, new_order("a3", 5))
        stop = "11=a3 40=3 99=97 54=2"
        found = await me.expect(
            *(f"{DUPLICATE} 66=L 39=0 151=100 {one}" for one in ("11=a1", "11=a2 44=101", stop)),
            f"{DUPLICATE} 39=0 151=100 {stop}",
        )
        assert [one.get(b"636") for one in found] == [None, dormant, dormant, dormant]

        # This list is rejected because it has the ID b1 twice, before any ID is looked up.
        twice = order_list(ENTRY, PROFIT, STOP, list_id="M", prefix="b")
        me.send(twice.replace("11=b2", "11=b1").replace("11=b3", "11=a3"))
        await me.expect("11=b1 39=8", "11=b1 39=8 103=6", f"{DUPLICATE} 66=M 39=0 {stop}")
        me.send(f"35=K|66=L|{TIME}")
        await me.expect(*["150=4 66=L"] * 3)
        await check_resend_after_a_failover(served, me, version)

    play(scenario, FIX)


def test_the_id_of_a_rejected_order_identifies_no_order():
    async def scenario(served):
        me = await Trader.log_on(served)
        me.send(new_order("X", 0), new_order("X", 20000))
        await me.expect("150=8 103=13", OF_THE_REQUEST)

    play(scenario, FIX)


def test_an_order_is_not_revealed_after_the_permission_is_revoked():
    async def scenario(served):
        me = await Trader.log_on(served)
        me.send(new_order("X", 100, "1=A2|55=ELM|54=1|40=2|44=49"))
        await me.expect("150=0")
        administer(served, 1, ac.Grant, 2, 2, 0)
        me.send(new_order("X", 20000, "1=A1|55=OAK|54=1|40=2|44=99"))
        await served.until(lambda: me.line.messages[-1].get(b"150") == b"8")
        check(me.line.messages[-1], f"{OF_THE_REQUEST} 1=A1 55=OAK")

    play(scenario, FIX)


def test_a_copy_has_the_first_order_only_within_one_account():
    async def scenario(served):
        reader, line = await reader_and_trader(served)
        served.venue.apply([ac.Grant(1, 1, 2, 1 << 62, 3, 1, Entitlement.ENTER)])
        me = Trader(served, line)
        in_a1, in_a2 = (f"1={name}|55=OAK|54=1|40=2|44=99" for name in ("A1", "A2"))
        me.send(new_order("X", 100, in_a2), new_order("X", 5, in_a2))
        _, same = await me.expect("150=0", f"{DUPLICATE} 39=0 1=A2 38=100")
        me.send(new_order("X", 20000, in_a1))
        await me.expect(f"{DUPLICATE} 39=0 1=A2 38=100")
        await served.until(lambda: len(reader.of_type(b"8")) == 3)
        _, copy, of_other_account = reader.of_type(b"8")
        assert told(copy) == told(same) | {b"797": b"Y", b"115": b"U2"}
        check(of_other_account, f"{OF_THE_REQUEST} 1=A1")

    play(scenario, FIX)


def test_a_rejection_from_before_the_upgrade_is_resent_unchanged(monkeypatch):
    begin_with_rules(monkeypatch, 10)

    async def scenario(served):
        me = await Trader.log_on(served)
        me.send(new_order("X", 10000), new_order("X", 20000))
        await me.expect("150=0", OF_THE_REQUEST)
        administer(served, 1, ac.SetRules, 11)
        me.send(new_order("X", 20000))
        await me.expect(f"{DUPLICATE} 39=0 38=10000 151=10000")
        await check_resend_after_a_failover(served, me, b"FIX.4.4")

    play(scenario, FIX)
