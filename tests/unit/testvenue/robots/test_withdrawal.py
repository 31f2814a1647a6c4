"""A simulated trader that stops leaves no order, and logs no advice that is meant for a user."""

from types import SimpleNamespace

from oms.lab import Market
from oms.testvenue.robots.robot import Robot


def test_an_order_with_a_pending_replace_is_withdrawn_without_a_warning(caplog):
    client = Market().client("GUEST")
    order = client.enter("ALDER", "BUY", 100, "90.00")
    client.settle()
    client.replace(order, 100, "90.01")
    assert len(client.open_orders()) == 2
    Robot.withdraw(SimpleNamespace(client=client))
    client.settle()
    assert not client.open_orders()
    assert not caplog.records
