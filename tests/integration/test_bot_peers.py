"""Unchanged third-party clients take orders through their whole life, streams included.

Each program in tests/bot_peers prints what its client reports, and `expected.txt` next to it has
the right values. The programs run in a network namespace from which only the venue is reachable.
"""

from difflib import unified_diff

import pytest

from oms.config import venue_config
from oms.local import LocalVenue
from tests.support import bot_peers
from tests.support.bot_peers import PEERS

pytestmark = [pytest.mark.integration, pytest.mark.timeout(600)]


@pytest.fixture(scope="module")
def venue():
    with LocalVenue.temporary(venue_config(PEERS / "venue.toml"), others=["http"]) as running:
        yield running


@pytest.fixture(scope="module")
def directory(tmp_path_factory):
    return bot_peers.installation_directory(tmp_path_factory)


@pytest.fixture
def check_order_life(venue, venue_bot):
    """The book has a bid at 99 and an offer at 101, and the last trade is 1 at 101."""

    def check(name, *command, user, symbol):
        counterparty = venue.counterparty
        counterparty.bid(symbol, [("10", "99.00")])
        [offer] = counterparty.offer(symbol, [("11", "101.00")])
        offer.fill("1")
        bot = venue_bot(*command, user=user)
        bot.wait_for("waiting for a partial fill")
        counterparty.order("first", user=user).fill("40%")
        exit_code = bot.wait(timeout=90)
        expected = (PEERS / name / "expected.txt").read_text("utf-8").splitlines()
        assert bot.lines == expected, "\n".join(unified_diff(expected, bot.lines, lineterm=""))
        assert exit_code == 0

    return check


def test_the_go_sdk_of_alpaca(check_order_life, directory):
    program = bot_peers.go_program("alpaca_go", directory)
    check_order_life("alpaca_go", program, user="ALPACA", symbol="OAK")


def test_go_binance(check_order_life, directory):
    program = bot_peers.go_program("go_binance", directory)
    check_order_life("go_binance", program, user="GOBIN", symbol="SOLUSDT")


@pytest.mark.slow
def test_ccxt_for_javascript(check_order_life, directory):
    program = bot_peers.javascript_program("ccxt_js", directory)
    check_order_life("ccxt_js", "node", program, user="CCXT", symbol="LTCUSDT")


@pytest.mark.slow
def test_nautilus_trader(check_order_life, directory):
    command = bot_peers.python_with("nautilus", directory), PEERS / "nautilus/main.py"
    check_order_life("nautilus", *command, user="NAUT", symbol="BNBUSDT")
