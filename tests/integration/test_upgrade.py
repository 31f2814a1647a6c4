"""A rolling upgrade from each earlier release, and a rollback, while a client trades.

The old release enters orders by HTTP, FIX and OUCH, and changes the day twice. The nodes replay
only two days of events to a gateway, so the new gateways must recover these orders in other ways.
"""

import json
import re
import subprocess
import time
from contextlib import closing
from datetime import datetime, timedelta
from functools import partial

import pytest

from oms.bounds import IDLE_AFTER_NS
from oms.client import Client, FeedReader
from oms.client.terms import Terms
from oms.datadir.processes import Release
from oms.local.releases import ANSWER_S, OLDER, of_all_hosts
from oms.local.venue import LocalVenue
from oms.messages.records import RULES_KNOWN
from oms.runtime.release import installed_version
from tests.support import released
from tests.support.account_copy import AccountCopy
from tests.support.days import roll
from tests.support.feed_subscriber import FOLLOW_ACCOUNT, ask, read_into
from tests.support.fix_client import FixClient
from tests.support.http_client import fetch, url_of
from tests.support.numbering_trader import Trader
from tests.support.operated_venue import wait_for

pytestmark = [pytest.mark.integration, pytest.mark.timeout(1_800)]
NEW = released.ROOT
MAKE = (
    "from pathlib import Path; from oms.{}.samples import demo_config;"
    "from oms.local.venue import LocalVenue; config = demo_config(1);"
    "LocalVenue.format(Path('venue'), config, gateway_count=2, others=['fix', 'http']);"
    "print(*(one.password for one in config.users if one.name in ('MAKE1', 'GUEST')))"
)
READ_N1 = (
    "from pathlib import Path; from oms.client import FeedReader; from oms.local import LocalVenue;"
    "feed = FeedReader(LocalVenue.open(Path('venue')).nodes[:1], 'key', 'exec.9|', from_seq=1);"
    "print(feed.next(60).topic_seq, feed.next(60).topic_seq); feed.close()"
)
OWNER = "MAKE1"  # of the long-lived orders. GUEST trades during the restarts.
WEEK_S = 7 * 86_400
BY_HTTP = {  # The reference price of ALDER is 108.05.
    "limit": {"price": "100", "time_in_force": "GTC", "is_hidden": True},
    "iceberg": {"price": "100", "time_in_force": "GTC", "display_qty": "10"},
    "stop": {"ord_type": "STOP", "time_in_force": "GTC", "stop_price": "120"},
    "timed": {"price": "100", "time_in_force": "GTT", "expire_after_ms": WEEK_S * 1_000},
}
ATTRIBUTES = ("order_id", "ord_type", "time_in_force", "price", "stop_price", "display_qty")


class Upgrade:
    """A venue that an old release has created, and the commands and clients of the test."""

    def __init__(self, old, folder):
        self.old, self._folder = old, folder
        package = "local" if (old / "oms/local/samples.py").exists() else "admin"
        make = [released.python_of(old), "-c", MAKE.format(package)]
        printed = subprocess.check_output(make, cwd=folder, env={"PYTHONPATH": str(old)}, text=True)
        self.password, self.guest_password = printed.split()
        self.venue = LocalVenue.open(folder / "venue")

    def oms(self, program, *words, code=0):
        return released.oms(program, self._folder, *map(str, words), code=code)

    def releases(self):
        status = json.loads(self.oms(NEW, "status", "--json"))
        listed = [*status["nodes"], *status["gateways"], *status["others"]]
        return {one["id"]: one["release"] for one in listed}

    def change_day(self, program):
        for words in (["day", "end"], ["day", "start"], ["phase", "all", "CONTINUOUS"]):
            self.oms(program, "admin", *words)

    def http(self, method, path, body=None):
        """Send a request as OWNER, and return the body of its successful response."""
        token = self._request("POST", "/v1/tokens", {"user": OWNER, "password": self.password}, {})
        return self._request(method, path, body, {"Authorization": f"Bearer {token['token']}"})

    def _request(self, method, path, body, headers):
        url = url_of(self.venue.addresses_of("http")[0], path)
        response = fetch(url, body, headers, method=method)
        found = response.json()
        assert response.status in {200, 201}, found
        return found

    def fix(self, msg_type, fields, *, expects_news=False):
        """Log on as OWNER, send a message about a GTC order, and return its execution report."""
        order = {11: "fix", 55: "ALDER", 54: 1, 38: 100, 40: 2, 44: 100, 59: 1} | fields
        order[60] = "20260101-00:00:00"
        client = FixClient(self.venue.addresses_of("fix")[0], OWNER, self.password)
        try:
            assert client.log_on((b"141", b"Y"))[b"35"] == b"A"
            if expects_news:
                assert client.next_without_gap_fills()[b"148"] == b"REPORTS_MISSING"
            client.send(msg_type, *((b"%d" % tag, str(it).encode()) for tag, it in order.items()))
            report = client.next_without_gap_fills()
            client.send(b"5")  # An unconfirmed report would cause a News after the next Logon.
            assert client.next_without_gap_fills()[b"35"] == b"5"
        finally:
            client.close()
        assert report[b"35"] == b"8", report
        return report

    def open_orders(self):
        """Return the attributes of OWNER's open orders, as the HTTP gateway shows them."""
        orders = self.http("GET", "/v1/orders?open=true")["orders"]
        return [{name: order.get(name) for name in ATTRIBUTES} for order in orders]


@pytest.mark.parametrize("release", ["0.13.0", "0.28.0", "0.37.0", "0.38.0"])
def test_a_venue_is_upgraded_while_it_trades(release, tmp_path):
    upgrade = Upgrade(released.tree_of(release), tmp_path)
    venue = upgrade.venue
    assert release in upgrade.oms(upgrade.old, "version")
    try:
        upgrade.oms(upgrade.old, "up")
        before = enter_long_lived_orders(upgrade)
        trader = Trader(venue.gateway_addresses, upgrade.guest_password, tmp_path / "history")
        trader.start()
        upgrade_some_and_roll_back(upgrade, release)
        upgrade_all(upgrade)
        trader.stop()
        print(f"{trader.acknowledged} orders, the longest wait {trader.longest_s:.2f} s")
        with Client.connect(venue.gateway_addresses, "GUEST", upgrade.guest_password) as client:
            found = [order.leaves_qty for order in client.open_orders()]
        assert found == list(range(1, trader.acknowledged + 1))
        change_long_lived_orders(upgrade, before)
        assert upgrade.oms(NEW, "log", "verify").count(": intact;") == len(venue.nodes)
    finally:
        upgrade.oms(NEW, "down")
    trader.judge(venue.folder.path)


def test_gateways_and_nodes_with_and_without_standby_work_together(tmp_path):
    upgrade = Upgrade(released.tree_of("0.34.3"), tmp_path)
    venue = upgrade.venue
    try:
        upgrade.oms(upgrade.old, "up")
        trader = Trader(venue.gateway_addresses, upgrade.guest_password, tmp_path / "history")
        trader.start()
        upgrade.oms(NEW, "cluster", "restart", "n1", "h1", "history")
        for qty, leader in enumerate(("n2", "n1", "n3"), 1):
            wait_for(partial(is_led_by, upgrade, leader))
            with Client.connect(venue.gateway_addresses, OWNER, upgrade.password) as client:
                until_s = time.monotonic() + 2.5
                while time.monotonic() < until_s:
                    for _ in range(30):
                        client.enter("ALDER", "BUY", 1, "100", tif="IOC")
                    time.sleep(0.1)
                client.enter("ALDER", "BUY", qty, "100").outcome(timeout=60)
                assert len(upgrade.open_orders()) == qty
        trader.stop()
        assert upgrade.fix(b"D", {})[b"150"] == b"0"
        upgrade.oms(NEW, "report", "check")
        assert upgrade.oms(NEW, "log", "verify").count(": intact;") == len(venue.nodes)
    finally:
        upgrade.oms(NEW, "down")
        venue.close()
    trader.judge(venue.folder.path)


@pytest.mark.parametrize("release", ["0.35.0"])
def test_processes_with_and_without_sparse_statuses_fail_over_together(release, tmp_path):
    """Each node leads in turn, and is killed after the venue has become idle."""
    upgrade = Upgrade(released.tree_of(release), tmp_path)
    venue, key = upgrade.venue, tmp_path / "key"
    programs = {"n1": NEW, "n2": NEW, "n3": upgrade.old}
    try:
        upgrade.oms(upgrade.old, "up")
        upgrade.oms(NEW, "cluster", "restart", "n1", "n2", "g1", "h1", "history")
        upgrade.oms(NEW, "admin", "feed-key", "GUEST", "--out", key)
        new_gateway, old_gateway = venue.gateway_addresses
        with (
            FeedReader(venue.nodes, key, "exec.9|", from_seq=1) as feed,
            Client.connect([new_gateway], "GUEST", upgrade.guest_password) as guest,
            Client.connect([old_gateway], OWNER, upgrade.password) as owner,
        ):
            for qty, (leader, program) in enumerate(programs.items(), 1):
                wait_for(partial(is_led_by, upgrade, leader))
                time.sleep(2 * IDLE_AFTER_NS / 1e9)
                assert venue.kill(leader)
                for client in (guest, owner):
                    client.enter("ALDER", "BUY", qty, "100").outcome(timeout=60)
                    assert [one.leaves_qty for one in client.open_orders()] == [1, 2, 3][:qty]
                assert feed.next(60).topic_seq == qty
                upgrade.oms(program, "up")
                upgrade.oms(NEW, "cluster", "health", "--exit-when-healthy")
        assert len(upgrade.open_orders()) == len(programs)
        assert upgrade.fix(b"D", {})[b"150"] == b"0"
        upgrade.oms(NEW, "report", "check")
        assert upgrade.oms(NEW, "log", "verify").count(": intact;") == len(venue.nodes)
    finally:
        upgrade.oms(NEW, "down")
        venue.close()


def test_subscribers_and_nodes_with_and_without_the_account_feed_work_together(tmp_path):
    upgrade = Upgrade(released.tree_of("0.34.3"), tmp_path)
    venue, key = upgrade.venue, tmp_path / "key"
    try:
        upgrade.oms(upgrade.old, "up")
        upgrade.oms(NEW, "cluster", "restart", "n1")
        upgrade.oms(NEW, "admin", "feed-key", "GUEST", "--out", key)
        for days in (2, 0):  # The first two orders expire with their four events.
            with Client.connect(venue.gateway_addresses, "GUEST", upgrade.guest_password) as client:
                for qty in (1, 2):
                    client.enter("ALDER", "BUY", qty, "100").outcome(timeout=60)
            for _ in range(days):
                roll(venue)
        venue.wait_equal()
        copy = AccountCopy(9)
        assert read_into(copy, key, "n1")["topic_seq"] == 6
        assert [order["leaves_qty"] for order in copy.orders.values()] == [1, 2]
        code, [reason] = ask(key, "n2", FOLLOW_ACCOUNT, 9, copy.cursor)
        assert (code, reason.partition(":")[0]) == (b"0", "invalid request")
        with FeedReader(venue.nodes[1:], key, "exec.9|", from_seq=5) as feed:
            assert [feed.next(60).topic_seq for _ in range(2)] == [5, 6]
        read = [released.python_of(upgrade.old), "-c", READ_N1]
        environment = {"PYTHONPATH": str(upgrade.old)}
        assert subprocess.check_output(read, cwd=tmp_path, env=environment) == b"5 6\n"
    finally:
        upgrade.oms(NEW, "down")
        venue.close()


def test_a_migrated_reporting_database_prevents_neither_the_upgrade_nor_a_rollback(tmp_path):
    upgrade = Upgrade(released.tree_of("0.34.3"), tmp_path)
    venue, old = upgrade.venue, upgrade.old
    try:
        upgrade.oms(old, "up")
        upgrade.fix(b"D", {})
        orders = upgrade.oms(old, "report", "orders")
        upgrade.oms(NEW, "report", "orders")
        wait_for(lambda: venue.pids()["history"] is None)
        assert "`oms cluster restart`" in upgrade.oms(NEW, "cluster", "health", code=4)
        assert "history: is not running" in upgrade.oms(NEW, "cluster", "restart", "h1", code=1)
        upgrade.oms(NEW, "cluster", "restart", "history", "h1")
        assert upgrade.releases()["history"] == installed_version()

        upgrade.oms(NEW, "down", "history")
        upgrade.oms(old, "report", "rebuild")
        upgrade.oms(old, "up")
        upgrade.oms(old, "cluster", "restart", "h1")
        assert set(upgrade.releases().values()) == {"0.34.3"}
        assert upgrade.oms(old, "report", "orders") == orders
    finally:
        upgrade.oms(NEW, "down")
        venue.close()


def is_led_by(upgrade, node_id):
    """Request the transfer if another node leads."""
    leader = upgrade.venue.leader()
    if leader != node_id:
        upgrade.oms(NEW, "cluster", "transfer", node_id)
    return leader == node_id


def enter_long_lived_orders(upgrade):
    """Enter orders with the old release, and let two days pass. Return their attributes."""
    for name, attributes in BY_HTTP.items():
        order = {"client_order_id": name, "symbol": "ALDER", "side": "BUY", "order_qty": "100"}
        upgrade.http("POST", "/v1/orders", order | attributes)
    assert upgrade.fix(b"D", {})[b"150"] == b"0"
    with Client.connect(upgrade.venue.gateway_addresses, OWNER, upgrade.password) as client:
        terms = Terms(display_qty=20, lives_s=3_600)
        client.enter("ALDER", "BUY", 100, "100", terms=terms).outcome(timeout=60)
    orders = upgrade.open_orders()
    assert [order["display_qty"] for order in orders] == [None, "10", None, None, None, "20"]
    for _ in range(2):
        upgrade.change_day(upgrade.old)
    upgrade.oms(upgrade.old, "report", "orders")  # The old reporting database now has the orders.
    return orders


def upgrade_some_and_roll_back(upgrade, release):
    """Upgrade the nodes and one gateway. The reporting database could not be converted back."""
    names = ["g1", "n1", "n2", "n3"]
    assert installed_version() not in upgrade.releases().values()
    upgrade.oms(NEW, "cluster", "restart", *names)
    is_reported = release not in {"0.13.0", "0.28.0"}
    others = dict.fromkeys(["history", "g2", "f1", "h1"], release if is_reported else "older")
    assert upgrade.releases() == dict.fromkeys(names, installed_version()) | others
    error = upgrade.oms(NEW, "admin", "rules", RULES_KNOWN, code=1)
    if is_reported:
        assert re.findall(r"(\w+) only supports versions up to", error) == list(others)
    else:
        assert re.findall(r"(\w+) does not report its release", error) == list(others)
        check_from_another_host(upgrade)
    for name in names:
        upgrade.oms(upgrade.old, "down", name)
        upgrade.oms(upgrade.old, "up")
        upgrade.oms(upgrade.old, "cluster", "health", "--exit-when-healthy")
    assert installed_version() not in upgrade.releases().values()


def check_from_another_host(upgrade):
    """The nodes distinguish old gateways from new ones, without access to the gateways' files."""
    venue = LocalVenue.open(upgrade.venue.folder.path)
    venue.folder.is_operators = True
    with closing(venue):
        wait_for(lambda: of_all_hosts(venue, venue.statuses(ANSWER_S), []).unannounced == 3)
        found = of_all_hosts(venue, venue.statuses(ANSWER_S), []).by_name
    assert found["g1"] == Release(installed_version(), RULES_KNOWN)
    assert [found[name] for name in ("g2", "f1", "h1")] == [OLDER] * 3


def upgrade_all(upgrade):
    before = upgrade.venue.pids()
    upgrade.oms(NEW, "cluster", "restart")
    after = upgrade.venue.pids()
    assert [name for name, pid in before.items() if after[name] in {pid, None}] == []
    assert upgrade.releases() == dict.fromkeys(before, installed_version())


def change_long_lived_orders(upgrade, before):
    """Change the orders under the old rules, and again on a later day under the newest rules."""
    upgrade.oms(NEW, "report", "orders")  # The reporting database has now been converted.
    assert upgrade.open_orders() == before
    limit, iceberg, stop, timed, by_fix, _ = (f"/v1/orders/{one['order_id']}" for one in before)
    for path in (limit, stop, timed):
        assert upgrade.http("PATCH", path, {"order_qty": "90"})["order_qty"] == "90"
    before[3]["time_in_force"] = "GTD"  # A change keeps the time of expiry, not the duration.
    assert upgrade.open_orders() == before
    current = int(re.search(r"has rule version (\d+)", upgrade.oms(NEW, "admin", "rules"))[1])
    for version in range(current + 1, RULES_KNOWN + 1):
        upgrade.oms(NEW, "admin", "rules", version)
    upgrade.change_day(NEW)
    upgrade.oms(NEW, "cluster", "restart", "h1")
    for path in (limit, iceberg, stop, timed):
        assert upgrade.http("PATCH", path, {"order_qty": "80"})["order_qty"] == "80"
    assert upgrade.open_orders() == before
    assert upgrade.http("GET", limit)["is_hidden"]
    order = upgrade.http("GET", timed)
    entered, expires = (datetime.fromisoformat(order[name]) for name in ("created_at", "expire_at"))
    assert round((expires - entered) / timedelta(hours=1)) == WEEK_S // 3_600
    # Version 12 has recorded that the absent client missed numbers, but not that none was a report.
    report = upgrade.fix(b"G", {41: "fix", 11: "fix2", 38: 70}, expects_news=current == 12)
    assert (report[b"150"], report[b"151"]) == (b"5", b"70")
    assert upgrade.http("GET", by_fix)["order_qty"] == "70"
