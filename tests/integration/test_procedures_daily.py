"""The everyday procedures of docs/operating.md, typed as they stand there."""

import json
import re
import threading
from decimal import Decimal

import pytest

from oms.client.blocking import Client
from oms.client.orders import Accepted
from tests.support.operated_venue import ANSWER_S, SYMBOL, operated_venue

pytestmark = [pytest.mark.before_merge, pytest.mark.integration, pytest.mark.timeout(110)]


@pytest.fixture(scope="module")
def venue(tmp_path_factory):
    """One for the file: each procedure leaves it healthy."""
    with operated_venue(tmp_path_factory.mktemp("daily")) as made:
        yield made


def test_looking_and_reading(venue, tmp_path):
    """Nothing changes by being looked at."""
    with venue.unchanged():
        venue.terminal.follow("See whether it is well")
        exported = tmp_path / "log.jsonl"
        venue.terminal.follow("Read the log", {"FILE": str(exported), "N": "3"})
    assert '"log_index":3' in exported.read_text()


def test_fail_over_on_purpose(venue):
    """The named node leads."""
    for node_id in ("n2", "n1"):
        if venue.leader() != node_id:
            with venue.unchanged():
                venue.terminal.follow("Fail over on purpose", {"n2": node_id})
            assert venue.leader() == node_id


@pytest.mark.timeout(300)
@pytest.mark.parametrize("title", ["Restart or upgrade while it trades", "Change every key"])
def test_everything_is_restarted_without_a_gap(venue, title):
    """A client that goes on sending sees every order accepted, once."""
    over = threading.Event()
    outcomes: list[object] = []

    def send():
        with venue.client() as client:
            while not over.is_set():
                order = client.enter(SYMBOL, "BUY", 1, venue.low_price, tif="IOC")
                outcomes.append(order.outcome(timeout=ANSWER_S))
                over.wait(0.01)

    before = venue.open().pids()
    if venue.leader() != "n1":
        venue.terminal.follow("Fail over on purpose", {"n2": "n1"})
    with venue.unchanged():
        sender = threading.Thread(target=send)
        sender.start()
        try:
            venue.terminal.follow(title)
        finally:
            over.set()
            sender.join(2 * ANSWER_S)
    assert not sender.is_alive()
    assert outcomes
    assert all(isinstance(outcome, Accepted) for outcome in outcomes)
    after = venue.open().pids()
    assert [name for name, pid in before.items() if after[name] in {pid, None}] == []


def test_a_degraded_venue_is_neither_restarted_nor_given_new_keys(venue):
    """Stopping a second node would stop trading."""
    with venue.unchanged():
        venue.strike(next(name for name in ("n1", "n2") if name != venue.leader()))
        pids, published = venue.open().pids(), (venue.data / "cluster.toml").read_text()
        for command in ("oms cluster restart", "oms cluster keys"):
            done = venue.terminal.run(command)
            assert done.returncode == 1, done.stdout
            assert re.search(r"not healthy: .*n[12]: does not answer", done.stdout)
        assert venue.open().pids() == pids
        assert (venue.data / "cluster.toml").read_text() == published
        venue.terminal.follow("Start a venue")


def test_a_member_and_the_market_are_stopped(venue):
    """Its orders are gone, and nothing else; then it may trade again."""
    before = venue.facts()
    assert before.orders
    venue.terminal.follow("Stop a member, or the market")
    after = venue.facts()
    assert after.orders == []
    assert after.totals == (*before.totals[:2], 0)
    assert after.shares == before.shares
    with venue.unchanged():
        venue.trade_and_cancel()
    for words in ("oms admin cancel", "oms admin cancel --side UP"):
        assert venue.terminal.run(words).returncode == 1


def new_login(venue, name, account):
    """Added with the password that was made up for it, and logged in."""
    said = venue.terminal.run(f"oms admin user add {name} --account {account}").stdout
    password = re.search(r"^password (\w+)", said, re.MULTILINE)
    assert password is not None, said
    return Client.connect(venue.open().gateway_addresses, name, password[1])


def test_a_member_is_added(venue):
    """And one more login of it trades at once."""
    venue.terminal.follow("Add a member")
    with new_login(venue, "bob", "HRB") as client:
        order = client.enter(SYMBOL, "BUY", 1, venue.low_price)
        assert isinstance(order.outcome(timeout=ANSWER_S), Accepted)
        client.session.cancel(order)
        client.query_account()
    assert "HARBOR" in venue.terminal.run("oms admin show directory").stdout


def test_a_trade_is_found_and_taken_back(venue):
    """Everybody has what they had."""
    before = venue.facts()
    price = str(Decimal(venue.low_price) + 1)
    with venue.client() as client, new_login(venue, "EVA", "M1") as other:
        client.enter(SYMBOL, "BUY", 2, price).outcome(timeout=ANSWER_S)
        other.enter(SYMBOL, "SELL", 2, price).outcome(timeout=ANSWER_S)
    assert venue.facts().accounts != before.accounts
    known = venue.terminal.follow("Look at the day's trades, take one back")
    assert venue.facts() == before
    lines = venue.terminal.run("oms log events --user GUEST --fills --json").stdout.splitlines()
    fill, back = (json.loads(line) for line in lines)
    assert (fill["what"], back["what"]) == ("executed", "busted")
    for line in (fill, back):
        assert line["match_id"] == int(known["N"])
        assert (line["quantity"], line["price"]) == ("2", price)
        assert (line["account"], line["symbol"], line["side"]) == ("GST", SYMBOL, "BUY")


def test_a_question_about_a_day_is_answered(venue, tmp_path):
    """By the account's orders and statement, which add up."""
    statement = tmp_path / "statement.csv"
    venue.terminal.follow("Answer for a day", {"FILE": str(statement)})
    assert "CLOSING" in statement.read_text()


def test_a_day_ends_and_the_next_begins(venue):
    """What is over lies in the archive, and is still one log with the rest."""
    before = venue.facts()
    venue.terminal.follow("End a day, begin the next", {"DATE": "20301231"})
    after = venue.facts()
    assert (after.totals[:2], after.shares) == (before.totals[:2], before.shares)
    venue.check_files()


def test_a_backup_is_made(venue, tmp_path):
    """And the venue goes on."""
    with venue.unchanged():
        venue.terminal.follow("Back up the venue", {"BACKUP": str(tmp_path / "backup")})
    assert (tmp_path / "backup" / "backup.toml").exists()


def test_a_venue_is_stopped(venue):
    """And comes back as it was."""
    with venue.unchanged():
        venue.terminal.follow("Stop a venue")
        assert not venue.open().is_running
        venue.terminal.follow("Start a venue")
