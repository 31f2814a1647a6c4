"""What the page shows when an answer is missing or a refusal, and when its gateway dies."""

import json
import signal

import pytest

from oms.admin.samples import GUEST, GUEST_FIRM
from tests.support.browser import DRIVER, browser
from tests.support.http_client import fetch
from tests.support.shared_venue import PASSWORD

pytestmark = [
    pytest.mark.integration,
    pytest.mark.timeout(120),
    pytest.mark.skipif(DRIVER is None, reason="chromedriver is not there (chromium-driver)"),
]

RUNGS = "return document.querySelectorAll('#tape, .rung').length"
NO_MARKUP = "<b>bold</b>"


class Visit:
    """The guest's visit to the page, after a login like everybody's."""

    def __init__(self, venue, page):
        self.venue, self.page = venue, page
        (host, port), *_ = venue.addresses_of("http")
        self.url = f"http://{host}:{port}"
        self.token = ""

    def ask(self, method, path, body=None):
        """One request by program."""
        data = None if body is None else json.dumps(body).encode()
        headers = {"Authorization": f"Bearer {self.token}"}
        return fetch(self.url + path, data, headers, method=method).ok().json()

    def log_in(self, password):
        self.page.open(self.url)
        self.page.wait(lambda: self.page.run("return document.querySelector('#login').open"))
        for name, text in (("user", GUEST), ("password", password)):
            self.page.press(f"#{name}")
            for letter in text:
                self.page.key(letter)
        self.page.key("\ue007")
        self.page.wait(lambda: self.page.run(RUNGS) > 3)
        self.token = self.page.run("return sessionStorage.token")

    def send(self, price, qty="100"):
        """By the ticket."""
        fill = f"document.querySelector('[name=price]').value = '{price}';"
        self.page.run(f"{fill} document.querySelector('[name=order_qty]').value = '{qty}'")
        self.page.press("#send")

    def wait_said(self, text):
        """Wait until the ticket shows this of the last order."""
        self.page.wait(lambda: text in self.page.text("#said"), seconds=60)


def test_nothing_is_guessed_and_nothing_is_sent_twice(venue, venue_client, tmp_path):
    """A refusal has its figures, a missing answer is found by the order's name, and what a dead
    gateway has not passed on never takes effect.
    """
    with browser(tmp_path) as page:
        visit = Visit(venue, page)
        visit.log_in(PASSWORD)
        refusal_has_its_figures(visit)
        a_missing_answer_is_found(visit)
        words_of_others_are_text(visit)
        a_gateway_dies_with_an_order_on_its_way(visit, venue_client("MAKE1"))


def refusal_has_its_figures(visit):
    visit.send("90.00", "900000")
    visit.wait_said("Rejected.")
    assert "required 81,000,000" in visit.page.text("#said")
    assert "available 1,000,000" in visit.page.text("#said")
    visit.send("90.00", "0")  # and the list of orders can show it
    visit.wait_said("BAD_QUANTITY")


def a_missing_answer_is_found(visit):
    visit.venue.provoke(GUEST, "unknown")
    visit.send("90.00", "7")
    visit.wait_said("confirmed after a missing response")
    assert newest(visit)[:1] == ["7"]


def newest(visit, more=""):
    """Quantities, the newest first: other tests had orders before."""
    query = f"account={GUEST_FIRM}&newest_first=true&limit=1000{more}"
    return [one["order_qty"] for one in visit.ask("GET", f"/v1/orders?{query}")["orders"]]


def words_of_others_are_text(visit):
    terms = {"symbol": "ALDER", "side": "BUY", "order_qty": "1", "price": "80"}
    visit.ask("POST", "/v1/orders", terms | {"client_order_id": NO_MARKUP})
    visit.page.run("location.hash = 'orders'")
    visit.page.wait(lambda: NO_MARKUP in visit.page.text("#story"))
    visit.page.wait(lambda: "Buy 0 ALDER" in visit.page.text("#all"))
    visit.page.run("location.hash = 'market'")


def a_gateway_dies_with_an_order_on_its_way(visit, others):
    """First it only hangs. It had not read the request: the log never hears of it, and the page
    goes on by itself. It shows each trade once, also that of the time between.
    """
    before = tape(visit)[:1]  # another test's robots may have traded
    trade(others, "108.01")
    visit.page.wait(lambda: tape(visit)[:2] == ["108.01", *before])
    visit.venue.kill("h1", signal.SIGSTOP)
    visit.send("90.00", "13")
    visit.wait_said("Sent")
    visit.wait_said("No response yet")
    visit.venue.kill("h1")
    visit.venue.wait_gone("h1", 10)
    trade(others, "108.02")
    visit.page.wait(lambda: "no data since" in visit.page.text("#age"))
    visit.venue.start_node("h1")
    visit.wait_said("The request had no effect")
    visit.send("90.00", "5")
    visit.wait_said("Buy order is in the book")
    assert newest(visit)[:3] == ["5", "1", "7"]
    live = len(newest(visit, "&open=true"))
    visit.page.wait(lambda: f"Open orders {live}" in visit.page.text("#lists"))
    trade(others, "108.03")
    visit.page.wait(lambda: tape(visit)[:4] == ["108.03", "108.02", "108.01", *before])


def trade(client, price):
    client.enter("ALDER", "SELL", 3, price)
    client.enter("ALDER", "BUY", 3, price).wait(timeout=60)


def tape(visit):
    """Prices of the last trades, the newest first."""
    return visit.page.run(
        "return [...document.querySelectorAll('#tape tr')].map((row) => row.cells[1].innerText)"
    )
