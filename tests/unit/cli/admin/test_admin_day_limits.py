"""An operator sets daily limits, and sees their usage and trips."""

import json

import pytest

from oms.errors import QuorateError
from oms.lab import Market
from oms.messages.enums import DayLimit
from tests.support.older_rules import begin_with_rules

CONFIG = {
    "participants": ["P"],
    "instruments": [{"symbol": "OAK", "reference_price": "10.00"}],
    "accounts": [
        {"firm": "GST", "participant": "P", "cash": "9000", "max_day_loss": "12.50"},
        {"firm": "B", "participant": "P", "cash": "9000", "all_shares": 900, "max_day_fills": 0},
    ],
    "users": [
        {"name": "GUEST", "participant": "P", "password": "X", "accounts": ["GST"]},
        {"name": "BOB", "participant": "P", "password": "X", "accounts": ["B"]},
    ],
    "risk": {"accounts": {"max_day_fills": 2}},
}


def limits(market, firm="GST"):
    day = market.account(firm).day_limits
    return day.max_day_loss, day.max_day_value, day.max_day_fills, day.own


def shown(market, *words):
    return [" ".join(line.split()) for line in market.admin("show", *words).splitlines()]


def buy(market, times):
    market.client("BOB").enter("OAK", "SELL", 100, "10.00").outcome(timeout=1)
    client = market.client()
    return [client.enter("OAK", "BUY", 10, "10.00").wait(timeout=1).name for _ in range(times)]


def test_the_configuration_sets_defaults_own_limits_and_exemptions():
    market = Market(CONFIG)
    assert limits(market) == (125_000, 0, 2, DayLimit.LOSS)
    assert limits(market, "B") == (0, 0, 0, DayLimit.FILLS)


@pytest.mark.parametrize("text", ["-1", "many", ""])
def test_an_invalid_limit_in_the_configuration_names_its_key(text):
    accounts = [CONFIG["accounts"][0] | {"max_day_value": text}, CONFIG["accounts"][1]]
    with pytest.raises(QuorateError, match="account GST, max_day_value"):
        Market(CONFIG | {"accounts": accounts})


def test_omitted_limits_keep_their_values_and_others_follow_the_defaults():
    market = Market(CONFIG)
    market.admin("set-risk", "--account", "GST", "--max-day-value", "500", "--max-open-orders", 3)
    assert limits(market) == (125_000, 5_000_000, 2, DayLimit.LOSS | DayLimit.VALUE)
    assert market.account().limits.max_open_orders == 3
    market.admin("set-risk", "--account", "default", "--max-day-loss", "7")
    assert (limits(market)[0], limits(market, "B")[0]) == (125_000, 70_000)
    market.admin("set-risk", "--account", "GST", "--follow", "max-day-loss,max-day-value")
    assert limits(market) == (70_000, 0, 2, 0)


def test_usage_and_trip_are_shown_with_their_figures():
    market = Market(CONFIG)
    assert buy(market, 3) == ["FILLED", "FILLED", "REJECTED"]
    account = shown(market, "account", "GST")
    assert "daily fills 2 (2 used) default" in account
    assert account[-1] == "tripped to close-only by a daily limit: fills 2, limit 2"
    risk = shown(market, "risk")
    assert "all accounts daily fills 2" in risk
    assert "account GST close-only daily loss 12.50 (0.00 used) own" in risk
    assert "account B accepted daily fills none own" in risk
    assert risk[-1] == "GST is tripped to close-only by a daily limit: fills 2, limit 2"
    first = json.loads(market.admin("show", "risk", "--json"))["account_limits"][0]
    assert (first["day_limits"]["tripped_by"], first["day_limits"]["day_fills"]) == (4, 2)


def test_a_raised_limit_leaves_the_trip_until_it_is_cleared():
    market = Market(CONFIG)
    buy(market, 2)
    printed = market.admin("set-risk", "--account", "GST", "--max-day-fills", 9)
    assert "account GST is tripped" in printed
    assert "oms admin unkill account GST" in printed
    market.admin("unkill", "account", "GST")
    assert buy(market, 2) == ["FILLED", "FILLED"]


def test_show_risk_has_the_other_limits_of_each_account():
    market = Market(CONFIG)
    market.admin("set-risk", "--account", "B", "--max-exposure", "50", "--long-limit", 77)
    market.admin("kill", "account", "B")
    market.admin("restrict", "OAK", "--account", "B", "--no-buy")
    risk = shown(market, "risk")
    assert "account B rejected exposure 50.00 own" in risk
    assert "B 1,000,000,000.00 1,000,000 77 0" in risk
    assert "OAK accepted no-buy for B" in risk


@pytest.mark.parametrize(
    ("words", "message"),
    [
        ("--user GUEST --max-day-fills 1", "daily limits require --account"),
        ("--account GST --max-day-loss=-1", "--max-day-loss: -1 is negative"),
        ("--account GST --max-day-fills 1 --follow max-day-fills", "--follow cannot be used"),
        ("--account default --follow max-day-fills", "--follow cannot be used"),
    ],
)
def test_an_invalid_command_changes_none_of_its_limits(words, message):
    market = Market(CONFIG)
    before = market.digest()
    with pytest.raises(QuorateError, match=message):
        market.admin("set-risk", "--max-open-orders", 1, *words.split())
    assert market.digest() == before


def test_an_older_rule_version_is_reported_before_anything_is_sent(monkeypatch):
    begin_with_rules(monkeypatch, 8)
    market = Market(
        CONFIG | {"risk": {}, "users": [], "accounts": [{"firm": "GST", "participant": "P"}]}
    )
    before = market.digest()
    with pytest.raises(QuorateError, match="requires rule version 9, but the venue has version 8"):
        market.admin("set-risk", "--account", "GST", "--max-day-fills", 1, "--order-rate", 5)
    assert market.digest() == before
    market.admin("set-risk", "--account", "GST", "--order-rate", 5)
    assert market.account().limits.order_rate == 5


def test_on_the_first_day_a_loss_from_the_close_is_measured_from_the_reference_price():
    defaults = {"max_day_loss": "50", "day_loss_from_close": True}
    market = Market(CONFIG | {"risk": {"accounts": defaults}})
    market.client().enter("OAK", "BUY", 500, "9.90").outcome(timeout=1)
    market.client("BOB").enter("OAK", "SELL", 500, "9.90").wait(timeout=1)
    lines = shown(market, "account", "B")
    assert "daily loss 50.00 (50.00 used) default" in lines
    assert "daily loss from previous close default" in lines
    assert market.account("B").day_limits.tripped_by == DayLimit.LOSS
    market.admin("set-risk", "--account", "B", "--day-loss-from-cost")
    assert "daily loss from cost own" in shown(market, "account", "B")
    market.admin("set-risk", "--account", "B", "--follow", "day-loss-from-close")
    assert market.account("B").day_limits.day_loss_from_close


def test_a_loss_from_the_close_requires_rule_version_10(monkeypatch):
    begin_with_rules(monkeypatch, 9)
    with pytest.raises(QuorateError, match="requires rule version 10"):
        Market(CONFIG).admin("set-risk", "--account", "B", "--day-loss-from-close")
