"""A resent mass cancel or list cancel takes effect once, and a reused ID is not a resend."""

import pytest

from oms.messages.enums import Table
from oms.messages.rule_versions import RULES_CANCEL_KEYS
from oms.reference import engine as reference_engine
from tests.support.older_rules import begin_with_rules
from tests.unit.gateways.fix.test_fix_duplicates import cancel, new_order
from tests.unit.gateways.fix.test_fix_lists import ENTRY, PROFIT, STOP, Trader, order_list
from tests.unit.gateways.fix.test_fix_next_day import LAST_DATE, end_day, next_day
from tests.unit.gateways.fix_line import FIX
from tests.unit.gateways.served_venue import ServedVenue, play

POSS_DUP, POSS_RESEND = "43=Y|122=20260921-14:13:20|", "97=Y|"
MARKS = pytest.mark.parametrize("mark", [POSS_DUP, POSS_RESEND])
REPEATED = b"DUPLICATE_ORDER: this request has already been carried out"
ONE_CANCELED = ("35=r 531=7 533=1", "150=4")


def mass_cancel(header: str = "", *, second: int = 0, scope: str = "530=7") -> str:
    return f"35=q|{header}11=M|{scope}|60=20260921-12:00:0{second}"


def list_cancel(header: str = "", *, second: int = 0) -> str:
    return f"35=K|{header}66=L|60=20260921-12:00:0{second}"


@MARKS
def test_a_mass_cancel_is_only_skipped_if_it_is_marked_and_has_arrived(mark: str) -> None:
    async def scenario(served: ServedVenue) -> None:
        me = await Trader.log_on(served)
        me.send(mass_cancel(), new_order("M", 10), mass_cancel(mark))
        *_, report = await me.expect("35=r 533=0", "150=0 11=M", "35=r 11=M 531=0")
        assert report[b"58"] == REPEATED
        me.send(mass_cancel())
        await me.expect(*ONE_CANCELED)
        # An engine resends the same TransactTime, but an application may stamp a new one.
        other = mass_cancel(mark, second=1).replace("11=M", "11=N" if "97" in mark else "11=M")
        me.send(new_order("X", 10), other)
        await me.expect("150=0", *ONE_CANCELED)
        me.send(new_order("Y", 10), mass_cancel(mark, second=2 * ("97" in mark)), other)
        await me.expect("150=0", "35=r 531=0", "35=r 531=0")

        unknown = "530=1|55=NOSUCH"
        me.send(mass_cancel(scope=unknown), mass_cancel(mark, scope=unknown))
        await me.expect(*["35=r 531=0 532=1"] * 2)

    play(scenario, FIX)


def test_yesterdays_mass_cancel_spares_todays_order() -> None:
    async def scenario(served: ServedVenue) -> None:
        me = await Trader.log_on(served)
        me.send(mass_cancel())
        await me.expect("35=r 533=0")
        end_day(served)
        me = await next_day(served, me, LAST_DATE)
        me.send(mass_cancel(POSS_RESEND))
        assert (await me.expect("35=r 531=0"))[0][b"58"] == REPEATED

    play(scenario, FIX)


@MARKS
def test_a_resent_list_cancel_spares_later_lists_with_its_list_id(mark: str) -> None:
    async def scenario(served: ServedVenue) -> None:
        me = await Trader.log_on(served)
        await me.enter_bracket()
        me.send(list_cancel())
        await me.expect(*["150=4"] * 3)
        me.send(*(order_list(ENTRY, PROFIT, STOP, prefix=prefix) for prefix in "bc"))
        await me.expect(*["150=0"] * 6)
        me.send(list_cancel(mark))
        rejections = await me.expect(*["35=9 66=L 39=0"] * 2)
        assert [one[b"58"] for one in rejections] == [REPEATED] * 2
        me.send(list_cancel(POSS_DUP, second=1))
        await me.expect(*["150=4"] * 6)

    play(scenario, FIX)


def test_a_full_table_blocks_no_cancel(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setitem(reference_engine._DEFAULT_SIZES, Table.CLIENT_ORDER_IDS, 4)

    async def scenario(served: ServedVenue) -> None:
        me = await Trader.log_on(served)
        me.send(new_order("X", 10), new_order("Y", 10), new_order("Z", 10))
        await me.expect("150=0", "150=0", "150=8")
        me.send(cancel("C", "X"), cancel("C", "X").replace("11=", f"{POSS_RESEND}11=", 1))
        await me.expect("150=4", "35=9 37=1 39=4 102=0")
        me.send(mass_cancel(POSS_RESEND))
        await me.expect(*ONE_CANCELED)
        me.send(mass_cancel(POSS_RESEND), mass_cancel())
        await me.expect("35=r 531=0 58=CAPACITY", "35=r 531=7 533=0")

    play(scenario, FIX)


def test_the_earlier_rule_version_cancels_again(monkeypatch: pytest.MonkeyPatch) -> None:
    begin_with_rules(monkeypatch, RULES_CANCEL_KEYS - 1)

    async def scenario(served: ServedVenue) -> None:
        me = await Trader.log_on(served)
        me.send(mass_cancel(), new_order("X", 10), mass_cancel(POSS_RESEND))
        await me.expect("35=r 533=0", "150=0", *ONE_CANCELED)

    play(scenario, FIX)
