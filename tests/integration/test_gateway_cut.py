"""Trading resumes without an operator when the gateway cannot reach the leader."""

import pytest

from oms.config.timeouts import TEST_ELECTION_TIMEOUT_MS
from oms.local.health.verdict import Verdict
from tests.support.troubled_venue import GATEWAY, troubled_venue

pytestmark = [pytest.mark.integration, pytest.mark.timeout(180)]


def cut_gateway_from(troubled, names):
    for (one, other, _port), link in troubled.links.items():
        if one == GATEWAY and other in names:
            link.cut()


def test_leadership_moves_to_the_only_node_that_the_gateway_reaches(tmp_path):
    options = {"has_relays": True, "election_timeout_ms": TEST_ELECTION_TIMEOUT_MS}
    with troubled_venue(tmp_path, **options) as troubled:
        troubled.wait_for_health()
        reached, unreached = troubled.followers()
        cut_gateway_from(troubled, {troubled.leader(), unreached})
        troubled.wait_for_health(
            lambda found: (found.leader_id, found.verdict) == (reached, Verdict.DEGRADED)
        )
        troubled.trade()

        cut_gateway_from(troubled, {reached})
        found = troubled.wait_for_health(lambda found: found.verdict is Verdict.NOT_ACCEPTING)
        assert f"no order gateway reaches the leader {reached}" in found.reasons[0]
