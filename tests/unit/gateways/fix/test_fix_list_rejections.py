"""An OrderCancelReject has the ListID of its order, although the request does not state it."""

import pytest

from oms.messages.rule_versions import RULES_REQUIRED_FIELDS
from tests.support.older_rules import begin_with_rules
from tests.unit.gateways.fix.test_fix_duplicates import cancel, new_order, replace
from tests.unit.gateways.fix.test_fix_lists import ENTRY, PROFIT, STOP, Trader, order_list
from tests.unit.gateways.fix.test_fix_wording import reports
from tests.unit.gateways.fix_line import FIX
from tests.unit.gateways.served_venue import ServedVenue, play


@pytest.mark.parametrize("list_id", ["L", "L" * 64])
def test_rejections_for_open_and_finished_orders_are_resent_with_the_list_id(list_id: str) -> None:
    async def scenario(served: ServedVenue) -> None:
        me = await Trader.log_on(served)
        me.send(order_list(ENTRY, PROFIT, STOP, list_id=list_id), new_order("X", 10))
        await me.expect(*["150=0"] * 4)
        of_open = f"35=9 37=1 39=0 66={list_id}"
        noted = replace("R2", "a1", 0)
        me.send(replace("R1", "a1", 50).replace("44=98", "44=98.001"), cancel("C1", "R1"), noted)
        *_, first = await me.expect(f"{of_open} 41=a1", f"{of_open} 41=R1", of_open)
        assert first[b"58"] == b"BAD_QUANTITY: OrderQty (38) must be greater than 0"
        me.send(noted.replace("11=", "97=Y|11=", 1))
        (again,) = await me.expect(f"{of_open} 41=a1 434=2")
        assert again[b"58"] == first[b"58"]
        me.send(cancel("C2", "a1"), cancel("C3", "a1"), replace("R3", "X", 0))
        *_, other = await me.expect(*["150=4"] * 3, f"35=9 39=4 66={list_id}", "35=9 41=X")
        assert b"66" not in other

        sent = reports(me.line, 0)
        served.venue.elect("n2")
        later = await Trader.log_on(served, number=me.line.next_number)
        later.send("35=2|7=1|16=0")
        await served.until(lambda: len(reports(later.line, 0)) == len(sent))
        assert reports(later.line, 0) == sent

    play(scenario, FIX)


def test_the_earlier_rule_version_omits_the_list_id(monkeypatch: pytest.MonkeyPatch) -> None:
    begin_with_rules(monkeypatch, RULES_REQUIRED_FIELDS - 1)

    async def scenario(served: ServedVenue) -> None:
        me = await Trader.log_on(served)
        await me.enter_bracket()
        me.send(replace("R", "a1", 0))
        assert b"66" not in (await me.expect("35=9 37=1"))[0]

    play(scenario, FIX)
