"""The risk verbs of `oms admin`: arguments become one command, and unclear ones are refused."""

from pathlib import Path

import pytest

from oms.cli.admin import limits, risk
from oms.config import SettingsError
from oms.messages import views
from oms.messages.enums import LimitOption, Restriction, RiskField, RiskScope, ShortSale

NOWHERE = Path("/nonexistent")  # nothing is asked of a venue before the arguments are sound


def test_only_what_is_named_is_set() -> None:
    """A limit without an option stays as it is."""
    wanted = limits.RiskLimits(max_open_orders=5, max_exposure="12.5", short_sale=False)
    command = wanted.command(RiskScope.ACCOUNT, 3, is_cancel=True)
    assert (command.scope, command.scope_id) == (RiskScope.ACCOUNT, 3)
    assert command.fields == RiskField.OPEN_ORDERS | RiskField.EXPOSURE | RiskField.SHORT_SALE
    assert (command.max_open_orders, command.max_exposure) == (5, 125_000)
    assert (command.short_sale, command.options) == (
        ShortSale.FORBIDDEN,
        LimitOption.CANCEL_BREACHES,
    )
    assert (command.order_rate, command.rate_window_ns) == (0, 0)


def test_a_rate_comes_with_its_window_and_its_reserve() -> None:
    """A window without a rate would be refused by the venue; no rate is no window."""
    rate = limits.RiskLimits(order_rate=10, cancel_reserve=2, rate_window_ms=500)
    command = rate.command(RiskScope.SESSION, 0, is_cancel=False)
    assert (command.order_rate, command.cancel_reserve) == (10, 2)
    assert command.rate_window_ns == 500_000_000
    none = limits.RiskLimits(order_rate=0, cancel_reserve=2)
    command = none.command(RiskScope.SESSION, 0, is_cancel=False)
    assert command.fields == RiskField.ORDER_RATE
    assert (command.order_rate, command.cancel_reserve, command.rate_window_ns) == (0, 0, 0)


def test_every_limit_can_follow_the_default_by_its_name() -> None:
    """What has no name on the command line could never follow again."""
    assert sum(limits.FIELDS.values()) == sum(RiskField)
    wanted = limits.RiskLimits(follow=",".join(limits.FIELDS))
    command = wanted.command(RiskScope.ACCOUNT, 1, is_cancel=False)
    assert (command.fields, command.defaults) == (0, sum(RiskField))
    with pytest.raises(SettingsError, match="not a valid limit"):
        limits.RiskLimits(follow="exposure").command(RiskScope.ACCOUNT, 1, is_cancel=False)


def test_arguments_that_mean_nothing_are_refused_before_anything_is_sent() -> None:
    """A kill switch without a name must not become the venue's."""
    with pytest.raises(SettingsError, match="name does not match the scope"):
        risk.kill("account", NOWHERE)
    with pytest.raises(SettingsError, match="name does not match the scope"):
        risk.kill("venue", NOWHERE, "NRTH")
    with pytest.raises(SettingsError, match="not a valid scope"):
        risk.unkill("session", NOWHERE, "NRTH")
    with pytest.raises(SettingsError, match="either a restriction or --lift"):
        risk.restrict("ALDER", NOWHERE)
    with pytest.raises(SettingsError, match="exactly one of --account and --user"):
        limits.set_risk(NOWHERE, max_open_orders=1)
    with pytest.raises(SettingsError, match="not a valid self-trade prevention mode"):
        risk.self_trade("NRTH", "all", NOWHERE)


def test_restrictions_are_named_as_they_are_asked_for() -> None:
    """Restrictions are shown by the names that `oms admin restrict` takes."""
    assert risk.restriction_names(sum(Restriction)) == [
        "no-buy",
        "no-sell",
        "no-short",
        "close-only",
    ]
    assert risk.restriction_names(0) == []


def test_limits_say_where_they_come_from() -> None:
    """An operator must see what a change of the default will touch."""
    view = views.LimitsView(
        own=RiskField.EXPOSURE, short_sale=0, max_open_orders=0, max_exposure=10_000,
        duplicate_window_ns=0, order_rate=10, cancel_reserve=2, rate_window_ns=10**9,
    )  # fmt: skip
    assert limits.limits_rows(view) == [
        ("order rate", "10 in 1000 ms, 2 for cancels", "default"),
        ("open orders", "none", "default"),
        ("duplicates", "none", "default"),
        ("exposure", "1.00", "own"),
        ("short sales", "allowed", "default"),
    ]
