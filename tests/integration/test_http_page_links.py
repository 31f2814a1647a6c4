"""The console enters a bracket, lists its legs below the entry, and shows a daily limit's trip."""

import asyncio

import pytest

from tests.support.browser import DRIVER, browser
from tests.unit.gateways.http.test_http_day_limits import TRIP_TEXT, limit_account
from tests.unit.gateways.http.test_http_links import take
from tests.unit.gateways.served_api import order, play

pytestmark = [
    pytest.mark.integration,
    pytest.mark.timeout(120),
    pytest.mark.skipif(DRIVER is None, reason="chromedriver is not there (chromium-driver)"),
]

ROWS = """
    return [...document.querySelectorAll("#mine tbody tr")].map(({cells}) =>
        [cells[1].classList.contains("leg"), ...[1, 2, 5].map((at) => cells[at].textContent)]);
"""
OLDER = [False, "Buy 10 OAK", "90.00", "open"]
OWN_IN_BOOK = """
    return [...document.querySelectorAll(".rung i")].map((one) => one.textContent).filter(Boolean);
"""


def send(page, **fields):
    for name, value in fields.items():
        page.run(
            f"const input = ticket.elements.{name}; input.value = {value!r};"
            "input.dispatchEvent(new Event('input', {bubbles: true}));"
        )
    page.press("#send")


def test_a_bracket_and_a_trip(tmp_path):
    def look(url, fill):
        with browser(tmp_path) as page:
            page.open(url)
            page.wait(lambda: page.run(ROWS) == [OLDER])
            send(page, order_qty="15", price="99.00", stop_loss="99.50")
            assert page.text("#send") == "Enter a stop-loss price below the entry price of 99.00."
            send(page, take_profit="100.02", stop_loss="97")
            entry = [False, "Buy 15 OAK", "99.00", "open"]
            legs = [[True, "Sell 15 OAK", price, "dormant"] for price in ("100.02", "stop 97.00")]
            page.wait(lambda: page.run(ROWS) == [entry, *legs, OLDER])
            assert page.run("return ticket.elements.stop_loss.value") == ""
            page.wait(lambda: page.run(OWN_IN_BOOK) == ["15", "10"])  # No leg is in the book.
            fill()
            released = [
                [False, "Sell 15 OAK", "100.02", "open"],
                [True, "Sell 15 OAK", "stop 97.00", "untriggered"],
            ]
            page.wait(lambda: page.run(ROWS) == released)  # The trip has canceled the older order.
            page.press("#mine tbody tr:last-child button:last-child")
            page.wait(lambda: page.text("#lists button") == "Open orders 0")
            page.run("location.hash = 'account'")
            page.wait(lambda: page.text("#tripped") == f"{TRIP_TEXT.capitalize()}.")
            assert "Traded value today\t1,485\t1,000" in page.text("#limits")

    async def scenario(api):
        def fill():
            asyncio.run_coroutine_threadsafe(take(api, "SELL", "15", "99"), loop).result(30)

        loop = asyncio.get_running_loop()
        await api.log_in()
        limit_account(api)
        await api.call("POST", "/v1/orders", order("older", price="90"))
        url = f"http://127.0.0.1:{api.server.port}/#token={api.token}"
        await asyncio.to_thread(look, url, fill)

    play(scenario)
