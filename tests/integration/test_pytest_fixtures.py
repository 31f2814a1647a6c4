"""The fixtures for other people's tests: what they take, and how they say what is wrong."""

import os
import subprocess
import sys
from pathlib import Path

import pytest

pytestmark = [pytest.mark.integration, pytest.mark.timeout(120)]

ROOT = Path(__file__).resolve().parents[2]
SMALL = """
participants = ["MINE"]
robots = 100
[[instruments]]
symbol = "OWN"
reference_price = "10.00"
[[accounts]]
firm = "A1"
participant = "MINE"
cash = "1000"
[[users]]
name = "bot"
participant = "MINE"
password = "SECRET"
accounts = ["A1"]
"""
FROM_A_FILE = """
import pathlib, pytest

@pytest.fixture(scope="session")
def venue_config():
    return pathlib.Path(__file__).with_name("venue.toml")
"""
WRONG_SCOPE = """
import pytest

@pytest.fixture
def venue_config():
    return {}
"""
WRONG_WORD = """
import pytest

@pytest.fixture(scope="session")
def venue_config():
    return {"instruments": [{"symbol": "OWN", "price": "10.00"}]}
"""
ANY_TEST = """
def test_any(venue_client):
    venue_client()
"""
OF_THE_VENUE = """
import configparser
import pytest
from tests.support.fix_client import FixClient

@pytest.mark.parametrize("name", ["bot", "BOT", "Bot"])
def test_a_user_in_any_case(venue_client, name):
    venue_client(name).enter("OWN", "BUY", 10, "10.00").outcome(timeout=60)

def test_an_unknown_user(venue_client, venue_fix):
    for ask in (venue_client, venue_fix):
        with pytest.raises(LookupError, match="no user 'GUEST'; its users are BOT"):
            ask()

@pytest.mark.parametrize("version", ["FIX.4.4", "FIX.4.2", "FIXT.1.1"])
def test_a_fix_engine_logs_on_as_its_settings_say(venue_fix, version):
    settings = configparser.ConfigParser()
    settings.optionxform = str  # keys as they are written
    settings.read(venue_fix("bot", version).settings)
    assert settings["DEFAULT"]["ConnectionType"] == "initiator"
    assert settings["DEFAULT"]["ResetOnLogon"] == "Y"
    session = settings["SESSION"]
    address = session["SocketConnectHost"], int(session["SocketConnectPort"])
    client = FixClient(address, session["SenderCompID"], version=session["BeginString"])
    tags = [session[key].encode().split(b"=") for key in ("LogonTag", "LogonTag1")]
    for _ in range(2):  # whatever was said before: both sides begin anew
        client.number = 1
        answer = client.log_on((b"141", b"Y"), *map(tuple, tags))
        assert (answer[b"35"], answer[b"34"]) == (b"A", b"1")
        assert (answer[b"8"].decode(), answer[b"49"].decode()) == (version, session["TargetCompID"])
        client.send(b"5")
        assert client.next()[b"35"] == b"5"

@pytest.mark.parametrize("name", [b"first", b"second"])
def test_a_fix_test_has_only_its_own_reports(venue, venue_fix, name):
    def log_on():
        login = venue_fix("bot")
        client = FixClient(login.address, login.sender_comp_id)
        client.log_on((b"141", b"Y"), (b"554", login.password.encode()))
        return client

    def leave_an_order(client, name):
        # The price is far below the simulated traders' offers, so that the order stays open.
        terms = b"55=OWN 54=1 38=1 40=2 44=1 60=20260101-00:00:00".split()
        client.send(b"D", (b"11", name), *(tuple(one.split(b"=")) for one in terms))
        assert client.next_without_gap_fills()[b"11"] == name
        client.send(b"5")
        assert client.next()[b"35"] == b"5"
        client.close()
        venue.administrator.cancel(user="BOT")

    leave_an_order(log_on(), name)
    client = log_on()
    assert client.next_without_gap_fills()[b"39"] == b"4"
    leave_an_order(client, name + b"-again")

def test_a_version_that_is_not_spoken(venue_fix):
    with pytest.raises(LookupError, match="'FIX.5.0' is not supported.* FIX.4.4, FIX.4.2"):
        venue_fix("bot", "FIX.5.0")

def test_an_unknown_instrument(venue_admin):
    with pytest.raises(Exception, match="no instrument 'OTHER'") as refusal:
        venue_admin("phase", "OTHER", "CLOSED")
    assert "oms admin phase OTHER CLOSED" in str(refusal.value)

def test_a_wrong_word(venue_admin):
    with pytest.raises(Exception, match="No such command 'phases'"):
        venue_admin("phases")

def test_somebody_always_sells(venue, venue_client):
    for _ in range(2):
        order = venue_client("bot").enter("OWN", "BUY", 10, None)
        assert order.wait(timeout=60).name == "FILLED"
        venue.reset()

def test_an_answer(venue_admin):
    assert "OWN" in venue_admin("show", "directory")

def test_a_killer_leaves_orders_behind(venue, venue_client):
    with venue_client("bot") as client:
        client.enter("OWN", "BUY", 10, "10.00").outcome(timeout=60)
        for name in (venue.leader(), "g1"):
            venue.kill(name)
            assert venue.wait_gone(name, 20)
        assert venue.kill(None) is False

def test_the_next_test_finds_a_whole_venue_without_orders(venue, venue_client):
    assert None not in venue.pids().values()
    assert venue_client("bot", from_seq=1).open_orders() == []
"""


def run_pytest(folder, **files):
    """As in a project of its own; what it prints."""
    for name, text in files.items():
        (folder / f"{name}.py").write_text(text)
    environment = dict(os.environ, PYTHONPATH=str(ROOT), PYTEST_DISABLE_PLUGIN_AUTOLOAD="1")
    run = subprocess.run(
        [sys.executable, "-m", "pytest", "-q", "-p", "pytest_quorate.venue",
         "--rootdir", str(folder), str(folder)],
        env=environment, cwd=folder, capture_output=True, text=True, timeout=100, check=False,
    )  # fmt: skip
    return run.stdout + run.stderr


def test_a_venue_from_a_file_answers_by_name(tmp_path):
    """Users in any case; what is not there is refused with what is."""
    (tmp_path / "venue.toml").write_text(SMALL)
    said = run_pytest(tmp_path, conftest=FROM_A_FILE, test_own=OF_THE_VENUE)
    assert "\n1 failed, 15 passed" in said, said
    assert "leaves_orders_behind - Failed: the test req" in said
    assert "test_a_killer_leaves_orders_behind: venue.kill(None) had no effect" in said
    assert said.count(": venue.kill(None) had no effect") == 1


@pytest.mark.parametrize(
    ("conftest", "words"),
    [
        (WRONG_SCOPE, 'decorate it with @pytest.fixture(scope="session")'),
        (WRONG_WORD, "instrument OWN: unknown key `price`"),
    ],
    ids=["scope", "key"],
)
def test_a_configuration_that_cannot_be_used_says_why(tmp_path, conftest, words):
    """Before anything is started."""
    said = run_pytest(tmp_path, conftest=conftest, test_any=ANY_TEST)
    assert "1 error" in said
    assert words in said


def test_a_run_without_a_venue_pays_nothing():
    """The plugin is imported by every run of pytest where the package is installed."""
    code = "import sys, pytest_quorate.venue; print([m for m in sys.modules if 'zmq' in m])"
    done = subprocess.run(
        [sys.executable, "-c", code], cwd=ROOT, capture_output=True, text=True, check=True
    )
    assert done.stdout.strip() == "[]"


CHANGES_A_SETTING = """
def test_changes_a_setting(venue):
    with venue.folder.gateway_settings("g1").open("a") as file:
        file.write("# changed")
"""
FINDS_THE_ORIGINAL = """
def test_finds_the_original(venue):
    assert "# changed" not in venue.folder.gateway_settings("g1").read_text()
"""


def test_our_suite_fails_only_the_file_that_changes_the_shared_venue(tmp_path):
    conftest = 'pytest_plugins = ["tests.support.venue_changes"]'
    said = run_pytest(
        tmp_path, conftest=conftest, test_a=CHANGES_A_SETTING, test_b=FINDS_THE_ORIGINAL
    )
    assert "test_a.py changed the shared venue: g1/gateway.toml differs" in said
    assert "2 passed, 1 error" in said, said


WITH_CASH = """
import pytest
from oms.client import Client

@pytest.fixture(scope="session")
def venue_config():
    return {
        "participants": ["MINE"],
        "instruments": [{"symbol": "OWN", "reference_price": "10.00"}],
        "accounts": [{"firm": "A1", "participant": "MINE", "cash": str(CASH), "all_shares": 10}],
        "users": [
            {"name": name, "participant": "MINE", "password": "SECRET", "accounts": ["A1"]}
            for name in ("BOT", "OTHER")
        ],
    }

def test_the_account_has_the_configured_cash(venue_client):
    assert venue_client("BOT").account().cash == CASH
"""
WITH_AN_EARLIER_ORDER = """
@pytest.fixture(scope="module")
def earlier(venue):
    with Client.connect(venue.gateway_addresses, "BOT", "SECRET") as bot:
        return bot.enter("OWN", "BUY", 10, "9.00").outcome(timeout=60).order

def test_a_client_has_the_earlier_order(earlier, venue_client):
    client = venue_client("BOT")
    assert [order.order_id for order in client.open_orders()] == [earlier.order_id]
    client.enter("OWN", "BUY", 10, "8.00").outcome(timeout=60)

def test_only_the_earlier_order_stays_and_it_survives_a_failover(earlier, venue, venue_client):
    client = venue_client("BOT")
    (order,) = client.open_orders()
    assert venue.kill("g1") and venue.kill("leader")
    assert venue_client("OTHER").enter("OWN", "SELL", 4, "9.00").wait(60).name == "FILLED"
    client.settle(60)
    assert (order.order_id, order.cum_qty, order.leaves_qty) == (earlier.order_id, 4, 6)
    client.cancel(order)
    assert order.wait(60).name == "CANCELED"
    assert not venue.administrator.orders("BOT", linearizable=True).orders
"""


def test_each_file_has_its_own_configuration_and_clients_have_earlier_orders(tmp_path):
    said = run_pytest(
        tmp_path,
        test_a=f"CASH = 1000000{WITH_CASH}",
        test_b=f"CASH = 500{WITH_CASH}{WITH_AN_EARLIER_ORDER}",
    )
    assert "4 passed in" in said, said
