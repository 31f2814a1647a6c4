"""The web console in a browser, with a venue in the same process.

The test runs in a thread beside the gateway's event loop, so it needs no `await`.
"""

import asyncio
import json
import time

from oms.venue.history.store import FILE
from tests.unit.gateways.administered_api import PASSWORD, play_administered
from tests.unit.gateways.traded_market import TradedMarket

ENTER, ESCAPE = "\ue007", "\ue00c"  # These are WebDriver's names for the keys.
USER = "ONE"  # ONE trades A1 and A2. SAM, of another participant, trades B1.


class Console:
    def __init__(self, page, world, loop):
        self.page, self.world, self._loop = page, world, loop
        self.url = f"http://127.0.0.1:{world.api.server.port}/"

    def _await(self, coroutine):
        return asyncio.run_coroutine_threadsafe(coroutine, self._loop).result(60)

    def call(self, method, path, body=None, user=USER):
        return self._await(self.world.call(user, method, path, body)).body

    def get(self, path):
        return self.call("GET", path)

    def administer(self, operation, /, **values):
        async def perform():
            self.world.own(operation, **values)
            await self.world.caught_up()

        self._await(perform())

    def write_database(self, folder):
        """Give the running gateway a reporting database with the log so far."""

        async def write():
            self.world.api.venue.tables = folder / FILE
            market = TradedMarket(self.world.api)
            market.write_database()
            market.request.call.venue.past_days._tables = folder / FILE

        self._await(write())

    def pass_seconds(self, seconds):
        self._loop.call_soon_threadsafe(self.world.api.pass_time, seconds * 10**9)

    def order(self, side, qty, price, account="A1", symbol="OAK", **more):
        body = {"account": account, "symbol": symbol, "side": side, "order_qty": str(qty)}
        user = "SAM" if account == "B1" else USER
        return self.call("POST", "/v1/orders", body | {"price": price} | more, user)

    def orders(self, account="A1", query=""):
        return self.get(f"/v1/orders?account={account}&limit=1000{query}")["orders"]

    def open_orders(self, account="A1"):
        return self.orders(account, "&open=true")

    def open(self):
        self.page.open("about:blank")
        self.page.open(f"{self.url}#token={self.world.token(USER)}")
        self.wait_until_loaded()

    def wait_until_loaded(self):
        self.page.wait(lambda: self.text("#lists button")[-1].isdigit() and self.text("#available"))
        self.page.wait(lambda: self.text("[data-live=spread]"))

    def end_login(self):
        """Let every token expire."""
        self.pass_seconds(16 * 60)
        self._await(asyncio.sleep(0))
        self.world.tokens.clear()

    def log_in(self, name=USER):
        self.page.wait(lambda: self.page.run("return login.open"))
        self.page.run(f"user.value = {name!r}; password.value = {PASSWORD!r}; password.focus()")
        self.page.key(ENTER)
        self.page.wait(lambda: not self.page.run("return login.open"))

    def text(self, selector):
        script = f"return document.querySelector({json.dumps(selector)})?.textContent ?? ''"
        return " ".join(self.page.run(script).split())

    def rows(self, table):
        return self.page.run(
            f"return [...document.querySelector('{table}').tBodies[0].rows]"
            ".map(({cells}) => [...cells].map((cell) => cell.textContent))"
        )

    def ladder(self):
        """The bid quantity, the price and the ask quantity of each row that has orders."""
        return self.page.run(
            "return [...document.querySelectorAll('.rung')]"
            ".map((rung) => [...rung.querySelectorAll('em, b')].map((one) => one.textContent))"
            ".filter(([bid, , ask]) => bid || ask)"
        )

    def expect(self, read, wanted, seconds=30):
        """Wait until `read`, which is a function or a selector, gives this value."""
        deadline = time.monotonic() + seconds
        while (found := read() if callable(read) else self.text(read)) != wanted:
            assert time.monotonic() < deadline, f"found {found!r}, wanted {wanted!r}"
            time.sleep(0.03)
        self.page.repaint()

    def expect_outcome(self, text):
        self.page.wait(lambda: text in self.text("#said"))

    def set(self, selector, value):
        self.page.run(
            f"const input = document.querySelector({json.dumps(selector)});"
            f"input[input.type === 'checkbox' ? 'checked' : 'value'] = {json.dumps(value)};"
            "for (const name of ['input', 'change'])"
            "  input.dispatchEvent(new Event(name, {bubbles: true}));"
        )

    def fill(self, **fields):
        for name, value in fields.items():
            self.set(f"#ticket [name={name}]", value)

    def press(self, selector, count=1):
        """Click, and then take the pointer away. `count` is the number in a double click."""
        x, y = self.page.center(selector)
        self.page.click_at(x, y, count)
        self.page.devtools("Input.dispatchMouseEvent", type="mouseMoved", x=1, y=1)


def with_console(page, test):
    """Call `test` with a console on a new venue. The test opens the page."""

    async def scenario(world):
        world.own("add-user", name=USER, accounts=["A1", "A2"])
        await world.caught_up()
        console = Console(page, world, asyncio.get_running_loop())
        try:
            await asyncio.to_thread(test, console)
        finally:
            await asyncio.to_thread(page.open, "about:blank")

    play_administered(scenario)
