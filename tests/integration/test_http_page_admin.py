"""The console's administration page, in a browser."""

import asyncio

import pytest

from oms.gateways.api.stored import past_days
from tests.support.browser import DRIVER, browser
from tests.support.console import with_console
from tests.unit.gateways.administered_api import PASSWORD, play_administered
from tests.unit.gateways.reporting import Reporting
from tests.unit.gateways.served_api import order, play

pytestmark = [
    pytest.mark.integration,
    pytest.mark.timeout(180),
    pytest.mark.skipif(DRIVER is None, reason="chromedriver is not there (chromium-driver)"),
]

MARKUP = "<b>x</b>"
OFFERED = "return [...document.querySelectorAll('#operation option')].map((one) => one.value)"
FIRST_CELLS = "return [...overview.tBodies[0].rows].map(({cells}) => cells[0].textContent)"
HIDDEN_TABS = """
    return [...views.children].filter((one) => !one.checkVisibility()).map((one) => one.textContent)
"""
READ_ONE_ACCOUNT = """
    const read = performance.getEntriesByType("resource").map(({name}) => name).join(" ");
    return read.includes("/directory?account=A1") && read.includes("/accounts?account=A1");
"""


def log_in(page, url, user):
    page.open(url)
    page.run("sessionStorage.clear()")
    page.open(url)
    page.wait(lambda: page.run("return login.open"))
    page.run(f"user.value = {user!r}; password.value = {PASSWORD!r}")
    page.press("#login button", 10)
    page.wait(lambda: not page.run("return login.open"))


def fill(page, **values):
    for name, value in values.items():
        page.run(f"document.querySelector('#fields [name={name}]').value = {value!r}")


def choose(page, operation):
    page.run(f"operation.value = {operation!r}; operation.onchange()")


def show(page, view):
    page.run(f"[...views.children].find((one) => one.textContent === {view!r}).click()")


def confirm(page, question):
    page.wait(lambda: page.run("return document.querySelector('#confirm').open"))
    assert page.text("#confirmWhat") == question
    page.press("#confirm [value=yes]", 10)


def administer(page, url, world):
    log_in(page, url, "ADA")  # This user has no account, so the console begins on this page.
    page.wait(lambda: page.run(FIRST_CELLS) == ["A1", "A2", "B1"])
    assert {"deposit", "add-user", "set-phase"} <= set(page.run(OFFERED))
    before = world.cash()

    page.press("#overview tr[data-key=A1] button", 10)
    fill(page, amount="five")
    page.press("#apply", 10)
    page.wait(lambda: page.run("return document.activeElement.ariaInvalid") == "true")
    fill(page, amount="5")
    page.run("apply.click(); apply.click()")
    confirm(page, "Deposit 5.00 into account A1?")
    page.wait(lambda: page.text("#outcome").startswith("deposited 5"))
    assert world.cash() == before + 5

    page.wait(lambda: page.run(READ_ONE_ACCOUNT))

    fill(page, account="A1", amount="-2")
    page.run("apply.click()")
    page.wait(lambda: page.text("#confirmWhat") == "Withdraw 2.00 from account A1?")
    assert world.cash() == before + 5
    page.press("#confirm [value=yes]", 10)
    page.wait(lambda: page.text("#outcome").startswith("withdrew 2"))

    choose(page, "set-risk")
    fill(page, user="default", order_rate="7000")
    page.run("apply.click()")
    confirm(page, "Change the default limits of all users?")
    for view, text in (
        ("Settings", "Order rate: 7,000"),
        ("Capacity", "payment-keys"),
        ("Sessions", "7,000 in 1,000 ms"),
        ("Limits", "Rate limit"),
        ("Instruments", "Tick size: 0.01"),
    ):
        show(page, view)
        page.wait(lambda text=text: text in page.run("return overview.textContent"))

    choose(page, "add-trader")
    fill(page, name=MARKUP, account="X1", shares="oak=1,000, Elm=4")
    page.run("apply.click()")
    assert page.run("return document.querySelectorAll('#confirm b').length") == 0
    confirm(page, f"Add trader {MARKUP}, and deposit 1,000 OAK, 4 ELM?")
    page.wait(lambda: "Password: " in page.text("#outcome"))
    assert "deposited 4 ELM" in page.text("#outcome")
    show(page, "Users")
    page.wait(lambda: MARKUP.upper() in page.run(FIRST_CELLS))
    assert page.run("return document.querySelectorAll('#overview b, #outcome b b').length") == 0

    page.press("#venueActions button", 10)
    for button, is_killed in (("no", False), ("yes", True)):
        page.run("apply.click()")
        page.wait(lambda: "kill switch of the whole venue" in page.text("#confirmWhat"))
        assert not world.venue.engine.directory().is_killed
        page.press(f"#confirm [value={button}]", 10)
        page.wait(lambda: page.run("return apply.ariaDisabled") is None)
        assert world.venue.engine.directory().is_killed == is_killed
    page.wait(lambda: "kill switch is on" in page.text("#venueState"))


def supervise(page, url, world):
    log_in(page, url, "RITA")
    page.wait(lambda: page.run(FIRST_CELLS) == ["A1", "A2"])
    assert set(page.run(OFFERED)) == {
        "set-limits", "set-risk", "kill", "restrict", "set-self-trade", "cancel", "cancel-order",
    }  # fmt: skip
    assert page.text("#venueActions") == ""
    assert page.run(HIDDEN_TABS) == ["Capacity", "Trades"]
    show(page, "Orders")
    page.wait(lambda: len(page.run(FIRST_CELLS)) == 1)
    (order_id,) = page.run(FIRST_CELLS)
    page.press("#overview tbody button", 10)
    page.run("apply.click()")
    page.wait(lambda: page.text("#confirmOrders").startswith("Account A1: Buy "))
    confirm(page, f"Cancel order {order_id}?")
    page.wait(lambda: page.text("#outcome") == f"canceled order {order_id}")
    assert world.venue.engine.account(1).live_orders == 0


def test_each_role_gets_its_own_page(tmp_path):
    def look(url, world):
        with browser(tmp_path) as page:
            administer(page, url, world)
            page.screen(390, 800, "dark")
            page.wait(lambda: page.run("return innerWidth") == 390)
            assert page.run("return document.querySelector('main').scrollWidth") <= 390
            page.screen(1280, 800)
            supervise(page, url, world)
            log_in(page, url, "AUDI")
            page.wait(lambda: len(page.run(FIRST_CELLS)) == 4)
            assert page.run("return perform.hidden && !overview.querySelector('td button')")
            world.venue.seal_keys = ()
            page.wait(lambda: "oms gateway administration h1 on" in page.text("#adminProblem"))
            log_in(page, url, "SAM")
            page.run("location.hash = 'admin'")
            page.wait(lambda: page.run("return toAdmin.hidden && market.matches('.is-here')"))
            assert [one for one in page.messages() if "Failed to load resource" not in one] == []

    async def scenario(world):
        await world.call("U1", "POST", "/v1/orders", order("resting"))
        await asyncio.to_thread(look, f"http://127.0.0.1:{world.api.server.port}/", world)

    play_administered(scenario)


ONE_ROW_PER_PAGE = """
    const real = window.fetch;
    window.fetch = (path, options) => real(path.replace("limit=10000", "limit=1"), options);
"""


def test_a_report_is_downloaded_as_one_file_however_many_pages_it_has(tmp_path, monkeypatch):
    monkeypatch.setattr(past_days, "FRESH_WITHIN_S", 0.0)
    file = tmp_path / "downloads" / "orders.csv"

    def download(url):
        with browser(tmp_path) as page:
            page.open(url)
            where = {"behavior": "allow", "downloadPath": str(file.parent)}
            page.devtools("Browser.setDownloadBehavior", **where)
            # The line about the trading day is loaded last, and it moves the button.
            page.wait(lambda: "Trading day" in page.text("#venueState"))
            show(page, "Reports")
            page.run(f"{ONE_ROW_PER_PAGE} report.value = 'orders'; report.onchange()")
            page.press("#download", 10)
            page.wait(lambda: "missing or incomplete" in page.text("#downloaded"))
            assert not file.exists()
            page.run("partialReport.checked = true")
            page.press("#download", 10)
            page.wait(lambda: file.exists() and file.stat().st_size)
            page.wait(lambda: "Downloaded" in page.text("#downloaded"))
            notice = page.text("#downloaded")
            page.run("reports.date.value = '2020-01-01'; reports.account.value = 'b1'")
            page.run("reports.symbol.value = 'oak'")
            page.press("#download", 10)
            page.wait(lambda: "the report has no rows" in page.text("#downloaded"))
            return notice

    async def scenario(api):
        api.venue.allow_administration()
        reporting = await Reporting.start(api, tmp_path)
        expected = (await reporting.get("BOSS", "orders?format=csv&partial=true")).body["text"]
        assert len(expected.splitlines()) > 2
        await reporting.trade()  # The database does not get these orders.
        await reporting.use("BOSS")
        url = f"http://127.0.0.1:{api.server.port}/#token={api.token}"
        [days] = (await reporting.get("BOSS", "orders?partial=true")).body["missing_days"]
        notice = await asyncio.to_thread(download, url)
        assert notice.endswith(f"Missing or incomplete days: {days.replace('/', ' to ')}.")
        assert file.read_text() == expected

    play(scenario)


def test_lists_accept_any_letter_case_and_hints_name_forms(tmp_path):
    def look(url):
        with browser(tmp_path) as page:
            log_in(page, url, "ADA")
            page.wait(lambda: page.run(FIRST_CELLS) == ["A1", "A2", "B1"])
            choose(page, "add-user")
            fill(page, name="NEW", accounts="a1, a2")
            page.run("apply.click()")
            page.wait(lambda: "Password: " in page.text("#outcome"))
            for operation in ("end-day", "start-day"):
                choose(page, operation)
                page.run("apply.click()")
                page.wait(lambda: page.run("return document.querySelector('#confirm').open"))
                page.press("#confirm [value=yes]", 10)
                page.wait(lambda: page.run("return apply.ariaDisabled") is None)
            assert 'with the form "Set phase" (symbol: all' in page.text("#outcome")

    async def scenario(world):
        await asyncio.to_thread(look, f"http://127.0.0.1:{world.api.server.port}/")
        assert set(world.venue.engine.directory().users[-1].entitlements) == {1, 2}

    play_administered(scenario)


def click(page, key, label):
    buttons = f"[...overview.querySelectorAll('tr[data-key=\"{key}\"] button')]"
    button = f"{buttons}.find((one) => one.textContent === {label!r})"
    page.wait(lambda: page.run(f"return Boolean({button})"))
    page.run(f"{button}.click()")


def bust_a_trade(console, folder):
    page = console.page
    console.administer("deposit-shares", account="B1", symbol="ELM", quantity="10", cost="1")
    console.administer("deposit-shares", account="A1", symbol="ELM", quantity="-1000000")
    for seller, buyer, qty in (("B1", "A1", 10), ("A1", "B1", 4)):
        console.order("SELL", qty, "20", account=seller, symbol="ELM")
        console.order("BUY", qty, "20", account=buyer, symbol="ELM")
    console.write_database(folder)
    show(page, "Trades")
    page.wait(lambda: len(page.run(FIRST_CELLS)) == 2)
    newer, older = console.rows("#overview")
    assert (newer[2:7], older[2:7]) == (
        ["ELM", "4", "20.00", "B1", "A1"], ["ELM", "10", "20.00", "A1", "B1"],
    )  # fmt: skip
    choose(page, "bust")
    fill(page, match_id="999")
    page.run("apply.click()")
    console.expect("#outcome", "The current trading day has no trade 999.")
    click(page, older[0], "Bust")
    page.run("apply.click()")
    page.wait(lambda: "A1 changes from 6 to -4, which is negative" in page.text("#confirmDetails"))
    confirm(page, f"Bust trade {older[0]}, in which A1 bought 10 ELM from B1 at 20.00?")
    page.wait(lambda: page.text("#outcome").startswith("busted"))
    positions = console.get("/v1/accounts/A1")["positions"]
    assert [one["qty"] for one in positions if one["symbol"] == "ELM"] == ["-4"]
    console.write_database(folder)
    console.expect(
        lambda: [row[7:] for row in console.rows("#overview")], [["", "Bust"], ["busted", ""]]
    )


def end_halts(console):
    page = console.page
    console.administer("set-instrument", symbol="OAK", isin="US0378331005")
    for symbol in ("OAK", "all"):
        console.administer("set-phase", symbol=symbol, phase="HALTED")
    console.administer("split", symbol="OAK", ratio="3:2")
    show(page, "Instruments")
    page.wait(
        lambda: (
            "market is halted until it is resumed. Trading in OAK is" in page.text("#venueState")
        )
    )
    oak = console.rows("#overview")[0]
    assert (oak[1], oak[3]) == ("US0378331005", "HALTED (until resumed)")
    page.run("venueActions.lastChild.click(); apply.click()")
    confirm(page, "Set the phase of all instruments to CONTINUOUS?")
    page.wait(lambda: "market is halted" not in page.text("#venueState"))
    page.wait(lambda: page.run("return apply.ariaDisabled") is None)
    click(page, "OAK", "Resume")
    page.run("apply.click()")
    confirm(page, "Set the phase of OAK to CONTINUOUS?")
    console.expect(lambda: {row[3] for row in console.rows("#overview")}, {"CONTINUOUS"})
    assert "halted" not in page.text("#venueState")


def show_enforced_limits(console):
    page, enforced = console.page, "77 in OAK, 0.51 in COIN, otherwise 51"
    console.administer("add-instrument", symbol="COIN", decimals=2)
    console.administer("add-account", account="Z9", participant="1", name="Pension fund")
    show(page, "Limits")
    page.wait(lambda: "Pension fund (Z9)" in page.run(FIRST_CELLS))
    click(page, "A1", "Change")
    fill(page, max_order_qty="51")
    page.run("apply.click()")
    page.wait(lambda: enforced in page.text("#confirmValues"))
    confirm(page, "Change the limits of account A1?")
    console.expect(lambda: console.rows("#overview")[0][1], enforced)
    console.order("BUY", 77, "1")
    console.order("BUY", 78, "1")
    assert [one["order_qty"] for one in console.open_orders()] == ["77"]
    console.set("#adminSearch", "z9")
    console.expect(lambda: page.run(FIRST_CELLS), ["Pension fund (Z9)"])


def test_busts_halts_and_limits_show_what_the_engine_does(tmp_path, monkeypatch):
    monkeypatch.setattr(past_days, "FRESH_WITHIN_S", 0.0)

    def look(console):
        log_in(console.page, console.url, "ADA")
        console.page.wait(lambda: "Trading day" in console.text("#venueState"))
        bust_a_trade(console, tmp_path)
        end_halts(console)
        show_enforced_limits(console)

    with browser(tmp_path) as page:
        with_console(page, look)
