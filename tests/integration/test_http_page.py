"""The page in a real browser: the leader dies, and nothing is lost."""

import json
import re
import signal

import pytest

from tests.support.browser import DRIVER, browser
from tests.support.demo import demo

pytestmark = [
    pytest.mark.integration,
    pytest.mark.timeout(120),
    pytest.mark.skipif(DRIVER is None, reason="chromedriver is not there (chromium-driver)"),
]


def test_the_page_shows_the_leader_die_and_the_zeros_stay(tmp_path):
    """A visitor sees the market, kills the leader, buys, and reads what the terminal shows."""
    with demo("--rate", "100") as (link, running):
        sentence = see_it_die(tmp_path, link)
        running.send_signal(signal.SIGINT)
        said, words = running.communicate(timeout=60)
    assert re.fullmatch(
        r"n\d was killed: orders were accepted again after \d+ ms, 0 lost, 0 duplicated", sentence
    )
    assert sentence in words
    report = json.loads(said)
    assert (report["lost"], report["duplicated"], report["leader_kills"]) == (0, 0, 1)


def is_entered(page):
    """The order has its number. One that came when nobody led was not sent: once more."""
    said = page.text("#said")
    if "nothing was sent" in said:
        page.press("#send")
    return re.search(r"Order \d+", said)


def has_past(page):
    """Whether the chart has a candle for each minute of the last hour that belongs to today."""
    return page.run(
        "return import('/web/state.js').then(({state}) =>"
        "  state.bars.length >= Math.min(55, Math.floor(Date.now() / 60000) % 1440 - 2))"
    )


def see_it_die(folder, link):
    """Kill the leader on the page, and send an order; the page's sentence about the kill."""
    with browser(folder) as page:
        page.open(link)
        page.wait(lambda: re.search(r"\b0 lost\s+0 duplicated", page.text("#audit")))
        page.wait(lambda: page.run("return document.querySelectorAll('#tape tr').length") > 3)
        page.wait(lambda: page.run("return document.querySelector('#nodes .leads')?.innerText"))
        leader = page.text("#nodes .leads")
        page.wait(lambda: has_past(page))
        page.press("#kill")
        page.press("#send")  # an order of one's own, on its way
        page.wait(lambda: is_entered(page))
        page.wait(lambda: page.text("#lens h2"))
        sentence = page.text("#lens h2")
        leads = "return document.querySelector('#nodes .leads')?.innerText"
        page.wait(lambda: page.run(leads) not in {None, leader})
        asked = page.run(
            "return performance.getEntriesByType('resource').map((one) => new URL(one.name).host)"
        )
        assert {*asked} <= {link.split("/")[2]}, "a page of ours asks nobody else"
        # An order that finds no leader is rejected, and the page then looks it up.
        expected = r"/v1/orders(\?.* status of 503|/by-client-order-id.* status of (404|503))"
        assert [one for one in page.messages() if not re.search(expected, one)] == []
    return sentence
