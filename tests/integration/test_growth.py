"""A running cluster fills its table of positions, is enlarged, and is copied across the change."""

import json
import resource
import shutil
import sys
from datetime import UTC, datetime
from pathlib import Path

import pytest

from oms.client import Client
from oms.client.errors import OrderRejected
from oms.local import LocalVenue
from tests.support import released

pytestmark = [pytest.mark.integration, pytest.mark.timeout(1_800)]
NEW = released.ROOT
PASSWORD = "GROWING"
CONFIG = f"""
participants = ["P"]
election_timeout_ms = 5000
instruments = [
  {{symbol = "OAK", reference_price = "10"}}, {{symbol = "ELM", reference_price = "10"}},
]
accounts = [
  {{firm = "BUY", participant = "P", cash = "100000"}},
  {{firm = "SELL", participant = "P", all_shares = 100}},
]
users = [
  {{name = "FIRST", participant = "P", password = "{PASSWORD}", accounts = ["BUY"]}},
  {{name = "SELLER", participant = "P", password = "{PASSWORD}", accounts = ["SELL"]}},
]
capacity = {{positions_max = 3, orders_max = 100}}
"""


@pytest.fixture
def oms(tmp_path):
    def run(*words, program=NEW, code=0):
        return released.oms(program, tmp_path, *map(str, words), code=code)

    (tmp_path / "venue.toml").write_text(CONFIG)
    yield run
    run("down", "--now")


def enter(client, *fields):
    order = client.enter(*fields)
    order.outcome(timeout=60)
    return order


def capacities(printed):
    return {one["table"]: one["capacity"] for one in json.loads(printed)["tables"]}


def test_a_cluster_with_a_full_table_is_enlarged_while_it_trades(oms, tmp_path):
    oms("up", "--config", "venue.toml")
    venue = LocalVenue.open(tmp_path / "venue")
    admin = venue.administrator
    with (
        Client.connect(venue.gateway_addresses, "FIRST", PASSWORD) as buyer,
        Client.connect(venue.gateway_addresses, "SELLER", PASSWORD) as seller,
    ):
        resting = [enter(buyer, "OAK", "BUY", qty, "10") for qty in (5, 7)]
        with pytest.raises(OrderRejected, match="`oms admin capacity --positions"):
            enter(buyer, "ELM", "BUY", 1, "10")
        assert "positions is 100% full (3 of 3)" in oms("cluster", "health", code=4)
        oms("cluster", "health", "--for-restart")
        before = datetime.now(UTC).strftime("%H:%M:%S.%f")

        if sys.platform == "linux":
            limit_address_space(venue.pids()["n2"])
            for size in (("--orders", 60_000_000), ("--client-order-ids", 16_000_000)):
                assert "n2 cannot allocate the memory" in oms("admin", "capacity", *size, code=1)
        venue.stop(names=["n2"])
        assert "n2 does not respond" in oms("admin", "capacity", "--positions", 8, code=1)
        venue.start()
        venue.wait_equal()
        assert admin.directory().capacities["positions_max"] == 3

        admin.set_capacity(positions=8, orders=200)
        enter(buyer, "ELM", "BUY", 1, "10")
        enter(seller, "OAK", "SELL", 6, "10")
        enter(buyer, "ELM", "BUY", 2, "10")  # Its response follows the buyer's fills.
        left = {one.order_id: one.leaves_qty for one in buyer.open_orders()}
        assert [left.get(one.order_id) for one in resting] == [None, 6]
    oms("cluster", "health")
    assert capacities(oms("at", before, "capacity", "--json"))["positions"] == 3
    oms("report", "check")
    oms("backup", tmp_path / "copy")
    oms("backup", "--verify", tmp_path / "copy")

    venue.close()
    oms("down")
    shutil.rmtree(tmp_path / "venue" / "n3")
    oms("cluster", "replace", "n3", "n4")
    oms("up")
    oms("cluster", "health", "--exit-when-healthy", "--timeout", 300)
    oms("down")
    shutil.rmtree(tmp_path / "venue")
    oms("up", "--from", tmp_path / "copy")
    assert capacities(oms("admin", "capacity", "--json"))["positions"] == 8


def limit_address_space(pid):
    """Leave the node one gigabyte more than it has mapped."""
    pages = int(Path(f"/proc/{pid}/statm").read_text(encoding="ascii").split()[0])
    limit = pages * resource.getpagesize() + (1 << 30)
    resource.prlimit(pid, resource.RLIMIT_AS, (limit, limit))


@pytest.mark.parametrize("release", ["0.35.0"])
def test_a_released_venue_with_a_full_table_is_upgraded_and_enlarged(oms, tmp_path, release):
    oms("up", "--config", "venue.toml", program=released.tree_of(release))
    venue = LocalVenue.open(tmp_path / "venue")
    oms("down")
    oms("up")
    with Client.connect(venue.gateway_addresses, "FIRST", PASSWORD) as buyer:
        enter(buyer, "OAK", "BUY", 5, "10")
        with pytest.raises(OrderRejected, match="CAPACITY"):
            enter(buyer, "ELM", "BUY", 1, "10")
    oms("admin", "capacity", "--positions", 8)
    with (
        Client.connect(venue.gateway_addresses, "FIRST", PASSWORD) as buyer,
        Client.connect(venue.gateway_addresses, "SELLER", PASSWORD) as seller,
    ):
        enter(seller, "ELM", "SELL", 1, "10")
        enter(buyer, "ELM", "BUY", 1, "10")
        assert [one.leaves_qty for one in buyer.open_orders()] == [5]
    oms("report", "check")
    venue.close()
