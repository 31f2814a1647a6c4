"""The previous release's client trades on this venue, and this client on that release's venue."""

import subprocess
from contextlib import closing

import pytest

from oms.local import LocalVenue
from tests.support import released

pytestmark = [pytest.mark.integration, pytest.mark.timeout(1_800)]
PREVIOUS = "0.39.0"
CONFIG = """
participants = ["P"]
election_timeout_ms = 5000
instruments = [{symbol = "ALDER", reference_price = "108.05"}]
accounts = [{firm = "BUY", participant = "P", cash = "1000000", all_shares = 100}]
users = [{name = "BUYER", participant = "P", password = "BUYING", accounts = ["BUY"]}]
"""
PROGRAM = """
import sys
from oms.client import Client, Terms

with Client.connect(*sys.argv[1:4]) as client:
    for price, terms in (
        ("100", Terms(is_post_only=True, display_qty=5, lives_s=600, self_trade="oldest")),
        ("100", Terms(peg="midpoint")),
        (None, Terms(stop_price="115")),
        (None, Terms(stop_price="115", trail_percent="9")),
    ):
        order = client.enter("ALDER", "BUY", 10, price, terms=terms)
        order.outcome(60)
        client.replace(order, 20, order.price, terms=order.terms).outcome(60)
    client.bracket("ALDER", "BUY", 10, "100", take_profit="110", stop_loss="99").outcome(60)
    assert client.enter("ALDER", "BUY", 10, "100.005").wait(60).name == "REJECTED"
    client.enter("ALDER", "BUY", 10, None, terms=Terms(trail_percent="9")).outcome(60)
    assert client.account(timeout=60).seq > 0
    assert len(client.cancel_all()) == 8
    client.settle(60)
    assert not client.open_orders()
"""


def trade(tree, address, user, password):
    host, port = address
    command = [released.python_of(tree), "-c", PROGRAM, f"{host}:{port}", user, password]
    subprocess.run(command, cwd=tree, env={"PYTHONPATH": str(tree)}, check=True)


def test_the_previous_client_trades_on_this_venue(venue, new_user):
    user, password, _ = new_user()
    trade(released.tree_of(PREVIOUS), venue.gateway_addresses[0], user, password)


def test_this_client_trades_on_the_previous_venue(tmp_path):
    tree = released.tree_of(PREVIOUS)
    (tmp_path / "venue.toml").write_text(CONFIG)
    try:
        released.oms(tree, tmp_path, "up", "--config", "venue.toml")
        with closing(LocalVenue.open(tmp_path / "venue")) as venue:
            trade(released.ROOT, venue.gateway_addresses[0], "BUYER", "BUYING")
    finally:
        released.oms(tree, tmp_path, "down", "--now")
