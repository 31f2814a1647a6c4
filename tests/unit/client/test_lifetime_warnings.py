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


def test_the_first_bracket_with_the_default_lifetime(caplog):
    client = quoted_market().client("A")
    for options, warnings in (({"legs_live_s": WEEK_S}, 0), ({}, 1), ({}, 1)):
        client.bracket("AA", "BUY", 10, "9.50", stop_loss="9.00", **options).outcome(1)
        assert caplog.text.count("pass legs_live_s") == warnings
