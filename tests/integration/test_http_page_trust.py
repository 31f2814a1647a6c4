"""The console sends only what its buttons name, and shows only what is true."""

from datetime import datetime
from zoneinfo import ZoneInfo

import pytest

from tests.support.browser import DRIVER, browser
from tests.support.console import ENTER, ESCAPE, with_console

pytestmark = [
    pytest.mark.integration,
    pytest.mark.timeout(180),
    pytest.mark.skipif(DRIVER is None, reason="chromedriver is not there (chromium-driver)"),
]

CHANGE = "#mine tbody tr button:first-child:not([aria-disabled])"
CANCEL = "#mine tbody tr button:last-child:not([aria-disabled])"
CASES = []


def case(function):
    CASES.append(function)


@pytest.fixture(scope="module")
def page(tmp_path_factory):
    with browser(tmp_path_factory.mktemp("browser")) as window:
        window.screen(1440, 900)
        yield window


def settle(console):
    """Return when every request that the page has begun has had its response."""
    console.page.wait(lambda: "Sent" not in console.text("#said"))


def begin_change(console):
    console.page.wait(lambda: console.text(CHANGE) == "Change")
    console.press(CHANGE)
    console.expect_outcome("Changing order")


@case
def a_double_click_sends_one_order(console):
    console.fill(price="99.00")
    console.press("#send")
    console.expect_outcome("Buy order is in the book")
    console.fill(price="99.01")  # The guard for an unedited ticket is now out of the way.
    console.press("#send", count=2)
    console.page.run("ticket.order_qty.focus()")
    console.page.devtools(
        "Input.dispatchKeyEvent", type="keyDown", key="Enter", text="\r", autoRepeat=True
    )
    settle(console)
    assert [order["price"] for order in console.orders()] == ["99"]


@case
def a_change_restores_the_ticket(console):
    order = console.order("BUY", 1000, "99.00", display_qty="100")
    console.fill(price="98.00", order_qty="7")
    begin_change(console)
    assert console.text("#send") == "Edit a field to change the order."
    console.page.key(ENTER)
    console.page.key(ESCAPE)
    assert console.text("#send") == "Buy 7 OAK at 98.00"
    assert console.page.run("return document.activeElement === document.body")
    assert console.orders() == [order]

    begin_change(console)
    console.fill(display_qty="", price="99.10")
    assert console.text("#send") == f"Change order {order['order_id']} to buy 1,000 OAK at 99.10"
    console.press("#send")
    console.expect("#send", "Buy 7 OAK at 98.00")
    [changed] = console.orders()
    assert (changed["price"], changed["display_qty"]) == ("99.1", None)


@case
def every_editable_field_of_a_change_is_sent(console):
    console.order("BUY", 10, "99.00", time_in_force="GTD", expire_at="2026-09-25T10:00:30Z")
    begin_change(console)
    editable = (
        "return [...ticket].filter((one) => one.name && !one.disabled).map((one) => one.name)"
    )
    assert console.page.run(editable) == [
        "price",
        "order_qty",
        "expire_at",
        "display_qty",
        "min_qty",
    ]
    console.fill(expire_at="2026-09-24T09:00")
    assert console.text("#send").endswith("10 OAK at 99.00, until 2026-09-24 09:00 UTC")
    console.press("#send")
    console.expect(lambda: console.orders()[0]["expire_at"][:19], "2026-09-24T09:00:00")


@case
def times_are_in_the_venues_zone(console):
    zone = ZoneInfo("America/St_Johns")
    console.world.api.server._service.venue.time_zone = zone.key
    console.expect("#zone", "Times in America/St_Johns")
    console.order("BUY", 1, "100.05")
    # The expiry is the second 01:30 of that night.
    console.order("BUY", 10, "99.00", time_in_force="GTD", expire_at="2026-11-01T05:00:00Z")
    [fill] = console.get("/v1/executions?account=A1")["executions"]
    local = datetime.fromisoformat(fill["time"]).astimezone(zone)
    console.page.wait(lambda: f"{local:%Y-%m-%d %H:%M} {zone}" in console.text("#legend"))
    console.page.wait(lambda: f"{local:%H:%M:%S}" in console.text("#tape"))
    begin_change(console)
    assert console.page.run("return ticket.expire_at.value") == "2026-11-01T01:30"
    console.fill(order_qty="20")
    console.press("#send")
    console.expect(lambda: console.open_orders()[0]["order_qty"], "20")
    assert console.open_orders()[0]["expire_at"][:19] == "2026-11-01T05:00:00"
    console.page.wait(lambda: console.text("#send").startswith(("Buy", "Enter")))
    begin_change(console)
    console.fill(expire_at="2027-03-14T02:30")
    assert "does not exist in America/St_Johns" in console.text("#send")
    console.fill(expire_at="2026-09-24T09:00")
    assert console.text("#send").endswith("until 2026-09-24 09:00 America/St_Johns")
    console.press("#send")
    console.expect(lambda: console.open_orders()[0]["expire_at"][:19], "2026-09-24T11:30:00")


@case
def a_trail_is_an_amount_or_a_percentage(console):
    console.fill(ord_type="TRAILING_STOP")
    assert console.text("#send") == "Enter either a trail amount or a trail percent."
    console.fill(trail_percent="1.5 %")
    assert "trail 1.5%" in console.text("#send")
    console.press("#send")
    console.expect(lambda: [one["trail_percent"] for one in console.orders()], ["1.5"])
    console.page.wait(lambda: "trail 1.5%" in console.text("#mine"))
    begin_change(console)
    console.fill(trail_percent="", trail="1")
    assert "trail 1.00" in console.text("#send")
    console.press("#send")
    console.expect(lambda: [one["trail"] for one in console.orders()], ["1"])


@case
def a_change_is_blocked_after_a_split(console):
    order = console.order("BUY", 10, "99.00", time_in_force="GTC")
    begin_change(console)
    console.fill(order_qty="5")
    console.administer("set-phase", symbol="OAK", phase="HALTED")
    console.administer("split", symbol="OAK", ratio="2:1")
    text = f"Order {order['order_id']} was changed elsewhere. Discard the change."
    console.expect("#send", text)
    console.press("#send")
    settle(console)
    assert console.orders()[0]["order_qty"] == "20"


@case
def the_selection_survives_a_login_and_a_reload(console):
    console.set("#whose", "A2")
    console.set("#symbol", "ELM")
    console.press(".sides .sell")
    console.fill(price="51.00")
    console.end_login()
    console.page.wait(lambda: console.page.run("return login.open"))
    for _ in range(3):
        console.page.key(ESCAPE)
    console.log_in()
    console.page.key(ENTER)
    assert console.text("#send") == "Sell 100 ELM at 51.00"
    assert console.page.run("return send.dataset.account") == "A2"
    assert console.orders("A2") == []
    console.page.reload()
    console.wait_until_loaded()
    assert console.page.run("return [whose.value, symbol.value]") == ["A2", "ELM"]
    assert console.text("#me") == "ONE"

    console.press("#logOut")
    console.page.wait(lambda: console.page.run("return window.login?.open"))
    assert not console.page.run("return sessionStorage.token")
    console.log_in("SAM")
    console.wait_until_loaded()
    assert console.page.run("return [whose.value, symbol.value, me.textContent]") == [
        "B1", "OAK", "SAM",
    ]  # fmt: skip


@case
def the_button_names_every_attribute_until_the_selection_changes(console):
    console.press(".sides .sell")
    console.fill(ord_type="STOP_LIMIT", stop_price="95", price="94,5", order_qty="1,000")
    console.fill(time_in_force="GTC", self_trade="DECREMENT", trigger="BEST_PRICE", is_short=True)
    assert console.text("#send") == (
        "Sell short 1,000 OAK, stop 95.00, limit 94.50, GTC, on self-trade decrement,"
        " triggered by the best price"
    )
    console.fill(order_qty="1.000")
    assert console.text("#send") == "The quantity 1.000 is ambiguous. Enter 1 or 1000."
    console.set("#symbol", "ELM")
    console.expect("#send", "Sell 100 ELM at 50.00")


@case
def reference_data_stays_current(console):
    console.order("BUY", 1, "100.05")
    console.expect("[data-live=last]", "100.05")
    console.administer("set-phase", symbol="ELM", phase="HALTED")
    console.administer("add-instrument", symbol="YEW", reference_price="7", phase="CONTINUOUS")
    console.expect(
        lambda: console.rows("#instruments"),
        [["OAK", "100.05", "+0.05%"], ["ELMhalted", "ref 50.00", ""], ["YEW", "ref 7.00", ""]],
    )
    for key in ("/", "e", "l", ENTER):
        console.page.key(key)
    assert (console.text("[data-live=last]"), console.text("[data-live=phase]")) == ("–", "halted")
    console.expect("#forecast", "rejected: the instrument is halted")


@case
def an_auction_has_a_crossed_book_and_an_indicative_price(console):
    console.administer("set-phase", symbol="OAK", phase="OPENING_AUCTION")
    console.order("BUY", 700, "100.10")
    console.open()  # The page has not seen the event that announced the price.
    console.expect("#auction", "Indicative price 100.10 for 500, buy imbalance 200")
    book = [["700", "100.10", ""], ["", "100.05", "500"], ["500", "99.95", ""]]
    console.expect(console.ladder, book)
    assert console.text("[data-live=spread]") == "crossed"
    console.administer("set-phase", symbol="OAK", phase="CONTINUOUS")
    console.expect("#auction", "")


@case
def a_wide_spread_is_folded(console):
    for side, qty, price in (("BUY", 11, "48.00"), ("BUY", 22, "49.00"), ("SELL", 33, "52.00")):
        console.order(side, qty, price, symbol="ELM")
    console.set("#symbol", "ELM")
    console.expect(console.ladder, [["", "52.00", "33"], ["22", "49.00", ""], ["11", "48.00", ""]])


@case
def fees_positions_and_busts(console):
    console.administer("set-fees", schedule="1", to="A2", taker="10")
    console.administer("assign-fees", account="A1", schedule="1")
    console.order("BUY", 100, "100.05")
    console.press("#lists [value=fills]")
    [fill] = console.get("/v1/executions?account=A1")["executions"]
    row = ["Bought OAK", "100", "100.05", "10.0050", fill["order_id"]]
    console.expect(lambda: [cells[1:] for cells in console.rows("#mine")], [row])
    console.page.key("3")
    console.expect("[data-live=fees]", "10.0050")
    console.administer("bust", match_id=fill["match_id"])
    console.expect("[data-live=fees]", "0.00")
    console.press("#positions tbody button")
    assert console.text("#send") == "Sell 1,000,000 OAK at market"
    assert len(console.orders()) == 1
    for _ in range(2):
        console.expect(lambda: [cells[1] for cells in console.rows("#mine")], ["Busted: buy OAK"])
        console.expect(lambda: console.rows("#tape"), [])
        console.open()
        console.press("#lists [value=fills]")


@case
def close_is_blocked_when_the_position_has_changed(console):
    console.press("#lists [value=positions]")
    console.page.wait(lambda: console.text(CHANGE) == "Close")
    console.press(CHANGE)
    console.order("SELL", 10, "99.95")
    console.expect("#send", "The position has changed. Press Close again, or enter a quantity.")
    console.press("#send")
    console.press(CHANGE)
    assert console.text("#send") == "Sell 999,990 OAK at market"
    assert len(console.orders()) == 1


@case
def a_repeated_mass_cancel_is_not_reported_as_none(console):
    console.order("BUY", 10, "98.00")
    console.expect("#cancelAll", "Cancel 1 order in A1")
    console.page.run(
        "const real = fetch;"
        "window.fetch = async (path, options) => {"
        "  if (options.method === 'POST') await real(path, options);"
        "  return real(path, options);"
        "};"
    )
    console.press("#cancelAll")
    console.expect("#said b", "The orders are no longer open")


@case
def a_market_order_is_valued_at_the_prices_of_the_book(console):
    console.order("SELL", 500, "100.10", account="B1")
    console.fill(ord_type="MARKET", order_qty="600")
    console.expect("#cost", "about 60,035.00")
    assert console.text("#forecast") == "fills at once, up to 100.10"
    console.fill(ord_type="LIMIT", price="100.255")
    advice = "Use fewer, and no point between thousands."
    assert console.text("#send") == f"The price 100.255 has three decimal places. {advice}"
    console.order("BUY", 1200, "100.10")
    begin_change(console)
    console.fill(order_qty="900")
    assert console.text("#send").startswith("1,000 are already filled.")


@case
def the_ticket_shows_the_buying_power(console):
    console.administer("deposit", account="A1", amount="-999990000")
    console.administer("deposit-shares", account="A1", symbol="OAK", quantity="-1000000")
    console.administer("set-risk", account="A1", short_limit=1000, short_collateral=True)
    console.order("SELL_SHORT", 60, "101.00")
    console.expect("#available", "3,940.00")
    console.fill(price="99.50", order_qty="60")
    console.expect("#forecast", "rests, first at its price")
    console.press(".sides .sell")
    console.page.run("document.querySelector('[name=is_short]').click()")
    console.fill(price="101.00", order_qty="40")
    console.expect("#forecast", "rejected: insufficient cash")
    console.expect("#available", "3,940.00")


@case
def the_preview_knows_the_account(console):
    console.administer("deposit", account="A1", amount="-999990000")
    console.order("BUY", 50, "99.00")
    console.expect("#available", "5,050.00")
    console.fill(price="99.50", order_qty="51")
    console.expect("#forecast", "rejected: insufficient cash")
    console.fill(order_qty="50")
    console.expect("#forecast", "rests, first at its price")
    console.press(".sides .sell")
    console.fill(order_qty="1,000,001")
    console.expect("#forecast", "rejected: insufficient shares")
    console.administer("kill", scope="account", name="A1")
    console.expect("#forecast", "rejected: the account's kill switch is on")
    console.page.wait(lambda: "Buy 50 at 99.00" in console.page.run("return candles.ariaLabel"))


@case
def the_preview_lets_a_change_keep_an_odd_quantity(console):
    console.order("BUY", 30, "99.00")
    console.administer("set-instrument", symbol="OAK", lot_size="100")
    begin_change(console)
    console.fill(order_qty="20")
    console.expect("#forecast", "rejected: the lot size is 100")
    console.fill(order_qty="30", price="99.10")
    console.expect("#forecast", "rests, first at its price")
    console.press("#send")
    console.expect(lambda: [order["price"] for order in console.open_orders()], ["99.1"])


@case
def a_long_list_has_pages(console):
    for number in range(1, 104):
        console.order("BUY", number, "99.00")
    console.order("BUY", 1, "49.00", symbol="ELM")
    console.open()
    assert console.text("#lists button") == "Open orders 104"
    console.expect("#minePages span", "1–100 of 104")
    console.press("#minePages button:last-child")
    last_page = [f"Buy {number} OAK" for number in (4, 3, 2, 1)]
    console.expect(lambda: [cells[1] for cells in console.rows("#mine")], last_page)
    console.page.key("2")
    console.page.wait(lambda: console.page.run("return ofSymbol.length") == 3)
    console.press("#which button:last-child")
    assert console.page.run("return cancelShown.hidden")
    console.press("#which button:first-child")
    console.set("#ofSymbol", "ELM")
    assert console.text("#cancelShown") == "Cancel 1 ELM order in A1"
    console.press("#cancelShown")
    console.expect("#orders .outcomes b", "1 order canceled")
    assert len(console.open_orders()) == 103


@case
def numbers_are_read_as_people_type_them(console):
    def read(text, **options):
        found = console.page.run(
            "return import('/web/typed_numbers.js')"
            f".then(({{readNumber}}) => readNumber({text!r}, {options!r}))"
        )
        return found.get("value") or found["problem"]

    prices = {
        "57,25": "57.25", ".5": "0.5", ",5": "0.5", "57.": "57", "$57.10": "57.1", "57,1 €": "57.1",
        " +057.10 ": "57.1", "1,057.25": "1057.25", "1.057,25": "1057.25", "1 057,25": "1057.25",
        "1'057.25": "1057.25", "1\u202f057": "1057", "５７．５": "57.5", "0.125": "0.125",
        "1,057": "1057", "57.250": "ambiguous", "1,05,7": "invalid", "1.057.25": "invalid",
        "5 7": "invalid", "1e3": "invalid", "-5": "invalid", ".": "invalid", "5k": "invalid",
        "57²": "invalid", "0.123456789": "invalid", "9" * 41: "invalid",
    }  # fmt: skip
    assert {text: read(text, decimals=2, isPrice=1) for text in prices} == prices
    shares = {"1,000": "1000", "1.000": "ambiguous", "1.000.000": "1000000", "2.5k": "2500"}
    assert {text: read(text, decimals=0) for text in shares} == shares
    coins = {"1.500": "1.5", "1,500": "ambiguous", "0,001": "0.001", "$5": "invalid"}
    assert {text: read(text, decimals=4) for text in coins} == coins
    assert read("−0,05", decimals=2, isPrice=1, isSigned=1) == "-0.05"


@pytest.mark.parametrize("check", CASES, ids=lambda function: function.__name__)
def test_the_console(page, check):
    def prepared(console):
        console.order("BUY", 500, "99.95", account="B1")
        console.order("SELL", 500, "100.05", account="B1")
        console.open()
        check(console)
        assert [line for line in page.messages() if "Uncaught" in line] == []

    with_console(page, prepared)


def test_the_headline_counts_new_shares_after_a_split(page, tmp_path):
    def check(console):
        console.open()

        def trade(price):
            console.order("SELL", 10, price, account="A2")
            console.order("BUY", 10, price)

        def figures():
            return [
                console.text(f"[data-live={name}]")
                for name in ("which", "change", "high", "low", "volume")
            ]

        trade("100.00")
        trade("100.04")
        console.expect(figures, ["Today", "+0.04 (0.04 %)", "100.04", "100.00", "20"])
        console.administer("set-phase", symbol="OAK", phase="HALTED")
        console.administer("split", symbol="OAK", ratio="2:1")
        console.expect("[data-live=which]", "Today (unadjusted)")
        console.expect_outcome("OAK has had a corporate action")
        console.write_database(tmp_path)
        console.administer("set-phase", symbol="OAK", phase="CONTINUOUS")
        console.expect(figures, ["Today", "+0.02 (0.04 %)", "50.02", "50.00", "40"])
        trade("50.01")
        console.expect(figures, ["Today", "+0.01 (0.02 %)", "50.02", "50.00", "50"])

    with_console(page, check)
