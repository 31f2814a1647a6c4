"""Administrators set `short_collateral`, and see the accounts and auctions that need a decision."""

import pytest
from msgspec.structs import replace

from oms.admin import AdminRejected
from oms.admin.defined.limits import SetRisk
from oms.admin.defined.members import AddAccount
from oms.admin.operation import Facts
from oms.admin.samples import demo_config
from oms.admin.short_sales import configured_collateral_note
from oms.cli.admin.risk_tables import risk_tables
from oms.cli.cluster.auctions import repeating_auctions
from oms.errors import CommandRejected
from tests.unit.admin.import_venue import ImportVenue, quick_hashes  # noqa: F401
from tests.unit.admin.test_corporate_actions import SYMBOL, Desk

NOTE = "without short collateral"


def short_100_with_no_buying_power():
    desk = Desk()
    desk.admin.set_risk(account="ME", short_collateral=True)
    desk.admin.deposit("ME", "-995000")
    desk.sell_short(100)
    return desk


def overdrawn(result):
    return [note for note in result.notes if "buying power" in note]


def test_the_proceeds_are_not_available():
    desk = short_100_with_no_buying_power()
    account = desk.me.account()
    assert (account.cash, account.available_cash) == (10_000, 0)
    with pytest.raises(AdminRejected, match=r"0\.00 USD available, after 10,000\.00 of collateral"):
        desk.admin.deposit("ME", "-1")


def test_an_ouch_rejection_has_the_required_and_the_available_amount():
    desk = short_100_with_no_buying_power()
    desk.halt()
    desk.admin.dividend(SYMBOL, "2", key=1)
    desk.admin.set_phase(SYMBOL, "CONTINUOUS")
    order = desk.enter(desk.me, "SELL_SHORT", 1, "50.00")
    assert order.why == "INSUFFICIENT_CASH: insufficient cash: 50.00 required, -200.00 available"


def test_open_orders_and_older_rules_prevent_the_setting():
    desk = Desk()
    desk.enter(desk.me, "BUY", 1, "49.00")
    for account in ("ME", "default"):
        with pytest.raises(AdminRejected, match="has open orders; cancel"):
            desk.admin.set_risk(account=account, short_collateral=False)
    facts = Facts(replace(desk.admin.directory(), rule_version=11))
    for operation in (
        SetRisk(account="ME", short_collateral=True),
        SetRisk(account="ME", follow="short-collateral"),
        AddAccount(account="NEW", participant="ME", short_collateral=True),
    ):
        with pytest.raises(CommandRejected, match="requires rule version 12"):
            operation.plan(facts)


@pytest.mark.parametrize("is_on", [False, True])
def test_a_short_limit_without_collateral_gets_a_note(is_on):
    admin = ImportVenue().admin
    admin.set_risk(account="default", short_collateral=is_on)
    for result in (
        admin.add_trader("NEW", short_limit=5),
        admin.set_limits("NEW", short_limit=6),
        admin.set_risk(account="NEW", short_limit=7),
        admin.set_risk(account="default", short_limit=8),
    ):
        assert (NOTE in str(result.notes)) != is_on
    assert NOTE not in str(admin.set_limits("NEW", short_limit=0).notes)


def test_an_import_has_the_column(tmp_path):
    venue = ImportVenue()
    lines = venue.run(tmp_path, "name,short_limit,short_collateral\nAA,5,yes\nBB,5,no\nCC,5,\n")
    settings = [venue.admin.account(name).limits.short_collateral for name in ("AA", "BB", "CC")]
    assert settings == [True, False, True]
    assert str(lines).count(NOTE) == 1


def test_a_dividend_and_a_delisting_name_the_overdrawn_account():
    desk = short_100_with_no_buying_power()
    desk.halt()
    text = "account ME is overdrawn: its buying power is {} USD"
    assert overdrawn(desk.admin.dividend(SYMBOL, "2", key=1)) == [text.format("-200.00")]
    accounts = [desk.admin.account(name) for name in ("ME", "BANK")]
    columns = risk_tables(desk.admin.directory(), accounts)[-1].columns
    assert [list(map(str, one.cells)) for one in columns] == [["ME"], ["-200.00 USD"]]
    assert overdrawn(desk.admin.delist(SYMBOL, price="101", key=2)) == [text.format("-300.00")]


def test_a_bust_names_an_overdrawn_account_without_the_setting():
    desk = Desk()
    desk.admin.set_risk(account="ME", short_collateral=False)
    desk.sell_short(100)
    desk.sell_short(100)
    desk.admin.deposit("ME", "-1005000")
    assert overdrawn(desk.admin.bust(1)) == []
    (note,) = overdrawn(desk.admin.bust(2))
    assert note == "account ME is overdrawn: its buying power is -5,000.00 USD"


def test_a_repeating_auction_is_found_until_the_band_is_widened():
    desk = Desk()

    def found():
        session = desk.admin._host.session()
        return [one.subject for one in repeating_auctions(session, desk.admin.directory())]

    desk.admin.set_bands(SYMBOL, static=100)
    desk.enter(desk.bank, "SELL", 10, "60.00")
    desk.enter(desk.me, "BUY", 500, "60.00")
    for _ in range(3):
        assert found() == []
        for _ in range(100):  # These spread the phases over several pages of market data.
            desk.enter(desk.bank, "SELL", 1, "60.00")
        desk.admin.set_phase(SYMBOL, "CONTINUOUS")
    assert found() == [f"instrument {SYMBOL}"]
    desk.admin.set_bands(SYMBOL, static=3_000)
    desk.admin.set_phase(SYMBOL, "CONTINUOUS")
    assert found() == []


@pytest.mark.parametrize(("default", "named"), [(False, "A, B"), (True, "B")])
def test_a_configuration_names_its_short_limits_without_collateral(default, named):
    config = demo_config(1)
    terms = ("A", 5, None), ("B", 5, False), ("C", 5, True), ("D", 0, False)
    accounts = [
        replace(config.accounts[0], firm=firm, short_limit=limit, short_collateral=setting)
        for firm, limit, setting in terms
    ]
    risk = replace(config.risk, accounts=replace(config.risk.accounts, short_collateral=default))
    note = configured_collateral_note(replace(config, accounts=accounts, risk=risk))
    assert note.startswith(f"{named}: {NOTE}")
    assert not configured_collateral_note(replace(config, accounts=accounts[2:], risk=risk))
