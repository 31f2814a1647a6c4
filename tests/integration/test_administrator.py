"""`LocalVenue.administrator` against a running venue."""

from typer.testing import CliRunner

from oms.cli.main import app
from oms.client import Client


def test_a_trader_is_added_and_trades_after_a_failover_and_a_reset(venue):
    admin = venue.administrator
    added = admin.add_trader("TYPED", cash="1000")
    with Client.connect(venue.gateway_addresses, added.user, added.password) as client:
        client.enter("ALDER", "BUY", 1, "100").outcome(timeout=10)
        (order,) = admin.orders(added.user, linearizable=True).orders
        venue.kill(venue.leader())
        admin.cancel_order(order.order_id)
        assert admin.orders(added.user).orders == []
    venue.start()
    admin.reset()  # This logs in as another administrator.
    assert admin.deposit(added.account, "5").is_repeat is False
    assert admin.account(added.account).cash == 50_000
    key = admin.add_api_key(added.user)
    assert key.key_id in [one.public for one in admin.credentials(added.user).credentials]
    admin.revoke_api_key(key.key_id)
    assert key.key_id not in [one.public for one in admin.credentials(added.user).credentials]
    assert admin.totals().is_balanced


def test_the_reports_agree_after_a_reset_has_undone_a_split_and_decimal_places(venue):
    admin = venue.administrator
    venue.reset()
    first = admin.directory().instruments
    added = admin.add_trader("SPLIT", cash="10000", shares={"ALDER": 7})
    with Client.connect(venue.gateway_addresses, added.user, added.password) as client:
        client.enter("ALDER", "SELL", 2, "108").outcome(timeout=10)
        client.enter("ALDER", "BUY", 3, "108").outcome(timeout=10)
    for symbol in ("ALDER", "ELM"):  # A reset would not reopen instruments that other tests added.
        admin.set_phase(symbol, "HALTED")
    admin.split("ALDER", "3:2")
    admin.set_decimals("ELM", 1)
    admin.reset()
    assert admin.directory().instruments == first
    for verb in ("rebuild", "check"):
        done = CliRunner().invoke(app, ["report", verb, "--data", str(venue.folder.path)])
        assert done.exit_code == 0, done.output
    assert "no  " not in done.output
