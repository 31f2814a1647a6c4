"""What the tests of the replicated log share."""

import pytest

from tests.simulation.turned_logs import TurnedLogs


@pytest.fixture(params=["general", "steady"])
def cluster(request, tmp_path):
    """Three logs; none has been started. Each test runs without and with the steady state."""
    with TurnedLogs(tmp_path, steady=request.param == "steady") as cluster:
        yield cluster
