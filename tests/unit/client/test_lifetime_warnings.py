"""The client logs a warning when an omitted argument ends a protection with the day."""

import pytest

from oms.client import Terms
from tests.support.ouch_desk import quoted_market

WEEK_S = 604_800


@pytest.mark.parametrize("is_restarted", [False, True])
@pytest.mark.parametrize(
    ("before_s", "after_s", "warnings"), [(WEEK_S, 0, 1), (WEEK_S, WEEK_S, 0), (0, 0, 0)]
)
def test_the_replace_of_a_stop(caplog, is_restarted, before_s, after_s, warnings):
    market = quoted_market()
    client = market.client("A")
    client.enter("AA", "SELL", 10, None, terms=Terms(stop_price="9.50", lives_s=before_s)).outcome(
        1
    )
    if is_restarted:
        client.close()
        client = market.client("A", from_seq=0)
    (stop,) = client.open_orders()
    moved = client.replace(stop, 10, None, terms=Terms(stop_price="9.60", lives_s=after_s))
    moved.outcome(1)
    assert caplog.text.count("drops its lifetime") == warnings
    market.admin("day", "end")
    client.settle()
    assert moved.is_open == bool(after_s)


def test_the_first_bracket_with_the_default_lifetime(caplog):
    client = quoted_market().client("A")
    for options, warnings in (({"legs_live_s": WEEK_S}, 0), ({}, 1), ({}, 1)):
        client.bracket("AA", "BUY", 10, "9.50", stop_loss="9.00", **options).outcome(1)
        assert caplog.text.count("pass legs_live_s") == warnings
