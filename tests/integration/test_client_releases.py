"""This client with a venue of release 0.34.3, and that release's client with this venue."""

import subprocess

import pytest

from oms.client import AccountUnavailable, Client, OrderState, Terms
from oms.messages.reasons import RejectReason
from tests.integration.test_upgrade import NEW, Upgrade
from tests.support import released

pytestmark = [pytest.mark.integration, pytest.mark.timeout(1_800)]
PROGRAM = """
import sys
from oms.client import Client, Terms

assert not hasattr(Client, "amend")
with Client.connect(*sys.argv[1:4]) as client:
    for price, terms in (
        ("100", Terms(is_post_only=True, display_qty=5, lives_s=600, self_trade="oldest")),
        ("100", Terms(peg="midpoint")),
        (None, Terms(stop_price="115")),
        (None, Terms(stop_price="115", trail_percent="9")),
    ):
        order = client.enter("ALDER", "BUY", 10, price, firm=sys.argv[4], terms=terms)
        order.outcome(60)
        client.replace(order, 20, order.price, terms=order.terms).outcome(60)
    client.bracket("ALDER", "BUY", 10, "100", take_profit="110", stop_loss="99").outcome(60)
    assert client.enter("ALDER", "BUY", 10, "100.005").wait(60).name == "REJECTED"
    assert len(client.cancel_all()) == 7
    client.settle(60)
    assert not client.open_orders()
"""


def test_the_released_client_trades_on_this_venue(venue, new_user):
    tree, (host, port) = released.tree_of("0.34.3"), venue.gateway_addresses[0]
    command = [released.python_of(tree), "-c", PROGRAM, f"{host}:{port}", *new_user()]
    subprocess.run(command, cwd=tree, env={"PYTHONPATH": str(tree)}, check=True)


def test_this_client_trades_on_the_released_venue_and_through_its_upgrade(tmp_path):
    upgrade = Upgrade(released.tree_of("0.34.3"), tmp_path)
    try:
        upgrade.oms(upgrade.old, "up")
        addresses = upgrade.venue.gateway_addresses[0]
        with Client.connect(addresses, "GUEST", upgrade.guest_password) as client:
            with pytest.raises(AccountUnavailable, match="upgrade the venue"):
                client.account(timeout=60)
            assert change_and_be_rejected(client) is None
            upgrade.oms(NEW, "cluster", "restart", "g1")
            assert client.account(timeout=60).firm == "GST"
            assert change_and_be_rejected(client) is RejectReason.PRICE_OFF_TICK
    finally:
        upgrade.oms(NEW, "down")


def change_and_be_rejected(client):
    """Return the exact reason for a price between two ticks."""
    hidden = client.enter("ALDER", "BUY", 10, "100", terms=Terms(is_hidden=True))
    stop = client.enter("ALDER", "BUY", 10, None, terms=Terms(stop_price="115"))
    assert client.amend(hidden, price="101").outcome(60).order.terms.is_hidden
    assert client.amend(stop, stop_price="115.005").wait(60) is OrderState.IGNORED
    client.cancel(client.amend(stop, stop_price="116").outcome(60).order)
    rejected = client.enter("ALDER", "BUY", 10, "100.005")
    assert rejected.wait(60) is OrderState.REJECTED
    return rejected.exact_reason
