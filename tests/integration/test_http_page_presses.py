"""The page takes a press as long as a person's, and keys alone, however busy the market is."""

import asyncio
import itertools

import pytest

from tests.support.browser import DRIVER, browser
from tests.unit.gateways.served_api import order, play

pytestmark = [
    pytest.mark.integration,
    pytest.mark.timeout(120),
    pytest.mark.skipif(DRIVER is None, reason="chromedriver is not there (chromium-driver)"),
]

PRESSED_MS = (60, 150, 220)
ENTER, TAB, BACKSPACE = "\ue007", "\ue004", "\ue003"  # as WebDriver calls them
# What is under the pointer when the button goes down.
NOTE_PRICES = """
    window.pressed = [];
    document.addEventListener("pointerdown", (event) =>
        pressed.push(event.target.closest(".rung")?.dataset.price), true);
"""
TRADES = "return document.querySelector('#tape').textContent"
IN_FOCUS = """
    const one = document.activeElement;
    return [one.name || one.textContent, one.closest("tr")?.dataset.key];
"""


def test_a_press_and_a_key_reach_what_they_meant(tmp_path):
    """Book and trades change all the time."""

    def look(url):
        with browser(tmp_path) as page:
            page.open(url)
            page.wait(lambda: len(page.run(TRADES)) > 100)
            every_press_of_a_price_takes_it(page)
            keys_enter_change_and_cancel(page)
            every_press_of_cancel_cancels(page)

    async def scenario(api):
        await api.log_in("U2", "P2")
        others = {"authorization": f"Bearer {api.token}"}
        for price in ("101.50", "98.50"):  # both sides always have an order
            side = "SELL" if price > "100" else "BUY"
            far = order(price, account="A2", side=side, price=price, order_qty="1000")
            await api.call("POST", "/v1/orders", far, others)
        await api.log_in()
        for number in range(len(PRESSED_MS)):
            await api.call("POST", "/v1/orders", order(f"mine-{number}", price="90.00"))
        looking = asyncio.ensure_future(
            asyncio.to_thread(look, f"http://127.0.0.1:{api.server.port}/#token={api.token}")
        )
        for n in itertools.count():
            terms = {
                "account": "A2",
                "side": "SELL" if n % 2 else "BUY",
                "order_qty": str(1 + n % 7),
            }
            price = f"{100 + (n * 37 % 19 - 9) / 100:.2f}"
            await api.call("POST", "/v1/orders", order(f"m-{n}", price=price, **terms), others)
            if looking.done():
                break
        await looking

    play(scenario)


def live(page):
    """How many orders can be canceled."""
    return page.run(
        "return document.querySelectorAll('#mine button:last-child:not([aria-disabled])').length"
    )


def every_press_of_a_price_takes_it(page):
    page.run(NOTE_PRICES)
    page.wait(lambda: page.run("return ladder.children.length > 16 && ticket.price.value"))
    taken = page.run("return ticket.price.value")
    for number in range(4 * len(PRESSED_MS)):
        before = taken
        page.press(f".rung:nth-child({4 + number})", PRESSED_MS[number % len(PRESSED_MS)])
        taken, pressed = page.run(
            "return [document.querySelector('[name=price]').value, pressed.at(-1)]"
        )
        assert taken == (pressed or before)  # A fold has no price.


def keys_enter_change_and_cancel(page):
    """And the focus stays where it was put, while rows come and go."""
    before = live(page)
    page.run("ticket.price.value = '91.00'")  # The order must rest.
    page.key("b")
    for key in (BACKSPACE, "7", ENTER):
        page.key(key)
    page.wait(lambda: live(page) == before + 1)
    assert page.run(IN_FOCUS)[0] == "order_qty"
    go_to(page, "Change")
    page.key(ENTER)
    assert page.run(IN_FOCUS)[0] == "order_qty"
    for key in (BACKSPACE, "5", ENTER):
        page.key(key)
    page.wait(lambda: "Buy 5 OAK" in page.text("#mine"))
    go_to(page, "Cancel")
    chosen, trades = page.run(IN_FOCUS), page.run(TRADES)
    page.wait(lambda: page.run(TRADES) != trades)
    assert page.run(IN_FOCUS) == chosen
    page.key(ENTER)
    page.wait(lambda: live(page) == before)
    assert page.run(IN_FOCUS) == chosen, "it stands there, and does nothing any more"
    page.key("b")


def go_to(page, word):
    """By the key that everybody has for it."""
    for _ in range(60):
        if page.run(IN_FOCUS)[0] == word:
            return
        page.key(TAB)
    raise AssertionError(page.run(IN_FOCUS))


def every_press_of_cancel_cancels(page):
    """While the pointer rests there, the row stays, too."""
    for left, pressed_ms in zip(reversed(range(len(PRESSED_MS))), PRESSED_MS, strict=True):
        page.press("#mine button:last-child:not([aria-disabled])", pressed_ms)
        page.wait(lambda left=left: live(page) == left)
