"""An omitted argument does not end a protection with the day unnoticed."""

import pytest

from oms.client import Terms
from tests.support.ouch_desk import quoted_market

WEEK_S = 604_800


@pytest.mark.parametrize("is_restarted", [False, True])
@pytest.mark.parametrize("before_s", [WEEK_S, 0])
def test_the_replace_of_a_stop(is_restarted, before_s):
    market = quoted_market()
    client = market.client("A")
    client.enter("AA", "SELL", 10, None, terms=Terms(stop_price="9.50", lives_s=before_s)).outcome(
        1
    )
    if is_restarted:
        client.close()
        client = market.client("A", from_seq=0)
    (stop,) = client.open_orders()
    if before_s:
        with pytest.raises(ValueError, match="the terms lack the lives_s"):
            client.replace(stop, 10, None, terms=Terms(stop_price="9.60"))
    moved = client.replace(stop, 20, None)
    moved.outcome(1)
    market.admin("day", "end")
    client.settle()
    assert moved.is_open == bool(before_s)


def test_the_legs_of_a_bracket_protect_its_position_overnight():
    market = quoted_market()
    client = market.client("A")
    link = client.bracket("AA", "BUY", 10, None, take_profit="11.00", stop_loss="9.00")
    assert link.entry.wait(1).name == "FILLED"
    market.admin("day", "end")
    client.settle()
    assert [leg.leaves_qty for leg in link.legs] == [10, 10]
