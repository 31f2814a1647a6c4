"""One short life of a venue on several hosts, with every kind of step."""

import pytest

from tests.life.living import live
from tests.support.seeds import seed_of_this_run

pytestmark = [pytest.mark.integration, pytest.mark.timeout(900)]


def test_a_venue_agrees_with_its_clients_throughout_its_life(tmp_path):
    record = live(tmp_path, int(seed_of_this_run()), days=6)
    assert record.trades
