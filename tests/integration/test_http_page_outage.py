"""The console explains an outage with or without a login, and a reload keeps rejected orders."""

import pytest

from tests.integration.test_http_page_answers import Visit
from tests.support.browser import DRIVER, browser
from tests.support.shared_venue import PASSWORD

pytestmark = [
    pytest.mark.integration,
    pytest.mark.timeout(120),
    pytest.mark.skipif(DRIVER is None, reason="chromedriver is not there (chromium-driver)"),
]

ALL_UP = "3 of 3 nodes are up. Trading continues if one of them fails."
TWO_UP = "2 of 3 nodes are up. One more failure stops trading."
ONE_UP = "1 of 3 nodes is up. Trading is paused until one more node returns."


def is_login_open(page):
    return page.run("return document.querySelector('#login').open")


def wait_for_summary(page, text):
    page.wait(lambda: page.text("#summary") == text)


def down_nodes(page):
    script = "return [...document.querySelectorAll('#cards h2:has(.down) b')]"
    return page.run(f"{script}.map((name) => name.textContent)")


def test_the_cluster_page_needs_neither_a_login_nor_a_leader(venue, tmp_path):
    with browser(tmp_path) as page:
        visit = Visit(venue, page)
        page.open(visit.url)
        page.wait(lambda: is_login_open(page))
        page.press("#toCluster")
        wait_for_summary(page, ALL_UP)
        assert not is_login_open(page)
        assert "only with a login" in page.text("#whichGateways")
        page.press("#logIn")
        page.wait(lambda: is_login_open(page))
        visit.log_in(PASSWORD)
        rejections_survive_a_reload(visit)

        page.run("location.hash = 'cluster'")
        page.wait(lambda: "HTTP" in page.text("#gateways"))
        assert "1, shared by all users" in page.text("#gateways")
        leader = visit.ask("GET", "/v1/cluster")["leader"]
        follower = next(name for name in ("n1", "n2") if name != leader)
        venue.kill(follower)
        wait_for_summary(page, TWO_UP)
        venue.kill(leader)
        wait_for_summary(page, ONE_UP)
        assert visit.ask("GET", "/v1/cluster")["leader"] is None
        page.wait(lambda: "only with a login and a leader" in page.text("#whichGateways"))
        assert page.text("#age") == "no leader: trading is paused"  # The stream has ended.
        page.run("location.hash = 'orders'")
        page.reload()
        page.wait(lambda: page.run("return cluster.checkVisibility()"))
        assert page.text("#me") == "Waiting for the venue…"
        wait_for_summary(page, ONE_UP)
        assert down_nodes(page) == sorted((follower, leader))
        assert page.text("#age") == "no leader: trading is paused"

        for name in (follower, leader):
            venue.start_node(name)
        page.wait(lambda: page.run("return orders.checkVisibility()"), 60)
        page.run("location.hash = 'cluster'")
        wait_for_summary(page, ALL_UP)
        page.wait(lambda: "HTTP" in page.text("#gateways"))  # The login has survived.
        page.wait(lambda: not page.text("#age"))
        venue.kill("h1")
        page.wait(lambda: "the state of the nodes is unknown" in page.text("#summary"))
        assert "leader" not in page.text("#cards") + page.text("#nodes")


def rejections_survive_a_reload(visit):
    page = visit.page
    visit.send("90.00", "876543")
    visit.wait_said("Rejected.")
    page.run("location.hash = 'orders'")
    page.wait(lambda: "876,543" in page.text("#all") and "876,543" in page.text("#story"))
    before = page.text("#all"), page.text("#story")
    assert "insufficient cash: 78,888,870.00 required" in before[1]
    page.reload()
    page.wait(lambda: (page.text("#all"), page.text("#story")) == before)
