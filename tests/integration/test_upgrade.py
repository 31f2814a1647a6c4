"""A rolling upgrade from the previous release, and an upgrade with a stop from each earlier one.

The old release enters orders by HTTP, FIX and OUCH, and changes the day twice. The nodes replay
only two days of events to a gateway, so the new gateways must recover these orders in other ways.
"""

import json
import re
import subprocess
from datetime import datetime, timedelta

import pytest

from oms.client import Client
from oms.datadir.folder import read_venue
from oms.local.health.releases import PREVIOUS_RELEASE
from oms.local.venue import LocalVenue
from oms.messages.rule_versions import RULES_KNOWN, RULES_SERVED
from oms.runtime.release import installed_version
from tests.support import released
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
ENTER_BY_OUCH = (
    "import sys; from oms.client import Client; from oms.client.terms import Terms;"
    "client = Client.connect([('127.0.0.1', int(sys.argv[1]))], *sys.argv[2:]);"
    "terms = Terms(display_qty=20, lives_s=3_600);"
    "client.enter('ALDER', 'BUY', 100, '100', terms=terms).outcome(timeout=60); client.close()"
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

    def __init__(self, old, folder, prelude=""):
        self.old, self._folder = old, folder
        package = "local" if (old / "oms/local/samples.py").exists() else "admin"
        self.password, self.guest_password = self.run_old(prelude + MAKE.format(package)).split()
        self.venue = LocalVenue.open(folder / "venue")

    def run_old(self, program, *arguments):
        command = [released.python_of(self.old), "-c", program, *map(str, arguments)]
        environment = released.environment(self.old, self._folder)
        return subprocess.check_output(command, cwd=self._folder, env=environment, text=True)

    def oms(self, program, *words, code=0):
        return released.oms(program, self._folder, *map(str, words), code=code)

    def releases(self):
        status = json.loads(self.oms(NEW, "status", "--json"))
        listed = [*status["nodes"], *status["gateways"], *status["others"]]
        return {one["id"]: one["release"] for one in listed}

    def rule_version(self):
        return int(re.search(r"has rule version (\d+)", self.oms(NEW, "admin", "rules"))[1])

    def holdings(self):
        """Return the cash and the positions of OWNER's account."""
        found = self.http("GET", "/v1/accounts/M1")
        return [one["cash"] for one in found["balances"]], {
            one["symbol"]: one["qty"] for one in found["positions"]
        }

    def change_day(self, program):
        for words in (["day", "end"], ["day", "start"], ["phase", "all", "CONTINUOUS"]):
            self.oms(program, "admin", *words)

    def http(self, method, path, body=None, *, user=OWNER):
        """Send a request, and return the body of its successful response."""
        password = self.password if user == OWNER else self.guest_password
        token = self._request("POST", "/v1/tokens", {"user": user, "password": password}, {})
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


def test_a_venue_of_the_previous_release_is_upgraded_while_it_trades(tmp_path):
    upgrade = Upgrade(released.tree_of(PREVIOUS_RELEASE), tmp_path)
    venue = upgrade.venue
    try:
        upgrade.oms(upgrade.old, "up")
        assert upgrade.rule_version() == RULES_SERVED
        before = enter_long_lived_orders(upgrade)
        trader = Trader(venue.gateway_addresses, upgrade.guest_password, tmp_path / "history")
        trader.start()
        upgrade_some_and_roll_back(upgrade)
        upgrade_all(upgrade)
        trader.stop()
        print(f"{trader.acknowledged} orders, the longest wait {trader.longest_s:.2f} s")
        with Client.connect(venue.gateway_addresses, "GUEST", upgrade.guest_password) as client:
            found = [order.leaves_qty for order in client.open_orders()]
        assert found == list(range(1, trader.acknowledged + 1))
        change_long_lived_orders(upgrade, before)
        check_old_release_is_barred(upgrade)
        check_log_and_reports(upgrade)
    finally:
        upgrade.oms(NEW, "down")
    trader.judge(venue.folder.path)


def test_a_rolling_restart_first_requires_the_rules_of_the_previous_release(tmp_path):
    prelude = "import oms.admin.genesis; oms.admin.genesis.RULE_VERSION = 11;"
    upgrade = Upgrade(released.tree_of(PREVIOUS_RELEASE), tmp_path, prelude)
    try:
        upgrade.oms(upgrade.old, "up")
        pids = upgrade.venue.pids()
        for words in ["restart"], ["restart", "--steps"], ["health"]:
            error = upgrade.oms(NEW, "cluster", *words, code=4 if words == ["health"] else 1)
            assert "has rule version 11" in error
            assert f"`oms admin rules {RULES_SERVED}`" in error
        assert upgrade.venue.pids() == pids
        upgrade.oms(NEW, "admin", "rules", RULES_SERVED)
        upgrade_all(upgrade)
        check_log_and_reports(upgrade)
    finally:
        upgrade.oms(NEW, "down")


@pytest.mark.parametrize("release", [one for one in released.RELEASES if one != PREVIOUS_RELEASE])
def test_an_earlier_release_is_refused_until_it_is_stopped_and_its_data_opens(release, tmp_path):
    upgrade = Upgrade(released.tree_of(release), tmp_path)
    try:
        upgrade.oms(upgrade.old, "up")
        before = enter_long_lived_orders(upgrade)
        holdings, version = upgrade.holdings(), upgrade.rule_version()
        check_refusals(upgrade)
        upgrade.oms(NEW, "down")

        assert f"raised from rule version {version} to {RULES_SERVED}" in upgrade.oms(NEW, "up")
        assert upgrade.rule_version() == RULES_SERVED
        check_old_release_is_barred(upgrade)
        assert upgrade.holdings() == holdings
        change_long_lived_orders(upgrade, before, expects_news=version == 12)
        upgrade.oms(NEW, "cluster", "restart", "history")
        check_log_and_reports(upgrade)
        upgrade.oms(NEW, "down", "history")
        assert "raised" not in upgrade.oms(NEW, "up")
    finally:
        upgrade.oms(NEW, "down")


def check_refusals(upgrade):
    pids = upgrade.venue.pids()
    for words, code in ("cluster restart", 1), ("cluster health", 4), ("up", 1):
        error = " ".join(upgrade.oms(NEW, *words.split(), code=code).split())
        named = re.findall(r"((?:\w+, )*\w+): [\w. ]+ cannot run beside", error)
        assert set(", ".join(named).split(", ")) == set(pids)
        assert "stop every process" in error
    assert "cannot run beside" in upgrade.oms(NEW, "report", "orders", code=1)
    assert upgrade.venue.pids() == pids


def check_old_release_is_barred(upgrade):
    """That release would reject the raise in the log, and trade on with another state."""
    wait_for(lambda: read_venue(upgrade.venue.folder.path / "venue.toml").format_version == 2)
    assert "version 2" in upgrade.oms(upgrade.old, "up", code=1)


def check_log_and_reports(upgrade):
    assert upgrade.oms(NEW, "log", "verify").count(": intact;") == len(upgrade.venue.nodes)
    upgrade.oms(NEW, "report", "check")


def enter_long_lived_orders(upgrade):
    """Enter orders with the old release, and let two days pass. Return their attributes."""
    for name, attributes in BY_HTTP.items():
        order = {"client_order_id": name, "symbol": "ALDER", "side": "BUY", "order_qty": "100"}
        upgrade.http("POST", "/v1/orders", order | attributes)
    assert upgrade.fix(b"D", {})[b"150"] == b"0"
    upgrade.run_old(ENTER_BY_OUCH, upgrade.venue.gateway_addresses[0][1], OWNER, upgrade.password)
    trade = {"client_order_id": "trade", "symbol": "ALDER", "order_qty": "7", "price": "108"}
    upgrade.http("POST", "/v1/orders", trade | {"side": "SELL"})
    bought = upgrade.http("POST", "/v1/orders", trade | {"side": "BUY"}, user="GUEST")
    assert bought["cum_qty"] == "7"
    orders = upgrade.open_orders()
    assert [order["display_qty"] for order in orders] == [None, "10", None, None, None, "20"]
    for _ in range(2):
        upgrade.change_day(upgrade.old)
    upgrade.oms(upgrade.old, "report", "orders")  # The old reporting database now has the orders.
    return orders


def upgrade_some_and_roll_back(upgrade):
    names = ["g1", "n1", "n2", "n3"]
    assert installed_version() not in upgrade.releases().values()
    upgrade.oms(NEW, "cluster", "restart", *names)
    others = dict.fromkeys(["history", "g2", "f1", "h1"], PREVIOUS_RELEASE)
    assert upgrade.releases() == dict.fromkeys(names, installed_version()) | others
    error = upgrade.oms(NEW, "admin", "rules", RULES_KNOWN, code=1)
    assert re.findall(r"(\w+) only supports versions up to", error) == list(others)
    for name in names:
        upgrade.oms(upgrade.old, "down", name)
        upgrade.oms(upgrade.old, "up")
        upgrade.oms(upgrade.old, "cluster", "health", "--exit-when-healthy")
    assert installed_version() not in upgrade.releases().values()


def upgrade_all(upgrade):
    before = upgrade.venue.pids()
    upgrade.oms(NEW, "cluster", "restart")
    after = upgrade.venue.pids()
    assert [name for name, pid in before.items() if after[name] in {pid, None}] == []
    assert upgrade.releases() == dict.fromkeys(before, installed_version())


def change_long_lived_orders(upgrade, before, *, expects_news=False):
    """Change the orders under the served rules, and again on a later day under the newest rules."""
    upgrade.oms(NEW, "report", "orders")  # The reporting database has now been converted.
    assert upgrade.open_orders() == before
    limit, iceberg, stop, timed, by_fix, _ = (f"/v1/orders/{one['order_id']}" for one in before)
    for path in (limit, stop, timed):
        assert upgrade.http("PATCH", path, {"order_qty": "90"})["order_qty"] == "90"
    before[3]["time_in_force"] = "GTD"  # A change keeps the time of expiry, not the duration.
    assert upgrade.open_orders() == before
    upgrade.oms(NEW, "admin", "rules", RULES_KNOWN)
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
    report = upgrade.fix(b"G", {41: "fix", 11: "fix2", 38: 70}, expects_news=expects_news)
    assert (report[b"150"], report[b"151"]) == (b"5", b"70")
    assert upgrade.http("GET", by_fix)["order_qty"] == "70"
