"""The console reports a request's own outcome, also after a lost response or a browser's repeat.

`test_http_page_lost.py` has every combination of request, outcome and reload.
"""

import pytest

from tests.support import lost_responses as lost
from tests.support.browser import DRIVER, browser
from tests.support.console import with_console

pytestmark = [
    pytest.mark.integration,
    pytest.mark.timeout(300),
    pytest.mark.skipif(DRIVER is None, reason="chromedriver is not installed (chromium-driver)"),
]

# A browser repeats a request whose connection broke, and shows the page only the last response.
REPEAT = """
    const real = window.fetch;
    window.fetch = async (path, options) => {
        if (options.method !== "POST" || !path.includes("deadline=")) return real(path, options);
        window.fetch = real;
        if (%s) await real(path, options);
        const problem = {code: "%s", status: %d, detail: "nothing was sent"};
        if (!problem.code) return real(path, options);
        return Response.json(problem, {status: problem.status});
    };
"""
SEND_ORDER = """
    const body = {account: "A1", symbol: "OAK", side: "BUY", price: "98", order_qty: "1"};
    return import("/web/requests.js").then(({sendOrder}) => {
        sendOrder("Buy", {...body, client_order_id: "%s"});
    });
"""


@pytest.fixture(scope="module")
def page(tmp_path_factory):
    with browser(tmp_path_factory.mktemp("browser")) as window:
        window.screen(1440, 900)
        yield window


@pytest.mark.parametrize(
    ("kind", "fate", "interruption"),
    [
        (lost.change, "rejected", "none"),
        (lost.change_without_id, "rejected", "reload"),
        (lost.order_at_gateway, "rejected", "login"),
        (lost.cancel, "lost", "none"),
        (lost.mass_cancel, "accepted", "none"),
        (lost.new_user_at_gateway, "accepted", "reload"),
    ],
)
def test_a_lost_response_is_settled(page, kind, fate, interruption):
    with_console(page, lambda console: lost.lose(console, kind, fate, interruption))


def test_a_new_deposit_is_not_taken_for_an_old_one_and_a_repeat_is_called_a_repeat(page):
    def check(console):
        def deposit(shown):
            lost.catch_up(console)
            lost.fill_operation(console, "deposit", account="A1", amount="7")
            assert console.text("#outcome") == ""
            page.run(lost.SUBMIT)
            page.wait(lambda: "deposited 7" in console.text("#outcome"))
            assert ("This was a repeat" in console.text("#outcome")) == (shown == "repeat")

        before = console.world.cash()
        lost.lose(console, lost.deposit, "accepted", "login")
        deposit("new")
        assert console.world.cash() == before + 14
        page.run(REPEAT % ("true", "", 0))
        deposit("repeat")
        assert console.world.cash() == before + 21

    with_console(page, check)


def test_the_rejection_of_a_repeat_is_not_reported_as_the_outcome(page):
    def check(console):
        console.open()
        page.run(REPEAT % ("true", "", 0) + SEND_ORDER % "twice")
        console.expect_outcome("as a repeat")
        for code, status in (("UNAVAILABLE", 503), ("TOO_MANY_REQUESTS", 429)):
            page.run(REPEAT % ("true", code, status) + SEND_ORDER % code)
            console.expect_outcome("confirmed after a missing response")
        page.run(REPEAT % ("false", "UNAVAILABLE", 503) + SEND_ORDER % "absent")
        console.expect_outcome("The outcome is unknown")
        console.pass_seconds(6)
        console.expect_outcome("The request had no effect: BuyThe venue was unavailable at")
        lost.catch_up(console)
        page.run(REPEAT % ("true", "UNKNOWN_CREDENTIALS", 401) + SEND_ORDER % "expired")
        console.log_in()
        console.expect_outcome("confirmed after a missing response")
        assert len(console.open_orders()) == 4

    with_console(page, check)


def test_a_message_of_an_outage_ends_with_it(page):
    def check(console):
        page.open(console.url)
        page.run("sessionStorage.clear()")
        page.reload()
        page.wait(lambda: page.run("return login.open"))
        assert not page.run("return ticket.checkVisibility({visibilityProperty: true})")
        page.run(
            "const real = window.fetch, problem = {code: 'UNAVAILABLE', detail: 'no leader'};"
            "window.fetch = async (path, options) =>"
            "  path === '/v1/tokens' ? Response.json(problem, {status: 503}) : real(path, options);"
            "user.value = password.value = 'x'; login.querySelector('button').click()"
        )
        console.expect("#refused", "no leader")
        console.expect("#refused", "")

    with_console(page, check)
