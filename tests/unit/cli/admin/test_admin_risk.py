"""The risk verbs of `oms admin`: arguments become one command, and unclear ones are refused."""

import pytest

from oms.admin.defined import controls, limits
from oms.cli.admin.risk_tables import limits_rows
from oms.config import SettingsError
from oms.messages.enums import LimitOption, Restriction, RiskField, RiskScope, ShortSale
from oms.messages.limit_views import LimitsView
from tests.unit.cli.typed import refused


def test_only_what_is_named_is_set() -> None:
    """A limit without an option stays as it is."""
    wanted = limits.SetRisk(max_open_orders=5, max_exposure="12.5", short_sale=False, cancel=True)
    command = wanted.command(RiskScope.ACCOUNT, 3)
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
    rate = limits.SetRisk(order_rate=10, cancel_reserve=2, rate_window_ms=500)
    command = rate.command(RiskScope.SESSION, 0)
    assert (command.order_rate, command.cancel_reserve) == (10, 2)
    assert command.rate_window_ns == 500_000_000
    none = limits.SetRisk(order_rate=0, cancel_reserve=2)
    command = none.command(RiskScope.SESSION, 0)
    assert command.fields == RiskField.ORDER_RATE
    assert (command.order_rate, command.cancel_reserve, command.rate_window_ns) == (0, 0, 0)


def test_every_limit_can_follow_the_default_by_its_name() -> None:
    """What has no name on the command line could never follow again."""
    assert sum(limits.FIELDS.values()) == sum(RiskField)
    wanted = limits.SetRisk(follow=",".join(limits.FIELDS))
    command = wanted.command(RiskScope.ACCOUNT, 1)
    assert (command.fields, command.defaults) == (0, sum(RiskField))
    with pytest.raises(SettingsError, match="not a valid limit"):
        limits.SetRisk(follow="exposure").command(RiskScope.ACCOUNT, 1)


def test_arguments_that_mean_nothing_are_refused_before_anything_is_sent(venue) -> None:
    """A kill switch without a name must not become the venue's."""
    assert "name does not match the scope" in refused("kill", "account")
    assert "name does not match the scope" in refused("kill", "venue", "NRTH")
    assert "not a valid scope" in refused("unkill", "session", "NRTH")
    assert "a restriction or --lift is required" in refused("restrict", "ALDER")
    assert "exactly one of --account and --user" in refused("set-risk", "--max-open-orders", "1")
    assert "not a valid self-trade prevention mode" in refused("self-trade", "GST", "all")
    assert venue.submitted == []


def test_restrictions_are_named_as_they_are_asked_for() -> None:
    """Restrictions are shown by the names that `oms admin restrict` takes."""
    assert controls.restriction_names(sum(Restriction)) == [
        "no-buy",
        "no-sell",
        "no-short",
        "close-only",
    ]
    assert controls.restriction_names(0) == []


def test_limits_say_where_they_come_from() -> None:
    """An operator must see what a change of the default will touch."""
    view = LimitsView(
        own=RiskField.EXPOSURE, short_sale=0, max_open_orders=0, max_exposure=10_000,
        duplicate_window_ns=0, order_rate=10, cancel_reserve=2, rate_window_ns=10**9,
    )  # fmt: skip
    assert limits_rows(view) == [
        ("order rate", "10 in 1000 ms, 2 for cancels", "default"),
        ("open orders", "none", "default"),
        ("duplicates", "none", "default"),
        ("exposure", "1.00", "own"),
        ("short sales", "allowed", "default"),
    ]
