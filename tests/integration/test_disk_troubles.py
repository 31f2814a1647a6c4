"""A slow disk and a reverted disk, in a running venue."""

import pytest

from oms.config.timeouts import TEST_ELECTION_TIMEOUT_MS
from tests.support.operated_venue import wait_for
from tests.support.procedures import Terminal
from tests.support.process_logs import logged
from tests.support.troubled_venue import PATIENCE_S, troubled_venue
from tests.support.troubles import MODULE

pytestmark = [pytest.mark.integration, pytest.mark.timeout(120)]


def test_a_leader_with_a_slow_disk_hands_over(tmp_path):
    with troubled_venue(tmp_path, election_timeout_ms=TEST_ELECTION_TIMEOUT_MS) as troubled:
        slow = troubled.leader()
        troubled.set_sync_delay(slow, 150)
        wait_for(lambda: troubled.trade() or logged(troubled.venue, slow, "slow_disk"))
        found = troubled.wait_for_health()
        assert found.leader_id != slow
        assert any(remark.startswith(f"{slow}: its disk takes") for remark in found.remarks)
        assert not [one for one in found.remarks if "disk space and memory" in one]
        troubled.set_sync_delay(slow, 1_100)
        wait_for(lambda: troubled.trade() or logged(troubled.venue, slow, "slow_sync"))
        troubled.set_sync_delay(slow, 0)


def test_a_reverted_node_stays_fenced_until_it_is_replaced(tmp_path):
    with troubled_venue(tmp_path, election_timeout_ms=TEST_ELECTION_TIMEOUT_MS) as troubled:
        venue, name = troubled.venue, troubled.followers()[0]
        terminal = Terminal(tmp_path, venue.folder.path, node_module=MODULE)
        troubled.copy_disk(name)
        troubled.revert_disk(name)
        wait_for(lambda: logged(venue, name, "fenced"))
        applied_index = venue.statuses(PATIENCE_S)[name].applied_index

        venue.stop()  # No leader has the proof afterwards.
        assert f"warning: {name}: has lost log entries" in terminal.run("oms up").stdout
        troubled.trade()
        terminal.follow("A node has lost entries", {"n2": name})
        assert venue.statuses(PATIENCE_S)[name].applied_index <= applied_index
        terminal.follow("Replace a node", {"n1": name})
        venue.reopen()
        venue.kill(troubled.leader())
        troubled.trade()
