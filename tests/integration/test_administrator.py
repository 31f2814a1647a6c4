"""`LocalVenue.administrator` against a running venue."""

from oms.client import Client


def test_a_trader_is_added_and_trades_after_a_failover_and_a_reset(venue):
    admin = venue.administrator
    added = admin.add_trader("TYPED", cash=1_000)
    with Client.connect(venue.gateway_addresses, added.user, added.password) as client:
        client.enter("ALDER", "BUY", 1, "100").outcome(timeout=10)
        (order,) = admin.orders(added.user, linearizable=True).orders
        venue.kill(venue.leader())
        admin.cancel_order(order.order_id)
        assert admin.orders(added.user).orders == []
    venue.start()
    admin.reset()  # This logs in as another administrator.
    assert admin.deposit(added.account, 5).is_repeat is False
    assert admin.account(added.account).cash == 50_000
    key = admin.add_api_key(added.user)
    assert key.key_id in [one.public for one in admin.credentials(added.user).credentials]
    admin.revoke_api_key(key.key_id)
    assert key.key_id not in [one.public for one in admin.credentials(added.user).credentials]
    assert admin.totals().is_balanced
