"""Clocks that are apart, an operator's or all nodes': the market still obeys its operator."""

import os
import re
import shutil
import subprocess
import sys
from datetime import timedelta

import pytest

from oms.admin.session import AdminSession
from oms.admin.trading_day import date_of
from oms.cli.cluster.health import Criteria, look
from oms.messages.admin_commands import DepositCash
from tests.support.node_rig import TIMEOUT_S, node_venue
from tests.support.troubles import MODULE, clock_file, set_skew

pytestmark = [pytest.mark.integration, pytest.mark.timeout(120)]
HOUR_NS = 3_600_000_000_000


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


def test_all_clocks_are_set_back_and_the_market_can_be_stopped(tmp_path):
    """The log's time stands still for an hour; its operator does not wait for it."""
    with node_venue(tmp_path, node_module=MODULE) as venue:
        clocks = [clock_file(venue.folder.node_settings(node.node_id)) for node in venue.nodes]
        for clock in clocks:
            set_skew(clock, HOUR_NS)
        venue.start(TIMEOUT_S)
        administrator = AdminSession(venue.requests())
        administrator.execute(DepositCash(0, 0, 0, 0, account_id=1, amount=1))
        for clock in clocks:
            set_skew(clock, 0)
        for session in (administrator, AdminSession(venue.requests())):
            session.execute(DepositCash(0, 0, 0, 0, account_id=1, amount=1))
        found = look(venue, venue.requests(), Criteria(lag_max=1_000))
        [remark] = found.remarks
        assert remark.startswith("the log's time is ")
