"""The features of a production venue work on several hosts, without the owner's key on any."""

import contextlib
import hmac
import json
import os
import re
import shutil
import signal
import time
from datetime import date, timedelta

import grpc
import pytest

from oms.admin.requests import NoAnswer
from oms.client import FeedReader
from oms.client.blocking import Client
from oms.datadir.ports import free_ports
from oms.grpc import quorate_pb2 as q
from oms.grpc.quorate_pb2_grpc import QuorateStub
from oms.local.companions.log_source import VenueLog
from oms.local.venue import LocalVenue
from oms.wire.fix_values import write_time
from tests.hosts.loopback_site import PATIENCE_S, Site, until
from tests.life.clients import ADMINISTRATOR, PASSWORD, RestClient, write_config
from tests.support import exported, postgres, released
from tests.support.certificates import make_certificate
from tests.support.fix_client import FixClient
from tests.support.http_client import fetch, url_of
from tests.support.oms_command import oms_here

pytestmark = [pytest.mark.integration, pytest.mark.timeout(600)]


@pytest.fixture(scope="module")
def site(tmp_path_factory):
    """A venue whose only trade in ALDER is older than the days that a gateway keeps in memory."""
    root = tmp_path_factory.mktemp("site")
    with contextlib.closing(Site(root, ["g1", "f1", "h1", "r1", "i1", "m1"])) as site:
        site.create(write_config(root / "venue.toml"), "--administers", "h1")
        make_certificate(root / "venue.pem")
        site.configure("g1", tls_certificate=str(root / "venue.pem"))
        site.start(*site.hosts)
        site.wait_until_healthy()
        site.first_day = rest(site).get("/v1/clock")["trading_date"]
        trade(site)
        for later in (1, 2, 3):
            day = date.fromisoformat(site.first_day) + timedelta(later)
            site.operate("admin", "day", "end")
            site.operate("admin", "day", "start", "--date", day)
        site.operate("admin", "phase", "all", "CONTINUOUS")
        yield site
        assert list(root.rglob("admin.secret")) == [site.operator / "keys/admin.secret"]


def rest(site, user="ANNA", gateway="h1"):
    return RestClient(site.address(gateway), user)


def trade(site):
    order = {"client_order_id": "first", "symbol": "ALDER", "price": "900", "order_qty": "7"}
    rest(site, "BERT").send("POST", "/v1/orders", order | {"side": "SELL"})
    rest(site, "ANNA").send("POST", "/v1/orders", order | {"side": "BUY"})


def reported_fills(client, **parameters):
    seq = client.get("/v1/accounts/ANNA")["seq"]
    rows = client.get("/v1/reports/fills", min_seq=seq, **parameters)["rows"]
    return [(row["account"], row["side"], float(row["quantity"])) for row in rows]


def new_api_key(site):
    output = site.operate("admin", "user", "api-key", "add", "ANNA")
    return re.search(r"key id +(\S+)\nsecret +(\S+)", output).groups()


def alpaca_fills(site, gateway):
    key, secret = new_api_key(site)
    headers = {"APCA-API-KEY-ID": key, "APCA-API-SECRET-KEY": secret}
    url = url_of(site.address(gateway), "/alpaca/v2/account/activities/FILL")
    until(lambda: fetch(url, headers=headers).status != 401, "the new key")
    return [(one["symbol"], one["qty"]) for one in fetch(url, headers=headers).ok().json()]


def history_pid(site):
    return LocalVenue.open(site.directory("h1")).pids()["history"]


@pytest.mark.skipif(postgres.programs() is None, reason=postgres.MISSING)
def test_two_hosts_export_to_one_postgresql_database(site):
    gateways = site.directory("h1")
    with postgres.running_server() as server:
        dsn = server.dsn("postgres")
        exported.export(dsn, "--data", gateways)
        assert "copied 0 fills" in exported.export(dsn, "--cluster", site.operator)
        exported.assert_equals_reports(dsn, ["ANNA"], "--cluster", site.operator)
    with contextlib.closing(VenueLog(gateways, is_live=True)) as log:
        until(log.last_event, "the event against which --follow measures its lag")


def test_reports_and_candles_of_a_past_day(site):
    assert reported_fills(rest(site), date=site.first_day) == [("ANNA", "BUY", 7)]
    bars = rest(site).get("/v1/instruments/ALDER/bars", trading_date=site.first_day)["bars"]
    assert [(bar["close"], bar["qty"]) for bar in bars] == [("900", "7")]


def test_grpc_has_the_executions_of_a_past_day(site):
    with grpc.insecure_channel(f"127.0.0.1:{site.ports['r1']}") as channel:
        venue = QuorateStub(channel)
        token = venue.CreateToken(q.TokenRequest(user="ANNA", password=PASSWORD)).token
        wanted = q.ExecutionsWanted(trading_date=site.first_day)
        found = venue.ListExecutions(wanted, metadata=[("authorization", f"Bearer {token}")])
    assert [one.last_qty for one in found.executions] == ["7"]


def test_alpaca_and_binance_accept_a_new_key(site):
    assert alpaca_fills(site, "h1") == [("ALDER", "7")]
    key, secret = new_api_key(site)
    query = f"recvWindow=60000&timestamp={time.time_ns() // 10**6}"
    signature = hmac.new(secret.encode(), query.encode(), "sha256").hexdigest()
    url = url_of(site.address("h1"), f"/binance/api/v3/account?{query}&signature={signature}")
    headers = {"X-MBX-APIKEY": key}
    until(lambda: fetch(url, headers=headers).status != 401, "the new key")
    balances = fetch(url, headers=headers).ok().json()["balances"]
    assert {one["asset"]: float(one["free"]) for one in balances}["ALDER"] == 100_007


def test_console_and_remote_administration(site):
    assert b"Leader history" in fetch(url_of(site.address("h1"), "/")).ok().content
    root = rest(site, ADMINISTRATOR)
    root.send("POST", "/v1/admin/deposit", {"account": "CLEO", "amount": "5"})
    account = root.get("/v1/accounts/CLEO")
    assert account["balances"][0]["cash"] == "50000005"
    rows = root.get("/v1/reports/admin", min_seq=account["seq"])["rows"]
    assert [row["account"] for row in rows if row["author"] == ADMINISTRATOR] == ["CLEO"]


def test_a_trade_by_fix_and_ouch_with_tls_reaches_the_drop_copy_and_the_feed(site):
    site.operate("admin", "grant", "BERT", "BERT", "enter,cancel,drop_copy,read")
    site.operate("admin", "session", "add", "BERT", "--name", "BERTDC", "--drop-copy")
    site.operate("admin", "feed-key", "BERT", "--out", site.root / "feed")
    nodes, tls = LocalVenue.open(site.operator).nodes, str(site.root / "venue.pem")
    with (
        contextlib.closing(FixClient(site.address("f1"), "BERT", PASSWORD)) as fix,
        contextlib.closing(FixClient(site.address("f1"), "BERTDC", PASSWORD)) as copy,
        Client.connect([site.address("g1")], "CLEO", PASSWORD, tls=tls) as ouch,
        FeedReader(nodes, site.root / "feed", ["md.BIRCH|"]) as feed,
    ):
        assert (fix.log_on()[b"35"], copy.log_on()[b"35"]) == (b"A", b"A")
        feed.next(timeout=1)
        order = {b"11": b"fix", b"55": b"BIRCH", b"54": b"2", b"38": b"3", b"40": b"2"}
        fix.send(b"D", *order.items(), (b"44", b"600"), (b"60", write_time(time.time_ns())))
        assert fix.next()[b"39"] == b"0"
        ouch.enter("BIRCH", "BUY", 3, "600").outcome(timeout=PATIENCE_S)
        assert fix.next()[b"32"] == b"3"
        until(lambda: copy.next().get(b"32") == b"3", "the drop copy")
        until(lambda: type(feed.next(timeout=1)).__name__ == "Trade", "the feed")


def test_why_and_at_work_for_the_operator_and_on_a_nodes_host(site):
    assert "ALDER" in site.operate("why", "ANNA", "first")
    assert site.on_host("n1", "why", "ANNA", "first") == site.operate("why", "ANNA", "first")
    last = rest(site, ADMINISTRATOR).get("/v1/reports/admin")["rows"][-1]["time"][11:23]
    assert "100,007" in site.on_host("n1", "at", last, "show", "account", "ANNA")


def test_a_running_reader_of_the_log_finds_nodes_whose_addresses_have_changed(site, tmp_path):
    cluster = shutil.copytree(site.operator, tmp_path / "operator") / "cluster.toml"
    former = current = cluster.read_text()
    for node, port in zip(site.nodes, free_ports(3, in_a_row=5), strict=True):
        former = former.replace(f"port = {site.ports[node]}", f"port = {port}")
    cluster.write_text(former)
    with contextlib.closing(VenueLog(cluster.parent, is_live=True)) as log:
        with pytest.raises(NoAnswer):
            next(log.entries(1))
        cluster.write_text(current)

        def first_entry():
            with contextlib.suppress(NoAnswer):
                return next(log.entries(1))

        assert b"ALDER" in until(first_entry, "the log")[1]


def test_the_files_of_a_node_that_is_behind_do_not_pass_as_complete(site, tmp_path):
    def export(name):
        words = "log", "export", "--out", tmp_path / f"{name}.jsonl", "--data", site.directory(name)
        return oms_here(*map(str, words), environment={})

    site.stop("n3")
    try:
        site.operate("admin", "deposit", "ANNA", 1)
        events = oms_here("log", "events", "--data", str(site.directory("n3")), environment={})
        for done in export("n3"), events:
            assert (done.returncode, " behind" in done.stderr) == (1, True), done.stderr
        assert not (tmp_path / "n3.jsonl").exists()
        assert export("n1").returncode == 0
    finally:
        site.start("n3")
        site.wait_until_healthy()


def test_the_choice_of_no_history_is_saved(tmp_path):
    site = Site(tmp_path, ["g1", "h1"])
    site.create(write_config(tmp_path / "venue.toml"))
    for options, is_on in ((["--no-history"], False), ([], False), (["--history"], True)):
        output = site.on_host("h1", "gateway", "format", "h1", "--metrics", 7101, *options)
        assert (f"history is {'on' if is_on else 'off'} from" in output) == bool(options)
        assert (":7102" in (site.directory("h1") / "metrics.json").read_text()) == is_on
        assert ("history" in LocalVenue.open(site.directory("h1")).names) == is_on
    with pytest.raises(AssertionError, match="require an HTTP or gRPC"):
        site.on_host("g1", "gateway", "format", "g1", "--history")


def test_every_process_of_a_gateways_host_serves_metrics(site):
    targets = json.loads((site.directory("h1") / "metrics.json").read_text())
    assert {one["labels"]["process"] for one in targets} == {*site.gateways, "history"}
    for one in targets:
        assert fetch(f"http://{one['targets'][0]}/readyz").status == 200, one


def test_the_reporting_process_is_restarted_and_stops_with_the_last_gateway(site):
    first = until(lambda: history_pid(site), "the reporting process")
    os.kill(first, signal.SIGKILL)
    until(lambda: history_pid(site) not in {None, first}, "its restart")
    site.stop("h1", "r1", is_killed=True)
    until(lambda: history_pid(site) is None, "its exit")
    site.start("h1", "r1")
    site.wait_until_healthy()
    assert "quorate-history" not in site.on_host("h1", "install-systemd", "--print")


def test_the_calendar_follows_the_schedule_also_at_a_gateway_that_is_added_later(site):
    schedule = site.root / "week.toml"
    schedule.write_text('time_zone = "Asia/Tokyo"\n[day]\n"09:00" = "CONTINUOUS"\n"15:00" = "END"')
    site.run_printed(site.operate("admin", "timetable", "set", schedule))
    (port,) = free_ports(1)
    site.run_printed(site.operate("gateway", "add", "--protocol=http", f"--at=localhost:{port}"))
    site.hosts["h2"], site.ports["h2"] = "localhost", port
    site.on_host("h2", "gateway", "format", "h2")
    site.start("h2")
    site.wait_until_healthy()
    clients = [rest(site, gateway=name) for name in ("h1", "h2")]
    assert reported_fills(clients[1], date=site.first_day) == [("ANNA", "BUY", 7)]
    assert alpaca_fills(site, "h2") == [("ALDER", "7")]
    assert [one.get("/v1/calendar")["time_zone"] for one in clients] == ["Asia/Tokyo"] * 2
    for command, zone in (("suspend", None), ("resume", "Asia/Tokyo")):
        site.run_printed(site.operate("admin", "timetable", command))
        assert [one.get("/v1/calendar")["time_zone"] for one in clients] == [zone] * 2


def test_the_schedule_is_followed_when_a_replacement_leads(tmp_path):
    schedule = tmp_path / "week.toml"
    week = "weekdays = ['Mon', 'Tue', 'Wed', 'Thu', 'Fri', 'Sat', 'Sun']"
    with contextlib.closing(Site(tmp_path, ["h1"])) as site:
        site.create(write_config(tmp_path / "venue.toml"))
        site.start(*site.hosts)
        site.wait_until_healthy()
        schedule.write_text(f"{week}\n[day]\n'00:00' = 'HALTED'\n'24:00' = 'END'")
        site.operate("admin", "timetable", "set", schedule)
        client = rest(site)
        until(lambda: not client.get("/v1/clock")["is_open"], "the first schedule")
        site.replace("n1", "n4")
        site.start("n4")
        site.wait_until_healthy()
        site.operate("cluster", "transfer", "n4")
        opening = f"'{time.strftime('%H:%M:%S', time.gmtime(time.time() + 2))}' = 'CONTINUOUS'"
        schedule.write_text(schedule.read_text().replace("'24:00'", f"{opening}\n'24:00'"))
        site.operate("admin", "timetable", "set", schedule)
        until(lambda: client.get("/v1/clock")["is_open"], "the opening")


def test_a_layout_of_release_0_34_3_gets_reports_by_the_documented_steps(tmp_path):
    tree = released.tree_of("0.34.3")
    with contextlib.closing(Site(tmp_path, ["h1"])) as site:
        site.install(tree)
        config = write_config(tmp_path / "venue.toml", is_for_old_release=True)
        site.create(config, run=lambda *words: released.oms(tree, tmp_path, *map(str, words)))
        site.start(*site.hosts)
        site.wait_until_healthy()
        trade(site)
        site.stop(*site.hosts)
        site.install(released.ROOT)
        site.on_host("h1", "gateway", "format", "h1")
        site.start(*site.hosts)
        site.wait_until_healthy()
        assert reported_fills(rest(site)) == [("ANNA", "BUY", 7)]
