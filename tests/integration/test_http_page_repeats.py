"""A browser repeats a request whose connection broke, and shows the page only the last response."""

import pytest

from tests.support.browser import DRIVER, browser
from tests.support.console import with_console

pytestmark = [
    pytest.mark.integration,
    pytest.mark.timeout(300),
    pytest.mark.skipif(DRIVER is None, reason="chromedriver is not installed (chromium-driver)"),
]

REJECT_REPEAT = """
    const real = window.fetch;
    window.fetch = async (path, options) => {
        if (options.method !== "POST" || !path.includes("deadline=")) return real(path, options);
        window.fetch = real;
        if (%s) await real(path, options);
        const problem = {code: "%s", status: %d, detail: "nothing was sent"};
        return Response.json(problem, {status: problem.status});
    };
"""
SEND_ORDER = """
    const body = {account: "A1", symbol: "OAK", side: "BUY", price: "98", order_qty: "1"};
    return import("/web/requests.js").then(({sendOrder}) => {
        sendOrder("Buy", {...body, client_order_id: "%s"});
    });
"""
DEPOSIT = """
    operation.value = "deposit";
    operation.onchange();
    fields.querySelector("[name=account]").value = "A1";
    fields.querySelector("[name=amount]").value = "5";
    const done = perform.onsubmit(new Event("submit"));
    document.querySelector("#confirm").close("yes");
    return done.then(() => outcome.textContent);
"""


def test_the_rejection_of_a_repeat_is_not_reported_as_the_outcome(tmp_path):
    def check(console):
        page.open(f"{console.url}#token={console.world.token('ADA')}")
        page.wait(lambda: console.rows("#overview"))
        page.wait(lambda: page.run("return operation.options.length > 1"))
        before = console.world.cash()
        page.run(REJECT_REPEAT % ("true", "UNAVAILABLE", 503))
        assert "The outcome is not known" in page.run(DEPOSIT)
        assert "The outcome is not known" not in page.run(DEPOSIT)
        assert console.world.cash() == before + 5

        page.open("about:blank")
        console.open()
        for code, status in (("UNAVAILABLE", 503), ("TOO_MANY_REQUESTS", 429)):
            page.run(REJECT_REPEAT % ("true", code, status) + SEND_ORDER % code)
            page.wait(lambda: "found by its client order ID" in console.text("#said"))
        page.run(REJECT_REPEAT % ("false", "UNAVAILABLE", 503) + SEND_ORDER % "absent")
        page.wait(lambda: console.pass_seconds(1) or "Rejected. Nothing" in console.text("#said"))
        page.run(REJECT_REPEAT % ("true", "UNKNOWN_CREDENTIALS", 401) + SEND_ORDER % "expired")
        console.log_in()
        page.wait(lambda: "found by its client order ID" in console.text("#said"))

    with browser(tmp_path) as page:
        page.screen(1366, 768)
        with_console(page, check)
