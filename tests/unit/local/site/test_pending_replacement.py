"""`oms cluster replace` repeats its request while the leader is still committing the change."""

from unittest.mock import Mock

import pytest

from oms.admin.requests import RequestRefused
from oms.cli.cluster import replace
from oms.config import SettingsError
from oms.messages.link import Replaced
from tests.unit.local.health.test_health_findings import cluster

CHANGE = Replaced("n3", "n4", *[""] * 6)


def venue_that_rejects_the_repetition(reason):
    before, after = (cluster(n1={"replaced": done}, n2=None, n3=None) for done in ([], [CHANGE]))
    venue = Mock(nodes=[Mock(node_id=name) for name in before])
    venue.requests().ask_all.side_effect = [before, before, after]
    venue.requests().ask.side_effect = [before["n1"], RequestRefused(reason)]
    return venue


@pytest.mark.parametrize(
    "reason",
    [
        "n3 is being replaced by n4; wait until that has finished",
        "n1 is not the leader (current leader: n1)",
    ],
)
def test_the_command_waits_for_its_own_change(reason):
    venue = venue_that_rejects_the_repetition(reason)
    replace._enter_in_log(venue, CHANGE)
    assert venue.requests().ask_all.call_count == 3


def test_another_pending_change_is_an_error():
    reason = "n3 is being replaced by n40; wait until that has finished"
    with pytest.raises(SettingsError, match=reason):
        replace._enter_in_log(venue_that_rejects_the_repetition(reason), CHANGE)
