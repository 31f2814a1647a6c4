"""The Admin page asks before it acts, reads numbers as the ticket does, and has usable tables.

The cases share one venue and one page, and therefore run in the order of this file.
"""

import json
from decimal import Decimal

import pytest

from oms.admin import fields
from oms.gateways.http.admin.operation_routes import OFFERED
from tests.support.browser import DRIVER, browser
from tests.support.console import ENTER, ESCAPE, with_console

pytestmark = [
    pytest.mark.integration,
    pytest.mark.timeout(300),
    pytest.mark.skipif(DRIVER is None, reason="chromedriver is not there (chromium-driver)"),
]

# `rehearse` submits a form and confirms it, but keeps the request from the venue.
HELPERS = """
    window.submitForm = (name, values) => {
        operation.value = name;
        operation.onchange();
        for (const [field, value] of Object.entries(values))
            Object.assign(fields.querySelector(`[name=${field}]`), {value, checked: true});
        return perform.onsubmit(new Event("submit"));
    };
    window.rehearse = async (name, values) => {
        const [real, dialog, result] = [window.fetch, document.querySelector("#confirm"), {}];
        window.fetch = async (path, options) => {
            if (path.startsWith("/v1/admin/trades?")) return Response.json({trades: [{
                match_id: String(path.match(/cursor=([0-9]+)/)[1] - 1), time: "2026-01-05T10:00Z",
                symbol: "OAK", qty: "1", price: "9", value: "9", buyer: "A1", seller: "B1",
            }]});
            if (path.split("?")[0] !== `/v1/admin/${name}`) return real(path, options);
            result.sent = JSON.parse(options.body);
            return Response.json({message: "", notes: []});
        };
        const done = submitForm(name, values);
        const hasEnded = done.then(() => true);
        const pause = () => new Promise((resolve) => setTimeout(resolve));
        while (!dialog.open && !(await Promise.race([hasEnded, pause()]))) continue;
        if (dialog.open && !result.sent) result.question = confirmWhat.textContent;
        dialog.close("yes");
        await done;
        window.fetch = real;
        const invalid = fields.querySelector("[aria-invalid]")?.name;
        return {...result, invalid, outcome: outcome.textContent};
    };
"""
# The gateway's first account is copied, and the copies are returned in pages of the requested size.
MANY_ACCOUNTS = """
    window.accountCount = 1000;
    const real = window.fetch;
    window.fetch = async (path, options) => {
        if (!path.startsWith("/v1/admin/accounts?")) return real(path, options);
        const query = new URLSearchParams(path.split("?")[1]);
        const [first, limit] = [+query.get("cursor"), +query.get("limit")];
        const response = await real(`/v1/admin/accounts?account=A1&limit=${limit}`, options);
        const [model] = (await response.json()).accounts;
        const all = Array.from({length: accountCount}, (_, n) => ({
            ...model, account: `T${n}`,
            balances: [{...model.balances[0], cash: String((n * 7 % 1000) * 12.5)}],
        }));
        const next = first + limit < all.length ? String(first + limit) : null;
        return Response.json({accounts: all.slice(first, first + limit), next});
    };
"""
# It returns the numbers of labels and of candle shapes, and the labels that reach over a candle.
DRAW_CHART = """
    return import("/web/draw.js").then(({drawCandles}) => {
        const canvas = document.body.appendChild(document.createElement("canvas"));
        Object.assign(canvas.style, {width: `${width}px`, height: "300px", position: "fixed"});
        const pen = canvas.getContext("2d"), boxes = [];
        let xs = [], last = null;
        pen.beginPath = () => ([xs, last] = [[], null]);
        pen.lineTo = (x) => xs.push(x);
        pen.fill = () => boxes.push(last = {left: Math.min(...xs), right: Math.max(...xs)});
        pen.fillText = (text) => last && (last.text = text);
        const bars = Array.from({length: count}, (_, n) => ({
            time: new Date(n * 60000).toISOString(), open: 51, high: 60, low: 50, close: 59, qty: 1,
        }));
        const orders = [40, 41, 53, 57, 70].map((price) => (
            {price, color: "buy", label: `Buy stop 1,000 at ${price}.00`, shortLabel: "Stop 1,000"}
        ));
        drawCandles(canvas, bars, {minutes: 1, digits: 2, fills: [], orders, view: {back: 0}});
        canvas.remove();
        const labels = boxes.filter(({text}) => text), candles = boxes.filter(({text}) => !text);
        const covering = labels.filter((label) =>
            candles.some(({left, right}) => left < label.right && label.left < right));
        return [labels.length, candles.length, covering];
    });
"""
A1, OAK = {"account": "A1"}, {"symbol": "OAK"}
A1_TO_B1 = {"source": "A1", "target": "B1"}
QUESTIONS = [
    ("deposit", A1 | {"amount": "100k"}, "Deposit 100,000.00 into account A1?"),
    (
        "deposit",
        A1 | {"amount": "\u22125", "currency": "eur"},
        "Withdraw 5.00 EUR from account A1?",
    ),
    ("deposit-shares", A1 | OAK | {"quantity": "-1,000"}, "Withdraw 1,000 OAK from account A1?"),
    ("transfer", A1_TO_B1 | {"amount": "2,5"}, "Transfer 2.50 from account A1 to account B1?"),
    ("transfer", A1_TO_B1 | OAK | {"amount": "3"}, "Transfer 3 OAK from account A1 to account B1?"),
    ("add-account", {"account": "N", "cash": "9"}, "Add account N, and deposit 9.00?"),
    ("add-trader", {"name": "N", "cash": "0"}, None),
    ("set-risk", A1 | {"max_day_loss": "1"}, "Change the limits of account A1?"),
    ("cancel", OAK | {"side": "SELL"}, "Cancel the open sell orders of all accounts in OAK?"),
    ("split", OAK | {"ratio": "1 : 1,000"}, "Split OAK into 1 new for every 1,000 old?"),
    ("dividend", OAK | {"amount": "0,485"}, "Pay a dividend of 0.485 per share of OAK?"),
    ("delist", OAK | {"price": "55.125"}, "Delist OAK at 55.125 per share?"),
]
# Each row has an operation, a field, the typed text and the value that is sent, if any.
NUMBERS = [
    ("deposit", "amount", "100.000", None),
    ("deposit", "amount", "1e3", None),
    ("deposit", "amount", "100,000.00", "100000"),
    ("deposit", "amount", " 100.000,50 € ", "100000.5"),
    ("deposit", "amount", "1.1250", "1.125"),
    ("set-risk", "long_limit", "9,007,199,254,740,993", "9007199254740993"),
    ("set-risk", "long_limit", "1.5", None),
    ("set-risk", "long_limit", "-1", None),
    ("dividend", "amount", "€0.485", None),
    ("set-fees", "maker", "-0,25", "-0.25"),
    ("set-currency-rate", "rate", "1.085", "1.085"),
    ("add-trader", "shares", "OAK=1,000,ELM = 2.5k", {"OAK": "1000", "ELM": "2500"}),
    ("add-trader", "shares", "OAK=1.000", None),
    ("add-trader", "shares", "OAK=1, OAK=2", None),
    ("set-tick-table", "rows", "0:0,01, 1,000:0,05", ["0:0.01", "1000:0.05"]),
    ("set-tick-table", "rows", "0:0.01,1:0.05", ["0:0.01", "1:0.05"]),
    ("set-tick-table", "rows", "0:0.01 1.000:0.05", None),
]
SCOPES = {("cancel", "symbol"), ("set-risk", "account"), ("kill", "name")}
FRACTIONS = {"rate", "maker", "taker", "seconds"}
CASES = []


def case(function):
    CASES.append(function)


def rehearse(console, name, values):
    """Required fields that `values` lacks get an arbitrary value."""
    arbitrary = {"ratio": "2:1", "rows": "0:1"} | A1 | OAK
    required = {
        one.name: one.choices[-1] if one.choices else arbitrary.get(one.name, "1")
        for one in fields.fields_of(OFFERED[name])
        if one.is_required or (name, one.name) in SCOPES
    }
    return console.page.run(f"return rehearse({name!r}, {json.dumps(required | values)})")


def submit(console, name, **values):
    console.expect(lambda: console.page.run("return apply.ariaDisabled"), None)
    console.page.run(f"submitForm({name!r}, {json.dumps(values)})")


def show(console, view):
    console.page.run(f"[...views.children].find((one) => one.textContent === {view!r}).click()")
    console.page.wait(lambda: console.rows("#overview"))


def column(console, index):
    return [row[index] for row in console.rows("#overview")]


@case
def every_operation_is_classified(console):
    harmless, described = console.page.run(
        "return import('/web/admin/consequences.js')"
        ".then((all) => [all.HARMLESS, Object.keys(all.CONSEQUENCES)])"
    )
    assert sorted(harmless + described) == sorted(OFFERED), "classify it in consequences.js"
    for name, kind in OFFERED.items():
        names = {one.name for one in fields.fields_of(kind)}
        risky = dict.fromkeys(names & {"cancel", "cash", "amount", "quantity"}, "1")
        if risky or kind.about.is_destructive or kind.about.group in {"Money", "Orders"}:
            question = rehearse(console, name, risky).get("question")
            assert question or name == "add-currency", name
            assert "undefined" not in str(question)


@case
def the_question_states_what_will_be_done(console):
    for name, values, question in QUESTIONS:
        result = rehearse(console, name, values)
        assert (result.get("question"), "sent" in result) == (question, True)


@case
def names_get_the_letter_case_of_the_venue(console):
    result = rehearse(console, "transfer", {"source": "a1", "target": " b1", "symbol": "oak"})
    assert result["sent"] == A1_TO_B1 | OAK | {"amount": "1"}
    assert rehearse(console, "add-account", {"account": "a1"})["sent"]["account"] == "a1"
    assert rehearse(console, "deposit", {"account": "sam"}) == {
        "invalid": "account",
        "outcome": "SAM is a user, not an account. The user's accounts: B1.",
    }


@case
def an_invalid_scope_is_rejected_before_the_question(console):
    for name, values, field in (
        ("cancel", {"symbol": ""}, "everything"),
        ("cancel", {"everything": "on"}, "everything"),
        ("set-risk", {"account": ""}, "account"),
        ("kill", {"name": ""}, "name"),
        ("disable-user", {"user": "rita"}, "user"),
    ):
        result = rehearse(console, name, values)
        assert (result.get("question"), result["invalid"]) == (None, field)
    assert "sent" in rehearse(console, "cancel", {"symbol": "", "everything": "on"})


@case
def an_account_is_shown_with_its_users(console):
    console.set("#adminSearch", "sam")
    assert column(console, 0) == ["B1"]
    rehearse(console, "deposit", {"account": "B1"})
    assert console.text("#confirmValues dd") == "B1 (used by SAM)"


@case
def every_numeric_field_is_read_as_in_the_ticket(console):
    for name, kind in OFFERED.items():
        numeric = [
            one.name
            for one in fields.fields_of(kind)
            if one.name not in {"key", "shares"} and (one.is_decimal or one.kind in {int, float})
        ]
        if numeric:
            sent = rehearse(console, name, dict.fromkeys(numeric, "1 234,0"))["sent"]
            assert {str(sent[field]) for field in numeric} == {"1234"}, name
        for field in numeric:
            is_fraction = field in FRACTIONS or name in {"dividend", "delist"}
            result = rehearse(console, name, {field: "1,000" if is_fraction else "1.000"})
            assert (result.get("sent"), result["invalid"]) == (None, field), name
            assert result["outcome"].endswith("is ambiguous. Enter 1 or 1000.")
    for name, field, typed, value in NUMBERS:
        result = rehearse(console, name, {field: typed})
        assert result.get("sent", {}).get(field) == value, typed
        assert result.get("invalid") == (None if value else field), typed
    assert rehearse(console, "deposit", {"amount": "-1.000"})["outcome"].endswith("-1 or -1000.")


@case
def a_quantity_has_the_decimal_places_of_its_instrument(console):
    coin = {"symbol": "COIN", "quantity": "1.005"}
    assert rehearse(console, "deposit-shares", coin)["sent"]["quantity"] == "1.005"
    assert "sent" not in rehearse(console, "deposit-shares", coin | {"quantity": "1,005"})


@case
def orders_are_counted_and_stay_until_the_confirmation(console):
    for account in ("A1", "A1", "A1", "B1"):
        console.order("BUY", 1, "99.00", account)
    submit(console, "cancel", user="sam", side="BUY")
    console.expect("#confirmOrders", "This can affect 1 open order of 1 account.")
    console.page.key(ESCAPE)
    for decide in (lambda: console.page.key(ENTER), lambda: console.press("#confirm [value=yes]")):
        submit(console, "set-risk", account="default", max_open_orders="1", cancel="on")
        console.expect("#confirmOrders", "This can affect 4 open orders of 2 accounts.")
        assert console.text("#confirmWhat") == "Change the default limits of all accounts?"
        assert "is canceled" in console.text("#confirmEffect")
        decide()
    console.expect(lambda: len(console.open_orders()), 1)


@case
def the_focus_that_a_question_returns_applies_nothing(console):
    page, is_asking = console.page, "return document.querySelector('#confirm').open"
    console.expect(lambda: page.run("return apply.ariaDisabled"), None)
    console.set("#operation", "deposit")
    console.set("#fields [name=account]", "A1")
    console.set("#fields [name=amount]", "5")
    page.key(ESCAPE)
    page.run("fields.querySelector('[name=amount]').focus()")
    for ask in (lambda: page.key(ENTER), lambda: console.press("#apply")):
        ask()
        assert page.run(is_asking)
        page.key(ENTER)
        console.expect(lambda: page.run("return apply.ariaDisabled"), None)
        assert page.run("return perform.contains(document.activeElement)")
        page.key(ENTER)
        assert not page.run(is_asking)


@case
def a_user_is_disabled_and_enabled(console):
    show(console, "Users")
    console.set("#adminSearch", "south sam")
    for label, status in (("Disable", "disabled"), ("Enable", "active")):
        assert console.text("#overview td button:nth-child(3)") == label
        console.press("#overview td button:nth-child(3)")
        console.press("#apply")
        if label == "Disable":
            console.expect("#confirmOrders", "This can affect 1 open order of 1 account.")
            console.press("#confirm [value=yes]")
        console.expect(lambda: column(console, 4), [status])


@case
def equity_is_cash_and_positions_in_one_currency(console):
    console.administer("add-currency", code="USD")
    console.administer("add-currency", code="EUR", rate="1.1")
    console.administer("deposit", account="B1", amount="0.7")
    console.administer("deposit", account="B1", amount="5", currency="EUR")
    console.administer("set-last-price", symbol="OAK", price="101.50")  # B1 has 1,000 shares.
    show(console, "Accounts")
    console.expect(lambda: console.rows("#overview")[2][3:5], ["1,000,000.70", "1,101,500.70"])
    console.set("#adminCurrency", "EUR")
    assert console.rows("#overview")[2][3:5] == ["5.00", "5.00"]
    console.set("#adminCurrency", "USD")


@case
def every_table_fits_1366_pixels(console):
    name, long_name = "WOLFGANGAMADEUSM", "GLOBAL_MACRO_OPPORTUNITIES_FUND2"
    console.administer("add-participant", name=name)
    console.administer("add-account", account="WIDE", participant=name, name=long_name)
    console.administer("add-user", name=name, accounts=["WIDE"])
    console.administer(
        "set-risk", account="WIDE", long_limit=10**7, short_limit=10**7, max_exposure=10**9,
        max_day_loss=10**7, max_day_value=10**10, order_rate=10_000, cancel_reserve=1_000,
    )  # fmt: skip
    for view in ("Accounts", "Users", "Sessions", "Limits", "Instruments", "Settings", "Orders"):
        show(console, view)
        excess = "return overview.parentNode.scrollWidth - overview.parentNode.clientWidth"
        assert console.page.run(excess) == 0, view


@case
def search_and_order_cover_all_pages(console):
    console.page.run(MANY_ACCOUNTS)
    show(console, "Accounts")
    amounts = [f"{number * Decimal('12.5'):,.2f}" for number in range(1000)]
    console.press("#overview th:nth-child(4) button")
    assert column(console, 3) == amounts[:100]
    console.press("#adminPages button:last-child")
    assert column(console, 3) == amounts[100:200]
    console.press("#overview th:nth-child(4) button")
    assert column(console, 3) == amounts[::-1][:100]
    console.press("#overview th:first-child button")
    assert column(console, 0) == [f"T{number}" for number in range(100)]
    console.set("#adminSearch", " t999 ")
    assert console.text("#adminPages span") == "The search matches 1 of 1,000."
    console.press("#overview td button")
    assert console.page.run("return perform.account.value") == "T999"

    console.page.run("accountCount = 5001")
    show(console, "Accounts")
    console.set("#adminSearch", "T5000")
    assert "Only the first 5,000 rows" in console.text("#adminPages span")
    console.press("#loadMore")
    console.expect(lambda: column(console, 0), ["T5000"])


@case
def order_labels_cover_no_candle(console):
    # Four orders and the last price have a label on the axis. A wide chart also names the orders.
    for width, label_count in ((390, 5), (640, 9)):
        for count in (3, 400):
            script = f"const width = {width}, count = {count}; {DRAW_CHART}"
            labels, shapes, covering = console.page.run(script)
            assert (labels, covering) == (label_count, [])
            assert shapes >= 6


@case
def users_change_their_password_and_stay_logged_in(console):
    console.open()
    console.press("#changePassword")
    new = "correct horse"
    for current, repeated, focused in (
        ("secret", "another one", "repeatedPassword"),
        ("wrong", new, "currentPassword"),
        ("secret", new, "closePassword"),
    ):
        console.set("#currentPassword", current)
        console.set("#newPassword", new)
        console.set("#repeatedPassword", repeated)
        console.press("#savePassword")
        console.expect(lambda: console.page.run("return document.activeElement.id"), focused)
    assert console.text("#passwordOutcome").startswith("Your password has been changed.")
    assert console.page.run("return currentPassword.value + newPassword.value") == ""
    console.press("#closePassword")
    assert "token" in console.call("POST", "/v1/tokens", {"user": "ONE", "password": new})
    assert len(console.rows("#mine")) == 1
    console.administer("cancel", account="A1")
    console.expect(lambda: console.rows("#mine"), [])  # Only the stream reports this.
    assert not console.page.run("return login.open")


@case
def a_delisting_first_shows_its_holders_and_total(console):
    console.administer("add-instrument", symbol="YEW", reference_price="50", phase="HALTED")
    for account, quantity in (("A1", "100"), ("B1", "3")):
        console.administer("deposit-shares", account=account, symbol="YEW", quantity=quantity)
    console.page.open("about:blank")
    console.page.open(f"{console.url}#token={console.world.token('ADA')}")
    console.page.wait(lambda: console.rows("#overview"))
    console.page.run(HELPERS)
    submit(console, "delist", symbol="YEW", price="1,055.50", key="18", force="on")
    console.expect("#confirmPayout", "YEW has 2 holders, and the total payment is 108,716.50 USD.")
    console.press("#confirm [value=yes]")
    console.expect("#outcome", "delisted YEW at 1,055.50 USD per share")
    show(console, "Instruments")
    console.set("#adminSearch", "yew")
    console.expect(lambda: column(console, 3), ["CLOSED (delisted)"])


def test_the_safeguards(tmp_path):
    def run_cases(console):
        console.administer(
            "add-instrument", symbol="COIN", decimals=3, lot_size="0.001", tick_size="0.1"
        )
        console.page.open(f"{console.url}#token={console.world.token('ADA')}")
        console.page.wait(lambda: console.rows("#overview"))
        console.page.run(HELPERS)
        for one in CASES:
            one(console)
        assert [one for one in console.page.messages() if "Uncaught" in one] == []

    with browser(tmp_path) as page:
        page.screen(1366, 768)
        with_console(page, run_cases)
