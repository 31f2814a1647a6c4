"""The tighter of a risk officer's value and the default applies, in both engines."""

import pytest

from oms.messages import admin_commands as ac
from oms.messages.enums import DayLimit, RiskField, RiskScope
from oms.testvenue import reset
from tests.unit._core.test_acts import ADMIN, FOREIGN, OFFICER, OWN, SECOND, Both, rate
from tests.unit._core.venue import FREE

FALLING = (50, 40, 20, 10)
# Each limit has its bit, and four values from the loosest to the tightest.
LIMITS = {
    "max_order_qty": (RiskField.MAX_ORDER_QTY, FALLING),
    "max_order_value": (RiskField.MAX_ORDER_VALUE, FALLING),
    "long_limit": (RiskField.LONG_LIMIT, FALLING),
    "short_limit": (RiskField.SHORT_LIMIT, (50, 40, 20, 0)),
    "order_rate": (RiskField.ORDER_RATE, FALLING),
    "duplicate_window_ns": (RiskField.DUPLICATES, (0, 10, 20, 40)),
    "max_open_orders": (RiskField.OPEN_ORDERS, (0, 40, 20, 10)),
    "max_exposure": (RiskField.EXPOSURE, FALLING),
    "short_sale": (RiskField.SHORT_SALE, (0, 0, 1, 1)),
    "max_day_loss": (DayLimit.LOSS, FALLING),
    "max_day_value": (DayLimit.VALUE, (0, 40, 20, 10)),
    "max_day_fills": (DayLimit.FILLS, FALLING),
}


def change(both, user, account, name, value=None):
    """Set a limit, or return it to the default."""
    bit = LIMITS[name][0]
    masks, values = ((0, bit), {}) if value is None else ((bit, 0), {name: value})
    if "order_rate" in values:
        values["rate_window_ns"] = SECOND
    if isinstance(bit, DayLimit):
        command = ac.SetDayLimits(*FREE, account, *masks, **values)
    else:
        command = ac.SetRisk(*FREE, RiskScope.ACCOUNT, account, *masks, **values)
    assert both.act(user, command).reason == 0


def limit(both, account, name):
    view, other = (engine.account(account) for engine in both.engines)
    assert view == other
    (part,) = (one for one in (view, view.limits, view.day_limits) if hasattr(one, name))
    return getattr(part, name)


@pytest.mark.parametrize("rule_version", [9, 10])
@pytest.mark.parametrize("name", LIMITS)
def test_the_tighter_value_applies_until_an_administrator_changes_it(name, rule_version):
    both = Both(rule_version)
    loosest, loose, officers, tightest = LIMITS[name][1]
    change(both, ADMIN, 0, name, loosest)
    for account in (OWN, FOREIGN):
        change(both, ADMIN, account, name)
    change(both, OFFICER, OWN, name, officers)
    if rule_version == 9:
        both.as_owner(ac.SetRules, 10)
    for other in LIMITS.keys() - {name}:
        change(both, ADMIN, OWN, other)
    for default, expected in ((loose, officers), (tightest, tightest), (loosest, officers)):
        change(both, ADMIN, 0, name, default)
        both.restart()
        assert (limit(both, OWN, name), limit(both, FOREIGN, name)) == (expected, default)
    change(both, ADMIN, OWN, name)
    change(both, ADMIN, 0, name, loose)
    assert limit(both, OWN, name) == loose


def test_two_rates_combine_to_one_that_neither_exceeds():
    both = Both(10)
    assert both.act(OFFICER, rate(10, reserve=1)).reason == 0
    default = {"order_rate": 20, "cancel_reserve": 15, "rate_window_ns": 2 * SECOND}
    both.as_owner(ac.SetRisk, RiskScope.ACCOUNT, 0, RiskField.ORDER_RATE, **default)
    assert [limit(both, OWN, name) for name in default] == [10, 5, 2 * SECOND]


@pytest.mark.parametrize("rule_version", [9, 10])
@pytest.mark.parametrize("name", ["max_open_orders", "max_day_loss"])
def test_a_reset_removes_an_officers_limit(name, rule_version):
    both = Both(rule_version)
    change(both, OFFICER, OWN, name, 5)
    engine = both.engines[0]
    for command in reset.differences(
        reset.Beginning([]), engine.directory(), [engine.account(OWN)]
    ):
        assert both.act(ADMIN, command).reason == 0
    assert limit(both, OWN, name) == 0
