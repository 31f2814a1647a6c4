"""The procedures and commands of the pages on administration, logs, reports and configuration.

The tests share one venue and run in this order. Corporate actions have their own file.
"""

import json
import re
import tomllib
from decimal import Decimal
from pathlib import Path

import pytest

from oms.admin.genesis import build_genesis
from oms.admin.trial import try_genesis
from oms.client.blocking import Client
from oms.client.orders import Accepted, OrderRejected
from oms.config import venue_config
from tests.support.operated_venue import ANSWER_S, SYMBOL, operated_venue
from tests.support.procedures import ROOT, all_procedures, in_text

pytestmark = [pytest.mark.integration, pytest.mark.timeout(110)]
PAGES = (
    "logs",
    "reports",
    "reference/report-contents",
    "reference/report-requests",
    "reference/report-database",
    "administration",
    "members",
    "risk",
    "instruments",
    "corporate-actions",
    "reference/admin-operations",
    "trading-days",
    "reference/trading-schedule",
    "configuration",
    "reference/test-venue-reset",
    "reference/timeouts",
    "reference/capacities",
)
TOML_BLOCK = re.compile(r"^ *```toml\n(.+?)^ *```", re.MULTILINE | re.DOTALL)
NAME_ONLY = re.compile(r"oms( [a-z][a-z-]*)+")
NOT_RUN = {  # These would reset the venue, or lack the options or the clock step that they need.
    "oms admin reset",
    "oms admin set-risk",
    "oms cluster accept-time",
    "oms cluster init",
    "oms replay",
    "oms report order",
    "oms why",
}


@pytest.fixture(scope="module")
def venue(tmp_path_factory):
    """One venue for the file. Each procedure leaves it healthy."""
    with operated_venue(tmp_path_factory.mktemp("administration")) as made:
        yield made


def page(name):
    return (ROOT / "docs" / f"{name}.md").read_text(encoding="utf-8")


def new_login(venue, name, account):
    """Add a user, and log in with the generated password."""
    printed = venue.terminal.run(f"oms admin user add {name} --account {account}").stdout
    password = re.search(r"^password (\w+)", printed, re.MULTILINE)
    assert password is not None, printed
    return Client.connect(venue.open().gateway_addresses, name, password[1])


def test_the_log_is_inspected_and_exported(venue, tmp_path):
    exported = tmp_path / "log.jsonl"
    with venue.unchanged():
        venue.terminal.follow("Export the log", {"FILE": str(exported)})
        entries = [json.loads(line) for line in exported.read_text().splitlines()]
        assert entries[0]["log_index"] == 3
        whole = venue.terminal.run("oms log inspect --from 1 --json").stdout.splitlines()
        genesis = next(json.loads(line)["log_index"] for line in whole if '"GENESIS"' in line)
        venue.terminal.run("oms admin unkill venue")  # This puts a login among the last entries.
        venue.terminal.follow("Inspect and verify the log", {"N": str(genesis)})


@pytest.mark.parametrize("title", ["Disable a user", "Use the kill switch"])
def test_a_member_is_stopped_and_can_trade_again(venue, title):
    """Its orders are canceled, and nothing else changes."""
    before = venue.facts()
    assert before.orders
    venue.terminal.follow(title)
    after = venue.facts()
    assert after.orders == []
    assert after.totals == (*before.totals[:2], 0)
    assert after.shares == before.shares
    with venue.unchanged():
        venue.trade_and_cancel()


def test_the_market_is_halted_and_reopened(venue):
    with venue.unchanged():
        venue.terminal.follow("Halt the market")
        for words in ("oms admin cancel", "oms admin cancel --side UP"):
            assert venue.terminal.run(words).returncode == 1


def test_a_share_is_suspended_and_resumed_with_an_auction(venue):
    venue.terminal.follow("Suspend a share")
    assert re.search(
        r"BIRCH .*OPENING_AUCTION", venue.terminal.run("oms admin show directory").stdout
    )
    assert venue.terminal.run("oms admin phase BIRCH CONTINUOUS").returncode == 0


def test_a_position_limit_counts_shares_and_its_rejection_is_found(venue):
    """The account holds 1,000 shares, so the limit of 5,000 permits exactly 4,000 more."""
    assert venue.terminal.run("oms admin cancel --account GST").returncode == 0
    venue.terminal.follow("Set a position limit")
    with venue.client() as client:
        too_large = client.enter(SYMBOL, "BUY", 4_500, venue.low_price, cl_ord_id="BUY-42")
        with pytest.raises(OrderRejected, match="POSITION_LIMIT"):
            too_large.outcome(timeout=ANSWER_S)
        largest = client.enter(SYMBOL, "BUY", 4_000, venue.low_price, tif="IOC")
        assert isinstance(largest.outcome(timeout=ANSWER_S), Accepted)
    venue.terminal.follow("Find out why an order was rejected")
    venue.terminal.follow("Set a rate limit")
    venue.terminal.follow("Set a daily limit")


def test_collateral_is_required_for_short_sales(venue):
    venue.terminal.follow("Allow short sales")
    assert "collateral" in venue.terminal.run("oms admin show account GST").stdout
    assert venue.terminal.run("oms admin limits GST --short-limit 0").returncode == 0


def test_a_member_is_added(venue):
    """A further user of the new account can trade immediately."""
    venue.terminal.follow("Add a member")
    with new_login(venue, "bob", "HRB") as client:
        order = client.enter(SYMBOL, "BUY", 1, venue.low_price)
        assert isinstance(order.outcome(timeout=ANSWER_S), Accepted)
        client.session.cancel(order)
        client.query_account()
    assert "HARBOR" in venue.terminal.run("oms admin show directory").stdout


def test_a_trader_and_a_role_are_added(venue):
    venue.terminal.follow("Add a trader in one step")
    account = json.loads(venue.terminal.run("oms admin show account NORA --json").stdout)
    assert (account["cash"], account["positions"][0]["qty"]) == (1_000_000_000, 500)
    venue.terminal.follow("Give a user a role")
    assert re.search(r"RITA .* venue: read", venue.terminal.run("oms admin show directory").stdout)


def test_traders_are_imported_and_can_trade(venue, monkeypatch):
    listed = all_procedures()["Import traders from a spreadsheet"][0].prints
    monkeypatch.chdir(venue.terminal.run("pwd").stdout.strip())
    Path("traders.csv").write_text("\n".join(listed), encoding="utf-8")
    venue.terminal.follow("Import traders from a spreadsheet")
    name, _, password, _ = Path("passwords.csv").read_text(encoding="utf-8").split()[1].split(",")
    with Client.connect(venue.open().gateway_addresses, name, password) as client:
        order = client.enter(SYMBOL, "BUY", 1, venue.low_price, tif="IOC")
        assert isinstance(order.outcome(timeout=ANSWER_S), Accepted)


def test_one_order_is_canceled(venue):
    assert venue.terminal.run("oms admin cancel --user GUEST").returncode == 0
    with venue.client() as client:
        client.enter(SYMBOL, "BUY", 1, venue.low_price).outcome(timeout=ANSWER_S)
    venue.terminal.follow("Cancel one order")
    assert venue.facts().orders == []


def test_a_trade_is_reported_and_busted(venue, tmp_path):
    """Afterwards, every account has what it had before."""
    before = venue.facts()
    price = str(Decimal(venue.low_price) + 1)
    with venue.client() as client, new_login(venue, "EVA", "M1") as other:
        client.enter(SYMBOL, "BUY", 2, price).outcome(timeout=ANSWER_S)
        other.enter(SYMBOL, "SELL", 2, price).outcome(timeout=ANSWER_S)
    assert venue.facts().accounts != before.accounts
    fills = tmp_path / "fills.json"
    venue.terminal.follow("Run a report", {"FILE": str(fills)})
    assert json.loads(fills.read_text())["price"] == price
    known = venue.terminal.follow("Bust a trade")
    assert venue.facts() == before
    lines = venue.terminal.run("oms log events --user GUEST --fills --json").stdout.splitlines()
    fill, bust = (json.loads(line) for line in lines)
    assert (fill["what"], bust["what"]) == ("executed", "busted")
    for line in (fill, bust):
        assert line["match_id"] == int(known["N"])
        assert (line["quantity"], line["price"]) == ("2", price)
        assert (line["account"], line["symbol"], line["side"]) == ("GST", SYMBOL, "BUY")


def test_the_reports_of_a_day_are_produced(venue, tmp_path):
    statement = tmp_path / "statement.csv"
    venue.terminal.follow("Produce end-of-day reports", {"FILE": str(statement)})
    assert "CLOSING" in statement.read_text()


def test_instruments_are_added_and_changed(venue):
    venue.terminal.follow("Add an instrument")
    venue.terminal.follow("Change the trading parameters of an instrument")
    venue.terminal.follow("Set an ISIN")
    venue.terminal.follow("Allow fractional quantities")
    directory = json.loads(venue.terminal.run("oms admin show directory --json").stdout)
    instruments = {one["symbol"]: one for one in directory["instruments"]}
    assert instruments["YEW"]["reference_price"] == 25_0000
    assert instruments["YEW"]["isin"] == "DE000YEW0000"
    assert instruments["ALDER"]["last_price"] == 100_0000
    assert (instruments["OAK"]["quantity_scale"], instruments["OAK"]["lot_size"]) == (2, 1)


def test_a_day_ends_and_the_next_begins(venue):
    """The previous day is archived, and still forms one log with the new day."""
    before = venue.facts()
    venue.terminal.follow("Start the next trading day", {"DATE": "2030-12-31"})
    after = venue.facts()
    assert (after.totals[:2], after.shares) == (before.totals[:2], before.shares)
    venue.check_files()


def test_every_command_in_the_running_text_succeeds(venue, tmp_path):
    """A command that is only named, without its required arguments, must have a help page."""
    venue.trade()
    assert venue.terminal.run("oms admin cancel --account GST").returncode == 0
    schedule = tmp_path / "week.toml"
    schedule.write_text(TOML_BLOCK.search(page("trading-days"))[1])
    words = {
        "COMMAND": "kill",
        "SESSION": "GUEST",
        "orders USER": "orders GUEST",
        "DATE": "2030-12-31",
        "--out alder": f"--out {tmp_path}/alder",
    }
    commands = dict.fromkeys(command for name in PAGES for command in in_text(page(name), "oms"))
    assert len(commands) > 30
    assert commands.keys() >= NOT_RUN
    for number, command in enumerate(commands):
        file = schedule if "timetable" in command else tmp_path / f"made{number}"
        line = command.replace("FILE", str(file))
        for word, value in words.items():
            line = line.replace(word, value)
        done = venue.terminal.run(f"{line} --help" if command in NOT_RUN else line)
        if done.returncode == 2 and NAME_ONLY.fullmatch(command):
            done = venue.terminal.run(f"{line} --help")
        assert done.returncode == 0, f"$ {line}\n{done.stdout}"


def test_a_drop_copy_session_is_added(venue):
    venue.terminal.follow("Add a drop copy session")
    listed = venue.terminal.run("oms admin show directory").stdout
    assert re.search(r"GUESTDC +GST +reads-copies", listed)


def test_the_engine_accepts_the_example_configuration():
    config = venue_config(tomllib.loads(TOML_BLOCK.search(page("configuration"))[1]))
    try_genesis(build_genesis(config, cluster_id=1, now_ns=10**18))
    assert [user.name for user in config.users] == ["ALICE"]
