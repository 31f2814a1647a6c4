"""The Cluster page while every process runs, but the network between them is cut."""

from contextlib import closing

import pytest

from oms.check.chaos.networks import Links
from oms.check.chaos.relay import Relays
from oms.local import LocalVenue, demo_config
from tests.integration.test_http_page_answers import Visit
from tests.integration.test_http_page_outage import ALL_UP, ONE_UP, TWO_UP, down_nodes
from tests.support.browser import DRIVER, browser

pytestmark = [
    pytest.mark.integration,
    pytest.mark.timeout(240),
    pytest.mark.skipif(DRIVER is None, reason="chromedriver is not there (chromium-driver)"),
]

CUT_OFF = "No node responds. Either the venue is down, or this gateway is cut off from it."
LEADERS = """
    return [...document.querySelectorAll('#cards h2:has(.leads) b')].map((name) => name.textContent)
"""


def test_the_cluster_page_follows_a_partition_and_its_end(tmp_path):
    venue = LocalVenue.format(tmp_path / "venue", demo_config(1), others=["http"])
    with closing(Relays()) as relays, browser(tmp_path) as page:
        links = Links(venue, relays)

        def expect(summary, down, leader_count):
            """Return the leaders on the page, once it shows this state."""
            leaders = []

            def is_shown():
                leaders[:] = page.run(LEADERS)
                shown = page.text("#summary"), down_nodes(page), len(leaders)
                return shown == (summary, sorted(down), leader_count)

            page.wait(is_shown, 60)
            return leaders

        try:
            venue.start()
            page.open(f"{Visit(venue, page).url}/#cluster")
            (first,) = expect(ALL_UP, [], 1)

            links.isolate(first)
            (second,) = expect(TWO_UP, [first], 1)
            assert second != first
            page.wait(lambda: venue.leader() == second)

            links.isolate(second)
            expect(ONE_UP, [first, second], 0)
            page.wait(lambda: page.text("#term").startswith("no leader"))

            links.mend()
            expect(ALL_UP, [], 1)

            links.isolate_gateway("h1")
            expect(CUT_OFF, ["n1", "n2", "n3"], 0)
            assert venue.leader(), "the venue itself still has a majority"

            links.mend()
            expect(ALL_UP, [], 1)
        finally:
            venue.stop()
