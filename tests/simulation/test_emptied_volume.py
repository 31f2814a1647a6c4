"""The simulation's emptied volume is dangerous: without admission, it loses committed entries."""

import pytest

from oms.venue.replication.journal import DiskJournal
from tests.simulation.faults import Fault
from tests.simulation.simulation import play
from tests.simulation.world import SECOND

pytestmark = pytest.mark.property


@pytest.mark.parametrize("node_count", [3, 5])
def test_the_simulation_finds_the_loss_without_admission(node_count, monkeypatch):
    monkeypatch.setattr(DiskJournal, "needs_admission", False)
    result = play(1, planned=[Fault(0, SECOND, "volume emptied")], node_count=node_count)
    assert any("was handed another entry" in fault for fault in result.faults), result.faults
