"""The console sends only the order that the user meant, and its preview agrees with the venue.

The tests share one browser. Set QUORATE_SEED to repeat the comparison of the previews.
"""

import json
import os
import random
import re
from decimal import Decimal

import pytest

from tests.support.browser import DRIVER, browser
from tests.support.console import ENTER, ESCAPE, with_console

pytestmark = [
    pytest.mark.integration,
    pytest.mark.timeout(300),
    pytest.mark.skipif(DRIVER is None, reason="chromedriver is not installed (chromium-driver)"),
]

TAB, UP, DOWN = "\ue004", "\ue013", "\ue015"  # These are WebDriver's names for the keys.
TYPES = (
    "LIMIT", "MARKET", "MARKET_TO_LIMIT", "STOP", "STOP_LIMIT", "TRAILING_STOP",
    "TRAILING_STOP_LIMIT", "PEG_PRIMARY", "PEG_MARKET", "PEG_MIDPOINT",
)  # fmt: skip
# A press is counted when it happens, so a test need not wait for a request that must not come.
COUNT_PRESSES = """
    window.presses = 0;
    addEventListener("click", ({target}) => (presses += target.matches("button")));
"""
# The script replaces the ticket's contents, and returns what the ticket then shows.
WRITE = """
    return import("/web/market/ticket_form.js").then(({write, read}) => {
        write(%s);
        ticket.dispatchEvent(new Event("input"));
        const [label, preview, caveat] = ["send", "forecast", "caveat"]
            .map((id) => document.getElementById(id).textContent);
        return {label, preview, caveat, values: read().values};
    });
"""
KNOWN = """
    return import("/web/state.js").then(({state, instrument, openOrders}) =>
        [state.bids, state.asks, instrument().last_price, instrument().phase, openOrders().length]);
"""
WARNING = "#ticket .unprotected"
# The next request with this method waits until the test calls `proceed`.
DELAY = """
    const real = fetch;
    window.proceed = null;
    window.fetch = async (path, options) => {
        if (options.method === %s) {
            window.fetch = real;
            await new Promise((resolve) => (window.proceed = resolve));
        }
        return real(path, options);
    };
"""
PASTE = """
    const clipboardData = new DataTransfer();
    clipboardData.setData("text", "100\\r\\n200\\r\\n");
    ticket.order_qty.select();
    ticket.order_qty.focus();
    ticket.order_qty.dispatchEvent(new ClipboardEvent("paste", {clipboardData, bubbles: true}));
"""


@pytest.fixture(scope="module")
def page(tmp_path_factory):
    with browser(tmp_path_factory.mktemp("browser")) as window:
        window.screen(1440, 900)
        yield window


def write(console, **values):
    return console.page.run(WRITE % json.dumps(values))


def assert_keys_press_nothing(page):
    """The focus is restored for the second key, as when the user returns to the window."""
    before = page.run("window.held = document.activeElement; return presses")
    for key in (" ", ENTER):
        page.key(key)
        assert page.run("held.focus(); return presses") == before


def tab_to(page, selector):
    for _ in range(60):
        page.key(TAB)
        if page.run(f"return document.activeElement.matches({selector!r})"):
            return
    raise AssertionError(f"the Tab key does not reach {selector}")


def leftover_focus_does_nothing(console):
    page = console.page
    page.run(COUNT_PRESSES)
    console.fill(price="99.00")
    console.press("#send")
    console.expect("#cancelAll", "Cancel 1 order in A1")
    assert_keys_press_nothing(page)
    console.press("#cancelAll")
    console.expect("#said b", "1 order canceled")
    assert_keys_press_nothing(page)

    console.fill(price="99.01")
    page.run("ticket.querySelector('summary').focus()")
    tab_to(page, "#send")
    page.key("?")
    page.key(ENTER)
    console.expect(lambda: page.run("return document.activeElement.id"), "send")
    assert_keys_press_nothing(page)
    page.run("ticket.querySelector('summary').focus()")
    tab_to(page, "#send")
    page.key(" ")
    console.expect(lambda: [one["price"] for one in console.open_orders()], ["99.01"])
    assert_keys_press_nothing(page)

    console.press("#ticket label:has([name=ord_type]) select")
    page.key(ESCAPE)
    page.run("ticket.ord_type.focus()")
    page.key(DOWN)
    assert console.text("#send") == "Buy 100 OAK at 99.01"

    page.run("symbol.focus()")
    page.key("e")
    console.page.wait(lambda: "ELM" in console.text("#send"))
    page.run("symbol.add(new Option('SPRUCE'))")
    page.key("s")
    console.expect("#send", "Sell 100 ELM at 50.00")
    console.set("#symbol", "OAK")
    console.wait_until_loaded()


def misplaced_legs_are_not_sent(console):
    for side, sign, touch in (("BUY", 1, "100.05"), ("SELL", -1, "99.95")):
        passive, beyond, far = (f"{100 + sign * distance}.00" for distance in (-1, 2, 3))
        for terms, entry in (
            ({"price": passive}, passive),
            ({"price": beyond}, touch),
            ({"price": passive, "time_in_force": "AT_THE_CLOSE"}, passive),
            ({"ord_type": "MARKET"}, touch),
            ({"ord_type": "MARKET_TO_LIMIT"}, touch),
            ({"ord_type": "STOP", "stop_price": beyond}, beyond),
            ({"ord_type": "STOP_LIMIT", "stop_price": beyond, "price": far}, beyond),
            ({"ord_type": "TRAILING_STOP", "trail": "2"}, beyond),
        ):
            for leg, direction in (("take_profit", sign), ("stop_loss", -sign)):
                where = "above" if direction > 0 else "below"
                noun = leg.replace("_", "-")
                shown = write(console, side=side, **terms, **{leg: entry})
                assert shown["label"] == f"Enter a {noun} price {where} the entry price of {entry}."
                valid = str(Decimal(entry) + direction * Decimal("0.01"))
                shown = write(console, side=side, **terms, **{leg: valid})
                assert shown["label"].startswith(side.capitalize())

    console.call("POST", "/v1/orders/cancel", {"account": "A1"})
    console.order("BUY", 10, "99.00", take_profit="99.50")
    console.expect(lambda: [row[2] for row in console.rows("#mine")], ["99.00", "99.50"])
    for row, price, entry in ((1, "99.60", "99.60"), (2, "98.00", "99.00")):
        console.press(f"#mine tbody tr:nth-child({row}) button")
        console.fill(price=price)
        problem = f"Enter a take-profit price above the entry price of {entry}."
        assert console.text("#send") == problem
        console.page.key(ESCAPE)
    console.call("POST", "/v1/orders/cancel", {"account": "A1"})


def enter_does_not_repeat_an_entry_without_its_legs(console):
    write(console, side="BUY", price="99.00", order_qty="10", take_profit="101", stop_loss="98")
    console.press("#ticket [name=order_qty]")
    console.page.key(ENTER)
    console.expect("#send", "Buy 10 OAK at 99.00")
    assert_keys_press_nothing(console.page)
    console.call("POST", "/v1/orders/cancel", {"account": "A1"})


def pasted_cells_are_invalid(console):
    problem = "Enter a quantity such as 100."
    assert write(console, price="99", order_qty="100\t200")["label"] == problem
    write(console, price="99")
    console.page.run(PASTE)
    assert console.text("#send") == problem


def a_close_leaves_a_new_ticket(console):
    console.administer("deposit-shares", account="A1", symbol="OAK", quantity="-999990")
    console.press("#lists [value=positions]")
    console.page.wait(lambda: ["OAK", "10"] in [row[:2] for row in console.rows("#mine")])
    console.press("#mine [data-key=OAK] button")
    console.expect_outcome("Closing the position")
    console.page.key(ESCAPE)
    console.expect("#send", "Buy 100 OAK at 99.95")
    assert "Closing" not in console.text("#said")
    console.press("#mine [data-key=OAK] button")
    console.page.key(ENTER)
    console.expect_outcome("Sold 10 OAK")
    console.expect("#send", "Buy 100 OAK at 99.95")
    console.page.key("\ue00a")  # The key Alt, as in a switch to another window, changes nothing.
    assert_keys_press_nothing(console.page)


def begin_close(console, quantity, label):
    console.expect("[data-live=position]", f"{quantity} OAK")
    console.expect("#mine [data-key=OAK] td:nth-child(2)", str(quantity))  # The row can lag.
    console.press("#mine [data-key=OAK] button")
    console.expect("#send", label)


def held(console):
    positions = console.get("/v1/accounts/A1")["positions"]
    return sum(int(one["qty"]) for one in positions if one["symbol"] == "OAK")


def a_close_takes_the_orders_of_its_position(console):
    """An unfilled entry keeps its legs."""
    waiting = console.order("BUY", 5, "98.00", take_profit="103", stop_loss="97")["link_id"]
    console.order("BUY", 30, "100.05", take_profit="102", stop_loss="98")
    console.order("BUY", 10, "100.05")
    console.order("SELL", 10, None, ord_type="STOP", stop_price="97.50")
    begin_close(console, 40, "Cancel 3 orders, then sell 40 OAK at market")
    cancels = "Sell 30 at 102.00, GTC; Sell 30, stop 98.00, GTC; Sell 10, stop 97.50"
    assert console.text("#forecast") == f"cancels {cancels}. Then: fills at once, down to 99.95"
    console.press("#send")
    console.expect_outcome("Sold 40 OAK")
    assert console.text(WARNING) == ""
    assert (held(console), [one["link_id"] for one in console.open_orders()]) == (0, [waiting] * 3)
    console.call("POST", "/v1/orders/cancel", {"account": "A1"})

    console.administer("set-limits", account="A1", short_limit="1000")
    console.order("SELL_SHORT", 20, "99.95", take_profit="99", stop_loss="101")
    begin_close(console, -20, "Cancel 2 orders, then buy 20 OAK at market")
    console.press("#send")
    console.expect_outcome("Bought 20 OAK")
    assert (held(console), console.open_orders()) == (0, [])


def close_during(console, method, disturb):
    """Send the Close, and call `disturb` before its first request with this method arrives."""
    console.page.run(DELAY % json.dumps(method))
    console.press("#send")
    console.page.wait(lambda: console.page.run("return Boolean(window.proceed)"))
    disturb()
    console.page.run("proceed()")


def a_close_that_fails_halfway_says_so(console):
    def set_phase(phase):
        console.administer("set-phase", symbol="OAK", phase=phase)

    console.order("BUY", 30, "100.05", take_profit="100.04", stop_loss="98")
    begin_close(console, 30, "Cancel 2 orders, then sell 30 OAK at market")
    set_phase("HALTED")
    refusal = "rejected: the instrument is halted"
    console.expect("#send", f"The position keeps its orders, because this one would be {refusal}.")
    console.expect("#phase", "Phasehalted, until an operator ends it")
    set_phase("CONTINUOUS")
    for qty, value, limit in (("29", "9000", "29 OAK"), ("30", "2999", "2,999.00")):
        console.administer("set-limits", account="A1", max_order_qty=qty, max_order_value=value)
        console.page.wait(lambda end=f"one order is {limit}.": console.text("#send").endswith(end))
    console.administer("set-limits", account="A1", max_order_qty="1000", max_order_value="900000")
    console.expect("#send", "Cancel 2 orders, then sell 30 OAK at market")
    close_during(console, "DELETE", lambda: console.order("BUY", 10, "100.04", account="B1"))
    console.expect_outcome("Not sent, because the position has changed to 20")
    console.page.wait(lambda: "still long 20 OAK. Close has canceled 2" in console.text(WARNING))
    assert (held(console), console.open_orders()) == (20, [])

    console.order("SELL", 20, None, ord_type="STOP", stop_price="97.50")
    console.expect(WARNING, "")
    begin_close(console, 20, "Cancel 1 order, then sell 20 OAK at market")
    close_during(console, "POST", lambda: set_phase("HALTED"))
    console.expect_outcome("Rejected. The instrument is halted")
    console.page.reload()
    console.page.wait(lambda: "still long 20 OAK. Close has canceled 1" in console.text(WARNING))
    set_phase("CONTINUOUS")


def a_phone_shows_the_whole_order_and_its_result(console):
    page = console.page
    page.screen(390, 844)
    console.order("BUY", 10, "99.00", take_profit="101")
    page.wait(lambda: "dormant" in page.text("#mine"))
    console.order("SELL", 4, "100.00", account="B1")
    console.fill(price="100.00", order_qty="10", time_in_force="IOC")
    console.press("#send")
    page.wait(lambda: "Bought 4 of 10 OAK" in page.text("#results"))
    assert page.run("return results.getBoundingClientRect().bottom") <= 844 - 48
    page.run("location.hash = 'orders'")
    page.wait(lambda: "canceled" in page.text("#all"))
    shown = page.text("#all tbody tr").split()
    assert shown[1:] == ["Buy", "10", "OAK", "100.00", "4", "100.00", "canceled", "IOC"]
    page.screen(1440, 900)


def the_keyboard_selects_every_order(console):
    console.order("SELL", 5, None, ord_type="STOP", stop_price="99.95")
    console.order("SELL", 1, "99.95")
    console.page.wait(lambda: "triggered stop 99.95" in console.text("#all"))
    tab_to(console.page, "#all tbody tr")
    keys = console.page.run("return [...all.tBodies[0].rows].map((row) => row.dataset.key)")
    for _ in range(3):
        console.page.key(UP)
    for key in keys[:2]:
        console.page.wait(lambda key=key: console.text("#story h2").startswith(f"Order {key}:"))
        story = console.text("#story ol")
        console.page.key(DOWN)
    assert "Triggered: 5 open at market" in story
    console.page.run("all.parentNode.focus()")
    console.page.key(UP)
    console.page.wait(lambda: console.text("#story h2").startswith(f"Order {keys[1]}:"))
    console.page.run("location.hash = 'market'")


def a_disabled_user_is_told_why(console):
    console.administer("disable-user", user="ONE")
    why = "an administrator has disabled this user"
    console.expect("#refused", f"Your login has ended, because {why}.")


def an_auditor_cannot_buy(console):
    console.page.open("about:blank")
    console.page.open(f"{console.url}#token={console.world.token('AUDI')}")
    console.expect("#me", "AUDI")
    console.page.run("location.hash = 'market'")
    console.page.wait(lambda: "trade" in console.text("#send"))
    assert console.page.run("return ticket.querySelector('.buy').disabled && send.ariaDisabled")


def a_divisible_instrument_starts_with_one_unit(console):
    console.administer("add-instrument", symbol="YEW", decimals=2, lot_size="0.01")
    console.page.wait(lambda: "YEW" in console.text("#symbol"))
    console.set("#symbol", "YEW")
    assert console.page.run("return ticket.order_qty.value") == "1"
    console.administer("add-instrument", symbol="COIN", decimals=3, lot_size="0.001", tick_size="1")
    console.page.wait(lambda: "COIN" in console.text("#symbol"))
    console.set("#symbol", "COIN")
    assert console.page.run("return ticket.order_qty.value") == "0.001"


def test_the_ticket_sends_only_what_was_meant(page):
    def check(console):
        console.order("BUY", 500, "99.95", account="B1")
        console.order("SELL", 500, "100.05", account="B1")
        console.open()
        leftover_focus_does_nothing(console)
        misplaced_legs_are_not_sent(console)
        enter_does_not_repeat_an_entry_without_its_legs(console)
        pasted_cells_are_invalid(console)
        a_close_leaves_a_new_ticket(console)
        a_close_takes_the_orders_of_its_position(console)
        a_close_that_fails_halfway_says_so(console)
        a_phone_shows_the_whole_order_and_its_result(console)
        the_keyboard_selects_every_order(console)
        a_divisible_instrument_starts_with_one_unit(console)
        a_disabled_user_is_told_why(console)
        an_auditor_cannot_buy(console)
        assert [line for line in page.messages() if "Uncaught" in line] == []

    with_console(page, check)


def random_terms(draw, ord_type):
    def near():
        return f"{100 + draw.choice((-40, -8, -2, -1, 0, 1, 2, 8, 40)) / 100:.2f}"

    terms = {"ord_type": ord_type, "side": draw.choice(("BUY", "SELL")), "price": near()}
    terms |= {"stop_price": near(), "order_qty": draw.choice(("5", "25", "215", "400"))}
    terms |= draw.choice(({"trail": "0.05"}, {"trail": "2"}, {"trail_percent": "0.137"}))
    terms["trigger"] = draw.choice(("", "", "BEST_PRICE", "IF_TOUCHED"))
    others = ("IOC", "FOK", "GTC", "AT_THE_OPEN", "AT_THE_CLOSE")
    terms["time_in_force"] = draw.choice(("DAY",) * 8 + others)
    attributes = (
        ("post_only", "CANCEL"), ("post_only", "SLIDE"), ("min_qty", "20"), ("min_qty", "210"),
        ("display_qty", "10"), ("is_hidden", True), ("self_trade", "CANCEL_NEWEST"),
    )  # fmt: skip
    count = draw.choice((0, 1, 1, 2) if ord_type == "LIMIT" else (0, 0, 0, 0, 1))
    return terms | dict(draw.sample(attributes, count))


def agrees(console, preview, sent, order):
    """Whether the venue's response `order` is what the preview has stated."""
    if preview.startswith("unknown"):
        return True
    if preview.startswith("rejected") or "order_id" not in order:
        return preview.startswith("rejected") and "reason" in order and "ord_status" not in order
    filled, is_open = int(order["cum_qty"]), order["leaves_qty"] != "0"
    if found := re.fullmatch(r"(?:fills at once,|(\d+) fill) \w+ to ([\d.]+)(.*)", preview):
        stated, rest = int(found[1] or sent["order_qty"]), found[3]
        if "unknown" in rest:
            return filled >= stated
        last = console.get("/v1/instruments/OAK")["last_price"]
        return (filled, Decimal(last), is_open) == (stated, Decimal(found[2]), "open" in rest)
    if filled or is_open == preview.startswith("canceled"):
        return False
    if preview.startswith("trails"):
        prices = [Decimal(order[name]) for name in ("stop_price", "price") if order[name]]
        stated = [Decimal(one) for one in re.findall(r"\d+\.\d+", preview)]
        return stated == prices[: 1 + sent["ord_type"].endswith("LIMIT")]
    if preview.startswith(("rests", "repriced")):
        is_moved = Decimal(order["price"]) != Decimal(sent["price"])
        return is_moved == preview.startswith("repriced")
    return True


class Market:
    """B1 quotes 10 shares at each of 22 prices on both sides, or fewer where the book is thin."""

    def __init__(self, console):
        self.console, self.levels = console, 22

    def restore(self):
        console = self.console
        console.call("POST", "/v1/orders/cancel", {"account": "A1"})
        book = console.get("/v1/instruments/OAK/book?depth=50")
        for side, name, sign in (("BUY", "bids", -1), ("SELL", "asks", 1)):
            present = {Decimal(level["price"]) for level in book[name]}
            for ticks in range(1, self.levels + 1):
                if (price := 100 + sign * Decimal(ticks) / 100) not in present:
                    console.order(side, 10, str(price), account="B1")

    def wait_for_page(self):
        console = self.console
        book = console.get("/v1/instruments/OAK/book?depth=20")
        sides = [[[one["price"], one["qty"]] for one in book[name]] for name in ("bids", "asks")]
        instrument = console.get("/v1/instruments/OAK")
        known = [*sides, instrument["last_price"], instrument["phase"], len(console.open_orders())]
        console.expect(lambda: console.page.run(KNOWN), known)

    def compare(self, **terms):
        """Send the ticket's order, and return the preview, which must agree with the response."""
        self.wait_for_page()
        shown = write(self.console, **terms)
        sent = {name: value for name, value in shown["values"].items() if value}
        sent |= {"account": "A1", "symbol": "OAK", "side": terms["side"]}
        order = self.console.call("POST", "/v1/orders", sent)
        assert shown["preview"], shown
        assert agrees(self.console, shown["preview"], sent, order), (shown["preview"], sent, order)
        is_certain = shown["preview"].startswith(("rejected", "unknown"))
        assert ("ollars" in shown["caveat"]) != is_certain
        self.restore()
        return shown["preview"]


def compare_known_cases(market):
    deep = market.compare(side="BUY", ord_type="MARKET", order_qty="215")
    assert deep == "200 fill up to 100.20, the rest is unknown beyond the 20 displayed levels"
    trailing = {"ord_type": "TRAILING_STOP_LIMIT", "trail": "2", "stop_price": "50", "price": "49"}
    assert market.compare(side="SELL", **trailing) == "trails from stop 98.22, limit 97.22"
    reached = market.compare(side="SELL", ord_type="STOP", stop_price="105")
    assert reached == "rejected: the stop price is already reached"
    market.console.order("SELL", 10, "100.00", is_hidden=True)
    own = market.compare(side="BUY", price="100.00", self_trade="CANCEL_NEWEST")
    assert own == "unknown: it can meet your own order"


@pytest.mark.parametrize("rounds", [1, pytest.param(25, marks=pytest.mark.slow)])
def test_the_preview_agrees_with_the_venue(page, rounds):
    seed = os.environ["QUORATE_SEED"]
    print(f"seed: {seed}")
    draw = random.Random(seed)

    def check(console):
        console.administer("deposit", account="B1", amount="100000000")
        console.administer("deposit-shares", account="B1", symbol="OAK", quantity="1000000")
        market = Market(console)
        market.restore()
        console.open()
        compare_known_cases(market)
        previews = []
        for phase, market.levels, types in (
            ("CONTINUOUS", 22, TYPES + ("LIMIT",) * 3),
            ("CONTINUOUS", 3, TYPES + ("LIMIT",) * 3),
            ("CONTINUOUS", 0, TYPES[:3]),
            (draw.choice(("PRE_OPEN", "OPENING_AUCTION", "CLOSING_AUCTION")), 3, TYPES),
            ("HALTED", 0, TYPES[:1]),
        ):
            console.call("POST", "/v1/orders/cancel", {"account": "B1"}, "SAM")
            if phase != "CONTINUOUS":
                console.administer("set-phase", symbol="OAK", phase=phase)
            market.restore()
            previews += [market.compare(**random_terms(draw, one)) for one in types * rounds]
        assert sum(one.startswith("unknown") for one in previews) < len(previews) * 0.7
        assert [line for line in page.messages() if "Uncaught" in line] == []

    with_console(page, check)
