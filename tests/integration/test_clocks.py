"""Clocks that are apart, an operator's or all nodes': the market still obeys its operator."""

import hmac
import os
import re
import shutil
import subprocess
import sys
import time
from contextlib import closing
from datetime import timedelta

import pytest
from msgspec.structs import replace

from oms.admin.session import AdminSession
from oms.admin.trading_day import date_of
from oms.config.timeouts import TEST_ELECTION_TIMEOUT_MS
from oms.local.health.verdict import Verdict
from oms.wire.fix_values import read_time
from tests.support.fix_client import FixClient
from tests.support.http_client import fetch, url_of
from tests.support.node_parts import CONFIG
from tests.support.node_rig import TIMEOUT_S
from tests.support.procedures import Terminal
from tests.support.troubled_venue import DAY_NS, GATEWAY, PATIENCE_S, troubled_venue
from tests.support.troubles import MODULE

pytestmark = [pytest.mark.integration, pytest.mark.timeout(120)]
MINUTE_NS = 60_000_000_000


def typed(venue, *words, clock):
    """An operator's command on a machine whose clock is wrong."""
    command = ["faketime", "-f", clock, sys.executable, "-m", "oms.cli.main", *words]
    environment = os.environ | {"OMS_DATA": str(venue.folder.path)}
    return subprocess.run(command, env=environment, capture_output=True, text=True, check=False)


@pytest.mark.skipif(not shutil.which("faketime"), reason="needs Debian's package faketime")
def test_an_operators_clock_may_be_anything(venue):
    """Each command is a login and an entry of its own, whatever the clock shows."""
    before = max(status.commit_index for status in venue.wait_equal(TIMEOUT_S))
    for clock in ("-3s", "-400d", "+400d"):
        halted = typed(venue, "admin", "phase", "all", "HALTED", clock=clock)
        assert (halted.returncode, halted.stderr) == (0, "")
    assert max(status.commit_index for status in venue.wait_equal(TIMEOUT_S)) < before + 40
    # The reported difference is reduced by the response time, so it is not exact.
    said = typed(venue, "cluster", "health", "--exit-when-healthy", clock="-36h")
    assert (said.returncode, said.stdout) == (0, "healthy\n")
    assert re.search(r"this host's clock is 1 day, 1[12]:\d\d:\d\d behind the venue's", said.stderr)
    # The next day has the date that it has for the venue, not for the operator's machine.
    [today] = {status.trading_date for status in venue.wait_equal(TIMEOUT_S)}
    assert typed(venue, "admin", "day", "end", clock="+400d").returncode == 0
    said = typed(venue, "admin", "day", "start", clock="+400d")
    tomorrow = date_of(today) + timedelta(days=1)
    assert f"started the trading day {tomorrow:%Y%m%d}" in said.stdout


def venue_ahead_ns(troubled):
    """How far the log's time, as the next order gets it, is ahead of the true time."""
    troubled.trade()
    return AdminSession(troubled.venue.requests()).log_time_ns() - time.time_ns()


def refusing(found):
    return [node.node_id for node in found.nodes if node.status and node.status.refused_step_ns]


def test_a_refused_step_survives_a_failover_and_any_restart(tmp_path):
    with troubled_venue(tmp_path, election_timeout_ms=TEST_ELECTION_TIMEOUT_MS) as troubled:
        venue = troubled.venue
        troubled.set_clocks(30 * DAY_NS)
        assert abs(venue_ahead_ns(troubled)) < MINUTE_NS
        leader = troubled.leader()
        venue.kill(leader)
        assert abs(venue_ahead_ns(troubled)) < MINUTE_NS
        venue.start_node(leader)
        troubled.wait_for_health(lambda found: len(refusing(found)) == len(found.reasons) == 3)
        restarted = troubled.oms("cluster", "restart")
        assert (restarted.returncode, "apart from its clocks" in restarted.stdout) == (0, True)
        assert abs(venue_ahead_ns(troubled)) < MINUTE_NS
        venue.stop()
        venue.start(PATIENCE_S)
        assert abs(venue_ahead_ns(troubled)) < MINUTE_NS

        terminal = Terminal(tmp_path, venue.folder.path, node_module=MODULE)
        terminal.follow("A clock has jumped forward")
        assert abs(venue_ahead_ns(troubled) - 30 * DAY_NS) < MINUTE_NS
        assert "nothing to accept" in troubled.oms("cluster", "accept-time").stdout


def test_one_wrong_host_blocks_no_restart_and_cannot_be_accepted(tmp_path):
    with troubled_venue(tmp_path, election_timeout_ms=TEST_ELECTION_TIMEOUT_MS) as troubled:
        ahead, behind = troubled.followers()
        troubled.set_clock(ahead, DAY_NS)
        rejected = troubled.oms("cluster", "accept-time")
        assert (rejected.returncode, "no majority" in rejected.stdout) == (1, True)
        troubled.set_clock(ahead, 0)
        troubled.set_clock(behind, -DAY_NS)
        troubled.wait_for_health(lambda found: "cannot be the leader" in "".join(found.reasons))
        restarted = troubled.oms("cluster", "restart", *troubled.node_ids)
        assert restarted.returncode == 0, restarted.stdout
        troubled.set_clock(behind, 0)  # This forward step brings the clock to the venue's time.
        troubled.wait_for_health()


def test_two_nodes_that_start_with_different_clocks_use_the_earlier_one(tmp_path):
    with troubled_venue(tmp_path, election_timeout_ms=TEST_ELECTION_TIMEOUT_MS) as troubled:
        venue = troubled.venue
        venue.stop()
        troubled.set_clock("n1", DAY_NS)
        for name in ("n1", "n2", GATEWAY):
            venue.start_node(name)
        troubled.wait_for_health(lambda found: found.verdict is Verdict.DEGRADED)
        assert troubled.oms("cluster", "transfer", "n1").returncode == 0
        assert abs(venue_ahead_ns(troubled)) < MINUTE_NS
        assert "uses the earlier time" in "".join(troubled.health().reasons)


def test_a_single_node_keeps_its_time_in_a_restart_and_in_a_new_start(tmp_path):
    with troubled_venue(tmp_path, node_count=1) as troubled:
        troubled.wait_for_health()
        troubled.set_clocks(DAY_NS)
        assert troubled.oms("cluster", "restart", "n1").returncode == 0
        assert abs(venue_ahead_ns(troubled)) < MINUTE_NS
        assert troubled.oms("down").returncode == 0
        troubled.venue.start(PATIENCE_S)
        assert abs(venue_ahead_ns(troubled)) < MINUTE_NS


def test_a_venue_whose_log_is_ahead_still_serves_its_clients(tmp_path):
    """A test venue follows the step. The gateways start afterwards, and know only the statuses."""
    options = {"node_count": 1, "is_test": True, "others": ["fix", "http"]}
    config = replace(CONFIG, users=[replace(CONFIG.users[0], accounts=["A1"])])
    with troubled_venue(tmp_path, config=config, **options) as troubled:
        venue = troubled.venue
        key = venue.administrator.add_api_key("U1")
        troubled.set_clocks(30 * DAY_NS)
        assert abs(venue_ahead_ns(troubled) - 30 * DAY_NS) < MINUTE_NS
        venue.stop()
        troubled.set_clocks(0)
        venue.start(PATIENCE_S)
        found = troubled.wait_for_health(lambda found: len(found.reasons) == 1)
        assert found.verdict is Verdict.DEGRADED
        assert re.match(r"the log: its time is (29 days, 23:5|30 days, 0:00)", found.reasons[0])

        with closing(FixClient(venue.addresses_of("fix")[0], "U1", "P1")) as fix:
            messages = [fix.log_on()]
            for name in (b"general", b"compiled"):
                fix.send(
                    b"D", (b"11", name), (b"55", b"OAK"), (b"54", b"1"), (b"38", b"1"),
                    (b"40", b"2"), (b"44", b"99"), (b"60", b"20261221-04:08:03"),
                )  # fmt: skip
                messages.append(fix.next())
            fix.send(b"2", (b"7", b"2"), (b"16", b"3"))
            messages += [fix.next(), fix.next()]
        assert [message[b"35"] for message in messages] == [b"A", b"8", b"8", b"8", b"8"]
        for message in messages:
            assert abs(read_time(message[b"52"]) - time.time_ns()) < MINUTE_NS
            assert message.get(b"122", b"") <= message[b"52"]
        query = f"symbol=OAK&side=BUY&type=LIMIT_MAKER&quantity=1&price=99&timestamp={now_ms()}"
        signature = hmac.new(key.secret.encode(), query.encode(), "sha256").hexdigest()
        url = url_of(
            venue.addresses_of("http")[0], f"/binance/api/v3/order?{query}&signature={signature}"
        )
        assert fetch(url, "", {"X-MBX-APIKEY": key.key_id}).status == 200

        venue.administrator.set_risk(account="A1", order_rate=1, rate_window_ms=100)
        for _ in range(3):  # If the log's time stood still, only one order would be accepted.
            troubled.trade()


def now_ms():
    return time.time_ns() // 1_000_000
