"""A venue under the eyes of a real Prometheus: every process, every query of the dashboard."""

import contextlib
import json
import re
import time
from pathlib import Path

import pytest

from oms.admin.samples import GUEST, demo_config
from oms.cli import snapshot, up_metrics
from oms.cli import status as status_verb
from oms.client.blocking import Client
from oms.client.errors import LoginRejected, OrderRejected
from oms.client.feed import FeedReader
from oms.config.timeouts import TEST_ELECTION_TIMEOUT_MS
from oms.datadir.gateway_kinds import named, new_venues_others
from oms.local.venue import LocalVenue
from oms.wire.fix_values import write_time
from tests.support.fix_client import FixClient
from tests.support.http_client import fetch
from tests.support.oms_command import oms_here
from tests.support.prometheus import Prometheus, complaints, get, values

pytestmark = [pytest.mark.integration, pytest.mark.timeout(110)]

PATIENCE_S = 30.0
MONITORING = Path(__file__).parents[2] / "config" / "monitoring"
PAGE = MONITORING.parents[1] / "docs" / "reference" / "metrics.md"
GUIDE = MONITORING.parents[1] / "docs" / "monitoring.md"
NAMES = {one.name for one in named(("binary", *new_venues_others()))}
NAMES |= {"n1", "n2", "n3", "history", "timetable"}
ALWAYS = 'weekdays = ["Mon", "Tue", "Wed", "Thu", "Fri", "Sat", "Sun"]\n'
ALWAYS += '[day]\n"00:00" = "CONTINUOUS"\n"24:00" = "END"\n'
WHAT_HAPPENED = [
    'quorate_gateway_order_seconds_count{process="g1"} > 0',
    'quorate_gateway_order_seconds_count{process="h1"} > 0',
    'quorate_gateway_logins_refused_total{process="g1"} == 1',
    'quorate_rejects_total{reason="PRICE_COLLAR"} == 1',
    'quorate_history_orders_total{path="compiled"} > 0',
    'quorate_history_orders_total{path="general"} > 0',
]
CONFIG = demo_config(0)
PASSWORD = next(user.password for user in CONFIG.users if user.name == GUEST)


@pytest.fixture(scope="module")
def venue(tmp_path_factory):
    """Made by a program that knew no metrics, and started by `oms up`."""
    data = tmp_path_factory.mktemp("metrics") / "venue"
    made = LocalVenue.format(
        data, CONFIG, others=new_venues_others(), election_timeout_ms=TEST_ELECTION_TIMEOUT_MS
    )
    for settings in (*data.glob("*/node.toml"), *data.glob("*/gateway.toml")):
        lines = settings.read_text().splitlines(keepends=True)
        settings.write_text("".join(line for line in lines if not line.startswith("metrics")))
    (data / "timetable.toml").write_text(ALWAYS)
    try:
        started = oms_here("up", "--data", str(data), environment={})
        assert started.returncode == 0, started.stderr
        snapshot.create(data, node="n1", timeout=20)
        yield made
    finally:
        made.stop()


@pytest.fixture
def addresses(venue, capsys):
    """Where each process has its metrics, by `oms status`."""
    status_verb.status(venue.folder.path, as_json=True)
    found = json.loads(capsys.readouterr().out)
    return {
        one["id"]: one["metrics"] for kind in ("nodes", "gateways", "others") for one in found[kind]
    }


def trade(venue):
    """By each protocol; an order is refused, and so is a login."""
    gateway = venue.gateway_addresses
    with Client.connect(gateway, GUEST, PASSWORD) as client:
        for _ in range(5):
            client.enter("ALDER", "BUY", 7, "90.00").outcome(PATIENCE_S)
        with pytest.raises(OrderRejected):
            client.enter("ALDER", "BUY", 7, "9000.00").outcome(PATIENCE_S)
    with pytest.raises(LoginRejected):
        Client.connect(gateway, GUEST, "wrong")
    fix = FixClient(venue.addresses_of("fix")[0], GUEST, PASSWORD)
    fix.log_on()
    fix.close()
    host, port = venue.addresses_of("http")[0]
    url = f"http://{host}:{port}/v1"
    token = post(f"{url}/tokens", "", user=GUEST, password=PASSWORD)["token"]
    order = {"client_order_id": "seen", "account": "GST", "symbol": "ALDER", "side": "BUY"}
    post(f"{url}/orders", token, **order, price="90.00", order_qty="1")


def post(url, token, **body):
    """The answer to a request by HTTP."""
    headers = {"Authorization": f"Bearer {token}"} if token else {}
    return fetch(url, json.dumps(body), headers).ok().json()


def test_every_process_of_an_older_venue_is_seen(venue, addresses, capsys):
    """At an address that stays, for people and for Prometheus."""
    assert addresses.keys() == NAMES
    up_metrics.keep(venue)  # as the next `oms up` does
    assert up_metrics.addresses(venue.folder) == addresses
    status_verb.status(venue.folder.path, as_json=False)
    printed = " ".join(capsys.readouterr().out.split())
    for name, address in addresses.items():
        assert f"{name} {address}" in printed
        assert get(address, "/livez") == (200, "ok\n"), name
        assert get(address, "/readyz") == (200, "ok\n"), name
        text = get(address, "/metrics")[1]
        assert complaints(text) == "", name
        assert GUEST not in text
    found = {name: values(get(addresses[name], "/metrics")[1]) for name in ("n1", "n2", "n3")}
    assert sum(one["quorate_node_accepting"] for one in found.values()) == 1


def test_each_metric_says_what_it_counts_and_the_manual_names_no_other(addresses):
    """The line of help explains a number; the page has what is easily taken wrongly."""
    shown = "".join(get(address, "/metrics")[1] for address in addresses.values())
    there = set(re.findall(r"^# TYPE (\w+)", shown, re.MULTILINE))
    assert there == set(re.findall(r"^# HELP (\w+) \w", shown, re.MULTILINE))
    page = PAGE.read_text(encoding="utf-8") + GUIDE.read_text(encoding="utf-8")
    described = set(re.findall(r"`((?:quorate|process)_\w+)`", page))
    assert described
    assert described <= there


def replace_and_cancel_by_ouch(venue):
    with Client.connect(venue.gateway_addresses, GUEST, PASSWORD) as client:
        for _ in range(30):
            order = client.enter("ALDER", "BUY", 7, "90.00")
            order.outcome(PATIENCE_S)
            order = client.replace(order, 8, "90.01")
            order.outcome(PATIENCE_S)
            client.cancel(order)
            order.wait(PATIENCE_S)


def enter_by_fix(venue):
    with contextlib.closing(FixClient(venue.addresses_of("fix")[0], GUEST, PASSWORD)) as fix:
        fix.log_on((b"141", b"Y"))
        for _ in range(90):
            now_ns = time.time_ns()
            fix.send(
                b"D", (b"11", b"%d" % now_ns), (b"55", b"ALDER"), (b"54", b"1"), (b"38", b"7"),
                (b"40", b"2"), (b"44", b"90.00"), (b"59", b"3"), (b"60", write_time(now_ns)),
            )  # fmt: skip
            assert [fix.next()[b"150"] for _ in range(2)] == [b"0", b"4"]


@pytest.mark.parametrize("send", [replace_and_cancel_by_ouch, enter_by_fix])
def test_real_traffic_takes_the_fast_path_beside_a_feed_reader(venue, addresses, send):
    """Each of the 90 requests is an entry of its own. The few that meet periodic work are not
    counted. The test repeats the traffic, because a node that stalls has to catch up first.
    """

    def steady_entries():
        pages = [get(addresses[name], "/metrics")[1] for name in ("n1", "n2", "n3")]
        return [values(page)["quorate_node_steady_entries_total"] for page in pages]

    with FeedReader(venue.nodes, venue.keys, "md.ALDER|"):
        for _ in range(5):
            before = steady_entries()
            send(venue)
            counted = [now - then for now, then in zip(steady_entries(), before, strict=True)]
            if min(counted) >= 70:
                break
    assert min(counted) >= 70


def queries():
    """Of the whole dashboard, as Grafana sends them."""
    panels = json.loads((MONITORING / "grafana.json").read_text())["panels"]
    found = [target["expr"] for panel in panels for target in panel.get("targets", ())]
    return [re.sub(r"\$__rate_interval", "1m", one).replace("$cluster", ".*") for one in found]


def test_prometheus_answers_every_query_of_the_dashboard(venue, tmp_path):
    """A query for a name that no process exports would leave its panel empty."""
    prometheus = Prometheus(tmp_path, venue.folder.path / up_metrics.TARGETS_FILE)
    try:
        prometheus.wait_answers(["up == 1"], len(NAMES))
        trade(venue)
        assert len(queries()) > 20
        prometheus.wait_answers([*queries(), *WHAT_HAPPENED])
    finally:
        prometheus.close()
