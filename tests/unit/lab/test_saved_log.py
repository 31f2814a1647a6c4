"""A market's saved log is a venue's: the engines that a node can run make the same of it."""

import pytest

from oms.lab import Market
from oms.venue.history.log_files import LogFile
from oms.venue.node.engine import make_engine
from tests.support import lab_program


@pytest.mark.parametrize("name", ["core", "reference"])
def test_a_node_has_the_markets_digest(tmp_path, name):
    market = Market()
    lab_program.play(market.client, market.config, 12, 100)
    market.save(tmp_path / "day.log")
    engine = make_engine(name)
    for log_index, entry in LogFile(tmp_path / "day.log").entries():
        engine.apply(log_index, entry)
    assert f"{engine.digest():016x}" == market.digest()
