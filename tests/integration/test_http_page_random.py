"""A user does random things in the console while the market changes.

After each step, the figures on the page must equal those of the REST API, and every new order in
the venue must be the one that the pressed button named. Set QUORATE_SEED to repeat a run.
"""

import os
import random
import time
from decimal import ROUND_HALF_UP, Decimal

import pytest

from tests.support.browser import DRIVER, browser
from tests.support.console import ENTER, ESCAPE, with_console

pytestmark = [
    pytest.mark.integration,
    pytest.mark.skipif(DRIVER is None, reason="chromedriver is not there (chromium-driver)"),
]

PRICES = {"OAK": 100, "ELM": 50}
ACCOUNTS = ("A1", "A2")
PHASES = ("CONTINUOUS",) * 4 + ("PRE_OPEN", "OPENING_AUCTION", "HALTED")
READ_PAGE = """
    const text = (selector) => document.querySelector(selector).textContent;
    const cells = (table) => [...table.tBodies[0].rows]
        .filter((row) => !row.querySelector("[aria-disabled]"))
        .map((row) => [...row.cells].map((cell) => cell.textContent));
    const live = (names) => names.map((name) => text(`[data-live=${name}]`));
    return {
        selection: [whose.value, symbol.value],
        headline: live(["last", "phase", "position", "here", "cash", "volume", "bid", "ask"]),
        instruments: cells(instruments).map(([, last]) => last),
        count: text("#lists button"),
        rows: cells(mine).map((row) => mine.dataset.list === "positions" ? row : row.slice(1)),
        book: [...document.querySelectorAll(".rung:not(.is-fold)")]
            .map((rung) => [...rung.querySelectorAll("em, b")].map((one) => one.textContent)),
    };
"""


def number(value, decimals=0):
    """Format as the console does: with separators, and with at least these decimal places."""
    value = Decimal(value)
    return f"{value:,.{max(decimals, -value.normalize().as_tuple().exponent)}f}"


def rounded(value, decimals):
    return Decimal(value).quantize(Decimal(10) ** -decimals, ROUND_HALF_UP) + 0


def price(value):
    return "" if value is None else number(value, 2)


def profit(value):
    cents = rounded(value, 2)
    return f"{'+' if cents > 0 else ''}{number(cents, 2)}"


def label_of(order, subject=None):
    """What a button must say in order to place this order."""
    subject = subject or order["side"].capitalize()
    at = "market" if order["ord_type"] == "MARKET" else price(order["price"])
    parts = [f"{subject} {number(order['order_qty'])} {order['symbol']} at {at}"]
    parts += [order["time_in_force"]] if order["time_in_force"] != "DAY" else []
    parts += [f"display {number(order['display_qty'])}"] if order["display_qty"] else []
    return ", ".join(parts)


class User:
    def __init__(self, console, draw):
        self.console, self.page, self.draw = console, console.page, draw
        self.account, self.symbol, self.tab = "A1", "OAK", "orders"
        self.named = None  # The button's text, if this step has pressed it.
        self.orders = {}
        self.placed = 0

    def random_price(self, symbol):
        return f"{PRICES[symbol] + self.draw.choice((-90, -3, -1, 0, 1, 2, 120)) / 100:.2f}"

    def click(self, selector):
        """Click once, or twice with the response in between."""
        if not self.page.run(f"return document.querySelector({selector!r})?.offsetWidth"):
            return
        x, y = self.page.center(selector)
        self.page.click_at(x, y)
        if self.draw.random() < 0.5:
            self.settle()
            self.page.click_at(x, y, 2)
        self.page.devtools("Input.dispatchMouseEvent", type="mouseMoved", x=1, y=1)

    def settle(self):
        self.page.wait(lambda: "Sent" not in self.console.text("#said"))

    def step_select(self):
        self.account, self.symbol = self.draw.choice(ACCOUNTS), self.draw.choice([*PRICES])
        self.console.set("#whose", self.account)
        self.console.set("#symbol", self.symbol)

    def step_tab(self):
        self.tab = self.draw.choice(("orders", "orders", "fills", "positions"))
        self.click(f"#lists [value={self.tab}]")

    def step_send(self):
        self.click(f".sides .{self.draw.choice(('buy', 'sell'))}")
        values = {
            "ord_type": self.draw.choice(("LIMIT",) * 5 + ("MARKET",)),
            "time_in_force": self.draw.choice(("DAY", "DAY", "GTC", "IOC")),
            "price": self.random_price(self.symbol).replace(".", self.draw.choice(".,")),
            "order_qty": self.draw.choice(("30", "200", "1,000", "1.000", "")),
            "display_qty": self.draw.choice(("", "", "", "10")),
        }
        for name, value in values.items():
            is_enabled = self.page.run(f"return !ticket.elements.{name}.disabled")
            if is_enabled and self.draw.random() < 0.7:
                self.console.fill(**{name: value})
        self.named = self.console.text("#send")
        if self.draw.random() < 0.7:
            self.click("#send")
        else:
            self.page.run("ticket.order_qty.focus()")
            self.page.key(ENTER)

    def step_row_button(self):
        """Press a button in a row. Change and Close can select another instrument."""
        place = self.draw.choice(("first", "first", "last"))
        self.click(f"#mine tbody button:{place}-child:not([aria-disabled])")
        self.symbol = self.page.run("return symbol.value")

    def step_cancel_all(self):
        self.click("#cancelAll")

    def step_escape(self):
        self.page.key(ESCAPE)

    def step_reload(self):
        self.page.reload()
        self.console.wait_until_loaded()
        self.tab = "orders"

    def step_expire(self):
        before = self.console.text("#send")
        self.console.end_login()
        self.console.log_in()
        self.page.key(ENTER)
        assert self.console.text("#send") == before

    def step_others_trade(self):
        for _ in range(3):
            symbol, side = self.draw.choice([*PRICES]), self.draw.choice(("BUY", "SELL"))
            self.console.order(side, 40, self.random_price(symbol), "B1", symbol)

    def step_phase(self):
        symbol = self.draw.choice([*PRICES])
        phase = self.draw.choice(PHASES)
        if phase != self.console.get(f"/v1/instruments/{symbol}")["phase"]:
            self.console.administer("set-phase", symbol=symbol, phase=phase)

    def step_bust(self):
        fills = self.console.get(f"/v1/executions?account={self.account}")["executions"]
        if fills and not fills[-1]["is_busted"]:
            self.console.administer("bust", match_id=fills[-1]["match_id"])
            self.orders = self.all_orders()  # A bust reduces the orders of both sides.

    def all_orders(self):
        return {one["order_id"]: one for name in ACCOUNTS for one in self.console.orders(name)}

    def check_orders(self):
        """At most one order is new or has other terms, and the button has named it."""
        now = self.all_orders()
        found = []
        for order_id, order in now.items():
            before = self.orders.get(order_id)
            if before is None:
                found.append((order["account"], label_of(order)))
            elif label_of(before) != label_of(order):
                subject = f"Change order {order_id} to {order['side'].lower()}"
                found.append((order["account"], label_of(order, subject)))
        assert found in ([], [(self.account, self.named)])
        self.placed += len(found)
        self.orders, self.named = now, None

    def expected_rows(self, account, instruments):
        if self.tab == "positions":
            return [
                [
                    one["symbol"],
                    number(one["qty"]),
                    price(rounded(Decimal(one["cost"]) / Decimal(one["qty"]), 4)),
                    price(instruments[one["symbol"]]["last_price"]),
                    profit(one["unrealised"]),
                    profit(one["realised"]),
                    "Close",
                ]
                for one in account["positions"]
                if one["qty"] != "0"
            ]
        if self.tab == "fills":
            query = f"/v1/executions?account={self.account}&newest_first=true"
            verbs = {"BUY": ("Bought", "Busted: buy"), "SELL": ("Sold", "Busted: sell")}
            return [
                [
                    f"{verbs[one['side']][one['is_busted']]} {one['symbol']}",
                    number(one["last_qty"]),
                    price(one["last_price"]),
                    number(one["fee"], 2),
                    one["order_id"],
                ]
                for one in self.console.get(query)["executions"]
            ]
        return [
            [
                f"{one['side'].capitalize()} {number(one['order_qty'])} {one['symbol']}",
                "market" if one["ord_type"] == "MARKET" else price(one["price"]),
                number(one["cum_qty"]),
                price(one["avg_price"] and rounded(one["avg_price"], 4)),
                "open" if one["ord_status"] == "NEW" else "partially filled",
                "ChangeCancel",
            ]
            for one in reversed(self.console.open_orders(self.account))
        ]

    def expected_page(self, shown_prices):
        get, path = self.console.get, f"/v1/instruments/{self.symbol}"
        instruments = {one["symbol"]: one for one in get("/v1/instruments")["instruments"]}
        instrument, account = instruments[self.symbol], get(f"/v1/accounts/{self.account}")
        [position] = [one for one in account["positions"] if one["symbol"] == self.symbol]
        book, bars = get(f"{path}/book"), get(f"{path}/bars")["bars"]
        # In an auction, this query also has the market orders, priced at their collar of 5 %.
        # They are not displayed, and the limit orders of this test are within 2.4 %.
        limit_prices = {f"{PRICES[self.symbol] + ticks / 100:.2f}" for ticks in range(-120, 121)}
        bids, asks = (
            {
                price(level["price"]): number(level["qty"])
                for level in book[side]
                if price(level["price"]) in limit_prices
            }
            for side in ("bids", "asks")
        )
        best = [next(iter(side), "") for side in (bids, asks)]
        prices = sorted({*shown_prices, *filter(None, best)}, key=Decimal, reverse=True)
        return {
            "selection": [self.account, self.symbol],
            "headline": [
                price(instrument["last_price"]) or "–",
                instrument["phase"].lower().replace("pre_", "pre-").replace("_", " "),
                f"{number(position['qty'])} {self.symbol}",
                profit(position["unrealised"]),
                number(account["balances"][0]["cash"], 2),
                number(sum(int(bar["qty"]) for bar in bars)) if bars else "",
                *best,
            ],
            "instruments": [
                price(one["last_price"]) or f"ref {price(one['reference_price'])}"
                for one in instruments.values()
            ],
            "count": f"Open orders {account['live_orders']}",
            "rows": self.expected_rows(account, instruments),
            "book": [[bids.get(at, ""), at, asks.get(at, "")] for at in prices],
        }

    def check_figures(self):
        deadline = time.monotonic() + 30
        while True:
            shown = self.page.run(READ_PAGE)
            expected = self.expected_page([at for _, at, _ in shown["book"]])
            if shown == expected or time.monotonic() > deadline:
                break
            time.sleep(0.1)
        assert shown == expected


WEIGHTS = {
    User.step_select: 3, User.step_tab: 2, User.step_send: 9, User.step_row_button: 3,
    User.step_cancel_all: 0.5, User.step_escape: 1, User.step_reload: 1, User.step_expire: 0.7,
    User.step_others_trade: 3, User.step_phase: 2, User.step_bust: 1,
}  # fmt: skip


@pytest.mark.parametrize(
    "step_count",
    [
        pytest.param(50, marks=[pytest.mark.timeout(300)]),
        pytest.param(1000, marks=[pytest.mark.slow, pytest.mark.timeout(3600)]),
    ],
)
def test_the_page_equals_the_api_and_sends_only_what_it_names(tmp_path, step_count):
    seed = os.environ["QUORATE_SEED"]
    print(f"seed: {seed}")
    draw = random.Random(seed)

    def run(console):
        console.administer("deposit-shares", account="B1", symbol="ELM", quantity="100000")
        console.administer("deposit-shares", account="B1", symbol="OAK", quantity="100000")
        console.open()
        user = User(console, draw)
        user.check_figures()
        user.named = console.text("#send")
        user.click("#send")
        user.settle()
        user.check_orders()
        assert user.placed == 1
        for step in draw.choices([*WEIGHTS], [*WEIGHTS.values()], k=step_count):
            step(user)
            print(step.__name__, user.account, user.symbol, user.named or "")
            user.settle()
            user.check_figures()
            user.check_orders()
        assert [line for line in console.page.messages() if "Uncaught" in line] == []

    with browser(tmp_path) as page:
        page.screen(1440, 900)
        with_console(page, run)
